//! A queue of work for many machines, in a database.
//!
//! [`queue`] has the rules: which worker gets which job, for how long, and whose result counts. They are functions that
//! take an open transaction, so that their caller can store the effects of a result in the same transaction. [`copies`]
//! adds a second worker where one is slow. [`db`] is the small interface to a database that they need. SQLite and
//! PostgreSQL both implement it, and both run the same SQL.

#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod copies;
pub mod db;
pub mod queue;

pub use db::{Db, DbError, Postgres, Row, Sql, Sqlite, Value};
