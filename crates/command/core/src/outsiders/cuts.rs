//! What an edit leaves out of its photo, and whether another picture of that photo would show it again.
//!
//! A *cut* is a step that takes something away for good, such as `crop` or `hide`. Steps are told by their names, so that this also
//! works for a recipe with a filter of a later release. What cannot be told counts as a cut that no other picture has.

use std::sync::OnceLock;

use crdt::fact::{Image, Version};
use crdt::note::Field;
use decoder::explain::ExplainedError as _;
use filters::Recipe;
use filters::edit::{Edit, Merged, is_placed, steps_of};
pub use filters::edit::{has_cut, has_hide};
use node::stacks::{Reach, Stacks};

use crate::prelude::*;

/// Most versions of versions that are followed. Entries may also claim to be made of each other.
pub const GENERATIONS_MAX: usize = 64;

/// All steps that lead from an original to a picture.
#[derive(Debug, Clone)]
pub struct Lineage {
    pub original: BlobHash,
    pub steps: Vec<String>,
}

impl Lineage {
    pub fn new(original: BlobHash, recipe: &str) -> Self {
        Lineage { original, steps: Vec::new() }.followed_by(recipe)
    }

    pub fn followed_by(mut self, recipe: &str) -> Self {
        self.steps.extend(steps_of(recipe).map(str::to_owned));
        self
    }

    /// Each cut, by a hash of itself and of all that decides where it lies.
    pub(super) fn cuts(&self) -> BTreeSet<[u8; 32]> {
        let mut place = self.original.0;
        let mut cuts = BTreeSet::new();

        for step in &self.steps {
            let placed_step = *blake3::keyed_hash(&place, step.as_bytes()).as_bytes();
            if has_cut(step) {
                cuts.insert(placed_step);
            }
            // After a step that moves pixels, the same numbers mean another part of the photo.
            if is_placed(step) && !has_hide(step) {
                place = placed_step;
            }
        }
        cuts
    }
}

/// The edits of an album.
pub struct Edits<'a> {
    pub(super) album: &'a Album,
    /// How the files in the trash were made. That takes a pass over the history, and is seldom needed.
    removed: OnceLock<BTreeMap<BlobHash, Option<Box<Version>>>>,
}

impl<'a> Edits<'a> {
    pub fn of(album: &'a Album) -> Self {
        Edits { album, removed: OnceLock::new() }
    }

    /// `None` if neither the album nor its trash has the file.
    pub fn lineage(&self, file: BlobHash) -> Option<Lineage> {
        let mut recipes: Vec<String> = Vec::new();
        let mut original = file;
        let mut made_by = self.making_of(&file)?;

        while let Some(version) = made_by {
            if recipes.len() == GENERATIONS_MAX {
                return None;
            }
            original = version.source;
            recipes.push(version.recipe);
            // A version may have been copied here without its source.
            made_by = self.making_of(&original).flatten();
        }

        let unedited = Lineage { original, steps: Vec::new() };
        Some(recipes.iter().rev().fold(unedited, |lineage, recipe| lineage.followed_by(recipe)))
    }

    /// The inner `None` stands for an original.
    fn making_of(&self, file: &BlobHash) -> Option<Option<Box<Version>>> {
        let entries = self.album.images_of_blob(file);
        if !entries.is_empty() {
            return Some(entries.into_iter().find_map(|view| view.image.version));
        }

        let read_trash =
            || self.album.gone().into_iter().map(|view| (view.image.hash, view.image.version)).collect();
        self.removed.get_or_init(read_trash).get(file).cloned()
    }

    pub fn hides(&self, file: BlobHash) -> bool {
        self.lineage(file).is_none_or(|lineage| lineage.steps.iter().any(|step| has_hide(step)))
    }

    /// Refuses to show a new version with a `hide` if the album has the same file under a recipe without one, as when the box lies
    /// outside a crop. The album would not know of the `hide`, and guests could still get the original.
    pub fn check_hide_counts(&self, picture: &Image) -> Result<()> {
        let is_meant_to_hide = picture.version.as_ref().is_some_and(|version| has_hide(&version.recipe));
        let Some(same) = self.album.images_of_blob(&picture.hash).pop() else { return Ok(()) };

        if is_meant_to_hide && !self.hides(picture.hash) {
            let why = format!("the result is the same file as {}, in which nothing is hidden", same.name);
            return Err(Failure::new(
                Code::Exists,
                why,
                "move the box into the picture, or change the crop a little",
            ));
        }
        Ok(())
    }

    /// The pictures that members chose for a photo, and that nobody has replaced knowingly. The first one counts.
    pub fn choices(&self, photo: &BlobHash) -> Vec<BlobHash> {
        let values = self.album.unreplaced_values(photo, Field::Top).into_iter();
        values.map(|value| value.and_then(BlobHash::from_hex).unwrap_or(*photo)).collect()
    }

