//! Decides whether an original that no member has is *lost*, or *recoverable* from a backup, an exported tree, or a vault of another
//! computer of the user's, even a revoked one. Whatever calls a photo lost, or gone after a purge, asks here first. `open_purges.rs`
//! adds the purges that can still be cancelled. The answer permits no deletion.

use std::path::Path;
use std::time::{Instant, SystemTime};

use node::custody::further::{CopyKind, CopyRecord, FurtherCopies, Presence, blob_in_backup};
use parking_lot::Mutex;

use super::export_ledger::{album_folders, originals_in};
use super::further_copies::FurtherPlace;
use crate::prelude::*;

/// Most bytes that one report reads in one copy. Of further files it checks only that they are there.
const READ_BYTES_MAX: u64 = 64 << 20;
/// For this long, a copy that was found intact is read again only if its size or its time has changed.
const INTACT_KEPT: Duration = Duration::from_secs(600);
/// Most copies of which that is remembered.
const INTACT_MAX: usize = 4096;

/// A copy of a file, with its size and the time of its last change.
type CopyState = (PathBuf, BlobHash, u64, Option<SystemTime>);

/// When copies were last found intact. The gallery asks for reports again and again, and must not keep a backup's disk busy.
static FOUND_INTACT: Mutex<BTreeMap<CopyState, Instant>> = Mutex::new(BTreeMap::new());

/// Originals that no member has, and the place from which they can be brought back.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Recoverable {
    pub place: FurtherPlace,
    /// Their hashes.
    pub files: BTreeSet<Hex<BlobHash>>,
    /// How to get them back.
    pub fix: String,
}

impl Recoverable {
    /// Looks for originals that no member has. Each is listed with the best place that has it, and those that are not listed are lost.
    /// It reads other disks, so it belongs in `Handle::read_snapshot`. Without any files it costs nothing.
    pub fn find(node: &Snapshot, files: impl IntoIterator<Item = BlobHash>) -> Vec<Self> {
        let mut wanted: BTreeSet<BlobHash> = files.into_iter().collect();
        if wanted.is_empty() {
            return Vec::new();
        }

        let further = FurtherCopies::of(node);
        let may_have =
            |record: &CopyRecord, file: &BlobHash| record.has_lost_list() || further.has(record, file);
        let mut candidates: Vec<(&CopyRecord, CopyRecord)> = further
            .all_records()
            .filter(|record| wanted.iter().any(|file| may_have(record, file)))
            .map(|record| (record, further.look_again(record)))
            .collect();
        candidates.sort_by_key(|(_, current)| current.presence);

        let mut found = Vec::new();
        let mut unsure_records = Vec::new();
        for (remembered, current) in candidates {
            // Of a place that is away, only its list can tell.
            let is_away = current.presence == Presence::Away;
            let is_listed = |file: &BlobHash| {
                if is_away { further.has(remembered, file) } else { may_have(remembered, file) }
            };
            let mut listed: Vec<BlobHash> = wanted.iter().copied().filter(is_listed).collect();

            if !is_away && !listed.is_empty() {
                let (intact, lacking) = check(node, &current, listed);
                listed = intact;

                if !lacking.is_empty() {
                    // Disks may take turns at one path. What one of them lacks says nothing about the others.
                    if remembered.may_be_on_other_disk() {
                        unsure_records.push(remembered);
                    } else {
                        further.note_lacking(remembered, &lacking);
                    }
                }
            }
            found.extend(Self::take(&mut wanted, &listed, FurtherPlace::of(node, &current)));
        }

        // A folder that may have been deleted is named only for the files that no better place has.
        for record in unsure_records {
            let listed: Vec<BlobHash> =
                wanted.iter().copied().filter(|file| further.has(record, file)).collect();
            let place = FurtherPlace {
                presence: Presence::Gone,
                counts: false,
                may_be_deleted: true,
                ..FurtherPlace::of(node, record)
            };
            found.extend(Self::take(&mut wanted, &listed, place));
        }
        found
    }

