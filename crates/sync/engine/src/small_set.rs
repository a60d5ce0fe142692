//! A set that takes little memory when it has one or two members. `transfer` keeps one for each image file: the albums
//! that name it, or the peers that have a copy.

use std::sync::Arc;

/// A sorted list without repeats. Equal ones mostly share their memory: a `BTreeSet` with one album's id takes
/// 370 bytes, and a large album has 300,000 of them. It is slow with many members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SmallSet<T>(Option<Arc<[T]>>);

impl<T> Default for SmallSet<T> {
    fn default() -> Self {
        SmallSet(None)
    }
}

impl<T: Ord + Copy> SmallSet<T> {
    /// Returns whether it is new. `last` is the outcome of the last insertion into any set, which is shared if it equals this one's.
    pub(crate) fn insert(&mut self, member: T, last: &mut Self) -> bool {
        let Err(position) = self.members().binary_search(&member) else { return false };
        let (lower, higher) = self.members().split_at(position);
        let members = || lower.iter().chain([&member]).chain(higher);
        if !last.iter().eq(members()) {
            last.0 = Some(members().copied().collect());
        }
        self.clone_from(last);
        true
    }

    pub(crate) fn remove(&mut self, member: &T) {
        if self.contains(member) {
            let others = || self.iter().copied().filter(|other| other != member).collect();
            self.0 = (self.members().len() > 1).then(others);
        }
    }

    pub(crate) fn contains(&self, member: &T) -> bool {
        self.members().binary_search(member).is_ok()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    pub(crate) fn iter(&self) -> std::slice::Iter<'_, T> {
        self.members().iter()
    }

    fn members(&self) -> &[T] {
        self.0.as_deref().unwrap_or_default()
    }
}
