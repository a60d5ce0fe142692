//! A person's name is that of their account, of their folder, and a part of their address behind a proxy. So it has fewer
//! characters to choose from than other accounts' names.

use cli::api::{Code, Failure, Result};
use platform::names::Style;

/// An account's name has no spaces, so "Anna Berg" gets "Anna-Berg", as in the gallery's first page.
fn without_spaces(typed: &str) -> String {
    typed.split_whitespace().collect::<Vec<_>>().join("-")
}

/// The name of the account and the folder for a new person.
/// Errors: `usage` or `too_large`, with what is wrong.
pub(crate) fn account_name(typed: &str) -> Result<String> {
    let name = cli::new_user_name(&without_spaces(typed))?;

    let is_plain = |character: char| {
        !character.is_ascii() || character.is_ascii_alphanumeric() || matches!(character, '-' | '_')
    };
    let why = if let Some(character) = name.chars().find(|character| !is_plain(*character)) {
        format!("it cannot contain \"{character}\"")
    } else if !name.starts_with(char::is_alphanumeric) {
        "it has to begin with a letter or a digit".to_owned()
    } else if Style::Windows.file_name(&name) != name {
        "Windows allows no folder of that name".to_owned()
    } else {
        return Ok(name);
    };

    let message = format!("\"{}\" cannot be the name of a person here: {why}", shown(typed));
    Err(Failure::new(Code::Usage, message, "use letters, digits, spaces, - and _"))
}

/// Whether the central server would take the two for one name.
pub(crate) fn are_alike(account: &str, typed: &str) -> bool {
    central::names::caseless(account) == central::names::caseless(&without_spaces(typed))
}

pub(crate) fn shown(typed: &str) -> String {
    cli::ui::shorten(typed, 40)
}
