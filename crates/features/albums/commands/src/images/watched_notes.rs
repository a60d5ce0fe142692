//! The notes that the node keeps about the files of watched folders. They are consulted before a file is opened, because in a folder
//! of OneDrive, iCloud or Dropbox, reading a single byte downloads the whole file.
//!
//! Effects of `JudgeWatchedFiles`: none.

use std::path::Path;

use album_import::FoundPath;
use node::space::{IfUnreadable, Space};

use super::file_stamp::{Comparison, FileStamp};
use super::grown_file::AddedBytes;
use commands_core::prelude::*;

/// The database's space for the stamps of the pictures that an import is done with, by album and path.
pub(crate) const DONE: Space<(AlbumId, [u8; 32]), Vec<u8>> =
    Space::plain("taken", IfUnreadable::Absent).per_album();
/// The space for the [`Outcome`] of those imports, under the same keys. Older versions have noted none.
pub(crate) const OUTCOMES: Space<(AlbumId, [u8; 32]), Outcome> =
    Space::json("taken-outcomes", IfUnreadable::Absent).per_album();
/// The space for a [`NoPicture`] by path. A version that supports more formats has to rename it, so that they are judged again.
pub(crate) const NO_PICTURES: Space<[u8; 32], NoPicture> = Space::json("no-pictures-1", IfUnreadable::Remade);

/// Asks what a watcher has to do with these files.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JudgeWatchedFiles {
    #[serde(with = "paths::any_encoding")]
    pub paths: Vec<PathBuf>,
}

/// One verdict for each file, in the same order.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FileVerdicts {
    pub verdicts: Vec<FileVerdict>,
}

impl Show for FileVerdicts {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("judged {}\n", human::count(self.verdicts.len() as u64, "file", "files")).into()
    }
}

/// What a watcher has to do with a file.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FileVerdict {
    /// Nothing: it is no picture, or the album has got it.
    Settled,
    /// It has to be imported.
    New,
    /// A search of its folder leaves it out, for this reason.
    LeftOut(String),
    /// An import has refused it for this reason, and has told the user.
    Refused(String),
}

impl FileVerdict {
    fn of_found(found: FoundPath) -> Self {
        match found {
            FoundPath::File(_) => FileVerdict::New,
            FoundPath::Unsupported(_, why) | FoundPath::PassedOver(_, why) => {
                FileVerdict::LeftOut(why.to_owned())
            }
            FoundPath::Failed(failed) => FileVerdict::LeftOut(failed.message),
            FoundPath::OtherFile | FoundPath::SideFile(_) => FileVerdict::Settled,
        }
    }
}

impl Command for JudgeWatchedFiles {
    const NAME: &str = "judge-watched-files";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_UNATTENDED: bool = true;

    type Scope = OfAlbum;
    type Reply = FileVerdicts;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let mut notes = Notes::open(call.node, call.album).await?;

        let judge_all = move || {
            let verdicts: Vec<FileVerdict> = self.paths.iter().map(|path| notes.judge(path)).collect();
            (notes, verdicts)
        };
        let (mut notes, verdicts) = blocking(judge_all).await;

        notes.store(call.node).await?;
        Ok(FileVerdicts { verdicts })
    }
}

/// What came of the import of a picture.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Outcome {
    Added(AddedBytes),
    /// The album had the picture already, or it was removed from there.
    Known,
    Refused(String),
}

/// The note about a file that is not imported.
#[derive(Serialize, Deserialize)]
pub(crate) struct NoPicture {
    stamp: FileStamp,
    verdict: FileVerdict,
}

/// The notes for one album. The methods that are not async block.
pub(super) struct Notes {
    db: std::sync::Arc<store::Db>,
    /// The album, and then its archives.
    albums: Vec<AlbumId>,
    /// The new notes that [`Notes::store`] writes, each with its space and key.
    unstored: Vec<store::Write>,
}

