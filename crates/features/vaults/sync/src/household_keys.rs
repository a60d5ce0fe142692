//! Keeps a [`SpareKey`] for each person of the household in each library of the first home, and reads them after a loss.
//!
//! A person's key is there until they have confirmed their own words. From then on only their name is, until they are removed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::HasVaults as _;
use crdt::id::UserId;
use crdt::keys::{KeyPair, user_id};
use messages::{Code, Failure};

use crate::files::get;
use crate::spare_key::{BYTES_MAX, FOLDER, SpareKey, check, paths_of, prefix_of};
use crate::{Library, Result};
use node::account::Account;
use node::common::blocking;
use node::household::{FIRST_PASSWORD, Household};
use node::run::Handle;
use remote::Place;

/// How often the files are looked at while nothing changes here. A folder may be another stick by then, and costs no request.
const FOLDER_INTERVAL: Duration = Duration::from_secs(60);
const SERVER_INTERVAL: Duration = Duration::from_secs(6 * 3600);
const SERVER_RETRY: Duration = Duration::from_secs(120);
/// Most files of one owner that are read.
const FILES_MAX: usize = 512;

/// All that decides what the libraries should have.
#[derive(Clone, Default, PartialEq)]
struct People {
    /// Each home, and whether its words are confirmed.
    present: Vec<(PathBuf, bool)>,
    former: Vec<UserId>,
}

/// The last update of one library.
pub(super) struct LastUpdate {
    library: Library,
    people: People,
    next_at: Instant,
}

fn are_words_confirmed(home: &Path) -> bool {
    home.join("gallery").join("words-kept").exists()
}

impl People {
    /// Nobody, unless this is a first home. Blocks.
    fn read(home: &Path) -> People {
        let mut people = People::default();
        if Household::person_of(home).is_some() {
            return people;
        }

        let household = Household::of(home);
        people.former = household.former_users();
        for person in household.people().unwrap_or_default() {
            let Some(account) = Account::read_confirmed(&person.path) else { continue };
            people.former.retain(|user| *user != account.certificate.user());

            let is_confirmed = are_words_confirmed(&person.path);
            people.present.push((person.path, is_confirmed));
        }
        people
    }
}

/// Brings the libraries up to date if the household has changed, or the last look was long ago.
pub async fn update_spare_keys_if_due(handle: &Handle) {
    let libraries = handle.vaults().libraries();
    if libraries.is_empty() || handle.is_offline() {
        return;
    }

    let updates = handle.vaults().shared.lock().key_updates.clone();
    let mut updates = updates.lock().await;
    let Ok(home) = handle.with(|node| node.home.path().to_owned()).await else { return };
    let people = blocking(move || People::read(&home)).await;
    if people == People::default() {
        return;
    }

    for library in libraries {
        let is_current = |last: &LastUpdate| {
            last.library == library && last.people == people && Instant::now() < last.next_at
        };
        if updates.get(&library.id).is_some_and(is_current) {
            continue;
        }

        let result = library.update_spare_keys(handle, &people).await;
        let pause = match (&result, library.place.is_folder()) {
            (Ok(()), true) => FOLDER_INTERVAL,
            (Ok(()), false) => SERVER_INTERVAL,
            (Err(_), true) => Duration::ZERO,
            (Err(_), false) => SERVER_RETRY,
        };
        report(handle, &library, result);
        updates.insert(
            library.id,
            LastUpdate { library, people: people.clone(), next_at: Instant::now() + pause },
        );
    }
}

/// Notes a failure for `status`. A library that is away says nothing about its keys, and its vaults tell of that themselves.
fn report(handle: &Handle, library: &Library, result: Result<()>) {
    let failures = &mut handle.vaults().shared.lock().key_failures;
    match result {
        Err(failure) if failure.code != Code::Unreachable => failures.insert(library.id, failure),
        _ => failures.remove(&library.id),
    };
}

impl Library {
    /// Why the keys of the household may not be up to date in it. `home` is this node's.
    pub fn spare_key_failure(&self, handle: &Handle, home: &Path) -> Option<Failure> {
        let failure = handle.vaults().shared.lock().key_failures.get(&self.id).cloned();
        if failure.is_some() || Household::person_of(home).is_some() {
            return failure;
        }

        // An earlier release may have filled the library, which has been away since.
        let mut people = Household::of(home).people().unwrap_or_default();
        people
            .retain(|person| person.path.join(FIRST_PASSWORD).exists() && !are_words_confirmed(&person.path));
        let person = people.iter().find(|person| !self.receipt_in(&person.path).exists())?;

        let message = format!("the key of {} is not in the vault yet", person.name);
        Some(Failure::new(Code::NotFound, message, "plug it in, or go online"))
    }

    /// An empty file in a person's home, once this library has had their key.
    fn receipt_in(&self, home: &Path) -> PathBuf {
        home.join(format!("key-in-vault-{}", self.id.hex()))
    }

    async fn update_spare_keys(&self, handle: &Handle, people: &People) -> Result<()> {
        if !self.is_there().await {
            return Err(Failure::new(Code::Unreachable, "the vault is away", "plug it in"));
        }

        for (home, _) in &people.present {
            self.keep_spare_key(handle, home).await?;
        }

        let owner = own_account(handle).await?.certificate.user();
        let store = self.place.open()?;
        for user in &people.former {
            for path in paths_of(&owner, user) {
                if get(&store, &path, BYTES_MAX).await?.is_some() {
                    store.delete_scratch(&path).await?;
                }
            }
        }
        Ok(())
    }

