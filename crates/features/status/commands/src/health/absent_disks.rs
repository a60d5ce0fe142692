//! Decides when a disk in a drawer needs nobody: as long as all photos that it lacks are safe without it.

use node::custody::further::{self, CopyKind, FurtherCopies, Presence};
use node::health::jobs::{EXPORT_FOLDER_JOB, Job, JobHealth, JobKind};

use crate::health::safety::safety_of;
use commands_core::prelude::*;

/// Turns the failure of the tree of the setting `export_folder` into a remark if it can wait. That job reports by itself, so its report is replaced.
pub(super) async fn excuse_export_folder(node: &Handle) -> Result<()> {
    let is_absent_tree = |(job, health): &(Job, JobHealth)| {
        job.kind == JobKind::Export && job.id == EXPORT_FOLDER_JOB && health.is_long_away(clock_ms())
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
