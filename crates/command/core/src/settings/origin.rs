//! A setting's value together with where it comes from: a flag, a variable, the file or the default. `config show --origin`
//! prints the origin, and the failure for a wrong value names it, so that people know what to correct.

use std::path::PathBuf;

use crate::command::Result;

/// The value of a setting, and where it comes from.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct WithOrigin<T> {
    pub value: T,
    pub origin: Origin,
}

/// Where the value of a setting comes from.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Origin {
    #[default]
    Default,
    /// What is stored with the account in the home, calotype's data folder.
    Account,
    File(PathBuf),
    Env(&'static str),
    Flag(&'static str),
}

/// A value without another origin is a default.
impl<T> From<T> for WithOrigin<T> {
    fn from(value: T) -> Self {
        WithOrigin { value, origin: Origin::Default }
    }
}

/// Checks or converts a value, if a source has one. The check gets the origin too, to name it in a failure.
pub(super) fn checked<T, U>(
    found: Option<WithOrigin<T>>,
    check: impl FnOnce(T, &Origin) -> Result<U>,
) -> Result<Option<WithOrigin<U>>> {
    let Some(WithOrigin { value, origin }) = found else { return Ok(None) };
    Ok(Some(WithOrigin { value: check(value, &origin)?, origin }))
}

impl Origin {
    /// The value together with this origin, if there is a value.
    pub(super) fn attach<T>(&self, value: Option<T>) -> Option<WithOrigin<T>> {
        value.map(|value| WithOrigin { value, origin: self.clone() })
    }
}

impl std::fmt::Display for Origin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Origin::Default => f.write_str("default"),
            Origin::Account => f.write_str("account of this home"),
            Origin::File(path) => write!(f, "{}", path.display()),
            Origin::Env(name) => write!(f, "environment {name}"),
            Origin::Flag(name) => write!(f, "flag {name}"),
        }
    }
}
