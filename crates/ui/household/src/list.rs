//! `household list`: asks each home's node how it is doing, and measures the homes.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use cli::api::Command as _;
use cli::api::{ConnectionList, Connections, HouseholdList, HouseholdPerson, LibraryHealth, Result};
use cli::control::Control;
use cli::host::run_blocking;
use cli::settings::Settings;
use node::health::jobs::JobKind;
use node::household::{Household, PersonsHome, StoredFile, files_in};

use crate::process::PersonsNode;
use crate::{locks, managed_by, people_of, require_account};

/// Lists the household. `first` reaches the node of the first home, and `is_running` says whether that outlasts this command.
pub async fn list(settings: &Settings, first: &Control, is_running: bool) -> Result<HouseholdList> {
    let household = managed_by(settings)?;
    let homes = people_of(&household)?;

    let mut owner = HouseholdPerson {
        name: first.get(cli::api::Prompt::default().in_current_album()).await?.user.unwrap_or_default(),
        home: household.first_home().display().to_string(),
        is_first: true,
        running: is_running,
        ..HouseholdPerson::default()
    };
    let first_health = ask_state(first, &mut owner).await?;

    let mut people = vec![owner];
    for home in &homes {
        people.push(describe(settings, &household, home, &first_health).await);
    }

    for home in household.missing_people() {
        let failure = home.require_present().err();
        people.push(HouseholdPerson {
            name: home.name,
            home: home.path.display().to_string(),
            warnings: failure.into_iter().flat_map(|failure| [failure.message, failure.hint]).collect(),
            ..HouseholdPerson::default()
        });
    }

    let mut folders = vec![household.first_home().to_owned()];
    folders.extend(homes.into_iter().map(|home| home.path));
    run_blocking(move || with_sizes(people, &folders, &household.folder())).await
}

async fn ask_state(control: &Control, person: &mut HouseholdPerson) -> Result<LibraryHealth> {
    let connections: ConnectionList = control.get(Connections::default()).await?;
    let health = control.get(cli::api::Health {}).await?;

    person.note_state(connections, &health);
    Ok(health)
}

/// A home that fails gets a warning, so that the others are still listed.
async fn describe(
    settings: &Settings,
    household: &Household,
    home: &PersonsHome,
    first_health: &LibraryHealth,
) -> HouseholdPerson {
    let mut person = HouseholdPerson {
        name: home.name.clone(),
        home: home.path.display().to_string(),
        ..HouseholdPerson::default()
    };

    let ask = async {
        require_account(home)?;

        // A removal holds the lock for as long as its question is open.
        if let Some(node) = PersonsNode::running(&home.path).await? {
            person.running = true;
            return ask_state(&node.control, &mut person).await;
        }

        let _lock = locks::lock_home(household, &home.name).await?;
        let node = PersonsNode::reach(settings, &home.path).await?;
        person.running = node.was_running();

        let asked = ask_state(&node.control, &mut person).await;
        node.leave().await;
        asked
    };
    let failure = ask.await.err();

    // A home that crashes a moment after each start has answered now. The keeper has seen more of it.
    let job = first_health.jobs.iter().find(|job| job.kind == JobKind::Home && job.name == home.name);
    if let Some(failure) = failure.or_else(|| job?.error.clone()) {
        person.warnings.insert(0, format!("the home fails: {}", failure.message));
    }
    person
}

/// `folders` has the home of each person. The household's folder is left out of the first. Blocks.
fn with_sizes(mut people: Vec<HouseholdPerson>, folders: &[PathBuf], left_out: &Path) -> HouseholdList {
    let files_by_home: Vec<Vec<StoredFile>> = folders.iter().map(|home| files_in(home, left_out)).collect();

    let mut home_counts: HashMap<StoredFile, u32> = HashMap::new();
    for file in files_by_home.iter().flatten() {
        *home_counts.entry(*file).or_default() += 1;
    }

    for (person, files) in people.iter_mut().zip(&files_by_home) {
        let shared = files.iter().filter(|file| home_counts[*file] > 1);
        person.shared_bytes = shared.map(|(_, size)| size).sum();
        person.bytes = files.iter().map(|(_, size)| size).sum();
    }
    HouseholdList { people, bytes: home_counts.keys().map(|(_, size)| size).sum() }
}
