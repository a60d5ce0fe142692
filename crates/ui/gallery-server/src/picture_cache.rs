//! Keeps the JPEGs that the gallery has made for the browser in memory, up to a total size. The picture that was not used for the
//! longest time is dropped first.

use std::collections::{BTreeMap, HashMap, HashSet};

use axum::body::Bytes;
use crdt::id::BlobHash;
use node::ids::Hex;

use super::pictures::Size;

/// An image's hash, the size of the picture, and the degrees by which it is turned.
pub(crate) type Key = (Hex<BlobHash>, Size, u16);

#[derive(Default)]
pub(crate) struct Cache {
    /// Size of all pictures together.
    bytes: usize,
    /// How often pictures were used so far. This number serves as the time of a use.
    use_count: u64,
    pictures: HashMap<Key, CachedPicture>,
    /// The same pictures by the time of their last use.
    by_last_use: BTreeMap<u64, Key>,
    /// The hashes of the images whose previews are known to be renewed.
    renewed: HashSet<Hex<BlobHash>>,
}

struct CachedPicture {
    last_use: u64,
    jpeg: Bytes,
}

impl Cache {
    pub(crate) fn get(&mut self, key: &Key) -> Option<Bytes> {
        let picture = self.pictures.get_mut(key)?;
        self.use_count += 1;
        self.by_last_use.remove(&picture.last_use);
        self.by_last_use.insert(self.use_count, *key);
        picture.last_use = self.use_count;
        Some(picture.jpeg.clone())
    }

    /// Drops the pictures of an image.
    pub(crate) fn forget(&mut self, hash: Hex<BlobHash>) {
        let sizes = [Size::Small, Size::Large, Size::Zoomed, Size::Television];
        let keys = [0, 90, 180, 270].map(|turn| sizes.map(|size| (hash, size, turn)));
        for key in keys.as_flattened() {
            if let Some(picture) = self.pictures.remove(key) {
                self.by_last_use.remove(&picture.last_use);
                self.bytes -= picture.jpeg.len();
            }
        }
    }

    /// Drops the pictures that were made of an image before its preview was renewed.
    pub(crate) fn note_renewed(&mut self, hash: Hex<BlobHash>) {
        if self.renewed.insert(hash) {
            self.forget(hash);
        }
    }

    /// Adds a picture, and then drops old ones until at most `bytes_max` bytes are left.
    pub(crate) fn put(&mut self, key: Key, jpeg: Bytes, bytes_max: usize) {
        if jpeg.len() > bytes_max || self.get(&key).is_some() {
            return;
        }
        self.use_count += 1;
        self.bytes += jpeg.len();
        self.by_last_use.insert(self.use_count, key);
        self.pictures.insert(key, CachedPicture { last_use: self.use_count, jpeg });
        while self.bytes > bytes_max
            && let Some((_, oldest)) = self.by_last_use.pop_first()
        {
            let dropped = self.pictures.remove(&oldest);
            self.bytes -= dropped.map_or(0, |picture| picture.jpeg.len());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Pictures used last stay in the cache, and it never exceeds its size.
    #[test]
    fn the_longest_unused_goes_first() {
        let key = |name: &str| (Hex(BlobHash(blake3::hash(name.as_bytes()).into())), Size::Small, 0);
        let picture = |len| Bytes::from(vec![0; len]);
        let mut cache = Cache::default();
        for name in ["a", "b", "c"] {
            cache.put(key(name), picture(10), 30);
        }
        assert_eq!(cache.bytes, 30);
        assert!(cache.get(&key("a")).is_some());
        cache.put(key("d"), picture(1), 30);
        let has = |cache: &Cache, name: &str| cache.pictures.contains_key(&key(name));
        assert!(!has(&cache, "b") && has(&cache, "a") && has(&cache, "c") && has(&cache, "d"));
        assert_eq!((cache.bytes, cache.by_last_use.len()), (21, 3));
        // Adding the same picture again takes no more space. A picture larger than the whole cache is not kept.
        cache.put(key("d"), picture(1), 30);
        cache.put(key("e"), picture(31), 30);
        assert_eq!((cache.bytes, cache.pictures.len()), (21, 3));
        cache.put(key("f"), picture(30), 30);
        assert_eq!((cache.bytes, cache.pictures.len(), cache.by_last_use.len()), (30, 1, 1));
    }
}
