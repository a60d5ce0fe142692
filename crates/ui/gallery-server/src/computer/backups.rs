//! Makes and restores backups for the page, and lists the folders to choose from: a browser's own chooser tells no path.

use std::fs;
use std::path::{Path, PathBuf};

use axum::body::Body;
use axum::extract::State;
use platform::dirs::{UserFolders, other_drives};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::GalleryState;
use crate::json_body::read_json;
use crate::progress::{Reporter, answer_with_progress};
use crate::responses::{Answer, Outcome, object_response};
use cli::api::{Access, Backup, Code, Failure, Progress, RestoreBackup, RestoredBackup, Result};
use cli::host::run_blocking;
use node::run::{clock_ms, rfc3339};

/// The file in the gallery's folder that says where and when the page made its last backup.
const LAST_BACKUP: &str = "last-backup.json";
/// Most folders in a list. Others can be typed.
const FOLDERS_MAX: usize = 1000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Chosen {
    folder: PathBuf,
    /// A folder within it, which is made if need be.
    name: Option<String>,
}

impl Chosen {
    /// `folder` has to exist, or a backup for a drive that is not plugged in would fill this disk.
    pub(crate) fn path(&self) -> Result<PathBuf> {
        if !self.folder.is_absolute() || !self.folder.is_dir() {
            let why = format!("there is no folder {}", self.folder.display());
            return Err(Failure::new(Code::NotFound, why, "plug the drive in, or choose another folder")
                .because(cli::api::Reason::MissingFolder { folder: self.folder.display().to_string() }));
        }
        Ok(self.name.as_ref().map_or_else(|| self.folder.clone(), |name| self.folder.join(name)))
    }
}

/// The folders in a folder; for an empty path, the drives and the user's own folder.
pub(crate) async fn list_folders(State(gallery): GalleryState, body: Body) -> Outcome {
    let home = gallery.node.settings().home.value.clone();
    let chosen: Chosen = read_json(body).await?;
    Ok(object_response(&run_blocking(move || folder_list(&chosen, &home)).await??))
}

/// `drives` are those of the `folders` that are drives. `on_own_disk` tells whether a copy in the chosen folder would be lost
/// together with the home.
fn folder_list(chosen: &Chosen, home: &Path) -> Result<Value> {
    if chosen.folder.as_os_str().is_empty() {
        let drives = other_drives();
        let folders: Vec<PathBuf> = drives.iter().cloned().chain(UserFolders::OWN.home()).collect();
        return Ok(json!({"folders": texts_of(&folders), "drives": texts_of(&drives)}));
    }

    let folder = chosen.path()?;
    let folders = folders_in(&folder)?;
    let is_on_own_disk = !node::custody::further::is_on_other_disk(&folder, home);
    Ok(json!({"folders": texts_of(&folders), "on_own_disk": is_on_own_disk}))
}

fn texts_of(folders: &[PathBuf]) -> Vec<&str> {
    folders.iter().filter_map(|path| path.to_str()).take(FOLDERS_MAX).collect()
}

fn folders_in(folder: &Path) -> Result<Vec<PathBuf>> {
    let unread = |error| {
        Failure::new(
            Code::Denied,
            format!("cannot read {}: {error}", folder.display()),
            "choose another folder",
        )
    };
    let entries = fs::read_dir(folder).map_err(unread)?.flatten();
    let shown = entries.filter(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."));
    let mut folders: Vec<PathBuf> = shown.map(|entry| entry.path()).filter(|path| path.is_dir()).collect();
    folders.sort_by(|one, other| terminal::order::compare_paths(one, other));
    Ok(folders)
}

pub(crate) async fn show_last(State(gallery): GalleryState) -> Answer {
    let text = tokio::fs::read(gallery.guard.records.folder.path(LAST_BACKUP)).await.unwrap_or_default();
    object_response(&json!({"last": serde_json::from_slice::<Value>(&text).ok()}))
}

pub(crate) async fn make(State(gallery): GalleryState, body: Body) -> Answer {
    let work = |reporter: Reporter| async move {
        let dir = read_json::<Chosen>(body).await?.path()?;
        let backup =
            Backup { dir, settings: gallery.node.settings().file.clone(), verify: false, moving_out: false };
        let made = reporter.ask(&gallery.node.for_sender(Access::Local), backup).await?;
        if !made.report.stopped {
            let last = json!({"folder": made.report.dir, "at": rfc3339(clock_ms())}).to_string();
            // The backup is good also if this disk is too full for the note.
            let _ =
                run_blocking(move || gallery.guard.records.folder.write(LAST_BACKUP, last.as_bytes())).await;
        }
        Ok(made)
    };
    answer_with_progress(work).await
}

/// Goes on to the end if the browser leaves, since no node starts in a home that is half restored.
pub(crate) async fn restore(State(gallery): GalleryState, body: Body) -> Answer {
    let work = |reporter: Reporter| async move {
        let dir = read_json::<Chosen>(body).await?.path()?;
        let settings = gallery.node.settings().clone();
        let restore = run_blocking(move || {
            RestoreBackup::restore(&dir, &settings, &mut |done, total| {
                reporter.report(&Progress::new("restoring", done, total, "bytes"));
                true
            })
        });
        gallery.node.while_paused(async { restore.await? }).await.map(RestoredBackup::from)
    };
    answer_with_progress(work).await
}
