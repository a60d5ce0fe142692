//! Tells that `--limit` has cut through a *tie*: images that `--sort` ranks equal, of which only some are selected. "The best 30"
//! may leave out photos that are just as good, and whoever asked for them should know.

use super::SelectFlags;
use crate::prelude::*;

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Tie {
    /// How many of the equal images are selected.
    pub selected: u64,
    /// How many of them come after the limit.
    pub left_out: u64,
}

impl Tie {
    /// The tie at the end of the selected part of these sorted keys.
    fn at_limit<K: PartialEq>(keys: &[K], offset: usize, limit: usize) -> Option<Self> {
        let (selected, rest) = keys.get(offset..)?.split_at_checked(limit)?;
        let last = selected.last()?;

        let selected = selected.iter().rev().take_while(|key| *key == last).count() as u64;
        let left_out = rest.iter().take_while(|key| *key == last).count() as u64;
        (left_out > 0).then_some(Tie { selected, left_out })
    }

    pub(crate) fn line(&self) -> String {
        let (all, left_out) = (self.selected + self.left_out, self.left_out);
        format!(
            "--limit cuts through a tie: {all} files rank the same, and it leaves out the {left_out} added last\n"
        )
    }
}

impl SelectFlags {
    /// `keys` are those of all matching images, in their order.
    pub(super) fn report_tie<K: PartialEq>(&self, keys: &[K]) {
        if let Some(limit) = self.limit.filter(|_| !self.is_page)
            && let Some(tie) = Tie::at_limit(keys, self.offset, limit)
        {
            self.report.note_tie(tie);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_limit_between_equal_keys_is_a_tie() {
        let tie = |offset, limit| {
            Tie::at_limit(&[5, 4, 4, 4, 3], offset, limit).map(|tie| (tie.selected, tie.left_out))
        };
        assert_eq!([tie(0, 2), tie(0, 3), tie(2, 1)], [Some((1, 2)), Some((2, 1)), Some((1, 1))]);
        assert_eq!([tie(0, 0), tie(0, 1), tie(0, 4), tie(0, 5), tie(0, 6), tie(9, 1)], [None; 6]);
    }
}
