//! What the commands have in common that cover a whole household: `backup`, `export`, and those of a vault for all albums. The first home's
//! node sends each person's node a request of the same kind, one after the other.

use messages::Progress;
use node::household::{CoveredPerson, Household, PersonsHome};
use tokio_util::sync::CancellationToken;

use crate::control::{Control, suspended_failure};
use crate::prelude::*;

const HINT: &str = "`calotype household` tells how each home is doing; then give the command again";

/// The homes that the commands of this home cover besides its own. Only a first home has any. Blocks.
pub fn covered_homes(home: &std::path::Path) -> Result<Vec<PersonsHome>> {
    node::albums::Inventory::people(home).map_err(|error| {
        let message = format!("cannot read {}: {error}", Household::of(home).folder().display());
        Failure::new(Code::Denied, message, "check that the folder is yours")
    })
}

/// [`covered_homes`] of this node.
pub async fn people_of(node: &Handle) -> Result<Vec<PersonsHome>> {
    let home = node.with(|node| node.home.path().to_owned()).await?;
    blocking(move || covered_homes(&home)).await
}

/// Sends a request to a person's node, and passes its progress on. If the user stops the command, that node is told to stop too.
pub async fn ask<C: crate::command::Asking>(
    person: &PersonsHome,
    command: C,
    progress_sender: &ProgressSender,
) -> Result<C::Reply> {
    Box::pin(ask_any(person, command.into(), progress_sender)).await?.take()
}

async fn ask_any(person: &PersonsHome, request: Request, progress_sender: &ProgressSender) -> Result<Reply> {
    person.require_present()?;
    let Some(control) = Control::attach(&person.path).await else {
        return Err(Failure::new(Code::Unreachable, "the home is not running", HINT));
    };
    if let Some(process_id) = control.suspended_process().await {
        return Err(suspended_failure(process_id));
    }

    let pass_on = |progress: &Progress| {
        let doing = format!("{}: {}", person.name, progress.doing);
        let _ = progress_sender.try_send(Progress { doing, ..progress.clone() });
    };
    let stop = CancellationToken::new();
    let mut reply = Box::pin(control.ask_until(request, &stop, pass_on));

    tokio::select! {
        reply = &mut reply => return reply,
        () = progress_sender.closed() => stop.cancel(),
    }
    reply.await
}

/// The entry of a report for this person.
pub fn outcome(person: PersonsHome, failure: Option<Failure>) -> CoveredPerson {
    CoveredPerson { name: person.name, error: failure.map(|failure| failure.message) }
}

/// The line that names those for whom the command has worked.
pub fn covered_line(people: &[CoveredPerson]) -> Option<String> {
    let covered = people.iter().filter(|person| person.error.is_none());
    let names: Vec<String> = covered.map(|person| person.name.clone()).collect();

    (!names.is_empty()).then(|| format!("also for {}\n", human::list_names(&names, 10)))
}

/// The failure that names those for whom it has not. `what` begins its message, such as "the backup lacks".
pub fn shortfall(people: &[CoveredPerson], what: &str) -> Option<Failure> {
    let describe = |person: &CoveredPerson| {
        let error = shorten(person.error.as_ref()?, REASON_COLUMNS);
        Some(format!("{} ({error})", shorten(&person.name, USER_NAME_COLUMNS)))
    };
    let failed: Vec<String> = people.iter().filter_map(describe).collect();

    (!failed.is_empty()).then(|| Failure::new(Code::Partial, format!("{what} {}", failed.join(", ")), HINT))
}
