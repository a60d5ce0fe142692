//! Reads the XML of listings and refusals. Servers differ in prefixes and namespaces, so only local names count.

use quick_xml::Reader;
use quick_xml::escape::resolve_predefined_entity;
use quick_xml::events::Event;

const DEPTH_MAX: usize = 32;

/// Calls `visit` at the end of each element, with its name and text. `None` unless `xml` is a whole document with this `root`:
/// half a listing must not pass for a short one.
pub(crate) fn read(xml: &[u8], root: &str, mut visit: impl FnMut(&str, &str)) -> Option<()> {
    let xml = String::from_utf8_lossy(xml);
    let mut reader = Reader::from_str(&xml);
    reader.config_mut().expand_empty_elements = true;
    // nginx does not escape the names that it shows.
    reader.config_mut().allow_dangling_amp = true;
    let (mut depth, mut text) = (0, String::new());
    loop {
        match reader.read_event().ok()? {
            Event::Start(_) if depth < DEPTH_MAX => {
                depth += 1;
                text.clear();
            }
            Event::End(end) if depth <= 1 => return (end.local_name().into_inner() == root).then_some(()),
            Event::End(end) => {
                depth -= 1;
                visit(end.local_name().into_inner(), text.trim());
                text.clear();
            }
            Event::Text(piece) => text += &piece.xml10_content(),
            Event::CData(piece) => text += &piece.xml10_content(),
            Event::GeneralRef(name) => match name.resolve_char_ref() {
                Ok(Some(sign)) => text.push(sign),
                _ => text += resolve_predefined_entity(&name).unwrap_or_default(),
            },
            Event::Start(_) | Event::Eof => return None,
            _ => {}
        }
    }
}

/// The text of an element, fit for a message.
pub(crate) fn text_of(xml: &[u8], root: &str, element: &str) -> Option<String> {
    let mut found = None;
    read(xml, root, |name, text| {
        if name == element && !text.is_empty() {
            found = Some(text.chars().filter(|sign| !sign.is_control()).take(300).collect());
        }
    })?;
    found
}
