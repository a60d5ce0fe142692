//! The *account file* has what a new computer needs besides the albums (docs/internals/protocol.md §25). It is a `sealed` file in
//! each library, and `account_upkeep` writes it.
//!
//! Each computer has a file of its own, so that none overwrites what another knows. [`KeptAccount`] puts them together.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use crate::HasVaults as _;
use crdt::id::{AlbumId, Digest, UserId};
use crdt::keys::{Certificate, KeyPair, Revocation, user_id};
use serde::{Deserialize, Serialize};

use crate::files::{get, patiently};
use crate::sealed::{Sealed, split};
use crate::{Library, Result};
use node::account::{Account, EMBEDDED};
use node::albums::Inventory;
use node::albums::own;
use node::albums::own::Note;
use node::run::{Node, Snapshot};
use remote::Place;

const FOLDER: &str = "accounts";
pub(super) const BYTES_MAX: u64 = 4 << 20;
/// Most files of one account that are read.
const FILES_MAX: usize = 128;

/// The keys of config.toml with their values.
pub type SettingValues = BTreeMap<String, serde_json::Value>;

/// What one computer says of its account.
#[derive(Clone, Serialize, Deserialize)]
pub struct AccountFile {
    pub by: Certificate,
    /// When it was written, in ms since 1970.
    pub at: u64,
    pub settings: SettingValues,
    /// `None` for the built-in central server.
    central: Option<String>,
    more_centrals: Vec<String>,
    /// The account's computers with their names, also the writer.
    computers: Vec<(Certificate, String)>,
    revocations: Vec<Revocation>,
    /// The albums that belong into the library, with their names.
    albums: BTreeMap<AlbumId, String>,
    /// Those that do not, even if an older file lists them.
    left_out: BTreeSet<AlbumId>,
}

impl Sealed for AccountFile {
    const CONTEXT: &str = "calotype 1 account file";

    fn writer(&self) -> &Certificate {
        &self.by
    }
}

fn prefix_of(user: &UserId) -> String {
    format!("{FOLDER}/{}-", &Digest(blake3::derive_key("calotype 1 account user", &user.0)).hex()[..32])
}

/// The paths of all of a user's files in a library.
pub(super) async fn list_paths(store: &remote::Store, user: &UserId) -> Result<Vec<String>> {
    if !store.list_folders("").await?.iter().any(|folder| folder == FOLDER) {
        return Ok(Vec::new());
    }

    let prefix = prefix_of(user);
    let paths = store.list(FOLDER).await?.into_iter().map(|entry| entry.name);
    Ok(paths.filter(|path| path.starts_with(&prefix)).take(FILES_MAX).collect())
}

impl AccountFile {
    /// What this computer has to say in a library. It has no date yet.
    pub(super) fn of(node: &Snapshot, account: &Account, library: &Library, settings: SettingValues) -> Self {
        let is_in_library =
            |album: AlbumId| node.handle.vaults().of(album).iter().any(|vault| vault.is_in(library));
        let albums: BTreeMap<AlbumId, String> = Inventory::of(node)
            .albums()
            .filter(|album| !album.is_deleted() && is_in_library(album.id()))
            .map(|album| (album.id(), album.name().to_owned()))
            .collect();

        let stored = node.engine.all_albums().filter(|album| album.has_genesis()).map(crdt::Album::id);
        let shelved = node.engine.shelves().map(|(id, _)| id);
        let known = stored.chain(shelved).chain(own::given_up(node));
        let left_out = known.filter(|id| !albums.contains_key(id)).collect();

        let mut computers = vec![(account.certificate.clone(), node.config.device_name.clone())];
        for (_, known) in node.my_devices() {
            computers.extend(known.label.clone().map(|name| (known.certificate.clone(), name)));
        }

        AccountFile {
            by: account.certificate.clone(),
            at: 0,
            settings,
            central: account.central.clone().filter(|central| central != EMBEDDED),
            more_centrals: node.config.more_centrals.clone(),
            computers,
            revocations: node.revocations.values().cloned().collect(),
            albums,
            left_out,
        }
    }

