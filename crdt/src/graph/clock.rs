//! A version vector: a map from small numbers to counts, 0 where nothing is set. The graph of an album's edits keeps
//! one for each edit. It says for each *branch*, a chain of edits by one device, how many of them the author had
//! received.
//!
//! The vectors of two edits mostly differ in few entries, so they share memory. A clock is a tree (a radix trie after
//! Bagwell, "Ideal Hash Trees", 2001): *leaves* hold 8 entries each, *forks* above them 16 parts each, where a *part*
//! is a leaf or a fork. The bits of a branch's number are the path to its entry. With two levels of forks:
//!
//! ```text
//! branch 300 = 0010 0101 100      part 2 of the root, part 5 of that fork, entry 4 of that leaf
//! ```
//!
//! Changing an entry copies one path and shares the rest, and a merge stops wherever both sides are the same part. So
//! ten thousand past devices cost an edit one path, not ten thousand entries.

use std::sync::Arc;

/// Bits of a branch number that choose the entry in a leaf.
const LEAF_BITS: u32 = 3;
const LEAF_ENTRIES: usize = 1 << LEAF_BITS;
/// Bits of a branch number that choose the part in a fork.
const FORK_BITS: u32 = 4;
const FORK_PARTS: usize = 1 << FORK_BITS;

/// An immutable vector; cloning shares it.
#[derive(Debug, Clone, Default)]
pub struct Clock {
    /// Number of levels of forks above the leaves.
    height: u32,
    root: Option<Arc<TriePart>>,
}

#[derive(Debug, Clone)]
enum TriePart {
    Leaf([u32; LEAF_ENTRIES]),
    /// Boxed, so that a leaf, which most clocks are, is no larger than its entries.
    Fork(Box<Parts>),
}

/// The parts of a fork. `None` where all entries are 0.
type Parts = [Option<Arc<TriePart>>; FORK_PARTS];

impl Clock {
    /// The entry of `branch`; 0 where none was set.
    pub fn get(&self, branch: u32) -> u32 {
        if u64::from(branch) >= self.capacity() {
            return 0;
        }
        let mut part = self.root.as_ref();
        let mut height = self.height;
        while let Some(found) = part {
            match &**found {
                TriePart::Leaf(entries) => return entries[branch as usize % LEAF_ENTRIES],
                TriePart::Fork(parts) => {
                    height -= 1;
                    part = parts[part_index(branch, height)].as_ref();
                }
            }
        }
        0
    }

    /// Raises the entry of `branch` to at least `value`.
    pub fn raise(&mut self, branch: u32, value: u32) {
        if self.get(branch) >= value {
            return;
        }
        while u64::from(branch) >= self.capacity() {
            self.add_level();
        }
        set_entry(&mut self.root, self.height, branch, value);
    }

    /// Becomes the entry-wise maximum of both.
    pub fn merge(&mut self, other: &Clock) {
        let mut other = other.clone();
        while other.height < self.height {
            other.add_level();
        }
        while self.height < other.height {
            self.add_level();
        }
        self.root = merged(self.root.as_ref(), other.root.as_ref());
    }

    /// How many branches have room at this height.
    fn capacity(&self) -> u64 {
        (LEAF_ENTRIES as u64) << (FORK_BITS * self.height)
    }

    /// Adds a level. The old root holds the lowest branches.
    fn add_level(&mut self) {
        if let Some(root) = self.root.take() {
            let mut parts: Box<Parts> = Default::default();
            parts[0] = Some(root);
            self.root = Some(Arc::new(TriePart::Fork(parts)));
        }
        self.height += 1;
    }
}

/// Which part of a fork leads to `branch`, if there are `height` levels of forks below it.
fn part_index(branch: u32, height: u32) -> usize {
    (u64::from(branch) >> (LEAF_BITS + FORK_BITS * height)) as usize % FORK_PARTS
}

