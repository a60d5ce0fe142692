//! Writes when and where a picture was taken into its EXIF, and removes what its XMP and IPTC say to the contrary.

use super::album_words::with_xmp_date;
use containers::blocks::{Block, Container, Reach};
use containers::tiff::Tiff;
use containers::{Source, in_memory, jpeg, photoshop, xmp};

use super::exif_block::{Directory, ExifBlock, Value};
use super::exif_fields::with_exif;
use super::second_pictures::{overwrite, replacements};

// Types and tags of EXIF (CIPA DC-008, §4.6).
const BYTE: u16 = 1;
const UNDEFINED: u16 = 7;
const EXIF_VERSION: u16 = 0x9000;
const TAKEN: u16 = 0x9003;
const DIGITIZED: u16 = 0x9004;
const ZONE_OF_TAKEN: u16 = 0x9011;
const ZONE_OF_DIGITIZED: u16 = 0x9012;
const GPS_VERSION: u16 = 0;
const NORTH_OR_SOUTH: u16 = 1;
const LATITUDE: u16 = 2;
const EAST_OR_WEST: u16 = 3;
const LONGITUDE: u16 = 4;

/// The properties of XMP that programs take for the date of a photo, without their prefixes.
const XMP_DATES: [&str; 5] =
    ["DateTimeOriginal", "DateCreated", "DateTimeDigitized", "CreateDate", "CircaDateCreated"];
/// The same for the names of its place.
const XMP_PLACES: [&str; 7] =
    ["Location", "City", "State", "Country", "CountryCode", "LocationCreated", "LocationShown"];
/// IPTC's data sets for the town, the part of it, the province, and the code and the name of the country.
const IPTC_PLACES: [[u8; 2]; 5] = [[2, 90], [2, 92], [2, 95], [2, 100], [2, 101]];
/// IPTC's data sets for the day and for the time, each of taking and of digitising (IIM 4.2, chapter 6).
const IPTC_DAYS: [[u8; 2]; 2] = [[2, 55], [2, 62]];
const IPTC_TIMES: [[u8; 2]; 2] = [[2, 60], [2, 63]];

/// When and where a picture was taken. What is `None` stays as the file has it.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Origin {
    /// `YYYY-MM-DDTHH:MM:SS`, by the camera's clock. Its time zone may follow, as in `+08:00`. A *rough* date is only
    /// `YYYY-MM`, `YYYY`, or a decade such as `1960s`.
    pub taken: Option<String>,
    /// Latitude and longitude. North and east are positive.
    pub place: Option<(f64, f64)>,
}

impl Origin {
    /// Whether the EXIF of a file has this date already.
    pub fn is_date_in(&self, file: &[u8]) -> bool {
        let (Some(date), Some(container)) = (self.exif_date(), Container::of(file)) else { return false };
        let has_date = |block: &dyn Source| {
            let exif = Tiff::with_any_header(block)?;
            let stated = exif.value(&exif.find(exif.exif_ifd()?, TAKEN)?, date.len())?;
            Some(*stated == *date.as_bytes())
        };

        let mut is_found = false;
        // A block that cannot be unpacked states nothing.
        let _ = container.blocks(file, Reach::FewPieces, |block, content| {
            is_found |= block == Block::Exif && has_date(content) == Some(true);
        });
        is_found
    }

    /// The JPEG, PNG or WebP with this date and place. `None` if there is nothing to write, or the file has another format.
    ///
    /// Of a JPEG or a PNG, the part before the pixels is enough.
    pub fn written_into(&self, file: &[u8]) -> Option<Vec<u8>> {
        if *self == Origin::default() {
            return None;
        }

        // Some cameras fill all of the 64 KiB that a JPEG has for EXIF.
        let mut written = with_exif(file, &|old| self.added_to(old))
            .or_else(|| with_exif(file, &|old| self.added_to(old.compact_copy()?)))?;

        let new_parts = replacements(&written[..], &<[u8]>::to_vec, &|packet| self.without_outdated(packet));
        overwrite(&mut written, new_parts);
        self.correct_iptc(&mut written);

        // Most programs read a rough date only from XMP.
        let with_rough_date = self.rough_date().and_then(|date| with_xmp_date(&written, date));
        Some(with_rough_date.unwrap_or(written))
    }

