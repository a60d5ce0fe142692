//! `recover --vault`: finds all albums that the recovery words open in a place, and brings them here.

use std::sync::Arc;

use crdt::keys::KeyPair;
use futures_util::StreamExt;
use messages::Progress;
use node::account::revoke_ops::record_revocations;
use remote::Place;
use vault_sync::HasVaults as _;
use vault_sync::{KeptAccount, Library, Search, Site, SpareKey, patiently};

use super::recovering_settings::VaultSettings;
use super::returning::search_members;
use crate::account::new_device::RecoveredAccount;
use crate::account::recovering_settings::{VaultCentral, bring_settings, may_choose_central};
use commands_core::common::held_work::HeldWork;
use commands_core::common::open_purges::OpenPurge;
use commands_core::entrances::AlbumAudience;
use commands_core::prelude::*;
use vaults_commands::add_library::free_name;
use vaults_commands::waiting;
use vaults_commands::waiting::Until;

const OPENED_AT_ONCE: usize = 4;
/// How many albums are asked for the user's name.
const ASKED_FOR_NAME: usize = 3;
/// How many missing photos of an album the message names. The reply has all.
const MISSING_NAMED: usize = 20;

/// What `recover --vault` has found, besides the albums.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct VaultRecovery {
    /// How many originals are here now. One that is in two albums counts twice.
    pub photos: u64,
    /// The photos whose originals did not come.
    pub missing: Vec<MissingPhotos>,
    /// What else went wrong, in words.
    pub problems: Vec<String>,
    /// How many vaults in the place these words do not open.
    pub unopened: u64,
    /// The places that go on taking all albums.
    pub libraries: Vec<String>,
    /// Whether the account was here already, and its password could not be changed.
    pub keeps_old_password: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MissingPhotos {
    pub album: String,
    pub names: Vec<String>,
}

/// The vaults that some recovery words open in a place. Finding them changes nothing.
pub(crate) struct FoundVaults {
    place: Place,
    /// The household of the words' owner.
    people: Vec<SpareKey>,
    sites: Vec<Site>,
    libraries: Vec<(Place, vault_format::LibraryMarker)>,
    pub account: Arc<KeptAccount>,
    pub report: VaultRecovery,
}

impl FoundVaults {
    /// Errors: `unreachable` if the place has no vault; `auth` if the words open none. In a household, one may have no album yet.
    pub(crate) async fn search(
        place: Place,
        root: &KeyPair,
        is_person: bool,
        progress_sender: &ProgressSender,
    ) -> Result<Self> {
        let _ = progress_sender.try_send(Progress::new("looking for vaults", 0, 0, "nothing"));
        let Search { vaults, libraries, mut failures } = Box::pin(Search::of(&place)).await?;

        // The place that the user has named may be a library that has lost its marker.
        let mut library_places: Vec<&Place> = libraries.iter().map(|(place, _)| place).collect();
        if !library_places.contains(&&place) {
            library_places.push(&place);
        }
        let people = Box::pin(find_people(&library_places, root, &mut failures)).await;
        let account = Arc::new(Box::pin(find_account(&library_places, root, &mut failures)).await);

        let places: Vec<Place> = vaults.iter().map(|(place, _)| place.clone()).collect();

        let open = |(place, _): (Place, _)| {
            let root = root.clone();
            Box::pin(async move { patiently(|| Site::read_by(place.clone(), &root)).await })
        };
        let opening: Vec<_> = vaults.into_iter().map(open).collect();
        let opened: Vec<_> = futures_util::stream::iter(opening).buffered(OPENED_AT_ONCE).collect().await;

        let mut sites = Vec::new();
        let mut report = VaultRecovery::default();
        for (result, place) in opened.into_iter().zip(places) {
            match result {
                Ok(Some(site)) => sites.push(site),
                Ok(None) => report.unopened += u64::from(!Box::pin(opens_for_any(&people, &place)).await),
                Err(failure) => failures.push(failure),
            }
        }

        let me = crdt::keys::user_id(&root.public());
        let is_known_person = is_person && libraries.iter().any(|(_, marker)| marker.is_used_by(&me));
        if sites.is_empty() && people.is_empty() && !is_known_person {
            return Err(nothing_found(&place, report.unopened, failures));
        }
        report.problems = failures.into_iter().map(|failure| failure.message).collect();
        Ok(FoundVaults { place, people, sites, libraries, account, report })
    }

