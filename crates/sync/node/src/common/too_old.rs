//! Which programs of peers are too old for a link, and the words in which people are told so.
//!
//! A calotype before 0.1.3 passes no removal on, so it would go on sending photos to somebody who was shut out.

use serde::{Deserialize, Serialize};

/// The reason in the goodbye. The `doctor` of the refused program shows it.
pub(crate) const GOODBYE: &str = "upgrade calotype to 0.1.3 or newer";
/// The kind of the finding of `doctor`.
pub(crate) const FINDING: &str = "too-old";
/// The reason in that finding.
pub(crate) const WHY: &str = "a calotype before 0.1.3 does not pass removals on, so it is refused";

/// A computer of a member, or of this user, that is refused.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TooOldComputer {
    /// The name of its user.
    pub user: String,
    /// Its own name, if that helps to tell it from others.
    pub computer: Option<String>,
    /// The version of its calotype.
    pub version: String,
}

impl TooOldComputer {
    /// What is wrong, for people.
    pub fn text(&self) -> String {
        let TooOldComputer { user, computer, version } = self;
        let place = computer.as_ref().map_or(String::new(), |computer| format!(" on {computer}"));
        format!("{user} runs calotype {version}{place}, which is too old")
    }
}

/// What to do about a computer of this user.
pub fn advice(user: &str) -> String {
    format!("ask {user} to {GOODBYE}")
}

/// Whether the program that has sent this hello is refused. Only 0.1.3 and newer ones have the key `member-ops`.
pub(crate) fn is_too_old(hello: &[u8]) -> bool {
    let hello: serde_json::Value = serde_json::from_slice(hello).unwrap_or_default();
    hello["member-ops"] != true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_program_that_takes_ops_about_members_is_accepted() {
        assert!(!is_too_old(&crate::account::devices::encode_hello("desk", false)));
        assert!(!is_too_old(br#"{"member-ops":true,"version":"0.1.3","a later key":[]}"#));

        assert!(is_too_old(br#"{"label":"desk","swarm":true,"shut-out":true,"version":"0.1.2"}"#));
        assert!(is_too_old(br#"{"label":"desk"}"#));
        assert!(is_too_old(b""));
    }
}