    /// It is there twice, like a log file.
    pub(super) fn paths(&self) -> [String; 2] {
        let tag = Digest(blake3::derive_key("calotype 1 account device", &self.by.device.0));
        ["", ".copy"].map(|ending| format!("{}{}{ending}", prefix_of(&self.by.user()), &tag.hex()[..32]))
    }

    /// The file's header. It tells its writer whether the file still says the same, and tells nobody else anything.
    pub(super) fn header(&self, account: &Account) -> Digest {
        let key = blake3::derive_key("calotype 1 account header", &account.device().seed()[..]);
        let undated = AccountFile { at: 0, ..self.clone() };
        let text = serde_json::to_vec(&undated).expect("plain data has a JSON text");

        Digest(blake3::keyed_hash(&key, &text).into())
    }
}

/// All that some libraries know of an account.
#[derive(Default)]
pub struct KeptAccount {
    /// The newest first, and those of revoked computers last.
    files: Vec<AccountFile>,
    albums: BTreeMap<AlbumId, String>,
    /// By the tag of each computer that has a file, whether a copy of it could be read.
    is_readable: BTreeMap<String, bool>,
}

impl KeptAccount {
    /// Adds what the library at a place knows.
    pub async fn read_at(&mut self, place: &Place, root: &KeyPair) -> Result<()> {
        let store = place.open()?;
        let user = user_id(&root.public());

        let mut files = Vec::new();
        for path in patiently(|| list_paths(&store, &user)).await? {
            let bytes = patiently(|| get(&store, &path, BYTES_MAX)).await.ok().flatten().unwrap_or_default();
            let file = split::<32>(&bytes).and_then(|(_, sealed)| AccountFile::unseal(sealed, root));

            let tag = path[prefix_of(&user).len()..].chars().take_while(char::is_ascii_hexdigit).collect();
            *self.is_readable.entry(tag).or_default() |= file.is_some();
            files.extend(file);
        }
        self.add_library(files);
        Ok(())
    }

    fn add_library(&mut self, mut files: Vec<AccountFile>) {
        // Of each album, the best file that mentions it says whether it belongs into this library.
        put_best_first(&mut files);
        let mut left_out = BTreeSet::<AlbumId>::new();
        for file in &files {
            for (id, name) in file.albums.iter().filter(|(id, _)| !left_out.contains(id)) {
                self.albums.entry(*id).or_insert_with(|| crdt::name::clean_for_display(name));
            }
            left_out.extend(&file.left_out);
        }

        self.files.extend(files);
        put_best_first(&mut self.files);
    }

    pub fn files(&self) -> &[AccountFile] {
        &self.files
    }

    /// Whether no copy of some computer's file can be read. That computer may have known of more than the others.
    pub fn is_damaged(&self) -> bool {
        self.is_readable.values().any(|is_readable| !is_readable)
    }

    /// The central server of the account, unless that is a built-in one.
    pub fn central(&self) -> Option<String> {
        self.files_in_good_standing().find_map(|file| file.central.clone())
    }

    /// A revoked computer may have the credentials of the storage still, and must not choose a server.
    fn files_in_good_standing(&self) -> impl Iterator<Item = &AccountFile> {
        let revoked = revoked_in(&self.files);
        self.files.iter().filter(move |file| !revoked.contains(&file.by.device))
    }

    /// Has the further central servers used from the next start on, unless this home has some.
    pub fn keep_more_centrals(&self, node: &Node) -> Result<()> {
        let best = self
            .files_in_good_standing()
            .find(|file| !node.is_device_revoked(&file.by.user(), &file.by.device));
        let Some(file) = best.filter(|_| node.config.more_centrals.is_empty()) else { return Ok(()) };

        let count = file.more_centrals.len().min(node::discovery::more_centrals::MORE_MAX);
        node::discovery::central_choice::keep_more_centrals(node.db(), &file.more_centrals[..count])
    }

