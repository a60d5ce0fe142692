//! Adds a batch of the files that a connection has sent, as one command, and says what became of each. The server deletes its
//! copy only of those that are named as added or removed.
//!
//! Effects of `AddReceived`: adds a file.

use album_import::{FoundPath, OWN_FOLDER, find_files};
use crdt::note::{Field, Note};
use dav::{Fate, StagedFile};

use crate::feeders::everybody_in;
use crate::received::again;
use crate::received::warnings::WITHOUT_PLACE_MAX;
use crate::sent_files::album_with;
use albums_commands::images::add_image::stated::Stated;
use albums_commands::images::add_image::{AddImage, AddedImages, FoundBy};
use albums_commands::images::watch_folder::is_fault_of_file;
use commands_core::entrances::shared_album::shared_album;
use commands_core::entrances::{Agreement, ConnectionKind, Feed};
use commands_core::prelude::*;
use search_index::camera_facts;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddReceived {
    pub album: Hex<AlbumId>,
    /// Who has made the connection.
    pub maker: Hex<UserId>,
    /// It has all the files beneath it.
    pub folder: PathBuf,
    pub files: Vec<StagedFile>,
    /// The connection's label, and the albums whose place its album has taken.
    pub label: Option<String>,
    pub former_albums: Vec<Hex<AlbumId>>,
    pub agreement: Agreement,
    pub kind: ConnectionKind,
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
        // They may be photos, so they are kept and reported.
        FoundPath::PassedOver(left_out, OWN_FOLDER) => {
            for (_, fate) in fates.iter_mut().filter(|(path, _)| path.starts_with(&left_out)) {
                *fate = Fate::Refused(format!("it is from {OWN_FOLDER}"));
            }
        }
        FoundPath::Failed(failed) if folder != std::path::Path::new(&failed.path) => {
            fates.retain(|path, _| !path.starts_with(&failed.path))
        }
        _ => {}
    });
    (pictures, fates)
}

/// Gives the film of a Live Photo the date of its photo, if they came apart and do not pair as they are: a film may state only UTC.
async fn pair_films(node: &Handle, id: AlbumId, halves: Vec<[BlobHash; 2]>) -> Result<()> {
    let stacks = albums_commands::images::adding::read_stacks(node, id).await?;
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
        edit_by(node, Origin::Background, id, notes.collect(), Vec::new())
    };
    wait_until_stored(node.with(write).await??).await
}

/// The albums to which the photos of these films were moved before the films came, by the path of the film.
async fn albums_of_moved_photos(
    node: &Handle,
    id: AlbumId,
    request: &AddReceived,
) -> Result<BTreeMap<PathBuf, AlbumId>> {
    let is_film = |file: &&StagedFile| {
        let ending = file.path.extension().unwrap_or_default();
        ending.eq_ignore_ascii_case("mov") || ending.eq_ignore_ascii_case("mp4")
    };
    let films: Vec<StagedFile> = request.files.iter().filter(is_film).cloned().collect();
    let maker = request.maker;

    let find = move |node: &mut Node| {
        let own_album = album_here(node, id)?;
        let mut albums = BTreeMap::new();
        for film in films {
            let photos: Vec<BlobHash> =
                film.partners.iter().filter_map(|hash| BlobHash::from_hex(hash)).collect();
            if photos.iter().all(|photo| own_album.images_of_blob(photo).is_empty())
                && let Some(album) = photos.iter().find_map(|photo| album_with(node, maker, photo))
            {
                albums.insert(film.path, album);
            }
        }
        Ok(albums)
    };
    node.with(find).await?
}

/// What is known so far of the files of a batch.
struct Outcome {
    fates: BTreeMap<PathBuf, Fate>,
    problem: Option<String>,
}

