//! The rows of `status` that list counts: of checked versions, and of what was refused from others.

use node::access::refused;
use node::verify::version_audit::VersionCounts;

use super::NodeState;
use commands_core::prelude::*;

/// How many kinds of refused things the page names. `--json` has all of them.
const REFUSED_KINDS_SHOWN: usize = 4;

/// `12 verified, 1 FALSE, 3 not checked yet, 4 made again here`.
pub(super) fn versions_text(versions: &VersionCounts) -> String {
    let counts = [
        (versions.verified, "verified"),
        (versions.not_as_stated, "FALSE"),
        (versions.unverified, "not checked yet"),
        (versions.not_verifiable, "cannot be checked here"),
        (versions.rebuilt, "made again here"),
    ];
    let parts = counts.iter().filter(|(count, _)| *count > 0);
    parts
        .map(|(count, what)| format!("{} {what}", human::group_digits(*count)))
        .collect::<Vec<_>>()
        .join(", ")
}

/// `12 op_signature, 3 hello (most from bob)`; `None` if nothing was refused that people need to see.
pub(super) fn refused_text(state: &NodeState) -> Option<String> {
    let mut kinds: Vec<_> =
        state.refused.iter().filter(|(kind, count)| **count > 0 && !refused::is_harmless(kind)).collect();
    if kinds.is_empty() {
        return None;
    }
    kinds.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
    let kinds_shown = kinds.iter().take(REFUSED_KINDS_SHOWN);
    let mut line = kinds_shown.map(|(kind, count)| format!("{count} {kind}")).collect::<Vec<_>>().join(", ");
    if kinds.len() > REFUSED_KINDS_SHOWN {
        let other_kinds = (kinds.len() - REFUSED_KINDS_SHOWN) as u64;
        line.push_str(&format!(" and {}", human::count(other_kinds, "other kind", "other kinds")));
    }
    if let Some(worst) = state.refused_from.first() {
        let refused_from_worst: u64 = worst.kinds.values().sum();
        let refused_total: u64 = state.refused.values().sum();
        let share_word = if 2 * refused_from_worst > refused_total { "most" } else { "some" };
        line.push_str(&format!(" ({share_word} from {})", shorten(&worst.user, USER_NAME_COLUMNS)));
    }
    Some(line)
}
