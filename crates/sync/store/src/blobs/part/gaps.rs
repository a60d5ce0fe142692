//! The chunks that a download lacks. They are kept as ranges, of which even a film with 262,144 chunks has few.

use std::collections::BTreeMap;
use std::ops::Range;

pub(super) struct Gaps {
    /// The end of each range, by its start. No range is empty, and no two touch.
    ends: BTreeMap<u32, u32>,
    count: u32,
}

impl Gaps {
    /// All of so many chunks.
    pub(crate) fn all(count: u32) -> Gaps {
        Gaps { ends: (count > 0).then_some((0, count)).into_iter().collect(), count }
    }

    /// Number of chunks.
    pub(crate) fn count(&self) -> u32 {
        self.count
    }

    pub(crate) fn ranges(&self) -> Vec<Range<u32>> {
        self.ends.iter().map(|(start, end)| *start..*end).collect()
    }

    pub(crate) fn contains(&self, chunk: u32) -> bool {
        self.range_from(chunk).is_some_and(|range| range.contains(&chunk))
    }

    /// The last range that starts at this chunk or before it.
    fn range_from(&self, chunk: u32) -> Option<Range<u32>> {
        self.ends.range(..=chunk).next_back().map(|(start, end)| *start..*end)
    }

    pub(crate) fn remove(&mut self, chunk: u32) {
        let Some(range) = self.range_from(chunk).filter(|range| range.contains(&chunk)) else { return };
        self.ends.remove(&range.start);
        let rests = [(range.start, chunk), (chunk + 1, range.end)];
        self.ends.extend(rests.into_iter().filter(|(start, end)| start < end));
        self.count -= 1;
    }

    pub(crate) fn insert(&mut self, chunk: u32) {
        if !self.contains(chunk) {
            let start =
                self.range_from(chunk).filter(|range| range.end == chunk).map_or(chunk, |it| it.start);
            let end = self.ends.remove(&(chunk + 1)).unwrap_or(chunk + 1);
            self.ends.insert(start, end);
            self.count += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_split_and_join() {
        let mut gaps = Gaps::all(8);
        [0, 3, 3, 4, 7, 9].into_iter().for_each(|chunk| gaps.remove(chunk));
        assert_eq!((gaps.ranges(), gaps.count()), (vec![1..3, 5..7], 4));
        [4, 0, 0, 3, 7].into_iter().for_each(|chunk| gaps.insert(chunk));
        assert_eq!((gaps.ranges(), gaps.count()), (Gaps::all(8).ranges(), 8));
    }
}
