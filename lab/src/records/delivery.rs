//! Records a result that was not made by a worker of the service, but uploaded with `POST /images` and `type=filtered`. By this
//! somebody's own program can fetch the pictures of a workload, filter them, and *deliver* the results.

use jobs::{Sql, Value, queue};
use messages::Code;

use super::work::{NewResult, Upload, insert_original, record_result, require_open};
use super::workloads::stored_workload;
use crate::error::{self, Result};
use crate::kinds::{self, PictureResult};
use crate::state::id_of_key;

/// Records an upload as a result of its workload. `source` is the id of the picture that it was made from, and the work on that picture
/// ends with this. Repeating the same upload changes nothing.
pub(crate) fn add_delivered_result(sql: &mut dyn Sql, upload: &Upload, source: Option<&str>) -> Result<()> {
    let workload = stored_workload(sql, &upload.account, &upload.workload)?;
    if is_recorded(sql, upload)? {
        return Ok(());
    }

    require_open(&workload)?;
    if workload.is_for_album {
        let message = "this workload makes versions for an album, which only the service's workers can do";
        return Err(error::new(Code::Denied, message, "create a workload without results=versions"));
    }

    let result = PictureResult {
        hash: upload.hash.clone(),
        size: upload.size,
        media: upload.header.media.to_owned(),
        width: upload.header.width,
        height: upload.header.height,
        note: None,
        version: None,
    };
    let (source, name) = match source {
        Some(source) => {
            let source_name = take_over(sql, upload, source)?;
            (source.to_owned(), kinds::result_name(&workload.recipe, &source_name, &result))
        }
        None => {
            let stem = upload.name.rsplit_once('.').map_or(upload.name.as_str(), |(stem, _)| stem);
            (add_as_own_source(sql, upload)?, format!("{stem}.{}", kinds::ending_for(&result.media)))
        }
    };

    let Upload { id, workload, account, .. } = upload;
    record_result(sql, &NewResult { id, workload, account, source: &source, name: &name }, &result)
}

/// Whether an earlier request with the same Idempotency-Key has recorded this result. Fails if that was another kind of upload.
fn is_recorded(sql: &mut dyn Sql, upload: &Upload) -> Result<bool> {
    let rows = sql.query("SELECT type, workload FROM image WHERE id = $1", &[Value::from(&upload.id)])?;
    let Some(row) = rows.first() else { return Ok(false) };

    if row.text(0)? != "filtered" || row.text(1)? != upload.workload {
        let message = "this Idempotency-Key was used for another upload";
        return Err(error::new(Code::Exists, message, "use a new key for each file"));
    }
    Ok(true)
}

/// Takes a picture away from the workers, and returns its name. Fails if it has a result already.
fn take_over(sql: &mut dyn Sql, upload: &Upload, source: &str) -> Result<String> {
    let select = "SELECT name FROM image WHERE id = $1 AND workload = $2 AND type = 'original'";
    let rows = sql.query(select, &[source.into(), Value::from(&upload.workload)])?;
    let Some(row) = rows.first() else {
        let message = format!("this workload has no original {source:?}");
        return Err(error::new(Code::NotFound, message, "GET /workloads/ID/files lists the originals"));
    };

    // A worker or another delivery may finish at the same moment. Deleting the jobs waits for the first, and the update for the second.
    queue::forget_task(sql, source)?;
    let set_done = "UPDATE image SET state = 'done' WHERE id = $1 AND state <> 'done'";
    if sql.execute(set_done, &[source.into()])? == 0 {
        let message = format!("the picture {source:?} has a result already");
        return Err(error::new(Code::Exists, message, "leave source_id out to add another result"));
    }
    Ok(row.text(0)?)
}

/// Lists, counts and folders find each result through its original. So a result that names none gets a second row as its original,
/// with the same bytes and without jobs. Returns the id of that row.
fn add_as_own_source(sql: &mut dyn Sql, upload: &Upload) -> Result<String> {
    let id = id_of_key(&upload.account, &format!("source of {}", upload.id));
    let (no_kind, no_memory) = ("", 0);

    insert_original(sql, &Upload { id: id.clone(), ..upload.clone() }, no_kind, no_memory)?;
    Ok(id)
}
