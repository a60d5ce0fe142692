//! A sorted list of an album's images, ratings or notes that takes little memory, about 22 bytes for each. `live` has four
//! of images: by name, by file, by preview and by age. The graph finds its ops by their hashes in another.
//!
//! An entry (*slot*) does not hold its key, such as the name. It holds the position of the image's *fact*, the
//! statement in which the key stands, and the key's first eight bytes as a number, the *prefix*. Most comparisons need
//! only the prefix. Where prefixes are equal, the index calls a function of the caller, which looks at the fact.
//!
//! The slots lie in blocks, so that an insertion moves the slots of one block at most:
//!
//! ```text
//! blocks:   first: "alps"              first: "cat"                  a search halves the blocks by `first`,
//!           ["alps", "beach", …]       ["cat", "cat", "dog", …]      then searches the slots of one block
//! ```

use std::cmp::Ordering;

use crate::graph::FactPosition;
use crate::shared::Shared;

/// Most slots of a block. A full block is split in two.
const BLOCK_SLOTS: usize = 128;
/// Slots of a block that [`Index::from_sorted`] fills. Without some room, each of the next insertions would split a block.
const LOADED_SLOTS: usize = 120;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Slot {
    prefix: u64,
    fact: FactPosition,
}

#[derive(Debug, Clone)]
struct Block {
    /// The prefix of the first slot. It is kept here so that the search for a block reads no slots.
    first: u64,
    slots: Shared<Vec<Slot>>,
}

impl Block {
    fn new(slots: Vec<Slot>) -> Block {
        let first = slots.first().map_or(0, |slot| slot.prefix);
        Block { first, slots: slots.into() }
    }

    fn insert(&mut self, index: usize, slot: Slot) {
        let slots = &mut *self.slots;
        if slots.len() == slots.capacity() {
            slots.reserve_exact(slots.len().min(BLOCK_SLOTS - slots.len()));
        }
        slots.insert(index, slot);
        self.first = self.slots[0].prefix;
    }
}

/// Where a slot stands.
#[derive(Debug, Clone, Copy)]
struct SlotPosition {
    block: usize,
    /// Index in the block.
    slot: usize,
}

/// The index. Its methods take the prefix of the wanted key, and `order`, which compares the key of a fact with the
/// wanted one. `order` is called only for facts with that prefix.
#[derive(Debug, Clone, Default)]
pub(crate) struct Index {
    blocks: Vec<Block>,
    total: Total,
}

/// How many slots there are, and a number that changes with them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Total {
    pub(crate) count: usize,
    pub(crate) mark: u64,
}

impl Total {
    pub(crate) fn add(&mut self, prefix: u64, fact: FactPosition) {
        *self = Total { count: self.count + 1, mark: self.mark.wrapping_add(mark_of(prefix, fact)) };
    }

    pub(crate) fn take_off(&mut self, prefix: u64, fact: FactPosition) {
        *self = Total { count: self.count - 1, mark: self.mark.wrapping_sub(mark_of(prefix, fact)) };
    }
}

impl FromIterator<(u64, FactPosition)> for Total {
    fn from_iter<I: IntoIterator<Item = (u64, FactPosition)>>(slots: I) -> Self {
        let mut total = Total::default();
        slots.into_iter().for_each(|(prefix, fact)| total.add(prefix, fact));
        total
    }
}

fn mark_of(prefix: u64, fact: FactPosition) -> u64 {
    mix(mix(mix(prefix) ^ (u64::from(fact.op) << 16 | u64::from(fact.index))))
}

/// One step of multiplicative hashing. The factor is 2^64 divided by the golden ratio.
pub(crate) fn mix(word: u64) -> u64 {
    let product = word.wrapping_mul(0x9E37_79B9_7F4A_7C15);
    product ^ (product >> 32)
}

/// The first eight bytes of a key, as a number that sorts as the keys do.
pub(crate) fn key_prefix(key: &[u8]) -> u64 {
    let mut first = [0; 8];
    let length = key.len().min(8);
    first[..length].copy_from_slice(&key[..length]);
    u64::from_be_bytes(first)
}

impl Index {
    /// Makes an index of slots that are sorted.
    pub(crate) fn from_sorted(mut slots: impl ExactSizeIterator<Item = (u64, FactPosition)>) -> Index {
        let len = slots.len();
        let next_block = |_| {
            let mut block = Vec::with_capacity(BLOCK_SLOTS.min(len));
            block.extend(slots.by_ref().take(LOADED_SLOTS).map(|(prefix, fact)| Slot { prefix, fact }));
            Block::new(block)
        };
        let blocks = (0..len.div_ceil(LOADED_SLOTS)).map(next_block).collect();
        let index = Index { blocks, total: Total::default() };
        let total = index.slots().collect();
        Index { total, ..index }
    }