    /// Takes the files that a place has out of the `wanted` ones. `None` if it has none.
    fn take(wanted: &mut BTreeSet<BlobHash>, files: &[BlobHash], place: FurtherPlace) -> Option<Self> {
        if files.is_empty() {
            return None;
        }

        for file in files {
            wanted.remove(file);
        }
        let fix = place.way_back(files.len() as u64);
        Some(Recoverable { place, files: files.iter().map(Hex::from).collect(), fix })
    }

    /// As [`Self::find`], but it also looks for originals in connected folders whose lists lack them. A list is that of the last backup
    /// or export, which may have gone to another disk at the same path. What it finds is remembered for all other reports.
    pub fn find_thoroughly(node: &Snapshot, files: BTreeSet<BlobHash>) -> Vec<Self> {
        if files.is_empty() {
            return Vec::new();
        }

        let further = FurtherCopies::of(node);
        let is_searched = |record: &&CopyRecord| record.presence != Presence::Away && !record.has_lost_list();
        for record in further.records().filter(is_searched) {
            // If an earlier folder at this path lists a file, the connected folder may be that one, and `find` looks there.
            let is_listed = |file: &BlobHash| {
                further.all_records().any(|other| other.place == record.place && further.has(other, file))
            };
            let unlisted: Vec<BlobHash> = files.iter().copied().filter(|file| !is_listed(file)).collect();
            if unlisted.is_empty() {
                continue;
            }

            let (intact, _) = check(node, record, unlisted);
            if !intact.is_empty() {
                further.note_found(record, &intact);
            }
        }
        Self::find(node, files)
    }

    /// The same as [`Self::find`] for those entries of a list whose originals no member has.
    pub fn among<'a>(node: &Snapshot, images: impl IntoIterator<Item = &'a ImageEntry>) -> Vec<Self> {
        let without_original = images.into_iter().filter(|image| image.lost);
        Self::find(node, without_original.map(|image| image.hash.0))
    }

    /// Those of these originals that are not lost, for a view that asks again and again. It trusts what is remembered of a place,
    /// and looks only into one from which files have gone.
    pub fn expected_files(node: &Snapshot, files: Vec<BlobHash>) -> BTreeSet<BlobHash> {
        if files.is_empty() {
            return BTreeSet::new();
        }

        let further = FurtherCopies::of(node);
        let is_expected = |file: &BlobHash| {
            further.records().any(|record| record.presence != Presence::Gone && further.has(record, file))
        };
        let (mut expected, doubtful): (BTreeSet<BlobHash>, BTreeSet<BlobHash>) =
            files.into_iter().partition(is_expected);

        for found in Self::find(node, doubtful) {
            expected.extend(found.files.iter().map(|hash| hash.0));
        }
        expected
    }

    /// The one of `all` that has the file with this hash.
    pub fn with<'a>(all: &'a [Self], hash: &Hex<BlobHash>) -> Option<&'a Self> {
        all.iter().find(|recoverable| recoverable.files.contains(hash))
    }

    /// What a list says beside an image whose original no member has.
    pub fn remark(all: &[Self], hash: &Hex<BlobHash>) -> String {
        match Self::with(all, hash) {
            Some(found) => format!("no member has the original, but {}", found.place.has_text(1)),
            None => "lost: no member has the original".to_owned(),
        }
    }

    /// The lines below such a list, which say how to get the originals back.
    pub fn notes(all: &[Self]) -> String {
        all.iter().map(|found| shorten_advice(&found.fix, 4 * REASON_COLUMNS) + "\n").collect()
    }

    /// The hint of a failure about one original that no member has. It looks at no disk, so the node's loop may ask. `None` if no
    /// place is remembered that had the file.
    pub(crate) fn hint_from_memory(node: &Snapshot, file: &BlobHash) -> Option<String> {
        let further = FurtherCopies::of(node);
        let record = further.all_records().find(|record| further.has(record, file))?;
        let place = FurtherPlace::of(node, record);

        // Such a failure may reach any browser, so it names no folder.
        let kind = match place.kind {
            CopyKind::Vault => return Some(format!("{} had it: {}", place.title(), place.way_back(1))),
            CopyKind::Backup => "a backup",
            _ => "an export",
        };
        Some(format!("{kind} had it: \0/status says where, and how to get it back"))
    }

    /// The hint for a file whose purge can no longer be cancelled. It looks at no disk. A backup lists no purged file, but deletes none.
    pub fn hint_for_purged(node: &Snapshot, file: &BlobHash) -> String {
        let hint = "whoever still has the file can add it again with \0/addImage";
        if !FurtherCopies::of(node).all_records().any(|record| record.kind == CopyKind::Backup) {
            return hint.to_owned();
        }

        let hash = file.hex();
        format!("{hint}; a backup folder that ever had it keeps it as blobs/{}/{hash}", &hash[..2])
    }

    /// What a purge says about its last copies that are in this place too.
    pub fn line_for_purge(&self) -> String {
        let count = self.files.len() as u64;
        let fix = shorten_advice(&self.fix, 4 * REASON_COLUMNS);

        format!(
            "no other computer has {}, but {}: during the purge delay, \0/restore NAME and then {fix}\n",
            human::count(count, "of these files", "of these files"),
            self.place.has_text(count)
        )
    }

    /// The hint of a failure about originals that no member has. `None` if all of them are lost.
    pub fn hint_for(node: &Snapshot, files: Vec<BlobHash>) -> Option<String> {
        let file_count = files.len();

        match &Self::find(node, files)[..] {
            [] => None,
            [found] if found.files.len() == file_count => {
                Some(format!("{}: {}", found.place.has_text(file_count as u64), found.fix))
            }
            _ => Some(
                "\0/status says which of them a backup or an export has, and how to get them back".to_owned(),
            ),
        }
    }
}

