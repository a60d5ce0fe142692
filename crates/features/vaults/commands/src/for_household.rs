//! A vault for all albums is one for the whole household. The first home passes it on to each person's home, which then writes its
//! own albums there with its own keys.
//!
//! Effects of `PassOnVaults`: part of `household add`.

use node::health::jobs::{Job, JobHealth, JobKind};
use node::household::{CoveredPerson, PersonsHome};
use vault_sync::HasVaults as _;
use vault_sync::Library;

use crate::add_library::AddLibrary;
use crate::remove_vault::{OnlyCopies, RemoveVault, absent_text};
use commands_core::common::covering;
use commands_core::prelude::*;

/// Gives a new person's home the vaults for all albums that this one has. `household add` sends it to the first home.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PassOnVaults {
    pub name: String,
    /// It does not have its final name yet.
    pub home: PathBuf,
}

impl Command for PassOnVaults {
    const NAME: &str = "pass-on-vaults";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let person = PersonsHome { name: self.name, path: self.home };

        let mut first_failure = None;
        for library in call.node.vaults().libraries() {
            if let Err(failure) = pass_on_if_there(call.node, &library, &person, call.progress).await {
                first_failure.get_or_insert(failure);
            }
        }
        first_failure.map_or_else(|| reply_done("passed on"), Err)
    }
}

/// Adding a place makes its folder. For a stick that is not plugged in, that would be a folder on this disk.
async fn pass_on_if_there(
    node: &Handle,
    library: &Library,
    person: &PersonsHome,
    progress_sender: &ProgressSender,
) -> Result<()> {
    if Library::marker_at(&library.place).await?.is_none() {
        let message = format!("the vault {} is not at {}", library.name, library.place.address);
        return Err(Failure::new(Code::NotFound, message, "plug it in"));
    }
    pass_on(node, library, person, progress_sender).await
}

async fn pass_on(
    node: &Handle,
    library: &Library,
    person: &PersonsHome,
    progress_sender: &ProgressSender,
) -> Result<()> {
    // The key comes first, so that no photo is there which nobody could get back.
    Box::pin(library.keep_spare_key(node, &person.path)).await?;

    let request = AddLibrary {
        place: library.place.clone(),
        name: Some(library.name.clone()),
        previews_only: Some(library.previews_only),
        password: None,
        fingerprint: None,
    };
    covering::ask(person, request, progress_sender).await.map(drop)
}

/// Has each person's home use this library, with its present secret and settings.
pub(super) async fn add_for_people(
    node: &Handle,
    library: &Library,
    progress_sender: &ProgressSender,
) -> Result<Vec<CoveredPerson>> {
    let mut covered = Vec::new();
    for person in covering::people_of(node).await? {
        let failure = pass_on(node, library, &person, progress_sender).await.err();
        covered.push(covering::outcome(person, failure));
    }
    Ok(covered)
}

/// Has each person's home stop using this library. Their files stay. Returns the names of those who have used it, each
/// with a warning if their home lacks originals that the vault has.
/// Errors: that of the first home which cannot be asked.
pub(super) async fn remove_for_people(
    node: &Handle,
    library: &Library,
    only_copies: OnlyCopies,
    progress_sender: &ProgressSender,
) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for person in covering::people_of(node).await? {
        let name = library.place.address.to_string();
        let request =
            RemoveVault { name, all_albums: true, only_copies: Some(only_copies), ..RemoveVault::default() }
                .in_current_album();

        match covering::ask(&person, request, progress_sender).await {
            Ok(removed) => names.push(match absent_text(removed.absent_originals) {
                Some(absent) => format!("{} (of whom {absent})", person.name),
                None => person.name,
            }),
            Err(failure) if failure.code == Code::NotFound => {}
            Err(failure) => {
                let message = format!("{} still uses the vault: {}", person.name, failure.message);
                return Err(Failure { message, ..failure });
            }
        }
    }
    Ok(names)
}

/// Gives the update of the people's keys this long. It goes on afterwards, as long as the node runs.
pub async fn wait_for_keys(node: &Handle, wait: Duration) {
    let node = node.clone();
    let update =
        platform::tasks::spawn(async move { Box::pin(vault_sync::update_spare_keys_if_due(&node)).await });
    let _ = tokio::time::timeout(wait, update).await;
}

/// A failing job for each library in which the people's keys are not up to date.
pub fn reports_of_keys(node: &Node) -> Vec<(Job, JobHealth)> {
    let report = |library: Library| {
        let failure = library.spare_key_failure(&node.handle, node.home.path())?;
        let message = format!("your words may not bring the household back: {}", failure.message);
        let job = Job { name: library.name, ..Job::new(JobKind::Vault, &library.id.hex()) };
        Some((job, JobHealth::failed(Failure::new(Code::Denied, message, failure.hint))))
    };
    node.handle.vaults().libraries().into_iter().filter_map(report).collect()
}
