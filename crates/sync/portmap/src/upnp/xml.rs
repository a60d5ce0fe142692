//! Reads a router's XML piece by piece, so that deep nesting costs no stack. Only the local names of elements count.

use quick_xml::Reader;
use quick_xml::escape::resolve_predefined_entity;
use quick_xml::events::Event;

/// Calls `visit` at the end of each element, with its name and text. Returns `None` if the XML is malformed.
pub(super) fn read(xml: &[u8], mut visit: impl FnMut(&str, &str)) -> Option<()> {
    let xml = String::from_utf8_lossy(xml);
    let mut reader = Reader::from_str(&xml);
    // A maker's name may have an `&` that is not escaped.
    reader.config_mut().allow_dangling_amp = true;

    let mut text = String::new();
    loop {
        match reader.read_event().ok()? {
            Event::Start(_) => text.clear(),
            Event::Text(piece) => text += &piece.xml10_content(),
            Event::GeneralRef(name) => text += resolve_predefined_entity(&name).unwrap_or_default(),
            Event::End(end) => {
                visit(end.local_name().into_inner(), text.trim());
                text.clear();
            }
            Event::Empty(element) => visit(element.local_name().into_inner(), ""),
            Event::Eof => return Some(()),
            _ => {}
        }
    }
}

/// The text of the last element with this name.
pub(super) fn text_of(xml: &[u8], element: &str) -> Option<String> {
    let mut found = None;
    read(xml, |name, text| {
        if name == element {
            found = Some(text.to_owned());
        }
    })?;
    found
}