    /// An EXIF block for a new file that has no other metadata. `None` if nothing is known.
    pub fn to_exif(&self) -> Option<Vec<u8>> {
        if *self == Origin::default() {
            return None;
        }
        self.added_to(ExifBlock::new(None)).map(ExifBlock::into_bytes)
    }

    /// The date as EXIF spells it: `1974:08:17 15:00:00`. It has blanks for what is not known (CIPA DC-008, §4.6.5).
    fn exif_date(&self) -> Option<String> {
        const UNKNOWN: &str = "    :  :     :  :  ";
        let known = match self.rough_date() {
            Some(decade) if decade.ends_with('s') => "",
            Some(date) => date,
            None => self.clock_and_zone()?.0,
        };
        Some(known.replace('-', ":").replace('T', " ") + UNKNOWN.get(known.len()..)?)
    }

    pub(crate) fn rough_date(&self) -> Option<&str> {
        self.taken.as_deref().filter(|taken| !taken.contains('T'))
    }

    /// The date as IPTC spells it, `19740817150000`. It is empty if there is none. A rough one has no time, and zeros for what is not known.
    pub(crate) fn date_digits(&self) -> String {
        let Some(date) = self.exif_date() else { return String::new() };
        let digits: String = date.chars().filter(char::is_ascii_digit).collect();
        format!("{digits:0<8}")
    }

    fn clock_and_zone(&self) -> Option<(&str, Option<&str>)> {
        let (clock, rest) = self.taken.as_ref()?.split_at_checked("YYYY-MM-DDTHH:MM:SS".len())?;
        Some((clock, rest.starts_with(['+', '-']).then_some(rest)))
    }

    fn added_to(&self, mut block: ExifBlock) -> Option<ExifBlock> {
        if let Some(date) = self.exif_date() {
            // Some programs sort by the second date. The file's time zones were those of the old dates.
            let zone = || self.clock_and_zone().and_then(|(_, zone)| zone).map_or(Value::Absent, Value::Text);
            let mut fields = vec![
                (TAKEN, Value::Text(&date)),
                (DIGITIZED, Value::Text(&date)),
                (ZONE_OF_TAKEN, zone()),
                (ZONE_OF_DIGITIZED, zone()),
            ];
            if !block.has(Directory::Main) {
                fields.push((EXIF_VERSION, Value::Encoded { kind: UNDEFINED, count: 4, bytes: b"0232" }));
            }
            block.set(Directory::Main, &fields)?;
        }

        if let Some((latitude, longitude)) = self.place {
            let (latitude_parts, longitude_parts) = (to_fractions(latitude), to_fractions(longitude));
            let fields = [
                (GPS_VERSION, Value::Encoded { kind: BYTE, count: 4, bytes: &[2, 3, 0, 0] }),
                (NORTH_OR_SOUTH, Value::Text(if latitude < 0.0 { "S" } else { "N" })),
                (LATITUDE, Value::Fractions(&latitude_parts)),
                (EAST_OR_WEST, Value::Text(if longitude < 0.0 { "W" } else { "E" })),
                (LONGITUDE, Value::Fractions(&longitude_parts)),
            ];

            // The altitude and the direction were those of the old place.
            block.clear(Directory::Gps)?;
            block.set(Directory::Gps, &fields)?;
        }
        Some(block)
    }

    /// An XMP packet of the same length, without the properties that EXIF now contradicts.
    fn without_outdated(&self, packet: &[u8]) -> Vec<u8> {
        let is_outdated = |name: &str| {
            let local_name = name.rsplit(':').next().unwrap_or(name);
            let is_place = name.starts_with("exif:GPS") || XMP_PLACES.contains(&local_name);
            (XMP_DATES.contains(&local_name) && self.taken.is_some()) || (is_place && self.place.is_some())
        };

        let mut rest = xmp::without_properties(packet, is_outdated).unwrap_or_else(|| packet.to_vec());
        rest.resize(packet.len(), b' ');
        rest
    }

    /// Overwrites the dates in the IPTC of a JPEG, and blanks the names of the old place. Nothing moves.
    fn correct_iptc(&self, file: &mut [u8]) -> Option<()> {
        let digits = self.date_digits().into_bytes();
        let (day, time) = digits.split_at_checked("19740817".len()).unwrap_or_default();
        let sets = iptc_in_jpeg(file)?;

        let mut corrections = Vec::new();
        let mut set_end = sets.start;
        for set in photoshop::data_sets(&file[sets]) {
            set_end += set.bytes.len();
            let new_value = match set.kind {
                kind if IPTC_DAYS.contains(&kind) => day.to_vec(),
                kind if IPTC_TIMES.contains(&kind) => time.to_vec(),
                kind if IPTC_PLACES.contains(&kind) && self.place.is_some() => vec![b' '; set.value.len()],
                _ => continue,
            };
            if set.value.len() >= new_value.len() {
                corrections.push(((set_end - set.value.len()) as u64, new_value));
            }
        }

        overwrite(file, corrections);
        Some(())
    }
}

