//! Remembers what is in a watched folder and its subfolders, and finds out what has changed with few calls to the system.
//!
//! A folder's own time changes when a file is created, renamed or deleted in it. So a *look* asks only for the time of each folder,
//! and lists the folders whose time has changed. That misses a file that is overwritten in place, and some network shares do not
//! keep the times of folders at all. So each look also lists a few more folders, in turn.
//!
//! No file is opened to see what it is, because only the node has the notes that make that unnecessary. Everything here blocks.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::ffi::OsString;
use std::fs::{DirEntry, Metadata};
use std::io::{self, ErrorKind};
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use album_import::{FolderEntry, FoundPath};
use cli::api::{Code, Failure};

/// How many names one look lists in turn, on average. This limits the cost of a quiet folder, whatever its size.
const NAMES_PER_LOOK: usize = 1_000;
/// Opening a folder costs about as much as listing this many names.
const NAMES_PER_FOLDER: usize = 5;
/// For this long after a change, each look lists the folder again. FAT keeps times in steps of two seconds, so a second change
/// may leave the folder's time as it is.
const UNSETTLED_TIME: Duration = Duration::from_secs(3);
/// Nothing is watched inside a subfolder that is left out. So its pictures are counted again after this many listings of its parent.
const LISTINGS_PER_COUNT: u64 = 100;

/// The size and the times of a file or folder. If one of them differs from the last look, it has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FileState {
    len: u64,
    modified: Option<SystemTime>,
    /// It tells apart a replacement with the same size and time of change.
    created: Option<SystemTime>,
    /// It shows that a file was overwritten in place, even if its time of change was set back.
    status_time: Option<i128>,
}

impl FileState {
    pub(super) fn read(path: &Path) -> Option<Self> {
        path.metadata().ok().as_ref().map(Self::of)
    }

    fn of(metadata: &Metadata) -> Self {
        FileState {
            len: metadata.len(),
            modified: metadata.modified().ok(),
            created: metadata.created().ok(),
            status_time: platform::disk::status_time(metadata),
        }
    }
}

/// What a look has found.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Findings {
    /// The files that are new or have changed.
    pub changed: Vec<PathBuf>,
    /// The files that are no longer there, or are now left out.
    pub gone: Vec<PathBuf>,
    /// The changes in what is left out, in their order. `None` if a file or folder is no longer left out.
    pub left_out: Vec<(PathBuf, Option<LeftOut>)>,
    /// A line for each file or folder that is newly left out.
    pub remarks: Vec<String>,
    /// Whether a folder has come or gone, or has become readable or unreadable.
    pub have_folders_changed: bool,
}

/// Why a file or folder is left out, and how many pictures that concerns.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct LeftOut {
    pub reason: String,
    pub picture_count: u64,
}

impl Findings {
    pub(super) fn is_empty(&self) -> bool {
        *self == Findings::default()
    }
}

/// A watched folder with all that is in it.
pub(super) struct Tree {
    top: PathBuf,
    folders: BTreeMap<PathBuf, Folder>,
    /// The paths of the subfolders without links, so that none is watched twice.
    true_paths: HashSet<PathBuf>,
    /// The folder that was last listed in turn.
    last_in_turn: PathBuf,
    /// By how many names that folder exceeded its look's share. The next looks list that many fewer.
    names_in_advance: usize,
}

#[derive(Default)]
struct Folder {
    true_path: PathBuf,
    /// How many folders lie above it, up to the top.
    depth: usize,
    /// Its own state just before it was last listed.
    state: Option<FileState>,
    /// When a listing last found a change. `None` once the folder has been quiet for [`UNSETTLED_TIME`].
    changed_at: Option<Instant>,
    entries: HashMap<OsString, Entry>,
    /// How often it has been listed.
    listing_count: u64,
    /// Why the last listing failed, or was incomplete.
    error: Option<Failure>,
}

