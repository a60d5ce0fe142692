//! How a recipe names an *algorithm*: a program that a worker offers, which makes a picture of a picture and a line of text.

use std::fmt;

use messages::{Code, Failure};

use crate::Result;

/// Begins the error of a file whose text cannot be passed to its algorithm.
pub const TEXT_FOR_ALGORITHM: &str = "the text for";
/// Follows the name of an algorithm that has read its text and refused it.
pub const ALGORITHM_REFUSES: &str = "refuses this";

/// Stands in an entry for the code that made a version by an algorithm. No calotype has such code, so none tries to verify it.
pub const ALGORITHM_ENGINE: &str = "algorithm";

/// No filter has this name, so a stored recipe that begins with it never means one.
const PREFIX: &str = "algorithm:";
const NAME_BYTES_MAX: usize = 32;
const TEXT_BYTES_MAX: usize = 1_000;

/// An algorithm, and the text for it. It is written as `algorithm:NAME:TEXT`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlgorithmCall {
    /// In small letters.
    pub name: String,
    pub text: String,
}

impl AlgorithmCall {
    /// Reads `NAME` or `NAME:TEXT`, with or without `algorithm:` in front.
    pub fn parse(recipe: &str) -> Result<AlgorithmCall> {
        let call = if AlgorithmCall::is_in(recipe) { &recipe[PREFIX.len()..] } else { recipe };
        let (name, text) = call.split_once(':').unwrap_or((call, ""));
        let (name, text) = (name.trim().to_ascii_lowercase(), text.trim().to_owned());
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        if name.is_empty() || name.len() > NAME_BYTES_MAX || !name.chars().all(is_allowed) {
            let hint = format!("a name has up to {NAME_BYTES_MAX} letters, digits, dots, - and _");
            return Err(Failure::new(Code::Usage, format!("{name:?} is no name of an algorithm"), hint));
        }
        if text.len() > TEXT_BYTES_MAX || text.contains(char::is_control) {
            let why =
                format!("{TEXT_FOR_ALGORITHM} {name} must be one line of at most {TEXT_BYTES_MAX} bytes");
            return Err(Failure::new(Code::Usage, why, "shorten it"));
        }
        Ok(AlgorithmCall { name, text })
    }

    /// Whether a file has failed because of the text for its algorithm. The service's API has only the worker's message for a failed
    /// file, and no code, so these two phrases are part of that API.
    pub fn is_refusal_of_text(error: &str) -> bool {
        error.contains(ALGORITHM_REFUSES) || error.starts_with(TEXT_FOR_ALGORITHM)
    }

    /// Whether a recipe begins with `algorithm:`.
    pub fn is_in(recipe: &str) -> bool {
        recipe.get(..PREFIX.len()).is_some_and(|start| start.eq_ignore_ascii_case(PREFIX))
    }
}

impl fmt::Display for AlgorithmCall {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let colon = if self.text.is_empty() { "" } else { ":" };
        write!(out, "{PREFIX}{}{colon}{}", self.name, self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_has_one_spelling_and_limits() {
        let written = |recipe: &str| AlgorithmCall::parse(recipe).ok().map(|call| call.to_string());
        assert_eq!(written("Dream: a Castle: 1+1 ").unwrap(), "algorithm:dream:a Castle: 1+1");
        assert_eq!(written("ALGORITHM:dream:").unwrap(), "algorithm:dream");
        let call = |name: usize, text: usize| written(&format!("{}:{}", "n".repeat(name), "t".repeat(text)));
        assert!(call(NAME_BYTES_MAX, TEXT_BYTES_MAX).is_some());
        assert_eq!(
            [call(NAME_BYTES_MAX + 1, 1), call(1, TEXT_BYTES_MAX + 1), call(0, 1)],
            [None, None, None]
        );
        assert_eq!([written("a,b:c"), written("a:two\nlines")], [None, None]);
    }
}
