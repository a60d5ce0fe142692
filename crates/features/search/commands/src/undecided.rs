//! Names the photos that look like copies and both stay, for `duplicates` and `keep-best`.

use node::photos::scope::entries_of;
use search_index::duplicates::{Compared, Doubt, Duplicates};

use commands_core::prelude::*;

/// Most pairs in a reply, and most that get a line.
const PAIRS_MAX: usize = 1_000;
const LINES_MAX: usize = 10;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UndecidedPair {
    pub names: [String; 2],
    pub why: Doubt,
}

pub(super) fn pairs(albums: &[&Album], found: &Duplicates) -> Vec<UndecidedPair> {
    let name = |file: &BlobHash| Some(entries_of(albums, file).into_iter().next()?.1.name);
    let pairs = found.undecided.iter().take(PAIRS_MAX);
    pairs
        .filter_map(|it| {
            Some(UndecidedPair { names: [name(&it.files[0])?, name(&it.files[1])?], why: it.why })
        })
        .collect()
}

pub(super) fn note(pairs: &[UndecidedPair], compared: &Compared) -> String {
    let line = |UndecidedPair { names: [one, other], why }: &UndecidedPair| {
        let why = match why {
            Doubt::Absent => "an original is not here to compare; try it on a computer that has both",
            Doubt::Unread => "one cannot be decoded, or has further pages",
            Doubt::Edited => "one was edited, and nothing tells which",
            Doubt::Loss => "each has what the other lacks, such as detail, a place or a date",
        };
        format!("{} and {} look alike, but both stay: {why}\n", clean(one), clean(other))
    };
    let more = compared.undecided.saturating_sub(LINES_MAX as u64);
    let more =
        (more > 0).then(|| format!("and {}\n", human::count(more, "more such pair", "more such pairs")));
    pairs.iter().take(LINES_MAX).map(line).chain(more).collect()
}
