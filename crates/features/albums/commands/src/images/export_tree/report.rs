//! What an export of all albums has done, and what of that counts as a failure.

use node::household::CoveredPerson;

use super::wanted::WantedAlbum;
use crate::images::export_follow::{
    KEPT_REMARK, RECOVERED_REMARK, REMOVED_REMARK, RoundOutcome, WAITING_REMARK,
};
use commands_core::common::absent_albums::{self, AbsentAlbum};
use commands_core::common::covering;
use commands_core::prelude::*;

/// Most files that a line names.
const NAMED_MAX: usize = 5;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct TreeReport {
    pub(super) dir: String,
    pub(super) albums: Vec<AlbumReport>,
    /// The albums that the user may enter, and that this computer does not have.
    pub(super) not_entered: Vec<String>,
    /// The user's own albums that this computer lacks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) missing_albums: Vec<AbsentAlbum>,
    /// The other people of the household. Their albums are among `albums`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) household: Vec<CoveredPerson>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct AlbumReport {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    /// Its name in the tree; `None` after an error.
    pub folder: Option<String>,
    pub written: u64,
    pub already: u64,
    pub sidecars: u64,
    /// Second copies of images that the folder still has under another name.
    pub deleted: u64,
    /// The new paths of the files that have got another name or date, or have come back from `removed/`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub moved: Vec<String>,
    /// The new paths of the files that have gone into `removed/`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub removed: Vec<String>,
    /// The files from which this computer has got a lost or damaged original back.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub recovered: Vec<String>,
    /// Images whose originals could not be fetched, and what to do about that.
    pub missing: Vec<String>,
    pub missing_hint: Option<String>,
    /// Files that have the names of images, but other bytes.
    pub clashes: Vec<String>,
    /// Sidecars and texts that somebody has changed. They stay as they are.
    pub edited: Vec<String>,
    /// Files that are no longer exported, and stay since somebody has changed them or put them there.
    pub kept: Vec<String>,
    /// Those that stay for now, since they may be the last copies.
    pub waiting: Vec<String>,
    pub error: Option<Failure>,
}

impl AlbumReport {
    pub(crate) fn empty(album: &WantedAlbum) -> Self {
        AlbumReport { album: album.name.clone(), album_id: album.id.into(), ..Self::default() }
    }

    /// `image_paths` tells the clashes of images from those of sidecars.
    pub(crate) fn add(&mut self, round: RoundOutcome, image_paths: &BTreeSet<String>) {
        let RoundOutcome { report, cleared, hint } = round;
        self.written = report.written;
        self.already = report.already;
        self.sidecars = report.sidecars;
        self.missing_hint = hint.filter(|_| !report.missing.is_empty());
        self.missing = report.missing;

        for path in report.clashes {
            let list = if image_paths.contains(&path) { &mut self.clashes } else { &mut self.edited };
            list.push(path);
        }

        self.deleted = cleared.deleted;
        self.moved = cleared.moved;
        self.removed = cleared.removed;
        self.recovered = cleared.recovered;
        self.kept = cleared.kept;
        self.waiting = cleared.waiting;
    }

    /// Whether another export would have nothing to try.
    pub(crate) fn is_settled(&self) -> bool {
        self.failure().is_none() && self.waiting.is_empty()
    }

    /// Why the folder does not have the whole album. The code `unreachable` means that this may end by itself.
    pub(crate) fn failure(&self) -> Option<Failure> {
        let (code, why, hint) = if let Some(error) = &self.error {
            (error.code, error.message.clone(), error.hint.clone())
        } else if !self.clashes.is_empty() {
            let why =
                format!("other files have the names of {}", human::list_names(&self.clashes, NAMED_MAX));
            (Code::Exists, why, "rename those files, or move them out of the folder".to_owned())
        } else if !self.missing.is_empty() {
            let why = format!("cannot fetch {} now", human::list_names(&self.missing, NAMED_MAX));
            (Code::Unreachable, why, self.missing_hint.clone().unwrap_or_default())
        } else {
            return None;
        };
        Some(Failure::new(code, format!("{}: {why}", self.album), hint))
    }

    fn line(&self) -> String {
        let Some(folder) = &self.folder else { return format!("  {}: failed\n", clean(&self.album)) };
        let counts = [
            (self.written, "written"),
            (self.already, "already there"),
            (self.moved.len() as u64, "moved"),
            (self.removed.len() as u64, "moved to removed/"),
            (self.deleted, "deleted"),
            ((self.missing.len() + self.clashes.len()) as u64, "not written"),
        ];
        let parts: Vec<String> = counts
            .iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, what)| format!("{count} {what}"))
            .collect();

        let summary = if parts.is_empty() { "no images".to_owned() } else { parts.join(", ") };
        format!("  {}: {summary}\n", clean(folder))
    }

    fn notes(&self) -> String {
        let remarks = [
            (&self.edited, "changed by somebody, so not brought up to date"),
            (&self.kept, KEPT_REMARK),
            (&self.waiting, WAITING_REMARK),
            (&self.removed, REMOVED_REMARK),
            (&self.recovered, RECOVERED_REMARK),
        ];

        let mut notes =
            self.failure().map(|failure| format!("{}\n", clean(&failure.message))).unwrap_or_default();
        for (names, remark) in remarks.iter().filter(|(names, _)| !names.is_empty()) {
            notes += &format!("{}: {remark}: {}\n", clean(&self.album), human::list_names(names, NAMED_MAX));
        }
        notes
    }
}

impl TreeReport {
    /// The reply, or if some album is not whole, a failure that carries it.
    pub(super) fn into_reply(self, was_stopped: bool, unlisted_count: u64) -> Result<TreeReport> {
        let failures: Vec<Failure> = self.albums.iter().filter_map(AlbumReport::failure).collect();
        let lacking_people = covering::shortfall(&self.household, "the export has nothing new of");

        let failure = if was_stopped {
            Failure::new(Code::Partial, "stopped", "run it again; it goes on where it was")
        } else if unlisted_count > 0 {
            let files = human::count(unlisted_count, "stored file", "stored files");
            let hint = "end calotype and run `calotype fsck`, which repairs the albums; then export again";
            Failure::new(Code::Partial, format!("the export lacks {files} that no album lists"), hint)
        } else if let Some(failure) = lacking_people {
            failure
        } else if let Some(first) = failures.first() {
            let albums = human::count(failures.len() as u64, "album is", "albums are");
            Failure::new(Code::Partial, format!("{albums} not written whole"), first.hint.clone())
        } else {
            return Ok(self);
        };
        Err(failure.with_reply(self))
    }
}

impl Show for TreeReport {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let files = human::count(self.albums.iter().map(|album| album.written).sum(), "file", "files");
        let sidecars =
            human::count(self.albums.iter().map(|album| album.sidecars).sum(), "sidecar", "sidecars");
        let mut out = format!("wrote {files} and {sidecars} to {}\n", clean(&self.dir));
        out.extend(self.albums.iter().map(AlbumReport::line));

        let mut notes: String = self.albums.iter().map(AlbumReport::notes).collect();
        notes += &absent_albums::notes(&self.missing_albums);

        let mut not_entered = self.not_entered.clone();
        not_entered
            .retain(|name| self.missing_albums.iter().all(|absent| absent.album.as_ref() != Some(name)));
        if !not_entered.is_empty() {
            let albums = human::list_names(&not_entered, NAMED_MAX);
            notes += &format!(
                "not on this computer, so not written: {albums}; \0/enterAlbum NAME fetches an album\n"
            );
        }
        Page { out, notes, next: None }
    }
}
