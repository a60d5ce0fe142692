//! The tables of the central server's SQLite database, and how an older database is brought up to date. [`super::Store::open`]
//! calls [`migrate`]. After all migrations the tables are:
//!
//! | table | one row for each |
//! |---|---|
//! | `secret` | secret of the central; there is one, for checking passwords |
//! | `account` | user. `root` is the key that signs their certificates; `escrow` may hold its secret, encrypted |
//! | `device` | device of a user, with the root's signature |
//! | `revoked` | device that its user has revoked, with the root's signature |
//! | `album` | album: the newest signed list of its members |
//! | `member_op` | signed op about an album's members. `root`, `device` and `cert` are the signer's certificate |
//! | `mailbox` | invitation code. `boxes` has what each device needs to answer it, encrypted for that device |
//! | `guess` | attempt to use a code. `body` is the hash of the attempt's first message |

use std::path::Path;

use rusqlite::{Connection, TransactionBehavior};

use super::{StoreError, classify, unusable};

/// The migrations of the schema, oldest first. A database's `user_version` is the number of migrations that it went
/// through.
pub(super) const MIGRATIONS: [&str; 6] = [
    // In `album`, `sig` is the signature of the list. `root`, `device` and `cert` are the signer's certificate: its two
    // keys and its own signature.
    "
    CREATE TABLE secret (name TEXT PRIMARY KEY, value BLOB NOT NULL) STRICT;
    CREATE TABLE account (name TEXT PRIMARY KEY, root BLOB NOT NULL UNIQUE, password BLOB) STRICT;
    CREATE TABLE device (
        root BLOB NOT NULL REFERENCES account (root), device BLOB NOT NULL, sig BLOB NOT NULL,
        PRIMARY KEY (root, device)
    ) STRICT, WITHOUT ROWID;
    CREATE TABLE album (
        album BLOB PRIMARY KEY, owner BLOB NOT NULL, name TEXT NOT NULL, list TEXT NOT NULL, sig BLOB NOT NULL,
        root BLOB NOT NULL, device BLOB NOT NULL, cert BLOB NOT NULL
    ) STRICT;
",
    "
    ALTER TABLE account ADD COLUMN escrow BLOB;
    ALTER TABLE device ADD COLUMN label TEXT;
    CREATE TABLE revoked (
        root BLOB NOT NULL, device BLOB NOT NULL, sig BLOB NOT NULL,
        PRIMARY KEY (root, device)
    ) STRICT, WITHOUT ROWID;
",
    // `boxes` is the JSON that the client sent. `device` and `body` are the one guess at the code, until the fifth migration.
    "
    CREATE TABLE mailbox (
        number INTEGER PRIMARY KEY, opener BLOB NOT NULL, kind TEXT NOT NULL, album BLOB, boxes TEXT NOT NULL,
        state TEXT NOT NULL, device BLOB, body BLOB, until_ms INTEGER NOT NULL
    ) STRICT;
",
    "
    ALTER TABLE mailbox ADD COLUMN answered INTEGER NOT NULL DEFAULT 0;
",
    // A mailbox for several people can have that many guesses. `ended` is `used` or `burnt`, or NULL.
    "
    CREATE TABLE guess (
        number INTEGER NOT NULL, nth INTEGER NOT NULL, device BLOB, body BLOB NOT NULL,
        answered INTEGER NOT NULL DEFAULT 0, ended TEXT,
        PRIMARY KEY (number, nth)
    ) STRICT, WITHOUT ROWID;
    INSERT INTO guess (number, nth, device, body, answered, ended)
        SELECT number, 0, device, body, answered, CASE WHEN state IN ('used', 'burnt') THEN state END
        FROM mailbox WHERE body IS NOT NULL;
    ALTER TABLE mailbox ADD COLUMN uses INTEGER NOT NULL DEFAULT 1;
    ALTER TABLE mailbox ADD COLUMN closed INTEGER NOT NULL DEFAULT 0;
    UPDATE mailbox SET closed = 1 WHERE state = 'closed';
    ALTER TABLE mailbox DROP COLUMN state;
    ALTER TABLE mailbox DROP COLUMN device;
    ALTER TABLE mailbox DROP COLUMN body;
    ALTER TABLE mailbox DROP COLUMN answered;
",
    // A database of version 5 may have this table already.
    "
    CREATE TABLE IF NOT EXISTS member_op (
        album BLOB NOT NULL, op TEXT NOT NULL, root BLOB NOT NULL, device BLOB NOT NULL, cert BLOB NOT NULL
    ) STRICT;
",
];

/// Runs the migrations that the database lacks, in one transaction. Refuses a database of a later release.
pub(super) fn migrate(connection: &mut Connection, path: &Path) -> Result<(), StoreError> {
    let user_version: i64 = connection
        .query_row("PRAGMA user_version", [], |row| row.get(0))
        .map_err(|error| classify(connection, path, error))?;
    let missing = usize::try_from(user_version).ok().and_then(|count| MIGRATIONS.get(count..));
    match missing {
        None => {
            let known = MIGRATIONS.len();
            Err(unusable(path, format!("it is of version {user_version}, this program knows {known}")))
        }
        // Nothing is written in this case, so that a central can start even while another program has locked the
        // database.
        Some([]) => Ok(()),
        Some(missing) => {
            run_migrations(connection, missing).map_err(|error| classify(connection, path, error))
        }
    }
}

fn run_migrations(connection: &mut Connection, migrations: &[&str]) -> rusqlite::Result<()> {
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    for migration in migrations {
        transaction.execute_batch(migration)?;
    }
    transaction.pragma_update(None, "user_version", MIGRATIONS.len() as i64)?;
    transaction.commit()
}
