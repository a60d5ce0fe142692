//! Commands in hints that somebody else has to type.

/// Marks a command in a hint as one that is typed by another person or on another computer. Such a command must not get this
/// user's `--home`. The mark consists of the words that lead up to the command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Elsewhere(&'static str);

impl Elsewhere {
    pub const TO_TYPE: Self = Self("to type");
    pub const ENTERS_IT_WITH: Self = Self("enters it with");
    pub const LET_YOU_IN_WITH: Self = Self("let you in with");
    pub const LET_YOU_IN_AGAIN_WITH: Self = Self("let you in again with");
    pub const A_CURATOR_WITH: Self = Self("a curator with");
    pub const SAME_WORDS_AFTER: Self = Self("same words after");
    pub const MEMBERS_USE_IT_AFTER: Self = Self("members use it after");
    pub const IF_NOT_YET_TYPE: Self = Self("if you have not yet, type");
    pub const RUNS_THERE_AND: Self = Self("runs there and");
    pub const IMAGES_THERE_WITH: Self = Self("images there with");

    const ALL: [Self; 10] = [
        Self::TO_TYPE,
        Self::ENTERS_IT_WITH,
        Self::LET_YOU_IN_WITH,
        Self::LET_YOU_IN_AGAIN_WITH,
        Self::A_CURATOR_WITH,
        Self::SAME_WORDS_AFTER,
        Self::MEMBERS_USE_IT_AFTER,
        Self::IF_NOT_YET_TYPE,
        Self::RUNS_THERE_AND,
        Self::IMAGES_THERE_WITH,
    ];

    /// The command with its mark, such as `to type /unblock`.
    pub fn offer(self, command: &str) -> String {
        debug_assert!(Self::ALL.contains(&self), "{self:?} is missing in Elsewhere::ALL");
        format!("{} {command}", self.0)
    }

    /// Whether the command that follows this text was written by [`Self::offer`].
    pub fn is_marked(text_before: &str) -> bool {
        let Some(words) = text_before.strip_suffix(' ') else { return false };
        Self::ALL.iter().any(|mark| words.ends_with(mark.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_marked_command_is_for_somebody_else() {
        for mark in Elsewhere::ALL {
            assert!(Elsewhere::is_marked(&mark.offer("")), "{mark:?}");
        }
        assert!(!Elsewhere::is_marked("enter one with "));
    }
}