struct Entry {
    state: Option<FileState>,
    kind: Kind,
    /// The number of the last listing that had it.
    listing: u64,
}

#[derive(Clone, PartialEq)]
enum Kind {
    File,
    Folder,
    LeftOut(LeftOut),
    Other,
}

impl Tree {
    /// The first look finds everything that is in the folder.
    pub(super) fn new(top: PathBuf) -> Self {
        Tree {
            folders: BTreeMap::from([(top.clone(), Folder::default())]),
            true_paths: HashSet::new(),
            last_in_turn: top.clone(),
            names_in_advance: 0,
            top,
        }
    }

    /// Lists the folders that have changed, and those whose turn it is.
    pub(super) fn look(&mut self, now: Instant) -> Findings {
        let mut due = self.next_in_turn();
        for (path, folder) in &self.folders {
            if folder.changed_at.is_some() || FileState::read(path) != folder.state {
                due.push(path.clone());
            }
        }
        self.list_all(due, now)
    }

    /// Lists every folder.
    pub(super) fn look_everywhere(&mut self, now: Instant) -> Findings {
        self.list_all(self.folders.keys().cloned().collect(), now)
    }

    /// The folders that could be listed.
    pub(super) fn readable_folders(&self) -> Vec<PathBuf> {
        let readable = self.folders.iter().filter(|(_, folder)| folder.error.is_none());
        readable.map(|(path, _)| path.clone()).collect()
    }

    /// Why a part of the tree cannot be read, if that is so.
    pub(super) fn error(&self) -> Option<Failure> {
        // Only the administrator may read `lost+found`, and nobody puts photos there.
        let is_of_system =
            |path: &Path| path != self.top && path.file_name().is_some_and(album_import::is_left_by_system);

        let mut folders = self.folders.iter().filter(|(path, _)| !is_of_system(path));
        folders.find_map(|(_, folder)| folder.error.clone())
    }

    /// The next folders in the order of their paths, as many as a look may list.
    fn next_in_turn(&mut self) -> Vec<PathBuf> {
        let last = self.last_in_turn.as_path();
        let later = self.folders.range::<Path, _>((Bound::Excluded(last), Bound::Unbounded));
        let earlier = self.folders.range::<Path, _>((Bound::Unbounded, Bound::Included(last)));

        let mut paths = Vec::new();
        let mut name_count = self.names_in_advance;
        for (path, folder) in later.chain(earlier) {
            if name_count >= NAMES_PER_LOOK {
                break;
            }
            name_count += NAMES_PER_FOLDER + folder.entries.len();
            paths.push(path.clone());
        }

        self.names_in_advance = name_count.saturating_sub(NAMES_PER_LOOK);
        if let Some(path) = paths.last() {
            self.last_in_turn = path.clone();
        }
        paths
    }

    fn list_all(&mut self, due: Vec<PathBuf>, now: Instant) -> Findings {
        let mut findings = Findings::default();
        let mut due = BTreeSet::from_iter(due);
        let mut listed = HashSet::new();

        while let Some(path) = due.pop_first() {
            if !listed.insert(path.clone()) {
                continue;
            }
            let Some(folder) = self.folders.get_mut(&path) else { continue };
            let listing = folder.list(&path, now, &mut findings);
            let depth = folder.depth;

            // A new file may show that a folder above it has to be left out, such as a library of Apple's Photos that is being
            // copied. A folder is judged when its parent is listed.
            if listing.has_changed {
                due.extend(path.ancestors().skip(1).take(depth).map(Path::to_owned));
            }
            for subfolder in listing.former_subfolders {
                self.forget(&subfolder, &mut findings);
            }
            for subfolder in listing.subfolders {
                if self.add_if_new(&subfolder, depth + 1) {
                    findings.have_folders_changed = true;
                    due.insert(subfolder);
                }
            }
        }
        findings
    }

