//! The login of `calotype up --user NAME`, which with `--register` makes the account first.
//!
//! A service starts again and again with the same arguments, so this must work when the account exists already.

use std::io::IsTerminal as _;

use crate::doors::{Invocation, password};
use cli::api::Command as _;
use cli::api::{Code, Failure, NewAccount, PartlyDone as _, Reply, Request, Result};
use cli::control::Control;
use cli::ui::{Ui, clean};
use cli::up::Up;
use cli::{DoorTask, PasswordCommand, PasswordSource};

/// Logs in or registers the named user. If the running peer has that user already, it needs neither password nor server.
pub(crate) async fn log_in(invocation: &Invocation, flags: &Up, control: &Control, ui: &Ui) -> Result<()> {
    let Some(user) = flags.user.clone() else { return Ok(()) };
    if control.get(cli::api::Prompt::default().in_current_album()).await?.user.as_ref() == Some(&user) {
        return Ok(());
    }
    let source = invocation.context(&invocation.flags).password_source("calotype up --user", &user)?;
    if !flags.register {
        let login = request_with_password(PasswordCommand::Login(user.clone()), &source).await?;
        return control.ask_at_once(login).await.map(drop);
    }
    let register = request_with_password(PasswordCommand::Register(user.clone()), &source).await?;
    match show_recovery_words(control.ask_at_once(register).await, ui) {
        // The account may be this device's own, from an earlier start that did not finish. Then a login works. It reads the
        // password again, which standard input does not allow.
        Err(name_taken) if name_taken.code == Code::Exists && source != PasswordSource::Stdin => {
            let login = request_with_password(PasswordCommand::Login(user.clone()), &source).await?;
            show_recovery_words(control.ask_at_once(login).await, ui).map_err(|_| name_taken)
        }
        result => result,
    }
}

/// Reads the password, and makes the request for a login or a registration.
async fn request_with_password(command: PasswordCommand, source: &PasswordSource) -> Result<Request> {
    let task = DoorTask::NeedsPassword { command, from: source.clone() };
    match tokio::task::spawn_blocking(move || password::complete_task(task)).await {
        Ok(Ok(DoorTask::Ask(request))) => Ok(request),
        Ok(Err(password::NoPassword::Failure(failure))) => Err(failure),
        _ => Err(Failure::new(Code::Auth, "no password was given", "give it with --password-file FILE")),
    }
}

/// Shows a new account's recovery words, if stdout is a terminal. Otherwise it may be a log, and the words must not get into one.
/// `answer` is that to a registration or login. If it is a failure, this returns it.
fn show_recovery_words(answer: Result<Reply>, ui: &Ui) -> Result<()> {
    let (reply, failure) = match answer {
        Ok(reply) => (Some(reply), None),
        // The account may have been made although something after that has failed.
        Err(failure) => (failure.any_reply().cloned(), Some(failure)),
    };
    if let Some(Ok(session)) = reply.map(Reply::take::<cli::api::Session>)
        && session.recovery_words.is_some()
    {
        if std::io::stdout().is_terminal() {
            // This fails only if the terminal is gone.
            let _ = ui.print_reply(&Reply::new(NewAccount { session }));
        } else {
            ui.print_message(&format!(
                "registered {}; `calotype recovery-words` shows the 24 words that bring the account back\n",
                clean(&session.user)
            ));
        }
    }
    failure.map_or(Ok(()), Err)
}
