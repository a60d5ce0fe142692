//! Keeps the bytes of pictures and songs by their hash. With SQLite they are files beside the database. With PostgreSQL
//! they are rows in it, so that every service has them, or objects in an object store that all services reach. In each case
//! the table `bytes` has a row for each hash.
//!
//! This file has the tables and loads bytes. `write.rs` stores them. `sweep.rs` removes those that no picture, song or
//! running task names any more.
//!
//! An object has a new name each time, not its hash. So a service that removes old bytes never removes what another one
//! stores again at the same moment. An object that no row of `bytes` names is *loose*: it is being written, or it is to be
//! removed. The table `loose` lists them, so a crash leaves no object behind.

mod sweep;
mod write;

use std::sync::Arc;

use jobs::Value;
use messages::Code;
use store::{BlobError, Blobs};
use tokio::sync::RwLock;

use crate::error::{self, Result, explained};
use crate::objects::Objects;
use crate::state::{Lab, blocking};

/// How long bytes are kept that no record names, in milliseconds: a day, as a waiting job may still name them.
const UNNAMED_KEPT_MS: i64 = 24 * 60 * 60 * 1_000;

/// The tables, oldest migration first. A released migration is never changed; a new one is added at the end.
///
/// A row of `bytes` has the bytes in `data`, or the name of their object in `object`, or neither if they are in a file. `used` is
/// when they were last stored, or earlier if they are to be removed sooner. `loose.since` is when an object became loose.
pub(crate) const MIGRATIONS: &[&str] = &[
    "
    CREATE TABLE bytes (hash TEXT PRIMARY KEY, size BIGINT NOT NULL, used BIGINT NOT NULL, data BYTES);
    CREATE INDEX bytes_used ON bytes (used)
",
    "
    ALTER TABLE bytes ADD COLUMN object TEXT;
    CREATE TABLE loose (object TEXT PRIMARY KEY, since BIGINT NOT NULL)
",
];

/// Where the bytes are.
#[derive(Clone)]
pub(crate) enum Storage {
    /// In files. Storing takes the lock for reading, and the sweep takes it for writing. So the sweep never removes a
    /// file that is being stored again at the same moment.
    Files(Blobs, Arc<RwLock<()>>),
    /// In rows of the table `bytes`.
    Rows,
    /// In an object store.
    Objects(Arc<Objects>),
}

impl Lab {
    /// Loads the bytes with this hash. Those of files and objects are verified.
    pub(crate) async fn load(&self, hash: &str) -> Result<Vec<u8>> {
        let missing = || {
            error::new(
                Code::NotFound,
                format!("there is no data with the hash {hash}"),
                "upload the picture again",
            )
        };
        if let Storage::Files(blobs, _) = &self.storage {
            let (blobs, blob_hash) = (blobs.clone(), store::unhex(hash).ok_or_else(missing)?);
            let bytes = blocking(move || blobs.read(&blob_hash)).await?;
            return bytes.map_err(|error| match error {
                BlobError::Missing { .. } => missing(),
                error => explained(&error),
            });
        }
        let wanted_hash = Value::from(hash);
        let select = "SELECT data, object FROM bytes WHERE hash = $1";
        let mut rows = self.run(move |sql| sql.query(select, std::slice::from_ref(&wanted_hash))).await?;
        let mut row = rows.pop().ok_or_else(missing)?;
        let (data, object) = (row.0.remove(0), row.0.remove(0));
        let object = match (data, object) {
            // Also if there is an object store now: what was stored before it is still in the row.
            (Value::Bytes(data), _) => return Ok(data),
            (_, Value::Text(object)) => object,
            _ => return Err(missing()),
        };
        let Storage::Objects(objects) = &self.storage else {
            let why =
                format!("the data with the hash {hash} is in an object store that this service does not use");
            return Err(error::new(Code::NotFound, why, "start it with --bytes, like the other services"));
        };
        let (found_hash, bytes) = with_hash(objects.get(&object).await?.into()).await?;
        if found_hash != hash {
            let why = format!("the object {object} was changed in the object store");
            return Err(error::new(Code::Damaged, why, "upload the picture again"));
        }
        Ok(bytes)
    }
}

/// Hashes the bytes, on a thread that may be busy for long, and returns them after their hash.
async fn with_hash(bytes: Vec<u8>) -> Result<(String, Vec<u8>)> {
    blocking(move || (blake3::hash(&bytes).to_hex().to_string(), bytes)).await
}
