//! Stores the bytes of pictures and songs under their hash, for uploads and for workers.
//!
//! First the bytes go to a file or to an object store, if the service uses one of them. Then a row for the hash is added to
//! the table `bytes`; without either, that row holds the bytes itself. If the hash has a row already, only its time is
//! renewed. By this time the *sweep* (`sweep.rs`) knows when it may remove bytes that no record names.
//!
//! An object is listed in the table `loose` from before it is written until its row exists. If the service crashes in
//! between, the sweep finds the object there and removes it.

use std::sync::Arc;

use jobs::{DbError, Sql, Value};

use super::{Storage, UNNAMED_KEPT_MS, with_hash};
use crate::error::{Result, explained};
use crate::state::{Lab, blocking, new_id};

/// How long bytes are kept that only their own task (the work on one picture or song) needs, in milliseconds. While the
/// task runs, a record names them, so they stay longer.
const TEMPORARY_KEPT_MS: i64 = 15 * 60 * 1_000;

/// The columns of a new row of `bytes` that depend on the storage.
struct NewRow {
    hash: String,
    /// The bytes, or NULL.
    data: Value,
    /// The name of their object, or NULL.
    object: Value,
}

impl Lab {
    /// Stores bytes durably and returns their hash.
    pub(crate) async fn store(&self, bytes: Vec<u8>) -> Result<String> {
        self.store_for(bytes, UNNAMED_KEPT_MS).await
    }

    /// Stores bytes that are of no use when their task has ended. The decoded sound of a song is such: it is
    /// several times as large as its file.
    pub(crate) async fn store_temporary(&self, bytes: Vec<u8>) -> Result<String> {
        self.store_for(bytes, TEMPORARY_KEPT_MS).await
    }

    /// Stores bytes. If no record names them, they are kept for `kept_ms` from now.
    async fn store_for(&self, bytes: Vec<u8>, kept_ms: i64) -> Result<String> {
        let size = bytes.len() as i64;
        // Held until the row is written, so that the sweep does not remove the file in between.
        let _no_sweep = match &self.storage {
            Storage::Files(_, sweep_lock) => Some(Arc::clone(sweep_lock).read_owned().await),
            Storage::Rows | Storage::Objects(_) => None,
        };
        let new_row = match &self.storage {
            Storage::Files(blobs, _) => {
                let blobs = blobs.clone();
                let blob =
                    blocking(move || blobs.import(&bytes)).await?.map_err(|error| explained(&error))?;
                NewRow { hash: store::hex(&blob.hash), data: Value::Null, object: Value::Null }
            }
            Storage::Rows => {
                let (hash, bytes) = with_hash(bytes).await?;
                NewRow { hash, data: Value::Bytes(bytes), object: Value::Null }
            }
            Storage::Objects(objects) => {
                let (hash, bytes) = with_hash(bytes).await?;
                let known_hash = hash.clone();
                let is_stored = self.run(move |sql| keep_for(sql, &known_hash, kept_ms)).await?;
                if is_stored {
                    return Ok(hash);
                }
                let object = new_id();
                self.add_loose(&object).await?;
                objects.put(&object, bytes).await?;
                NewRow { hash, data: Value::Null, object: Value::Text(object) }
            }
        };
        let hash = new_row.hash.clone();
        self.run(move |sql| add_row(sql, &new_row, size, kept_ms)).await?;
        Ok(hash)
    }

    /// Records that an object exists, or soon will, and that no row of `bytes` names it yet.
    async fn add_loose(&self, object: &str) -> Result<()> {
        let object = Value::from(object);
        let insert = "INSERT INTO loose (object, since) VALUES ($1, now_ms()) ON CONFLICT DO NOTHING";
        self.run(move |sql| sql.execute(insert, std::slice::from_ref(&object))).await.map(drop)
    }
}

/// Adds the row for `size` stored bytes, or renews the time of the row that their hash has already.
fn add_row(sql: &mut dyn Sql, new_row: &NewRow, size: i64, kept_ms: i64) -> Result<(), DbError> {
    let NewRow { hash, data, object } = new_row;
    let is_stored = keep_for(sql, hash, kept_ms)?;
    if !is_stored {
        let insert = "INSERT INTO bytes (hash, size, used, data, object)
            VALUES ($1, $2, now_ms() - $3, $4, $5) ON CONFLICT (hash) DO UPDATE SET used = now_ms()";
        let older_by = Value::Int(recorded_older_by(kept_ms));
        sql.execute(insert, &[hash.into(), size.into(), older_by, data.clone(), object.clone()])?;
    }
    if let Value::Text(_) = object {
        // If somebody else has stored the same bytes meanwhile, the row names their object, and ours stays loose.
        let delete_named = "DELETE FROM loose WHERE object = $1
            AND EXISTS (SELECT 1 FROM bytes WHERE hash = $2 AND object = $1)";
        sql.execute(delete_named, &[object.clone(), hash.into()])?;
    }
    Ok(())
}

/// Keeps stored bytes for at least `kept_ms` from now. Returns whether there are any with this hash.
fn keep_for(sql: &mut dyn Sql, hash: &str, kept_ms: i64) -> Result<bool, DbError> {
    let update = "UPDATE bytes SET used = CASE WHEN used > now_ms() - $2 THEN used ELSE now_ms() - $2 END WHERE hash = $1";
    Ok(sql.execute(update, &[Value::from(hash), Value::Int(recorded_older_by(kept_ms))])? > 0)
}

/// The sweep knows only one age for all bytes: a day ([`UNNAMED_KEPT_MS`]). So bytes that are to be kept for only `kept_ms`
/// are recorded as older than they are. This returns by how many milliseconds: 23 hours 45 minutes for bytes that are kept
/// 15 minutes.
const fn recorded_older_by(kept_ms: i64) -> i64 {
    UNNAMED_KEPT_MS - kept_ms
}