impl Notes {
    /// Fails if the user may not add to the album.
    pub(super) async fn open(node: &Handle, label: Option<AlbumLabel>) -> Result<Self> {
        // A service or a setting may name an album that has been continued since.
        let follow = move |node: &mut Node| match node.album_id(label.as_deref()) {
            Ok(id) if node.followed(id) != id => Some(node.followed(id).into()),
            _ => label,
        };
        let album = super::adding::require_right_to_add(node, node.with(follow).await?).await?;

        let (db, archives) = node.with(move |node| (node.db().clone(), node.archives_of(album))).await?;
        let albums = [album].into_iter().chain(archives).collect();
        Ok(Notes { db, albums, unstored: Vec::new() })
    }

    pub(super) fn album(&self) -> AlbumId {
        self.albums[0]
    }

    /// Opens the file only if no note is about the file as it is now.
    fn judge(&mut self, path: &Path) -> FileVerdict {
        let Some(stamp) = FileStamp::read(path) else {
            return FileVerdict::of_found(album_import::judge_file(path.to_owned()).found);
        };

        let key = path_hash(path);
        if let Some(note) = NO_PICTURES.get(&self.db, &key)
            && note.stamp.is_like(&stamp)
        {
            return note.verdict;
        }

        if let Some(album) = self.album_done_with(path, &stamp) {
            return match OUTCOMES.get(&self.db, &file_key(&album, path)) {
                Some(Outcome::Refused(reason)) => FileVerdict::Refused(reason),
                _ => FileVerdict::Settled,
            };
        }

        let judged = album_import::judge_file(path.to_owned());
        let verdict = FileVerdict::of_found(judged.found);
        if verdict != FileVerdict::New && judged.was_read {
            self.unstored.push(NO_PICTURES.put(&key, &NoPicture { stamp, verdict: verdict.clone() }));
        }
        verdict
    }

    /// The album or archive for which an import is done with the file that has this stamp.
    pub(super) fn album_done_with(&mut self, path: &Path, stamp: &FileStamp) -> Option<AlbumId> {
        for album in &self.albums {
            let key = file_key(album, path);
            let Some(note) = DONE.get(&self.db, &key) else { continue };

            match stamp.compare(path, &note) {
                Comparison::Different => continue,
                Comparison::Same => {}
                Comparison::SameBytes { new_note } => self.unstored.push(DONE.put(&key, &new_note)),
            }
            return Some(*album);
        }
        None
    }

    /// What the last import of this path has added to the album.
    pub(super) fn added_from(&self, path: &Path) -> Option<AddedBytes> {
        match OUTCOMES.get(&self.db, &file_key(&self.album(), path))? {
            Outcome::Added(bytes) => Some(bytes),
            Outcome::Known | Outcome::Refused(_) => None,
        }
    }

    /// Notes that an import is done with a file, which had this stamp before.
    pub(super) fn note_done(&mut self, path: &Path, stamp: &FileStamp, outcome: &Outcome) {
        let key = file_key(&self.album(), path);

        // The outcome comes first. If only the stamp were stored, a refused picture would not be counted.
        self.unstored.push(OUTCOMES.put(&key, outcome));
        if let Some(note) = stamp.note(path) {
            self.unstored.push(DONE.put(&key, &note));
        }
    }

    pub(super) async fn store(&mut self, node: &Handle) -> Result<()> {
        let unstored = std::mem::take(&mut self.unstored);
        if unstored.is_empty() {
            return Ok(());
        }

        let put_all = move |node: &mut Node| {
            for write in unstored {
                node.queue(write);
            }
        };
        node.with(put_all).await
    }
}

fn file_key(album: &AlbumId, path: &Path) -> (AlbumId, [u8; 32]) {
    (*album, path_hash(path))
}

pub(super) fn path_hash(path: &Path) -> [u8; 32] {
    *blake3::hash(path.as_os_str().as_encoded_bytes()).as_bytes()
}
