//! Finds the albums that the user's other computers have put into a library, and brings them here. A restored home gets the albums
//! that are newer than its backup in the same way.
//!
//! A folder counts if a computer of this user has signed one of its log files. That the files open here is not enough: they also
//! do if a housemate has merely added the user to an album. `albums/own.rs` decides whether the album is then entered.
//!
//! The search has no timer. It runs at a start, when a command asks for it, and after a visit that was made anyway.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use crate::HasVaults as _;
use crdt::Album;
use crdt::id::{AlbumId, Digest, Incarnation, UserId, VaultId};
use crdt::keys::KeyPair;
use crdt::op::Op;
use node::space::IfUnreadable;
use node::space::Space;
use remote::Store;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use vault_format::{DAY_MS, LibraryMarker, Listing, LogFile, Unreadable};

use crate::files::{Folders, Found, list};
use crate::log::open_file;
use crate::schedule::is_a_week_ago;
use crate::{Choices, Library, Result, Site, Vaults};
use node::albums::Gap;
use node::albums::own;
use node::albums::own::Note;
use node::common::blocking;
use node::run::{Handle, Node, clock_ms};
use remote::Place;

/// The database's space of the [`Record`]s, by library.
pub(crate) const SEARCHES: Space<VaultId, Record> =
    Space::json("vault-library-searches", IfUnreadable::Absent);
/// The least time between two searches that nobody has asked for. Requests to a server cost money.
const FOLDER_PAUSE_MS: u64 = 60_000;
const SERVER_PAUSE_MS: u64 = DAY_MS / 4;
/// In a library that others use too, a vault is taken for theirs once so many bytes of its log have not opened.
const CLOSED_BYTES_MAX: usize = 2 << 20;
/// Most bytes of one log that are held in memory.
const HISTORY_BYTES_MAX: u64 = 512 << 20;

/// How hard to look for albums.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effort {
    /// Only in the libraries that were not searched lately.
    IfDue,
    /// In all libraries.
    Now,
    /// The vaults that seemed to be somebody else's are read again too.
    Thorough,
}

#[derive(Default)]
pub(super) struct Searches {
    records: BTreeMap<VaultId, Record>,
    /// When each library was last tried by this process, in ms since 1970.
    tried_at: BTreeMap<VaultId, u64>,
    /// Held during a search.
    turn: Arc<tokio::sync::Mutex<()>>,
    wake: Arc<Notify>,
}

/// What the searches of one library have found.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Record {
    /// That of the home at the last complete search. A restored home has another.
    incarnation: Option<Incarnation>,
    /// When that was, in ms since 1970; 0 for a folder, which is searched at every start.
    searched_at: u64,
    /// Whether no other account uses the library.
    is_private: bool,
    /// The vaults that were looked into and not taken, by the names of their folders.
    passed_over: BTreeMap<String, PassedOver>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct PassedOver {
    /// A hash of the names of its log files; `None` if some of them were incomplete.
    log: Option<Digest>,
    /// When those names were last listed. It is renewed only once a week, so that the record is seldom written.
    listed_at: u64,
    /// Whether none of them has opened.
    is_closed: bool,
}

impl Record {
    /// In a library that others use too, a closed vault is taken for theirs.
    fn closed_album_count(&self) -> usize {
        self.passed_over.values().filter(|folder| self.is_private && folder.is_closed).count()
    }
}

impl Searches {
    pub(super) fn load(db: &store::Db) -> Self {
        let records = BTreeMap::from_iter(SEARCHES.scan(db, &()));
        Searches { records, ..Searches::default() }
    }

    fn is_due(&self, library: &Library) -> bool {
        self.tried_at.get(&library.id).is_none_or(|at| is_pause_over(library, *at))
    }
}

fn is_pause_over(library: &Library, since: u64) -> bool {
    let pause = if library.place.is_folder() { FOLDER_PAUSE_MS } else { SERVER_PAUSE_MS };
    clock_ms().abs_diff(since) >= pause
}

