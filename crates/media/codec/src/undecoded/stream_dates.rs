//! Reads the camera's clock from the start of a film: an AVI of a pocket camera, or what a camcorder wrote beside its pictures.

use crate::location::find;
use crate::moment::Moment;

/// The chunk `IDIT` has the time, `ICRD` mostly a day. Some makers only have EXIF or the like among the chunks before the pictures.
pub(super) fn avi_date(start: &[u8]) -> Option<Moment> {
    let (header, pictures) = start.split_at(find(start, b"movi").unwrap_or(start.len()));
    let chunk = |name: &[u8]| {
        let (len, rest) = header[find(header, name)? + 4..].split_first_chunk()?;
        let text = rest.get(..u32::from_le_bytes(*len) as usize)?;
        Moment::read(text).or_else(|| read_asctime(text))
    };
    let by_tape = || dv_date(&pictures[find(header, b"dvsd").and(find(pictures, &[0x1f, 0x07, 0x00]))?..]);
    chunk(b"IDIT").or_else(|| exif_date_within(header)).or_else(by_tape).or_else(|| chunk(b"ICRD"))
}

/// Reads `THU OCT 26 16:46:04 2006`.
fn read_asctime(text: &[u8]) -> Option<Moment> {
    const MONTHS: [&str; 12] =
        ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
    let words: Vec<&str> =
        str::from_utf8(text.split(|byte| *byte == 0).next()?).ok()?.split_whitespace().collect();
    let [_, month, day, time, year] = words[..] else { return None };
    let month = 1 + MONTHS.iter().position(|name| name.eq_ignore_ascii_case(month))?;
    Moment::read(format!("{year}-{month}-{day} {time}").as_bytes())
}

/// The first date in the spelling of EXIF, in data of a maker's own format.
pub(super) fn exif_date_within(data: &[u8]) -> Option<Moment> {
    const FORM: &[u8] = b"0000:00:00 00:00:00";
    let fits = |(byte, form): (&u8, &u8)| if *form == b'0' { byte.is_ascii_digit() } else { byte == form };
    data.windows(FORM.len()).filter(|text| text.iter().zip(FORM).all(fits)).find_map(Moment::read)
}

/// AVCHD has notes in its H.264: `MDPM`, their number, and 5 bytes for each. Note 0x18 has the zone, the year and the month, and
/// note 0x19 the rest.
pub(super) fn avchd_date(data: &[u8]) -> Option<Moment> {
    let coded = &data[find(data, b"MDPM")? + 4..];
    // H.264 puts a 3 behind two zeros.
    let is_inserted = |position: usize| coded[..=position].ends_with(&[0, 0, 3]);
    let notes: Vec<u8> =
        (1..coded.len().min(256)).filter(|it| !is_inserted(*it)).map(|it| coded[it]).collect();
    let note = |id| notes.as_chunks::<5>().0.iter().find(|note| note[0] == id).copied();
    let ([_, _, century, year, month], [_, day, hour, minute, second]) = (note(0x18)?, note(0x19)?);
    from_digit_pairs([century, year, month, day, hour, minute, second])
}

/// A frame of DV consists of blocks of 80 bytes. The fourth to sixth have packs of 5 bytes behind their first 3: pack 0x62 has the day,
/// and pack 0x63 the time (IEC 61834-4).
pub(super) fn dv_date(frame: &[u8]) -> Option<Moment> {
    let blocks = frame.get(3 * 80..6 * 80)?.as_chunks::<80>().0;
    let pack = |id| {
        blocks.iter().flat_map(|block| block[3..].as_chunks::<5>().0).find(|pack| pack[0] == id).copied()
    };
    let ([_, _, day, month, year], [_, _, second, minute, hour]) = (pack(0x62)?, pack(0x63)?);
    let century = match year {
        ..0x70 => 0x20,
        0x90.. => 0x19,
        // Before there was DV: the clock was not set.
        _ => return None,
    };
    from_digit_pairs([century, year, month & 0x1f, day & 0x3f, hour & 0x3f, minute & 0x7f, second & 0x7f])
}

/// Each byte has two decimal digits, so it reads as them in hexadecimal.
fn from_digit_pairs(pairs: [u8; 7]) -> Option<Moment> {
    let digits: String = pairs.iter().map(|pair| format!("{pair:02x}")).collect();
    Moment::read(digits.as_bytes()).filter(|_| digits.bytes().all(|digit| digit.is_ascii_digit()))
}
