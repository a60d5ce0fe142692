//! Recognises a line that begins with calotype's prompt, such as `bob@trip (2 peers) > /offline`. Stories consist of such lines.
//! The prompt and scripts refuse them, so that a pasted line never goes to an album's chat.

use cli::api::{Code, Failure};

/// The name in the prompt while nobody is logged in.
pub(crate) const NOBODY: &str = "calotype";

/// A line, divided at the end of its prompt.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct PromptedLine<'a> {
    pub user: &'a str,
    pub album: Option<&'a str>,
    /// Whether the prompt ends in a state, such as `(2 peers)`.
    pub has_state: bool,
    /// What follows the prompt. It may be empty.
    pub typed: &'a str,
}

impl<'a> PromptedLine<'a> {
    /// `None` if the line has no prompt. `cats > dogs` is chat, so a name alone counts as a prompt only before a command.
    pub(crate) fn read(line: &'a str) -> Option<Self> {
        let prompted = Self::read_loosely(line)?;

        let is_before_chat = !prompted.typed.is_empty() && !prompted.typed.starts_with('/');
        let is_name_alone = prompted.album.is_none() && prompted.user != NOBODY;
        if is_before_chat && is_name_alone { None } else { Some(prompted) }
    }

    /// As [`Self::read`], but takes `cats > dogs` for a line with a prompt too.
    pub(crate) fn read_loosely(line: &'a str) -> Option<Self> {
        let (prompt, typed) = line.split_once('>')?;
        let typed = typed.trim();

        // An arrow or an HTML tag has no space before its `>`.
        if !prompt.ends_with(char::is_whitespace) && !typed.starts_with('/') {
            return None;
        }

        let names = without_state(prompt.trim());
        let (user, album) = match names.split_once('@') {
            Some((user, album)) => (user, Some(album)),
            None => (names, None),
        };

        let is_in_name = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.');
        let is_name = user.starts_with(char::is_alphanumeric) && user.chars().all(is_in_name);
        let has_state = names != prompt.trim();
        is_name.then_some(PromptedLine { user, album, has_state, typed })
    }
}

/// A prompt without the state in brackets at its end, such as `(2 peers)`.
fn without_state(prompt: &str) -> &str {
    match prompt.strip_suffix(')').and_then(|rest| rest.rsplit_once('(')) {
        Some((names, _state)) => names.trim_end(),
        None => prompt,
    }
}

/// The failure for a line that was copied with its prompt. `typed` is what follows the prompt.
pub(crate) fn copied_prompt_failure(typed: &str) -> Failure {
    let message = match typed {
        "" => "this is a prompt without a command".to_owned(),
        typed => format!("the prompt was copied too; type only: {typed}"),
    };
    Failure::new(Code::Usage, message, "it was not sent as chat")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prompt_has_a_name_and_perhaps_an_album_and_a_state() {
        for (line, user, album, typed) in [
            ("alice > /list", "alice", None, "/list"),
            ("alice>/list", "alice", None, "/list"),
            ("alice >", "alice", None, ""),
            ("zoë\u{a0}>\t/say 2 > 1", "zoë", None, "/say 2 > 1"),
            ("bob@trip (offline) > hello", "bob", Some("trip"), "hello"),
            ("bob@Rome 2024 (2 peers, ↓1) > /log", "bob", Some("Rome 2024"), "/log"),
        ] {
            let has_state = line.contains('(');
            assert_eq!(PromptedLine::read(line), Some(PromptedLine { user, album, has_state, typed }));
        }
    }

    #[test]
    fn chat_has_no_prompt() {
        for line in ["cats > dogs", "> /list", "go here -> /tmp", "a@b.org <b>", "hello"] {
            assert_eq!(PromptedLine::read(line), None, "{line}");
        }
    }
}
