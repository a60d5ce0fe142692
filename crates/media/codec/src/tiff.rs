//! The first directory of a TIFF file, whose entries have its size, its colours and the positions of its pixels.
//!
//! The pixels are decoded by the crate `tiff` ("the decoder"). This file does four things around it:
//! - [`check_directory`] runs first, because the decoder allocates 32 bytes for each value that a directory merely claims to
//!   have.
//! - [`profile`] and [`xmp`] find metadata.
//! - [`divide_by_alpha`] finishes the pixels of some files.
//! - [`Directory`] lets `scanned_tiff` read entries, and change them in a copy of the file.

use containers::tiff::{Entry, LONG, Tiff, XMP};
use filters::{Raster, Samples};

/// Most values of one entry that the decoder may read: strips, tiles, colours.
const VALUES_MAX: u64 = 65_536;
/// Longest colour profile that earlier releases of calotype could read, in bytes.
const PROFILE_BYTES_MAX: u64 = 1 << 19;

/// The tag that says what the samples behind the colours of a pixel are.
pub(crate) const EXTRA: u16 = 338;
/// The tag of the colour profile.
const PROFILE: u16 = 34_675;
/// Tags of metadata that the decoder is not asked for: XMP, IPTC, Photoshop's two, EXIF's maker note, the colour profile.
const UNREAD_TAGS: [u16; 6] = [XMP, 33_723, 34_377, 37_724, 37_500, PROFILE];

/// Checks that each entry of the first directory fits the file and has at most [`VALUES_MAX`] values. The error says why not.
pub(crate) fn check_directory(bytes: &[u8]) -> Result<(), String> {
    let Some(Directory(tiff)) = Directory::new(bytes) else {
        return Err("its directory lies outside the file".to_owned());
    };
    let mut entries = tiff.entries(tiff.first_ifd());
    for _ in 0..tiff.entry_count(tiff.first_ifd()).unwrap_or(0) {
        let Some(entry @ Entry { tag, count, .. }) = entries.next() else {
            return Err("its directory ends early".to_owned());
        };
        let len = entry.value_bytes();
        if len > bytes.len() as u64 {
            return Err(format!("entry {tag} claims {len} bytes, the file has {}", bytes.len()));
        }
        let values_max = if UNREAD_TAGS.contains(&tag) { u64::MAX } else { VALUES_MAX };
        if count > values_max {
            return Err(format!("entry {tag} has {count} values, more than {values_max}"));
        }
    }
    Ok(())
}

/// The colour profile of the first page.
pub(crate) fn profile(bytes: &[u8]) -> Option<&[u8]> {
    let Directory(tiff) = Directory::new(bytes)?;
    bytes.get(tiff.claimed_range(&tiff.find_first(PROFILE)?)?)
}

/// The XMP packet of the first page.
pub(crate) fn xmp(bytes: &[u8]) -> Option<&[u8]> {
    let Directory(tiff) = Directory::new(bytes)?;
    bytes.get(tiff.claimed_range(&tiff.find_first(XMP)?)?)
}

/// Whether earlier releases took the file for damaged, because its colour profile is too long for them. A filtered picture of
/// such a file must name a decoder that they do not know, or they would call it false.
pub(crate) fn has_long_profile(bytes: &[u8]) -> bool {
    profile(bytes).is_some_and(|profile| profile.len() as u64 > PROFILE_BYTES_MAX)
}

/// Whether the colours are stored multiplied by their alpha. TIFF 6.0, § 18, calls that *associated alpha*.
pub(crate) fn is_premultiplied(bytes: &[u8]) -> bool {
    Directory::new(bytes).and_then(|tiff| tiff.value(EXTRA)) == Some(1)
}

/// Gives such a picture its true colours.
pub(crate) fn divide_by_alpha(raster: &mut Raster) {
    fn divide<T: Copy + Into<u32> + TryFrom<u32>>(samples: &mut [T], count: usize, max: T) {
        for pixel in samples.chunks_exact_mut(count) {
            let (colours, alpha) = pixel.split_at_mut(count - 1);
            let alpha: u32 = alpha[0].into();
            for colour in colours {
                // A transparent pixel has no colour, and none is brighter than white.
                let divided = ((*colour).into() * max.into()).checked_div(alpha).unwrap_or(0);
                *colour = T::try_from(divided).unwrap_or(max);
            }
        }
    }

    let count = raster.channels.count();
    match &mut raster.samples {
        Samples::U8(samples) => divide(samples, count, u8::MAX),
        Samples::U16(samples) => divide(samples, count, u16::MAX),
    }
}

/// The first directory of a TIFF or BigTIFF.
pub(crate) struct Directory<'a>(Tiff<'a>);

