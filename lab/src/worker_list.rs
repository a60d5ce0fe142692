//! The list of connected workers, which `/status` shows. It is a table in the database, so that it covers all services that
//! share this database. The service that a worker is connected to refreshes the worker's row every second
//! (`worker_connection`). If that service crashes, the row grows old and is no longer listed.

use jobs::{Db, DbError, Sql, Value};
use serde::{Deserialize, Serialize};

use crate::error::Result;
use crate::rpc::MachineLoad;
use crate::state::Lab;

/// How long a worker is listed after its service has last recorded it as connected, in milliseconds. The service does so
/// every second.
const SILENT_MS_MAX: i64 = 5_000;
/// A row that nobody has refreshed for this many milliseconds is deleted.
const ABANDONED_AFTER_MS: i64 = 3_600_000;

/// The tables, oldest migration first. A released migration is never changed; a new one is added at the end.
const MIGRATIONS: &[&str] = &["
    CREATE TABLE worker (id TEXT PRIMARY KEY, seen BIGINT NOT NULL, info TEXT NOT NULL);
    CREATE INDEX worker_seen ON worker (seen)
"];

pub fn prepare(db: &dyn Db) -> std::result::Result<(), DbError> {
    db.migrate("workers", MIGRATIONS)
}

/// What `/status` says about a worker.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct WorkerInfo {
    pub name: String,
    pub tags: Vec<String>,
    pub jobs_max: usize,
    pub running_jobs: Vec<String>,
    #[serde(flatten)]
    pub load: MachineLoad,
}

/// Records that the worker with this id is connected now.
pub fn refresh(sql: &mut dyn Sql, id: &str, info: &WorkerInfo) -> std::result::Result<(), DbError> {
    let insert_or_update = "INSERT INTO worker (id, seen, info) VALUES ($1, now_ms(), $2)
        ON CONFLICT (id) DO UPDATE SET seen = now_ms(), info = $2";
    let info = Value::Text(serde_json::to_string(info).unwrap_or_default());
    sql.execute(insert_or_update, &[id.into(), info]).map(drop)
}

/// Removes the row of this worker, and those that crashed services have left.
pub fn remove(sql: &mut dyn Sql, id: &str) -> std::result::Result<(), DbError> {
    let delete = "DELETE FROM worker WHERE id = $1 OR seen < now_ms() - $2";
    sql.execute(delete, &[id.into(), ABANDONED_AFTER_MS.into()]).map(drop)
}

impl Lab {
    /// The workers that are connected to any of the services on this database.
    pub async fn workers(&self) -> Result<Vec<WorkerInfo>> {
        let select = "SELECT info FROM worker WHERE seen > now_ms() - $1 ORDER BY id";
        let rows = self.run(move |sql| sql.query(select, &[SILENT_MS_MAX.into()])).await?;
        Ok(rows.iter().filter_map(|row| serde_json::from_str(&row.text(0).ok()?).ok()).collect())
    }
}
