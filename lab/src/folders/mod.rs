//! The option `serve --images DIR`: keeps a folder in `DIR` for each workload, with its results under the names of their uploads.
//!
//! The files are copies of what the service stores anyway. [`Folders::update`] writes those that are missing, and removes those of
//! removed workloads. At the start it looks at all results, later only at new ones. [`Folders::retry`] tries those again that
//! could not be written. So a crash or a full disk loses none.

mod names;

use std::collections::BTreeSet;
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use jobs::{Row, Value};
use messages::Code;
use tokio::sync::Mutex;

pub(crate) use self::names::MIGRATIONS;
use self::names::Stamp;
use crate::error::{self, Error, Result};
use crate::kinds::ending_for;
use crate::state::{Lab, blocking};

/// Pause between two updates, and after a further try at a file has failed.
const UPDATE_PAUSE: Duration = Duration::from_millis(500);
/// How long a request waits for an update.
const UPDATE_TIMEOUT: Duration = Duration::from_secs(5);
/// A result becomes visible a moment after the time that it states. So an update looks back this far, in milliseconds.
const OVERLAP_MS: i64 = 2_000;
/// For results that were slower than that, one update in this time looks back twice as far.
const LONG_LOOK_INTERVAL: Duration = Duration::from_secs(60);
/// Results that one query reads.
const RESULTS_AT_ONCE: i64 = 200;

/// The time and the id of a result. Results are read in this order.
type Position = [Value; 2];

/// A result that has no file.
struct Missing {
    id: String,
    hash: String,
    path: PathBuf,
    stamp: Stamp,
}

pub(crate) struct Folders {
    root: PathBuf,
    progress: Mutex<Progress>,
}

struct Progress {
    /// All workloads and results from before this time of the database have their files, or are in `failed`.
    complete_until: i64,
    /// The ids of the results that could not be written.
    failed: BTreeSet<String>,
    long_look_at: Instant,
}

impl Folders {
    pub(crate) fn open(root: PathBuf) -> Result<Folders> {
        std::fs::create_dir_all(&root).and_then(|()| tempfile::tempfile_in(&root)).map_err(|error| {
            error::new(
                Code::Denied,
                format!("cannot write in {}: {error}", root.display()),
                "choose another folder: --images DIR",
            )
        })?;
        Ok(Folders {
            root,
            progress: Mutex::new(Progress {
                complete_until: 0,
                failed: BTreeSet::new(),
                long_look_at: Instant::now(),
            }),
        })
    }

    /// Fails only if the database does.
    async fn update(&self, lab: &Lab) -> Result<()> {
        let mut progress = self.progress.lock().await;
        let is_long_look = progress.long_look_at.elapsed() > LONG_LOOK_INTERVAL;
        let since = progress.complete_until
            - if is_long_look { 2 * LONG_LOOK_INTERVAL.as_millis() as i64 } else { OVERLAP_MS };
        let root = self.root.clone();
        let now = lab
            .run(move |sql| {
                let now = sql.query("SELECT now_ms()", &[])?.first().map_or(Ok(0), |row| row.int(0))?;
                names::remove_unused(sql, &root)?;
                // Previews have no name, and an album takes its results away.
                let select = "SELECT id, name FROM workload WHERE created > $1 AND name <> '' AND versions = 0 ORDER BY created, id";
                for row in sql.query(select, &[since.into()])? {
                    let folder = names::folder_of(sql, &root, &row.text(0)?, &row.text(1)?)?;
                    // If this fails, so does its first result, which says why.
                    let _ = std::fs::create_dir_all(folder);
                }
                Ok::<_, Error>(now)
            })
            .await?;
        let mut after = [Value::Int(since), "".into()];
        loop {
            let (last, missing) =
                self.find_missing(lab, "(made.created, made.id) > ($1, $2)", after.into()).await?;
            for result in missing {
                let id = result.id.clone();
                if !progress.failed.contains(&id)
                    && let Err(error) = copy_result(lab, result).await
                {
                    if progress.failed.is_empty() {
                        tracing::warn!("{}; trying again until it works", error.0.message);
                    }
                    progress.failed.insert(id);
                }
            }
            let Some(last) = last else { break };
            after = last;
        }
        progress.complete_until = now;
        if is_long_look {
            progress.long_look_at = Instant::now();
        }
        Ok(())
    }

