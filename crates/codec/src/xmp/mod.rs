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

use crate::moment::Moment;
use tags::{Attribute, TagKind, leading_name, tag_kind, tag_len};

/// Removes the properties for whose names `is_unwanted` returns true. The rest stays byte for byte. `None` if the packet is not
/// UTF-8 or its elements are not balanced.
pub(crate) fn without_properties(xmp: &[u8], is_unwanted: impl Fn(&str) -> bool) -> Option<Vec<u8>> {
    let text = std::str::from_utf8(xmp).ok()?;
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    // Names of the open elements, the outermost first.
    let mut open_elements: Vec<&str> = Vec::new();
    // While an unwanted element is being skipped: how many elements lie around it.
    let mut skipped_depth: Option<usize> = None;
    while let Some(tag_start) = rest.find('<') {
        let (text_before, from_tag) = rest.split_at(tag_start);
        let tag = &from_tag[..tag_len(from_tag)?];
        rest = &from_tag[tag.len()..];
        let is_kept = skipped_depth.is_none();
        if is_kept {
            out.push_str(text_before);
        }
        match tag_kind(tag) {
            TagKind::Other if is_kept => out.push_str(tag),
            TagKind::Other => {}
            TagKind::End => {
                let name = tag[2..].trim_end_matches('>').trim_end();
                if open_elements.pop() != Some(name) {
                    return None;
                }
                if is_kept {
                    out.push_str(tag);
                } else if skipped_depth == Some(open_elements.len()) {
                    // The unwanted element ends here.
                    skipped_depth = None;
                }
            }
            kind @ (TagKind::Start | TagKind::Empty) => {
                let name = leading_name(&tag[1..]);
                let has_content = kind == TagKind::Start;
                if is_kept && is_unwanted(name) {
                    skipped_depth = has_content.then_some(open_elements.len());
                } else if is_kept {
                    copy_start_tag(tag, name, &is_unwanted, &mut out)?;
                }
                if has_content {
                    open_elements.push(name);
                }
            }
        }
    }
    if !open_elements.is_empty() {
        return None;
    }
    out.push_str(rest);
    Some(out.into_bytes())
}

/// Appends a start tag to `out`, without the attributes that are unwanted.
fn copy_start_tag(
    tag: &str,
    name: &str,
    is_unwanted: &impl Fn(&str) -> bool,
    out: &mut String,
) -> Option<()> {
    let mut rest = &tag[1 + name.len()..];
    out.push('<');
    out.push_str(name);
    while !matches!(rest.trim_start(), ">" | "/>") {
        let attribute = Attribute::read(rest)?;
        if !is_unwanted(attribute.name) {
            out.push_str(&rest[..attribute.len]);
        }
        rest = &rest[attribute.len..];
    }
    out.push_str(rest);
    Some(())
}

/// The properties whose values are plain text: names with their prefixes, and values. Empty if the packet is not UTF-8. If the
/// packet is cut off, only the properties before that.
pub(crate) fn properties(xmp: &[u8]) -> Vec<(&str, &str)> {
    let mut properties = Vec::new();
    let mut rest = std::str::from_utf8(xmp).unwrap_or_default();
    while let Some(tag_start) = rest.find('<') {
        let from_tag = &rest[tag_start..];
        let Some(len) = tag_len(from_tag) else { break };
        let tag = &from_tag[..len];
        rest = &from_tag[len..];
        let kind = tag_kind(tag);
        if matches!(kind, TagKind::End | TagKind::Other) {
            continue;
        }
        let name = leading_name(&tag[1..]);
        let mut attributes = &tag[1 + name.len()..];
        while let Some(attribute) = Attribute::read(attributes) {
            properties.push((attribute.name, attribute.value));
            attributes = &attributes[attribute.len..];
        }
        let text = rest.split('<').next().unwrap_or_default().trim();
        if !text.is_empty() && kind == TagKind::Start {
            properties.push((name, text));
        }
    }
    properties
}

/// The properties that say when a picture was taken, and when it became a file.
pub(crate) const TAKEN: [&str; 2] = ["DateTimeOriginal", "DateCreated"];
pub(crate) const DIGITIZED: [&str; 2] = ["DateTimeDigitized", "CreateDate"];

/// Reads from an XMP packet when the picture was taken, or else when it became a file.
pub fn capture_time(xmp: &[u8]) -> Option<Moment> {
    date(xmp, TAKEN).or_else(|| date(xmp, DIGITIZED))
}

/// The date in the first of these properties that has one.
pub(crate) fn date(xmp: &[u8], names: [&str; 2]) -> Option<Moment> {
    let properties = properties(xmp);
    names.into_iter().find_map(|wanted| {
        let is_wanted = |name: &str| name.rsplit(':').next() == Some(wanted);
        let mut values = properties.iter().filter(|(name, _)| is_wanted(name)).map(|(_, value)| value);
        values.find_map(|value| Moment::read_rough(value.as_bytes()))
    })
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
    fn dates_are_found_in_any_form() {
        let check = |packet: &str, expect: Option<(&str, u32)>| {
            let found = capture_time(packet.as_bytes());
            assert_eq!(found.as_ref().map(|it| (&it.second[..], it.micros)), expect, "{packet}");
        };
        let day = Some(("2024-07-14T18:30:05", 0));
        check("<r:D photoshop:DateCreated=\"2024-07-14T18:30:05+02:00\" x:y='1'/>", day);
        check("<r:D><a:DateTimeOriginal>\n2024-07-14T18:30:05</a:DateTimeOriginal></r:D>", day);
        // The date when the picture was taken counts more than the date when the file was made.
        check(
            "<D xmp:CreateDate='2025-01-01' exif:DateTimeOriginal='2024-07-14T18:30:05.5'/>",
            Some(("2024-07-14T18:30:05", 500_000)),
        );
        check("<D exif:DateTimeOriginal='' xmp:CreateDate='2024-07-14T18:30:05'/>", day);
        check("<D xmp:ModifyDate='2024-07-14T18:30:05'/>", None);
        for broken in [
            "<D a",
            "<D a='",
            "<D ='1'>",
            "<!-- xmp:CreateDate='2024-07-14' -->",
            "xmp:CreateDate='2024-07-14'",
        ] {
            check(broken, None);
        }
        assert_eq!(capture_time(b"\xff\xfe<\0"), None);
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
