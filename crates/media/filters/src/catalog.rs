//! The texts about the filters that people read, for example in `/filters`. Each filter's own file has its text, as
//! `INFO`.

use std::sync::LazyLock;

/// One filter, for help texts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FilterInfo {
    /// The name in a recipe.
    pub name: &'static str,
    /// Its parameters with their ranges, as text: `SIGMA (0.1-250)`; empty if it takes none.
    pub parameters: &'static str,
    /// What it does, in one line.
    pub description: &'static str,
    /// A step to try.
    pub example: &'static str,
}

/// A word that a filter takes as its parameter, and what it stands for. `look`, `style` and `background` have such lists.
pub use painting::StyleInfo as Choice;

impl FilterInfo {
    /// The words that its parameter may be. Empty for a filter without such words.
    pub fn choices(&self) -> &'static [Choice] {
        crate::step::choices(self.name)
    }
}

/// What ordinary photos need most often. These come first in the catalog.
const EVERYDAY: [&str; 15] = [
    "enhance", "balance", "exposure", "unfade", "look", "straighten", "crop", "unskew", "hide", "shadows",
    "highlights", "lightness", "curve", "saturation", "warmth",
];

/// Every filter, in the order people should meet them.
pub fn catalog() -> &'static [FilterInfo] {
    static SORTED: LazyLock<Vec<FilterInfo>> = LazyLock::new(|| {
        let mut filters = crate::step::CATALOG.to_vec();
        filters.sort_by_key(|filter| {
            EVERYDAY.iter().position(|name| *name == filter.name).unwrap_or(usize::MAX)
        });
        filters
    });
    &SORTED
}