/// Sets the entry of `branch`, and copies those parts on the way to it that another clock shares. The recursion goes at most 8
/// levels down, as branch numbers have 32 bits.
fn set_entry(part: &mut Option<Arc<TriePart>>, height: u32, branch: u32, value: u32) {
    let part = part.get_or_insert_with(|| match height {
        0 => Arc::new(TriePart::Leaf([0; LEAF_ENTRIES])),
        _ => Arc::new(TriePart::Fork(Box::default())),
    });
    match Arc::make_mut(part) {
        TriePart::Leaf(entries) => entries[branch as usize % LEAF_ENTRIES] = value,
        TriePart::Fork(parts) => {
            set_entry(&mut parts[part_index(branch, height - 1)], height - 1, branch, value)
        }
    }
}

/// The entry-wise maximum of two parts of one level. Where one of them is the maximum already, that one is returned,
/// so that clocks go on sharing it. The recursion goes at most 8 levels down.
fn merged(a: Option<&Arc<TriePart>>, b: Option<&Arc<TriePart>>) -> Option<Arc<TriePart>> {
    let (a, b) = match (a, b) {
        (None, other) | (other, None) => return other.cloned(),
        (Some(a), Some(b)) => (a, b),
    };
    if Arc::ptr_eq(a, b) {
        return Some(a.clone());
    }
    let (maximum, equals_a, equals_b) = match (&**a, &**b) {
        (TriePart::Leaf(left), TriePart::Leaf(right)) => {
            let mut entries = *left;
            entries.iter_mut().zip(right).for_each(|(entry, other)| *entry = (*entry).max(*other));
            (TriePart::Leaf(entries), entries == *left, entries == *right)
        }
        (TriePart::Fork(left), TriePart::Fork(right)) => {
            let mut parts: Box<Parts> = Default::default();
            let (mut equals_a, mut equals_b) = (true, true);
            for (index, part) in parts.iter_mut().enumerate() {
                *part = merged(left[index].as_ref(), right[index].as_ref());
                equals_a &= is_same_part(part, &left[index]);
                equals_b &= is_same_part(part, &right[index]);
            }
            (TriePart::Fork(parts), equals_a, equals_b)
        }
        // Both have the same height here.
        _ => unreachable!("parts of one level are of one kind"),
    };
    Some(match (equals_a, equals_b) {
        (true, _) => a.clone(),
        (_, true) => b.clone(),
        _ => Arc::new(maximum),
    })
}

/// Whether both are one part in memory, not only equal.
fn is_same_part(a: &Option<Arc<TriePart>>, b: &Option<Arc<TriePart>>) -> bool {
    a.as_ref().map(Arc::as_ptr) == b.as_ref().map(Arc::as_ptr)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn build(entries: &BTreeMap<u32, u32>) -> Clock {
        let mut clock = Clock::default();
        entries.iter().for_each(|(branch, value)| clock.raise(*branch, *value));
        clock
    }

    fn entries() -> impl Strategy<Value = BTreeMap<u32, u32>> {
        let branch = prop_oneof![0..40u32, 500..600u32, 8000..8300u32, any::<u32>()];
        proptest::collection::btree_map(branch, 1..9u32, 0..40)
    }

    proptest! {
        #[test]
        fn a_clock_behaves_like_a_plain_map(a in entries(), b in entries(), probe in any::<u32>()) {
            let (left, right) = (build(&a), build(&b));
            let mut both = left.clone();
            both.merge(&right);
            for branch in a.keys().chain(b.keys()).copied().chain([probe]) {
                let (x, y) = (a.get(&branch).copied().unwrap_or(0), b.get(&branch).copied().unwrap_or(0));
                prop_assert_eq!(left.get(branch), x);
                prop_assert_eq!(both.get(branch), x.max(y));
            }
        }

        #[test]
        fn a_merge_that_adds_nothing_shares_all(a in entries(), more in entries()) {
            let small = build(&a);
            let mut large = small.clone();
            more.iter().for_each(|(branch, value)| large.raise(*branch, *value));
            let mut merged = large.clone();
            merged.merge(&small);
            prop_assert!(is_same_part(&merged.root, &large.root));
        }
    }

    #[test]
    fn the_highest_branch_number_has_an_entry() {
        let mut clock = Clock::default();
        clock.raise(u32::MAX, 3);
        assert_eq!((clock.get(u32::MAX), clock.get(0), clock.get(u32::MAX - 1)), (3, 0, 0));
        clock.raise(u32::MAX, 2);
        assert_eq!(clock.get(u32::MAX), 3);
    }
}
