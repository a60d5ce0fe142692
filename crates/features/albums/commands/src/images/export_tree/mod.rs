//! `export DIR --all-albums`, and the setting `export_folder`: all albums as one *tree* of plain files.
//!
//! ```text
//! DIR/.calotype-tree                 locked while the tree is written           root.rs
//! DIR/trip/.calotype-album           which album the folder belongs to          folders.rs
//! DIR/trip/album.txt                 description, members, comments and chat    album_text.rs
//! DIR/trip/2024/07/a.jpg, a.jpg.xmp  written as by `export --follow`            one_album.rs
//! DIR/trip/removed/2024/07/b.jpg     what has left the album                    ../writing/followed/leftovers.rs
//! DIR/household-ben/                 the tree of another person here           people.rs
//! ```
//!
//! The folders themselves say all that is needed to go on, so a tree can be moved, or written by another computer.
//!
//! Effects of `ExportTree`: part of `export`.

mod album_text;
mod folders;
pub mod keeping;
mod listing;
pub(crate) mod memory;
mod one_album;
mod owner;
mod people;
pub(crate) mod remembering;
mod report;
mod root;
mod wanted;

use node::custody::further::FurtherCopies;

use self::folders::AlbumFolders;
use self::memory::Memory;
use self::people::Part;
use self::report::AlbumReport;
pub use self::report::TreeReport;
use self::root::{Root, Starter};
use self::wanted::WantedAlbum;
use super::export::Export;
use crate::albums::entering::refresh_album_list;
use crate::albums::list::{AlbumEntry, known_albums};
use crate::albums::succession_notes::open_offers;
use commands_core::common::absent_albums::{self, AbsentAlbum};
use commands_core::common::covering;
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ExportTree {
    dir: PathBuf,
    /// Set if the first home of the household asks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    part: Option<Part>,
}

impl ExportTree {
    /// What a request of `export` means with the flag.
    pub(crate) fn instead_of(export: Export) -> Result<Self> {
        if export.select.narrows() {
            let why = "--all-albums writes all images, so it takes no flag that selects some";
            return Err(Failure::new(Code::Usage, why, "leave that flag out, or export one album"));
        }
        Ok(ExportTree { dir: export.dir, part: None })
    }
}

impl Command for ExportTree {
    const NAME: &str = "export-tree";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_COPIES_OUT: bool = true;
    const IS_AWAITED_AFTER_STOP: bool = true;

    type Scope = OfHome;
    type Reply = TreeReport;

    fn typed_file(&self) -> Option<TypedFile> {
        self.part.is_none().then(|| TypedFile::Path(self.dir.clone()))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let written_above = self.part.as_ref().map(|part| part.written_above.clone()).unwrap_or_default();
        let mut report = TreeReport { dir: self.dir.display().to_string(), ..TreeReport::default() };

        // After damage to the database, the albums may list fewer photos than this computer has.
        let unlisted_count = node::storage::unlisted::count_after_loss(call.node).await?;

        if !self.part.as_ref().is_some_and(|part| part.only_changes) {
            // A node that has started for this command has not heard yet which albums it lacks.
            refresh_album_list(call.node).await?;
            absent_albums::search_vaults_briefly(call.node).await;
        }

        let (has_albums, not_entered) = call.node.read_snapshot(survey).await?;
        report.not_entered = not_entered;
        report.missing_albums = call.node.read_snapshot(AbsentAlbum::all).await?;

        if let Some(part) = &self.part {
            if !part.has_work(call.node, &self.dir).await? {
                return report.into_reply(false, unlisted_count);
            }
        } else if !has_albums && covering::people_of(call.node).await?.is_empty() {
            let hint = "\0/list shows your albums, and \0/enterAlbum NAME fetches one";
            return Err(Failure::new(Code::NotFound, "this computer has no album to export", hint));
        }

        report.albums =
            write_tree(call.node, self.dir.clone(), Starter::Person, &written_above, call.progress).await?;

        Box::pin(report.write_people(call.node, &self.dir, false, call.progress)).await?;
        report.into_reply(call.progress.is_closed(), unlisted_count)
    }
}

/// Whether there is anything to export, and the names of the user's albums that this computer does not have.
fn survey(node: &Snapshot) -> (bool, Vec<String>) {
    // A successor that the user does not follow is none of their albums.
    let offered: BTreeSet<AlbumId> = open_offers(node).iter().map(|(_, offer)| offer.next).collect();
    let known = known_albums(node);
    let elsewhere = known.iter().filter(|album| !album.here && !offered.contains(&album.album_id));

    let label = |album: &AlbumEntry| {
        let is_name_shared = known.iter().filter(|other| other.name == album.name).count() > 1;
        if is_name_shared { format!("{}@{}", album.name, album.owner) } else { album.name.clone() }
    };
    (!WantedAlbum::all(node).is_empty(), elsewhere.map(label).collect())
}

/// Brings a tree up to date. An album that fails does not stop the others, unless the disk is full or gone.
async fn write_tree(
    node: &Handle,
    dir: PathBuf,
    starter: Starter,
    written_above: &[AlbumId],
    progress_sender: &ProgressSender,
) -> Result<Vec<AlbumReport>> {
    let mut memory = Memory::load(node, &dir).await?;

    // A new folder has no disk of its own in the memory, but a backup or another tree may have been on the same one.
    let mut former_disk = memory.disk.clone();
    if former_disk.is_none() {
        let folder = dir.clone();
        former_disk = node.read_snapshot(move |node| FurtherCopies::of(node).absent_disk_of(&folder)).await?;
    }

    let root = Root::open(&dir, former_disk, starter, progress_sender).await?;
    memory.disk = Some(root.disk.clone());
    memory.store(node, &dir).await?;

    let mut albums = node.read_snapshot(WantedAlbum::all).await?;
    albums.retain(|album| !written_above.contains(&album.id));
    let folders_dir = dir.clone();
    let mut folders = blocking(move || AlbumFolders::read(folders_dir)).await?;

    let mut reports = Vec::new();
    for album in albums {
        if progress_sender.is_closed() {
            break;
        }
        // One edit should not make the disk list the files of all other albums.
        if starter == Starter::Change && memory.lacking_of(&album) == 0 {
            continue;
        }

        let wanted = album.clone();
        let (folder, returned) = blocking(move || (folders.folder_for(&wanted), folders)).await;
        folders = returned;
        let written = match folder {
            Ok(folder) => Box::pin(one_album::write(node, &album, folder, progress_sender)).await,
            Err(failure) => Err(failure),
        };

        let report = match written {
            Ok(report) => report,
            Err(failure) => {
                root.require_presence().await?;
                AlbumReport { error: Some(failure), ..AlbumReport::empty(&album) }
            }
        };
        memory.note(&album, report.is_settled() && !progress_sender.is_closed());
        memory.store(node, &dir).await?;

        if let Some(failure) = report.error.as_ref().filter(|failure| failure.code == Code::DiskFull) {
            let hint =
                "free some space on that disk; what is written stays, and the next export goes on from there";
            return Err(Failure::new(Code::DiskFull, failure.message.clone(), hint));
        }
        reports.push(report);
    }

    // The mark gets the tree's id, and on Windows a locked file can be neither read nor written.
    drop(root);
    remembering::remember(node, &dir).await;
    Ok(reports)
}
