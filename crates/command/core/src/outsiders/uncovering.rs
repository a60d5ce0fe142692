//! The one rule for whatever takes the place of the picture that an album shows: may it show what a cut has left out?
//!
//! A command that works on many photos, or adds steps to an edit, never uncovers anything (`Edits::undone_by`). Somebody who picks
//! one picture may mean to, and is asked first if that matters (`entrances/worth_asking.rs`). Each request that can do that
//! says so (`Command::REVEALS`).

use crdt::ImageView;
use node::stacks::Stacks;

use super::cuts::{Edits, Lineage};
use super::places::Places;
use crate::prelude::*;

/// Fails with a question, unless the request carries the consent to uncover just these photos.
pub fn require_consent(request: &Request, uncovered: Vec<UncoveredPhoto>) -> Result<()> {
    let needed = Consent::to(&uncovered);
    if uncovered.is_empty() || request.agreed.uncovering.covers(&needed) {
        return Ok(());
    }

    let mut confirmed = request.clone();
    confirmed.agreed.uncovering = needed;
    let text = uncovered_lines(&uncovered);
    let question =
        Question::new(text, "Uncover it?", confirmed, Otherwise::Stop("nothing was changed".to_owned()));
    Err(Question { uncovered, ..question }.into())
}

/// Most photos that a question names.
const NAMED_MAX: usize = 5;

/// One line for each photo.
pub(super) fn uncovered_lines(photos: &[UncoveredPhoto]) -> String {
    let mut lines = String::new();

    for UncoveredPhoto { photo, edit, hides, album, .. } in photos.iter().take(NAMED_MAX) {
        let edit = shorten(edit.as_deref().unwrap_or("a removed edit"), IMAGE_NAME_COLUMNS);
        let photo = shorten(photo, IMAGE_NAME_COLUMNS);
        let cut = if *hides { "hides in" } else { "leaves out of" };
        let place =
            album.as_deref().map(|album| format!(", in the album {}", clean(album))).unwrap_or_default();
        lines += &format!("this would show what {edit} {cut} {photo}{place}\n");
    }

    if photos.len() > NAMED_MAX {
        let others = human::count((photos.len() - NAMED_MAX) as u64, "more photo", "more photos");
        lines += &format!("the same goes for {others}\n");
    }
    lines
}

impl UncoveredPhoto {
    /// Of several findings about one photo, the first that loses a box, or else the first. A crop must not stand in for a box,
    /// since it may not be worth a question.
    pub fn gravest(findings: impl IntoIterator<Item = Self>) -> Option<Self> {
        findings.into_iter().min_by_key(|finding| !finding.hides)
    }
}

impl Edits<'_> {
    /// What would be uncovered if `picture` were seen in the place of this photo. A picture of unknown lineage may show anything.
    pub fn uncovered_by(
        &self,
        stacks: &Stacks,
        photo: BlobHash,
        picture: Option<&Lineage>,
    ) -> Option<UncoveredPhoto> {
        let name_of = |file: &BlobHash| self.album.images_of_blob(file).pop().map(|view| view.name);

        let choices = self.choices_with_raw(stacks, photo).into_iter();
        let uncovered = choices.filter_map(|edit| {
            if !self.shows_more(picture, edit) {
                return None;
            }

            let hides = match self.places_of_both(picture, edit) {
                Some((new, old)) if new.keeps_boxes_of(&old) && new.stays_within(&old) => return None,
                Some((new, old)) => !new.keeps_boxes_of(&old),
                None => self.hides(edit),
            };
            Some(UncoveredPhoto {
                photo: name_of(&photo)?,
                edit: name_of(&edit),
                hides,
                album: None,
                is_private: false,
                shown_in: Some((self.album.id(), photo)),
            })
        });
        UncoveredPhoto::gravest(uncovered)
    }

    /// As [`Edits::uncovered_by`], for a file of the album.
    pub fn uncovered_by_file(&self, stacks: &Stacks, file: BlobHash) -> Option<UncoveredPhoto> {
        let photo = stacks.top_above(&file).unwrap_or(file);
        self.uncovered_by(stacks, photo, self.lineage(file).as_ref())
    }

    /// The picture to use where a photo becomes part of another one: its edit, if that leaves something out. The name of a version
    /// means that version, unless it lacks a box. Fails if the album shows no picture that has the photo's cuts.
    pub fn covered_picture(&self, stacks: &Stacks, named: ImageView) -> Result<ImageView> {
        let photo = named.image.hash;
        if named.image.version.is_some() {
            self.require_boxes(stacks, &named.image, "")?;
        }
        if stacks.is_beneath(&photo) || self.uncovered_by_file(stacks, photo).is_none() {
            return Ok(named);
        }

        let shown = stacks.shown(self.album, &photo).unwrap_or_else(|| named.clone());
        match self.undone_by(stacks, photo, self.lineage(shown.image.hash).as_ref()) {
            Some(edit) => Err(self.refusal(&named.name, edit)),
            None => Ok(shown),
        }
    }

    /// `None` unless both pictures can be followed back to the same original.
    fn places_of_both(&self, picture: Option<&Lineage>, edit: BlobHash) -> Option<(Places, Places)> {
        let picture = picture?;
        let edit = self.lineage(edit).filter(|edit| edit.original == picture.original)?;
        let shape = self.album.images_of_blob(&edit.original).pop()?.image.shape?;

        let places = |lineage: &Lineage| Places::of(&shape, &lineage.steps);
        places(picture).zip(places(&edit))
    }
}
