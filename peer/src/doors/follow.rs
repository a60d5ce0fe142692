//! Runs `export --follow`: a round after each change of the album, and a report whenever a round has something new to say.

use std::time::Duration;

use cli::api::Command as _;
use cli::api::InAlbum;
use cli::api::{AwaitChange, Cause, Code, Export, ExportReport, ExportRound, Failure, Reply};
use cli::control::Control;
use cli::ui::Ui;
use node::health::jobs::{JobHealth, JobKind};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::folder_job::FolderJob;
use super::perform::{CommandError, ask_with_progress};
use super::question::ask_and_confirm;

/// Files arrive, and get deleted from the folder, without a change of the album. So there is a round after this time anyway.
const IDLE_SECONDS: u16 = 300;
const IDLE_SECONDS_WHILE_MISSING: u16 = 10;
/// After a round it rests as long as that took, up to this, so that an import is not slowed by a round for each photo.
const REST_MAX: Duration = Duration::from_secs(10);

/// How often it looks whether a node that has ended is back.
const NODE_RETRY: Duration = Duration::from_millis(500);

/// Keeps the folder current until it is stopped, or until the folder cannot be written at all.
pub(crate) async fn run(
    export: InAlbum<Export>,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let job = FolderJob::new(JobKind::Export, &export.dir, control);
    job.run(follow(export, &job, control, ui, stop)).await
}

/// What a round has left unwritten. Images that are not downloaded yet come by themselves; a clash does not end by itself.
fn health_after(report: &ExportReport) -> JobHealth {
    // A sidecar that another program has changed is that program's work, and no trouble.
    let clashes: Vec<String> =
        report.clashes.iter().filter(|name| !name.ends_with(".xmp")).cloned().collect();

    let mut health =
        JobHealth { lacking: (report.missing.len() + clashes.len()) as u64, ..JobHealth::default() };
    if !clashes.is_empty() {
        let message = format!("other files have the names of {}", terminal::human::list_names(&clashes, 5));
        health.error = Some(Failure::new(Code::Exists, message, "move those files out of the folder"));
    }
    health
}

async fn follow(
    export: InAlbum<Export>,
    job: &FolderJob<'_>,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let first_round = ExportRound { export: export.command, run: rand::random(), is_first: true };
    let (mut round, mut told) = (first_round.in_album(export.album), Vec::new());
    while !stop.is_cancelled() {
        let start = Instant::now();
        let reply = if round.is_first {
            ask_and_confirm(&mut round.clone().into(), control, ui, stop).await?
        } else {
            match ask_with_progress(round.clone().into(), control, ui, stop).await {
                Err(failure) if has_node_ended(&failure) => {
                    wait_for_node(control, ui).await;
                    continue;
                }
                reply => reply?,
            }
        };
        let mut report: ExportReport = reply.take()?;
        let Some(followed) = report.follow.clone() else { break };
        let seconds_max = if report.missing.is_empty() { IDLE_SECONDS } else { IDLE_SECONDS_WHILE_MISSING };
        let troubles = [&report.missing[..], &report.clashes, &followed.cleared.waiting].concat();
        let changes = report.written + report.sidecars + followed.cleared.changes();
        job.report(health_after(&report), round.is_first || changes > 0).await;
        if round.is_first {
            ui.print_reply(&Reply::new(report))?;
            ui.print_remark("the folder follows the album until you press Ctrl-C");
        } else if changes > 0 || !followed.cleared.kept.is_empty() || troubles != told {
            // A person has read that note.
            report.turned = if ui.json { report.turned } else { 0 };
            ui.print_reply(&Reply::new(report))?;
        }
        told = troubles;
        // The album may be renamed, or another become the current one.
        round.album = Some(followed.album_id.into());
        round.is_first = false;
        sleep(start.elapsed().min(REST_MAX)).await;

        let change = AwaitChange { album_id: followed.album_id, ops: followed.ops, seconds_max };
        match control.ask_at_once(change.into()).await {
            Err(failure) if has_node_ended(&failure) => wait_for_node(control, ui).await,
            reply => drop(reply?),
        }
    }
    Ok(())
}

fn has_node_ended(failure: &Failure) -> bool {
    // A node whose loop has ended still answers the requests that were running, until its process ends.
    matches!(failure.cause(), Some(Cause::ShuttingDown | Cause::EndedBeforeRequest | Cause::EndedBeforeReply))
}

/// The running calotype stops at each update. Starting a node here would keep the new one from starting.
async fn wait_for_node(control: &Control, ui: &Ui) {
    ui.print_remark("calotype has stopped here; the folder follows again when it is back");
    loop {
        sleep(NODE_RETRY).await;
        if control.is_reachable().await {
            return;
        }
    }
}
