//! The files that were named when a workload was created, and that the service has not got. The row of such a file goes when the
//! picture is recorded. So each file is either an uploaded picture or in this table, however its sender has ended.

use jobs::{Sql, Value};
use messages::Code;
use serde::Serialize;

use super::work::{Upload, add_image};
use super::workloads::stored_workload;
use crate::error::{self, Result};

#[derive(Serialize)]
pub(crate) struct MissingFile {
    /// Its place among the names of its workload, from 0.
    number: i64,
    name: String,
    /// Why the service has refused it, if it has.
    error: Option<String>,
}

pub(super) fn add_missing_files(sql: &mut dyn Sql, workload: &str, names: &[String]) -> Result<()> {
    let insert = "INSERT INTO missing_file (workload, number, name) VALUES ($1, $2, $3)";
    for (number, name) in (0..).zip(names) {
        sql.execute(insert, &[workload.into(), Value::Int(number), name.into()])?;
    }
    Ok(())
}

/// Those that were refused come first.
pub(crate) fn list_missing_files(
    sql: &mut dyn Sql,
    account: &str,
    workload: &str,
) -> Result<Vec<MissingFile>> {
    // This fails unless the workload is the account's.
    stored_workload(sql, account, workload)?;
    let select =
        "SELECT number, name, error FROM missing_file WHERE workload = $1 ORDER BY error IS NULL, number";

    let mut files = Vec::new();
    for row in sql.query(select, &[workload.into()])? {
        let error = Some(row.text(2)?).filter(|text| !text.is_empty());
        files.push(MissingFile { number: row.int(0)?, name: row.text(1)?, error });
    }
    Ok(files)
}

/// The name of a missing file in one of the account's workloads.
pub(crate) fn missing_name(sql: &mut dyn Sql, account: &str, workload: &str, number: i64) -> Result<String> {
    stored_workload(sql, account, workload)?;
    let select = "SELECT name FROM missing_file WHERE workload = $1 AND number = $2";
    let rows = sql.query(select, &[workload.into(), number.into()])?;

    let row = rows.first().ok_or_else(|| {
        let message = format!("this workload misses no file {number}");
        error::new(Code::NotFound, message, "GET /workloads/ID/missing lists those that it misses")
    })?;
    Ok(row.text(0)?)
}

/// Records an upload as the file with this number, unless that has arrived meanwhile.
pub(crate) fn record_arrival(sql: &mut dyn Sql, upload: &Upload, number: i64) -> Result<()> {
    let delete = "DELETE FROM missing_file WHERE workload = $1 AND number = $2";
    let was_missing = sql.execute(delete, &[Value::from(&upload.workload), number.into()])? == 1;
    if was_missing { add_image(sql, upload) } else { Ok(()) }
}

pub(crate) fn record_refusal(sql: &mut dyn Sql, workload: &str, number: i64, why: &str) -> Result<()> {
    let update = "UPDATE missing_file SET error = $3 WHERE workload = $1 AND number = $2";
    Ok(sql.execute(update, &[workload.into(), number.into(), why.into()]).map(drop)?)
}
