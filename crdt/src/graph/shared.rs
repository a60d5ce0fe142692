//! Tables that are cloned at no cost (*copy on write*). A clone shares its memory with the original, and whichever is changed
//! copies only the block in which it is changed. So another thread can read a snapshot of a large album while edits go on.
//!
//! The persistent maps that crates offer allocate a node for each entry, or blocks of a fixed size that stay half empty. With a
//! million entries that is the larger part of a node's memory.

use std::fmt::{self, Debug};
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

/// Most entries of a block. An insertion moves half of them on average.
const BLOCK_ENTRIES: usize = 64;
/// By how many entries a block grows. Doubling would leave a third of all memory unused.
const GROWTH_ENTRIES: usize = 8;

/// A value that is copied as a whole when it is changed while a clone exists.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Shared<T>(Arc<T>);

impl<T> Clone for Shared<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T> From<T> for Shared<T> {
    fn from(value: T) -> Self {
        Self(Arc::new(value))
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T: Clone> DerefMut for Shared<T> {
    fn deref_mut(&mut self) -> &mut T {
        Arc::make_mut(&mut self.0)
    }
}

/// A sorted map, with the methods of a `BTreeMap`. Keys that come in order fill its blocks, and need no search.
#[derive(Clone)]
pub struct SharedMap<K, V> {
    blocks: Shared<Vec<Block<K, V>>>,
    len: usize,
}

#[derive(Clone)]
struct Block<K, V> {
    /// No key of this block is lower, and all of earlier blocks are.
    lowest: K,
    /// Never empty.
    entries: Shared<Vec<(K, V)>>,
}

impl<K, V> Default for SharedMap<K, V> {
    fn default() -> Self {
        Self { blocks: Shared::default(), len: 0 }
    }
}

#[allow(missing_docs)]
impl<K: Ord + Copy, V: Clone> SharedMap<K, V> {
    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn contains_key(&self, key: &K) -> bool {
        self.find(key).1.is_ok()
    }

    pub fn get(&self, key: &K) -> Option<&V> {
        let (block, index) = self.find(key);
        index.ok().map(|index| &self.blocks[block].entries[index].1)
    }

    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let (block, index) = self.find(key);
        index.ok().map(|index| &mut self.blocks[block].entries[index].1)
    }

    pub fn get_or_default(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        let (block, index) = match self.find(&key) {
            (block, Ok(index)) => (block, index),
            (block, Err(index)) => self.insert_at(block, index, key, V::default()),
        };
        &mut self.blocks[block].entries[index].1
    }

    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.find(&key) {
            (block, Ok(index)) => Some(std::mem::replace(&mut self.blocks[block].entries[index].1, value)),
            (block, Err(index)) => {
                self.insert_at(block, index, key, value);
                None
            }
        }
    }

    pub fn remove(&mut self, key: &K) -> Option<V> {
        let (block, index) = self.find(key);
        let index = index.ok()?;
        let entries = &mut *self.blocks[block].entries;
        let (_, value) = entries.remove(index);
        if entries.is_empty() {
            self.blocks.remove(block);
        } else if entries.capacity() > 2 * entries.len() + GROWTH_ENTRIES {
            entries.shrink_to_fit();
        }
        self.len -= 1;
        Some(value)
    }

    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.entries_from(0, 0)
    }

    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    /// The entries whose keys are not lower than this one.
    pub fn starting_at(&self, key: &K) -> impl Iterator<Item = (&K, &V)> + use<'_, K, V> {
        let (block, Ok(index) | Err(index)) = self.find(key);
        self.entries_from(block, index)
    }

    fn entries_from(&self, block: usize, index: usize) -> impl Iterator<Item = (&K, &V)> {
        let entries = self.blocks[block..].iter().flat_map(|block| block.entries.iter());
        entries.skip(index).map(|(key, value)| (key, value))
    }

    /// The block of a key, and where it stands in it, or as an error where it belongs.
    fn find(&self, key: &K) -> (usize, Result<usize, usize>) {
        let block = match self.blocks.last() {
            None => return (0, Err(0)),
            Some(last) if last.lowest <= *key => self.blocks.len() - 1,
            Some(_) => self.blocks.partition_point(|block| block.lowest <= *key).saturating_sub(1),
        };
        (block, self.blocks[block].entries.binary_search_by(|(other, _)| other.cmp(key)))
    }

    /// Returns where the entry stands then.
    fn insert_at(&mut self, mut block: usize, mut index: usize, key: K, value: V) -> (usize, usize) {
        let blocks = &mut *self.blocks;
        if blocks.is_empty() {
            blocks.push(Block { lowest: key, entries: Shared::default() });
        } else if index == BLOCK_ENTRIES && block + 1 == blocks.len() {
            blocks.push(Block { lowest: key, entries: Vec::with_capacity(BLOCK_ENTRIES).into() });
            (block, index) = (block + 1, 0);
        } else if blocks[block].entries.len() == BLOCK_ENTRIES {
            let upper_half = blocks[block].entries.split_off(BLOCK_ENTRIES / 2);
            blocks[block].entries.shrink_to_fit();
            blocks.insert(block + 1, Block { lowest: upper_half[0].0, entries: upper_half.into() });
            if index > BLOCK_ENTRIES / 2 {
                (block, index) = (block + 1, index - BLOCK_ENTRIES / 2);
            }
        }
        let Block { lowest, entries } = &mut blocks[block];
        let entries = &mut **entries;
        if entries.len() == entries.capacity() {
            entries.reserve_exact(GROWTH_ENTRIES);
        }
        entries.insert(index, (key, value));
        *lowest = key.min(*lowest);
        self.len += 1;
        (block, index)
    }
}