    pub(crate) fn len(&self) -> usize {
        self.total.count
    }

    pub(crate) fn total(&self) -> Total {
        self.total
    }

    /// All entries in order, with their prefixes.
    pub(crate) fn slots(&self) -> impl DoubleEndedIterator<Item = (u64, FactPosition)> + '_ {
        let slots = self.blocks.iter().flat_map(|block| block.slots.iter());
        slots.map(|slot| (slot.prefix, slot.fact))
    }

    /// Adds a fact, unless `order` finds an entry that equals it.
    pub(crate) fn insert(
        &mut self,
        prefix: u64,
        fact: FactPosition,
        order: impl Fn(FactPosition) -> Ordering,
    ) {
        let new = Slot { prefix, fact };
        let Err(position) = self.find(prefix, order) else { return };
        self.total.add(prefix, fact);
        let is_last_block = position.block + 1 >= self.blocks.len();
        match self.blocks.get_mut(position.block) {
            None => self.blocks.push(Block::new(vec![new])),
            Some(block) if block.slots.len() < BLOCK_SLOTS => block.insert(position.slot, new),
            // Entries that come in order fill each block, instead of leaving it half full.
            Some(block) if is_last_block && position.slot == block.slots.len() => {
                self.blocks.push(Block::new(vec![new]));
            }
            // The block is full, and is split in two.
            Some(block) => {
                let mut upper_half = Block::new(block.slots.split_off(BLOCK_SLOTS / 2));
                match position.slot.checked_sub(block.slots.len()) {
                    Some(slot) => upper_half.insert(slot, new),
                    None => block.insert(position.slot, new),
                }
                self.blocks.insert(position.block + 1, upper_half);
            }
        }
    }

    pub(crate) fn remove(&mut self, prefix: u64, order: impl Fn(FactPosition) -> Ordering) {
        let Ok(position) = self.find(prefix, order) else { return };
        let block = &mut self.blocks[position.block];
        self.total.take_off(prefix, block.slots.remove(position.slot).fact);
        match block.slots.first() {
            Some(slot) => block.first = slot.prefix,
            None => drop(self.blocks.remove(position.block)),
        }
    }

    /// Bytes on the heap.
    pub(crate) fn heap_bytes(&self) -> usize {
        let slots = self.blocks.iter().map(|block| block.slots.capacity() * size_of::<Slot>());
        slots.sum::<usize>() + self.blocks.capacity() * size_of::<Block>()
    }

    /// All entries in order.
    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = FactPosition> + '_ {
        self.slots().map(|(_, fact)| fact)
    }

    /// The entries from the wanted key on, in order.
    pub(crate) fn range(
        &self,
        prefix: u64,
        order: impl Fn(FactPosition) -> Ordering,
    ) -> impl Iterator<Item = FactPosition> + '_ {
        self.slots_from(self.find(prefix, order)).map(|slot| slot.fact)
    }

    /// As [`Index::range`], but ends with the entries that have this prefix.
    pub(crate) fn range_of_prefix(
        &self,
        prefix: u64,
        order: &dyn Fn(FactPosition) -> Ordering,
    ) -> impl Iterator<Item = FactPosition> + use<'_> {
        self.slots_from(self.find(prefix, order))
            .take_while(move |slot| slot.prefix == prefix)
            .map(|slot| slot.fact)
    }

    /// The entries whose keys begin with one of these bytes, in order.
    pub(crate) fn with_first_bytes(
        &self,
        bytes: std::ops::Range<usize>,
    ) -> impl Iterator<Item = FactPosition> + '_ {
        let slots = self.slots_from(self.find((bytes.start as u64) << 56, |_| Ordering::Greater));
        slots.take_while(move |slot| bytes.contains(&((slot.prefix >> 56) as usize))).map(|slot| slot.fact)
    }

    fn slots_from(&self, found: Result<SlotPosition, SlotPosition>) -> impl Iterator<Item = &Slot> {
        let begin = found.unwrap_or_else(|insert_position| insert_position);
        let first_slots = self.blocks.get(begin.block).and_then(|block| block.slots.get(begin.slot..));
        let later_blocks = self.blocks.get(begin.block + 1..).unwrap_or_default();
        first_slots.unwrap_or_default().iter().chain(later_blocks.iter().flat_map(|block| block.slots.iter()))
    }

    /// Where an entry stands, or as an error where it would be inserted.
    fn find(
        &self,
        prefix: u64,
        order: impl Fn(FactPosition) -> Ordering,
    ) -> Result<SlotPosition, SlotPosition> {
        let compare = |slot: &Slot| slot.prefix.cmp(&prefix).then_with(|| order(slot.fact));
        // New keys are often the highest: in the index by age nearly always, and so are a camera's names.
        if let Some(last) = self.blocks.last()
            && last.slots.last().is_some_and(|slot| compare(slot).is_lt())
        {
            return Err(SlotPosition { block: self.blocks.len() - 1, slot: last.slots.len() });
        }

        let begins_before = |block: &Block| match block.first.cmp(&prefix) {
            Ordering::Equal => block.slots.first().is_some_and(|slot| compare(slot).is_le()),
            ordering => ordering.is_lt(),
        };
        // The last block that does not begin behind the wanted key.
        let block = self.blocks.partition_point(begins_before).saturating_sub(1);
        let slots = self.blocks.get(block).map_or(&[][..], |block| &block.slots);
        let range = search_range(slots, prefix);
        match slots[range.clone()].binary_search_by(compare) {
            Ok(slot) => Ok(SlotPosition { block, slot: range.start + slot }),
            Err(slot) => Err(SlotPosition { block, slot: range.start + slot }),
        }
    }
}

