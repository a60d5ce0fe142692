//! Has the people's homes running for the time of one command that covers them, such as `backup`.

use cli::DoorTask;
use cli::api::{AddLibrary, Backup, Doctor, ExportTree, MergeBackup, RemoveVault, RevokeDevice, Status};
use cli::settings::Settings;

use crate::process::PersonsNode;
use crate::{locks, managed_by, people_of};

/// The nodes of the people's homes. Those that were started for it end when it is dropped.
#[derive(Default)]
pub struct Gathering(Vec<PersonsNode>);

impl Gathering {
    /// Starts the homes that the task covers and that are not running. A home that does not start is left out, and the command
    /// names it.
    pub async fn for_task(task: &DoorTask, settings: &Settings) -> Self {
        let mut gathering = Gathering::default();
        if !covers_household(task) {
            return gathering;
        }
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
    let (DoorTask::Ask(request) | DoorTask::AddVault { request, .. }) = task else { return false };

    let copies_all = request.is::<Backup>() || request.is::<MergeBackup>() || request.is::<ExportTree>();
    let changes_all = request.is::<AddLibrary>()
        || request.is::<RevokeDevice>()
        || request.get::<RemoveVault>().is_some_and(|remove| remove.all_albums);

    copies_all || changes_all || request.is::<Status>() || request.is::<Doctor>()
}
