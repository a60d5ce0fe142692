//! The names that a file has until all of it has come.

use platform::scratch::TEMPORARY_ENDINGS;
pub(crate) fn is_temporary(path: &str) -> bool {
    let Some((_, ending)) = path.rsplit_once('.') else { return false };
    TEMPORARY_ENDINGS.iter().any(|temporary| ending.eq_ignore_ascii_case(temporary))
}
