//! Reports how the vaults are doing, as jobs. A disk in a drawer needs nobody as long as all photos that it lacks are safe without it.

use node::custody::Custody;
use node::custody::further::FurtherCopies;
use node::health::jobs::{Job, JobHealth, JobKind};
use vault_sync::HasVaults as _;

use crate::for_household::{reports_of_keys, wait_for_keys};
use commands_core::prelude::*;

/// It asks no storage.
pub(crate) async fn report_all(node: &Handle) -> Result<()> {
    node.vaults().loaded().await?;
    wait_for_keys(node, Duration::from_millis(200)).await;

    let read_reports = |node: &mut Node| {
        let is_here =
            |album: AlbumId| node.engine.album(&album).is_some() && !node::albums::has_quit(node, &album);
        let mut vaults = node.handle.vaults().all();
        vaults.retain(|vault| is_here(vault.album()) && !vault.is_shelved());

        let mut reports: Vec<_> = vaults.iter().map(|vault| report_of_vault(vault, &node.engine)).collect();
        reports.extend(reports_of_keys(node));
        reports
    };
    let reports = node.with(read_reports).await?;

    let reports = excuse_vaults(node, reports).await?;
    node.jobs().replace(JobKind::Vault, reports);
    Ok(())
}

fn report_of_vault(vault: &vault_sync::Vault, engine: &engine::Engine) -> (Job, JobHealth) {
    let health = vault.health(engine);
    let job = Job { kind: JobKind::Vault, id: vault.id.hex(), name: health.name, album: Some(vault.album()) };
    let health = JobHealth {
        last_success: health.last_success,
        lacking: health.lacking_files,
        lacking_since: health.lacking_since,
        lost: health.lost_files,
        lost_names: health.lost_names,
        error: health.error,
        failing_since: health.failing_since,
        is_remark: false,
    };
    (job, health)
}

/// Turns the failure of each vault that can wait into a remark.
async fn excuse_vaults(node: &Handle, mut reports: Vec<(Job, JobHealth)>) -> Result<Vec<(Job, JobHealth)>> {
    if !reports.iter().any(|(_, health)| health.is_long_away(clock_ms())) {
        return Ok(reports);
    }

    let excuse = move |node: &Snapshot| {
        for (job, health) in reports.iter_mut().filter(|(_, health)| health.is_long_away(clock_ms())) {
            health.is_remark = is_disk_that_can_wait(node, job);
        }
        reports
    };
    node.read_snapshot(excuse).await
}

fn is_disk_that_can_wait(node: &Snapshot, job: &Job) -> bool {
    let Some(album) = job.album.and_then(|id| node.engine.album(&id)) else { return false };
    let vaults = node.handle.vaults().of(album.id());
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
