//! Reads position and camera from EXIF (CIPA DC-008, §4.6.4 and §4.6.6), from XMP (CIPA DC-010) and from the index of a film.

use containers::Source;
use containers::blocks::Block;
use containers::boxes::{find_box_by_path, read_number};
use containers::quicktime::{keyed_value, named_text};
use containers::tiff::{GPS_IFD, MAKE, MODEL, Tiff};

use super::Shot;

// Tags of the directory of GPS. The tag before each says on which half of the earth it is.
const LATITUDE: u16 = 2;
const LONGITUDE: u16 = 4;
/// Most bytes of a text that are read.
pub(super) const TEXT_BYTES_MAX: usize = 64;

impl Shot {
    /// Fills the gaps from a block of metadata, as far as that can be read. XMP goes to `add_xmp`.
    pub(super) fn add(&mut self, block: Block, content: &dyn Source) -> Option<()> {
        match block {
            Block::Exif => {
                let exif = Tiff::with_any_header(content)?;
                let [make, model] =
                    [MAKE, MODEL].map(|tag| exif.value(&exif.find_first(tag)?, TEXT_BYTES_MAX));
                self.add_camera(make.as_deref(), model.as_deref());
                self.add_degrees(gps_degrees(exif, exif.pointer(&exif.find_first(GPS_IFD)?)?));
            }
            Block::Gps => {
                let gps = Tiff::with_any_header(content)?;
                self.add_degrees(gps_degrees(gps, gps.first_ifd()));
            }
            Block::FilmIndex => self.add_film(&content.whole()?),
            Block::Xmp | Block::MoreXmp | Block::Iptc | Block::Resources => {}
        }
        Some(())
    }

    pub(super) fn add_xmp(&mut self, properties: &[(&str, &str)]) {
        let value = |name: &str| properties.iter().find(|it| it.0 == name).map(|it| it.1);
        self.add_camera(value("tiff:Make").map(str::as_bytes), value("tiff:Model").map(str::as_bytes));
        let degrees = |name| xmp_degrees(value(name)?.trim());
        self.add_degrees(degrees("exif:GPSLatitude").zip(degrees("exif:GPSLongitude")));
    }

    /// `index` has boxes of a film's index. Apple's phones name their values by keys, Android's have QuickTime's older boxes.
    fn add_film(&mut self, index: &[u8]) {
        let value = |keys: &[&str], kind: &[u8; 4]| {
            keys.iter().find_map(|key| keyed_value(index, key.as_bytes())).or_else(|| named_text(index, kind))
        };
        self.add_camera(
            value(&["com.apple.quicktime.make", "com.android.manufacturer"], b"\xa9mak"),
            value(&["com.apple.quicktime.model", "com.android.model"], b"\xa9mod"),
        );
        self.add_degrees(value(&["com.apple.quicktime.location.ISO6709"], b"\xa9xyz").and_then(iso_6709));
        self.add_degrees(find_box_by_path(index, &[b"udta", b"loci"]).and_then(loci));
    }

    fn add_camera(&mut self, make: Option<&[u8]>, model: Option<&[u8]>) {
        if self.make.is_none() && self.model.is_none() {
            (self.make, self.model) = (make.and_then(text), model.and_then(text));
        }
    }

    /// A camera without a fix writes zeros, which must not hide what a program has added later.
    fn add_degrees(&mut self, degrees: Option<(f64, f64)>) {
        let is_given = |it: &(f64, f64)| *it != (0.0, 0.0) && it.0.is_finite() && it.1.is_finite();
        self.degrees = self.degrees.or(degrees.filter(is_given));
    }
}

/// Each of the two has three fractions: degrees, minutes and seconds. Some cameras write 0/0 for seconds that they do not know.
fn gps_degrees(exif: Tiff<'_, dyn Source + '_>, ifd: usize) -> Option<(f64, f64)> {
    let value = |tag| exif.value(&exif.find(ifd, tag)?, 24);
    let degrees = |tag: u16| {
        let (half, value) = (value(tag - 1).unwrap_or_default(), value(tag)?);
        let numbers = exif.with_bytes(&value);
        let fraction = |index: usize| {
            let (above, below) = (numbers.u32(index * 8)?, numbers.u32(index * 8 + 4)?);
            (below > 0).then(|| f64::from(above) / f64::from(below))
        };
        let degrees = fraction(0)? + fraction(1).unwrap_or(0.0) / 60.0 + fraction(2).unwrap_or(0.0) / 3600.0;
        // Without the half, other programs take it for north and east too.
        Some(half.first().and_then(|half| signed(degrees, *half)).unwrap_or(degrees))
    };
    degrees(LATITUDE).zip(degrees(LONGITUDE))
}

pub(super) fn text(bytes: &[u8]) -> Option<String> {
    let bytes = bytes[..bytes.len().min(TEXT_BYTES_MAX)].split(|byte| *byte == 0).next()?;
    Some(String::from_utf8_lossy(bytes).trim().to_owned()).filter(|text| !text.is_empty())
}

/// `half` is the letter for north, south, east or west.
fn signed(degrees: f64, half: u8) -> Option<f64> {
    match half.to_ascii_uppercase() {
        b'N' | b'E' => Some(degrees),
        b'S' | b'W' => Some(-degrees),
        _ => None,
    }
}

/// `41,53.41N` or `41,53,24N`.
fn xmp_degrees(text: &str) -> Option<f64> {
    let (numbers, half) = text.split_at_checked(text.len().checked_sub(1)?)?;
    let parts = numbers.split(',').zip([1.0, 60.0, 3600.0]);
    let degrees: Option<f64> = parts.map(|(number, unit)| Some(number.parse::<f64>().ok()? / unit)).sum();
    signed(degrees?, half.as_bytes()[0])
}

/// `+41.8902+012.4922/`, perhaps with a height before the slash.
fn iso_6709(text: &[u8]) -> Option<(f64, f64)> {
    let mut rest = str::from_utf8(text).ok()?;
    let mut next_number = || {
        let digits = rest.strip_prefix(['+', '-'])?;
        let len = 1 + digits.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(digits.len());
        let number;
        (number, rest) = rest.split_at(len);
        number.parse().ok()
    };
    Some((next_number()?, next_number()?))
}

/// 3GPP's box: version, flags and language (6 bytes), a name that ends with 0, a role (1), then longitude and latitude (4 each),
/// with 16 bits after the point.
fn loci(body: &[u8]) -> Option<(f64, f64)> {
    let start = 6 + body.get(6..)?.iter().position(|byte| *byte == 0)? + 2;
    let degrees = |start| Some(f64::from(read_number(body, start, 4)? as i32) / 65536.0);
    Some((degrees(start + 4)?, degrees(start)?))
}
