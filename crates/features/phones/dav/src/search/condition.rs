//! The `where` of a search: which files and folders it wants.

use std::cmp::Ordering;

use super::xml::Element;
use crate::limits::{NAME_BYTES_MAX, SEARCH_CONDITIONS_MAX};
use crate::{Refusal, Resource, Result};

/// A property by which a search chooses or sorts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Name,
    ContentType,
    Modified,
    Size,
    Number,
    /// One that no file here has, such as `oc:favorite`.
    Absent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Value<'a> {
    Number(i64),
    Text(&'a str),
}

#[derive(Debug)]
pub(super) enum Condition {
    All(Vec<Condition>),
    Any(Vec<Condition>),
    Not(Box<Condition>),
    IsFolder,
    IsDefined(Field),
    /// The pattern is in small letters.
    Like(Field, String),
    /// The field's value must stand to the number or text in one of these orders.
    CompareNumber(Field, &'static [Ordering], i64),
    CompareText(Field, &'static [Ordering], String),
}

impl Field {
    /// The field that the `d:prop` in this element names.
    pub(crate) fn named_in(element: &Element) -> Result<Field> {
        Ok(match element.require(&["d:prop"])?.only_child()?.name.as_str() {
            "d:displayname" => Field::Name,
            "d:getcontenttype" => Field::ContentType,
            "d:getlastmodified" => Field::Modified,
            "d:getcontentlength" | "oc:size" => Field::Size,
            "oc:fileid" => Field::Number,
            _ => Field::Absent,
        })
    }

    pub(crate) fn of(self, resource: &Resource) -> Option<Value<'_>> {
        let number = |number: u64| Some(Value::Number(i64::try_from(number).unwrap_or(i64::MAX)));
        match self {
            Field::Name => Some(Value::Text(&resource.name)),
            Field::ContentType if resource.source.is_some() => Some(Value::Text(resource.content_type())),
            Field::Modified => number(resource.modified),
            Field::Size => number(resource.size),
            Field::Number => number(resource.number),
            Field::ContentType | Field::Absent => None,
        }
    }
}

impl Condition {
    /// `count` is the number of conditions that were read so far.
    pub(crate) fn parse(element: &Element, count: &mut usize) -> Result<Condition> {
        *count += 1;
        if *count > SEARCH_CONDITIONS_MAX {
            return Err(Refusal::bad(format!("a search has at most {SEARCH_CONDITIONS_MAX} conditions")));
        }

        match element.name.as_str() {
            "d:and" => Condition::parse_each(element, count).map(Condition::All),
            "d:or" => Condition::parse_each(element, count).map(Condition::Any),
            "d:not" => Ok(Condition::Not(Box::new(Condition::parse(element.only_child()?, count)?))),
            "d:is-collection" => Ok(Condition::IsFolder),
            "d:is-defined" => Field::named_in(element).map(Condition::IsDefined),
            "d:like" => Ok(Condition::Like(Field::named_in(element)?, literal(element)?.to_lowercase())),
            "d:eq" => comparison(element, &[Ordering::Equal]),
            "d:lt" => comparison(element, &[Ordering::Less]),
            "d:lte" => comparison(element, &[Ordering::Less, Ordering::Equal]),
            // The Android app writes "after 0" for "since ever", and deletes its copy of a file of that time if it is left out.
            "d:gt" if Field::named_in(element)? == Field::Modified && literal(element)? == "0" => {
                Ok(Condition::IsDefined(Field::Modified))
            }
            "d:gt" => comparison(element, &[Ordering::Greater]),
            "d:gte" => comparison(element, &[Ordering::Greater, Ordering::Equal]),
            other => Err(Refusal::bad(format!("a search by {other} is not served"))),
        }
    }

    fn parse_each(parent: &Element, count: &mut usize) -> Result<Vec<Condition>> {
        parent.children.iter().map(|child| Condition::parse(child, count)).collect()
    }

    pub(crate) fn holds_for(&self, resource: &Resource) -> bool {
        let stands = |field: &Field, orders: &[Ordering], other: Value<'_>| {
            field.of(resource).is_some_and(|value| orders.contains(&value.cmp(&other)))
        };
        match self {
            Condition::All(conditions) => conditions.iter().all(|condition| condition.holds_for(resource)),
            Condition::Any(conditions) => conditions.iter().any(|condition| condition.holds_for(resource)),
            Condition::Not(condition) => !condition.holds_for(resource),
            Condition::IsFolder => resource.source.is_none(),
            Condition::IsDefined(field) => field.of(resource).is_some(),
            Condition::Like(field, pattern) => match field.of(resource) {
                Some(Value::Text(text)) => is_like(&text.to_lowercase(), pattern),
                _ => false,
            },
            Condition::CompareNumber(field, orders, number) => stands(field, orders, Value::Number(*number)),
            Condition::CompareText(field, orders, text) => stands(field, orders, Value::Text(text)),
        }
    }
}

fn literal(element: &Element) -> Result<&str> {
    let text = &element.require(&["d:literal"])?.text;
    if text.len() > NAME_BYTES_MAX {
        return Err(Refusal::bad(format!("a text to search for has at most {NAME_BYTES_MAX} bytes")));
    }
    Ok(text)
}

/// Android writes a time as seconds since 1970, and iOS as in RFC 3339.
fn comparison(element: &Element, orders: &'static [Ordering]) -> Result<Condition> {
    let field = Field::named_in(element)?;
    let text = literal(element)?;
    if matches!(field, Field::Name | Field::ContentType | Field::Absent) {
        return Ok(Condition::CompareText(field, orders, text.to_owned()));
    }

    let text = text.trim();
    let number =
        text.parse::<i64>().or_else(|_| text.parse::<jiff::Timestamp>().map(|time| time.as_second()));
    let number =
        number.map_err(|_| Refusal::bad("the search compares with something that is no number or time"))?;
    Ok(Condition::CompareNumber(field, orders, number))
}

/// `%` stands for any text. `_` stands for itself, since people search for names like `IMG_1`.
fn is_like(text: &str, pattern: &str) -> bool {
    let mut parts = pattern.split('%');
    let Some(mut rest) = text.strip_prefix(parts.next().unwrap_or_default()) else { return false };
    let Some(last) = parts.next_back() else { return rest.is_empty() };

    for part in parts {
        let Some((_, after)) = rest.split_once(part) else { return false };
        rest = after;
    }
    rest.ends_with(last)
}
