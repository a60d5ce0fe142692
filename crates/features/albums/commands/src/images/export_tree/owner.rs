//! Decides once to which home the setting `export_folder` belongs. All homes of a user read the same settings, and without this each
//! of them would write its private albums into the one folder.

use std::path::Path;

use super::memory::Memory;
use commands_core::common::covering;
use commands_core::prelude::*;
use commands_core::settings::{FolderBinding, Settings};

const SETTING: &str = "export_folder";

/// Whether this home keeps the folder current. The first home that does so notes that for all later starts.
/// Errors: `ambiguous` if a person has to decide.
pub(super) async fn claim(node: &Handle, config_file: &Path, dir: &Path) -> Result<bool> {
    let home = node.with(|node| node.home.path().to_owned()).await?;
    let has_written = Memory::load(node, dir).await?.disk.is_some();
    let stored = FolderBinding::read(config_file, SETTING)?;

    let unclear = |other_home: &Path| {
        let message = format!("the setting is meant for the home {}", other_home.display());
        let hint = format!(
            "to export this home instead, type \0/config set export_folder {}, and {}",
            as_argument(&dir.to_string_lossy()),
            node::RESTART_ADVICE
        );
        Err(Failure::new(Code::Ambiguous, message, hint))
    };

    let with_household = stored.as_ref().is_some_and(|stored| stored.with_household);
    let binding = FolderBinding { folder: dir.to_owned(), home: home.clone(), album: None, with_household };
    let noted = match stored {
        Some(stored) if stored.home == home => return Ok(true),
        // A person who has relied on this home's export has to learn that it has ended.
        Some(stored) if node::has_account(&stored.home) => {
            return if has_written { unclear(&stored.home) } else { Ok(false) };
        }
        // That home has been moved here.
        Some(_) if has_written => binding.replace(config_file, SETTING),
        Some(stored) => return unclear(&stored.home),
        None => match Settings::usual_home().filter(|usual| *usual != home && node::has_account(usual)) {
            Some(usual) if !has_written => return unclear(&usual),
            _ => binding.create(config_file, SETTING),
        },
    };

    match noted {
        Ok(()) => Ok(true),
        // Another home has been quicker.
        Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => Ok(false),
        // The settings may be on a read-only disk.
        Err(error) => {
            tracing::warn!("cannot note the home of {SETTING} beside {}: {error}", config_file.display());
            Ok(true)
        }
    }
}

/// Fails if this home has a household, and nobody has chosen that the folder gets the other people's albums too.
pub(super) async fn require_household_chosen(node: &Handle, config_file: &Path, dir: &Path) -> Result<()> {
    let people = covering::people_of(node).await?;
    if people.is_empty() {
        return Ok(());
    }

    let stored = FolderBinding::read(config_file, SETTING)?;
    if stored.is_some_and(|stored| stored.with_household && stored.folder == dir) {
        return Ok(());
    }

    let names: Vec<String> = people.into_iter().map(|person| person.name).collect();
    let message = format!("the folder does not get the albums of {}", human::list_names(&names, 10));
    let hint = format!(
        "to export them too, including their private albums, type \0/config set export_folder {}",
        as_argument(&dir.to_string_lossy())
    );
    Err(Failure::new(Code::Denied, message, hint))
}
