//! Parses the wanted properties of an XMP packet into trees. RDF lets a value stand as an element or as an attribute, and a
//! structure with or without `rdf:Description` around it; all of these give the same tree.

use containers::xmp::{Tag, TagKind, tags};
use quick_xml::escape::unescape;

use super::RDF;
use crate::Unreadable;
use crate::limits::{NAMESPACES_MAX, VALUES_MAX, XML_DEPTH_MAX};

const DAMAGED: Unreadable = Unreadable::Damaged("XMP");
const TOO_LARGE: Unreadable = Unreadable::TooLarge("XMP");

/// Namespace and name.
pub(super) type Property = (&'static str, &'static str);

/// A property, an item of a list, or a field of a structure.
#[derive(Default)]
pub(super) struct Value {
    name: String,
    pub(super) text: String,
    children: Vec<Value>,
}

impl Value {
    pub(super) fn child(&self, name: &str) -> Option<&Value> {
        self.children.iter().find(|child| child.name == name)
    }

    /// The items of a list. Some programs write a list of one as a plain value.
    pub(super) fn items(&self) -> impl Iterator<Item = &Value> {
        let plain = self.child("li").is_none().then_some(self);
        self.children.iter().filter(|child| child.name == "li").chain(plain)
    }
}

/// What an open element is.
enum Open {
    /// `rdf:RDF`.
    Root,
    /// An `rdf:Description` directly in that. Deeper ones describe other things, such as the parts of a montage.
    Description,
    Property(Property, Value),
    Inner(Value),
    Unwanted,
}

#[derive(Default)]
struct Parser<'a> {
    /// Each prefix that is declared here with its namespace, the innermost last.
    namespaces: Vec<(&'a str, &'a str)>,
    /// For each open element its name, and how many namespaces were declared outside it.
    scopes: Vec<(&'a str, usize)>,
    wanted: &'a [Property],
    open: Vec<Open>,
    found: Vec<(Property, Value)>,
    value_count: usize,
}

pub(super) fn parse(xml: &str, wanted: &[Property]) -> Result<Vec<(Property, Value)>, Unreadable> {
    let mut parser = Parser { wanted, ..Parser::default() };
    let (mut has_elements, mut is_well_formed) = (false, true);
    for tag in tags(xml) {
        let tag = tag.ok_or(DAMAGED)?;
        if matches!(tag.kind, TagKind::Start | TagKind::Empty) {
            has_elements = true;
            is_well_formed = is_well_formed && (!parser.found.is_empty() || tag.is_well_formed());
            parser.start(&tag)?;
        }
        if matches!(tag.kind, TagKind::End | TagKind::Empty) {
            let (_, outside) = parser.scopes.pop().filter(|(name, _)| *name == tag.name()).ok_or(DAMAGED)?;
            parser.namespaces.truncate(outside);
            // Padding and the remains of an older packet may follow.
            if matches!(parser.open.last(), Some(Open::Root)) {
                parser.open.clear();
                break;
            }
            parser.end();
        }
        if let Some(Open::Property(_, value) | Open::Inner(value)) = parser.open.last_mut() {
            let literal = tag.written.strip_prefix("<![CDATA[").and_then(|rest| rest.strip_suffix("]]>"));
            value.text.extend([
                with_line_feeds(literal.unwrap_or_default()),
                unescaped(&with_line_feeds(tag.text)),
            ]);
        }
    }
    // A broken attribute hides those behind it. What was found all the same counts.
    let is_hidden = !is_well_formed && parser.found.is_empty();
    if !is_hidden && parser.open.is_empty() && (has_elements || xml.trim().is_empty()) {
        Ok(parser.found)
    } else {
        Err(DAMAGED)
    }
}

/// XML 1.0, §2.11.
fn with_line_feeds(text: &str) -> String {
    text.replace("\r\n", "\n").replace('\r', "\n")
}

/// An `&` that begins no known reference stays. So the entities of a DTD are never expanded.
fn unescaped(text: &str) -> String {
    let mut out = String::new();
    for piece in text.split_inclusive(';') {
        let (plain, reference) = piece.split_at(piece.rfind('&').unwrap_or(piece.len()));
        out.extend([plain, &*unescape(reference).unwrap_or(reference.into())]);
    }
    out
}

/// The prefix, which may be empty, and the name itself.
fn split_name(name: &str) -> (&str, &str) {
    name.split_once(':').unwrap_or(("", name))
}

impl<'a> Parser<'a> {
    fn find(&self, name: &str, among: &[Property]) -> Option<Property> {
        let (prefix, name) = split_name(name);
        // Some programs leave out the last slash.
        let namespace = || self.namespaces.iter().rfind(|it| it.0 == prefix).map(|it| it.1);
        among.iter().copied().find(|it| it.1 == name && namespace() == Some(it.0.trim_end_matches('/')))
    }

    fn start(&mut self, tag: &Tag<'a>) -> Result<(), Unreadable> {
        let name = tag.name();
        self.scopes.push((name, self.namespaces.len()));
        let declared = tag.attributes().filter_map(|it| match split_name(it.name) {
            ("xmlns", prefix) | (prefix @ "", "xmlns") => Some((prefix, it.value.trim_end_matches('/'))),
            _ => None,
        });
        self.namespaces.extend(declared.take(NAMESPACES_MAX + 1));
        if self.namespaces.len() > NAMESPACES_MAX {
            return Err(TOO_LARGE);
        }
        let value = || Value { name: split_name(name).1.to_owned(), ..Value::default() };
        let mut element = match self.open.last() {
            Some(Open::Root) => Open::Description,
            Some(Open::Description) => {
                self.find(name, self.wanted).map_or(Open::Unwanted, |it| Open::Property(it, value()))
            }
            Some(Open::Property(..) | Open::Inner(_)) => Open::Inner(value()),
            _ if self.open.len() < 2 && self.find(name, &[(RDF, "RDF")]).is_some() => Open::Root,
            _ => Open::Unwanted,
        };
        self.value_count += usize::from(matches!(element, Open::Property(..) | Open::Inner(_)));
        for attribute in tag.attributes() {
            let value = || {
                // XML 1.0, §3.3.3.
                let text = unescaped(&with_line_feeds(attribute.value).replace(['\n', '\t'], " "));
                Value { name: split_name(attribute.name).1.to_owned(), text, children: Vec::new() }
            };
            match &mut element {
                Open::Description => match self.find(attribute.name, self.wanted) {
                    Some(property) => self.found.push((property, value())),
                    None => continue,
                },
                Open::Property(_, parent) | Open::Inner(parent) => parent.children.push(value()),
                Open::Root | Open::Unwanted => break,
            }
            self.value_count += 1;
            if self.value_count > VALUES_MAX {
                break;
            }
        }
        self.open.push(element);
        if self.open.len() > XML_DEPTH_MAX || self.value_count > VALUES_MAX { Err(TOO_LARGE) } else { Ok(()) }
    }

    fn end(&mut self) {
        match (self.open.pop(), self.open.last_mut()) {
            (Some(Open::Property(property, value)), _) => self.found.push((property, value)),
            (Some(Open::Inner(value)), Some(Open::Property(_, parent) | Open::Inner(parent))) => {
                match &value.name[..] {
                    "Bag" | "Seq" | "Alt" | "Description" => parent.children.extend(value.children),
                    _ => parent.children.push(value),
                }
            }
            _ => {}
        }
    }
}
