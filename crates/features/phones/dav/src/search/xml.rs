//! Reads the body of a search as a small tree of elements.

use quick_xml::NsReader;
use quick_xml::escape::resolve_predefined_entity;
use quick_xml::events::Event;

use crate::limits::{SEARCH_ELEMENTS_MAX, XML_DEPTH_MAX};
use crate::request::{element_name, malformed};
use crate::{Refusal, Result};

#[derive(Default)]
pub(super) struct Element {
    /// With the prefix of our answers, as in `d:where`.
    pub name: String,
    pub text: String,
    pub children: Vec<Element>,
}

impl Element {
    /// Returns an element without a name, which has the whole document in it.
    pub(crate) fn parse(body: &[u8]) -> Result<Element> {
        let mut reader = NsReader::from_str(std::str::from_utf8(body).map_err(|_| malformed())?);
        reader.config_mut().expand_empty_elements = true;

        let mut parents: Vec<Element> = Vec::new();
        let mut current = Element::default();
        let mut count = 0;
        loop {
            match reader.read_event().map_err(|_| malformed())? {
                Event::Start(start) => {
                    count += 1;
                    if parents.len() >= XML_DEPTH_MAX || count > SEARCH_ELEMENTS_MAX {
                        return Err(Refusal::bad(format!(
                            "a search has at most {XML_DEPTH_MAX} levels and {SEARCH_ELEMENTS_MAX} elements"
                        )));
                    }

                    let (namespace, name) = reader.resolver().resolve_element(start.name());
                    let name = element_name(&namespace, name.into_inner()).ok_or_else(malformed)?;
                    parents.push(current);
                    current = Element { name, ..Element::default() };
                }
                Event::End(_) => {
                    let mut parent = parents.pop().ok_or_else(malformed)?;
                    parent.children.push(current);
                    current = parent;
                }
                Event::Text(text) => current.text.push_str(&text),
                Event::CData(text) => current.text.push_str(&text),
                Event::GeneralRef(reference) => {
                    match reference.resolve_char_ref().map_err(|_| malformed())? {
                        Some(character) => current.text.push(character),
                        None => current
                            .text
                            .push_str(resolve_predefined_entity(&reference).ok_or_else(malformed)?),
                    }
                }
                Event::Eof if parents.is_empty() => return Ok(current),
                Event::Eof | Event::DocType(_) => return Err(malformed()),
                _ => {}
            }
        }
    }

    /// The first element that this path of names leads to.
    pub(crate) fn find(&self, path: &[&str]) -> Option<&Element> {
        path.iter().try_fold(self, |parent, name| parent.children.iter().find(|child| child.name == *name))
    }

    /// As [`Element::find`], for what a search cannot do without.
    pub(crate) fn require(&self, path: &[&str]) -> Result<&Element> {
        self.find(path).ok_or_else(|| Refusal::bad(format!("the search lacks {}", path.join("/"))))
    }

    pub(crate) fn only_child(&self) -> Result<&Element> {
        match &self.children[..] {
            [child] => Ok(child),
            _ => Err(Refusal::bad(format!("{} must have one element in it", self.name))),
        }
    }
}
