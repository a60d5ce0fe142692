//! Keeps removed images from coming back with their files. Removing an image does not delete the file that it was added from,
//! so each later look into that folder finds it again, perhaps under another name. It is recognised by the hash of its bytes.

use album_import::UnwantedFiles;
use crdt::story::Undos;
use node::keep::aside;

use crate::images::add_image::stated::Stated;
use commands_core::admission::Way;
use commands_core::changes::removers::Removers;
use commands_core::entrances::{Agreement, Feed};
use commands_core::prelude::*;

/// How many files are named in the text.
const NAMED_MAX: usize = 5;

/// Who chose the paths of an import.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum FoundBy {
    /// A file that the user names is added, even if it was removed. So is a folder whose import they took back.
    User,
    /// As `User`, who has named a few files and no folder. Each is added even if the album has it (`again.rs`).
    UserByName,
    /// The paths are the files of a folder that the user chose.
    FolderSearch,
    /// As `FolderSearch`. The album notes by which link they came.
    Guest { link: String, label: String },
    /// As `Watcher`. The album notes which visitor of which published link has sent them, and whether they wait for a member.
    Visitor { link: String, browser: String, name: String, is_held: bool, stated: BTreeMap<PathBuf, Stated> },
    /// Nobody has asked for these very files, so nothing in the trash comes back.
    Watcher(Agreement),
    /// As `Watcher`, for a connection. It has what the sender has stated of each file.
    Phone { stated: BTreeMap<PathBuf, Stated>, feed: Feed, agreement: Agreement },
}

impl FoundBy {
    /// How these files come to the gate. `is_sent` says that a browser has sent them.
    pub(super) fn way(&self, is_sent: bool, libraries: BTreeSet<PathBuf>) -> Way {
        match self {
            FoundBy::User | FoundBy::UserByName | FoundBy::FolderSearch if is_sent => Way::Upload,
            FoundBy::User | FoundBy::UserByName | FoundBy::FolderSearch => Way::Files { libraries },
            FoundBy::Guest { .. } | FoundBy::Visitor { .. } => Way::Outsider,
            FoundBy::Watcher(agreement) => Way::Feed(Feed::Automatic, agreement.clone()),
            FoundBy::Phone { feed, agreement, .. } => Way::Feed(*feed, agreement.clone()),
        }
    }

    pub(super) fn origin(&self) -> Origin {
        match self {
            FoundBy::User | FoundBy::UserByName | FoundBy::FolderSearch => Origin::Person,
            FoundBy::Guest { .. } | FoundBy::Visitor { .. } | FoundBy::Watcher(_) | FoundBy::Phone { .. } => {
                Origin::Background
            }
        }
    }
}

/// A file that was left out because its image was removed from the album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RemovedFile {
    pub path: String,
    /// The image's name in the trash.
    pub name: String,
    pub hash: Hex<BlobHash>,
    pub removed_by: String,
    /// Whether `restore` would bring it back for this user.
    pub may_restore: bool,
}

/// The files that an import of `paths` has to leave out.
pub(super) async fn unwanted_files(
    node: &Handle,
    album: AlbumId,
    found_by: &FoundBy,
    paths: &[PathBuf],
) -> Result<UnwantedFiles> {
    let (undos, except) = match found_by {
        FoundBy::User | FoundBy::UserByName => (Undos::Ignore, named_files(node, paths).await?),
        FoundBy::FolderSearch | FoundBy::Guest { .. } => (Undos::Ignore, BTreeSet::new()),
        FoundBy::Watcher(_) | FoundBy::Phone { .. } | FoundBy::Visitor { .. } => {
            (Undos::Count, BTreeSet::new())
        }
    };
    Ok(UnwantedFiles { hashes: node::purge::removed_files(node, album, undos).await?, except })
}

/// The files that count as named one by one. A folder of purged or removed photos that were set aside has nothing else, so
/// whoever names it means its files.
async fn named_files(node: &Handle, paths: &[PathBuf]) -> Result<BTreeSet<PathBuf>> {
    let mut files: BTreeSet<PathBuf> = paths.iter().cloned().collect();

    let has_such_name = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        aside::ENDINGS_OF_REMOVED.iter().any(|ending| name.ends_with(*ending))
    };
    let folders: Vec<PathBuf> = paths.iter().filter(|path| has_such_name(path)).cloned().collect();
    if folders.is_empty() {
        return Ok(files);
    }

    let set_aside = node.with(|node| node.home.path().join(aside::FOLDER)).await?;
    let add_their_files = move || {
        let Ok(set_aside) = platform::dirs::canonical(&set_aside) else { return files };

        for folder in folders {
            if platform::dirs::canonical(&folder).is_ok_and(|real| real.starts_with(&set_aside)) {
                files.extend(
                    std::fs::read_dir(&folder).into_iter().flatten().flatten().map(|entry| entry.path()),
                );
            }
        }
        files
    };
    Ok(blocking(add_their_files).await)
}

/// Looks up in the trash, and among the purged images, the files that were left out. One that was restored meanwhile is passed over.
pub(super) async fn describe(
    node: &Handle,
    album: AlbumId,
    files: Vec<(PathBuf, BlobHash)>,
) -> Result<Vec<RemovedFile>> {
    if files.is_empty() {
        return Ok(Vec::new());
    }
    let read_trash = move |node: &Snapshot| {
        let album = album_here(node, album)?;
        // Reversed, so that of several images with one file the last removed is kept.
        let trash: BTreeMap<_, _> =
            album.gone().into_iter().rev().map(|gone| (gone.image.hash, gone)).collect();
        let purged = commands_core::changes::purged::purged_images(album);
        let removers = Removers::new(node, album);
        let describe_file = |(path, hash): (PathBuf, BlobHash)| {
            let (name, removed_by, may_restore) = match trash.get(&hash) {
                Some(gone) => (&gone.name, removers.name(gone), rights::may_restore(node, album, gone)),
                None => {
                    let file = purged.get(&hash)?;
                    (file.names.first()?, node.name_of(&file.by), false)
                }
            };
            let path = path.display().to_string();
            Some(RemovedFile { path, name: name.clone(), hash: hash.into(), removed_by, may_restore })
        };
        Ok(files.into_iter().filter_map(describe_file).collect())
    };
    node.read_snapshot(read_trash).await?
}

/// Remarks that name the files, and say how to get each back.
pub(super) fn notes(files: &[RemovedFile]) -> String {
    let note = |file: &RemovedFile| {
        let remedy = match file.may_restore {
            true => format!("\0/restore {} brings it back", as_argument(&file.name)),
            false => format!("\0/addImage {} adds it again", as_argument(&file.path)),
        };
        let remover = shorten(&file.removed_by, USER_NAME_COLUMNS);
        format!("  not added, as {remover} removed it: {}; {remedy}\n", clean(&file.path))
    };
    let mut notes: String = files.iter().take(NAMED_MAX).map(note).collect();
    if files.len() > NAMED_MAX {
        notes.push_str(&format!("  and {} more; \0/trash lists them\n", files.len() - NAMED_MAX));
    }
    notes
}