    /// A choice that has lost against one made apart, although it leaves out something that the winner may show.
    pub fn lost_cut(&self, photo: &BlobHash) -> Option<BlobHash> {
        let choices = self.choices(photo);
        let (winner, losers) = choices.split_first().filter(|(_, losers)| !losers.is_empty())?;

        let shown = self.lineage(*winner);
        losers.iter().copied().find(|loser| loser != winner && self.shows_more(shown.as_ref(), *loser))
    }

    /// A choice for this photo that leaves out something which `picture` may show.
    pub fn undone_by(&self, stacks: &Stacks, photo: BlobHash, picture: Option<&Lineage>) -> Option<BlobHash> {
        self.choices_with_raw(stacks, photo).into_iter().find(|choice| self.shows_more(picture, *choice))
    }

    /// The choices whose cuts count for a photo.
    pub(super) fn choices_with_raw(&self, stacks: &Stacks, photo: BlobHash) -> Vec<BlobHash> {
        let mut choices = self.choices(&photo);
        if self.album.noted(&photo, Field::Top).is_none() {
            // A RAW may have been cropped before its photo came.
            choices
                .extend(stacks.others([photo], Reach::PairBeneath).iter().flat_map(|raw| self.choices(raw)));
        }
        choices
    }

    /// Whether `picture` may show something that `edit` leaves out.
    pub fn shows_more(&self, picture: Option<&Lineage>, edit: BlobHash) -> bool {
        self.lineage(edit).is_none_or(|edit| !self.has_cuts_of(picture, &edit))
    }

    /// Whether `picture` leaves out all that `edit` does. Their texts tell that even without the size of the original, unless a box
    /// or a crop has changed its place in the recipe.
    pub fn has_cuts_of(&self, picture: Option<&Lineage>, edit: &Lineage) -> bool {
        if edit.cuts().is_subset(&picture.map(Lineage::cuts).unwrap_or_default()) {
            return true;
        }

        let values = picture.and_then(|picture| self.values_of_both(picture, edit));
        values.is_some_and(|(picture, edit)| picture.has_cuts_of(&edit))
    }

    /// The edit that these steps make. `None` if the album does not know the size of their original.
    pub fn value_of(&self, lineage: &Lineage) -> Option<Edit> {
        let shape = self.album.images_of_blob(&lineage.original).pop()?.image.shape?;
        Edit::read((shape.width, shape.height), &lineage.steps.join("+"))
    }

    /// The edit that a file is of this original. `None` if it was made of something else.
    pub fn value_of_file(&self, original: BlobHash, file: BlobHash) -> Option<Edit> {
        self.value_of(&self.lineage(file).filter(|lineage| lineage.original == original)?)
    }

    /// An edit of this original with the boxes of all choices for its photo.
    pub fn with_chosen_boxes(&self, photo: &BlobHash, original: BlobHash, edit: Edit) -> Edit {
        let chosen =
            self.choices(photo).into_iter().filter_map(|choice| self.value_of_file(original, choice));
        chosen.fold(edit, |edit, choice| edit.with_boxes_of(&choice))
    }

    /// Merges a new picture, which began from the picture `base`, with what the photo shows by now. Every box that `base` lacks
    /// stays, since its author has not seen it. `None` if they cannot be merged.
    pub fn merge_with_shown(
        &self,
        stacks: &Stacks,
        photo: BlobHash,
        base: BlobHash,
        new: &Lineage,
    ) -> Option<Merged> {
        let shown = stacks.shown(self.album, &photo).map_or(photo, |edit| edit.image.hash);
        let shown = self.with_chosen_boxes(&photo, new.original, self.value_of_file(new.original, shown)?);
        let shape = self.album.images_of_blob(&new.original).pop()?.image.shape?;
        let (base, new) = (self.value_of_file(new.original, base)?, self.value_of(new)?);

        // A box on another photo's background cannot follow a new crop.
        let merged = super::mirroring::merge(&shape, &base, &new, &shown);
        (merged.edit.has_boxes_of(&shown) || !new.has_boxes_of(&base)).then_some(merged)
    }

    /// The picture to show in a file's place where nobody has asked for that very file: the file itself, unless it lacks a box of its
    /// photo. `None` if no picture has all boxes.
    pub fn with_boxes(&self, stacks: &Stacks, file: BlobHash) -> Option<BlobHash> {
        let covered = self.choices_with_boxes(stacks, file);
        let mut candidates = std::iter::once(file).chain(covered.iter().copied());
        candidates.find(|candidate| self.first_uncovered(&covered, *candidate, "").is_none())
    }

    /// Fails if an image, after these further steps, shows what a box of its photo covers.
    pub fn require_boxes(&self, stacks: &Stacks, image: &Image, steps: &str) -> Result<()> {
        let covered = self.choices_with_boxes(stacks, image.hash);
        let Some(edit) = self.first_uncovered(&covered, image.hash, steps) else { return Ok(()) };

        let edit =
            self.album.images_of_blob(&edit).pop().map_or("a removed edit".to_owned(), |view| view.name);
        let hint = "use the picture that the album shows; \0/save NAME PATH --original gives the file itself";
        Err(Failure::new(Code::Usage, format!("{} shows what {edit} hides", image.name), hint))
    }

