//! `calotype restore-backup`: fills an empty home from a backup. No node runs meanwhile, so the work is done in this process.
//! This file shows its progress, and stops it at Ctrl-C. A merge into a home that has an account is an ordinary request.

use tokio_util::sync::CancellationToken;

use super::interrupt::Interrupt;
use super::perform::fail_if_incomplete;
use super::{CANCELLED, Invocation, block_on, exit_code_of_output, run_blocking};
use cli::api::{Progress, RestoreBackup, Result};
use cli::paths::resolve_path;
use cli::ui::Meter;

pub(crate) fn run(invocation: &Invocation, flags: &RestoreBackup) -> Result<u8> {
    let dir = resolve_path(&flags.dir, &invocation.context(&invocation.flags))?;
    if let Some(task) = RestoreBackup::merge_task(&dir, &invocation.settings) {
        return super::oneshot::run_task(invocation, Ok(task));
    }

    let (ui, settings) = (invocation.ui(), invocation.settings.clone());
    block_on(async {
        let (mut interrupt, stop) = (Interrupt::listen()?, CancellationToken::new());
        let is_stopped = stop.clone();
        let meter_ui = ui.clone();
        let work = run_blocking(move || {
            let mut meter = Meter::new(&meter_ui);
            RestoreBackup::restore(&dir, &settings, &mut |done, total| {
                meter.update(&Progress::new("restoring", done, total, "bytes"));
                !is_stopped.is_cancelled()
            })
        });
        tokio::pin!(work);
        let report = loop {
            tokio::select! {
                report = &mut work => break report??,
                // A second Ctrl-C does not wait.
                () = interrupt.pressed() => match stop.is_cancelled() {
                    true => return Ok(CANCELLED),
                    false => stop.cancel(),
                },
            }
        };
        let was_stopped = report.stopped;
        let settings = invocation.settings.clone();
        let reply = run_blocking(move || RestoreBackup::finish(report, &settings)).await?;
        let code = exit_code_of_output(ui.print_reply(&fail_if_incomplete(cli::api::Reply::new(reply))?));
        Ok(if was_stopped { CANCELLED } else { code })
    })
}
