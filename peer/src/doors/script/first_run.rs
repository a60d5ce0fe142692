//! Lets the scripts of several new peers run side by side, as when the README's lines are piped into three programs.
//!
//! People at three terminals wait for each other without thinking of it. A script is through in a second, and its peer ends with it.
//! So a *first run*, a script that has registered without a password file, waits where they would: for the account that it lets in,
//! for the album that it enters, and at its end for the other members.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::doors::oneshot::SYNC_MS;
use crate::doors::perform::CommandError;
use cli::DoorTask;
use cli::api::Command as _;
use cli::api::{AddUser, Cause, Code, EnterAlbum, Members, Result, Sync, SyncReport};
use cli::control::Control;
use cli::ui::{Ui, clean};

/// The longest of each of these waits.
pub(crate) const WAIT: Duration = Duration::from_secs(30);
/// Time between two tries. The central server limits how often it is asked.
pub(crate) const PAUSE: Duration = Duration::from_millis(500);
/// When the album has not changed for this long, the other scripts are taken to be through.
const QUIET: Duration = Duration::from_secs(3);

/// What another peer has yet to do, if that may be why a task has failed.
pub(crate) fn awaited_step(task: &DoorTask, error: &CommandError) -> Option<String> {
    let CommandError::Failure(failure) = error else { return None };

    let lacks_account = matches!(failure.cause(), Some(Cause::NoAccount { .. }));

    if let Some(add) = task.request::<AddUser>().filter(|_| lacks_account) {
        return Some(format!("{} to register", clean(&add.user)));
    }

    let enter = task.request::<EnterAlbum>()?;
    let may_come = matches!(failure.code, Code::NotFound | Code::Unreachable);
    may_come.then(|| format!("a member of {} to let you in", clean(&enter.album)))
}

pub(crate) fn tell_of_wait(awaited: &str, ui: &Ui) {
    ui.print_message(&format!("waiting up to {} s for {awaited}\n", WAIT.as_secs()));
}

/// Waits until each member of the current album has been online, and the album has come to rest.
pub(crate) async fn wait_for_members(control: &Control, ui: &Ui) -> Result<()> {
    let read_members = || control.get(Members {}.in_current_album());
    if read_members().await?.members.len() < 2 {
        return Ok(());
    }
    tell_of_wait("the other members to sync", ui);

    let deadline = Instant::now() + WAIT;
    let mut met = BTreeSet::new();
    let mut digest = String::new();
    let mut quiet_since = Instant::now();
    while Instant::now() < deadline && quiet_since.elapsed() < QUIET {
        tokio::time::sleep(PAUSE).await;

        let members = read_members().await?.members;
        met.extend(members.iter().filter(|member| member.online).map(|member| member.user_id));
        let has_met_all = members.iter().all(|member| met.contains(&member.user_id));

        let sync = Sync { timeout_ms: SYNC_MS, quiet: true, one_copy: false }.in_current_album();
        let report: SyncReport = control.ask_at_once(sync.into()).await?.take()?;
        if !has_met_all || !report.synced || report.digest != digest {
            quiet_since = Instant::now();
        }
        digest = report.digest;
    }
    Ok(())
}
