//! Adds up the rehearsals of the albums in one vault or backup, and puts the sum into words for `rehearse` and `status`.

use std::sync::Arc;

use vault_sync::HasVaults as _;
use vault_sync::{Rehearsal, Vault};

use commands_core::prelude::*;

/// What was read of one vault or backup. A photo that is in two albums counts twice.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RehearsedCopy {
    /// `vault` or `backup`.
    pub kind: String,
    pub name: String,
    /// When the backup was made.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub made: Option<String>,
    /// The oldest of the albums' last rehearsals; `null` if there was none.
    pub date: Option<String>,
    /// How many albums were rehearsed, and how many were not. The other numbers are about the former.
    pub albums: u64,
    pub albums_not_rehearsed: u64,
    pub photos: u64,
    /// How many originals were read, and were whole.
    pub photos_read: u64,
    /// How many originals were never stored in this copy.
    pub photos_not_stored: u64,
    /// Whether this computer had changes that the vault did not have yet.
    pub lacks_new_changes: bool,
    pub bytes_read: u64,
    /// What is damaged or missing, in words.
    pub faults: Vec<String>,
}

impl RehearsedCopy {
    pub fn new(kind: &str, name: String) -> Self {
        RehearsedCopy { kind: kind.to_owned(), name, ..RehearsedCopy::default() }
    }

    pub fn add(&mut self, album: &str, result: Option<Rehearsal>) {
        let Some(result) = result else {
            self.albums_not_rehearsed += 1;
            return;
        };

        self.date = self.date.take().into_iter().chain([rfc3339(result.at)]).min();
        self.albums += u64::from(!result.is_missing);
        self.albums_not_rehearsed += u64::from(result.is_missing);
        self.photos += result.photos;
        self.photos_read += result.photos_read;
        self.photos_not_stored += result.photos_not_stored;
        self.lacks_new_changes |= result.lacks_new_changes;
        self.bytes_read += result.bytes_read;

        let lacking = result.fault.or(result.shortfall);
        self.faults.extend(lacking.map(|lacking| format!("in {album}, a restore would lack {lacking}")));
        self.add_lacking(result.library_lacks);
    }

    /// Adds what the copy lacks outside of single albums.
    pub fn add_lacking(&mut self, lacking: Vec<String>) {
        self.faults.extend(lacking.into_iter().map(|lacking| format!("a restore would lack {lacking}")));
    }

    /// `vault attic`
    pub fn title(&self) -> String {
        // A recovery calls its vault `vault`.
        if self.name == self.kind {
            return shorten(&self.kind, USER_NAME_COLUMNS);
        }

        format!("{} {}", shorten(&self.kind, USER_NAME_COLUMNS), shorten(&self.name, REASON_COLUMNS))
    }

    /// `read the history of 30 albums and 3,400 of 41,200 photos`
    pub fn what_was_read(&self) -> String {
        let mut text = format!(
            "read the history of {} and {} of {}",
            human::count(self.albums, "album", "albums"),
            human::group_digits(self.photos_read),
            human::files(self.photos)
        );

        if !self.faults.is_empty() {
            text = format!("FAILED; {text}");
        }
        if self.photos_not_stored > 0 {
            text += &format!(
                "; {} not stored there",
                human::count(self.photos_not_stored, "file was", "files were")
            );
        } else if self.lacks_new_changes && self.faults.is_empty() {
            text += "; the newest changes were not stored there";
        }
        if self.albums_not_rehearsed > 0 {
            text += &format!(
                "; {} not read",
                human::count(self.albums_not_rehearsed, "album was", "albums were")
            );
        }
        text
    }

    /// Its row in `status`.
    pub fn row(&self) -> (&'static str, String) {
        let text = match &self.date {
            Some(date) => {
                let day = shorten(&terminal::time::date(date), USER_NAME_COLUMNS);
                format!("{}, {day}: {}", self.title(), self.what_was_read())
            }
            None => format!("{}: not yet; \0/rehearse tests a restore", self.title()),
        };
        ("rehearsed", text)
    }
}

/// The vaults of the albums in use, each with its album's name. A group has those that share a name and a place for all albums.
pub fn vault_groups(node: &Snapshot) -> Vec<Vec<(String, Arc<Vault>)>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();

    for album in node::albums::Inventory::of(node).albums() {
        for vault in node.handle.vaults().of(album.id()) {
            let key = (vault.name(), vault.library().map(|library| library.id));
            groups.entry(key).or_default().push((album.name().to_owned(), vault));
        }
    }
    groups.into_values().collect()
}

/// The last rehearsals of all vaults. It asks no storage.
pub fn last_rehearsals(node: &Snapshot) -> Vec<RehearsedCopy> {
    let add_up = |group: Vec<(String, Arc<Vault>)>| {
        let mut copy = RehearsedCopy::new("vault", group[0].1.name());
        for (album, vault) in group {
            copy.add(&album, vault.last_rehearsal());
        }
        copy
    };
    vault_groups(node).into_iter().map(add_up).collect()
}
