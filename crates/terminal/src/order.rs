//! The order of names, as in a file manager: `scan 2` comes before `scan 10`, and `Änne` before `Zoo`. It is the same on every
//! computer, whatever its language.

use std::cmp::Ordering;
use std::path::Path;
use std::sync::LazyLock;

use icu_collator::options::CollatorOptions;
use icu_collator::preferences::CollationNumericOrdering;
use icu_collator::{Collator, CollatorBorrowed, CollatorPreferences};

static COLLATOR: LazyLock<CollatorBorrowed<'static>> = LazyLock::new(|| {
    let mut preferences = CollatorPreferences::default();
    preferences.numeric_ordering = Some(CollationNumericOrdering::True);
    Collator::try_new(preferences, CollatorOptions::default()).expect("its data is compiled in")
});

/// Only identical names are equal, so that a list has one order.
pub fn compare_names(one: &str, other: &str) -> Ordering {
    COLLATOR.compare(one, other).then_with(|| one.cmp(other))
}

/// Compares the names of the folders, and then those of the files.
pub fn compare_paths(one: &Path, other: &Path) -> Ordering {
    match one.iter().zip(other).find(|(one, other)| one != other) {
        Some((one, other)) => {
            compare_names(&one.to_string_lossy(), &other.to_string_lossy()).then_with(|| one.cmp(other))
        }
        None => one.cmp(other),
    }
}

/// A key that sorts by [`compare_names`].
#[derive(PartialEq, Eq)]
pub struct ByName<'a>(pub &'a str);

impl Ord for ByName<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        compare_names(self.0, other.0)
    }
}

impl PartialOrd for ByName<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_count_by_value_and_accents_only_between_equal_letters() {
        let names =
            ["anna", "Anna", "Änne", "Łódź", "Oslo", "Østfold", "scan 02", "scan 2", "scan 10", "Zoo"];

        for pair in names.windows(2) {
            assert_eq!(compare_names(pair[0], pair[1]), Ordering::Less, "{pair:?}");
        }
    }

    #[test]
    fn the_files_of_a_folder_stay_together() {
        let paths = ["day 2", "day 2/9.jpg", "day 2/10.jpg", "day 2 b/1.jpg", "day 10/1.jpg"].map(Path::new);

        assert!(paths.is_sorted_by(|one, other| compare_paths(one, other).is_lt()));
    }
}