/// Where a JPEG has the data sets of IPTC.
pub(super) fn iptc_in_jpeg(file: &[u8]) -> Option<std::ops::Range<usize>> {
    if Container::of(file)? != Container::Jpeg(0) {
        return None;
    }

    jpeg::headers(file, 0).filter(|segment| segment.marker == jpeg::APP13).find_map(|segment| {
        let body = in_memory(&segment.body);
        let start = body.start + jpeg::PHOTOSHOP_HEAD.len();
        let resources = file[body].strip_prefix(jpeg::PHOTOSHOP_HEAD)?;
        let sets = photoshop::resources(resources).find(|resource| resource.number == photoshop::IPTC)?.data;
        Some(start + sets.start..start + sets.end)
    })
}

/// Degrees, minutes and seconds, without the sign. The seconds have four decimals, which is about 3 mm.
fn to_fractions(degrees: f64) -> [(u32, u32); 3] {
    const SECOND: u64 = 10_000;
    const MINUTE: u64 = 60 * SECOND;
    const DEGREE: u64 = 60 * MINUTE;

    let total = (degrees.abs() * DEGREE as f64).round() as u64;
    [
        ((total / DEGREE) as u32, 1),
        ((total % DEGREE / MINUTE) as u32, 1),
        ((total % MINUTE) as u32, SECOND as u32),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn origin() -> Origin {
        Origin { taken: Some("1974-08-17T15:00:00".into()), place: Some((-33.8568, 151.2153)) }
    }

    fn jpeg_with(exif: &[u8]) -> Vec<u8> {
        let length = u16::try_from(8 + exif.len()).unwrap().to_be_bytes();
        [&b"\xff\xd8\xff\xe1"[..], &length, b"Exif\0\0", exif, b"\xff\xda\0\x02pixels"].concat()
    }

    #[test]
    fn damaged_exif_causes_no_panic_and_the_pixels_stay() {
        let old = Origin { taken: Some("2024-01-01T10:00:00".into()), place: Some((1.0, 2.0)) };
        let exif = old.to_exif().unwrap();

        for position in 0..exif.len() {
            for byte in [0, 1, 8, 0x40, 0xff] {
                let mut damaged = exif.clone();
                damaged[position] = byte;
                let written = origin().written_into(&jpeg_with(&damaged)).unwrap();
                assert!(written.ends_with(b"pixels"));
            }
            assert!(origin().written_into(&jpeg_with(&exif[..position])).is_some());
        }
    }

    #[test]
    fn no_byte_keeps_the_old_date_zone_or_place() {
        let old = Origin { taken: Some("2019-07-14T23:30:00+09:00".into()), place: Some((35.0, 139.0)) };
        let before = jpeg_with(&old.to_exif().unwrap());
        let after = origin().written_into(&before).unwrap();

        // The last is the fraction 139/1.
        for value in [&b"2019:07:14"[..], b"+09:00", &[0, 0, 0, 139, 0, 0, 0, 1]] {
            let is_in = |file: &[u8]| file.windows(value.len()).any(|bytes| bytes == value);
            assert!(is_in(&before) && !is_in(&after), "{value:?}");
        }
    }

    #[test]
    fn a_full_segment_makes_room_and_keeps_the_short_fields() {
        const MAKER_NOTES: u16 = 0x927c;
        let notes = Value::Encoded { kind: UNDEFINED, count: 65_400, bytes: &[7; 65_400] };
        let mut block = ExifBlock::new(None);
        block.set(Directory::First, &[(containers::tiff::MAKE, Value::Text("Acme"))]).unwrap();
        block.set(Directory::Main, &[(MAKER_NOTES, notes)]).unwrap();

        let written = origin().written_into(&jpeg_with(&block.into_bytes())).unwrap();
        assert!(origin().is_date_in(&written));
        assert!(written.len() < 1000 && written.windows(4).any(|bytes| bytes == b"Acme"));
    }
}
