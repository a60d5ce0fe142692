//! Whether a picture that leaves one album shows a part which a box hides elsewhere.
//!
//! An edit is saved in one album, but whoever hides a face means the picture, in whichever file and album it is
//! (`node::stacks::boxes`). So outsiders do not get such a picture ([`HiddenParts::withheld_by`]), and a person is asked before members
//! of another album do. A crop does not count here, since each album may frame a photo in its own way.
//!
//! The user *lifts* a box for one album by choosing to show the original there. `set-top` has then asked about that box. Another
//! member's choice is no such consent, because they may know nothing of the box.

use std::sync::OnceLock;

use crdt::fact::{Image, Shape};
use crdt::note::Field;
use filters::edit::Edit;
use node::photos::photo::Photo;
use node::stacks;
use node::stacks::boxes::{BoxedEdit, KnownBoxes, StackFile};

use super::cuts::{Edits, Lineage};
use super::places::Places;
use super::uncovering::uncovered_lines;
use super::{Grant, Outside};
use crate::prelude::*;
use crate::selection::select::SelectFlags;
use node::photos::library_with;

/// What boxes hide of the pictures of one album.
pub struct HiddenParts<'a> {
    node: &'a Snapshot,
    boxes: OnceLock<KnownBoxes>,
    /// The albums that tell what a file is.
    albums: Vec<&'a Album>,
    /// It tells how the pictures were made.
    origin: Edits<'a>,
    /// Whether the pictures go to another album, for which no box is lifted.
    is_leaving_origin: bool,
}

impl<'a> HiddenParts<'a> {
    /// For pictures that go to another album. Every box counts.
    pub fn in_any_album(node: &'a Snapshot, origin: &'a Album) -> Self {
        HiddenParts { is_leaving_origin: true, ..Self::in_other_albums(node, origin) }
    }

    /// For callers that judge a photo's own edits in `origin` by themselves. The boxes that are lifted there do not count.
    pub fn in_other_albums(node: &'a Snapshot, origin: &'a Album) -> Self {
        let (boxes, albums) = (OnceLock::new(), library_with(node, origin));
        HiddenParts { node, boxes, albums, origin: Edits::of(origin), is_leaving_origin: false }
    }

    /// Names the first album for whose box outsiders do not get this file of the stack of `photo`.
    pub fn withheld_by(&self, file: BlobHash, photo: BlobHash) -> Option<UncoveredPhoto> {
        // Whole timelines are put through this, and most homes have no box.
        if self.boxes().is_empty() {
            return None;
        }

        let uncovered = self.shown_by_file(file)?;
        // The hint offers a command for this album, in which the photo may have another name.
        let name = self.origin.album.images_of_blob(&photo).pop().map(|view| view.name);
        Some(UncoveredPhoto { photo: name.unwrap_or(uncovered.photo), ..uncovered })
    }

    /// Names the first album that hides a part which this file shows.
    pub fn shown_by_file(&self, file: BlobHash) -> Option<UncoveredPhoto> {
        self.shown_by(file, self.origin.lineage(file).as_ref())
    }

    /// The same for a picture that is made of this file. One of unknown lineage may show anything.
    pub fn shown_by(&self, file: BlobHash, picture: Option<&Lineage>) -> Option<UncoveredPhoto> {
        self.find_box(file, picture, None)
    }

    /// The same for an original that no album has yet. Its entry tells whether it has the picture of another file.
    pub fn shown_by_new(&self, entry: &Image) -> Option<UncoveredPhoto> {
        self.find_box(entry.hash, Some(&Lineage::new(entry.hash, "")), Some(entry))
    }

    fn boxes(&self) -> &KnownBoxes {
        self.boxes.get_or_init(|| KnownBoxes::of(self.node))
    }

