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
    by_first_number(one, other).unwrap_or_else(|| COLLATOR.compare(one, other).then_with(|| one.cmp(other)))
}

/// The order of two names whose first difference is a number. Cameras give such names, and the collator is slow with numbers.
fn by_first_number(one: &str, other: &str) -> Option<Ordering> {
    if !(one.is_ascii() && other.is_ascii()) {
        return None;
    }
    let common_len = one.bytes().zip(other.bytes()).take_while(|(one, other)| one == other).count();
    let start = one[..common_len].trim_end_matches(|c: char| c.is_ascii_digit()).len();

    let number_in = |name: &str| {
        let digit_count = name[start..].bytes().take_while(u8::is_ascii_digit).count();
        name[start..start + digit_count].parse::<u64>().ok()
    };
    Some(number_in(one)?.cmp(&number_in(other)?)).filter(|order| order.is_ne())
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
    fn the_short_way_for_numbers_agrees_with_the_collator() {
        let parts = ["", "0", "00", "1", "2", "10", "a", "B", "_", ".", " ", "é", "99999999999999999999"];
        let names: Vec<String> = parts.iter().flat_map(|a| parts.map(|b| format!("x{a}{b}.jpg"))).collect();

        for one in &names {
            for other in &names {
                let expected = COLLATOR.compare(one, other).then_with(|| one.cmp(other));
                assert_eq!(compare_names(one, other), expected, "{one} and {other}");
            }
        }
    }

    #[test]
    fn the_files_of_a_folder_stay_together() {
        let paths = ["day 2", "day 2/9.jpg", "day 2/10.jpg", "day 2 b/1.jpg", "day 10/1.jpg"].map(Path::new);

        assert!(paths.is_sorted_by(|one, other| compare_paths(one, other).is_lt()));
    }
}
