//! `recover --vault` for a household: the owner's words also bring back each person who has not confirmed their own.
//!
//! Each such person gets a home in the household again, and the same command is carried out there with their key.

use std::fs::File;
use std::io;
use std::path::Path;
use std::pin::Pin;

use crdt::keys::KeyPair;
use node::household::{FIRST_PASSWORD, Household, PersonsHome};
use platform::disk::{self, Readers, Synced};
use remote::Place;
use vault_sync::SpareKey;

use super::new_device::RecoveredAccount;
use super::recover::Recover;
use super::revoking_household::OtherAccounts;
use commands_core::common::covering;
use commands_core::control::Control;
use commands_core::entrances::{GalleryFolder, new_secret};
use commands_core::prelude::*;

/// What the reply of `recover` says of the household. The fields are those of [`RecoveredAccount`].
#[derive(Default)]
pub(super) struct RecoveredHousehold {
    pub recovered_people: Vec<String>,
    pub people_to_recover: BTreeMap<String, String>,
    pub links_left_behind: Vec<String>,
    pub other_accounts: OtherAccounts,
}

fn disk_failure(error: &io::Error) -> Failure {
    Failure::new(Code::Internal, format!("cannot write to the household's folder: {error}"), "check the disk")
}

/// Brings these people back from `place`, and adds to `problems` what goes wrong.
pub(super) async fn bring_all(
    node: &Handle,
    owners_root: &KeyPair,
    people: Vec<SpareKey>,
    place: &Place,
    problems: &mut Vec<String>,
    progress_sender: &ProgressSender,
) -> Result<RecoveredHousehold> {
    let mut report = RecoveredHousehold::default();
    let home = node.with(|node| node.home.path().to_owned()).await?;
    if people.is_empty() || Household::person_of(&home).is_some() {
        return Ok(report);
    }

    // All are recorded first, so that whoever does not come back is named from now on.
    let household = Household::of(&home);
    let folder = household.folder();
    let record = move || {
        household.create_folder()?;
        let mut people = people;
        people.retain(|key| !household.former_users().contains(&key.user));
        people.iter().try_for_each(|key| household.note_added(&key.name, key.user)).map(|()| people)
    };

    let mut started_homes = Vec::new();
    for key in blocking(record).await.map_err(|error| disk_failure(&error))? {
        let person = PersonsHome { name: key.name.clone(), path: folder.join(&key.name) };
        let has_account = node::has_account(&person.path);
        if has_account && !person.path.join(FIRST_PASSWORD).exists() {
            continue;
        }

        match key.root() {
            Some(root) => {
                // A person is back even if some of their photos are not. The failure then carries a reply.
                let mut started = None;
                let reply = match bring(node, &person, root, place, &mut started, progress_sender).await {
                    Ok(reply) => Some(reply),
                    Err(failure) => {
                        problems.push(format!("{}: {}", person.name, failure.message));
                        failure.reply::<RecoveredAccount>()
                    }
                };

                if let Some((home, lock)) = started {
                    teach_former_device(node, home.handle(), key).await?;
                    started_homes.push((home, lock));
                }

                if let Some(reply) = reply {
                    report.recovered_people.push(person.name);
                    report.links_left_behind.extend(reply.links_left_behind);
                }
            }
            None if has_account => {}
            None => {
                let words =
                    [person.path.display().to_string(), person.name.clone(), place.address.to_string()];
                let [path, name, address] = words.map(|word| quote_if_needed(&word).to_string());
                report
                    .people_to_recover
                    .insert(person.name, format!("calotype --home {path} recover {name} --vault {address}"));
            }
        }
    }

    // The homes have to run for this.
    let revoked = OtherAccounts::revoke_after_recovery(node, owners_root, progress_sender).await;
    for (started, _lock) in started_homes {
        started.stop().await;
    }
    report.other_accounts = revoked?;

    // This notes in the new homes that the vault has their keys.
    vaults_commands::for_household::wait_for_keys(node, Duration::from_secs(10)).await;
    Ok(report)
}

/// The homes of a household all give their computer the same name, by which `revoke-device` finds a person's device there.
async fn teach_former_device(node: &Handle, persons_node: &Handle, key: SpareKey) -> Result<()> {
    let owners_device = key.owners_device();
    let Some(label) = node.with(move |node| node.label_of(&owners_device)).await? else {
        return Ok(());
    };

    persons_node.with(move |node| key.teach_device(node, &label)).await
}

/// A node that is started for the person goes into `started`, with its lock.
///
/// Boxed, as its state is large.
fn bring<'a>(
    node: &'a Handle,
    person: &'a PersonsHome,
    root: KeyPair,
    place: &'a Place,
    started: &'a mut Option<(node::RunningNode, File)>,
    progress_sender: &'a ProgressSender,
) -> Pin<Box<dyn Future<Output = Result<RecoveredAccount>> + Send + 'a>> {
    Box::pin(async move {
        let own_person = person.clone();
        let lock = blocking(move || lock_home(&own_person)).await.map_err(|error| disk_failure(&error))?;

        if Control::attach(&person.path).await.is_none() {
            let (config, lan_address) =
                node.with(|node| (node::Config::clone(&node.config), node.lan_address)).await?;
            let config = node::Config { home: person.path.clone(), listen: None, ..config };
            let choices = node::StartChoices { is_central_chosen: true, lan_address };
            *started = Some((node.start_another(config, choices).await?, lock));
        }

        let home = person.path.clone();
        let request = Recover {
            user: person.name.clone(),
            words: Secret(node::account::recovery::words_of(&root.seed()).to_string()),
            password: blocking(move || first_password(&home)).await.map_err(|error| disk_failure(&error))?,
            anew: true,
            vault: Some(Box::new(place.clone())),
            host: None,
            fingerprint: None,
        };
        covering::ask(person, request, progress_sender).await
    })
}

/// Takes the lock with which the crate `household` starts, makes or removes a home. Blocks.
fn lock_home(person: &PersonsHome) -> io::Result<File> {
    let path = person.path.with_file_name(format!(".{}.lock", person.name));
    let file = platform::private::file().create(true).truncate(false).open(path)?;
    file.lock().map(|()| file)
}

/// That of an earlier try, or a new one. With it the person's phone offers their words again. Blocks.
fn first_password(home: &Path) -> io::Result<Secret> {
    let path = home.join(FIRST_PASSWORD);
    if !path.exists() {
        disk::write_whole(&path, new_secret().as_bytes(), Readers::Owner, Synced::ContentAndName)?;
    }
    std::fs::read_to_string(path).map(Secret)
}

/// The first home, if this home lies where the home of its person `user` belongs. Blocks.
pub(super) fn first_home_around(home: &Path, user: &str) -> Option<PathBuf> {
    let first_home = home.parent()?.parent()?;
    let is_in_place = Household::of(first_home).folder().join(user) == home;

    (is_in_place && node::has_account(first_home)).then(|| first_home.to_owned())
}

/// Makes a recovered home that lies in such a place a part of the household, and has it kept running.
pub(super) async fn join_household(node: &Handle, user: String) -> Result<()> {
    let home = node.with(|node| node.home.path().to_owned()).await?;

    let join = move || {
        let Some(first_home) = first_home_around(&home, &user) else { return Ok(()) };
        let household = Household::of(&first_home);
        household
            .create_folder()
            .and_then(|()| household.note_present())
            .map_err(|error| disk_failure(&error))?;

        GalleryFolder::of_home(&first_home).change(|record| {
            record.household_changes = record.household_changes.wrapping_add(1);
            Ok(())
        })
    };
    blocking(join).await
}
