//! The files that a copy has. The list is cut into *buckets* by the first bits of the hashes, so that one new photo changes only
//! one small value in the database, and one frame between two computers.

use crdt::id::BlobHash;

pub const BUCKET_COUNT: usize = 64;
/// Only the first half of each hash is kept. Nobody can make two files that agree in it.
const ID_BYTES: usize = 16;
/// A bucket of this length fits into a frame. Further files are left out, so they only seem less safe than they are. That begins
/// at about a million files.
const BUCKET_FILES_MAX: usize = 16_384;

#[derive(Debug, Clone, PartialEq)]
pub struct FileList {
    /// Each is sorted.
    buckets: Vec<Vec<u128>>,
}

fn bucket_of(file: &BlobHash) -> usize {
    usize::from(file.0[0]) * BUCKET_COUNT / 256
}

fn id_of(file: &BlobHash) -> u128 {
    file.0.first_chunk().map_or(0, |half| u128::from_be_bytes(*half))
}

impl FileList {
    pub fn new(files: impl IntoIterator<Item = BlobHash>) -> Self {
        let mut buckets = vec![Vec::new(); BUCKET_COUNT];
        for file in files {
            buckets[bucket_of(&file)].push(id_of(&file));
        }

        for bucket in &mut buckets {
            bucket.sort_unstable();
            bucket.dedup();
            bucket.truncate(BUCKET_FILES_MAX);
        }
        FileList { buckets }
    }

    pub(crate) fn has(&self, file: &BlobHash) -> bool {
        self.buckets[bucket_of(file)].binary_search(&id_of(file)).is_ok()
    }

    pub(crate) fn insert(&mut self, file: &BlobHash) {
        let bucket = &mut self.buckets[bucket_of(file)];
        if bucket.len() < BUCKET_FILES_MAX
            && let Err(position) = bucket.binary_search(&id_of(file))
        {
            bucket.insert(position, id_of(file));
        }
    }

    pub(crate) fn remove(&mut self, file: &BlobHash) {
        let bucket = &mut self.buckets[bucket_of(file)];
        if let Ok(position) = bucket.binary_search(&id_of(file)) {
            bucket.remove(position);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.buckets.iter().all(Vec::is_empty)
    }

    pub fn bucket_bytes(&self, number: usize) -> Vec<u8> {
        let ids: Vec<[u8; ID_BYTES]> = self.buckets[number].iter().map(|id| id.to_be_bytes()).collect();
        ids.into_flattened()
    }

    /// Replaces a bucket. Returns false, and changes nothing, if the number or the bytes are not those of a bucket.
    pub fn set_bucket(&mut self, number: usize, bytes: &[u8]) -> bool {
        let (ids, rest) = bytes.as_chunks::<ID_BYTES>();
        if number >= BUCKET_COUNT || !rest.is_empty() || ids.len() > BUCKET_FILES_MAX {
            return false;
        }

        let ids: Vec<u128> = ids.iter().map(|id| u128::from_be_bytes(*id)).collect();
        if !ids.is_sorted() {
            return false;
        }
        self.buckets[number] = ids;
        true
    }

    /// One number for each bucket, which changes with its files.
    pub fn digests(&self) -> Vec<u64> {
        let digest = |number: usize| {
            let hash = blake3::hash(&self.bucket_bytes(number));
            hash.as_bytes().first_chunk().map_or(0, |start| u64::from_be_bytes(*start))
        };
        (0..BUCKET_COUNT).map(digest).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(number: usize) -> BlobHash {
        let mut hash = [0; 32];
        hash[8..16].copy_from_slice(&(number as u64).to_be_bytes());
        BlobHash(hash)
    }

    #[test]
    fn the_longest_bucket_fits_into_a_frame_and_a_longer_or_broken_one_is_refused() {
        let full = FileList::new((0..=BUCKET_FILES_MAX).map(file));
        assert!(full.has(&file(BUCKET_FILES_MAX - 1)) && !full.has(&file(BUCKET_FILES_MAX)));

        let bytes = full.bucket_bytes(0);
        assert!(bytes.len() < net::limits::REQUEST_FRAME_BYTES_MAX);

        let mut received = FileList::new([]);
        assert!(!received.set_bucket(0, &[&bytes[..], &[0xff; ID_BYTES]].concat()));
        assert!(!received.set_bucket(0, &bytes[1..]));
        assert!(!received.set_bucket(0, &[[1_u8; ID_BYTES], [0; ID_BYTES]].concat()));
        assert!(!received.set_bucket(BUCKET_COUNT, &[]));
        assert!(received.is_empty());

        assert!(received.set_bucket(0, &bytes));
        assert_eq!(received.digests(), full.digests());
    }
}