    /// Writes the files of the person who has this home, unless they are right. `handle` is the first home's.
    pub async fn keep_spare_key(&self, handle: &Handle, home: &Path) -> Result<()> {
        let owner = own_account(handle).await?;
        let receipt = self.receipt_in(home);
        let home = home.to_owned();
        let read = move || {
            let password = std::fs::read_to_string(home.join(FIRST_PASSWORD)).ok();
            (Account::read_confirmed(&home), password, are_words_confirmed(&home))
        };
        let (Some(person), password, is_confirmed) = blocking(read).await else { return Ok(()) };
        let password = password.filter(|_| !is_confirmed);

        let store = self.place.open()?;
        let mut right_file = None;
        let mut wrong_paths = Vec::new();
        for path in paths_of(&owner.certificate.user(), &person.certificate.user()) {
            let file = get(&store, &path, BYTES_MAX).await?.unwrap_or_default();

            // A key also stays if the person has chosen a password meanwhile, although it could not be written again.
            let is_right = check(&file)
                .is_some_and(|(has_key, _)| if has_key { !is_confirmed } else { password.is_none() });
            if is_right {
                right_file = Some(file);
            } else {
                wrong_paths.push(path);
            }
        }

        let seal = move || {
            let root = password.and_then(|password| person.unseal_root(&password).ok());
            SpareKey::seal(&owner, &person, root.as_ref())
        };
        let file = blocking(move || right_file.or_else(seal)).await;
        let file =
            file.ok_or_else(|| Failure::new(Code::Internal, "a key cannot be sealed", "please report this"))?;

        for path in wrong_paths {
            store.put(&path, file.clone().into()).await?;
        }

        if check(&file).is_some_and(|(has_key, _)| has_key) {
            // If this fails, `status` goes on warning.
            let _ = platform::private::file().create(true).truncate(false).open(receipt);
        }
        Ok(())
    }
}

/// The people of the household whose file is whole at none of these places, by name.
pub(super) async fn people_without_key(handle: &Handle, places: &[Place]) -> Result<Vec<String>> {
    let owner = own_account(handle).await?.certificate.user();
    let home = handle.with(|node| node.home.path().to_owned()).await?;
    let read = move || -> Vec<Account> {
        People::read(&home).present.iter().filter_map(|(home, _)| Account::read_confirmed(home)).collect()
    };

    let mut names = Vec::new();
    for person in blocking(read).await {
        let mut has_file = false;
        for place in places {
            for path in paths_of(&owner, &person.certificate.user()) {
                let file = get(&place.open()?, &path, BYTES_MAX).await?.unwrap_or_default();
                has_file |= check(&file).is_some();
            }
        }
        names.extend((!has_file).then_some(person.name));
    }
    Ok(names)
}

async fn own_account(handle: &Handle) -> Result<Account> {
    let account = handle.with(|node| node.account.clone()).await?;
    account.ok_or_else(|| Failure::new(Code::Auth, "this home has no account", "check --home"))
}

impl SpareKey {
    /// One for each person of this owner's household in a library. It is `None` if all of that person's files are damaged.
    pub async fn all_at(place: &Place, owner: &KeyPair) -> Result<Vec<Option<SpareKey>>> {
        let store = place.open()?;
        if !store.list_folders("").await?.iter().any(|folder| format!("{folder}/") == FOLDER) {
            return Ok(Vec::new());
        }

        let prefix = prefix_of(&user_id(&owner.public()));
        let mut entries = store.list(FOLDER).await?;
        entries.retain(|entry| entry.name.starts_with(&prefix));
        entries.truncate(FILES_MAX);

        let mut by_person = BTreeMap::<String, Option<SpareKey>>::new();
        for entry in entries {
            let tag: String =
                entry.name[prefix.len()..].chars().take_while(char::is_ascii_hexdigit).collect();
            let key = by_person.entry(tag).or_default();
            if key.is_none() {
                let file = get(&store, &entry.name, BYTES_MAX).await.ok().flatten();
                *key = file.and_then(|file| SpareKey::open(&file, owner));
            }
        }
        Ok(by_person.into_values().collect())
    }
}

/// Updates the keys when the household changes, until the node ends. Other processes change it, so this looks at the disk.
pub(crate) async fn keep_updating(handle: Handle) {
    const LOOK_INTERVAL: std::time::Duration = std::time::Duration::from_secs(4);

    let Ok(home) = handle.with(|node| node.home.path().to_owned()).await else { return };
    let household = node::household::Household::of(&home);

    loop {
        if !household.folder().exists() || handle.vaults().libraries().is_empty() {
            // The first person who moves in ends a rest, and so does a new library.
            node::run::rest::sleep_or_rest(LOOK_INTERVAL).await;
            continue;
        }

        // The keys may wait for a disk to be plugged in, so this does not rest.
        Box::pin(update_spare_keys_if_due(&handle)).await;
        node::run::sleep_to_beat(LOOK_INTERVAL).await;
    }
}
