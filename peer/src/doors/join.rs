//! `join CODE` for a person who has an invitation code for an album, but no account yet.
//!
//! It sends two requests to the node (the running peer): one makes the account, the other enters the album. Between the two it
//! shows the account's recovery words, so the person has them even if entering the album fails. With `--json` a command prints only
//! one object, so there the account is a part of the final reply or failure.

use tokio_util::sync::CancellationToken;

use super::password;
use super::perform::{CommandError, ask_with_progress};
use cli::api::{Begin, Code, Failure, JoinedAlbum, NewAccount, Reply, Session};
use cli::control;
use cli::control::Control;
use cli::ui::Ui;

/// Makes the account and enters the album. If `stop` is cancelled, the album is not entered. The account is still finished if the
/// node has asked the central server for it by then, because the server may have it already.
pub(super) async fn join_with_new_account(
    mut begin: Begin,
    was_asked_for_name: bool,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let Some(session) = make_account(&mut begin, was_asked_for_name, control, ui, stop).await? else {
        return Ok(());
    };
    // A failure to print does not keep the person out of the album, so it is returned only afterwards.
    let account_printed = if ui.json { Ok(()) } else { ui.print_reply(&new_account(&session)) };
    let join = begin.into_join();
    let join_result = tokio::select! {
        biased;
        () = stop.cancelled() => None,
        result = ask_with_progress(join.into(), control, ui, stop) => Some(result),
    };
    account_printed?;
    print_outcome(join_result, session, ui)
}

/// Makes the account. Returns `None` if that was stopped, or if the person gave up.
async fn make_account(
    begin: &mut Begin,
    was_asked_for_name: bool,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<Option<Session>, CommandError> {
    loop {
        match ask_with_progress(begin.clone().into(), control, ui, stop).await {
            Ok(reply) => return Ok(Some(reply.take()?)),
            // Stopped before the account was made. A failure after that has the account as its reply.
            Err(failure) if !failure.has_reply() && stop.is_cancelled() => return Ok(None),
            // The name is taken, so ask the person for another one.
            Err(failure) if failure.code == Code::Exists && was_asked_for_name => {
                let other_name =
                    tokio::task::spawn_blocking(move || password::ask_other_name(&failure.message));
                match other_name.await {
                    Ok(Some(name)) => begin.account.user = name,
                    // The person gives up. Cancelling `stop` makes the command end as after Ctrl-C.
                    _ => {
                        stop.cancel();
                        return Ok(None);
                    }
                }
            }
            Err(failure) => return Err(failure.into()),
        }
    }
}

/// Shows how entering the album went. `join_result` is `None` if it was stopped.
fn print_outcome(
    join_result: Option<Result<Reply, Failure>>,
    session: Session,
    ui: &Ui,
) -> Result<(), CommandError> {
    match join_result {
        None if ui.json => ui.print_reply(&new_account(&session))?,
        None => {}
        Some(Ok(reply)) => {
            let warnings = reply.warnings.clone();
            let joined = JoinedAlbum { session: ui.json.then_some(session), ..reply.take()? };

            let mut reply = Reply::new(joined);
            reply.warnings = warnings;
            ui.print_reply(&reply)?;
        }
        Some(Err(mut failure)) => {
            if control::was_ending(&failure) {
                // Callers repeat a command that failed because the node was just ending, as nothing was done then. But here the
                // account was made, so this returns another failure.
                failure = control::ended_before_reply();
            }
            if ui.json {
                failure = new_account(&session).attached_to(failure);
            }
            return Err(failure.into());
        }
    }
    Ok(())
}

fn new_account(session: &Session) -> Reply {
    Reply::new(NewAccount { session: session.clone() })
}