    /// Tries once more each result that could not be written. Updates go on in between.
    async fn retry(&self, lab: &Lab) {
        let failed = self.progress.lock().await.failed.clone();
        for id in failed {
            let mut progress = self.progress.lock().await;
            let copy = async {
                let (_, mut missing) = self.find_missing(lab, "made.id = $1", vec![Value::from(&id)]).await?;
                let Some(result) = missing.pop() else { return Ok(()) };
                copy_result(lab, result).await
            };
            if copy.await.is_ok() {
                progress.failed.remove(&id);
            } else {
                drop(progress);
                tokio::time::sleep(UPDATE_PAUSE).await;
            }
        }
    }

    /// Looks at the first results that meet a condition in SQL. Also returns the position of the last one, if more may follow.
    async fn find_missing(
        &self,
        lab: &Lab,
        condition: &'static str,
        values: Vec<Value>,
    ) -> Result<(Option<Position>, Vec<Missing>)> {
        let root = self.root.clone();
        lab.run(move |sql| {
            let select = format!("SELECT made.created, made.id, made.hash, made.media, source.name, workload.id, workload.name, made.size
                FROM image AS made JOIN image AS source ON source.id = made.source JOIN workload ON workload.id = made.workload
                WHERE made.type = 'filtered' AND {condition} AND workload.name <> '' AND workload.versions = 0
                ORDER BY made.created, made.id LIMIT {RESULTS_AT_ONCE}");
            let rows = sql.query(&select, &values)?;
            let mut missing = Vec::new();
            for row in &rows {
                let (id, workload, stamp) = (row.text(1)?, row.text(5)?, Stamp { size: row.int(7)?, created: row.int(0)? });
                let folder = names::folder_of(sql, &root, &workload, &row.text(6)?)?;
                let path = names::file_of(sql, &folder, &workload, &id, &row.text(4)?, ending_for(&row.text(3)?), stamp)?;
                if !stamp.is_on(&path) {
                    missing.push(Missing { id, hash: row.text(2)?, path, stamp });
                }
            }
            let last = rows.get(RESULTS_AT_ONCE as usize - 1).map(|Row(values)| [values[0].clone(), values[1].clone()]);
            Ok::<_, Error>((last, missing))
        })
        .await
    }
}

/// The file gets its name only when it is whole.
async fn copy_result(lab: &Lab, Missing { hash, path, stamp, .. }: Missing) -> Result<()> {
    let bytes = lab.load(&hash).await?;
    blocking(move || {
        let write = |folder: &Path| {
            std::fs::create_dir_all(folder)?;
            // As for any new file, the umask decides who may read it.
            let mut file = tempfile::Builder::new()
                .permissions(std::fs::Permissions::from_mode(0o666))
                .tempfile_in(folder)?;
            file.write_all(&bytes)?;
            file.as_file().set_modified(stamp.modified())?;
            file.as_file().sync_all()?;
            match file.persist_noclobber(&path) {
                // Another service may have been quicker.
                Err(failed) if !stamp.is_on(&path) => Err(failed.error),
                _ => Ok(()),
            }
        };
        path.parent().map_or(Ok(()), write).map_err(|error| write_error(&path, &error))
    })
    .await?
}

fn write_error(path: &Path, error: &std::io::Error) -> Error {
    error::new(Code::Denied, format!("cannot write {}: {error}", path.display()), "")
}

/// Updates the folders for ever, if there are any.
pub(crate) async fn keep_up_to_date(lab: &Lab) {
    let Some(folders) = &lab.folders else { return std::future::pending().await };
    let retries = async {
        loop {
            tokio::time::sleep(UPDATE_PAUSE).await;
            folders.retry(lab).await;
        }
    };
    let mut has_warned = false;
    let updates = async {
        loop {
            let outcome = folders.update(lab).await;
            if let (Err(error), false) = (&outcome, has_warned) {
                tracing::warn!("{}; trying again until it works", error.0.message);
            }
            has_warned = outcome.is_err();
            tokio::time::sleep(if has_warned { UPDATE_TIMEOUT } else { UPDATE_PAUSE }).await;
        }
    };
    tokio::select! {
        () = updates => {}
        () = retries => {}
    }
}

/// Updates the folders now. A route calls this before it answers, so that its client finds the files that the answer speaks of.
pub(crate) async fn catch_up(lab: &Lab) {
    if let Some(folders) = &lab.folders {
        // `keep_up_to_date` reports errors.
        let _ = tokio::time::timeout(UPDATE_TIMEOUT, folders.update(lab)).await;
    }
}