impl<K: Ord + Copy, V: Clone + PartialEq> PartialEq for SharedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<K: Ord + Copy, V: Clone + Eq> Eq for SharedMap<K, V> {}

impl<K: Ord + Copy + Debug, V: Clone + Debug> Debug for SharedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

/// A sorted set, with the methods of a `BTreeSet`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SharedSet<K: Ord + Copy>(SharedMap<K, ()>);

impl<K: Ord + Copy> Default for SharedSet<K> {
    fn default() -> Self {
        Self(SharedMap::default())
    }
}

#[allow(missing_docs)]
impl<K: Ord + Copy> SharedSet<K> {
    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn contains(&self, key: &K) -> bool {
        self.0.contains_key(key)
    }

    pub fn insert(&mut self, key: K) -> bool {
        self.0.insert(key, ()).is_none()
    }

    pub fn remove(&mut self, key: &K) -> bool {
        self.0.remove(key).is_some()
    }

    pub fn first(&self) -> Option<&K> {
        self.iter().next()
    }

    pub fn pop_first(&mut self) -> Option<K> {
        self.first().copied().filter(|first| self.remove(first))
    }

    pub fn iter(&self) -> impl Iterator<Item = &K> {
        self.0.keys()
    }

    /// The keys that are not lower than this one.
    pub fn starting_at(&self, key: &K) -> impl Iterator<Item = &K> + use<'_, K> {
        self.0.starting_at(key).map(|(key, ())| key)
    }
}

impl<K: Ord + Copy> Extend<K> for SharedSet<K> {
    fn extend<I: IntoIterator<Item = K>>(&mut self, keys: I) {
        for key in keys {
            self.insert(key);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(48))]
        #[test]
        fn a_map_and_its_earlier_clones_behave_like_plain_ones(
            edits in proptest::collection::vec((0..5u8, 0..1000u32, 1..150u32, 1..4usize), 0..40),
        ) {
            let (mut map, mut plain) = (SharedMap::<u32, u32>::default(), BTreeMap::new());
            let mut clones = Vec::new();
            for (kind, first, count, step) in edits {
                clones.push((map.clone(), plain.clone()));
                for key in (first..first + count).step_by(step) {
                    match kind {
                        0 | 1 => prop_assert_eq!(map.remove(&key), plain.remove(&key)),
                        2 => prop_assert_eq!(map.insert(key, count), plain.insert(key, count)),
                        3 => prop_assert_eq!(map.get_mut(&key).map(std::mem::take), plain.get_mut(&key).map(std::mem::take)),
                        _ => {
                            *map.get_or_default(key) += 1;
                            *plain.entry(key).or_default() += 1;
                        }
                    }
                }
                prop_assert!(map.starting_at(&first).eq(plain.range(first..)));
            }
            for (map, plain) in clones {
                prop_assert!(map.len() == plain.len() && map.iter().eq(&plain));
                prop_assert!((0..1200).all(|key| map.get(&key) == plain.get(&key)));
            }
        }
    }
}
