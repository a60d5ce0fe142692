//! Checks a *name to show*, such as "Anna Berg" for the account `anna`. `account/called.rs` has the rest about these names.

use ::central::names::is_unseen;
use crdt::name::NameError;
use unicode_normalization::char::is_combining_mark;

/// A name to show in normal form. It has no brackets, so it cannot end like `Anna (anna)`.
pub fn checked(text: &str) -> Result<String, NameError> {
    let name = crdt::name::album_name(&text.split_whitespace().collect::<Vec<_>>().join(" "))?;
    let fits =
        |c: char| (c.is_alphanumeric() || is_combining_mark(c) || " .,-'’&·".contains(c)) && !is_unseen(c);
    match name.chars().find(|c| !fits(*c)) {
        Some(unfit) => Err(NameError::Character(unfit)),
        None if name.contains(char::is_alphanumeric) => Ok(name),
        None => Err(NameError::Empty),
    }
}
