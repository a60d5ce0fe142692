//! Knows the folders that calotype itself has written: exports, backups, homes, set-aside files, vaults and published links.
//!
//! They have the photos of other albums, also private and removed ones. So a search of the folder around them leaves them out. A
//! folder that the user names is always searched, but the same rule applies to the folders in it.

use std::collections::BTreeSet;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use crate::finding::DEPTH_MAX;
use node::custody::further::FOLLOW_LEDGER;
use node::keep::aside;

/// Why a search leaves such a folder out.
pub const OWN_FOLDER: &str = "a folder that calotype wrote";
/// What to do instead.
pub const OWN_FOLDER_HINT: &str =
    "it may have photos of other albums; to add an exported album all the same, name that album's folder";

/// The hidden file at the top of a tree of all albums.
pub const TREE_MARK: &str = ".calotype-tree";
/// The hidden file in each album's folder of such a tree.
pub const ALBUM_MARK: &str = ".calotype-album";
/// The text in each album's folder, and how its line with the album's id begins.
pub const ALBUM_TEXT: &str = "album.txt";
pub const ALBUM_ID_LABEL: &str = "Album id:";
/// The folder in such a folder to which the files go that have left the album.
pub const REMOVED_FOLDER: &str = "removed";
/// The label of a plain export's folder. It is no file, because people and scripts expect only the album's files there.
pub const EXPORT_LABEL: &str = "calotype.export";
/// An exported web page, the folder beside it, and how the mark in the page begins.
pub const PAGE: &str = "index.html";
pub const PAGE_FILES: &str = "index_files";
pub const PAGE_MARK_START: &str = "calotype album ";

/// A folder that has all files of one of these lists is a tree, an exported page's pictures, or a published link.
const MARKING_FILES: [&[&str]; 3] =
    [&[TREE_MARK], &["album.js", "timeline.js", "language.js"], &["root/main", "manifest.json"]];
const HOME_FILES: [&str; 2] = ["account.json", store::backup::DATABASE];
/// A home and a backup keep their originals in a folder of this name.
const BLOBS_FOLDER: &str = "blobs";
/// How much is read of a text that may mark its folder.
const HEAD_BYTES: u64 = 4096;

/// The files of a disk or of an archive.
trait Files {
    fn has(&self, file: &Path) -> bool;

    fn is_backup(&self, folder: &Path) -> bool;

    /// Whether an export keeps the folder current with one album.
    fn follows_album(&self, folder: &Path) -> bool {
        self.has(&folder.join(FOLLOW_LEDGER)) || self.has(&folder.join(ALBUM_MARK))
    }

    fn has_all(&self, folder: &Path, names: &[&str]) -> bool {
        names.iter().all(|name| self.has(&folder.join(name)))
    }

    /// Whether calotype wrote the folder, and it is not just one album's export.
    fn is_other_own_folder(&self, folder: &Path) -> bool {
        let is_home = |folder: &Path| self.has_all(folder, &HOME_FILES);
        if is_home(folder)
            || self.is_backup(folder)
            || MARKING_FILES.iter().any(|names| self.has_all(folder, names))
        {
            return true;
        }

        // The user has named the folder above, perhaps only by a pattern such as `~/*`.
        let Some(parent) = folder.parent() else { return false };
        is_home(parent)
            || (parent.ends_with(aside::FOLDER) && parent.parent().is_some_and(is_home))
            || (folder.ends_with(BLOBS_FOLDER) && self.is_backup(parent))
            || (folder.ends_with(REMOVED_FOLDER) && self.follows_album(parent))
    }
}

struct Disk;

impl Files for Disk {
    fn has(&self, file: &Path) -> bool {
        file.is_file()
    }

    fn is_backup(&self, folder: &Path) -> bool {
        // The second question lists the folder, which a watcher cannot afford for each folder of photos.
        folder.join(BLOBS_FOLDER).is_dir() && store::backup::is_backup(folder)
    }

    fn follows_album(&self, folder: &Path) -> bool {
        if [FOLLOW_LEDGER, ALBUM_MARK].iter().any(|mark| folder.join(mark).is_file()) {
            return true;
        }

        // Hidden files get lost when people copy folders.
        let head = read_head(&folder.join(ALBUM_TEXT));
        String::from_utf8_lossy(&head).lines().any(|line| line.starts_with(ALBUM_ID_LABEL))
    }
}

/// Empty if it is no plain file, or cannot be read.
fn read_head(file: &Path) -> Vec<u8> {
    let mut head = Vec::new();
    if file.is_file()
        && let Ok(opened) = std::fs::File::open(file)
    {
        let _ = opened.take(HEAD_BYTES).read_to_end(&mut head);
    }
    head
}

/// An exported page has its mark before its first picture, and the other files that mark this folder only after the last.
fn has_pictures_of_page(folder: &Path) -> bool {
    folder.ends_with(PAGE_FILES)
        && String::from_utf8_lossy(&read_head(&folder.with_file_name(PAGE))).contains(PAGE_MARK_START)
}

/// Whether calotype has written this folder.
pub fn is_own_folder(folder: &Path) -> bool {
    Disk.follows_album(folder)
        || Disk.is_other_own_folder(folder)
        || has_pictures_of_page(folder)
        || platform::disk::has_label(folder, EXPORT_LABEL)
        || vault_format::Marker::parse(&read_head(&folder.join(vault_format::Marker::PATH))).is_some()
}

struct Archive<'a> {
    files: BTreeSet<&'a Path>,
    backups: BTreeSet<&'a Path>,
}

impl Files for Archive<'_> {
    fn has(&self, file: &Path) -> bool {
        self.files.contains(file)
    }

    fn is_backup(&self, folder: &Path) -> bool {
        self.backups.contains(folder)
    }
}

/// The folders that calotype has written, in an archive with these files.
pub(crate) fn own_folders_among(files: &[PathBuf]) -> BTreeSet<PathBuf> {
    // macOS packs the attributes of all files into a second folder at the top. A search refuses what lies too deep.
    let counts = |file: &&Path| !file.starts_with("__MACOSX") && file.components().count() <= DEPTH_MAX + 1;
    let files: BTreeSet<&Path> = files.iter().map(PathBuf::as_path).filter(counts).collect();
    let folders: BTreeSet<&Path> = files.iter().copied().flat_map(|file| file.ancestors().skip(1)).collect();
    let marks = files.iter().copied().filter(|file| file.file_name().is_some_and(store::backup::is_mark));
    let backups = marks.filter_map(Path::parent).collect();
    let archive = Archive { files, backups };

    let is_own = |folder: &&Path| {
        // Whoever names an archive of nothing but one exported album means that album.
        let is_all = || archive.files.iter().all(|file| file.starts_with(folder));
        archive.is_other_own_folder(folder) || (archive.follows_album(folder) && !is_all())
    };
    let below_top = folders.into_iter().filter(|folder| !folder.as_os_str().is_empty());
    below_top.filter(is_own).map(Path::to_owned).collect()
}
