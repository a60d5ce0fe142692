//! SEARCH (RFC 5323), by which the Nextcloud apps fill their Media tab.
//!
//! The Android app takes an answer for all that the server has from the time of its last result on, and deletes its own copy of
//! any other file of that time. So a search finds all that a listing shows, even if the bytes are gone. A limit never parts files
//! of one second, and an answer that cannot be whole is refused.

mod condition;
mod xml;

use std::cmp::Ordering;

use axum::http::StatusCode;

use self::condition::{Condition, Field};
use self::xml::Element;
use crate::limits::{NAME_BYTES_MAX, PROPERTIES_MAX, SEARCH_ORDERS_MAX, SEARCH_RESULTS_MAX};
use crate::request::Property;
use crate::{Refusal, Resource, Result};

/// A file or folder with its place.
#[derive(Debug, Clone, PartialEq)]
pub struct Found {
    /// From the top of the connection's files, with its own name.
    pub path: Vec<String>,
    /// What is there.
    pub resource: Resource,
}

/// What the body of a SEARCH asks for.
#[derive(Debug)]
pub struct Search {
    /// The properties of each result.
    pub wanted: Vec<Property>,
    /// The folder to search, such as `files/USER/Camera`.
    pub scope: Vec<String>,
    is_deep: bool,
    condition: Condition,
    orders: Vec<Order>,
    limit: usize,
}

#[derive(Debug)]
struct Order {
    field: Field,
    is_descending: bool,
}

impl Order {
    fn parse(element: &Element) -> Result<Order> {
        Ok(Order {
            field: Field::named_in(element)?,
            is_descending: element.find(&["d:descending"]).is_some(),
        })
    }

    fn compare(&self, left: &Found, right: &Found) -> Ordering {
        let ascending = self.field.of(&left.resource).cmp(&self.field.of(&right.resource));
        if self.is_descending { ascending.reverse() } else { ascending }
    }
}

impl Search {
    /// Refuses what it does not understand, since a guess could leave files out.
    pub fn parse(body: &[u8]) -> Result<Search> {
        let document = Element::parse(body)?;
        let search = document.require(&["d:searchrequest", "d:basicsearch"])?;
        let children_of = |path: &[&str]| search.find(path).map_or(&[][..], |element| &element.children[..]);

        let selected = children_of(&["d:select", "d:prop"]);
        let orders = children_of(&["d:orderby"]);
        if selected.len() > PROPERTIES_MAX || orders.len() > SEARCH_ORDERS_MAX {
            let why =
                format!("a search has at most {PROPERTIES_MAX} properties and {SEARCH_ORDERS_MAX} orders");
            return Err(Refusal::bad(why));
        }
        let property = |element: &Element| Property { element: element.name.clone(), text: String::new() };

        // The apps write the names in the scope as they are, without percent signs.
        let scope = search.require(&["d:from", "d:scope"])?;
        let names = scope.require(&["d:href"])?.text.split('/').filter(|name| !name.is_empty());
        if names.clone().any(|name| name.len() > NAME_BYTES_MAX) {
            return Err(Refusal::bad(format!("a name has at most {NAME_BYTES_MAX} bytes")));
        }

        let condition = match search.find(&["d:where"]) {
            Some(element) => Condition::parse(element.only_child()?, &mut 0)?,
            None => Condition::All(Vec::new()),
        };
        let limit = match search.find(&["d:limit", "d:nresults"]) {
            Some(element) => {
                element.text.trim().parse().map_err(|_| Refusal::bad("the limit is no number"))?
            }
            None => 0,
        };

        Ok(Search {
            wanted: selected.iter().map(property).collect(),
            scope: names.map(str::to_owned).collect(),
            is_deep: scope.find(&["d:depth"]).is_none_or(|depth| depth.text.trim() != "1"),
            condition,
            orders: orders.iter().map(Order::parse).collect::<Result<_>>()?,
            // Nextcloud takes 0 for no limit.
            limit: if limit == 0 { usize::MAX } else { limit },
        })
    }

    /// Whether it wants what is at `path`, if `folder` is searched.
    pub fn wants(&self, folder: &[String], path: &[String], resource: &Resource) -> bool {
        let levels_below = path.strip_prefix(folder).map_or(0, <[String]>::len);
        let is_in_scope = levels_below == 1 || (levels_below > 1 && self.is_deep);

        is_in_scope && self.condition.holds_for(resource)
    }

    /// Sorts the results, and drops those beyond the limit. Fails if they are still too many.
    pub fn arrange(&self, mut results: Vec<Found>) -> Result<Vec<Found>> {
        results.sort_by(|left, right| {
            let mut orderings = self.orders.iter().map(|order| order.compare(left, right));
            orderings.find(|ordering| ordering.is_ne()).unwrap_or(Ordering::Equal)
        });

        let mut count = self.limit.min(results.len());
        if self.orders.first().is_some_and(|order| order.field == Field::Modified) {
            while count < results.len()
                && results[count].resource.modified == results[count - 1].resource.modified
            {
                count += 1;
            }
        }
        if count > SEARCH_RESULTS_MAX {
            let why = format!("a search has at most {SEARCH_RESULTS_MAX} results");
            return Err(Refusal::new(StatusCode::INSUFFICIENT_STORAGE, why));
        }

        results.truncate(count);
        Ok(results)
    }
}