impl Vaults {
    /// Called when a vault of a library has been read. `was_away` if the try before that had failed.
    pub(super) fn note_library_reached(&self, library: &Library, was_away: bool) {
        let mut shared = self.shared.lock();
        if was_away {
            shared.searches.tried_at.remove(&library.id);
        }
        if shared.searches.is_due(library) {
            shared.searches.wake.notify_one();
        }
    }

    /// How many albums of this user in a library the key of this computer does not open.
    pub fn closed_album_count(&self, library: &Library) -> u64 {
        self.shared.lock().searches.records.get(&library.id).map_or(0, Record::closed_album_count) as u64
    }

    /// The libraries that may have albums of the user which this home cannot name. `incarnation` is the home's.
    pub(crate) fn gaps(&self, incarnation: Incarnation) -> Vec<Gap> {
        let shared = self.shared.lock();

        let mut gaps = Vec::new();
        for library in shared.libraries.values() {
            let Some(record) = shared.searches.records.get(&library.id) else { continue };
            let vault = library.name.clone();
            let closed_count = record.closed_album_count();

            if record.incarnation.is_some_and(|searched| searched != incarnation) {
                gaps.push(Gap::NotSearched { vault });
            } else if closed_count > 0 {
                gaps.push(Gap::Closed {
                    vault,
                    place: library.place.address.to_string(),
                    albums: closed_count,
                });
            }
        }
        gaps
    }
}

/// Searches at the start, and whenever a visit has found a search due.
pub(crate) async fn keep_searching(handle: Handle) {
    let wake = handle.vaults().shared.lock().searches.wake.clone();
    loop {
        Box::pin(search_all(&handle, Effort::IfDue)).await;
        wake.notified().await;
    }
}

/// Searches the libraries, and waits at most this long. The search goes on afterwards, as long as the node runs. A library that
/// cannot be reached is no error here, since its vaults report that.
pub async fn search_for_own_albums(handle: &Handle, effort: Effort, wait: Duration) {
    if handle.vaults().libraries().is_empty() {
        return;
    }

    let handle = handle.clone();
    let search = platform::tasks::spawn(async move { Box::pin(search_all(&handle, effort)).await });
    let _ = tokio::time::timeout(wait, search).await;
}

async fn search_all(handle: &Handle, effort: Effort) {
    let turn = handle.vaults().shared.lock().searches.turn.clone();
    let _turn = turn.lock().await;

    for library in handle.vaults().libraries() {
        let is_due = handle.vaults().shared.lock().searches.is_due(&library);
        if effort == Effort::IfDue && !is_due {
            continue;
        }

        let Ok(Some(searcher)) = handle.with(move |node| Searcher::new(node, library, effort)).await else {
            continue;
        };
        if let Err(failure) = Box::pin(searcher.search()).await {
            tracing::info!("a vault is searched for further albums later: {}", failure.message);
        }
    }
}

/// One search of one library.
struct Searcher {
    handle: Handle,
    library: Library,
    effort: Effort,
    user: UserId,
    incarnation: Incarnation,
    /// The key of this computer, and the account's main key while a command lends it.
    keys: Vec<KeyPair>,
    /// The vaults of the albums that this home has, or has given up.
    known: BTreeSet<VaultId>,
}

/// What came of reading a log.
#[derive(Default)]
struct Reading {
    has_opened: bool,
    has_incomplete_files: bool,
}

impl Searcher {
    /// `None` if this node cannot search now.
    fn new(node: &Node, library: Library, effort: Effort) -> Option<Self> {
        let me = node.engine.me().filter(|_| node.whole_home().is_some() && !node.handle.is_offline())?;

        let stored = node.engine.all_albums().filter(|album| album.has_genesis()).map(Album::id);
        let shelved = node.engine.shelves().map(|(id, _)| id);
        let albums = stored.chain(shelved).chain(own::given_up(node));
        let mut known: BTreeSet<VaultId> = albums.map(|album| library.vault_of(album)).collect();

        let shared = node.handle.vaults().shared.lock();
        known.extend(shared.choices.keys().map(|(_, vault)| *vault));
        let keys = std::iter::once(me.author.device.clone()).chain(shared.root.clone()).collect();

        Some(Searcher {
            handle: node.handle.clone(),
            library,
            effort,
            user: me.author.user(),
            incarnation: node.incarnation,
            keys,
            known,
        })
    }