    /// Takes in the account's computers with their names, and which of them are revoked.
    pub fn teach_computers(&self, node: &mut Node) {
        for revocation in self.files.iter().flat_map(|file| &file.revocations) {
            node.learn_revocation(revocation);
        }

        for (certificate, name) in self.files.iter().flat_map(|file| &file.computers) {
            let device = certificate.device;
            let is_own = Some(certificate.user()) == node.user() && certificate.is_valid();
            let has_name = node.known_devices.get(&device).is_some_and(|known| known.label.is_some());

            if is_own && !has_name && Some(device) != node.device() {
                node.learn_expected_device(device, certificate.clone(), None, Vec::new());
                node.learn_label(device, name);
            }
        }
    }

    /// Returns the names of the listed albums that are neither among `found` nor on this computer. They are awaited from now on,
    /// so that `status` names them and their members can bring them.
    pub fn await_missing_albums(&self, node: &mut Node, found: &BTreeSet<AlbumId>) -> Vec<String> {
        let mut names = Vec::new();
        for (id, name) in &self.albums {
            if !found.contains(id) && own::is_lacking(node, id) {
                own::note(node, *id, Note::Kept { name: name.clone(), former: Vec::new() });
                names.push(name.clone());
            }
        }
        own::enter_noted(node);

        names.sort();
        names
    }
}

/// The devices of which these files prove that they are revoked.
fn revoked_in(files: &[AccountFile]) -> BTreeSet<crdt::id::PublicKey> {
    let mut revoked = BTreeSet::new();
    for file in files {
        let proofs = file.revocations.iter().filter(|proof| proof.root == file.by.root && proof.is_valid());
        revoked.extend(proofs.map(|proof| proof.device));
    }
    revoked
}

fn put_best_first(files: &mut [AccountFile]) {
    let revoked = revoked_in(files);
    files.sort_by_key(|file| (revoked.contains(&file.by.device), Reverse(file.at)));
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRIP: AlbumId = AlbumId([1; 32]);
    const HOME: AlbumId = AlbumId([2; 32]);

    fn root() -> KeyPair {
        KeyPair::from_seed(&[1; 32])
    }

    /// The file of a further computer.
    fn file(at: u64, central: &str, albums: &[AlbumId], left_out: &[AlbumId]) -> AccountFile {
        AccountFile {
            by: Account::create_for_root("alice", &root(), "password").unwrap().certificate,
            at,
            settings: SettingValues::new(),
            central: Some(central.to_owned()),
            more_centrals: Vec::new(),
            computers: Vec::new(),
            revocations: Vec::new(),
            albums: albums.iter().map(|id| (*id, id.hex())).collect(),
            left_out: left_out.iter().copied().collect(),
        }
    }

    fn kept(files: Vec<AccountFile>) -> (Option<String>, Vec<AlbumId>) {
        let mut kept = KeptAccount::default();
        kept.add_library(files);
        (kept.central(), kept.albums.into_keys().collect())
    }

    #[test]
    fn an_album_is_expected_until_a_newer_file_leaves_it_out() {
        let old = file(1, "old:1", &[TRIP, HOME], &[]);

        assert_eq!(kept(vec![old.clone(), file(2, "new:1", &[HOME], &[])]).1, [TRIP, HOME]);
        assert_eq!(kept(vec![old, file(2, "new:1", &[HOME], &[TRIP])]), (Some("new:1".into()), vec![HOME]));
    }

    #[test]
    fn a_revoked_computer_neither_chooses_the_server_nor_hides_an_album() {
        let stolen = file(9, "thief:1", &[], &[TRIP]);
        let mut desk = file(1, "family:1", &[TRIP], &[]);
        desk.revocations.push(Revocation::issue(&root(), &stolen.by.device));
        assert_eq!(kept(vec![stolen.clone(), desk.clone()]), (Some("family:1".into()), vec![TRIP]));

        desk.central = None;
        assert_eq!(kept(vec![stolen, desk]).0, None);
    }
}