    fn add_if_new(&mut self, path: &Path, depth: usize) -> bool {
        if self.folders.contains_key(path) {
            return false;
        }

        let true_path = without_links(path);
        let is_new = self.true_paths.insert(true_path.clone());
        if is_new {
            self.folders.insert(path.to_owned(), Folder { true_path, depth, ..Folder::default() });
        }
        is_new
    }

    /// Forgets a subfolder with all that is in it.
    fn forget(&mut self, subfolder: &Path, findings: &mut Findings) {
        for (path, folder) in self.folders.extract_if(.., |path, _| path.starts_with(subfolder)) {
            self.true_paths.remove(&folder.true_path);
            findings.have_folders_changed = true;

            for (name, entry) in folder.entries {
                match entry.kind {
                    Kind::File => findings.gone.push(path.join(name)),
                    Kind::LeftOut(_) => findings.left_out.push((path.join(name), None)),
                    Kind::Folder | Kind::Other => {}
                }
            }
        }
    }
}

/// What the listing of one folder means for the tree around it.
#[derive(Default)]
struct Listing {
    has_changed: bool,
    subfolders: Vec<PathBuf>,
    former_subfolders: Vec<PathBuf>,
}

impl Folder {
    /// Reads the folder, and compares it with the last listing.
    fn list(&mut self, path: &Path, now: Instant, findings: &mut Findings) -> Listing {
        // This is read first, so that the next look sees a change that happens during the listing.
        let state = FileState::read(path);
        let mut listing = Listing { has_changed: state != self.state, ..Listing::default() };
        self.state = state;
        self.listing_count += 1;

        let error = self.read_entries(path, &mut listing, findings).err();
        if error != self.error {
            findings.have_folders_changed = true;
            self.error = error;
        }

        // What could not be read counts as gone too. It is then found as new when it can be read again.
        let this_listing = self.listing_count;
        for (name, entry) in self.entries.extract_if(|_, entry| entry.listing != this_listing) {
            listing.note_end(path.join(name), &entry.kind, findings);
        }

        if listing.has_changed {
            self.changed_at = Some(now);
        } else {
            self.changed_at.take_if(|time| now.duration_since(*time) >= UNSETTLED_TIME);
        }
        listing
    }

    /// After an error with one entry, it still reads the others.
    fn read_entries(
        &mut self,
        path: &Path,
        listing: &mut Listing,
        findings: &mut Findings,
    ) -> Result<(), Failure> {
        let is_top = self.depth == 0;
        if is_top {
            // Another disk may have been mounted or linked here.
            self.true_path = without_links(path);
            if let Some(refusal) = album_import::refusal_of_folder(path) {
                return Err(Failure::new(refusal.code, refusal.message, refusal.hint));
            }
        }

        let failure =
            |error: io::Error| if is_top { top_failure(&error) } else { reading_failure(path, &error) };
        let mut result = Ok(());
        for entry in std::fs::read_dir(path).map_err(failure)? {
            let entry = entry.map_err(failure)?;
            match metadata_of(&entry) {
                Ok(metadata) => self.compare(&entry, metadata.as_ref(), listing, findings),
                // It was deleted just now.
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => result = Err(reading_failure(&entry.path(), &error)),
            }
        }
        result
    }

