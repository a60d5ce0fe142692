//! Makes the colour profile of a preview. It is that of the picture, written anew with nothing but the numbers that say how its
//! colours look: the three *primaries* (which red, green and blue it means), and for each a *curve* from sample to light. So it
//! is short, and no other byte of a stranger's profile gets into a browser that shows the preview.
//!
//! A profile has this layout (ICC.1:2022). Numbers are big-endian, and each value begins with four letters for its type:
//!
//! ```text
//! header (128 bytes) | number of tags (4) | for each tag: name (4), position (4) and length (4) of its value | the values
//! ```

use containers::boxes::read_number;

/// Where the list of tags begins: behind the header (128 bytes) and their number (4).
const TAGS_START: usize = 132;
/// Bytes of a tag in that list.
const TAG_LEN: usize = 12;
/// Most tags that are looked at.
const TAGS_MAX: u64 = 100;
/// Longest curve in bytes: one of 4,096 points.
const CURVE_BYTES_MAX: usize = 12 + 2 * 4096;
/// The value of the name and the copyright, which each profile must have: the text "calotype".
const TEXT: &[u8] = b"mluc\0\0\0\0\0\0\0\x01\0\0\0\x0cenUS\0\0\0\x10\0\0\0\x1c\0c\0a\0l\0o\0t\0y\0p\0e";
/// The white of all profiles (D50). Its numbers begin at byte 8.
const WHITE: &[u8] = b"XYZ \0\0\0\0\0\0\xf6\xd6\0\x01\0\0\0\0\xd3\x2d";

/// The short form of a profile for red, green and blue. `None` if the profile does not describe its colours by primaries and curves;
/// those of printers have tables instead.
pub fn shortened(icc: &[u8]) -> Option<Vec<u8>> {
    // The header says from which colours to which the profile converts.
    if icc.get(16..24)? != b"RGB XYZ " {
        return None;
    }
    let primary = |name| trim_primary(value_of_tag(icc, name)?);
    let curve = |name| trim_curve(value_of_tag(icc, name)?);
    let primaries = [primary(b"rXYZ")?, primary(b"gXYZ")?, primary(b"bXYZ")?];
    Some(of_colours(primaries, [curve(b"rTRC")?, curve(b"gTRC")?, curve(b"bTRC")?]))
}

/// The short form of a profile for gray, which has only a curve.
pub(crate) fn shortened_gray(icc: &[u8]) -> Option<Vec<u8>> {
    if icc.get(16..24)? != b"GRAYXYZ " {
        return None;
    }
    Some(of_gray(trim_curve(value_of_tag(icc, b"kTRC")?)?))
}

/// A profile with these values for red, green and blue. Versions contain such profiles, so its bytes must never change.
pub(crate) fn of_colours(primaries: [&[u8]; 3], curves: [&[u8]; 3]) -> Vec<u8> {
    let values: [(&[u8; 4], &[u8]); 9] = [
        (b"desc", TEXT),
        (b"cprt", TEXT),
        (b"wtpt", WHITE),
        (b"rXYZ", primaries[0]),
        (b"gXYZ", primaries[1]),
        (b"bXYZ", primaries[2]),
        (b"rTRC", curves[0]),
        (b"gTRC", curves[1]),
        (b"bTRC", curves[2]),
    ];
    write_profile(b"RGB ", &values)
}

/// The same for gray.
pub(crate) fn of_gray(curve: &[u8]) -> Vec<u8> {
    write_profile(b"GRAY", &[(b"desc", TEXT), (b"cprt", TEXT), (b"wtpt", WHITE), (b"kTRC", curve)])
}

pub(crate) fn value_of_tag<'a>(icc: &'a [u8], name: &[u8; 4]) -> Option<&'a [u8]> {
    let tag_count = read_number(icc, TAGS_START - 4, 4)?.min(TAGS_MAX) as usize;
    let mut tags = (0..tag_count).map(|index| TAGS_START + index * TAG_LEN);
    let tag = tags.find(|tag| icc.get(*tag..*tag + 4).is_some_and(|found| found == name))?;
    let (start, len) = (read_number(icc, tag + 4, 4)? as usize, read_number(icc, tag + 8, 4)? as usize);
    icc.get(start..start.checked_add(len)?)
}

/// The value of a primary, without any bytes behind its numbers. It has the same form as [`WHITE`].
fn trim_primary(value: &[u8]) -> Option<&[u8]> {
    value.get(..WHITE.len()).filter(|value| value.starts_with(b"XYZ "))
}

