//! `calotype fsck`: checks the home (the folder with the user's account and albums) for damaged files, and repairs what it can.
//! `node::check` does the work, while no peer runs in the home. This file shows its progress, and turns damage into a failure.

use std::time::Duration;

use super::{Invocation, exit_code_of_output};
use commands::api::{Code, Failure, Progress, Reply, Result};
use commands::ui::Meter;

/// How long to wait for another process that is just leaving the home.
const LOCK_WAIT: Duration = Duration::from_secs(5);

pub fn run(invocation: &Invocation) -> Result<u8> {
    let ui = invocation.ui();
    let mut meter = Meter::new(&ui);
    let report = node::check(&invocation.settings.home.value, LOCK_WAIT, &mut |so_far| {
        meter.update(&Progress::new("checking", so_far.checked, so_far.total, "images"));
        // The check goes on.
        true
    });
    drop(meter);
    let report = report?;
    let was_damaged = report.rebuilt || !report.bad_images.is_empty();
    if !was_damaged && report.unreadable.is_empty() {
        return Ok(exit_code_of_output(ui.print_reply(&Reply::Checked(report))));
    }
    let (message, hint) = if was_damaged {
        (
            "this home had damage; what was damaged is in bad/",
            "start calotype: it fetches what is missing from other members",
        )
    } else {
        ("some files cannot be read", "check the disk, then try again")
    };
    Err(Failure { reply: Reply::Checked(report).for_failure(), ..Failure::new(Code::Damaged, message, hint) })
}