    /// The recipe of a separate version of this image: the boxes of its photo, and then the steps. Boxes count the pixels of the
    /// original, so this fails for an earlier version that lacks one.
    pub fn with_boxes_first(&self, stacks: &Stacks, source: &Image, steps: Recipe) -> Result<Recipe> {
        let Err(refusal) = self.require_boxes(stacks, source, "") else { return Ok(steps) };
        let unedited = self.value_of(&Lineage::new(source.hash, "")).ok_or(refusal)?;

        let boxes = self.with_chosen_boxes(&source.hash, source.hash, unedited);
        let recipe = boxes.boxes_before(&steps).map_err(|error| error.failure())?;
        self.require_boxes(stacks, source, &recipe.to_string()).map(|()| recipe)
    }

    /// Those choices for the photo of this file whose boxes count.
    fn choices_with_boxes(&self, stacks: &Stacks, file: BlobHash) -> Vec<BlobHash> {
        let original = self.lineage(file).map_or(file, |picture| picture.original);
        let photo = stacks.top_above(&original).unwrap_or(original);

        // Whoever removes an edit without its photo is asked about its boxes.
        let awaited = self.album.awaited_edits(&photo);
        let was_removed_knowingly = |choice: &BlobHash| {
            let is_missing = self.album.has_file(&photo) && !self.album.has_file(choice);
            is_missing && awaited.iter().all(|edit| edit.hash != *choice)
        };
        let mut choices = self.choices(&photo);
        choices.retain(|choice| self.hides(*choice) && !was_removed_knowingly(choice));
        choices
    }

    /// The first of these edits that has a box which a file lacks after further steps.
    fn first_uncovered(&self, edits: &[BlobHash], file: BlobHash, steps: &str) -> Option<BlobHash> {
        let has_boxes_of = |edit: BlobHash| {
            let values = self.values_of_both(&self.lineage(file)?.followed_by(steps), &self.lineage(edit)?);
            values.map(|(picture, edit)| picture.has_boxes_of(&edit))
        };
        edits.iter().copied().find(|edit| *edit != file && has_boxes_of(*edit) != Some(true))
    }

    /// `None` unless both are of the same original.
    fn values_of_both(&self, one: &Lineage, other: &Lineage) -> Option<(Edit, Edit)> {
        self.value_of(one).filter(|_| one.original == other.original).zip(self.value_of(other))
    }

    /// The refusal of a change that would show again what `edit` leaves out of the photo with this name.
    pub fn refusal(&self, photo: &str, edit: BlobHash) -> Failure {
        let whole = format!("\0/setTop {} shows the whole photo", as_argument(photo));
        let (edit, hint) = match self.album.images_of_blob(&edit).into_iter().next() {
            Some(view) => {
                let (name, caveat) = (as_argument(&view.name), self.caveat_of(edit).unwrap_or_default());
                let hint = format!("choose first: \0/setTop {name} keeps that out{caveat}, {whole}");
                (view.name, hint)
            }
            None => ("a removed edit".to_owned(), format!("restore that edit first, or {whole}")),
        };
        Failure::new(Code::Usage, format!("this would show what {edit} leaves out of {photo}"), hint)
    }

    /// What to add where an edit is offered, if choosing it would uncover what a rival edit leaves out.
    fn caveat_of(&self, edit: BlobHash) -> Option<String> {
        let lineage = self.lineage(edit)?;
        let mut rivals = self.choices(&lineage.original).into_iter();
        let rival = rivals.find(|rival| self.shows_more(Some(&lineage), *rival))?;

        let name = self.album.images_of_blob(&rival).pop().map(|view| as_argument(&view.name));
        let cut = match self.hides(rival) {
            true => "hides (\0/filter with its name and --show keeps all boxes)",
            false => "leaves out",
        };
        Some(format!(" but may show what {} {cut}", name.as_deref().unwrap_or("a removed edit")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_is_kept_only_at_the_same_place() {
        let cuts =
            |recipe| Lineage { original: BlobHash([1; 32]), steps: Vec::new() }.followed_by(recipe).cuts();

        for (before, after, is_kept) in [
            ("sepia+rotate:90", "invert", true),
            ("crop:1,1,5,5", "sepia+crop:1,1,5,5+flip:h", true),
            ("crop:1,1,5,5", "hide:2,2,2,2+crop:1,1,5,5", true),
            ("crop:1,1,5,5", "crop:1,1,5,6", false),
            ("crop:1,1,5,5", "flip:h+crop:1,1,5,5", false),
            ("hide:1,1,2,2+hide:4,4,2,2", "hide:4,4,2,2+hide:1,1,2,2", true),
            ("hide:1,1,2,2+hide:4,4,2,2", "hide:1,1,2,2", false),
            ("unknown+hide:1,1,2,2", "crop:1,1,5,5+hide:1,1,2,2", false),
        ] {
            assert_eq!(cuts(before).is_subset(&cuts(after)), is_kept, "{before}, then {after}");
        }
    }
}