/// Narrows the slots among which a binary search has to look for a prefix.
///
/// A block is seldom in the processor's cache, and a binary search waits for one cache line after the other. This reads one
/// slot of each line. No read depends on another, so the processor fetches them all at once.
fn search_range(slots: &[Slot], prefix: u64) -> std::ops::Range<usize> {
    const LINE_SLOTS: usize = 64 / size_of::<Slot>();
    let lines_below = slots.iter().step_by(LINE_SLOTS).filter(|slot| slot.prefix < prefix).count();
    let low = lines_below.saturating_sub(1) * LINE_SLOTS;
    let high = lines_below * LINE_SLOTS;
    // Slots with the very same prefix may go on to the end of the block.
    let is_above = slots.get(high).is_some_and(|slot| slot.prefix > prefix);
    low..if is_above { high } else { slots.len() }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    /// Keys that agree in their first eight bytes, and keys that do not.
    fn key(n: u32) -> String {
        format!("{:08}{n}", n % 7)
    }

    fn fact(op: u32) -> FactPosition {
        FactPosition { op, index: 0 }
    }

    proptest! {
        #[test]
        fn an_index_behaves_like_a_sorted_set(edits in proptest::collection::vec((0..5u8, 0..2000u32), 0..3000), probe in 0..2000u32) {
            let mut index = Index::default();
            let mut set = BTreeSet::new();
            for (kind, n) in edits {
                let text = key(n);
                let order = |other: FactPosition| key(other.op).cmp(&text);
                if kind == 0 {
                    index.remove(key_prefix(text.as_bytes()), order);
                    set.remove(&(text.clone(), n));
                } else {
                    index.insert(key_prefix(text.as_bytes()), fact(n), order);
                    set.insert((text.clone(), n));
                }
            }
            let all: Vec<u32> = set.iter().map(|(_, n)| *n).collect();
            prop_assert_eq!(index.len(), all.len());
            prop_assert_eq!(index.iter().map(|fact| fact.op).collect::<Vec<_>>(), all);
            let text = key(probe);
            let found = index.range(key_prefix(text.as_bytes()), |other| key(other.op).cmp(&text));
            let expect: Vec<u32> = set.range((text.clone(), 0)..).map(|(_, n)| *n).collect();
            prop_assert_eq!(found.map(|fact| fact.op).collect::<Vec<_>>(), expect);
        }
    }

    #[test]
    fn a_search_finds_every_place_however_many_prefixes_are_equal() {
        for equal_count in [1, 3, 4, 5, 200] {
            let prefix = |n: u32| u64::from(n / 2 / equal_count);
            let even = (1..300).map(|n| 2 * n);
            let index = Index::from_sorted(even.clone().map(|n| (prefix(n), fact(n))));
            for wanted in 0..620 {
                let found = index.range(prefix(wanted), |other| other.op.cmp(&wanted)).next();
                assert_eq!(found, even.clone().find(|n| *n >= wanted).map(fact), "{equal_count}, {wanted}");
            }
        }
    }

    #[test]
    fn the_first_insertions_after_loading_split_no_block() {
        let mut index = Index::from_sorted((0..1000u32).map(|n| (u64::from(2 * n), fact(n))));
        let block_count = index.blocks.len();
        for n in (1..2000).step_by(50) {
            index.insert(u64::from(n), fact(n), |_| Ordering::Equal);
        }
        assert_eq!((index.len(), index.blocks.len()), (1040, block_count));
    }

    #[test]
    fn entries_that_come_in_order_fill_each_block() {
        let mut index = Index::default();
        for n in 0..1000u32 {
            index.insert(u64::from(n), fact(n), |_| Ordering::Equal);
        }
        assert_eq!(index.blocks.len(), 1000usize.div_ceil(BLOCK_SLOTS));
    }
}
