//! Turns the errors of the PostgreSQL client into [`DbError`]s. What matters is whether another try can succeed: a
//! transaction that fails with [`DbError::Away`] is run again.

use postgres::Error;
use postgres::error::SqlState;

use crate::db::DbError;

pub(super) const CERTIFICATE_HINT: &str = "check the host's name, and name the certificate of the server's authority: ?sslmode=verify-full&sslrootcert=FILE";
const PASSWORD_HINT: &str =
    "check the user, and give the password in the address, in PGPASSWORD or in ~/.pgpass";

/// The server may take the same transaction a little later, or on a new connection.
const TEMPORARY: [SqlState; 8] = [
    SqlState::T_R_SERIALIZATION_FAILURE,
    SqlState::T_R_DEADLOCK_DETECTED,
    SqlState::ADMIN_SHUTDOWN,
    SqlState::CRASH_SHUTDOWN,
    SqlState::CANNOT_CONNECT_NOW,
    SqlState::TOO_MANY_CONNECTIONS,
    SqlState::IDLE_SESSION_TIMEOUT,
    SqlState::IDLE_IN_TRANSACTION_SESSION_TIMEOUT,
];

pub(super) fn wrong_address(why: String) -> DbError {
    DbError::Setup { why, hint: "write it as postgres://USER@HOST/DATABASE" }
}

/// Sorts the errors by what can be done about them.
pub(super) fn failure(error: &Error) -> DbError {
    if let Some(error) = trust::tls_error(error) {
        return DbError::Setup { why: trust::explain(error), hint: CERTIFICATE_HINT };
    }
    let why = error.as_db_error().map_or_else(|| explain(error), |error| error.message().to_owned());
    let no_database_hint = "check its name, or create it: createdb --owner USER DATABASE";
    // The library tells the kinds of its own errors only by their texts, and PgBouncer has one state for all of its.
    let says = |words: &str| why.contains(words);
    let is_of_pooler = |state: &SqlState| *state == SqlState::PROTOCOL_VIOLATION;
    let hint = match error.code() {
        Some(&SqlState::DISK_FULL) => return DbError::Full,
        Some(state) if TEMPORARY.contains(state) => return DbError::Away(why),
        None if is_lost(error) => return DbError::Away(why),
        Some(&SqlState::INVALID_PASSWORD) => PASSWORD_HINT,
        Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION) => {
            "check the user and sslmode; the server's pg_hba.conf says who may connect, and how"
        }
        Some(&SqlState::INVALID_CATALOG_NAME) => no_database_hint,
        Some(&SqlState::INSUFFICIENT_PRIVILEGE | &SqlState::INVALID_SCHEMA_NAME) => {
            "the user must be allowed to create tables: ALTER DATABASE … OWNER TO …, or GRANT CREATE ON SCHEMA public TO …"
        }
        Some(&SqlState::READ_ONLY_SQL_TRANSACTION) => "name the server that takes writes, not a replica",
        Some(state) if is_of_pooler(state) && says("authentication failed") => PASSWORD_HINT,
        Some(state) if is_of_pooler(state) && says("no such database") => no_database_hint,
        Some(state) if is_of_pooler(state) && says("SSL required") => "add ?sslmode=require to the address",
        // The class of errors of the connection.
        Some(state) if state.code().starts_with("08") => return DbError::Away(why),
        None if says("password missing") => PASSWORD_HINT,
        None if says("does not support TLS") => {
            "turn on ssl at the server, or connect in the clear: ?sslmode=disable"
        }
        None if says("invalid configuration") || says("authentication error") => {
            "check the address and the PG… variables"
        }
        _ => return DbError::Failed(why),
    };
    DbError::Setup { why, hint }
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