    /// Compares one entry with the last listing.
    fn compare(
        &mut self,
        found: &DirEntry,
        metadata: Option<&Metadata>,
        listing: &mut Listing,
        findings: &mut Findings,
    ) {
        let name = found.file_name();
        let state = metadata.map(FileState::of);
        let is_count_due = self.listing_count.is_multiple_of(LISTINGS_PER_COUNT);
        if let Some(known) = self.entries.get_mut(&name)
            && known.kind != Kind::Folder
            && !(is_count_due && matches!(known.kind, Kind::LeftOut(_)))
            && known.state == state
        {
            known.listing = self.listing_count;
            return;
        }

        let path = found.path();
        let judged = album_import::judge_entry(
            path.clone(),
            metadata.map(Metadata::file_type),
            &self.true_path,
            self.depth,
        );
        let kind = Kind::of(judged);

        let entry = Entry { state, kind: kind.clone(), listing: self.listing_count };
        let before = self.entries.insert(name, entry);
        let has_other_state = before.as_ref().is_none_or(|before| before.state != state);
        let has_other_kind = before.as_ref().is_none_or(|before| before.kind != kind);
        let told_reason = before.as_ref().and_then(|before| before.kind.reason()).map(str::to_owned);

        if has_other_kind {
            listing.has_changed = true;
            if let Some(before) = before {
                listing.note_end(path.clone(), &before.kind, findings);
            }
        }
        match kind {
            Kind::File if has_other_kind || has_other_state => {
                listing.has_changed = true;
                findings.changed.push(path);
            }
            Kind::Folder => listing.subfolders.push(path),
            Kind::LeftOut(left_out) if has_other_kind => {
                if told_reason.as_ref() != Some(&left_out.reason) {
                    findings.remarks.push(format!("not added, {}: {}", left_out.reason, path.display()));
                }
                findings.left_out.push((path, Some(left_out)));
            }
            Kind::File | Kind::LeftOut(_) | Kind::Other => {}
        }
    }
}

impl Listing {
    /// Notes that something of this kind is no longer at the path.
    fn note_end(&mut self, path: PathBuf, kind: &Kind, findings: &mut Findings) {
        self.has_changed = true;
        match kind {
            Kind::File => findings.gone.push(path),
            Kind::LeftOut(_) => findings.left_out.push((path, None)),
            Kind::Folder => self.former_subfolders.push(path),
            Kind::Other => {}
        }
    }
}

impl Kind {
    fn of(judged: FolderEntry) -> Kind {
        let (path, reason) = match judged {
            FolderEntry::Folder(_) => return Kind::Folder,
            FolderEntry::File(_) => return Kind::File,
            FolderEntry::Found(FoundPath::PassedOver(path, reason)) => (path, reason.to_owned()),
            FolderEntry::Found(FoundPath::Failed(failed)) => (PathBuf::from(failed.path), failed.message),
            FolderEntry::Found(_) | FolderEntry::Ignored => return Kind::Other,
        };

        // A link to a folder leaves nothing out that lies in the watched folder.
        let is_link_to_folder = path.is_symlink() && path.is_dir();
        let picture_count = if is_link_to_folder { 0 } else { album_import::count_left_out_pictures(&path) };
        Kind::LeftOut(LeftOut { reason, picture_count })
    }

    fn reason(&self) -> Option<&str> {
        match self {
            Kind::LeftOut(left_out) => Some(&left_out.reason),
            _ => None,
        }
    }
}

/// The metadata of an entry, or of what it links to. `None` for a link that leads nowhere.
fn metadata_of(entry: &DirEntry) -> io::Result<Option<Metadata>> {
    let metadata = entry.metadata()?;
    Ok(if metadata.is_symlink() { entry.path().metadata().ok() } else { Some(metadata) })
}

