//! Reads from EXIF when a picture was taken.

use super::Exif;
use crate::moment::Moment;

/// A field with a date: its tag, and that of the fraction of its second.
pub(crate) struct DateField(u16, u16);

impl DateField {
    pub(crate) const TAKEN: DateField = DateField(0x9003, 0x9291);
    pub(crate) const DIGITIZED: DateField = DateField(0x9004, 0x9292);
    pub(crate) const CHANGED: DateField = DateField(0x0132, 0x9290);

    /// The date in this field. Some writers put it in the first directory.
    pub(crate) fn read(&self, exif: Exif<'_>) -> Option<Moment> {
        let text = |tag| {
            let mut ifds = exif.exif_ifd().into_iter().chain([exif.first_ifd()]);
            ifds.find_map(|ifd| exif.text(&exif.find(ifd, tag)?))
        };
        Some(Moment::read_rough(text(self.0)?)?.with_fraction(text(self.1).unwrap_or_default()))
    }
}

/// When the picture was taken, by the best field that holds a date.
pub(crate) fn capture_time(exif: Exif<'_>) -> Option<Moment> {
    [DateField::TAKEN, DateField::DIGITIZED, DateField::CHANGED].iter().find_map(|field| field.read(exif))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first field that holds a date counts, with its own fraction; each may lie in the first directory.
    #[test]
    fn the_first_field_with_a_date_says_when_a_picture_was_taken() {
        let block = |fields: &[(u16, &str)], in_first: bool| {
            let count = (fields.len() as u16).to_le_bytes();
            let mut out = b"II*\0\x08\0\0\0".to_vec();
            if !in_first {
                out.extend([1, 0, 0x69, 0x87, 4, 0, 1, 0, 0, 0, 26, 0, 0, 0, 0, 0, 0, 0]);
            }
            out.extend(count);
            let mut texts = Vec::new();
            let behind = out.len() + fields.len() * 12 + 4;
            for (tag, text) in fields {
                out.extend([&tag.to_le_bytes()[..], &[2, 0], &(text.len() as u32).to_le_bytes()].concat());
                let mut value = text.as_bytes().to_vec();
                value.resize(4, 0);
                if text.len() > 4 {
                    value = ((behind + texts.len()) as u32).to_le_bytes().to_vec();
                    texts.extend(text.as_bytes());
                }
                out.extend(value);
            }
            [&out[..], &[0; 4], &texts].concat()
        };
        let none = "0000:00:00 00:00:00\0";
        for in_first in [false, true] {
            let check = |fields: &[(u16, &str)], expect: Option<(&str, u32)>| {
                let found = capture_time(Exif::new(&block(fields, in_first)).unwrap());
                let found = found.as_ref().map(|moment| (&moment.second[..], moment.micros));
                assert_eq!(found, expect, "{fields:?}");
            };
            check(&[(0x9003, "2019:07:21 23:06:38\0\0")], Some(("2019-07-21T23:06:38", 0)));
            check(&[(0x9004, "2019:07:21 23:06:38\0")], Some(("2019-07-21T23:06:38", 0)));
            check(
                &[(0x9003, none), (0x9004, "2019:07:21 23:06:38"), (0x9291, "9"), (0x9292, "25\0")],
                Some(("2019-07-21T23:06:38", 250_000)),
            );
            check(
                &[(0x0132, "2020:01:01 00:00:00\0"), (0x9003, "2019:07:21 23:06:38\0"), (0x9291, "123456\0")],
                Some(("2019-07-21T23:06:38", 123_456)),
            );
            check(&[(0x0132, "2020:01:01 00:00:00\0"), (0x9003, none)], Some(("2020-01-01T00:00:00", 0)));
            check(&[(0x9003, none), (0x9004, "    :  :     :  :  \0")], None);
            check(&[], None);
        }
    }
}
