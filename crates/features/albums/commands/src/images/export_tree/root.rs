//! The top folder of a tree: whether its disk is there, and the lock by which one export at a time writes it.

use std::fs::{File, TryLockError};
use std::path::Path;

use platform::disk::{is_unmounted, mount_point};

use crate::images::writing::{create_folder, io_failure};
use commands_core::prelude::*;
use commands_core::progress::report_progress;

/// The file that marks a folder as a tree.
const MARK_NAME: &str = album_import::TREE_MARK;
const LOCK_RETRY: Duration = Duration::from_millis(200);

/// What has started an export.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Starter {
    /// The typed command, which alone may begin a tree anew.
    Person,
    /// The setting, when calotype starts or the disk may be back.
    Setting,
    /// The setting, after a change. Only the albums that lack something are looked at.
    Change,
}

/// A tree that is locked until this is dropped.
pub(super) struct Root {
    dir: PathBuf,
    mark: File,
    /// Where its disk is mounted.
    pub disk: String,
}

impl Root {
    /// Opens or begins a tree, and waits until no other export writes it. `former_disk` is where its disk was mounted the last time.
    pub(crate) async fn open(
        dir: &Path,
        former_disk: Option<String>,
        starter: Starter,
        progress_sender: &ProgressSender,
    ) -> Result<Self> {
        let dir = dir.to_owned();
        let root = blocking(move || Self::open_unlocked(dir, former_disk.as_deref(), starter)).await?;

        // Some network disks have no locks. No file is overwritten there either.
        while matches!(platform::lock::try_lock(&root.mark), Err(TryLockError::WouldBlock)) {
            if report_progress(progress_sender, "waiting for another export", 0, 1, "folders").is_break() {
                return Err(Failure::new(
                    Code::Busy,
                    "another export is writing that folder",
                    "try again later",
                ));
            }
            tokio::time::sleep(LOCK_RETRY).await;
        }
        Ok(root)
    }

    fn open_unlocked(dir: PathBuf, former_disk: Option<&str>, starter: Starter) -> Result<Self> {
        let mark_path = dir.join(MARK_NAME);
        let disk = mount_point(&dir).unwrap_or_default().display().to_string();

        if !mark_path.exists() {
            match former_disk {
                Some(former) if is_unmounted(former.as_ref(), disk.as_ref()) => {
                    let message = format!("the disk of {} is not connected at {former}", dir.display());
                    return Err(Failure::new(
                        Code::Unreachable,
                        message,
                        "connect it, or name another folder",
                    ));
                }
                _ if starter == Starter::Person => {}
                None if dir.parent().is_some_and(Path::is_dir) => {}
                _ => return Err(gone(&dir)),
            }
            create_folder(&dir)?;
        }

        let mark = File::options().write(true).create(true).truncate(false).open(&mark_path);
        let mark = mark.map_err(|error| io_failure(&mark_path, error))?;
        Ok(Root { dir, mark, disk })
    }

    /// Fails if the disk was taken out since the tree was opened.
    pub(crate) async fn require_presence(&self) -> Result<()> {
        let mark_path = self.dir.join(MARK_NAME);
        if blocking(move || mark_path.exists()).await { Ok(()) } else { Err(gone(&self.dir)) }
    }
}

fn gone(dir: &Path) -> Failure {
    let dir = dir.display().to_string();
    let hint = format!("connect its disk, or start over with \0/export {} --all-albums", as_argument(&dir));
    Failure::new(Code::Unreachable, format!("{dir} is not there, or was emptied"), hint)
}
