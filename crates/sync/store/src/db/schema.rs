//! The tables of the database, and how those of an older release are brought up to date (a *migration*). The *schema*
//! version of a file is the number of migrations that it has gone through.
//!
//! `connect.rs` uses this when it opens the file: it reads the [`FileMarks`], checks them, and calls [`migrate`].

use std::path::Path;

use rusqlite::{Connection, TransactionBehavior};

use crate::db::OpenError;

/// `PRAGMA application_id` of calotype's databases: "clty".
const APPLICATION_ID: i32 = 0x636c_7479;

/// Makes the index `ops_by_hash`, as it is in the newest schema. The repair of a damaged row drops that index and makes it again.
pub(super) const OPS_BY_HASH: &str = "CREATE UNIQUE INDEX ops_by_hash ON ops(a, hash)";

/// The migrations. The one at index `i` leads from schema `i` to `i + 1`. They are never changed, only appended.
///
/// `albums` gives each album's id a short number, `a`. `ops` has the albums' edits, numbered by `n` in the order of arrival.
/// `kv` has small values; a `space` is a kind of value. `chk` is a checksum of the row.
const MIGRATIONS: [&str; 2] = [TABLES, NO_WAY_BACK];

/// Schema 1.
const TABLES: &str = "
    CREATE TABLE albums(
        a     INTEGER PRIMARY KEY AUTOINCREMENT,
        album BLOB NOT NULL UNIQUE
    ) STRICT;
    CREATE TABLE ops(
        n     INTEGER PRIMARY KEY AUTOINCREMENT,
        a     INTEGER NOT NULL REFERENCES albums(a),
        hash  BLOB NOT NULL,
        bytes BLOB NOT NULL,
        chk   BLOB NOT NULL
    ) STRICT;
    CREATE INDEX ops_in_order ON ops(a);
    CREATE UNIQUE INDEX ops_by_hash ON ops(a, hash);
    CREATE TABLE kv(
        space TEXT NOT NULL,
        key   BLOB NOT NULL,
        value BLOB NOT NULL,
        chk   BLOB NOT NULL,
        PRIMARY KEY (space, key)
    ) STRICT, WITHOUT ROWID;
";
/// Schema 2 has the same tables. Its number keeps the programs before 0.2.0 out, which would misread what is stored in them. The node
/// converts the values that those have left (`node::loading::migration`).
const NO_WAY_BACK: &str = "";

/// The schema version that this program writes.
pub(super) const NEWEST_SCHEMA: u32 = MIGRATIONS.len() as u32;

/// What a file says about its origin.
pub(super) struct FileMarks {
    application_id: i32,
    schema: u32,
    /// Number of tables and indices.
    object_count: u32,
}

impl FileMarks {
    pub(crate) fn read(db: &Connection) -> rusqlite::Result<FileMarks> {
        Ok(FileMarks {
            application_id: db.pragma_query_value(None, "application_id", |row| row.get(0))?,
            schema: db.pragma_query_value(None, "user_version", |row| row.get(0))?,
            object_count: db.query_row("SELECT count(*) FROM sqlite_schema", [], |row| row.get(0))?,
        })
    }

    /// Returns the schema version of the file. Refuses another program's file, and one of a newer calotype. `created` says
    /// that the file was missing or empty until now.
    pub(crate) fn check(&self, path: &Path, created: bool) -> Result<u32, OpenError> {
        let known = NEWEST_SCHEMA;
        // A process that was killed before its first migration leaves an empty database.
        let is_blank = self.application_id == 0 && self.schema == 0 && self.object_count == 0;
        if !created && !is_blank && self.application_id != APPLICATION_ID {
            Err(OpenError::NotOurs { path: path.into() })
        } else if self.schema > known {
            Err(OpenError::Newer { path: path.into(), found: self.schema, known })
        } else {
            Ok(self.schema)
        }
    }
}

/// Runs the missing migrations in one transaction, so that a crash leaves the old schema or the new one.
pub(super) fn migrate(db: &mut Connection, from: u32) -> rusqlite::Result<()> {
    let missing = &MIGRATIONS[from as usize..];
    if missing.is_empty() {
        return Ok(());
    }
    let change = db.transaction_with_behavior(TransactionBehavior::Immediate)?;
    for migration in missing {
        change.execute_batch(migration)?;
    }
    change.pragma_update(None, "application_id", APPLICATION_ID)?;
    change.pragma_update(None, "user_version", NEWEST_SCHEMA)?;
    change.commit()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::Home;

    #[test]
    fn a_database_of_schema_1_gets_schema_2_and_keeps_its_values() {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::open(&dir.path().join("h"), Duration::ZERO).unwrap();
        let old = Connection::open(home.database()).unwrap();
        old.execute_batch(TABLES).unwrap();
        old.pragma_update(None, "application_id", APPLICATION_ID).unwrap();
        old.pragma_update(None, "user_version", 1).unwrap();
        let checksum = crate::db::checksum::value_chk("node", b"key", b"value");
        old.execute("INSERT INTO kv VALUES ('node', ?1, ?2, ?3)", (b"key", b"value", checksum)).unwrap();
        drop(old);

        for schema_before in [1, 2] {
            let (db, recovered) = crate::Db::open(&home).unwrap();
            assert_eq!(recovered.schema, schema_before);
            assert_eq!(db.get("node", b"key").unwrap().unwrap(), b"value");
        }
    }

    #[test]
    fn a_migration_that_fails_halfway_leaves_the_old_schema() {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::open(&dir.path().join("h"), Duration::ZERO).unwrap();
        let mut db = Connection::open(home.database()).unwrap();
        // The migration's last table is there already, so its last statement fails.
        db.execute_batch("CREATE TABLE kv(x)").unwrap();
        assert!(migrate(&mut db, 0).is_err());
        let tables: Vec<String> = db
            .prepare("SELECT name FROM sqlite_schema WHERE type = 'table'")
            .unwrap()
            .query_map([], |r| r.get(0))
            .unwrap()
            .map(Result::unwrap)
            .collect();
        assert_eq!(tables, ["kv"]);
        assert_eq!(db.pragma_query_value(None, "user_version", |r| r.get::<_, u32>(0)).unwrap(), 0);
    }
}
