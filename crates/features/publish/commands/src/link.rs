//! A published link, and its files in the home's private folder `gallery/`: `published-ID.link`, `.status`, `.ledger` and `.lock`.
//!
//! A link to chosen photos has `.chosen` in place of `.link`, and so has a link that takes answers.

use std::fs::{self, File, TryLockError};

use publish_format::{Keys, Ledger, Lifetime};
use remote::Place;
use serde::de::DeserializeOwned;

use crate::answering::intake;
use crate::answering::terms::AnswerTerms;
use crate::list_published::LinkStatus;
use crate::{read_file, to_json};
use commands_core::entrances::announcements::{Announcement, Extent, Terms};
use commands_core::entrances::{GalleryFolder, folder_of};
use commands_core::outsiders::Grant;
use commands_core::prelude::*;
use commands_core::selection::chosen::ChosenPhotos;
use commands_core::selection::select::SelectFlags;

const LOCK_RETRY: Duration = Duration::from_millis(100);

/// What the user asked for, and what the last probe has found. Times are milliseconds since 1970.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Link {
    pub id: String,
    /// Ids of the album and of the user.
    pub album: Hex<AlbumId>,
    pub maker: Hex<UserId>,
    pub label: Option<String>,
    pub place: Place,
    /// The place's address for browsers, with a slash at its end.
    pub address: String,
    /// Its own folder in the place.
    pub folder: String,
    pub keys: Keys,
    pub select: SelectFlags,
    /// The album's keys of the people whom `select` names, in the same order; see `selection.rs`.
    #[serde(default)]
    pub people: Vec<String>,
    /// If photos were picked for it, `select` chooses only among these.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chosen: Option<ChosenPhotos>,
    /// Whether its bucket had versioning when it was made.
    #[serde(default)]
    pub has_versioning: bool,
    pub originals: bool,
    pub names: bool,
    pub made: u64,
    pub until: Option<u64>,
    /// Whether only its deletion is left to do.
    pub is_ended: bool,
    /// Whether its host shows the page only at the address of the folder.
    #[serde(default)]
    pub opens_by_folder: bool,
    /// Why a browser cannot open it. It stays until a probe succeeds.
    #[serde(default)]
    pub problem: Option<Failure>,
    #[serde(default)]
    pub changes: Changes,
    /// What its visitors may send back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answers: Option<AnswerTerms>,
    /// The ids, present and former, whose answers it shows beside its selection; see `answering/own_answers.rs`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub shows_answers_of: BTreeSet<String>,
    /// Whether it took answers before a change. Its page then keeps the senders' lists.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub took_answers: bool,
}

/// Counts how often the user has changed a link.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct Changes {
    pub made: u64,
    /// How many of them visitors see.
    pub shown: u64,
    /// Those that turned `names` on or off, after each of which the originals are sent anew.
    pub of_names: u16,
}

impl Link {
    /// It names the page's file where it can, as a bucket has no page for a folder.
    pub(crate) fn url(&self) -> String {
        let page = if self.opens_by_folder { "" } else { "index.html" };
        format!("{}#{}", self.url_of(page), self.keys.fragment())
    }

    /// Its folder on the web space, as people would look for it.
    pub(crate) fn folder_text(&self) -> String {
        format!("the folder {} in {}", self.folder, self.place.address)
    }

    /// Whether it chooses a part of its album.
    pub(crate) fn is_selection(&self) -> bool {
        self.select.narrows() || self.chosen.is_some()
    }

    pub(crate) fn extent(&self) -> Extent {
        match self.chosen {
            Some(_) => Extent::ChosenPhotos,
            None if self.select.narrows() => Extent::Selection,
            None => Extent::WholeAlbum,
        }
    }

    pub(crate) fn announcement(&self) -> Announcement {
        let host = self.address.split('/').nth(2).map(str::to_owned);
        let terms = Terms::Published { host, extent: self.extent() };
        Announcement { album: self.album, id: self.id.clone(), made: self.made, terms }
    }