    /// Fails if the albums know the owner of these words only by other names. A typing error would make a second account.
    pub(crate) async fn require_name(&self, user: &str, root: &KeyPair) -> Result<()> {
        let mut other_names = BTreeSet::new();
        for site in self.sites.iter().take(ASKED_FOR_NAME) {
            let names = Box::pin(patiently(|| site.names_of(root, user))).await?;
            if names.iter().any(|name| name == user) {
                return Ok(());
            }
            other_names.extend(names);
        }

        let Some(known_name) = other_names.first() else { return Ok(()) };
        Err(Failure::new(
            Code::Auth,
            format!("these are the words of {known_name:?}, not of {user:?}"),
            "type that name; --yes keeps the one that you typed",
        ))
    }

    /// Fetches all albums with all their files, once the account is here.
    pub(crate) async fn bring_here(
        self,
        node: &Handle,
        root: KeyPair,
        is_person: bool,
        progress_sender: &ProgressSender,
    ) -> Result<RecoveredAccount> {
        let FoundVaults { place, people, sites, mut libraries, account, mut report } = self;

        // A library of somebody else's must not get this user's later albums.
        let me = crdt::keys::user_id(&root.public());
        libraries.retain(|(_, marker)| marker.is_used_by(&me));

        let turn = node.successions().turn().await;
        let lent_root = node.vaults().lend_root(root.clone());
        let mut albums = BTreeSet::new();
        let total = sites.len() as u64;
        for (done, site) in (0..).zip(sites) {
            let _ = progress_sender.try_send(Progress::new("reading the vault", done, total, "albums"));

            let album = site.album;
            let address = site.place().address.to_string();
            match Box::pin(adopt(node, site)).await {
                Ok(()) => {}
                Err(failure) if total == 1 => return Err(failure),
                Err(failure) => report.problems.push(format!("{address}: {}", failure.message)),
            }
            albums.insert(album);

            // An archive must not go on fetching files while the other albums are read.
            Box::pin(node::succession::switch_albums(node)).await?;
        }
        drop(lent_root);
        Box::pin(node::succession::sort_recovered(node, albums.iter().copied().collect(), turn)).await?;

        // Fetching the photos can take hours, and whomever a revoked computer has let in must not be served meanwhile.
        Box::pin(record_revocations(node, &root)).await;

        let (kept, found, chooses_centrals) = (account.clone(), albums.clone(), may_choose_central(node));
        let take_over = move |node: &mut Node| {
            kept.teach_computers(node);
            if chooses_centrals {
                kept.keep_more_centrals(node)?;
            }
            Ok::<_, Failure>(kept.await_missing_albums(node, &found))
        };
        let albums_not_found = node.with(take_over).await??;
        report.problems.extend(albums_not_found.iter().map(|name| format!("the album {name} did not come")));

        // The settings come before the libraries, into which this computer then writes its own. Those of a household are its owner's.
        let settings = if is_person { None } else { Box::pin(bring_settings(node, &account)).await? };

        for (place, marker) in libraries {
            let id = marker.id;
            report.libraries.push(place.address.to_string());
            if node.vaults().libraries().iter().all(|library| library.id != id) {
                let name = library_name(node, &place);
                Library { id, name, place, previews_only: false }.keep(node).await?;
            }
        }

        let ids: Vec<AlbumId> = albums.iter().copied().collect();
        node.with(move |node| enter_one_of(node, &ids)).await?;
        let vaults = waiting::exchange_all(node, albums.clone(), Until::Fetched, progress_sender).await?;

        // The history may be whole only now, and the reply has to say what the revocations put on hold.
        Box::pin(record_revocations(node, &root)).await;

        let mut cause = None;
        let mut files: BTreeSet<BlobHash> = BTreeSet::new();
        for (album, statuses) in vaults {
            let missing = node.read_snapshot(move |node| AlbumResult::of(node, album)).await;
            let Ok(Some(result)) = missing else { continue };
            let damaged_log = node.vaults().of(album).iter().find_map(|vault| vault.damaged_log());

            if let Some(failure) = damaged_log {
                report.problems.push(format!("{}: {}", result.name, failure.message));
            } else if result.lacks_history {
                report
                    .problems
                    .push(format!("{}: a part of the album's history is missing in the vault", result.name));
            }
            report.photos += result.files.len() as u64;
            files.extend(result.files);
            if !result.missing.is_empty() {
                for vault in node.vaults().of(album) {
                    Box::pin(vault.account_for_missing_photos()).await?;
                }
                cause =
                    cause.or(statuses.into_iter().find_map(|vault| vault.error).map(|error| error.message));
                report.missing.push(MissingPhotos { album: result.name, names: result.missing });
            }
        }
        report.missing.sort_by(|one, other| one.album.cmp(&other.album));

        let bring_people = super::recovering_people::bring_all(
            node, &root, people, &place, &mut report.problems, progress_sender,
        );
        let household = Box::pin(bring_people).await?;

        let mut member_search = None;
        if !is_person {
            let may_use_lan = settings.as_ref().is_none_or(VaultSettings::allow_lan);
            member_search = Box::pin(search_members(node, may_use_lan)).await?;
        }

        let mut links_left_behind = household.links_left_behind;
        links_left_behind.extend(node.read_snapshot(published_links).await?);
        let vault_central = node.with(move |node| Some(VaultCentral::of(node, account.central()?))).await?;
        let open_purges = node.read_snapshot(OpenPurge::all).await?;
        let on_hold = node.read_snapshot(HeldWork::all).await?;
        let distinct_photos = Some(files.len() as u64).filter(|count| *count < report.photos);

        let blobs = node.blobs.clone();
        let room = blocking(move || blobs.room()).await;
        if node.with(move |node| node::storage::disk_room::no_room_for(node, room)).await?.is_some() {
            cause = Some("this computer's disk is full; the rest comes once you free some space".to_owned());
        }

        let shortfall = report.shortfall(cause);
        let read_account = |node: &mut Node| {
            let albums = node.engine.albums().filter(|album| is_kept(node, album));
            let mut names: Vec<String> = albums.map(|album| album.name().to_owned()).collect();
            names.sort();
            RecoveredAccount::read(node, names)
        };
        let recovered = node.with(read_account).await??;
        let reply = RecoveredAccount {
            vault: Some(report),
            distinct_photos,
            recovered_people: household.recovered_people,
            people_to_recover: household.people_to_recover,
            links_left_behind,
            vault_settings: settings,
            vault_central,
            albums_not_found,
            open_purges,
            on_hold,
            other_accounts: household.other_accounts,
            member_search,
            ..recovered
        };

        match shortfall {
            Some(failure) => Err(failure.with_reply(reply)),
            None => Ok(reply),
        }
    }
}

