//! Makes a new database from a damaged one, for the command `fsck`. SQLite can get lost at any damaged page, so nothing is
//! mended in place:
//!
//! 1. The database and its write-ahead *log* are copied into `tmp/`.
//! 2. All rows whose checksums still match are read from the copy (`salvage.rs`): the edits of albums (*ops*) and small
//!    values.
//! 3. They are written into a new database in `tmp/`, after the ops that the caller has from elsewhere.
//! 4. The old files are kept in `bad/`, and the new database takes their place.
//!
//! `tmp/` and `bad/` are in the user's data folder, the *home*.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::Path;

use rusqlite::Connection;

use crate::Home;
use crate::db::salvage::{SalvagedOp, SalvagedRows, salvage_rows};
use crate::db::sqlite::PAGE_BYTES;
use crate::db::{BadValue, Db, OpenError, Rebuilt, Trouble, Write, connect, rows};
use crate::files::{self, remove_if_there, sync_dir};

/// The bytes of the first page that say how many pages the file has.
const PAGE_COUNT_BYTES: std::ops::Range<usize> = 28..32;

impl Db {
    /// Makes a new database for a home from what is still good of the old one. For when [`Db::verify`] found
    /// something, or when the database cannot even be opened. The old file goes to `bad/`. This needs as much space
    /// again, and nobody may have the database open. After an error the old file stays in its place.
    ///
    /// `spare_ops` are good ops from another source. They are stored first and in their order, because an album is read in
    /// the order of its rows. Also returns how many of them the old database could not give.
    pub fn rebuild(home: &Home, spare_ops: &[Write]) -> Result<(Rebuilt, u64), OpenError> {
        let path = home.database();
        let open_error = |source: io::Error| match files::is_full(&source) {
            true => OpenError::DiskFull { path: path.clone() },
            false => OpenError::Io { path: path.clone(), source },
        };
        let (copy, new) = (home.tmp().join("damaged.db"), home.tmp().join("new.db"));
        for left_by_earlier_rebuild in [&copy, &new] {
            delete_database(left_by_earlier_rebuild).map_err(open_error)?;
        }
        let salvaged = salvage(&path, &copy, &new).map_err(open_error)?;
        delete_database(&copy).map_err(open_error)?;
        delete_database(&new).map_err(open_error)?;
        write_new_database(&new, spare_ops, &salvaged).map_err(|(trouble, source)| match trouble {
            Trouble::NoRoom => OpenError::DiskFull { path: path.clone() },
            _ => OpenError::Sqlite { path: path.clone(), source },
        })?;
        set_aside(home, &path).map_err(open_error)?;
        // If the process ends here, the log is gone and the old file is not. But copies of both are in `bad/`.
        platform::disk::rename(&new, &path).and_then(|()| sync_dir(home.path())).map_err(open_error)?;

        let added_count = count_added(spare_ops, &salvaged);
        let lost_values = salvaged.lost_values.into_iter();
        let rebuilt = Rebuilt {
            ops: salvaged.ops.len() as u64,
            lost_ops: salvaged.lost_ops.len() as u64,
            values: salvaged.values.len() as u64,
            lost_values: lost_values.map(|(space, key)| BadValue { space, key }).collect(),
        };
        Ok((rebuilt, added_count))
    }
}

/// How many different ops are among the spare ones, and not among those that were salvaged.
fn count_added(spare_ops: &[Write], salvaged: &SalvagedRows) -> u64 {
    let mut added = BTreeSet::new();
    for write in spare_ops {
        if let Write::Op { album, hash, .. } = write {
            added.insert((album, hash));
        }
    }

    for op in salvaged.ops.values() {
        added.remove(&(&op.album, &op.hash));
    }
    added.len() as u64
}

/// Copies the database at `path` and its log to `copy`, and reads all that is good there. `scratch` is a path at which it
/// may make a temporary database.
fn salvage(path: &Path, copy: &Path, scratch: &Path) -> io::Result<SalvagedRows> {
    copy_with_log(path, copy)?;
    let salvaged = match connect::open_damaged(copy) {
        Ok(db) => {
            refuse_no_room(&db)?;
            salvage_rows(&db)
        }
        Err(_) => SalvagedRows::default(),
    };
    let has_good_rows = !(salvaged.ops.is_empty() && salvaged.values.is_empty());
    if has_good_rows || fs::metadata(copy)?.len() <= PAGE_BYTES as u64 {
        return Ok(salvaged);
    }
    // Nothing could be read, so the first page may be damaged, from which SQLite finds all tables. The second try uses a
    // fresh copy, without the log and with a good first page.
    delete_database(copy)?;
    copy_with_log(path, copy)?;
    let _ = remove_if_there(&copy.with_extension("db-wal"));
    replace_first_page(copy, scratch)?;
    Ok(connect::open_damaged(copy).map_or(salvaged, |db| salvage_rows(&db)))
}