    /// Takes what the user has changed in a copy of this link, and keeps what other work may have noted since the copy was made.
    pub(crate) fn take_terms(&mut self, changed: Link) {
        let changes = Changes {
            made: self.changes.made + 1,
            shown: self.changes.shown,
            of_names: self.changes.of_names.wrapping_add(u16::from(changed.names != self.names)),
        };

        *self = Link {
            album: self.album,
            place: self.place.clone(),
            is_ended: self.is_ended,
            opens_by_folder: self.opens_by_folder,
            problem: self.problem.take(),
            took_answers: self.took_answers || self.answers.is_some(),
            changes,
            ..changed
        };
    }

    /// Whether visitors still see it as it was before a change.
    pub(crate) fn has_unshown_change(&self) -> bool {
        self.changes.shown < self.changes.made
    }

    pub(crate) fn grant(&self) -> Grant {
        Grant { originals: self.originals, names: self.names, chosen: self.chosen.clone() }
    }

    /// Its problem, if its address has answered wrongly. Without any answer the fault may be this machine's: many routers do not
    /// let a computer reach its own public address.
    pub(crate) fn certain_problem(&self) -> Option<&Failure> {
        self.problem.as_ref().filter(|problem| problem.code != Code::Unreachable)
    }

    pub(crate) fn url_of(&self, name: &str) -> String {
        format!("{}{}/{name}", self.address, self.folder)
    }

    pub(crate) fn lifetime(&self) -> Lifetime {
        Lifetime { until: self.until, is_ended: self.is_ended }
    }

    pub(crate) fn age_seconds(&self) -> u64 {
        clock_ms().saturating_sub(self.made) / 1000
    }

    pub(crate) fn is_over(&self) -> bool {
        self.lifetime().is_over(clock_ms())
    }
}

#[derive(Clone)]
pub(super) struct LinkFiles {
    pub folder: GalleryFolder,
    pub id: String,
}

/// Whoever has it may change the link's status, ledger and web space.
pub(super) struct Turn {
    _lock: File,
}

impl LinkFiles {
    pub(crate) async fn all(folder: &GalleryFolder) -> Vec<LinkFiles> {
        let folder = folder.clone();
        blocking(move || {
            let of_entry = |entry: fs::DirEntry| {
                let name = entry.file_name();
                let (id, kind) = name.to_str()?.strip_prefix("published-")?.split_once('.')?;
                ["link", "chosen"].contains(&kind).then(|| id.to_owned())
            };
            let ids: BTreeSet<String> =
                fs::read_dir(folder.path("")).into_iter().flatten().flatten().filter_map(of_entry).collect();
            ids.into_iter().map(|id| LinkFiles { folder: folder.clone(), id }).collect()
        })
        .await
    }

    /// The link of this computer that a person has named. Errors: `not_found`, also if it is over.
    pub(crate) async fn find_live(node: &Handle, typed_id: &str) -> Result<(LinkFiles, Link)> {
        let id = typed_id.trim().to_lowercase();
        let all = LinkFiles::all(&folder_of(node).await?).await;

        if let Some(files) = all.into_iter().find(|files| files.id == id)
            && let Some(link) = files.link().await?.filter(|link| !link.is_over())
        {
            return Ok((files, link));
        }
        let why = format!("no open link of this computer has the id \"{}\"", shorten(&id, USER_NAME_COLUMNS));
        Err(Failure::new(Code::NotFound, why, "\0/published lists them"))
    }

    /// `None` if it is gone.
    pub(crate) async fn link(&self) -> Result<Option<Link>> {
        self.with(Self::read_link).await
    }

    pub(crate) async fn create(&self, link: Link) -> Result<()> {
        self.with(move |files| files.write_link(&link)).await
    }

