//! Tables that are cloned at no cost (*copy on write*). A clone shares its memory with the original, and whichever is changed
//! copies only the block in which it is changed. So another thread can read a snapshot of a large album while edits go on.

use std::fmt::{self, Debug};
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

/// Most blocks of a group.
const GROUP_BLOCKS: usize = 64;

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
    /// Groups of blocks of entries. No group or block is empty. Each but the first of its list stands under a key that parts it
    /// from those before.
    groups: List<K, List<K, List<K, V>>>,
    len: usize,
}

type List<K, T> = Shared<Vec<(K, T)>>;

/// A group, a block in it, and where a key stands in that, or as an error where it belongs.
type Place = (usize, usize, Result<usize, usize>);

impl<K, V> Default for SharedMap<K, V> {
    fn default() -> Self {
        Self { groups: Shared::default(), len: 0 }
    }
}

#[allow(missing_docs)]
impl<K: Ord + Copy, V: Clone> SharedMap<K, V> {
    /// An insertion moves half of a block, which is seldom in the processor's cache.
    const BLOCK_ENTRIES: usize = if size_of::<(K, V)>() > 64 { 16 } else { 48 };

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn contains_key(&self, key: &K) -> bool {
        self.find(key).2.is_ok()
    }

    pub fn get(&self, key: &K) -> Option<&V> {
        let (group, block, index) = self.find(key);
        index.ok().map(|index| &self.groups[group].1[block].1[index].1)
    }

    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let (group, block, index) = self.find(key);
        index.ok().map(|index| &mut self.groups[group].1[block].1[index].1)
    }

    pub fn get_or_default(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        if let (group, block, Err(index)) = self.find(&key) {
            self.insert_at(group, block, index, (key, V::default()));
        }
        self.get_mut(&key).expect("it was there or was inserted")
    }

    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.find(&key) {
            (group, block, Ok(index)) => {
                Some(std::mem::replace(&mut self.groups[group].1[block].1[index].1, value))
            }
            (group, block, Err(index)) => {
                self.insert_at(group, block, index, (key, value));
                None
            }
        }
    }

    pub fn remove(&mut self, key: &K) -> Option<V> {
        let (group, block, index) = self.find(key);
        let index = index.ok()?;
        let blocks = &mut *self.groups[group].1;
        let (_, value) = blocks[block].1.remove(index);
        if blocks[block].1.is_empty() {
            blocks.remove(block);
        }
        if blocks.is_empty() {
            self.groups.remove(group);
        }
        self.len -= 1;
        Some(value)
    }

    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.entries_from((0, 0, Ok(0)))
    }

    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    /// The entries whose keys are not lower than this one.
    pub fn starting_at(&self, key: &K) -> impl Iterator<Item = (&K, &V)> + use<'_, K, V> {
        self.entries_from(self.find(key))
    }

    fn entries_from(&self, (group, block, Ok(index) | Err(index)): Place) -> impl Iterator<Item = (&K, &V)> {
        let blocks = self.groups[group..].iter().flat_map(|(_, blocks)| blocks.iter()).skip(block);
        blocks.flat_map(|(_, entries)| entries.iter()).skip(index).map(|(key, value)| (key, value))
    }

    fn find(&self, key: &K) -> Place {
        if self.len == 0 {
            return (0, 0, Err(0));
        }
        let group = last_up_to(&self.groups, key);
        let block = last_up_to(&self.groups[group].1, key);
        let entries = &self.groups[group].1[block].1;
        let index = last_up_to(entries, key);
        let order = entries[index].0.cmp(key);
        (group, block, if order.is_eq() { Ok(index) } else { Err(index + usize::from(order.is_lt())) })
    }

    fn insert_at(&mut self, group: usize, block: usize, index: usize, entry: (K, V)) {
        self.len += 1;
        let groups = &mut *self.groups;
        if groups.is_empty() {
            return groups.push((entry.0, vec![(entry.0, vec![entry].into())].into()));
        }
        let is_last = group + 1 == groups.len() && block + 1 == groups[group].1.len();
        let blocks = &mut *groups[group].1;
        if let Some(new_block) =
            insert_or_split(&mut blocks[block].1, index, entry, Self::BLOCK_ENTRIES, is_last)
            && let Some(new_group) = insert_or_split(blocks, block + 1, new_block, GROUP_BLOCKS, is_last)
        {
            groups.insert(group + 1, new_group);
        }
    }
}

/// The last item whose key is not above this one, or else the first. The list is not empty.
fn last_up_to<K: Ord, T>(list: &[(K, T)], key: &K) -> usize {
    let last = list.len() - 1;
    if list[last].0 <= *key { last } else { list[1..].partition_point(|(other, _)| other <= key) }
}

/// Returns the upper part of a list that was full. At the end of the map that is the new item alone.
fn insert_or_split<K: Copy, T>(
    list: &mut Vec<(K, T)>,
    index: usize,
    item: (K, T),
    most: usize,
    is_last: bool,
) -> Option<(K, List<K, T>)> {
    if list.len() < most {
        if list.len() == list.capacity() {
            list.reserve_exact(list.len().min(most - list.len()));
        }
        list.insert(index, item);
        return None;
    }
    let (middle, mut upper) =
        (if is_last && index == most { most } else { most / 2 }, Vec::with_capacity(most));
    upper.extend(list.drain(middle..));
    match index.checked_sub(middle) {
        Some(index) => upper.insert(index, item),
        None => list.insert(index, item),
    }
    Some((upper[0].0, upper.into()))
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
            edits in proptest::collection::vec((0..5u8, 0..8000u32, 1..4000u32, 1..4usize), 0..20),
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
                prop_assert!((0..12_000).all(|key| map.get(&key) == plain.get(&key)));
            }
        }
    }
}
