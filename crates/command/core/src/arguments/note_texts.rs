//! Checks tags and the names of people, for the commands that write them and for the flags that select by them.

use crdt::name::NameError;
use crdt::note;

use crate::prelude::*;

/// Checks the name of a person; returns it in normal form.
pub fn checked_name(text: &str) -> Result<String> {
    note::tag(text).map_err(|error| refusal("name", &error))
}

/// Checks a tag; returns it in normal form.
pub fn checked_tag(text: &str) -> Result<String> {
    note::tag(text).map_err(|error| refusal("tag", &error))
}

pub fn refusal(what: &str, error: &NameError) -> Failure {
    match error {
        NameError::TooLong { bytes, limit } => Failure::new(
            Code::TooLarge,
            format!("the {what} is too long: {bytes} bytes, at most {limit} are allowed"),
            "write less; a letter with an accent takes two bytes",
        )
        .because(Reason::TextTooLong),
        NameError::Character(control) => Failure::new(
            Code::Usage,
            format!("the {what} has the control character {}", control.escape_unicode()),
            "leave it out",
        ),
        _ => Failure::new(Code::Usage, format!("the {what} is empty"), "write something"),
    }
}

/// Checks a caption, a comment or a description, which `what` says; returns it in normal form.
pub fn checked_words(what: &str, text: &str) -> Result<String> {
    note::words(text).map_err(|error| refusal(what, &error))
}