    async fn search(&self) -> Result<()> {
        let id = self.library.id;
        let before =
            self.handle.vaults().shared.lock().searches.records.get(&id).cloned().unwrap_or_default();
        let is_restored = before.incarnation != Some(self.incarnation);

        // Each shell command starts a node, and must not ask a server again.
        let is_recent = !is_restored && !is_pause_over(&self.library, before.searched_at);
        if self.effort == Effort::IfDue && is_recent {
            self.handle.vaults().shared.lock().searches.tried_at.insert(id, before.searched_at);
            return Ok(());
        }
        self.handle.vaults().shared.lock().searches.tried_at.insert(id, clock_ms());

        let Some(marker) = Library::marker_at(&self.library.place).await? else { return Ok(()) };
        let mut private_marker = LibraryMarker::new(marker.id);
        private_marker.add_user(&self.user);
        let is_private = marker == private_marker;

        let mut folders = self.library.place.open()?.list_folders("").await?;
        folders.retain(|folder| VaultId::from_hex(folder).is_some_and(|vault| !self.known.contains(&vault)));

        let mut record = Record { is_private, passed_over: BTreeMap::new(), ..before.clone() };
        let mut result = Ok(());
        for folder in folders {
            let last = before.passed_over.get(&folder);

            // The vaults of a whole household would cost a request each, every time.
            let is_settled = last.is_some_and(|last| !is_a_week_ago(clock_ms(), Some(last.listed_at)));
            let may_skip = is_settled && !is_private && !is_restored && self.effort != Effort::Thorough;

            let mut passed_over = last.cloned();
            if !may_skip {
                match Box::pin(self.look_into(&folder, last, is_private)).await {
                    Ok(found) => passed_over = found,
                    Err(failure) => result = Err(failure),
                }
            }
            record.passed_over.extend(passed_over.map(|passed_over| (folder, passed_over)));
        }

        if result.is_ok() {
            record.incarnation = Some(self.incarnation);
            record.searched_at = if self.library.place.is_folder() { 0 } else { clock_ms() };
        }
        if record != before {
            self.handle.vaults().shared.lock().searches.records.insert(id, record.clone());
            self.handle.commit(SEARCHES.put(&id, &record)).await?;
        }
        result
    }

    /// Takes the album in a folder if it is the user's. Returns what to remember of a vault that is not taken.
    async fn look_into(
        &self,
        folder: &str,
        last: Option<&PassedOver>,
        is_private: bool,
    ) -> Result<Option<PassedOver>> {
        let place = Place { address: self.library.place.address.join(folder), ..self.library.place.clone() };
        let store = place.open()?;
        let listing = list(&store, &Folders::default().log).await?;
        if listing.is_empty() {
            return Ok(None);
        }

        let names: Vec<u8> = listing.names().flat_map(|name| name.0.0).collect();
        let log = Digest(blake3::hash(&names).into());
        let is_thorough = self.effort == Effort::Thorough;
        if let Some(last) = last.filter(|last| last.log == Some(log) && !is_thorough) {
            let is_old = is_a_week_ago(clock_ms(), Some(last.listed_at));
            let listed_at = if is_old { clock_ms() } else { last.listed_at };
            return Ok(Some(PassedOver { listed_at, ..last.clone() }));
        }

        let mut own_album = None;
        let find_own_file = |file: LogFile, _: Vec<Op>| {
            if file.log.visit.by.user() != self.user {
                return ControlFlow::Continue(());
            }
            own_album = Some(file.log.album);
            ControlFlow::Break(())
        };
        let closed_bytes_max = if is_private || is_thorough { usize::MAX } else { CLOSED_BYTES_MAX };
        let reading = self.read_log(&store, &listing, closed_bytes_max, find_own_file).await?;

        let mut is_complete = !reading.has_incomplete_files;
        if let Some(album) = own_album {
            // The album counts as missing from now on, whatever comes of the rest.
            self.handle.with(move |node| own::note(node, album, Note::Unread)).await?;

            match self.read_note(&store, &listing, album).await? {
                Some(note) => Box::pin(self.take(place, album, note)).await?,
                None => is_complete = false,
            }
        }

        let log = is_complete.then_some(log);
        Ok(Some(PassedOver { log, listed_at: clock_ms(), is_closed: !reading.has_opened }))
    }