/// The links that the albums know this user to have published, in words.
fn published_links(node: &Snapshot) -> Vec<String> {
    let own_name = node.user().map(|user| node.name_of(&user));
    let links = node.engine.albums().flat_map(|album| AlbumAudience::of(node, album).links);

    links
        .filter(|link| !link.is_guest_link && Some(&link.by) == own_name.as_ref())
        .map(|link| format!("{} to {}", link.short_text(), link.album))
        .collect()
}

/// What the libraries at these places know of the account.
async fn find_account(places: &[&Place], root: &KeyPair, failures: &mut Vec<Failure>) -> KeptAccount {
    let mut account = KeptAccount::default();
    for place in places {
        failures.extend(account.read_at(place, root).await.err());
    }

    if account.is_damaged() {
        let message = "a computer's settings and list of albums cannot be read in the vault";
        failures.push(Failure::new(Code::Damaged, message, "check \0/config show and \0/list"));
    }
    account
}

/// The people of the household that the libraries at these places know of, by name.
async fn find_people(places: &[&Place], root: &KeyPair, failures: &mut Vec<Failure>) -> Vec<SpareKey> {
    let mut people = Vec::new();
    for place in places {
        match patiently(|| SpareKey::all_at(place, root)).await {
            Ok(keys) => {
                if keys.iter().any(Option::is_none) {
                    let message = "the key of a person of the household cannot be read in the vault";
                    failures.push(Failure::new(
                        Code::Damaged,
                        message,
                        "their own words or a backup bring them back",
                    ));
                }
                people.extend(keys.into_iter().flatten());
            }
            Err(failure) => failures.push(failure),
        }
    }

    // If one library has a person's key and another has not, the key counts.
    people.sort_by_key(|key| (key.name.clone(), key.root().is_none()));
    people.dedup_by_key(|key| key.user);
    people
}

async fn opens_for_any(people: &[SpareKey], place: &Place) -> bool {
    for key in people {
        if let Some(root) = key.root()
            && matches!(Site::read_by(place.clone(), &root).await, Ok(Some(_)))
        {
            return true;
        }
    }
    false
}

fn nothing_found(place: &Place, unopened: u64, failures: Vec<Failure>) -> Failure {
    if unopened > 0 {
        let hint =
            "they must be those of a member of its album, and all of a synced folder must have arrived";
        return Failure::new(Code::Auth, "these words open nothing in this vault", hint);
    }

    failures.into_iter().next().unwrap_or_else(|| {
        let hint =
            "is the disk plugged in, and the address right? Vaults are looked for up to three folders deep";
        Failure::new(Code::Unreachable, format!("there is no vault at {}", place.address), hint)
    })
}

