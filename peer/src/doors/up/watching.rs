//! Watches the folder of the setting `watch_folder` for as long as `up` runs.

use std::path::Path;
use std::time::Duration;

use cli::api::{Code, Failure, FolderOwner, WatchedAlbum, WatchedFolder, bind_watch_folder};
use cli::control::Control;
use cli::ui::Ui;
use node::health::jobs::{JobHealth, JobKind};
use node::run::Handle;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::doors::Invocation;
use crate::doors::folder::{self, IfRefused, RETRY_MIN, longer_pause};
use crate::doors::folder_job::FolderJob;
use crate::doors::perform::CommandError;

/// The longest pause while the folder's album does not exist yet. Somebody may be about to create it, and be waiting then.
const ALBUM_RETRY_MAX: Duration = Duration::from_secs(30);

/// Returns only if there is no such setting, or if it belongs to another home.
pub(super) async fn watch_folder(invocation: &Invocation, node: &Handle, control: &Control, ui: &Ui) {
    let Some(dir) = invocation.settings.watch_folder.value.clone() else { return };
    let Some(album) = wait_for_album(invocation, &dir, node, control, ui).await else { return };

    let folder = WatchedFolder { album: None, dir, strip_gps: false, exclude: Vec::new() };
    let (folder, job) = folder::bind(folder, &album, control, ui);
    let job = job.beside(node);

    let keep_trying = async {
        let mut pause = RETRY_MIN;
        loop {
            let never = CancellationToken::new();
            let result = folder::run_as_job(&folder, &job, IfRefused::Retry, control, ui, &never).await;
            if let Err(CommandError::Failure(failure)) = result {
                report(&failure, &job, ui).await;
            }

            sleep(pause).await;
            pause = longer_pause(pause);
        }
    };
    job.run(keep_trying).await
}

/// Tries until the folder's album is clear, and meanwhile reports why nothing is added. `None` if the setting is another home's.
async fn wait_for_album(
    invocation: &Invocation,
    dir: &Path,
    node: &Handle,
    control: &Control,
    ui: &Ui,
) -> Option<WatchedAlbum> {
    let job = FolderJob::new(JobKind::Watch, dir, control).beside(node);

    let keep_trying = async {
        let mut pause = RETRY_MIN;
        let mut last_failure = None;
        loop {
            let album_flag = invocation.flags.album.clone();
            let failure = match bind_watch_folder(node, &invocation.settings, dir, album_flag).await {
                Ok(owner) => return owner,
                Err(failure) => failure,
            };
            if last_failure.as_ref() != Some(&failure) {
                report(&failure, &job, ui).await;
            }

            // To find that the album is unclear, the whole folder is searched. So that is repeated seldom.
            sleep(if failure.code == Code::Ambiguous { pause } else { pause.min(ALBUM_RETRY_MAX) }).await;
            pause = longer_pause(pause);
            last_failure = Some(failure);
        }
    };

    match job.run(keep_trying).await {
        FolderOwner::ThisHome(album) => Some(album),
        FolderOwner::OtherHome(home) => {
            let line = format!("not watching {}: it feeds the home {}", dir.display(), home.display());
            ui.print_message(&format!("{}\n", terminal::clean(&line)));
            None
        }
    }
}

async fn report(failure: &Failure, job: &FolderJob<'_>, ui: &Ui) {
    // This fails only if nobody reads the output.
    let _ = ui.print_failure(failure);

    let has_worked = false;
    job.report(JobHealth::failed(failure.clone()), has_worked).await;
}