/// Gives a database the first page of a new one, which is made at `new`. The first page is the same in every home,
/// except for the length of the file.
fn replace_first_page(path: &Path, new: &Path) -> io::Result<()> {
    drop(connect::create(new).map_err(|(trouble, e)| match trouble {
        Trouble::NoRoom => io::ErrorKind::StorageFull.into(),
        _ => io::Error::other(e),
    })?);
    let mut first_page = vec![0; PAGE_BYTES];
    File::open(new)?.read_exact(&mut first_page)?;
    let page_count = u32::try_from(fs::metadata(path)?.len() / PAGE_BYTES as u64).unwrap_or(u32::MAX);
    first_page[PAGE_COUNT_BYTES].copy_from_slice(&page_count.to_be_bytes());
    fs::OpenOptions::new().write(true).open(path)?.write_all(&first_page)
}

/// Fails if the disk is full. A database with a log needs some room to be read at all; without this check it would
/// look as if nothing in it were good.
fn refuse_no_room(db: &Connection) -> io::Result<()> {
    match db.query_row("SELECT count(*) FROM sqlite_schema", [], |_| Ok(())) {
        Err(e) if Trouble::of(db, &e) == Trouble::NoRoom => Err(io::ErrorKind::StorageFull.into()),
        _ => Ok(()),
    }
}

/// Copies a database and its log. SQLite applies the log to the copy when it is opened.
fn copy_with_log(path: &Path, copy: &Path) -> io::Result<()> {
    let log = |path: &Path| path.with_extension("db-wal");
    fs::copy(path, copy)?;
    match fs::copy(log(path), log(copy)) {
        Err(e) if e.kind() != io::ErrorKind::NotFound => Err(e),
        _ => Ok(()),
    }
}

/// Deletes a database with the files that SQLite makes beside it.
fn delete_database(path: &Path) -> io::Result<()> {
    for ending in ["db", "db-wal", "db-shm", "db-journal"] {
        remove_if_there(&path.with_extension(ending))?;
    }
    Ok(())
}

fn write_new_database(
    path: &Path,
    spare_ops: &[Write],
    salvaged: &SalvagedRows,
) -> Result<(), (Trouble, rusqlite::Error)> {
    let mut db = connect::create(path)?;
    fill(&mut db, spare_ops, salvaged).map_err(|e| (Trouble::of(&db, &e), e))?;
    db.close().map_err(|(db, e)| (Trouble::of(&db, &e), e))
}

/// Fills a new database in one transaction, which is synced when this returns.
fn fill(db: &mut Connection, spare_ops: &[Write], salvaged: &SalvagedRows) -> rusqlite::Result<()> {
    let change = db.transaction()?;
    for write in spare_ops {
        rows::apply(&change, write)?;
    }
    for SalvagedOp { album, hash, bytes } in salvaged.ops.values() {
        rows::apply(&change, &Write::Op { album: *album, hash: *hash, bytes: bytes.clone() })?;
    }
    for ((space, key), value) in &salvaged.values {
        rows::put_value(&change, space, key, value)?;
    }
    change.commit()
}

/// Keeps the old database and its log in `bad/`, and removes the log from the home. What an earlier rebuild has kept there gets a
/// number, since it may have rows that no other file has.
fn set_aside(home: &Home, path: &Path) -> io::Result<()> {
    let bad = home.path().join("bad");
    let numbered = files::free_path(|number| bad.join(format!("calotype-{number}.db")));

    for ending in ["db-wal", "db"] {
        let file = path.with_extension(ending);
        let to = bad.join(file.file_name().unwrap_or_default());
        if to.exists() {
            platform::disk::rename(&to, numbered.with_extension(ending))?;
        }

        match fs::hard_link(&file, &to) {
            Err(e) if e.kind() == io::ErrorKind::NotFound => {}
            Err(_) => drop(fs::copy(&file, &to)?),
            Ok(()) => {}
        }
    }
    sync_dir(&bad)?;
    for ending in ["db-wal", "db-shm"] {
        remove_if_there(&path.with_extension(ending))?;
    }
    sync_dir(home.path())
}
