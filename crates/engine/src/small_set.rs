//! A set that takes little memory when it has one or two members. `transfer` keeps one for each image file: the albums
//! that name it, or the peers that have a copy.

/// A sorted list without repeats. It takes little more room than its members: a `BTreeSet` with one album's id takes
/// 370 bytes, and a large album has 100,000 of them. It is slow with many members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SmallSet<T>(Vec<T>);

impl<T> Default for SmallSet<T> {
    fn default() -> Self {
        SmallSet(Vec::new())
    }
}

impl<T: Ord> SmallSet<T> {
    /// Returns whether it is new.
    pub(crate) fn insert(&mut self, member: T) -> bool {
        let Err(position) = self.0.binary_search(&member) else { return false };
        self.0.reserve_exact(1);
        self.0.insert(position, member);
        true
    }

    pub(crate) fn remove(&mut self, member: &T) {
        if let Ok(position) = self.0.binary_search(member) {
            self.0.remove(position);
        }
    }

    pub(crate) fn contains(&self, member: &T) -> bool {
        self.0.binary_search(member).is_ok()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn iter(&self) -> std::slice::Iter<'_, T> {
        self.0.iter()
    }
}
