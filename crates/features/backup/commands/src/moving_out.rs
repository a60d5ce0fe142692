//! The backup that a person takes along when they leave the household. It has their originals and none of the owner's secrets,
//! and both sides accept connections afterwards.

use backup_files::{BackupReport, Purpose};
use node::household::Household;
use vault_sync::HasVaults as _;

use crate::Backup;
use commands_core::common::transfers;
use commands_core::prelude::*;

/// About how much is fetched from the household's vaults before it is put into the backup, and may be freed again.
const BATCH_BYTES: u64 = 1 << 30;

pub(super) async fn back_up(
    request: Backup,
    node: &Handle,
    progress_sender: &ProgressSender,
) -> Result<BackupReport> {
    node::household::open_to_family(node).await?;

    let mut fetched = Vec::new();
    let report = loop {
        let paths = (request.dir.clone(), request.settings.clone());
        let made = backup_files::make_for(Purpose::MovingOut, node, paths, request.verify, progress_sender);
        let (report, _) = Box::pin(made).await?;
        transfers::end_use(node, fetched.clone());

        let lacking: BTreeSet<BlobHash> =
            report.lacking.iter().filter_map(|image| BlobHash::from_hex(&image.hash)).collect();
        let batch = node.read_snapshot(move |node| next_batch(node, &lacking)).await?;
        if batch.is_empty() || report.stopped {
            break report;
        }
        if batch == fetched {
            let names: Vec<String> = report.lacking.into_iter().map(|image| image.name).collect();
            let message = format!("nobody was removed, as the folder lacks {}", human::list_names(&names, 5));
            let hint = "check that the household's vault can be read, that this disk has enough space, and that the other one takes large files";
            return Err(Failure::new(Code::Partial, message, hint));
        }

        Box::pin(transfers::download(node, batch.clone(), "originals", progress_sender)).await?;
        fetched = batch;
    };

    let home = node.with(|node| node.home.path().to_owned()).await?;
    let device = node.with(|node| node.engine.me().map(|me| me.author.certificate.device.hex())).await?;
    let device = device.unwrap_or_default();
    let noted = blocking(move || node::household::note_moving_out(&Household::of(&home), &device)).await;
    noted.map_err(|error| {
        Failure::new(
            Code::Internal,
            format!("cannot write to the household's folder: {error}"),
            "check the disk",
        )
    })?;
    Ok(report)
}

/// Some of the `lacking` originals that would stay behind: in this home, or in a vault of the household.
fn next_batch(node: &Snapshot, lacking: &BTreeSet<BlobHash>) -> Vec<BlobHash> {
    let mut batch: Vec<BlobHash> = lacking.iter().copied().filter(|file| node.engine.is_here(file)).collect();
    let mut bytes = 0_u64;

    for vault in node.handle.vaults().all().iter().filter(|vault| vault.library().is_some()) {
        let Some(album) = node.engine.album(&vault.album()) else { continue };
        let custody = node::custody::Custody::of(node, album);

        // One that the vault has lost must not keep anybody from moving out.
        let is_due = |file: &BlobHash| {
            lacking.contains(file) && custody.places(file).any(|place| place.vault_id() == Some(vault.id))
        };
        for file in vault.originals_not_here(&node.engine).into_iter().filter(is_due) {
            batch.push(file);
            bytes =
                bytes.saturating_add(album.images_of_blob(&file).first().map_or(0, |view| view.image.size));
            if bytes >= BATCH_BYTES {
                return batch;
            }
        }
    }
    batch
}
