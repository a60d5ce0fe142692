//! Adapts the EXIF block of a photo for a *version* of it: a filtered picture, which is always upright and may have another
//! size.
//!
//! Values are overwritten where they stand, and no byte moves. The camera's maker may have put notes into the block that point
//! into it by offsets, in a format that only the maker knows; these must stay right. An *IFD* is a directory of entries, each
//! known by a number, its *tag*.

use containers::tiff::{LONG, ORIENTATION, SHORT};

use super::{Entry, Exif};

const WIDTH_TAGS: [u16; 2] = [0x0100, 0xa002];
const HEIGHT_TAGS: [u16; 2] = [0x0101, 0xa003];
/// Tags of the position and the length of a thumbnail, which is stored as a JPEG or as strips.
const THUMBNAIL_TAGS: [(u16, u16); 2] = [(0x0201, 0x0202), (0x0111, 0x0117)];

/// A copy of the block with orientation 1 and this size. The thumbnail is wiped, since it would show the unfiltered picture.
pub(crate) fn patched_for_version(exif: Exif<'_>, width: u32, height: u32) -> Vec<u8> {
    let mut out = exif.bytes().to_vec();
    let first_ifd = exif.first_ifd();
    let exif_entries = exif.exif_ifd().into_iter().flat_map(|ifd| exif.entries(ifd));
    for entry in exif.entries(first_ifd).chain(exif_entries) {
        match entry.tag {
            ORIENTATION => overwrite_number(exif, &mut out, &entry, 1),
            tag if WIDTH_TAGS.contains(&tag) => overwrite_number(exif, &mut out, &entry, width),
            tag if HEIGHT_TAGS.contains(&tag) => overwrite_number(exif, &mut out, &entry, height),
            _ => {}
        }
    }
    wipe_thumbnail(exif, &mut out);
    out
}

/// Overwrites the thumbnail, which is in the second directory, with zeros. Then unlinks that directory.
fn wipe_thumbnail(exif: Exif<'_>, out: &mut [u8]) {
    let first_ifd = exif.first_ifd();
    let Some(second_ifd) = exif.next_ifd(first_ifd).filter(|ifd| *ifd != 0) else { return };
    for (start_tag, len_tag) in THUMBNAIL_TAGS {
        let number = |tag| exif.find(second_ifd, tag).and_then(|entry| exif.number(&entry));
        if let (Some(start), Some(len)) = (number(start_tag), number(len_tag)) {
            let (start, end) = (start as usize, (start as usize).saturating_add(len as usize));
            let end = end.min(out.len());
            // One that claims to begin before a directory is only unlinked: overwriting it could wipe the directory.
            let is_behind_directories = start > second_ifd.max(first_ifd);
            if let Some(thumbnail) = out.get_mut(start..end).filter(|_| is_behind_directories) {
                thumbnail.fill(0);
            }
        }
    }
    let link = exif.next_ifd_link(first_ifd);
    let link = link.expect("the first directory has a link: it was followed just now");
    out[link..link + 4].fill(0);
}

/// Overwrites the value of an entry that holds a single number, if `value` fits its type.
fn overwrite_number(exif: Exif<'_>, out: &mut [u8], entry: &Entry, value: u32) {
    let start = entry.value_field;
    match (entry.kind, entry.count) {
        (SHORT, 1) if value <= u32::from(u16::MAX) => exif.write(&mut out[start..start + 2], value.into()),
        (LONG, 1) => exif.write(&mut out[start..start + 4], value.into()),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use containers::tiff::{ASCII, EXIF_IFD};

    /// A camera's own notes point into the block by absolute offsets, in a format that only the camera's maker knows. So they
    /// must not move, whatever is changed or removed around them.
    #[test]
    fn maker_notes_do_not_move() {
        let entry = |tag: u16, kind: u16, count: u32, value: u32| {
            let words = [tag.to_le_bytes(), kind.to_le_bytes()].concat();
            [&words[..], &count.to_le_bytes(), &value.to_le_bytes()].concat()
        };
        let directory = |entries: &[Vec<u8>], next: u32| {
            let count = (entries.len() as u16).to_le_bytes();
            [&count[..], &entries.concat(), &next.to_le_bytes()].concat()
        };
        // The first directory has the orientation, and points to the directories of EXIF (at byte 50) and of the location (at
        // 80). A second one, with a thumbnail, follows at 98.
        let first =
            [entry(ORIENTATION, SHORT, 1, 6), entry(EXIF_IFD, LONG, 1, 50), entry(0x8825, LONG, 1, 80)];
        let notes = [&b"Acme\0II*\0"[..], &128_u32.to_le_bytes(), b" see offset 141"].concat();
        let sub = [entry(WIDTH_TAGS[1], LONG, 1, 4000), entry(0x927c, 7, notes.len() as u32, 128)];
        let second = [entry(0x0201, LONG, 1, 160), entry(0x0202, LONG, 1, 8)];
        let mut block = [&b"II*\0\x08\0\0\0"[..], &directory(&first, 98)].concat();
        block.resize(50, 0);
        block.extend(directory(&sub, 0));
        block.extend(directory(&[entry(1, ASCII, 2, u32::from(b'N'))], 0));
        block.extend(directory(&second, 0));
        assert_eq!(block.len(), 128);
        block.extend(&notes);
        block.resize(160, 0);
        block.extend(b"the face");
        let exif = Exif::new(&block).unwrap();
        let patched = patched_for_version(exif, 30, 20);
        let without = crate::location::exif_without_location(&patched);
        assert!(patched.ends_with(&[0; 8]) && without[80..98] == [0; 18]);
        // The notes of an unknown maker may hold a place, so they are overwritten where they stand.
        assert_eq!(patched[128..128 + notes.len()], notes);
        assert_eq!(without[128..128 + notes.len()], vec![0; notes.len()]);
        for out in [&patched, &without] {
            let found = Exif::new(out).unwrap();
            assert_eq!((out.len(), found.orientation()), (block.len(), 1));
            let entry = found.find(50, 0x927c).unwrap();
            assert_eq!((found.u32(entry.value_field), entry.count), (Some(128), notes.len() as u64));
            assert_eq!(found.number(&found.find(50, WIDTH_TAGS[1]).unwrap()), Some(30));
        }
    }
}
