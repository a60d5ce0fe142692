//! Keeps an export of one album out of a folder that is watched for another album.
//!
//! A watcher leaves out the subfolders that it knows as calotype's own. But it takes what is written into the watched folder itself,
//! into a subfolder that has other photos too, or onto a disk that keeps no labels.

use std::path::Path;

use album_import::is_own_folder;
use node::health::jobs::JobKind;

use super::writing::FolderWriter;
use commands_core::prelude::*;

/// The folders that are being watched for other albums than one, as paths without links.
pub(super) struct WatchedForOthers(Vec<PathBuf>);

impl WatchedForOthers {
    /// `album` is the label of the album that is exported.
    pub(crate) async fn find(node: &Handle, album: Option<AlbumLabel>) -> Result<Self> {
        let jobs = node.jobs().list();
        let of_others = move |node: &mut Node| {
            let exported = node.followed(node.album_id(album.as_deref())?);
            let watchers = jobs.into_iter().map(|(job, _)| job).filter(|job| job.kind == JobKind::Watch);
            let others = watchers.filter(|job| job.album.is_some_and(|fed| node.followed(fed) != exported));
            Ok::<_, Failure>(others.map(|job| job.id).collect::<Vec<String>>())
        };
        let folders = node.with(of_others).await??;

        let resolve =
            move || folders.iter().filter_map(|folder| Path::new(folder).canonicalize().ok()).collect();
        Ok(WatchedForOthers(blocking(resolve).await))
    }

    /// Opens the folder of a plain export, unless a watcher would take its files. Blocks.
    pub(crate) fn open_export(&self, dir: PathBuf) -> Result<FolderWriter> {
        let writer = FolderWriter::open_for_export(dir.clone())?;
        let Ok(true_dir) = dir.canonicalize() else { return Ok(writer) };

        for watched in self.0.iter().filter(|watched| true_dir.starts_with(watched)) {
            let mut subfolders = true_dir.ancestors().take_while(|folder| *folder != watched.as_path());
            if !subfolders.any(is_own_folder) {
                return Err(refusal(watched));
            }
        }
        Ok(writer)
    }

    /// For `export --follow`, whose ledger marks any folder but the watched one itself. Blocks.
    pub(crate) fn refuse_watched(&self, dir: &Path) -> Result<()> {
        match dir.canonicalize() {
            Ok(true_dir) if self.0.contains(&true_dir) => Err(refusal(&true_dir)),
            _ => Ok(()),
        }
    }
}

fn refusal(watched: &Path) -> Failure {
    let message =
        format!("{} is watched, so these photos would be added to another album", watched.display());
    Failure::new(
        Code::Usage,
        message,
        "export into a folder outside of it; \0/copyImage copies between albums",
    )
}
