//! Checks names that are about to be written, and brings them into normal form, before anything is sent.

use ::central::names;
use crdt::name::{self, NameError};
use messages::{Code, Failure, Reason};

use crate::command::Result;

pub fn user_name(text: &str) -> Result<String> {
    name::user_name(text)
        .map_err(|error| failure("a user", text, &error, "letters, digits, - and _ are always fine"))
}

/// The account of a person whose name was typed with spaces: "Anna Berg" has the account "Anna-Berg".
pub fn without_spaces(typed: &str) -> String {
    typed.split(' ').filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-")
}

/// Checks the name of a new account by the rule of the central server, which keeps the accounts; returns it in normal form.
pub fn new_user_name(text: &str) -> Result<String> {
    let name = user_name(text)?;
    names::new_name(&name).map_err(|error| {
        let visible_name = names::visible_form(&name);
        let hint = match names::new_name(&visible_name) {
            Ok(visible_name) => format!("leave it out: {visible_name}"),
            Err(_) => "letters, digits, - and _ are always fine".to_owned(),
        };
        let short_text = terminal::shorten(text, 40);
        Failure::new(Code::Usage, format!("\"{short_text}\" cannot be the name of a user: {error}"), hint)
    })
}

pub fn album_name(text: &str) -> Result<String> {
    name::album_name(text)
        .map_err(|error| failure("an album", text, &error, "letters, digits, spaces, - and _ are fine"))
}

pub fn image_name(text: &str) -> Result<String> {
    name::image_name(text)
        .map_err(|error| failure("an image", text, &error, "use a plain file name, without a folder"))
}

fn failure(what: &str, text: &str, error: &NameError, hint: &str) -> Failure {
    let short_text = terminal::shorten(text, 40);
    let message = format!("\"{short_text}\" cannot be the name of {what}: {}", explain(error));
    match error {
        NameError::TooLong { .. } => Failure::new(Code::TooLarge, message, hint).because(Reason::TextTooLong),
        _ => Failure::new(Code::Usage, message, hint),
    }
}

/// Says what is wrong with a name. The library's text gives a character's number; here a character that can be shown is
/// shown itself.
fn explain(error: &NameError) -> String {
    match error {
        NameError::Character(' ') => "it cannot contain spaces".to_owned(),
        NameError::Character(c) if c.is_ascii_graphic() => format!("it cannot contain \"{c}\""),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hostile_names_are_refused_with_a_reason() {
        let check = |result: Result<String>, code: Code, message: &str| {
            let failure = result.unwrap_err();
            assert_eq!((failure.code, failure.message.as_str()), (code, message));
        };
        check(
            user_name("al ice"),
            Code::Usage,
            "\"al ice\" cannot be the name of a user: it cannot contain spaces",
        );
        check(user_name(""), Code::Usage, "\"\" cannot be the name of a user: the name is empty");
        check(
            album_name("a/b"),
            Code::Usage,
            "\"a/b\" cannot be the name of an album: it cannot contain \"/\"",
        );
        check(image_name(".."), Code::Usage, "\"..\" cannot be the name of an image: the name is . or ..");
        let failure = image_name("a\u{202e}gpj").unwrap_err();
        assert!(!failure.message.contains('\u{202e}'), "{}", failure.message);
        let too_long = album_name(&"x".repeat(65)).unwrap_err();
        assert_eq!((too_long.code, too_long.reason.as_deref()), (Code::TooLarge, Some(&Reason::TextTooLong)));
        assert_eq!(user_name("alice").unwrap(), "alice");
        // Accounts from before the rule keep such names, so they stay valid here.
        assert_eq!(user_name("al\u{200b}ice").unwrap(), "al\u{200b}ice");
        let failure = new_user_name("al\u{200b}ice").unwrap_err();
        assert_eq!(failure.code, Code::Usage);
        assert_eq!(
            failure.message,
            "\"alice\" cannot be the name of a user: the name has the character \\u{200b}, which does not show"
        );
        assert_eq!(failure.hint, "leave it out: alice");
        assert_eq!(new_user_name("zoe\u{308}").unwrap(), "zo\u{eb}");
        assert_eq!(album_name("e\u{301}te").unwrap(), "\u{e9}te");
    }
}
