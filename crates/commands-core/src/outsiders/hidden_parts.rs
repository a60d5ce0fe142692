//! Whether a picture that leaves one album shows a part which another album of the user hides.
//!
//! An edit is saved in one album, but whoever hides a face means the photo. So copies, added files, links, invitations, downloads
//! and exports all ask [`HiddenParts`]. A crop does not count here, since each album may frame a photo in its own way.

use node::find::photo::Photo;
use node::stacks;

use super::cuts::{Edits, Lineage, has_hide};
use super::{Grant, OutgoingPhoto, Outside};
use crate::command::uncovered_lines;
use crate::prelude::*;
use crate::selection::all_albums::library_with;
use crate::selection::select::SelectFlags;

/// What some albums hide of the pictures of one album.
pub struct HiddenParts<'a> {
    node: &'a Snapshot,
    /// The albums that are asked.
    albums: Vec<&'a Album>,
    /// It tells how the pictures were made.
    origin: Edits<'a>,
}

impl<'a> HiddenParts<'a> {
    pub fn in_any_album(node: &'a Snapshot, origin: &'a Album) -> Self {
        HiddenParts { node, albums: library_with(node, origin), origin: Edits::of(origin) }
    }

    /// For callers that judge the edits of `origin` by themselves.
    pub fn in_other_albums(node: &'a Snapshot, origin: &'a Album) -> Self {
        let mut parts = Self::in_any_album(node, origin);
        parts.albums.retain(|album| album.id() != origin.id());
        parts
    }

    /// Names the first album that hides a part which this file shows.
    pub fn shown_by_file(&self, file: BlobHash) -> Option<UncoveredPhoto> {
        self.shown_by(file, self.origin.lineage(file).as_ref())
    }

    /// The same for a picture that is made of this file. One of unknown lineage may show anything.
    pub fn shown_by(&self, file: BlobHash, picture: Option<&Lineage>) -> Option<UncoveredPhoto> {
        let traced = picture.map(|picture| self.traced_back(picture));
        let picture = traced.as_ref();
        let original = picture.map_or(file, |picture| picture.original);

        // An album may have a version without its original.
        let known_as = [original].into_iter().chain((file != original).then_some(file));
        let mut holders = known_as
            .flat_map(|file| Photo::among(&self.albums, file).holders().map(move |album| (album, file)));

        holders.find_map(|(album, file)| {
            let stacks = stacks::current(self.node, album);
            let edits = Edits::of(album);
            let photo = stacks.top_above(&file).unwrap_or(file);

            let uncovered = edits.uncovered_by(&stacks, photo, picture)?;
            let hides = uncovered.hides || edits.lost_cut(&photo).is_some_and(|edit| edits.hides(edit));
            hides.then(|| UncoveredPhoto { hides, album: Some(album.name().to_owned()), ..uncovered })
        })
    }

    /// A version that was saved and added again counts as an original in its new album. Only the album that it came from knows better.
    fn traced_back(&self, picture: &Lineage) -> Lineage {
        let holders = Photo::among(&self.albums, picture.original).holders();
        let mut earlier = holders.filter_map(|album| Edits::of(album).lineage(picture.original));

        match earlier.find(|earlier| !earlier.steps.is_empty()) {
            Some(Lineage { original, steps }) => {
                Lineage { original, steps: [steps, picture.steps.clone()].concat() }
            }
            None => picture.clone(),
        }
    }

    /// A guest who may download originals gets more than the picture.
    fn shown_to_outsiders(&self, photo: &OutgoingPhoto) -> Option<UncoveredPhoto> {
        let mut files = [photo.view.image.hash, photo.file()].into_iter().filter(|file| photo.gives(file));
        files.find_map(|file| self.shown_by_file(file))
    }
}

/// What people would see although another album hides it, if the selected photos of this album were shared with them.
pub fn uncovered_by_sharing(
    node: &Snapshot,
    album_label: Option<&str>,
    select: &SelectFlags,
    grant: Grant,
) -> Result<Vec<UncoveredPhoto>> {
    let album = node.album(album_label)?;
    let hidden = HiddenParts::in_other_albums(node, album);
    if hidden.albums.is_empty() {
        return Ok(Vec::new());
    }

    let outside = Outside::of(node, album, grant);
    let mut views = SelectFlags { stacks: true, ..select.clone() }.find(node, album)?.views;
    outside.sift(&mut views);

    let photos = views.into_iter().filter_map(|view| outside.photo(view).ok());
    Ok(photos.filter_map(|photo| hidden.shown_to_outsiders(&photo)).collect())
}

/// What these files of an album show although another album hides it, with each photo once.
pub fn uncovered_by_files(
    node: &Snapshot,
    album: &Album,
    files: impl IntoIterator<Item = BlobHash>,
) -> Vec<UncoveredPhoto> {
    let hidden = HiddenParts::in_other_albums(node, album);
    let mut named = BTreeSet::new();

    let uncovered = files.into_iter().filter_map(|file| hidden.shown_by_file(file));
    uncovered.filter(|it| named.insert((it.album.clone(), it.photo.clone()))).collect()
}

/// As [`uncovered_by_files`], for a command that may have loaded only the album into which it has just put these files.
pub async fn uncovered_by_adding(
    node: &Handle,
    id: AlbumId,
    files: Vec<BlobHash>,
) -> Result<Vec<UncoveredPhoto>> {
    let find_need =
        move |node: &mut Node| (files.iter().any(|file| node.is_covered_in_left_out(file)), files);
    let (needs_others, files) = node.with(find_need).await?;
    if needs_others {
        node.load_whole_home().await?;
    }

    // Most new files are in no other album, and asking that is cheaper than a snapshot.
    let find_shared = move |node: &mut Node| {
        let is_elsewhere =
            |file: &BlobHash| node.engine.albums().any(|it| it.id() != id && it.has_file(file));
        files.into_iter().filter(is_elsewhere).collect::<Vec<_>>()
    };
    let shared = node.with(find_shared).await?;
    if shared.is_empty() {
        return Ok(Vec::new());
    }

    node.read_snapshot(move |node| Ok(uncovered_by_files(node, album_here(node, id)?, shared))).await?
}

/// The names of the user's other albums that have the photo of one of these pictures, and show it without one of its boxes.
pub(crate) fn albums_without_boxes(node: &Snapshot, album: &Album, pictures: &[Lineage]) -> Vec<String> {
    let lacks_box = |other: &Album, picture: &Lineage| {
        let edits = Edits::of(other);
        let shown = edits.choices(&picture.original).first().and_then(|file| edits.lineage(*file));
        let steps = shown.map(|lineage| lineage.steps).unwrap_or_default();

        picture.steps.iter().any(|step| has_hide(step) && !steps.contains(step))
    };
    let shows_otherwise = |other: &&Album| {
        pictures.iter().any(|picture| other.has_file(&picture.original) && lacks_box(other, picture))
    };

    let others = library_with(node, album).into_iter().filter(|other| other.id() != album.id());
    others.filter(shows_otherwise).map(|other| other.name().to_owned()).collect()
}

impl UncoveredPhoto {
    /// Refuses to make a new photo of this one. No album would know later that it shows the hidden part.
    pub fn refusal(self) -> Failure {
        let message = uncovered_lines(&[self], "would show");
        Failure::new(Code::Usage, message.trim_end(), "hide that part in this album too, and try again")
    }
}
