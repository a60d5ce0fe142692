//! Checks the whole database for damage, for the command `fsck`: first the checksum (`chk`) of every edit of an album
//! (*op*), then that of every small value, then SQLite's own structures. It only reports; `Db::rebuild` repairs.

use rusqlite::Connection;

use crate::Hash;
use crate::db::checksum::{op_is_good, value_chk};
use crate::db::rows::from_sql;
use crate::db::{BadOp, BadValue, Db, ReadError, VerifyReport};

/// Most lines of `PRAGMA integrity_check` that a report keeps.
const PROBLEMS_MAX: usize = 100;

impl Db {
    /// Checks every row and the structure of the file. This reads all of it, which takes minutes for gigabytes.
    pub fn verify(&self) -> Result<VerifyReport, ReadError> {
        self.reader.with_connection(verify_all)
    }
}

pub(in crate::db) fn verify_all(db: &Connection) -> rusqlite::Result<VerifyReport> {
    let mut report = VerifyReport::default();
    // If the structure of the file is damaged, a scan ends early. `integrity_check` then says where the damage is.
    if let Err(e) = verify_ops(db, &mut report) {
        report.problems.push(format!("ops: {e}"));
    }
    if let Err(e) = verify_values(db, &mut report) {
        report.problems.push(format!("values: {e}"));
    }
    let mut check = db.prepare(&format!("PRAGMA integrity_check({PROBLEMS_MAX})"))?;
    for line in check.query_map([], |row| row.get::<_, String>(0))? {
        report.problems.extend(Some(line?).filter(|line| line != "ok"));
    }
    report.problems.truncate(PROBLEMS_MAX);
    Ok(report)
}

fn verify_ops(db: &Connection, report: &mut VerifyReport) -> rusqlite::Result<()> {
    let mut all =
        db.prepare("SELECT n, hash, bytes, chk, album FROM ops LEFT JOIN albums USING (a) ORDER BY n")?;
    let mut rows = all.query([])?;
    while let Some(row) = rows.next()? {
        report.ops += 1;
        let (hash, album) = (row.get::<_, Hash>(1).ok(), row.get::<_, Hash>(4).ok());
        let bytes_column = 2;
        let is_good =
            album.zip(hash).is_some_and(|(album, hash)| op_is_good(&album, &hash, row, bytes_column));
        if !is_good {
            report.bad_ops.push(BadOp { n: from_sql(row.get(0)?), album, hash });
        }
    }
    Ok(())
}

fn verify_values(db: &Connection, report: &mut VerifyReport) -> rusqlite::Result<()> {
    let mut all = db.prepare("SELECT space, key, value, chk FROM kv")?;
    let mut rows = all.query([])?;
    while let Some(row) = rows.next()? {
        report.values += 1;
        let space = String::from_utf8_lossy(row.get_ref(0)?.as_bytes()?);
        let key = row.get_ref(1)?.as_bytes()?;
        if value_chk(&space, key, row.get_ref(2)?.as_bytes()?) != *row.get_ref(3)?.as_bytes()? {
            report.bad_values.push(BadValue { space: space.into(), key: key.into() });
        }
    }
    Ok(())
}
