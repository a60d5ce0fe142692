//! The stored steps `sepia`, `contrast:N` and `brightness:N` clip light or dark shades, and their pixels cannot change. So words stand
//! for their *gentle* counterparts, which clip nothing.
//!
//! | typed | in calotype | at the job service |
//! |---|---|---|
//! | a stored step: `contrast:20` | `contrast:20` | `contrast:20` |
//! | `sepia:old`, since that step has no number | `sepia` | refused |
//! | its name and its number: `contrast 20`, `sepia` | `curve:20`, `look:sepia` | `contrast:20`, `sepia` |
//! | other words: `more contrast`, `vintage` | `curve:30`, `look:sepia` | `curve:30`, `look:sepia` |

use super::parts::Part;
use super::words::Qualifier;
use crate::step::Step;

/// `None` if the step clips nothing, or its number is beyond the range of the gentle filter.
pub(super) fn counterpart(step: &str) -> Option<String> {
    let gentle = match step.split_once(':') {
        None if step == "sepia" => return Some("look:sepia".to_owned()),
        None if step == "contrast" => return Some("curve".to_owned()),
        None if step == "brightness" => return Some("lightness".to_owned()),
        Some(("contrast", number)) if !number.starts_with('-') => format!("curve:{number}"),
        Some(("brightness", number)) => format!("lightness:{number}"),
        _ => return None,
    };
    Step::parse(&gentle).is_ok().then_some(gentle)
}

/// Whether the part spells a stored step: it has the filter's own name, and no words in place of a number.
pub(super) fn spells_step(part: &Part, step: &str) -> bool {
    let has_own_name = step.split(':').next().is_some_and(|filter| filter.eq_ignore_ascii_case(&part.name));
    let has_no_amount = part.qualifiers.iter().all(|(qualifier, _)| *qualifier == Qualifier::Behind);

    has_own_name && (has_no_amount || !part.numbers.is_empty())
}

/// Whether a word is a stored step that would mean another one if it were read as words.
pub(super) fn must_stay_whole(word: &str) -> bool {
    let word = word.to_ascii_lowercase();
    let inner = word.trim_start_matches("backdrop:");

    let has_other_reading =
        ["look:", "contrast:", "brightness:"].iter().any(|start| inner.starts_with(start));
    has_other_reading && Step::parse(&word).is_ok()
}