async fn adopt(node: &Handle, mut site: Site) -> Result<()> {
    keep(node, site.album).await?;
    vaults_commands::second_place::keep_both_if_copy(node, &mut site).await;

    let name_it = |choices: &mut vault_sync::Choices| {
        if choices.name.is_empty() {
            "vault".clone_into(&mut choices.name);
        }
    };
    site.adopt(node, None, name_it).await.map(drop)
}

/// The recovered vaults are called `vault`, and so are those of later albums, unless a second library needs another name.
fn library_name(node: &Handle, place: &Place) -> String {
    if node.vaults().libraries().is_empty() { "vault".to_owned() } else { free_name(node, place) }
}

/// A vault still has an album that was deleted, quit or continued, but nobody expects its photos back.
fn is_kept(node: &Snapshot, album: &Album) -> bool {
    let is_in_use = node.engine.shelf(&album.id()).is_none();
    is_in_use && album.has_genesis() && !album.is_deleted() && node.is_listed_in(album)
}

/// Enters the album with the most photos, so that the next command has something to show.
fn enter_one_of(node: &mut Node, ids: &[AlbumId]) {
    let albums = ids.iter().filter_map(|id| node.engine.album(id));
    let largest = albums.max_by_key(|album| (is_kept(node, album), album.image_count())).map(Album::id);

    if let Some(id) = largest {
        node.enter_album(id);
    }
}

/// What has come of one album.
struct AlbumResult {
    name: String,
    lacks_history: bool,
    /// The file of each entry whose original is here.
    files: Vec<BlobHash>,
    missing: Vec<String>,
}

impl AlbumResult {
    /// `None` for an album that was deleted or quit.
    fn of(node: &Snapshot, id: AlbumId) -> Option<AlbumResult> {
        let album = node.engine.album(&id)?;
        let lacks_history = !album.has_genesis() || album.waiting_count() > 0;
        if !lacks_history && !is_kept(node, album) {
            return None;
        }

        let name = if album.has_genesis() { album.name().to_owned() } else { human::short_id(&id.hex()) };
        let mut result = AlbumResult { name, lacks_history, files: Vec::new(), missing: Vec::new() };

        // An entry without a kind was added without a file.
        for entry in album.entry_refs().filter(|entry| entry.outline().media.is_some()) {
            if node.engine.is_here(&entry.file()) {
                result.files.push(entry.file());
            } else {
                result.missing.extend(entry.view().map(|view| view.name));
            }
        }
        result.missing.sort();
        Some(result)
    }
}

impl VaultRecovery {
    /// The failure if anything did not come. `cause` may explain it.
    fn shortfall(&self, cause: Option<String>) -> Option<Failure> {
        let mut parts = self.problems.clone();
        for MissingPhotos { album, names } in &self.missing {
            let count = human::count(names.len() as u64, "original", "originals");
            parts.push(format!(
                "{count} did not come in {album}: {}",
                human::list_names(names, MISSING_NAMED)
            ));
        }
        if parts.is_empty() {
            return None;
        }

        let usual_hint =
            "see \0/vaults --all-albums and \0/storage; other members or vaults may have the rest";
        let hint = cause.unwrap_or(usual_hint.to_owned());
        Some(Failure::new(Code::Partial, parts.join("; "), hint))
    }

    pub(crate) fn notes(&self, distinct_photos: Option<u64>) -> String {
        let photos = distinct_photos.unwrap_or(self.photos);
        let mut notes = format!("{} came from the vault\n", human::files(photos));
        if self.unopened > 0 {
            notes += &format!(
                "these words do not open {} there\n",
                human::count(self.unopened, "vault", "vaults")
            );
        }
        for place in &self.libraries {
            notes += &format!("all albums go into {} as before, later ones too\n", clean(place));
        }
        if self.libraries.is_empty() {
            notes += "\0/addVault PLACE --all-albums protects later albums too\n";
        }
        if self.keeps_old_password {
            notes += "the central server cannot be reached, so the password stays the one that this computer had\n";
        }
        notes
    }
}

pub async fn keep(node: &Handle, album: AlbumId) -> Result<()> {
    node.with(move |node| {
        node::swarm::require_room_for_album(node, Some(album)).map(|()| node::keep_album(node, album))
    })
    .await?
}
