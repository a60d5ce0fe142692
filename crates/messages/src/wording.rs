//! The few words of failures and hints on which the program acts.
//!
//! The failures of released versions have no [`Reason`](crate::Reason), but only a code and two texts. Where the receiver needs a
//! finer cause from them, the code that writes the text and the code that recognises it share an item of this file. Released versions
//! write and expect the same words, so do not change them. All other text can be reworded freely.

/// The message of a request that was cut short because the node is ending.
pub const SHUTTING_DOWN: &str = "calotype is shutting down here";

/// Is part of the message of a node that does not know a request, or one of its flags.
pub const NOT_UNDERSTOOD: &str = "does not understand this request";

/// Begins the message for a user name that the central server does not know.
pub const NO_ACCOUNT: &str = "there is no account";

/// Begins the message for a text that cannot be passed to an algorithm of the job service.
pub const TEXT_FOR_ALGORITHM: &str = "the text for";

/// Follows the name of an algorithm that has read its text and refused it.
pub const ALGORITHM_REFUSES: &str = "refuses this";

/// Ends a hint that asks for a password in a file.
pub const PASSWORD_FILE: &str = "--password-file FILE";

/// The command that a hint offers while the node is offline.
pub const GO_ONLINE: &str = "/online";

/// Begins the line on stderr that has the message of a failure.
pub const ERROR_LABEL: &str = "error:";

const NO_IMAGE: &str = "no image";

/// The message for a name that no image has. `place` is an album, or its trash.
pub fn no_image(name: &str, place: &str) -> String {
    format!("{NO_IMAGE} {name:?} in {place}")
}

/// Whether a message was written by [`no_image`].
pub fn is_no_image(message: &str) -> bool {
    message.strip_prefix(NO_IMAGE).is_some_and(|rest| rest.starts_with(" \""))
}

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

    #[test]
    fn a_missing_image_is_recognised_in_the_words_of_released_versions() {
        assert_eq!(no_image("a.jpg", "trip"), "no image \"a.jpg\" in trip");
        assert!(is_no_image(&no_image("a.jpg", "trip")));
        assert!(!is_no_image("no image matches"));
    }
}
