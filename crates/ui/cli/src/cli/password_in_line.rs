//! Recognises a password that was typed after the name, as in `/login alice secret`. clap's own message would repeat it.

use clap::error::ErrorKind;

use super::names::{Spelling, to_kebab_case};
use super::parse::parser_for;
use super::plain_words::plain_words;
use crate::api::{Code, Failure};

/// The failure for such a line. `words` are those after the program's name.
pub(super) fn failure(error: &clap::Error, words: &[String], spelling: Spelling) -> Option<Failure> {
    let plain = plain_words(words, parser_for(spelling));
    let command = to_kebab_case(plain.first()?);
    if error.kind() != ErrorKind::UnknownArgument || !matches!(command.as_str(), "register" | "login") {
        return None;
    }

    // A mistyped flag keeps clap's advice.
    if super::usage::is_about_flag(error) {
        return None;
    }

    let in_script = match spelling {
        Spelling::Slash => "write it into the next line",
        Spelling::Shell => "give --password-stdin",
    };
    let hint = format!(
        "\0/{command} NAME asks for the password. In a script, {in_script}, or give --password-file FILE"
    );
    Some(Failure::new(Code::Usage, "this command takes one name, and no password after it", hint))
}
