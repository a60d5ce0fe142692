//! The service's records of pictures, in the database: what was uploaded, how far the work is, and the results. This file
//! has the tables.
//!
//! * `workloads.rs`: a *workload* is a recipe, such as `blur:2`, and the pictures that it is applied to.
//! * `work.rs`: the way of one picture from its upload to its result. That work is a *task* of the job queue.
//! * `files.rs`: looks pictures up.

mod files;
mod work;
mod workloads;

use jobs::{Db, DbError};

pub use files::{StoredPicture, find_file, find_stored_picture, list_files, list_files_named, list_results};
pub use work::{
    PictureHeader, Upload, accept_output, add_image, keep_bytes_for_task, record_failure, record_start,
};
pub use workloads::{
    NewWorkload, add_workload, cancel_workload, find_workload, list_workloads, reopen_workload,
};

/// The tables, oldest migration first. A released migration is never changed; a new one is added at the end.
///
/// `image` has the uploaded pictures (`type` is `original`) and the results (`filtered`). An original names its result in
/// `result`, and a result names its original in `source`. `image.parts` is the number of bands of rows that the picture is
/// cut into. The table `part` is something else: it lists the bytes that workers have stored for running tasks.
/// `workload.versions` is 1 if the results are for an album.
const MIGRATIONS: &[&str] = &["
    CREATE TABLE workload (
        id TEXT PRIMARY KEY, account TEXT NOT NULL, name TEXT NOT NULL, recipe TEXT NOT NULL, versions BIGINT NOT NULL,
        created BIGINT NOT NULL, cancelled BIGINT NOT NULL
    );
    CREATE INDEX workload_account ON workload (account, id);
    CREATE TABLE image (
        id TEXT PRIMARY KEY, workload TEXT NOT NULL, account TEXT NOT NULL, type TEXT NOT NULL,
        source TEXT, result TEXT, name TEXT NOT NULL, media TEXT NOT NULL, hash TEXT NOT NULL, size BIGINT NOT NULL,
        width BIGINT NOT NULL, height BIGINT NOT NULL, memory BIGINT NOT NULL,
        kind TEXT NOT NULL, parts BIGINT NOT NULL, version TEXT,
        state TEXT NOT NULL, progress BIGINT NOT NULL, error TEXT, created BIGINT NOT NULL
    );
    CREATE INDEX image_workload ON image (workload, type, id);
    CREATE INDEX image_account ON image (account, type, id);
    CREATE INDEX image_hash ON image (hash);
    CREATE TABLE part (task TEXT NOT NULL, hash TEXT NOT NULL);
    CREATE INDEX part_task ON part (task);
    CREATE INDEX part_hash ON part (hash)
"];

pub fn prepare(db: &dyn Db) -> Result<(), DbError> {
    db.migrate("records", MIGRATIONS)
}
