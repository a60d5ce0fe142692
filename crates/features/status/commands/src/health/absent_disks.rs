//! Decides when a disk in a drawer needs nobody: as long as all photos that it lacks are safe without it.

use node::custody::Custody;
use node::custody::further::{self, CopyKind, FurtherCopies, Presence};
use node::health::jobs::{EXPORT_FOLDER_JOB, Job, JobHealth, JobKind, JobState};

use crate::health::safety::safety_of;
use commands_core::prelude::*;

/// Whether a job has been out of reach for so long that it would need attention.
fn is_long_away(health: &JobHealth) -> bool {
    let is_away = health.error.as_ref().is_some_and(|error| error.code == Code::Unreachable);
    let unexcused = JobHealth { is_remark: false, ..health.clone() };

    is_away && health.lost == 0 && unexcused.state(clock_ms()) == JobState::Attention
}

/// Turns the failure of each such vault into a remark.
pub(super) async fn excuse_vaults(
    node: &Handle,
    mut reports: Vec<(Job, JobHealth)>,
) -> Result<Vec<(Job, JobHealth)>> {
    if !reports.iter().any(|(_, health)| is_long_away(health)) {
        return Ok(reports);
    }

    let excuse = move |node: &Snapshot| {
        for (job, health) in reports.iter_mut().filter(|(_, health)| is_long_away(health)) {
            health.is_remark = is_disk_that_can_wait(node, job);
        }
        reports
    };
    node.read_snapshot(excuse).await
}

fn is_disk_that_can_wait(node: &Snapshot, job: &Job) -> bool {
    let Some(album) = job.album.and_then(|id| node.engine.album(&id)) else { return false };
    let vaults = node.handle.vaults.of(album.id());
    let Some(vault) = vaults.iter().find(|vault| vault.id.hex() == job.id) else { return false };

    // Nobody puts a server into a drawer.
    if !vault.place().is_folder() {
        return false;
    }

    let custody = Custody::of(node, album);
    let further = FurtherCopies::of(node);
    let is_safe = |file: &BlobHash| further.is_safe(file, &custody.verdict(file));

    // It also lacks what is in the trash, and entries that were added without a file.
    let is_photo = |file: &BlobHash| album.images_of_blob(file).iter().any(|view| view.image.shape.is_some());
    vault.lacking_originals().iter().all(|file| is_safe(file) || !is_photo(file))
}

/// The same for the tree of the setting `export_folder`. That job reports by itself, so its report is replaced.
pub(super) async fn excuse_export_folder(node: &Handle) -> Result<()> {
    let is_absent_tree = |(job, health): &(Job, JobHealth)| {
        job.kind == JobKind::Export && job.id == EXPORT_FOLDER_JOB && is_long_away(health)
    };
    let Some((job, health)) = node.jobs().list().into_iter().find(is_absent_tree) else {
        return Ok(());
    };

    // The job fails in the same way if its disk is there, and an original is out of reach.
    further::look_at_folders(node).await;
    let folder = PathBuf::from(&job.name);
    let whole_home = node.load_whole_home().await?;
    let can_wait = move |node: &Snapshot| {
        let is_away = FurtherCopies::of(node).records().any(|record| {
            record.kind == CopyKind::Tree
                && record.presence == Presence::Away
                && std::path::Path::new(&record.place) == folder
        });
        is_away && safety_of(node, whole_home).0.risks.is_empty()
    };

    let is_remark = node.read_snapshot(can_wait).await?;
    node.jobs().report(job, JobHealth { is_remark, ..health });
    Ok(())
}
