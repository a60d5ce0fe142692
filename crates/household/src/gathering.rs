//! Has the people's homes running for the time of one command that covers them, such as `backup`.

use commands::DoorTask;
use commands::api::Request;
use commands::extension::ParsedLine;
use commands::settings::Settings;

use crate::process::PersonsNode;
use crate::{locks, managed_by, people_of};

/// The nodes of the people's homes. Those that were started for it end when it is dropped.
#[derive(Default)]
pub struct Gathering(Vec<PersonsNode>);

impl Gathering {
    /// Starts the homes that the task covers and that are not running. A home that does not start is left out, and the command
    /// names it.
    pub async fn for_task(task: &DoorTask, settings: &Settings) -> Self {
        if covers_household(task) { Self::of_all(settings).await } else { Gathering::default() }
    }

    /// The same for a task whose flags decide whether it covers the household. `line` is what the user has typed for it.
    pub async fn for_line(task: &DoorTask, line: &ParsedLine, settings: &Settings) -> Self {
        let is_export = matches!(task, DoorTask::Ask(request) if request.exports_all_albums(line));
        if is_export { Self::of_all(settings).await } else { Self::for_task(task, settings).await }
    }

    async fn of_all(settings: &Settings) -> Self {
        let mut gathering = Gathering::default();
        let Ok(household) = managed_by(settings) else {
            return gathering;
        };

        for person in people_of(&household).unwrap_or_default() {
            let reach = async {
                crate::require_account(&person)?;

                // A removal holds the lock for as long as its question is open.
                if let Some(node) = PersonsNode::running(&person.path).await? {
                    return Ok(node);
                }

                let _lock = locks::lock_home(&household, &person.name).await?;
                PersonsNode::reach(settings, &person.path).await
            };
            gathering.0.extend(reach.await.ok());
        }
        gathering
    }

    /// Ends the homes that were started for it, and waits until they are closed.
    pub async fn leave(self) {
        for node in self.0 {
            node.leave().await;
        }
    }
}

fn covers_household(task: &DoorTask) -> bool {
    let (DoorTask::Ask(request)
    | DoorTask::Confirm { request, .. }
    | DoorTask::CutOff { request, .. }
    | DoorTask::AddVault { request, .. }) = task
    else {
        return false;
    };

    match request {
        Request::Backup(_) | Request::MergeBackup(_) => true,
        Request::AddLibrary(_) | Request::RevokeDevice(_) => true,
        Request::Status | Request::Doctor => true,
        Request::RemoveVault(remove) => remove.all_albums,
        _ => false,
    }
}
