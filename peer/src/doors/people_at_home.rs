//! `calotype household`: has the crate `household` do the work, beside a node of the first home.

use std::path::PathBuf;

use cli::api::Command as _;
use cli::api::{BeforeLettingIn, HouseholdAction, HouseholdArguments, Reply, Result};
use cli::control::Control;
use cli::host::Host;
use cli::ui::{Meter, Paint, Ui, render_reply};
use cli::up::Up;
use cli::{DoorTask, NodeFlags};
use household::Removal;
use tokio_util::sync::CancellationToken;

use super::interrupt::Interrupt;
use super::perform::CommandError;
use super::{CANCELLED, Invocation, block_on, exit_code_of_output, question, up};

pub(crate) fn run(invocation: &Invocation, arguments: HouseholdArguments) -> Result<u8> {
    let action = arguments.action.unwrap_or(HouseholdAction::List);
    if matches!(action, HouseholdAction::Run) {
        household::end_with_standard_input();
        return up::run(
            invocation,
            Up { user: None, register: false, ready_file: None, node: NodeFlags::default() },
        );
    }

    block_on(async {
        let ui = invocation.ui();
        let mut interrupt = Interrupt::listen()?;
        // As for any command that only looks, a missing home is not made.
        let host = Host::open_for(
            &DoorTask::Ask(cli::api::Status::default().in_current_album().into()),
            &invocation.settings,
        )
        .await?;

        let reply = tokio::select! {
            reply = Box::pin(carry_out(invocation, action, &host, &ui)) => reply,
            () = interrupt.pressed() => Ok(None),
        };
        let code = reply.map(|reply| match reply {
            Some(reply) => exit_code_of_output(ui.print_reply(&reply)),
            None => CANCELLED,
        });

        host.close().await;
        code
    })
}

/// `None` if the user has said no.
async fn carry_out(
    invocation: &Invocation,
    action: HouseholdAction,
    host: &Host,
    ui: &Ui,
) -> Result<Option<Reply>> {
    let settings = &invocation.settings;

    Ok(Some(match action {
        HouseholdAction::List | HouseholdAction::Run => {
            Reply::new(household::list(settings, &host.control, !host.is_own()).await?)
        }
        HouseholdAction::Add { name, also } => {
            // Never the current album, which may be the user's own camera.
            let albums: Vec<String> =
                invocation.flags.album.iter().map(ToString::to_string).chain(also).collect();
            for album in &albums {
                if !may_let_in(album, &host.control, ui).await? {
                    return Ok(None);
                }
            }

            let added = household::add(settings, &host.control, &name.join(" "), &albums).await?;
            Reply::new(gallery_server::first_code(settings, added).await?)
        }
        HouseholdAction::Code { name } => {
            let person = household::find(settings, &name.join(" "))?;
            Reply::new(gallery_server::persons_code(settings, person).await?)
        }
        HouseholdAction::Remove { name, to } => {
            let context = invocation.context(&invocation.flags);
            let backup = to.map(|folder| cli::paths::resolve_path(&folder, &context)).transpose()?;
            return remove(invocation, &name.join(" "), backup, ui).await;
        }
    }))
}

async fn remove(
    invocation: &Invocation,
    name: &str,
    backup: Option<PathBuf>,
    ui: &Ui,
) -> Result<Option<Reply>> {
    let removal = Removal::begin(&invocation.settings, name).await?;

    if !invocation.flags.yes {
        let mut text = format!(
            "This deletes the home of {} on this computer, and disconnects their phones.\n",
            removal.name()
        );
        text += &render_reply(&Reply::new(removal.contents().await?), Paint::Plain, None).out;
        text += "The account stays at the central server, so nobody can be added under this name again.\n";
        text += match backup {
            Some(_) => "The account and all originals are first put into the folder that you have named.\n",
            None => {
                "Any links that they have published end. With --to DIR they would take their account, photos and links along.\n"
            }
        };
        let what_happens = format!("this deletes the home of {}", removal.name());
        if !question::is_agreed(text, "Remove the home?", &what_happens, ui).await? {
            ui.print_message("nothing was changed\n");
            return Ok(None);
        }
    }

    let mut meter = Meter::new(ui);
    let removed = removal.finish(backup, |progress| meter.update(progress)).await;
    meter.clear();
    Ok(Some(Reply::new(removed?)))
}

/// Puts the node's questions about a new member to the user. Returns whether all got a yes.
async fn may_let_in(album: &str, control: &Control, ui: &Ui) -> Result<bool> {
    let mut request = BeforeLettingIn {}.in_album(Some(album.into())).into();

    match Box::pin(question::ask_and_confirm(&mut request, control, ui, &CancellationToken::new())).await {
        Ok(_) => Ok(true),
        Err(CommandError::Failure(failure)) => Err(*failure),
        Err(CommandError::Declined | CommandError::BrokenPipe) => Ok(false),
    }
}
