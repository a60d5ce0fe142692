//! Whether a picture that leaves one album shows a part which another album of the user hides.
//!
//! An edit is saved in one album, but whoever hides a face means the photo. So outsiders do not get such a picture
//! ([`HiddenParts::withheld_by`]), and a person is asked before members of another album do. A crop does not count here, since each
//! album may frame a photo in its own way.

use crdt::note::Field;
use node::find::photo::Photo;
use node::stacks;

use super::cuts::{Edits, Lineage};
use super::uncovering::uncovered_lines;
use super::{Grant, Outside};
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

    /// Names the first album for whose box outsiders do not get this file of the stack of `photo`.
    ///
    /// A box does not count if the user has chosen to show the original here since. `set-top` has then asked about that box.
    /// Another member's choice is no such consent, because they may know nothing of the box.
    pub fn withheld_by(&self, file: BlobHash, photo: BlobHash) -> Option<UncoveredPhoto> {
        let album = self.origin.album;
        // Whole timelines are put through this, and in most homes no other album shows an edit.
        if !self.albums.iter().any(|other| other.has_notes_in(Field::Top)) {
            return None;
        }

        let is_own_choice =
            self.node.user().is_some_and(|me| album.cleared_by(&photo, Field::Top) == Some(me));
        let chosen_at = album.noted_at(&photo, Field::Top).filter(|_| is_own_choice);
        self.find_box(file, self.origin.lineage(file).as_ref(), chosen_at)
    }

    /// Names the first album that hides a part which this file shows.
    pub fn shown_by_file(&self, file: BlobHash) -> Option<UncoveredPhoto> {
        self.shown_by(file, self.origin.lineage(file).as_ref())
    }

    /// The same for a picture that is made of this file. One of unknown lineage may show anything.
    pub fn shown_by(&self, file: BlobHash, picture: Option<&Lineage>) -> Option<UncoveredPhoto> {
        self.find_box(file, picture, None)
    }

    /// Passes over the edits that were chosen before the time `released_at`.
    fn find_box(
        &self,
        file: BlobHash,
        picture: Option<&Lineage>,
        released_at: Option<u64>,
    ) -> Option<UncoveredPhoto> {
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

            let covered_at = album.noted_at(&photo, Field::Top);
            if covered_at.is_some() && covered_at < released_at {
                return None;
            }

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
}

/// What new members would see of an album's photos although another album hides it.
pub fn uncovered_by_sharing(node: &Snapshot, album_label: Option<&str>) -> Result<Vec<UncoveredPhoto>> {
    let album = node.album(album_label)?;
    let hidden = HiddenParts::in_other_albums(node, album);
    if hidden.albums.is_empty() {
        return Ok(Vec::new());
    }

    let outside = Outside::with_stacks(album, stacks::current(node, album), Grant::default());
    let mut views = SelectFlags { stacks: true, ..SelectFlags::default() }.find(node, album)?.views;
    outside.sift(&mut views);

    let photos = views.into_iter().filter_map(|view| outside.photo(view).ok());
    Ok(photos.filter_map(|photo| hidden.shown_by_file(photo.view.image.hash)).collect())
}

impl UncoveredPhoto {
    /// Refuses to make a picture for others of this photo.
    pub fn withholding(self) -> Failure {
        let album = clean(self.album.as_deref().unwrap_or_default());
        let hint = format!(
            "hide that part in this album too, or show it with \0/setTop {}",
            as_argument(&self.photo)
        );
        Failure::new(Code::Denied, format!("withheld, as the album {album} hides a part of it"), hint)
    }

    /// Refuses to make a new photo of this one. No album would know later that it shows the hidden part.
    pub fn refusal(self) -> Failure {
        let message = uncovered_lines(&[self]);
        Failure::new(Code::Usage, message.trim_end(), "hide that part in this album too, and try again")
    }
}
