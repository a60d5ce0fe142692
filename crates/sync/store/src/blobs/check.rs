//! Verifies a stored file (a *blob*) one *slice* at a time, so that the check can pause, show its progress, and go on after a
//! restart even within a film. A slice is a subtree of BLAKE3's hash tree; the check keeps the hashes of the finished subtrees
//! (BLAKE3 paper, section 5.1.2).

use std::fs::File;

use blake3::Hasher;
use blake3::hazmat::{HasherExt as _, Mode, merge_subtrees_non_root, merge_subtrees_root};

use crate::Hash;
use crate::blobs::paths::read_error;
use crate::blobs::{BlobError, Blobs};

/// Bytes of a slice: a power of two.
const SLICE_BYTES: u64 = 1024 * 1024;

/// How far the check of one blob is. The default is its beginning.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CheckPlace {
    /// How many slices are read.
    pub slices: u32,
    /// The hashes of the whole subtrees among them, the largest first.
    pub subtrees: Vec<Hash>,
}

/// What the check of one slice gave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CheckedSlice {
    /// Bytes read.
    pub bytes: u64,
    /// After the last slice: whether the blob is good.
    pub is_good: Option<bool>,
}

impl Blobs {
    /// Reads the next slice of a blob, and moves `place` on. The file is not kept open, so it can be deleted meanwhile.
    pub fn check_slice(&self, hash: &Hash, place: &mut CheckPlace) -> Result<CheckedSlice, BlobError> {
        let path = self.paths.blob(hash);
        let read_failed = read_error(&path, hash);
        let file = File::open(&path).map_err(&read_failed)?;
        let begin = u64::from(place.slices) * SLICE_BYTES;
        let left = file.metadata().map_err(&read_failed)?.len().saturating_sub(begin);
        let bytes = left.min(SLICE_BYTES);
        let mut slice = vec![0; bytes as usize];
        platform::disk::read_exact_at(&file, &mut slice, begin).map_err(&read_failed)?;
        let verdict = |is_good| Ok(CheckedSlice { bytes, is_good: Some(is_good) });
        if begin == 0 && left <= SLICE_BYTES {
            return verdict(blake3::hash(&slice) == *hash);
        }
        // The file has become shorter.
        if left == 0 {
            return verdict(false);
        }
        let mut right = Hasher::new().set_input_offset(begin).update(&slice).finalize_non_root();
        if left > SLICE_BYTES {
            place.slices += 1;
            // Each zero at the end of the count is a subtree that this slice completes.
            for _ in 0..place.slices.trailing_zeros() {
                right =
                    merge_subtrees_non_root(&place.subtrees.pop().unwrap_or_default(), &right, Mode::Hash);
            }
            place.subtrees.push(right);
            return Ok(CheckedSlice { bytes, is_good: None });
        }
        let Some((first, others)) = place.subtrees.split_first() else { return verdict(false) };
        for subtree in others.iter().rev() {
            right = merge_subtrees_non_root(subtree, &right, Mode::Hash);
        }
        verdict(merge_subtrees_root(first, &right, Mode::Hash) == *hash)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slices_give_the_verdict_of_the_whole_hash() {
        let dir = tempfile::tempdir().unwrap();
        let blobs =
            Blobs::open(&crate::Home::open(&dir.path().join("h"), std::time::Duration::ZERO).unwrap());
        let is_good = |hash: &Hash| {
            let mut place = CheckPlace::default();
            std::iter::repeat_with(|| blobs.check_slice(hash, &mut place).unwrap().is_good).flatten().next()
        };
        let slice = SLICE_BYTES as usize;
        for len in [1, slice, slice + 1, 2 * slice, 3 * slice, 4 * slice, 4 * slice + 1, 8 * slice - 1] {
            let mut bytes = vec![0; len];
            Hasher::new().finalize_xof().fill(&mut bytes);
            let hash = blobs.import(&bytes).unwrap().hash;
            assert_eq!(is_good(&hash), Some(true), "{len}");
            let path = blobs.path(&hash).unwrap();
            std::fs::write(&path, &bytes[..len - 1]).unwrap();
            assert_eq!(is_good(&hash), Some(false), "{len}, cut");
            bytes[len / 3] ^= 1;
            std::fs::write(&path, &bytes).unwrap();
            assert_eq!(is_good(&hash), Some(false), "{len}, flipped");
        }
    }
}