    /// Needs no turn, so that it reaches an update that is running.
    pub(crate) async fn change(&self, change: impl FnOnce(&mut Link) + Send + 'static) -> Result<()> {
        self.with(move |files| {
            let _lock = files.folder.lock()?;
            let Some(mut link) = files.read_link()? else { return Ok(()) };
            change(&mut link);
            files.write_link(&link)
        })
        .await
    }

    pub(crate) async fn status(&self) -> LinkStatus {
        self.with(|files| files.read("status").ok().flatten().unwrap_or_default()).await
    }

    pub(crate) async fn keep_status(&self, status: &LinkStatus) -> Result<()> {
        let json = to_json(status);
        self.with(move |files| files.write("status", &json)).await
    }

    pub(crate) async fn ledger(&self) -> Result<Ledger> {
        // Not parsed among the blocking threads, for each of which glibc would keep that much memory.
        let json = read_file(&self.folder, &self.name("ledger")).await?;
        Ok(json.and_then(|json| serde_json::from_slice(&json).ok()).unwrap_or_default())
    }

    pub(crate) async fn keep_ledger(&self, json: Vec<u8>) -> Result<()> {
        self.with(move |files| files.write("ledger", &json)).await
    }

    pub(crate) async fn wait_for_turn(&self) -> Result<Turn> {
        self.wait_for_lock("lock").await
    }

    pub(crate) async fn wait_for_lock(&self, kind: &'static str) -> Result<Turn> {
        let lock = self.with(move |files| files.folder.open_lock(&files.name(kind))).await;
        let lock = lock.map_err(|error| self.folder.failure(&error))?;
        loop {
            match lock.try_lock() {
                Ok(()) => return Ok(Turn { _lock: lock }),
                Err(TryLockError::WouldBlock) => tokio::time::sleep(LOCK_RETRY).await,
                Err(TryLockError::Error(error)) => return Err(self.folder.failure(&error)),
            }
        }
    }

    pub(crate) async fn remove(&self, _turn: &Turn) -> Result<()> {
        self.with(|files| {
            let _lock = files.folder.lock()?;
            let own_kinds = [crate::restored::KIND, "ledger", "status", "link", "chosen", "lock"];
            for kind in intake::FILE_KINDS.into_iter().chain(own_kinds) {
                let _ = platform::scratch::remove_file(files.path(kind));
            }
            Ok(())
        })
        .await
    }

    pub(crate) async fn with<T: Send + 'static>(&self, work: impl FnOnce(&Self) -> T + Send + 'static) -> T {
        let files = self.clone();
        blocking(move || work(&files)).await
    }

    pub(crate) fn name(&self, kind: &str) -> String {
        format!("published-{}.{kind}", self.id)
    }

    pub(crate) fn path(&self, kind: &str) -> PathBuf {
        self.folder.path(&self.name(kind))
    }

    fn read_link(&self) -> Result<Option<Link>> {
        match self.read("chosen")? {
            Some(link) => Ok(Some(link)),
            None => self.read("link"),
        }
    }

    fn write_link(&self, link: &Link) -> Result<()> {
        let is_new_kind = link.chosen.is_some() || link.answers.is_some();
        let (kind, other_kind) = if is_new_kind { ("chosen", "link") } else { ("link", "chosen") };
        self.write(kind, &to_json(link))?;

        let _ = platform::scratch::remove_file(self.path(other_kind));
        Ok(())
    }

    pub(crate) fn write(&self, kind: &str, bytes: &[u8]) -> Result<()> {
        self.folder.write(&self.name(kind), bytes)
    }

    pub(crate) fn read<T: DeserializeOwned>(&self, kind: &str) -> Result<Option<T>> {
        let path = self.path(kind);
        match fs::read(&path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(self.folder.failure(&error)),
            Ok(json) => serde_json::from_slice(&json).map_err(|_| {
                let hint = "delete it, and the link's folder on the web space; then publish again";
                Failure::new(Code::Damaged, format!("{} is damaged", path.display()), hint)
            }),
        }
    }
}