/// Divides files into those that are intact in a folder, and the others.
fn check(node: &Snapshot, record: &CopyRecord, files: Vec<BlobHash>) -> (Vec<BlobHash>, Vec<BlobHash>) {
    let folder = Path::new(&record.place);
    let mut in_tree: BTreeMap<BlobHash, PathBuf> = BTreeMap::new();
    if record.kind == CopyKind::Tree {
        in_tree.extend(album_folders(folder).iter().flat_map(|album| originals_in(album)));
    }
    let mut bytes_left = READ_BYTES_MAX;

    let is_intact = |file: &BlobHash| {
        let path = match record.kind {
            CopyKind::Backup => blob_in_backup(folder, file),
            _ => in_tree.get(file).cloned(),
        };
        let Some(path) = path else { return false };
        let Some(about) = path.metadata().ok().filter(std::fs::Metadata::is_file) else { return false };

        let Some(rest) = bytes_left.checked_sub(about.len()) else { return true };
        bytes_left = rest;
        is_copy_intact(node, (path, *file, about.len(), about.modified().ok()))
    };
    files.into_iter().partition(is_intact)
}

/// Reads a copy, unless it was found intact a short while ago.
fn is_copy_intact(node: &Snapshot, state: CopyState) -> bool {
    let found_intact = || FOUND_INTACT.lock();
    let is_recent = |found_at: &Instant| found_at.elapsed() < INTACT_KEPT;
    if found_intact().get(&state).is_some_and(is_recent) {
        return true;
    }

    let (path, file, ..) = &state;
    if node.handle.blobs.read_copy_in_pieces(path, &file.0, &mut |_| Ok(())).is_err() {
        return false;
    }

    let mut copies = found_intact();
    copies.retain(|_, found_at| is_recent(found_at));
    if copies.len() < INTACT_MAX {
        copies.insert(state, Instant::now());
    }
    true
}
