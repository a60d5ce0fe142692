//! Turns the errors of the PostgreSQL client into [`DbError`]s. What matters is whether another try can succeed: a
//! transaction that fails with [`DbError::Away`] is run again.

use postgres::Error;
use postgres::error::SqlState;

use crate::db::DbError;

/// Sorts the errors by what can be done about them.
pub(super) fn failure(error: &Error) -> DbError {
    let why = explain(error);
    let may_succeed_later = |state: &SqlState| {
        [
            SqlState::T_R_SERIALIZATION_FAILURE,
            SqlState::T_R_DEADLOCK_DETECTED,
            SqlState::ADMIN_SHUTDOWN,
            SqlState::CRASH_SHUTDOWN,
            SqlState::CANNOT_CONNECT_NOW,
            SqlState::TOO_MANY_CONNECTIONS,
        ]
        .contains(state)
    };
    match error.code() {
        Some(&SqlState::DISK_FULL) => DbError::Full,
        Some(state) if may_succeed_later(state) => DbError::Away(why),
        None if is_lost(error) => DbError::Away(why),
        _ => DbError::Failed(why),
    }
}

/// Whether the connection was lost, or could not be made.
fn is_lost(error: &Error) -> bool {
    let source = std::error::Error::source(error);
    error.is_closed() || source.is_some_and(|source| source.is::<std::io::Error>())
}

/// The error with all its causes. The error's own text says only "db error".
pub(super) fn explain(error: &Error) -> String {
    let mut text = error.to_string();
    let mut source = std::error::Error::source(error);
    while let Some(cause) = source {
        text = format!("{text}: {cause}");
        source = cause.source();
    }
    text
}
