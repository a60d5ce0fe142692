//! Reads which properties the body of a PROPFIND or PROPPATCH names.

use quick_xml::NsReader;
use quick_xml::events::Event;
use quick_xml::name::ResolveResult;

use crate::limits::{NAME_BYTES_MAX, PROPERTIES_MAX, XML_DEPTH_MAX};
use crate::{Refusal, Result};

/// The prefixes of our answers, and what they stand for.
pub(crate) const NAMESPACES: [(&str, &str); 3] =
    [("d", "DAV:"), ("oc", "http://owncloud.org/ns"), ("nc", "http://nextcloud.org/ns")];

/// A property that a request names.
#[derive(Debug, Clone, PartialEq)]
pub struct Property {
    /// What stands between `<` and `/>` in an answer: `d:getetag`, or `colour xmlns="urn:x"`.
    pub element: String,
    /// The plain text inside it.
    pub text: String,
}

pub(crate) fn malformed() -> Refusal {
    Refusal::bad("the XML is malformed")
}

/// The properties in a body; none if it is empty or asks for all. Entities are never expanded.
pub fn properties(body: &[u8]) -> Result<Vec<Property>> {
    let mut reader = NsReader::from_str(std::str::from_utf8(body).map_err(|_| malformed())?);
    reader.config_mut().expand_empty_elements = true;
    // For each open element, whether it is `d:prop`.
    let (mut open, mut found) = (Vec::new(), Vec::<Property>::new());
    loop {
        match reader.read_event().map_err(|_| malformed())? {
            Event::Start(start) => {
                let (namespace, name) = reader.resolver().resolve_element(start.name());
                let element = element(&namespace, name.into_inner()).ok_or_else(malformed)?;
                open.push(element == "d:prop");
                if let [.., true, _] = open[..] {
                    found.push(Property { element, text: String::new() });
                }
                if open.len() > XML_DEPTH_MAX || found.len() > PROPERTIES_MAX {
                    let why =
                        format!("the XML has at most {XML_DEPTH_MAX} levels and {PROPERTIES_MAX} properties");
                    return Err(Refusal::bad(why));
                }
            }
            Event::Text(text) => match (&open[..], found.last_mut()) {
                ([.., true, _], Some(property)) => property.text.push_str(&text),
                ([], _) if !text.trim().is_empty() => return Err(malformed()),
                _ => {}
            },
            Event::End(_) => _ = open.pop(),
            Event::Eof if open.is_empty() => return Ok(found),
            Event::Eof | Event::DocType(_) => return Err(malformed()),
            _ => {}
        }
    }
}

/// `None` if it could not be written into an answer as it is.
pub(crate) fn element(namespace: &ResolveResult<'_>, name: &str) -> Option<String> {
    let namespace = match namespace {
        ResolveResult::Bound(namespace) => namespace.0,
        ResolveResult::Unbound => "",
        ResolveResult::Unknown(_) => return None,
    };
    let is_plain = name.starts_with(|c: char| c.is_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c))
        && !namespace.contains(|c: char| c.is_control() || "<&\"".contains(c))
        && !namespace.starts_with("http://www.w3.org/XML/")
        && !namespace.starts_with("http://www.w3.org/2000/xmlns")
        && name.len() + namespace.len() <= NAME_BYTES_MAX;
    is_plain.then(|| match NAMESPACES.iter().find(|(_, known)| *known == namespace) {
        Some((prefix, _)) => format!("{prefix}:{name}"),
        None => format!("{name} xmlns=\"{namespace}\""),
    })
}
