//! Looks up an account's pictures for the HTTP routes: how far the work on one is ([`File`]), and under which hash its
//! bytes are stored ([`StoredPicture`]). Nothing here changes the database.
//!
//! The table `image` has both the uploaded pictures (`type` is `original`) and the results (`filtered`). An original names
//! its result in the column `result`. A *workload* is a group of pictures that get the same filter.

use jobs::{Row, Sql};
use lab_client::{File, FileStatus};
use messages::Code;
use serde::Deserialize;

use super::workloads::stored_workload;
use crate::error::{self, Error, Result};

/// Most files in one list. `after` asks for the next ones.
const FILES_MAX: u32 = 500;
/// The columns that [`file_from_row`] reads. `made` is the result of the picture, if it has one.
const SELECT_FILE: &str =
    "SELECT image.id, image.name, image.state, image.progress, image.error, image.result, made.name
    FROM image LEFT JOIN image AS made ON made.id = image.result";

/// Describes one picture. Unlike the lists below, this includes what an album must know about the result (`version`).
pub(crate) fn find_file(sql: &mut dyn Sql, account: &str, id: &str) -> Result<File> {
    let select = format!("{SELECT_FILE} WHERE image.id = $1 AND image.account = $2");
    let rows = sql.query(&select, &[id.into(), account.into()])?;
    let mut file = rows.first().map_or_else(|| Err(image_not_found(id)), file_from_row)?;
    if let Some(result) = &file.result_id {
        let version = sql.query("SELECT version FROM image WHERE id = $1", &[result.into()])?;
        let version = version.first().map_or(Ok(String::new()), |row| row.text(0))?;
        file.version = serde_json::from_str(&version).ok();
    }
    Ok(file)
}

/// Which originals of a workload to list.
#[derive(Deserialize)]
pub(crate) struct FileQuery {
    /// The id of the last file of the answer before.
    #[serde(default)]
    after: String,
    status: Option<FileStatus>,
    limit: Option<u32>,
}

/// The originals of a workload, sorted by id. That is the order of upload, except for ids that are derived from a client's
/// Idempotency-Key header.
pub(crate) fn list_files(
    sql: &mut dyn Sql,
    account: &str,
    workload: &str,
    query: &FileQuery,
) -> Result<Vec<File>> {
    // This fails unless the workload is the account's.
    stored_workload(sql, account, workload)?;
    let select = format!(
        "{SELECT_FILE} WHERE image.workload = $1 AND image.type = 'original' AND image.id > $2 AND ($4 = '' OR image.state = $4)
        ORDER BY image.id LIMIT $3"
    );
    let listed_max = i64::from(query.limit.unwrap_or(FILES_MAX).min(FILES_MAX));
    // The table has the words of the JSON.
    let status = serde_json::json!(query.status);
    let values = [
        workload.into(),
        (&query.after).into(),
        listed_max.into(),
        status.as_str().unwrap_or_default().into(),
    ];
    sql.query(&select, &values)?.iter().map(file_from_row).collect()
}

/// All pictures of an account with this name, newest first. Uploads and results both count.
pub(crate) fn list_files_named(
    sql: &mut dyn Sql,
    account: &str,
    name: &str,
    listed_max: i64,
) -> Result<Vec<File>> {
    // An id that is derived from an Idempotency-Key does not sort by time.
    let select = format!(
        "{SELECT_FILE} WHERE image.account = $1 AND image.name = $2 ORDER BY image.created DESC, image.id DESC LIMIT $3"
    );
    let rows = sql.query(&select, &[account.into(), name.into(), listed_max.into()])?;
    rows.iter().map(file_from_row).collect()
}

fn file_from_row(row: &Row) -> Result<File> {
    let non_empty = |text: String| Some(text).filter(|text| !text.is_empty());
    let id = row.text(0)?;
    Ok(File {
        name: row.text(1)?,
        status: match row.text(2)?.as_str() {
            "queued" => FileStatus::Queued,
            "running" => FileStatus::Running,
            "failed" => FileStatus::Failed,
            "cancelled" => FileStatus::Cancelled,
            // `done` is the only other word that is ever stored.
            _ => FileStatus::Done,
        },
        progress: row.int(3)?,
        error: non_empty(row.text(4)?),
        result_id: non_empty(row.text(5)?),
        result_name: non_empty(row.text(6)?),
        location: format!("/images/{id}"),
        version: None,
        file_id: id,
    })
}

/// The file of a stored picture.
#[derive(Clone, Debug)]
pub(crate) struct StoredPicture {
    pub name: String,
    pub media: String,
    pub hash: String,
    /// When it was stored, in milliseconds since 1970.
    pub created: i64,
}

fn stored_picture(row: &Row) -> Result<StoredPicture> {
    Ok(StoredPicture { name: row.text(0)?, media: row.text(1)?, hash: row.text(2)?, created: row.int(3)? })
}

pub(crate) fn find_stored_picture(sql: &mut dyn Sql, account: &str, id: &str) -> Result<StoredPicture> {
    let select = "SELECT name, media, hash, created FROM image WHERE id = $1 AND account = $2";
    let rows = sql.query(select, &[id.into(), account.into()])?;
    stored_picture(rows.first().ok_or_else(|| image_not_found(id))?)
}

/// The filtered pictures of a workload, for a ZIP file.
pub(crate) fn list_results(sql: &mut dyn Sql, account: &str, workload: &str) -> Result<Vec<StoredPicture>> {
    // This fails unless the workload is the account's.
    stored_workload(sql, account, workload)?;
    let select =
        "SELECT name, media, hash, created FROM image WHERE workload = $1 AND type = 'filtered' ORDER BY id";
    let rows = sql.query(select, &[workload.into()])?;
    rows.iter().map(stored_picture).collect()
}

pub(super) fn image_not_found(id: &str) -> Error {
    error::new(Code::NotFound, format!("you have no image {id:?}"), "POST /images uploads one")
}
