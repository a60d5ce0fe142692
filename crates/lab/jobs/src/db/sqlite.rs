//! The job queue's database in an SQLite file, for one machine. There is one connection, so transactions run one after the
//! other. The queue's SQL also runs on PostgreSQL; `mod.rs` lists the few words that differ. A wake-up (news such as a new
//! job) needs to reach only this process, so it is a plain call of the [`Bell`].

use std::path::Path;
use std::time::Duration;

use parking_lot::Mutex;
use rusqlite::functions::FunctionFlags;
use rusqlite::types::{Assign, ValueRef};
use rusqlite::{Connection, OpenFlags, Statement, ToSql, TransactionBehavior};
use store::Trouble;

use super::{Bell, Clock, Db, DbError, Row, Sql, Value};

/// How long another program may keep the file locked, for example for a backup, before a call fails.
const LOCK_TIMEOUT: Duration = Duration::from_secs(10);

/// A database in a file, for one program at a time.
pub struct Sqlite {
    connection: Mutex<Connection>,
    bell: Bell,
}

impl Sqlite {
    /// Opens the file, or creates it. A commit returns when its data is on the disk (`synchronous = FULL`).
    pub fn open(path: &Path, clock: Clock, bell: Bell) -> Result<Sqlite, DbError> {
        let connection = store::open_database(path, OpenFlags::default()).map_err(open_failure)?;
        Self::configure(&connection, clock).map_err(open_failure)?;
        Ok(Sqlite { connection: Mutex::new(connection), bell })
    }

    fn configure(connection: &Connection, clock: Clock) -> rusqlite::Result<()> {
        connection.busy_timeout(LOCK_TIMEOUT)?;
        connection.pragma_update(None, "journal_mode", "WAL")?;
        connection.pragma_update(None, "synchronous", "FULL")?;
        connection.set_prepared_statement_cache_capacity(64);
        connection.create_scalar_function("now_ms", 0, FunctionFlags::SQLITE_UTF8, move |_| Ok(clock()))
    }
}

impl Db for Sqlite {
    fn transact(&self, work: &mut dyn FnMut(&mut dyn Sql) -> bool) -> Result<(), DbError> {
        // If earlier `work` has panicked, that has dropped its transaction and so rolled it back.
        let connection = self.connection.lock();
        let transaction = rusqlite::Transaction::new_unchecked(&connection, TransactionBehavior::Immediate)
            .map_err(|error| failure(&connection, &error))?;
        let should_commit = work(&mut Transaction(&transaction));
        if !should_commit {
            // Dropping the transaction rolls it back.
            return Ok(());
        }
        let committed = transaction.execute_batch("COMMIT");
        committed.map_err(|error| failure(&transaction, &error))
    }

    fn wake(&self, topic: &str) {
        (self.bell)(topic);
    }
}

struct Transaction<'a>(&'a Connection);

impl Transaction<'_> {
    /// Prepares a statement, binds `values` to `$1`, `$2`, …, and hands it to `run`.
    fn run<T>(
        &self,
        sql: &str,
        values: &[Value],
        run: impl FnOnce(&mut Statement<'_>) -> rusqlite::Result<T>,
    ) -> Result<T, DbError> {
        let prepare_and_run = || {
            let mut statement = self.0.prepare_cached(&sql.replace("BYTES", "BLOB"))?;
            for (number, value) in values.iter().enumerate() {
                // Parameters are bound by name, because SQLite numbers `$2` by its first place in the text, not by its
                // digit.
                if let Some(index) = statement.parameter_index(&format!("${}", number + 1))? {
                    statement.raw_bind_parameter(index, value)?;
                }
            }
            run(&mut statement)
        };
        prepare_and_run().map_err(|error| failure(self.0, &error))
    }
}

impl Sql for Transaction<'_> {
    fn query(&mut self, sql: &str, values: &[Value]) -> Result<Vec<Row>, DbError> {
        self.run(sql, values, |statement| {
            let columns = statement.column_count();
            let mut found = Vec::new();
            let mut rows = statement.raw_query();
            while let Some(row) = rows.next()? {
                let values = (0..columns).map(|column| row.get_ref(column).map(convert_value));
                found.push(Row(values.collect::<rusqlite::Result<_>>()?));
            }
            Ok(found)
        })
    }

    fn execute(&mut self, sql: &str, values: &[Value]) -> Result<u64, DbError> {
        self.run(sql, values, |statement| statement.raw_execute()).map(|count| count as u64)
    }

    fn lock_exclusively(&mut self) -> Result<(), DbError> {
        // `BEGIN IMMEDIATE` has already waited for all other writers.
        Ok(())
    }
}

fn convert_value(it: ValueRef<'_>) -> Value {
    match it {
        ValueRef::Null => Value::Null,
        ValueRef::Integer(it) => Value::Int(it),
        // All numbers of the queue are whole.
        ValueRef::Real(it) => Value::Int(it as i64),
        ValueRef::Text(it) => Value::Text(String::from_utf8_lossy(it).into_owned()),
        ValueRef::Blob(it) => Value::Bytes(it.to_vec()),
    }
}

impl ToSql for Value {
    fn to_sql(&self, parameter: Assign<'_>) -> rusqlite::Result<()> {
        let value = match self {
            Value::Null => ValueRef::Null,
            Value::Int(it) => ValueRef::Integer(*it),
            Value::Text(it) => ValueRef::Text(it.as_bytes()),
            Value::Bytes(it) => ValueRef::Blob(it),
        };
        value.to_sql(parameter)
    }
}

fn open_failure(error: rusqlite::Error) -> DbError {
    DbError::Failed(error.to_string())
}

fn failure(connection: &Connection, error: &rusqlite::Error) -> DbError {
    match Trouble::of(connection, error) {
        Trouble::NoRoom => DbError::Full,
        Trouble::Busy => DbError::Away("another program holds it".into()),
        Trouble::Other => DbError::Failed(error.to_string()),
    }
}
