//! Runs the statements of one transaction on PostgreSQL. It translates the queue's SQL, which SQLite runs too, into
//! PostgreSQL's dialect, prepares each statement once per connection, and converts values in both directions.

use std::collections::HashMap;

use postgres::types::private::BytesMut;
use postgres::types::{IsNull, ToSql, Type, to_sql_checked};
use postgres::{Client, Error, Statement};

use super::errors::failure;
use crate::db::{DbError, Row, Sql, Value};

/// Key of the advisory lock that [`Sql::lock_exclusively`] takes: "calotype" in ASCII. Any number will do that no other
/// program on this database uses.
const EXCLUSIVE_LOCK_KEY: i64 = 0x6361_6c6f_7479_7065;

pub(super) struct Connection {
    pub client: Client,
    /// Prepared statements, by their SQL as the queue writes it. `None` if the session is shared, and so keeps none.
    statements: Option<HashMap<String, Statement>>,
}

impl Connection {
    pub(crate) fn new(client: Client, is_session_shared: bool) -> Connection {
        Connection { client, statements: (!is_session_shared).then(HashMap::new) }
    }

    /// The prepared statement for this SQL, if the session keeps any. At its first use it is sent to the server.
    fn prepare(&mut self, sql: &str) -> Result<Option<Statement>, Error> {
        let Some(statements) = &mut self.statements else { return Ok(None) };
        if !statements.contains_key(sql) {
            statements.insert(sql.to_owned(), self.client.prepare(&translate(sql))?);
        }
        Ok(statements.get(sql).cloned())
    }
}

fn translate(sql: &str) -> String {
    sql.replace("/*for update*/", "FOR UPDATE")
        .replace("/*skip locked*/", "FOR UPDATE SKIP LOCKED")
        .replace("BYTES", "BYTEA")
}

type Parameter<'a> = &'a (dyn ToSql + Sync);

fn parameters(values: &[Value]) -> Vec<Parameter<'_>> {
    values.iter().map(|value| value as Parameter<'_>).collect()
}

/// For a statement that is not prepared, the server must be told the types.
fn typed_parameters(values: &[Value]) -> Vec<(Parameter<'_>, Type)> {
    let type_of = |value: &Value| match value {
        Value::Null => Type::UNKNOWN,
        Value::Int(_) => Type::INT8,
        Value::Text(_) => Type::TEXT,
        Value::Bytes(_) => Type::BYTEA,
    };
    values.iter().map(|value| (value as Parameter<'_>, type_of(value))).collect()
}

pub(super) struct Transaction<'a> {
    pub connection: &'a mut Connection,
    /// Why the transaction must be tried again, if it must: the connection was lost, or the server broke the transaction
    /// off, for example because of a deadlock.
    pub retry_reason: Option<String>,
}

impl Transaction<'_> {
    /// Prepares a statement and hands it to `run`. Notes if its error calls for another try of the transaction.
    fn run<T>(
        &mut self,
        sql: &str,
        run: impl FnOnce(&mut Client, Option<Statement>) -> Result<T, Error>,
    ) -> Result<T, DbError> {
        let prepared = self.connection.prepare(sql);
        let result = prepared.and_then(|statement| run(&mut self.connection.client, statement));
        let result = result.map_err(|error| failure(&error));
        if let Err(DbError::Away(why)) = &result {
            self.retry_reason = Some(why.clone());
        }
        result
    }
}

impl Sql for Transaction<'_> {
    fn query(&mut self, sql: &str, values: &[Value]) -> Result<Vec<Row>, DbError> {
        let rows = self.run(sql, |client, statement| match statement {
            Some(statement) => client.query(&statement, &parameters(values)),
            None => client.query_typed(&translate(sql), &typed_parameters(values)),
        })?;
        rows.iter().map(convert_row).collect()
    }

    fn execute(&mut self, sql: &str, values: &[Value]) -> Result<u64, DbError> {
        self.run(sql, |client, statement| match statement {
            Some(statement) => client.execute(&statement, &parameters(values)),
            None => client.execute_typed(&translate(sql), &typed_parameters(values)),
        })
    }

    fn lock_exclusively(&mut self) -> Result<(), DbError> {
        self.query("SELECT 1 FROM pg_advisory_xact_lock($1)", &[EXCLUSIVE_LOCK_KEY.into()]).map(drop)
    }
}

fn convert_row(row: &postgres::Row) -> Result<Row, DbError> {
    let convert_column = |column: usize| {
        let value = match *row.columns()[column].type_() {
            Type::INT8 => row.try_get::<_, Option<i64>>(column)?.map(Value::Int),
            Type::INT4 => row.try_get::<_, Option<i32>>(column)?.map(|it| Value::Int(it.into())),
            Type::BYTEA => row.try_get::<_, Option<Vec<u8>>>(column)?.map(Value::Bytes),
            _ => row.try_get::<_, Option<String>>(column)?.map(Value::Text),
        };
        Ok(value.unwrap_or(Value::Null))
    };
    let values: Result<_, Error> = (0..row.len()).map(convert_column).collect();
    values.map(Row).map_err(|error| failure(&error))
}

impl ToSql for Value {
    fn to_sql(
        &self,
        wanted: &Type,
        out: &mut BytesMut,
    ) -> Result<IsNull, Box<dyn std::error::Error + Sync + Send>> {
        match (self, wanted) {
            (Value::Null, _) => Ok(IsNull::Yes),
            (Value::Int(it), &Type::INT8) => it.to_sql(wanted, out),
            (Value::Int(it), &Type::INT4) => i32::try_from(*it)?.to_sql(wanted, out),
            // PostgreSQL has no NUL in its texts, and would refuse the whole statement.
            (Value::Text(it), &Type::TEXT) if it.contains('\0') => {
                it.replace('\0', "\u{fffd}").to_sql(wanted, out)
            }
            (Value::Text(it), &Type::TEXT) => it.to_sql(wanted, out),
            (Value::Bytes(it), &Type::BYTEA) => it.to_sql(wanted, out),
            // The server would misread the bytes of a value of another type.
            _ => Err(format!("{self:?} is no {wanted}").into()),
        }
    }

    fn accepts(_: &Type) -> bool {
        true
    }

    to_sql_checked!();
}
