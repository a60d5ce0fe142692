//! Parses the wanted properties of an XMP packet into trees. RDF lets a value stand as an element or as an attribute, and a
//! structure with or without `rdf:Description` around it; all of these give the same tree.

use quick_xml::escape::resolve_predefined_entity;
use quick_xml::events::{BytesStart, Event};
use quick_xml::name::{LocalName, ResolveResult};
use quick_xml::{NsReader, XmlVersion};

use super::RDF;
use crate::Unreadable;
use crate::limits::{VALUES_MAX, XML_DEPTH_MAX};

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

struct Parser<'a> {
    reader: NsReader<&'a [u8]>,
    wanted: &'a [Property],
    open: Vec<Open>,
    found: Vec<(Property, Value)>,
    value_count: usize,
}

pub(super) fn parse(xml: &str, wanted: &[Property]) -> Result<Vec<(Property, Value)>, Unreadable> {
    let mut reader = NsReader::from_str(xml);
    reader.config_mut().expand_empty_elements = true;
    reader.config_mut().allow_dangling_amp = true;
    let mut parser = Parser { reader, wanted, open: Vec::new(), found: Vec::new(), value_count: 0 };
    let mut has_elements = false;
    loop {
        match parser.reader.read_event().map_err(|_| DAMAGED)? {
            Event::Start(start) => {
                has_elements = true;
                parser.start(&start)?;
            }
            // Padding and the remains of an older packet may follow.
            Event::End(_) if matches!(parser.open.last(), Some(Open::Root)) => return Ok(parser.found),
            Event::End(_) => parser.end(),
            Event::Text(text) => parser.text(&text.xml10_content()),
            Event::CData(text) => parser.text(&text.xml10_content()),
            Event::GeneralRef(name) => match (name.resolve_char_ref(), resolve_predefined_entity(&name)) {
                (Ok(Some(sign)), _) => parser.text(sign.encode_utf8(&mut [0; 4])),
                (_, Some(sign)) => parser.text(sign),
                // Entities of a DTD are never expanded.
                _ => parser.text(&format!("&{};", &*name)),
            },
            Event::Eof if parser.open.is_empty() && (has_elements || xml.trim().is_empty()) => {
                return Ok(parser.found);
            }
            Event::Eof => return Err(DAMAGED),
            _ => {}
        }
    }
}

fn is_named((namespace, name): &(ResolveResult<'_>, LocalName<'_>), property: Property) -> bool {
    // Some programs leave out the last slash.
    let is_same = |found: &str| found.trim_end_matches('/') == property.0.trim_end_matches('/');
    name.into_inner() == property.1 && matches!(namespace, ResolveResult::Bound(found) if is_same(found.0))
}

impl Parser<'_> {
    fn start(&mut self, start: &BytesStart<'_>) -> Result<(), Unreadable> {
        let resolver = self.reader.resolver();
        let find_wanted = |name: &_| self.wanted.iter().copied().find(|wanted| is_named(name, *wanted));
        let name = resolver.resolve_element(start.name());
        let value = || Value { name: name.1.into_inner().to_owned(), ..Value::default() };
        let mut element = match self.open.last() {
            Some(Open::Root) => Open::Description,
            Some(Open::Description) => {
                find_wanted(&name).map_or(Open::Unwanted, |it| Open::Property(it, value()))
            }
            Some(Open::Property(..) | Open::Inner(_)) => Open::Inner(value()),
            _ if is_named(&name, (RDF, "RDF")) && self.open.len() < 2 => Open::Root,
            _ => Open::Unwanted,
        };
        self.value_count += usize::from(matches!(element, Open::Property(..) | Open::Inner(_)));
        for attribute in start.attributes().with_checks(false).map_while(Result::ok) {
            let value = || {
                let text =
                    attribute.normalized_value(XmlVersion::Implicit1_0).unwrap_or(attribute.value.clone());
                let name = attribute.key.local_name().into_inner().to_owned();
                Value { name, text: text.into_owned(), children: Vec::new() }
            };
            match &mut element {
                Open::Description => match find_wanted(&resolver.resolve_attribute(attribute.key)) {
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

    fn text(&mut self, text: &str) {
        if let Some(Open::Property(_, value) | Open::Inner(value)) = self.open.last_mut() {
            value.text.push_str(text);
        }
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
