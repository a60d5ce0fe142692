//! Reads XMP packets, and removes properties from them.
//!
//! XMP is the metadata that photo programs write: titles, places, dates. A *packet* is a text in XML (RDF), in which a
//! *property* is an attribute or an element (ISO 16684-1 §7). These two say the same:
//!
//! ```text
//! <rdf:Description photoshop:City="Bern"/>
//! <rdf:Description><photoshop:City>Bern</photoshop:City></rdf:Description>
//! ```

mod tags;

pub use tags::{Attribute, Tag, TagKind, tags};

/// Removes the properties for whose names `is_unwanted` returns true. The rest stays byte for byte. `None` if the packet is not
/// UTF-8 or its elements are not balanced.
pub fn without_properties(xmp: &[u8], is_unwanted: impl Fn(&str) -> bool) -> Option<Vec<u8>> {
    let text = std::str::from_utf8(xmp).ok()?;
    let mut out = tags::split_at_tag(text).0.to_owned();
    // Names of the open elements, the outermost first.
    let mut open_elements: Vec<&str> = Vec::new();
    // While an unwanted element is being skipped: how many elements lie around it.
    let mut skipped_depth: Option<usize> = None;
    for tag in tags(text) {
        let (tag, is_kept) = (tag?, skipped_depth.is_none());
        match tag.kind {
            TagKind::Other if is_kept => out.push_str(tag.written),
            TagKind::Other => {}
            TagKind::End => {
                open_elements.pop().filter(|name| *name == tag.name())?;
                if is_kept {
                    out.push_str(tag.written);
                } else if skipped_depth == Some(open_elements.len()) {
                    // The unwanted element ends here.
                    skipped_depth = None;
                }
            }
            TagKind::Start | TagKind::Empty => {
                let has_content = tag.kind == TagKind::Start;
                if is_kept && is_unwanted(tag.name()) {
                    skipped_depth = has_content.then_some(open_elements.len());
                } else if is_kept {
                    copy_start_tag(&tag, &is_unwanted, &mut out)?;
                }
                if has_content {
                    open_elements.push(tag.name());
                }
            }
        }
        if skipped_depth.is_none() {
            out.push_str(tag.text);
        }
    }
    open_elements.is_empty().then(|| out.into_bytes())
}

/// Appends a start tag to `out`, without the attributes that are unwanted. `None` if one is not well-formed.
fn copy_start_tag(tag: &Tag<'_>, is_unwanted: &impl Fn(&str) -> bool, out: &mut String) -> Option<()> {
    let (head, mut rest) = tag.written.split_at(1 + tag.name().len());
    out.push_str(head);
    for attribute in tag.attributes() {
        if !is_unwanted(attribute.name) {
            out.push_str(&rest[..attribute.len]);
        }
        rest = &rest[attribute.len..];
    }
    tag.is_well_formed().then(|| out.push_str(rest))
}

/// The properties whose values are plain text: names with their prefixes, and values. Empty if the packet is not UTF-8. If the
/// packet is cut off, only the properties before that.
pub fn properties(xmp: &[u8]) -> Vec<(&str, &str)> {
    let mut properties = Vec::new();
    let tags = tags(std::str::from_utf8(xmp).unwrap_or_default()).flatten();
    for tag in tags.filter(|tag| matches!(tag.kind, TagKind::Start | TagKind::Empty)) {
        properties.extend(tag.attributes().map(|attribute| (attribute.name, attribute.value)));
        if tag.kind == TagKind::Start && !tag.text.trim().is_empty() {
            properties.push((tag.name(), tag.text.trim()));
        }
    }
    properties
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_location(name: &str) -> bool {
        ["exif:GPSLatitude", "p:City", "a:LocationShown"].contains(&name)
    }

    fn check(text: &str, drop: fn(&str) -> bool, expect: Option<&str>) {
        let found = without_properties(text.as_bytes(), drop).map(|bytes| String::from_utf8(bytes).unwrap());
        assert_eq!(found.as_deref(), expect, "{text}");
    }

    #[test]
    fn properties_are_removed_as_attributes_and_as_elements() {
        check(
            "<?xpacket begin='\u{feff}'?><r:D tiff:Orientation=\"6\" dc:x='a>b'\n exif:GPSLatitude = \"1\"/> <?xpacket end='w'?>",
            |name| name == "tiff:Orientation",
            Some(
                "<?xpacket begin='\u{feff}'?><r:D dc:x='a>b'\n exif:GPSLatitude = \"1\"/> <?xpacket end='w'?>",
            ),
        );
        check(
            "<D><dc:title>Hut</dc:title><exif:GPSLatitude>46,1N</exif:GPSLatitude><p:City/><x>1</x></D>",
            is_location,
            Some("<D><dc:title>Hut</dc:title><x>1</x></D>"),
        );
        // What lies in a dropped element goes with it, elements of its own name, too.
        check(
            "<D><a:LocationShown><B a:City='x'><a:LocationShown>t</a:LocationShown></B><!-- > --></a:LocationShown >z</D>",
            is_location,
            Some("<D>z</D>"),
        );
        check("no xml", is_location, Some("no xml"));
    }

    #[test]
    fn a_packet_that_is_not_balanced_is_refused() {
        for text in
            ["<a>", "</a>", "<a></b>", "<a", "<a b></a>", "<a b=c/>", "<a b='c/>", "<!-- a", "<a><b></a></b>"]
        {
            check(text, is_location, None);
        }
        assert_eq!(without_properties(b"\xff\xfe<\0", is_location), None);
    }
}
