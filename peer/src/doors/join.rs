//! `join` for a person who has no account yet. This makes the account, shows its recovery words at once, and then enters the
//! album to which the code leads. So the person has the words even if entering the album fails.

use tokio_util::sync::CancellationToken;

use super::password;
use super::perform::{CommandError, ask_with_progress};
use commands::Newcomer;
use commands::api::{Code, Join, NewAccount, Reply, Session};
use commands::control::{self, Control};
use commands::ui::Ui;

/// Makes the account and enters the album. If `stop` is cancelled before the node has asked the central for the account, none is
/// made. After that the account is finished, as the central may have it already. The album is left out in both cases.
pub(super) async fn join_with_new_account(
    mut newcomer: Newcomer,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let session = loop {
        match ask_with_progress(newcomer.begin.clone().into(), control, ui, stop).await {
            Ok(Reply::Session(session)) => break session,
            Ok(_) => return Err(control::unexpected_reply().into()),
            // Stopped before the account was made. A failure after that has the account as its reply.
            Err(failure) if failure.reply.is_none() && stop.is_cancelled() => return Ok(()),
            // The name is taken, so ask the person for another one.
            Err(failure) if failure.code == Code::Exists && newcomer.was_asked_for_name => {
                let other_name =
                    tokio::task::spawn_blocking(move || password::ask_other_name(&failure.message));
                match other_name.await {
                    Ok(Some(name)) => newcomer.begin.account.user = name,
                    // The person gives up. By `stop` the caller knows that this was not done.
                    _ => {
                        stop.cancel();
                        return Ok(());
                    }
                }
            }
            Err(failure) => return Err(failure.into()),
        }
    };
    // With `--json` a command prints one object, so the account is shown together with the result.
    let account_printed = if ui.json { Ok(()) } else { ui.print_reply(&new_account(&session)) };
    let join = Join { code: newcomer.begin.code, host: None, account: None, timeout_ms: newcomer.timeout_ms };
    let join_result = tokio::select! {
        biased;
        () = stop.cancelled() => None,
        result = ask_with_progress(join.into(), control, ui, stop) => Some(result),
    };
    account_printed?;
    match join_result {
        None if ui.json => ui.print_reply(&new_account(&session))?,
        None => {}
        Some(Ok(Reply::Joined(mut joined))) => {
            joined.session = ui.json.then_some(session);
            ui.print_reply(&Reply::Joined(joined))?;
        }
        Some(Ok(other)) => ui.print_reply(&other)?,
        Some(Err(mut failure)) => {
            if control::was_ending(&failure) {
                // Callers repeat a command that failed because the node was just ending, as nothing was done then. But here the
                // account was made, so this returns another failure.
                failure = control::ended_before_reply();
            }
            if ui.json {
                failure.reply = new_account(&session).for_failure();
            }
            return Err(failure.into());
        }
    }
    Ok(())
}

fn new_account(session: &Session) -> Reply {
    Reply::Begun(NewAccount { session: session.clone() })
}
