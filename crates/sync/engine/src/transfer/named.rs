//! Lists the *blobs*, the files known by their hash, that an album needs: for each image its original and, if it has
//! one, its preview. An image is added by a *fact*, a statement that has these hashes and sizes but not the bytes.

use std::cmp::Reverse;

use crdt::fact::{Fact, Image, Preview};
use crdt::id::BlobHash;
use crdt::{Album, Outline};

use super::passes::{ALL_HASHES, Slice};
use crate::limits::BROWSING_BYTES_MAX;

/// A blob that a fact names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NamedBlob {
    pub(crate) blob: BlobHash,
    /// Its size in bytes, as the fact states it.
    pub(crate) size: u64,
    /// Whether it is a preview. Previews are fetched first.
    pub(crate) is_preview: bool,
    /// Whether it is what people see of its image in lists, and so is kept also where originals are not.
    pub(crate) is_for_browsing: bool,
    /// When its image was taken, or else added: days since 1970.
    pub(crate) day: i32,
}

/// A wanted blob's place in the queue: the lowest is fetched first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rank {
    pub(crate) class: Class,
    day: Reverse<i32>,
    /// Differs from device to device, so that members soon have different files to give to each other.
    shuffle: u16,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Class {
    /// Somebody waits for it.
    Opened,
    Preview,
    Original,
}

impl Rank {
    /// The part of it that is the same on all devices.
    pub(super) fn unshuffled(self) -> Rank {
        Rank { shuffle: 0, ..self }
    }
}

impl NamedBlob {
    /// `salt` is the device's own random number.
    pub(crate) fn rank(&self, salt: u16) -> Rank {
        let class = if self.is_preview { Class::Preview } else { Class::Original };
        let shuffle = u16::from_le_bytes([self.blob.0[0], self.blob.0[1]]) ^ salt;
        Rank { class, day: Reverse(self.day), shuffle }
    }
}

/// The blobs of all images that are in the album now. One that several images have comes several times.
pub(crate) fn blobs_of_album(album: &Album) -> Vec<NamedBlob> {
    let late = album.late_previews().map(late_blob);
    let mut blobs: Vec<_> =
        album.entry_refs().flat_map(|entry| blobs_of(&entry.outline())).chain(late).collect();
    // Callers look each up in sorted tables, and so go through them from front to back.
    blobs.sort_by_key(|named| named.blob.0.first_chunk().map_or(0, |first| u64::from_be_bytes(*first)));
    blobs
}

/// Those of [`blobs_of_album`] that lie in a slice.
pub(super) fn blobs_in_slice(album: &Album, slice: &Slice) -> Vec<NamedBlob> {
    if *slice == ALL_HASHES {
        return blobs_of_album(album);
    }
    let entries = album.entries_by_blob(slice.clone());
    let named =
        entries.flat_map(|(blob, entry)| blobs_of(&entry.outline()).filter(move |it| it.blob == blob));
    let late = album.late_previews().filter(|it| slice.contains(&usize::from(it.hash.0[0])));
    named.chain(late.map(late_blob)).collect()
}

/// Their hashes, sorted, each once.
pub(super) fn hashes_in_slice(album: &Album, slice: Slice) -> Vec<BlobHash> {
    let late = album.late_previews().map(|it| it.hash).filter(|blob| slice.contains(&usize::from(blob.0[0])));
    let mut hashes = Vec::from_iter(album.entries_by_blob(slice.clone()).map(|(blob, _)| blob).chain(late));
    hashes.sort();
    hashes.dedup();
    hashes
}

/// The blobs of one fact, even of a removed one. None if it is no image.
pub(crate) fn blobs_of_fact(fact: &Fact) -> Vec<NamedBlob> {
    match fact {
        Fact::Image(image) => blobs_of(&image.clone().into()).collect(),
        _ => Vec::new(),
    }
}

/// The late previews that may have begun or ceased to count when this fact came or went.
pub(crate) fn late_blobs_of_fact(album: &Album, fact: &Fact) -> Vec<NamedBlob> {
    match fact {
        Fact::Preview { preview, .. } => vec![late_blob(*preview)],
        Fact::Image(Image { hash: file, .. }) | Fact::Purge { image: file, .. } => {
            album.late_previews_of(file).map(late_blob).collect()
        }
        _ => Vec::new(),
    }
}

fn late_blob(Preview { hash, size }: Preview) -> NamedBlob {
    NamedBlob { blob: hash, size, is_preview: true, is_for_browsing: true, day: 0 }
}

/// How the images of an album name one blob.
pub(crate) fn blobs_with_hash(album: &Album, blob: BlobHash) -> Vec<NamedBlob> {
    let entries = album.entries_from(&blob).take_while(|(_, image, _)| image.hash == blob);
    let mut named: Vec<NamedBlob> = entries.flat_map(|(_, image, _)| blobs_of(&image.into())).collect();
    if named.is_empty() && album.names_blob(&blob) {
        let outlines = album.entries_with_preview(&blob).map(|entry| entry.outline());
        named = outlines.flat_map(|it| blobs_of(&it)).chain(album.late_previews().map(late_blob)).collect();
    }
    named.retain(|named| named.blob == blob);
    named
}

fn blobs_of(image: &Outline<'_>) -> impl Iterator<Item = NamedBlob> + use<> {
    let day_added = i32::try_from(image.at / 86_400_000).unwrap_or(i32::MAX);
    let day = image.taken.as_deref().and_then(day_of).unwrap_or(day_added);
    let named = |blob, size, is_preview| {
        let is_shown = is_preview || image.preview.is_none();
        NamedBlob { blob, size, is_preview, is_for_browsing: is_shown && size <= BROWSING_BYTES_MAX, day }
    };
    let original = named(image.file, image.size, false);
    let preview = image.preview.map(|it| named(it.hash, it.size, true));
    preview.into_iter().chain([original])
}

/// Days since 1970 of a time that begins with `YYYY-MM-DD`.
fn day_of(time: &str) -> Option<i32> {
    let number = |range: std::ops::Range<usize>| time.get(range)?.parse::<i32>().ok();
    let (year, month, day) = (number(0..4)?, number(5..7)?, number(8..10)?);
    // With a year that begins in March, the leap day is its last.
    let (year, month) = if month < 3 { (year - 1, month + 9) } else { (year, month - 3) };
    Some(365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 719_469)
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_date_is_the_day_that_date_counts() {
        // `date -ud DATE +%s`, divided by 86,400.
        for (date, day) in [("1970-01-01T00:00:00", 0), ("2024-02-29", 19_782), ("1969-12-31", -1)] {
            assert_eq!(super::day_of(date), Some(day));
        }
        assert_eq!(super::day_of("ä024-1"), None);
    }
}