impl AddReceived {
    /// Adds some of the files to an album, and notes their fates.
    async fn add_to(
        &self,
        id: AlbumId,
        (feed, agreement): (Feed, Agreement),
        paths: Vec<PathBuf>,
        outcome: &mut Outcome,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<AddedImages> {
        let add = AddImage { paths, ..AddImage::default() };
        let stated = self
            .files
            .iter()
            .map(|file| (file.path.clone(), Stated::new(file.made, &file.folders, self.label.as_deref())));
        let found_by = FoundBy::Phone { stated: stated.collect(), feed, agreement };
        let mut hashes = BTreeMap::new();
        let (report, _) = Box::pin(add.add_noting_hashes(
            Some(id.into()),
            found_by,
            None,
            node,
            progress_sender,
            &mut hashes,
        ))
        .await?;

        let mut halves = Vec::new();
        for file in &self.files {
            let own = hashes.get(&file.path.display().to_string()).map(|hash| hash.0);
            halves.extend(file.partners.iter().filter_map(|other| Some([own?, BlobHash::from_hex(other)?])));
        }
        if !halves.is_empty() {
            pair_films(node, id, halves).await?;
        }

        let fates = &mut outcome.fates;
        fates.extend(hashes.into_iter().map(|(path, hash)| (path.into(), Fate::Added(hash.hex()))));
        fates.extend(report.removed.iter().map(|file| (PathBuf::from(&file.path), Fate::Removed)));
        for (reason, paths) in &report.passed_over {
            fates.extend(paths.iter().map(|path| (PathBuf::from(path), Fate::Refused(reason.clone()))));
        }
        for failed in &report.failed {
            if is_fault_of_file(failed) {
                fates.insert(PathBuf::from(&failed.path), Fate::Refused(failed.message.clone()));
            } else {
                outcome.problem = Some(failed.message.clone());
            }
        }
        Ok(report)
    }
}

impl Command for AddReceived {
    const NAME: &str = "add-received";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_UNATTENDED: bool = true;
    changes_album!();

    type Scope = OfHome;
    type Reply = ReceivedFates;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let strip_gps = call.node.strip_gps.is_on().await;
        let album = self.album;
        let maker = self.maker;
        let id = call.node.with(move |node| shared_album(node, album, maker).map(Album::id)).await??;

        // The gate would hold the files back too, but only after their places have been noted.
        self.agreement.require(self.kind.feed(), call.node, id).await?;

        let folder = self.folder.clone();
        let files = self.files.clone();
        let look = move || (sort_out(folder, &files), again::find_place_comers(&files));
        let ((mut paths, fates), place_comers) = blocking(look).await;
        let mut outcome = Outcome { fates, problem: None };

        // These files are not added, because an album has met them before.
        for path in again::removed_before(call.node, id, &self.former_albums, &self.files, strip_gps).await? {
            outcome.fates.insert(path, Fate::Removed);
        }
        for (path, earlier) in &place_comers {
            if let Some(fate) = Box::pin(again::bring_place(call.node, id, path, earlier, strip_gps)).await? {
                outcome.fates.insert(path.clone(), fate);
            }
        }
        paths.retain(|path| !outcome.fates.contains_key(path));

        for (film, album) in albums_of_moved_photos(call.node, id, &self).await? {
            let films: Vec<PathBuf> = paths.extract_if(.., |path| *path == film).collect();

            // The user has put the film's photo there, for all who see that album.
            let consent = (Feed::ByHand, everybody_in(call.node, album.into()).await?);
            Box::pin(self.add_to(album, consent, films, &mut outcome, call.node, call.progress)).await?;
        }
        let consent = (self.kind.feed(), self.agreement.clone());
        let report =
            Box::pin(self.add_to(id, consent, paths, &mut outcome, call.node, call.progress)).await?;
        again::trash_replaced(call.node, id, &self.files, &place_comers, &outcome.fates).await?;

        let looked_at = if strip_gps { 0 } else { 2 * WITHOUT_PLACE_MAX as usize };
        let last = &report.added[report.added.len().saturating_sub(looked_at)..];
        let facts = Box::pin(camera_facts::read(call.node, id, last, call.progress)).await;
        let mut have_places: Vec<bool> =
            facts.iter().filter(|it| it.camera.is_some()).map(|it| it.position.is_some()).collect();
        have_places.extend(place_comers.keys().map(|_| true));

        let fates = self.files.iter().map(|file| outcome.fates.remove(&file.path)).collect();
        Ok(ReceivedFates { fates, problem: outcome.problem, have_places })
    }
}

impl Show for ReceivedFates {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("settled {}\n", human::count(self.fates.iter().flatten().count() as u64, "file", "files"))
            .into()
    }
}
