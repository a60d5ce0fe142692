//! What the queue needs of a database: transactions in one dialect of SQL, one clock, and a way to wake other programs.
//!
//! The dialect is what SQLite and PostgreSQL have in common. Four words stand for what the two spell differently:
//!
//! | written | SQLite | PostgreSQL |
//! |---|---|---|
//! | `now_ms()` | a function that asks the clock given to [`Sqlite`] | a function of the schema, the server's clock |
//! | `/*for update*/` | nothing: one transaction writes at a time | `FOR UPDATE` |
//! | `/*skip locked*/` | nothing | `FOR UPDATE SKIP LOCKED` |
//! | `BYTES` in a schema | `BLOB` | `BYTEA` |

mod postgres;
mod sqlite;

use std::sync::Arc;

pub use postgres::Postgres;
pub use sqlite::Sqlite;

/// Topic of a wake-up for everybody, because some wake-ups may have been missed.
pub(crate) const ALL_TOPICS: &str = "";

/// A clock, in milliseconds since 1970.
pub type Clock = Arc<dyn Fn() -> i64 + Send + Sync>;

/// Called with the topic of each [`Db::wake`], and sometimes with `ALL_TOPICS`. Whoever waits for that topic must
/// then look for work. It runs on a thread of the database, so it must return at once.
pub type Bell = Arc<dyn Fn(&str) + Send + Sync>;

/// A value on its way to or from a database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// Nothing.
    Null,
    /// A number.
    Int(i64),
    /// A text.
    Text(String),
    /// Bytes.
    Bytes(Vec<u8>),
}

/// One row of an answer: its values in the order of the query's columns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row(pub Vec<Value>);

/// Why a transaction failed.
#[derive(Debug, thiserror::Error)]
pub enum DbError {
    /// The disk is full; nothing of the transaction is stored.
    #[error("the disk of the database is full")]
    Full,
    /// The database cannot be reached, or another program has it locked. The transaction may or may not have been
    /// stored.
    #[error("the database does not answer: {0}")]
    Away(String),
    /// The address, the password, a certificate or a right is wrong. Somebody must change that before another try.
    #[error("the database cannot be used: {why}")]
    Setup {
        /// What is wrong.
        why: String,
        /// What to do about it.
        hint: &'static str,
    },
    /// Anything else: a mistake in the SQL, a damaged file.
    #[error("the database failed: {0}")]
    Failed(String),
}

/// One transaction.
pub trait Sql {
    /// Runs a statement with `$1`, `$2`, … and returns its rows.
    fn query(&mut self, sql: &str, values: &[Value]) -> Result<Vec<Row>, DbError>;

    /// Runs a statement and returns how many rows it changed.
    fn execute(&mut self, sql: &str, values: &[Value]) -> Result<u64, DbError>;

    /// Waits until all other transactions that called this have ended, and makes later ones wait for this transaction.
    fn lock_exclusively(&mut self) -> Result<(), DbError>;
}

/// A database. All calls block: an async program makes them on a thread for blocking work.
pub trait Db: Send + Sync {
    /// Runs `work` in a transaction. It is committed if `work` returns `true`, else rolled back.
    ///
    /// If the connection is lost, or the server breaks the transaction off, this tries again for some seconds. `work` may
    /// then run a second time although the first run was committed, so running it twice must have the same effect as
    /// running it once.
    fn transact(&self, work: &mut dyn FnMut(&mut dyn Sql) -> bool) -> Result<(), DbError>;

    /// Calls the [`Bell`] of every program that uses this database. A call can get lost, so programs must also look for
    /// work once a second. Call this after the transaction, not in it: PostgreSQL lets only one transaction at a time
    /// commit if they have wake-ups in them.
    fn wake(&self, topic: &str);
}

impl dyn Db + '_ {
    /// Runs `work` in a transaction. It is committed if `work` returns `Ok`, else rolled back. As [`Db::transact`]
    /// says, `work` may run twice.
    pub fn run<T, E: From<DbError>>(
        &self,
        mut work: impl FnMut(&mut dyn Sql) -> Result<T, E>,
    ) -> Result<T, E> {
        let mut last_result = None;
        self.transact(&mut |sql| {
            let result = work(sql);
            let should_commit = result.is_ok();
            last_result = Some(result);
            should_commit
        })?;
        last_result.unwrap_or_else(|| Err(DbError::Failed("the transaction was not run".into()).into()))
    }

    /// Brings a group of tables up to date. `name` names the group. `migrations` are all its migrations so far, oldest
    /// first, each of one or more SQL statements. Tables of a newer release of the program are an error.
    pub fn migrate(&self, name: &str, migrations: &[&str]) -> Result<(), DbError> {
        self.run(|sql| {
            sql.lock_exclusively()?;
            // The table `steps` has the number of migrations that each group went through.
            sql.execute(
                "CREATE TABLE IF NOT EXISTS steps (name TEXT PRIMARY KEY, taken BIGINT NOT NULL)",
                &[],
            )?;
            sql.execute("INSERT INTO steps VALUES ($1, 0) ON CONFLICT DO NOTHING", &[name.into()])?;
            let rows = sql.query("SELECT taken FROM steps WHERE name = $1", &[name.into()])?;
            let finished = rows.first().map_or(Ok(0), |row| row.int(0))?;
            let Some(missing) = migrations.get(finished as usize..) else {
                return Err(DbError::Failed(format!(
                    "its tables are of a newer version ({name} {finished}, this program knows {})",
                    migrations.len()
                )));
            };
            for statement in missing.iter().flat_map(|migration| migration.split(';')) {
                if !statement.trim().is_empty() {
                    sql.execute(statement, &[])?;
                }
            }
            let count = Value::Int(migrations.len() as i64);
            sql.execute("UPDATE steps SET taken = $2 WHERE name = $1", &[name.into(), count]).map(drop)
        })
    }
}

impl Row {
    /// The number in a column.
    pub fn int(&self, column: usize) -> Result<i64, DbError> {
        match self.0.get(column) {
            Some(Value::Int(it)) => Ok(*it),
            other => Err(wrong_type(column, "a number", other)),
        }
    }

    /// The text in a column. NULL is an empty text.
    pub fn text(&self, column: usize) -> Result<String, DbError> {
        match self.0.get(column) {
            Some(Value::Text(it)) => Ok(it.clone()),
            Some(Value::Null) => Ok(String::new()),
            other => Err(wrong_type(column, "a text", other)),
        }
    }

    /// The bytes in a column.
    pub fn bytes(&self, column: usize) -> Result<&[u8], DbError> {
        match self.0.get(column) {
            Some(Value::Bytes(it)) => Ok(it),
            other => Err(wrong_type(column, "bytes", other)),
        }
    }
}

fn wrong_type(column: usize, wanted: &str, found: Option<&Value>) -> DbError {
    let found = match found {
        None => "no such column",
        Some(Value::Null) => "nothing",
        Some(Value::Int(_)) => "a number",
        Some(Value::Text(_)) => "a text",
        Some(Value::Bytes(_)) => "bytes",
    };
    DbError::Failed(format!("column {column} has {found}, not {wanted}"))
}

impl From<i64> for Value {
    fn from(it: i64) -> Value {
        Value::Int(it)
    }
}

impl From<&str> for Value {
    fn from(it: &str) -> Value {
        Value::Text(it.to_owned())
    }
}

impl From<&String> for Value {
    fn from(it: &String) -> Value {
        Value::Text(it.clone())
    }
}

impl From<&[u8]> for Value {
    fn from(it: &[u8]) -> Value {
        Value::Bytes(it.to_vec())
    }
}