fn without_links(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// Why the watched folder itself cannot be read. One that is not there may be on a card or a share that comes back.
fn top_failure(error: &io::Error) -> Failure {
    let (code, hint) = match error.kind() {
        ErrorKind::PermissionDenied => (Code::Denied, "check the folder's permissions"),
        _ => (Code::Unreachable, "check the path; if its disk is missing, plug it in, or mount it"),
    };
    Failure::new(code, format!("the folder cannot be read: {error}"), hint)
}

/// Why something inside the watched folder cannot be read.
fn reading_failure(path: &Path, error: &io::Error) -> Failure {
    let (code, hint) = match error.kind() {
        ErrorKind::PermissionDenied => (Code::Denied, "check its permissions"),
        ErrorKind::NotFound => (Code::Unreachable, "plug it in, or mount it"),
        _ => (Code::Internal, "check its disk"),
    };
    Failure::new(code, format!("{} cannot be read: {error}", path.display()), hint)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// A tree in a temporary folder, and a clock that only the test moves.
    struct Watched {
        dir: tempfile::TempDir,
        tree: Tree,
        now: Instant,
    }

    impl Watched {
        fn new() -> Self {
            let dir = tempfile::tempdir().unwrap();
            let tree = Tree::new(dir.path().to_owned());
            Watched { dir, tree, now: Instant::now() }
        }

        fn write(&self, name: &str, content: &str) {
            let path = self.dir.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        }

        fn look(&mut self) -> Findings {
            self.now += UNSETTLED_TIME;
            self.tree.look(self.now)
        }

        fn names(&self, paths: &[PathBuf]) -> Vec<PathBuf> {
            let names = paths.iter().map(|path| path.strip_prefix(self.dir.path()).unwrap().to_owned());
            Vec::from_iter(BTreeSet::from_iter(names))
        }

        fn assert_changed(&mut self, expected: &[&str]) {
            let changed = self.look().changed;
            assert_eq!(self.names(&changed), Vec::from_iter(expected.iter().map(PathBuf::from)));
        }
    }

    #[test]
    fn system_folders_of_network_storage_are_left_out() {
        let mut watched = Watched::new();
        let left_out = ["@eaDir/a.jpg/SYNOPHOTO_THUMB_XL.jpg", "#recycle/c.jpg", ".d.jpg"];
        let taken = ["a.jpg", "in/#1.jpg", "in/b.jpg", "notes.txt"];
        for name in left_out.iter().chain(&taken) {
            watched.write(name, "x");
        }

        watched.assert_changed(&taken);
        assert!(watched.look().is_empty(), "everything is found once");
    }

    #[test]
    fn a_large_folder_is_listed_seldom_but_nothing_is_missed() {
        let mut watched = Watched::new();
        for number in 0..5 * NAMES_PER_LOOK {
            watched.write(&format!("many/{number}.jpg"), "x");
        }
        assert_eq!(watched.look().changed.len(), 5 * NAMES_PER_LOOK);
        watched.look();

        let many = watched.dir.path().join("many");
        let listed_before = watched.tree.folders[&many].listing_count;
        for _ in 0..10 {
            assert!(watched.look().is_empty());
        }
        assert_eq!(watched.tree.folders[&many].listing_count - listed_before, 2);

        // The next look finds a new file, although it is not the folder's turn.
        watched.write("many/june/first/new.jpg", "x");
        watched.assert_changed(&["many/june/first/new.jpg"]);
        watched.look();

        // This leaves the time of the folder as it is.
        watched.write("many/7.jpg", "another picture");
        let changed: Vec<PathBuf> = (0..6).flat_map(|_| watched.look().changed).collect();
        assert_eq!(changed, [many.join("7.jpg")]);
    }

    #[test]
    fn pictures_are_found_again_when_their_folder_comes_back() {
        let mut watched = Watched::new();
        watched.write("june/a.jpg", "x");
        watched.look();

        let away = tempfile::tempdir().unwrap();
        fs::rename(watched.dir.path(), away.path().join("card")).unwrap();
        assert_eq!(watched.look().gone.len(), 1);
        assert_eq!(watched.tree.error().unwrap().code, Code::Unreachable);

        fs::rename(away.path().join("card"), watched.dir.path()).unwrap();
        watched.assert_changed(&["june/a.jpg"]);
        assert_eq!(watched.tree.error(), None);
    }

    #[test]
    fn a_folder_that_turns_out_to_be_a_library_of_apple_is_given_up() {
        let mut watched = Watched::new();
        watched.write("copy/originals/hidden.jpg", "x");
        watched.assert_changed(&["copy/originals/hidden.jpg"]);

        watched.write("copy/database/Photos.sqlite", "x");
        let findings = watched.look();
        assert_eq!(watched.names(&findings.gone), [Path::new("copy/originals/hidden.jpg")]);
        assert_eq!(findings.remarks.len(), 1);
    }
}