impl<'a> Directory<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Option<Directory<'a>> {
        Tiff::with_any_header(bytes)
            .filter(|tiff| tiff.entry_count(tiff.first_ifd()).is_some())
            .map(Directory)
    }

    /// Whether another directory follows: that of the next page.
    pub(crate) fn has_next(&self) -> bool {
        self.0.next_ifd(self.0.first_ifd()).is_some_and(|next| next != 0)
    }

    /// The values of an entry, at most [`VALUES_MAX`]. Empty if there is no such entry.
    pub(crate) fn values(&self, tag: u16) -> Vec<u64> {
        self.0
            .find_first(tag)
            .iter()
            .flat_map(|entry| self.0.numbers(entry))
            .take(VALUES_MAX as usize)
            .collect()
    }

    /// The first value of an entry.
    pub(crate) fn value(&self, tag: u16) -> Option<u64> {
        self.values(tag).first().copied()
    }

    /// Changes an entry in `copy`, a copy of the file, so that it has the single value `value`. Does nothing if there is no
    /// such entry.
    pub(crate) fn set_value(&self, copy: &mut [u8], tag: u16, value: u32) {
        let Directory(tiff) = self;
        let Some(Entry { value_field, .. }) = tiff.find_first(tag) else { return };
        // Before the value stand the type, in two bytes, and the count.
        let count_field = value_field - tiff.position_width();
        tiff.write(&mut copy[count_field - 2..count_field], LONG.into());
        tiff.write(&mut copy[count_field..value_field], 1);
        tiff.write(&mut copy[value_field..value_field + 4], value.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A directory of one entry and what lies behind it.
    fn tiff(big: bool, tag: u16, kind: u16, count: u64, rest: usize) -> Vec<u8> {
        let mut out = Vec::new();
        if big {
            out.extend(b"MM\0+\0\x08\0\0");
            out.extend(16u64.to_be_bytes());
            out.extend(1u64.to_be_bytes());
        } else {
            out.extend(b"MM\0*");
            out.extend(8u32.to_be_bytes());
            out.extend(1u16.to_be_bytes());
        }
        out.extend(tag.to_be_bytes());
        out.extend(kind.to_be_bytes());
        match big {
            true => out.extend(count.to_be_bytes()),
            false => out.extend((count as u32).to_be_bytes()),
        }
        out.resize(out.len() + if big { 16 } else { 8 } + rest, 0);
        out
    }

    #[test]
    fn lists_at_their_limits_and_one_past_them() {
        for big in [false, true] {
            let check =
                |tag, kind, count, rest: u64| check_directory(&tiff(big, tag, kind, count, rest as usize));
            assert_eq!(check(273, 4, VALUES_MAX, 4 * VALUES_MAX), Ok(()));
            assert!(check(273, 4, VALUES_MAX + 1, 4 * VALUES_MAX + 4).is_err());
            // The decoder is not asked for these: they may be long, but must be there.
            for tag in [700, PROFILE] {
                assert_eq!(check(tag, 1, PROFILE_BYTES_MAX * 2, PROFILE_BYTES_MAX * 2), Ok(()));
            }
            assert!(check(700, 1, u64::from(u32::MAX), 0).is_err());
        }
        let whole = tiff(false, 256, 3, 1, 0).len() as u64;
        assert_eq!(check_directory(&tiff(false, 256, 2, whole, 0)), Ok(()));
        assert!(check_directory(&tiff(false, 256, 2, whole + 1, 0)).is_err());
    }

    #[test]
    fn values_are_read_and_overwritten() {
        for big in [false, true] {
            let mut file = tiff(big, 258, 3, 5, 0);
            let behind = file.len() as u64;
            let at = if big { 36 } else { 18 };
            let wide = if big { 8 } else { 4 };
            file[at..at + wide].copy_from_slice(&behind.to_be_bytes()[8 - wide..]);
            file.extend([0, 8, 0, 9, 0, 10, 0, 11, 0, 12]);
            let directory = Directory::new(&file).unwrap();
            assert_eq!(directory.values(258), [8, 9, 10, 11, 12]);
            assert_eq!((directory.value(258), directory.value(259)), (Some(8), None));
            let mut copy = file.clone();
            directory.set_value(&mut copy, 258, 70_000);
            directory.set_value(&mut copy, 259, 1);
            assert_eq!(Directory::new(&copy).unwrap().values(258), [70_000]);
            // Values that are not there.
            assert_eq!(Directory::new(&file[..behind as usize]).unwrap().values(258), [0; 0]);
        }
    }

    #[test]
    fn a_second_page_is_noticed() {
        let has_next = |file: &[u8]| Directory::new(file).unwrap().has_next();
        for big in [false, true] {
            let mut file = tiff(big, 256, 3, 1, 0);
            assert!(!has_next(&file));
            *file.last_mut().unwrap() = 8;
            assert!(has_next(&file));
            // The position of the next page is cut off.
            assert!(!has_next(&file[..file.len() - 1]));
        }
    }

    #[test]
    fn a_profile_is_found_however_long() {
        let mut file =
            tiff(false, PROFILE, 7, PROFILE_BYTES_MAX as u32 as u64 + 1, PROFILE_BYTES_MAX as usize + 1);
        file[18..22].copy_from_slice(&26_u32.to_be_bytes());
        assert_eq!(profile(&file).map(<[u8]>::len), Some(PROFILE_BYTES_MAX as usize + 1));
        assert!(has_long_profile(&file));
        file[14..18].copy_from_slice(&(PROFILE_BYTES_MAX as u32).to_be_bytes());
        assert!(!has_long_profile(&file));
    }

    #[test]
    fn directories_that_are_not_there_are_refused() {
        let whole = tiff(true, 256, 16, u64::MAX, 0);
        assert!(check_directory(&whole).is_err());
        for len in 0..whole.len() - 16 {
            assert!(check_directory(&whole[..len]).is_err(), "cut to {len}");
        }
        let mut far = tiff(true, 256, 3, 1, 0);
        far[8..16].copy_from_slice(&u64::MAX.to_be_bytes());
        assert!(check_directory(&far).is_err());
    }
}
