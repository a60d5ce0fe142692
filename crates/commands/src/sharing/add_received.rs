//! Adds a batch of the files that a connection has sent, as one command, and says what became of each. The server deletes its
//! copy only of those that are named as added or removed.

use crdt::note::{Field, Note};
use dav::{Fate, StagedFile};
use node::import::{FoundPath, find_files};

use super::admit_guest::shared_album;
use super::connections::WITHOUT_PLACE_MAX;
use crate::add_image::{AddImage, FoundBy};
use crate::find::camera_facts;
use crate::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddReceived {
    /// Ids of the album and of the connection's maker.
    pub album: Option<String>,
    pub maker: String,
    /// It has all the files beneath it.
    pub folder: PathBuf,
    pub files: Vec<StagedFile>,
    pub strip_gps: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReceivedFates {
    /// One for each file; `None` if it is to be tried again.
    pub fates: Vec<Option<Fate>>,
    /// Why some are.
    pub problem: Option<String>,
    /// For the last added photos of cameras, whether each says where it was taken.
    pub have_places: Vec<bool>,
}

/// The files that are photos or films by the rules of `add-image`, and the fates of all others by their paths. Blocks.
fn sort_out(folder: PathBuf, files: &[StagedFile]) -> (Vec<PathBuf>, BTreeMap<PathBuf, Fate>) {
    let present = files.iter().filter(|file| file.path.exists());
    let mut fates: BTreeMap<_, _> = present.map(|file| (file.path.clone(), Fate::Other)).collect();
    let mut pictures = Vec::new();
    find_files(std::slice::from_ref(&folder), &mut |found| match found {
        FoundPath::File(path) => pictures.extend(fates.remove_entry(&path).map(|(path, _)| path)),
        FoundPath::Unsupported(path, kind) => {
            _ = fates.insert(path, Fate::Refused(format!("not supported: {kind}")))
        }
        FoundPath::Failed(failed) if folder != std::path::Path::new(&failed.path) => {
            fates.retain(|path, _| !path.starts_with(&failed.path))
        }
        _ => {}
    });
    (pictures, fates)
}

/// What the clock of this machine showed when a file was made.
fn stated_date(file: &StagedFile) -> Option<(PathBuf, String)> {
    let ms = file.made?.checked_mul(1000).filter(|ms| *ms < 2 * clock_ms())?;
    let utc = rfc3339(ms);
    Some((file.path.clone(), format!("{}T{}", terminal::time::date(&utc), terminal::time::time_of_day(&utc))))
}

/// Gives the film of a Live Photo the date of its photo, if they came apart and do not pair as they are: a film may state only UTC.
async fn pair_films(node: &Handle, id: AlbumId, halves: Vec<[BlobHash; 2]>) -> Result<()> {
    let stacks = crate::images::adding::read_stacks(node, id).await?;
    let write = move |node: &mut Node| {
        let album = album_here(node, id)?;
        let of_kind = |hashes: &[BlobHash; 2], kind| {
            let mut images = hashes.iter().flat_map(|hash| album.images_of_blob(hash)).map(|view| view.image);
            images.find(|image| image.shape.as_ref().is_some_and(|shape| shape.media.starts_with(kind)))
        };
        let date = |hashes| {
            let (photo, film) = (of_kind(hashes, "image/")?, of_kind(hashes, "video/")?);
            let is_alone =
                stacks.photo_of_pair(&film.hash).is_none() && album.noted(&film.hash, Field::Taken).is_none();
            is_alone.then_some((film.hash, photo.taken?))
        };
        let dates: BTreeMap<BlobHash, String> = halves.iter().filter_map(date).collect();
        let notes = dates
            .into_iter()
            .map(|(film, taken)| Note::of_file(film, Field::Taken, Some(taken), clock_ms()).into());
        edit(node, id, notes.collect(), Vec::new())
    };
    wait_until_stored(node.with(write).await??).await
}

impl Command for AddReceived {
    const ACCESS: Access = Access::Guest;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let AddReceived { album, maker, folder, files, strip_gps } = self;
        let find_album =
            move |node: &mut Node| shared_album(node, &album.unwrap_or_default(), &maker).map(Album::id);
        let id = node.with(find_album).await??;
        let ((paths, mut fates), files) = blocking(move || (sort_out(folder, &files), files)).await;
        let add = AddImage { album: Some(id.hex()), paths, strip_gps, ..AddImage::default() };
        let (found_by, mut hashes) =
            (FoundBy::Phone(files.iter().filter_map(stated_date).collect()), BTreeMap::new());
        let (report, _) =
            Box::pin(add.add_noting_hashes(found_by, None, node, progress_sender, &mut hashes)).await?;

        let mut halves = Vec::new();
        for file in &files {
            let own = hashes.get(&file.path.display().to_string()).and_then(|hash| BlobHash::from_hex(hash));
            halves.extend(file.partners.iter().filter_map(|other| Some([own?, BlobHash::from_hex(other)?])));
        }
        if !halves.is_empty() {
            pair_films(node, id, halves).await?;
        }

        let mut problem = None;
        fates.extend(hashes.into_iter().map(|(path, hash)| (path.into(), Fate::Added(hash))));
        fates.extend(report.removed.into_iter().map(|file| (file.path.into(), Fate::Removed)));
        for (reason, paths) in report.passed_over {
            fates.extend(paths.into_iter().map(|path| (path.into(), Fate::Refused(reason.clone()))));
        }
        for failed in report.failed {
            match failed.code {
                Code::DiskFull | Code::Busy | Code::Denied | Code::Unreachable => {
                    problem = Some(failed.message)
                }
                _ => _ = fates.insert(failed.path.into(), Fate::Refused(failed.message)),
            }
        }

        let looked_at = if strip_gps { 0 } else { 2 * WITHOUT_PLACE_MAX as usize };
        let last = &report.added[report.added.len().saturating_sub(looked_at)..];
        let facts = Box::pin(camera_facts::read(node, id, last, progress_sender)).await;
        let have_places =
            facts.iter().filter(|it| it.camera.is_some()).map(|it| it.position.is_some()).collect();
        let fates = files.iter().map(|file| fates.remove(&file.path)).collect();
        Ok(Reply::Fates(ReceivedFates { fates, problem, have_places }))
    }
}

impl Show for ReceivedFates {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("settled {}\n", human::count(self.fates.iter().flatten().count() as u64, "file", "files"))
            .into()
    }
}