/// The value of a curve, without any bytes behind its numbers. These begin at byte 12.
fn trim_curve(value: &[u8]) -> Option<&[u8]> {
    let len = match value.get(..4)? {
        // A list of points, of 2 bytes each.
        b"curv" => (read_number(value, 8, 4)? as usize).checked_mul(2)?.checked_add(12)?,
        // One of five formulas, which have 1, 3, 4, 5 and 7 parameters of 4 bytes each.
        b"para" => {
            let formula = read_number(value, 8, 2)? as usize;
            12 + 4 * [1_usize, 3, 4, 5, 7].get(formula).copied()?
        }
        _ => return None,
    };
    value.get(..len).filter(|_| len <= CURVE_BYTES_MAX)
}

/// A whole profile for these colours with these tags, each given by its name and its value.
fn write_profile(colours: &[u8; 4], values: &[(&[u8; 4], &[u8])]) -> Vec<u8> {
    let values_start = TAGS_START + values.len() * TAG_LEN;
    let (mut tags, mut data) = (Vec::<u8>::new(), Vec::<u8>::new());
    let (mut last_value, mut position): (&[u8], usize) = (&[], 0);
    for &(name, value) in values {
        // Equal values that follow each other are written once: the texts, and mostly the curves.
        if value != last_value {
            (last_value, position) = (value, values_start + data.len());
            data.extend(value);
            data.resize(data.len().next_multiple_of(4), 0);
        }
        tags.extend(name);
        tags.extend((position as u32).to_be_bytes());
        tags.extend((value.len() as u32).to_be_bytes());
    }
    let size = ((values_start + data.len()) as u32).to_be_bytes();
    // Bytes 4 to 39 of the header: version 4.2, for a display, from these colours to XYZ, with a date, which it must have. The rest of the
    // header is zeros, but for the white at byte 68.
    let head =
        [&b"\0\0\0\0\x04\x20\0\0mntr"[..], colours, b"XYZ \x07\xe8\0\x01\0\x01\0\0\0\0\0\0acsp"].concat();
    let tag_count = (values.len() as u32).to_be_bytes();
    [&size[..], &head, &[0; 28], &WHITE[8..], &[0; 48], &tag_count, &tags, &data].concat()
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// A profile as a camera writes it, with a text of its own. The numbers are those of Display P3.
    pub(crate) fn display_p3() -> Vec<u8> {
        let primary =
            |numbers: [u32; 3]| [&b"XYZ \0\0\0\0"[..], &numbers.map(u32::to_be_bytes).concat()].concat();
        let curve = b"curv\0\0\0\0\0\0\0\x01\x02\x33".to_vec();
        let values: [(&[u8; 4], Vec<u8>); 7] = [
            (b"cprt", b"text\0\0\0\0Mia's".to_vec()),
            (b"rXYZ", primary([0x83df, 0x3dbf, 0xffff_ffbb])),
            (b"gXYZ", primary([0x4abf, 0xb137, 0x0ab9])),
            (b"bXYZ", primary([0x2838, 0x110b, 0xc8b9])),
            (b"rTRC", curve.clone()),
            (b"gTRC", curve.clone()),
            (b"bTRC", curve),
        ];
        let mut icc = vec![0; 128];
        icc[16..24].copy_from_slice(b"RGB XYZ ");
        icc.extend(7_u32.to_be_bytes());
        let mut position = TAGS_START + 7 * TAG_LEN;
        for (name, value) in &values {
            icc.extend(
                [&name[..], &(position as u32).to_be_bytes(), &(value.len() as u32).to_be_bytes()].concat(),
            );
            position += value.len();
        }
        icc.extend(values.map(|(_, value)| value).concat());
        icc
    }

    #[test]
    fn a_short_profile_has_the_colours_and_nothing_else() {
        let has = |icc: &[u8], part: &[u8]| icc.windows(part.len()).any(|window| window == part);
        let icc = display_p3();
        let short = shortened(&icc).unwrap();
        assert!(has(&short, b"\0\0\x83\xdf\0\0\x3d\xbf\xff\xff\xff\xbb") && has(&short, b"\x02\x33"));
        assert!(has(&icc, b"Mia") && !has(&short, b"Mia"));
        assert_eq!(short.len() as u64, read_number(&short, 0, 4).unwrap());
        assert_eq!(shortened(&short), Some(short.clone()));
        for end in 0..icc.len() {
            assert_eq!(shortened(&icc[..end]), None, "{end}");
        }
        // A printer's profile has tables instead.
        let mut other = icc;
        other[TAGS_START + TAG_LEN..][..4].copy_from_slice(b"A2B0");
        assert_eq!(shortened(&other), None);
    }
}