    fn find_box(
        &self,
        file: BlobHash,
        picture: Option<&Lineage>,
        new: Option<&Image>,
    ) -> Option<UncoveredPhoto> {
        if self.boxes().is_empty() {
            return None;
        }

        // A box may belong to the original, or to a version that another album has without it.
        let mut readings = Vec::from_iter(picture.map(|picture| self.traced_back(picture)));
        readings.extend(picture.cloned());
        readings.push(Lineage::new(file, ""));

        // A RAW or the film of a Live Photo shows what its photo does, also if the album with the box has only that photo.
        let original = picture.map_or(file, |picture| picture.original);
        let photo = stacks::current(self.node, self.origin.album).photo_of_pair(&original);
        readings.extend(photo.map(|photo| Lineage::new(photo, "")));
        readings.dedup_by_key(|reading| reading.original);

        // The first reading that an edit knows tells most about the picture.
        let mut judged = BTreeSet::new();
        for Lineage { original, steps } in &readings {
            let entry = new.filter(|new| new.hash == *original).cloned().or_else(|| self.entry_of(*original));
            let mut found = self.boxes().of_picture(self.node, *original, entry.as_ref());
            found.retain(|(boxed, _)| !judged.contains(&(boxed.album, boxed.edit)));

            for (boxed, known) in found {
                judged.insert((boxed.album, boxed.edit));
                let is_covered = picture.is_some() && keeps_boxes(boxed, known, steps);
                if !is_covered && self.counts(boxed, file, *original) {
                    let (photo, edit) = (boxed.photo_name.clone(), boxed.edit_name.clone());
                    return Some(UncoveredPhoto {
                        photo,
                        edit,
                        hides: true,
                        album: Some(boxed.album_name.clone()),
                        is_private: false,
                        shown_in: Some((self.origin.album.id(), file)),
                    });
                }
            }
        }
        None
    }

    fn entry_of(&self, file: BlobHash) -> Option<Image> {
        self.albums.iter().find_map(|album| album.entry_refs_of(&file).next()?.image())
    }

    /// Whether a box counts for this file, which was made of that original.
    fn counts(&self, boxed: &BoxedEdit, file: BlobHash, original: BlobHash) -> bool {
        if self.is_leaving_origin {
            return true;
        }
        let album = self.origin.album;
        let stacks = stacks::current(self.node, album);
        let top_of = |file: BlobHash| stacks.top_above(&file).unwrap_or(file);

        let is_own_edit =
            boxed.album == album.id() && [file, original].map(top_of).contains(&top_of(boxed.photo));
        !is_own_edit && self.lifted_at(top_of(file)).is_none_or(|lifted_at| lifted_at <= boxed.chosen_at)
    }

    /// When the user last chose the original of this photo here. A successor lacks that choice if an edit has followed it.
    fn lifted_at(&self, photo: BlobHash) -> Option<u64> {
        let (node, album, me) = (self.node, self.origin.album, self.node.user()?);
        let predecessors =
            node.predecessors_of(album.id()).into_iter().filter_map(|id| node.engine.album(&id));

        predecessors.chain([album]).filter_map(|album| album.last_cleared_at(&photo, Field::Top, me)).max()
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

/// Whether a file of the stack of an edit, after these further steps, shows nothing of what the edit's boxes cover.
fn keeps_boxes(boxed: &BoxedEdit, file: &StackFile, steps: &[String]) -> bool {
    let (Some(of_edit), Some(of_file)) = (&boxed.recipe, &file.recipe) else { return false };
    let edit = Lineage::new(boxed.photo, of_edit);
    let picture = Lineage::new(boxed.photo, of_file).followed_by(&steps.join("+"));

    // The texts tell that even without the size of the original, and with steps that are not known here.
    if edit.cuts().is_subset(&picture.cuts()) {
        return true;
    }
    let Some((width, height)) = boxed.size else { return false };

    let shape = Shape { media: String::new(), width, height };
    let places = Places::of(&shape, &picture.steps).zip(Places::of(&shape, &edit.steps));
    let value_of = |lineage: &Lineage| Edit::read((width, height), &lineage.steps.join("+"));
    let values = value_of(&picture).zip(value_of(&edit));

    places.is_some_and(|(picture, edit)| picture.keeps_boxes_of(&edit))
        || values.is_some_and(|(picture, edit)| picture.has_cuts_of(&edit))
}

/// What new members would see of an album's photos although another album hides it.
pub fn uncovered_by_sharing(node: &Snapshot, album_label: Option<&str>) -> Result<Vec<UncoveredPhoto>> {
    let album = node.album(album_label)?;
    let hidden = HiddenParts::in_other_albums(node, album);
    if hidden.boxes().is_empty() {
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
        let hint = "hide that part in this album too, or show it with \0/setTop NAME, and try again";
        Failure::new(Code::Usage, uncovered_lines(&[self]).trim_end(), hint)
    }
}
