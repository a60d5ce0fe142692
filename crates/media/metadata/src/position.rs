//! Latitude and longitude as text. XMP prescribes `41,53.412N` or `41,53,24N`. Apple's Photos writes a plain number with the
//! hemisphere in a property of its own, and people paste what a map shows.

/// Longest text that is read, in bytes.
const TEXT_BYTES_MAX: usize = 200;

/// Latitude or longitude.
#[derive(Clone, Copy)]
pub(crate) struct Axis {
    /// Those of the positive and of the negative hemisphere.
    letters: [char; 2],
    limit: f64,
}

pub(crate) const LATITUDE: Axis = Axis { letters: ['N', 'S'], limit: 90.0 };
pub(crate) const LONGITUDE: Axis = Axis { letters: ['E', 'W'], limit: 180.0 };

impl Axis {
    /// `hemisphere` counts if the text has no letter for it.
    pub(crate) fn read(self, text: &str, hemisphere: &str) -> Option<f64> {
        let text = (text.len() <= TEXT_BYTES_MAX).then(|| text.trim().to_uppercase().replace("DEG", "°"))?;
        let bare = text.strip_suffix(self.letters).or(text.strip_prefix(self.letters)).unwrap_or(&text);
        let has_letter = bare.len() < text.len();
        let is_negative = bare.starts_with(['-', '−'])
            || match has_letter {
                true => text.starts_with(self.letters[1]) || text.ends_with(self.letters[1]),
                false => hemisphere.to_uppercase().starts_with(self.letters[1]),
            };
        let bare = bare.strip_prefix(['-', '−', '+']).unwrap_or(bare).trim();
        // A comma parts degrees from minutes, unless it can only be a decimal one.
        let is_decimal = bare.split_once(',').is_some_and(|(_, rest)| {
            !rest.contains([',', '.', '/']) && (!has_letter || rest.len() > 2 || bare.contains('°'))
        });
        let bare = bare.replace(',', if is_decimal { "." } else { " " });
        let parts = bare.split(|c: char| c.is_whitespace() || "°º'′’\"″”".contains(c));
        let parts: Vec<f64> = parts.filter(|part| !part.is_empty()).map(number).collect::<Option<_>>()?;
        let degrees = match parts[..] {
            [degrees] => degrees,
            [degrees, minutes @ ..=60.0] if degrees.fract() == 0.0 => degrees + minutes / 60.0,
            [degrees, minutes @ ..=60.0, seconds @ ..=60.0] => degrees + minutes / 60.0 + seconds / 3600.0,
            _ => return None,
        };
        (degrees <= self.limit).then_some(if is_negative { -degrees } else { degrees })
    }

    /// As XMP prescribes it.
    pub(crate) fn write(self, degrees: f64) -> String {
        let millionths = (degrees.abs() * 60e6).round() as u64;
        let (minutes, letter) = (millionths / 1_000_000, self.letters[usize::from(degrees < 0.0)]);
        format!("{},{}.{:06}{letter}", minutes / 60, minutes % 60, millionths % 1_000_000)
    }
}

/// Some programs copy the fractions of EXIF: `2472/100`.
fn number(text: &str) -> Option<f64> {
    let (above, below) = text.split_once('/').unwrap_or((text, "1"));
    Some(above.parse::<f64>().ok()? / below.parse::<f64>().ok()?).filter(|it| *it >= 0.0)
}

/// Programs write 0,0 for a place that they do not know.
pub(crate) fn is_known(position: &(f64, f64)) -> bool {
    position.0.abs().max(position.1.abs()) >= 1e-7
}

/// Reads latitude and longitude as people type them: `41.89, 12.49`, `41,89 12,49`, `41°53'24"N 12°29'32"E`.
pub fn read_position(text: &str) -> Option<(f64, f64)> {
    let text = text.trim().trim_start_matches("geo:").trim_matches(['(', ')', '@']);
    let text = text.to_uppercase().replace("DEG", "°");
    let by_letter = match text.starts_with(LATITUDE.letters) {
        true => text.find(LONGITUDE.letters),
        false => text.find(LATITUDE.letters).map(|at| at + 1),
    };
    let by_sign = || [";", ", ", "\t", " ", ","].iter().find_map(|sign| text.split_once(sign));
    let (latitude, longitude) = by_letter.map(|at| text.split_at(at)).or_else(by_sign)?;
    let read = |axis: Axis, text: &str| {
        let text = text.trim_matches([' ', ',', ';']);
        // A person's comma is a decimal one, and a third number is no minutes.
        let is_one = by_letter.is_some() || text.contains('°') || !text.contains(' ');
        axis.read(&text.replace(',', "."), "").filter(|_| is_one)
    };
    read(LATITUDE, latitude).zip(read(LONGITUDE, longitude)).filter(is_known)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_longitude_is_read_as_programs_write_it() {
        for (text, hemisphere) in [
            ("73,45.0W", ""),
            ("73,45W", "E"),
            ("73,44,60w", ""),
            ("73.75W", ""),
            ("73.75", "West"),
            ("-73.75", "W"),
            ("-73,75", ""),
            ("73/1 45/1 0/100", "W"),
            ("73 deg 45' 0.00\" W", ""),
            (&LONGITUDE.write(-73.75), ""),
        ] {
            assert_eq!(LONGITUDE.read(text, hemisphere), Some(-73.75), "{text}");
        }
        assert_eq!(LONGITUDE.read("0,30.0W", ""), Some(-0.5));
        assert_eq!(LATITUDE.write(41.999_999_999_9), "42,0.000000N");
        let padded = |bytes| LONGITUDE.read(&format!("{:0>bytes$}", 180), "");
        assert_eq!([padded(TEXT_BYTES_MAX), padded(TEXT_BYTES_MAX + 1)], [Some(180.0), None]);
        for text in ["", "180.1", "73,61.0W", "73N", "NaN", "inf", "1/0", "0/0", "1,2,3,4E", "--1"] {
            assert_eq!(LONGITUDE.read(text, ""), None, "{text}");
        }
    }

    #[test]
    fn a_position_is_read_as_people_type_it() {
        for text in [
            "-33.5,151.25",
            "(−33.5 , 151.25)",
            "-33.5  151.25",
            "-33,5 151,25",
            "-33,5, 151,25",
            "-33,5;151,25",
            "geo:-33.5,151.25",
            "33.5° S, 151.25° E",
            "33,5s 151,25e",
            "S 33° 30.000 E 151° 15.000",
            "33°30'00.0\"S 151°15′0″E",
        ] {
            assert_eq!(read_position(text), Some((-33.5, 151.25)), "{text}");
        }
        for text in ["", "Nice", "29 Palms", "41.9", "0,0", "151.25,-33.5", "1 2 3", "41,5,12,5"] {
            assert_eq!(read_position(text), None, "{text}");
        }
    }
}
