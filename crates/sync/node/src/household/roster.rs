//! Records who was added to a household, so that a home cannot vanish unnoticed. Each file has the id of the person's account:
//!
//! ```text
//! FIRST/household/.NAME.person    NAME was added and not removed
//! FIRST/household/.NAME.left      NAME was removed
//! ```

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::path::PathBuf;

use crdt::id::UserId;
use messages::{Code, Failure};
use platform::disk::{self, Readers, Synced};

use super::{Household, PersonsHome};
use crate::account::Account;

const ADDED: &str = ".person";
const LEFT: &str = ".left";

impl Household {
    fn entry_of(&self, name: &str, ending: &str) -> PathBuf {
        self.folder().join(format!(".{name}{ending}"))
    }

    fn file_names(&self) -> Vec<String> {
        let entries = std::fs::read_dir(self.folder()).into_iter().flatten().flatten();
        entries.filter_map(|entry| entry.file_name().into_string().ok()).collect()
    }

    /// Records a person, durably.
    pub fn note_added(&self, name: &str, user: UserId) -> io::Result<()> {
        disk::write_whole(
            &self.entry_of(name, ADDED),
            user.hex().as_bytes(),
            Readers::Owner,
            Synced::ContentAndName,
        )
    }

    /// Records everybody who has a home here now.
    pub fn note_present(&self) -> io::Result<()> {
        for person in self.people()? {
            if !self.entry_of(&person.name, ADDED).exists()
                && let Some(account) = Account::read_confirmed(&person.path)
            {
                self.note_added(&person.name, account.certificate.user())?;
            }
        }
        Ok(())
    }

    /// Records that a person's home was removed on purpose.
    pub fn note_left(&self, name: &str) -> io::Result<()> {
        match disk::rename(self.entry_of(name, ADDED), self.entry_of(name, LEFT)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            renamed => renamed,
        }
    }

    /// The accounts of those who were removed. Some may have moved in again.
    pub fn former_users(&self) -> Vec<UserId> {
        let files = self.file_names().into_iter().filter(|file| file.ends_with(LEFT));
        files
            .filter_map(|file| UserId::from_hex(&std::fs::read_to_string(self.folder().join(file)).ok()?))
            .collect()
    }

    /// Those who were added and not removed, and whose home is gone or is only a symbolic link.
    pub fn missing_people(&self) -> Vec<PersonsHome> {
        let folder = self.folder();

        // Earlier releases kept no record, so a link counts without one.
        let name_in = |file: String| match file.strip_prefix('.') {
            Some(hidden) => hidden.strip_suffix(ADDED).map(str::to_owned),
            None => folder.join(&file).is_symlink().then_some(file),
        };
        let names: BTreeSet<String> = self.file_names().into_iter().filter_map(name_in).collect();

        let people = names.into_iter().map(|name| PersonsHome { path: folder.join(&name), name });
        people.filter(|person| person.require_present().is_err()).collect()
    }
}

impl PersonsHome {
    /// Errors: `not_found` if the home is gone, or is only a symbolic link.
    pub fn require_present(&self) -> Result<(), Failure> {
        let message = match self.path.symlink_metadata() {
            Ok(about) if about.is_dir() => return Ok(()),
            Ok(about) if about.is_symlink() => "the home is a symbolic link, which is not followed",
            _ => "the home is missing",
        };

        let entry = Household::of(&self.path).entry_of(&self.name, ADDED);
        let hint = format!(
            "move, restore or recover it to {}; if it is permanently gone, delete {}",
            self.path.display(),
            entry.display()
        );
        Err(Failure::new(Code::NotFound, message, hint))
    }
}