    /// Reads an album's history beside the node, since the user may have quit the album, or it may continue another.
    async fn read_note(&self, store: &Store, listing: &Listing, id: AlbumId) -> Result<Option<Note>> {
        let mut history: Vec<Op> = Vec::new();
        let mut bytes = 0;
        let collect = |file: LogFile, ops: Vec<Op>| {
            bytes += file.bytes;
            history.extend(ops);
            if bytes > HISTORY_BYTES_MAX { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        self.read_log(store, listing, usize::MAX, collect).await?;

        let user = self.user;
        let judge = move || {
            let album = crate::album_of(id, history);

            // The quit of an album's last member reaches no vault, so the user may have quit any album that they have deleted.
            if album.is_deleted() && album.owner() == Some(user) {
                return Some(Note::Ended);
            }
            Note::of(&album, user, album.continues().into_iter())
        };
        Ok(blocking(judge).await)
    }

    /// Notes an album. If that enters it, its vault is used from now on.
    async fn take(&self, place: Place, album: AlbumId, note: Note) -> Result<()> {
        let enter = move |node: &mut Node| {
            own::note(node, album, note);
            own::enter_noted(node);
            node.entered_albums.contains(&album)
                && node.engine.album(&album).is_some_and(|entered| !entered.has_genesis())
        };
        if !self.handle.with(enter).await? {
            return Ok(());
        }

        for key in &self.keys {
            if let Some(site) = Site::read_by(place.clone(), key).await? {
                let as_in_library = |choices: &mut Choices| {
                    choices.name.clone_from(&self.library.name);
                    choices.previews_only = self.library.previews_only;
                };
                return site.adopt(&self.handle, None, as_in_library).await.map(drop);
            }
        }
        Ok(())
    }

    /// Hands each log file that opens to `take`, until that has enough. A file may have the keys of those that did not open before.
    async fn read_log(
        &self,
        store: &Store,
        listing: &Listing,
        closed_bytes_max: usize,
        mut take: impl FnMut(LogFile, Vec<Op>) -> ControlFlow<()>,
    ) -> Result<Reading> {
        let mut reading = Reading::default();
        let mut to_read: Vec<vault_format::Name> = listing.names().collect();
        let mut file_keys: BTreeMap<vault_format::Name, vault_format::Key> = BTreeMap::new();
        let mut closed = BTreeSet::new();
        let mut closed_bytes = 0;

        while let Some(name) = to_read.pop() {
            let found = Found::log_file(store, name, listing.paths_to_try(&name, None)).await?;
            let bytes = found.whole.as_ref().map_or(0, Vec::len);

            match open_file(name, found.whole, file_keys.get(&name).copied(), self.keys.clone()).await {
                Ok((file, ops)) => {
                    reading.has_opened = true;
                    for (other, key) in &file.log.keys {
                        if file_keys.insert(*other, *key).is_none() && closed.remove(other) {
                            to_read.push(*other);
                        }
                    }
                    if take(file, ops).is_break() {
                        break;
                    }
                }
                Err(Unreadable::Incomplete) => reading.has_incomplete_files = true,
                Err(Unreadable::Closed | Unreadable::Malformed | Unreadable::Newer) => {
                    closed.insert(name);
                    closed_bytes += bytes;
                    if !reading.has_opened && closed_bytes > closed_bytes_max {
                        break;
                    }
                }
            }
        }
        Ok(reading)
    }
}
