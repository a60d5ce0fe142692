//! Lets a shell command read photos from a home whose disk is read-only or full. Its node runs offline, with a temporary copy of the home's database.

use store::CopyForReading;

use crate::api::{Code, Failure, Result};
use commands_core::command::DoorTask;
use commands_core::settings::Settings;

pub(crate) const NOTE: &str = "the home's disk is full or read-only, so nothing is synced or remembered\n";

pub(crate) fn only_reads(task: &DoorTask) -> bool {
    matches!(task, DoorTask::Ask(request) if request.only_looks() || request.only_copies_out())
}

/// Returns the copy, and settings that have it as their home. Blocks.
pub(crate) fn copy(settings: &Settings) -> Result<(CopyForReading, Settings)> {
    let failed = |error: std::io::Error| {
        let message = format!("the home cannot be written, and its database cannot be copied: {error}");
        Failure::new(Code::Denied, message, "copy the whole home to another disk, and name it with --home")
    };
    let copy = CopyForReading::of(&settings.home.value, &std::env::temp_dir()).map_err(failed)?;

    let mut in_copy = settings.clone();
    in_copy.home.value = copy.home();
    Ok((copy, in_copy))
}
