//! The service's records of pictures, in the database: what was uploaded, how far the work is, and the results. This file
//! has the tables.
//!
//! * `workloads.rs`: a *workload* is a recipe, such as `blur:2`, and the pictures that it is applied to.
//! * `missing.rs`: the files that a workload was created with, until they have arrived.
//! * `work.rs`: the way of one picture from its upload to its result. That work is a *task* of the job queue.
//! * `delivery.rs`: results that somebody's own program uploads.
//! * `abandoned.rs`: removes the workloads that albums have left behind.
//! * `files.rs`: looks pictures up.
//! * `frames.rs`: the painted frames of films and clips that are not done yet.

mod abandoned;
mod delivery;
mod files;
mod frames;
mod missing;
mod work;
mod workloads;

pub(crate) use abandoned::forget_abandoned_workloads;
pub(crate) use delivery::add_delivered_result;
pub(crate) use files::{
    FileQuery, StoredPicture, find_file, find_stored_picture, list_files, list_files_named, list_results,
};
pub(crate) use frames::{FrameProgress, find_frame, frame_progress};
pub(crate) use missing::{MissingFile, list_missing_files, missing_name, record_arrival, record_refusal};
pub(crate) use work::{
    PictureHeader, Upload, accept_output, add_image, cancel_file, keep_bytes_for_task, record_failure,
    record_start, retry_file, retry_workload,
};
pub(crate) use workloads::{
    Background, Ids, NewWorkload, WorkloadState, add_workload, cancel_workload, find_workload,
    list_workloads, reopen_workload, why_file_waits, why_jobs_wait,
};

/// The tables, oldest migration first. A released migration is never changed; a new one is added at the end.
///
/// `image` has the uploaded pictures (`type` is `original`) and the results (`filtered`). An original names its result in
/// `result`, and a result names its original in `source`. `image.parts` is the number of bands of rows that the picture is
/// cut into. The table `part` is something else: it lists the bytes that workers have stored for running tasks, and the backgrounds of workloads.
/// `workload.versions` is 1 if the results are for an album, and `workload.given` is the recipe as the user wrote it.
pub(crate) const MIGRATIONS: &[&str] = &["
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
", "
    ALTER TABLE workload ADD COLUMN given TEXT;
    ALTER TABLE workload ADD COLUMN tags TEXT;
    ALTER TABLE workload ADD COLUMN background_memory BIGINT NOT NULL DEFAULT 0;
    ALTER TABLE image ADD COLUMN frames BIGINT NOT NULL DEFAULT 0;
    ALTER TABLE image ADD COLUMN frames_done BIGINT NOT NULL DEFAULT 0;
    CREATE TABLE frame (task TEXT NOT NULL, number BIGINT NOT NULL, hash TEXT NOT NULL, PRIMARY KEY (task, number));
    CREATE INDEX image_result ON image (created, id) WHERE type = 'filtered'
", "
    CREATE TABLE missing_file (
        workload TEXT NOT NULL, number BIGINT NOT NULL, name TEXT NOT NULL, error TEXT, PRIMARY KEY (workload, number)
    )
"];
