//! Reads the dates in an XMP packet.

use containers::xmp::properties;

use crate::moment::Moment;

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
}
