//! Decides which photos get a merged edit, and what its recipe is. It reads nothing but the album, so all computers decide alike.
//!
//! The *rivals* of a photo are the choices of its picture that nobody has replaced knowingly. `crdt` finds them and their base, and
//! `filters` merges the values of two edits. An undo is a merge too: of what the photo shows, with the way back from the undone edit.

use std::collections::BTreeMap;

use commands_core::outsiders::cuts::{Edits, Lineage};
use crdt::Album;
use crdt::FactId;
use crdt::fact::Image;
use crdt::id::{BlobHash, PublicKey};
use crdt::note::{Choice, ChoiceHistory, Field};
use filters::Recipe;
use filters::edit::Edit;

/// Most bases that are looked up for one photo. A base may be a conflict with a base of its own, and a cheat could nest them deeply.
const BASES_MAX: usize = 64;

/// An edit that has to be written.
#[derive(Debug, Clone)]
pub struct DueMerge {
    pub photo: BlobHash,
    /// The notes of all rivals.
    pub rival_ids: Vec<FactId>,
    /// The edits that they show.
    pub rival_pictures: Vec<Image>,
    pub recipe: Recipe,
}

impl DueMerge {
    /// `None` if the edit has no recipe.
    fn new(photo: BlobHash, rivals: &[Choice], edit: &Edit) -> Option<Self> {
        Some(DueMerge {
            photo,
            rival_ids: rivals.iter().map(|rival| rival.id).collect(),
            rival_pictures: rivals.iter().filter_map(|rival| rival.picture.clone()).collect(),
            recipe: edit.recipe().ok()??,
        })
    }
}

/// The merges that this device has to write. Each device that has written a rival does so, since the others may be switched off.
/// And a device whose undo has crossed an edit on top of the undone one takes its change out of that.
pub fn due_merges(album: &Album, device: &PublicKey) -> Vec<DueMerge> {
    // Nobody is asked here, and the later edit may count on the undone crop or box.
    let edits = Edits::of(album);
    let keeps_all_cuts = |due: &DueMerge| {
        let picture = Lineage::new(due.photo, &due.recipe.to_string());
        due.rival_pictures.iter().all(|rival| !edits.shows_more(Some(&picture), rival.hash))
    };
    let mut due = due_after_undo(album, &album.choices_undone_apart(device));
    due.retain(keeps_all_cuts);

    // The edit for an undo merges the rivals too.
    let mut photos = album.photos_with_rival_of(device);
    photos.retain(|photo| due.iter().all(|due| due.photo != *photo));

    let histories = album.choice_histories(&photos);
    due.extend(histories.into_iter().filter_map(|(photo, history)| merge_of(album, photo, &history)));
    due
}

/// The edits that an undo of these facts calls for. Where later edits were built on an undone one, its changes are taken out of them.
/// The answer is the same before and after the undo.
pub fn due_after_undo(album: &Album, undone: &[FactId]) -> Vec<DueMerge> {
    let mut notes: BTreeMap<BlobHash, Vec<FactId>> = BTreeMap::new();
    for id in undone {
        if let Some(photo) = photo_of_choice(album, id) {
            notes.entry(photo).or_default().push(*id);
        }
    }

    let without_notes = |(photo, history): (BlobHash, ChoiceHistory<'_>)| {
        let rivals = Some(history.rivals()).filter(|rivals| are_all_edits(rivals))?;
        let mut folding = Folding::new(album, photo, &history)?;
        let shown = folding.merged(&rivals)?;

        let mut edit = shown.clone();
        for (own, replaced) in notes[&photo].iter().filter_map(|id| history.built_upon(id)) {
            if own.is_edit {
                // A value that somebody has changed again since is theirs, so the shown edit wins a clash.
                edit = Edit::merge(&folding.edit_of(&own)?, &edit, &folding.seen_among(&replaced)?).edit;
            }
        }
        DueMerge::new(photo, &rivals, &edit).filter(|_| edit != shown)
    };
    let histories = album.choice_histories(&notes.keys().copied().collect());
    histories.into_iter().filter_map(without_notes).collect()
}

/// After an undo of these facts: the edits that photos show again although their files are gone. Each is written once more, which
/// needs only its recipe, and not the encoder of the release that made it.
pub(super) fn edits_without_file(
    album: &Album,
    undone: &[FactId],
    is_gone: impl Fn(&BlobHash) -> bool,
) -> Vec<DueMerge> {
    let photos = undone.iter().filter_map(|id| photo_of_choice(album, id)).collect();

    let once_more = |(photo, history): (BlobHash, ChoiceHistory<'_>)| {
        let rivals = history.rivals();
        let picture = rivals.first()?.picture.as_ref().filter(|picture| is_gone(&picture.hash))?;
        let is_one_picture =
            rivals.iter().all(|rival| rival.picture.as_ref().is_some_and(|own| own.hash == picture.hash));

        let recipe = picture.version.as_ref().filter(|_| is_one_picture)?.recipe.parse().ok()?;
        let rival_ids = rivals.iter().map(|rival| rival.id).collect();
        Some(DueMerge { photo, rival_ids, rival_pictures: vec![picture.clone()], recipe })
    };
    album.choice_histories(&photos).into_iter().filter_map(once_more).collect()
}

fn photo_of_choice(album: &Album, id: &FactId) -> Option<BlobHash> {
    album.note(id).filter(|note| note.field == Field::Top)?.image
}

/// `None` if the rivals stay as they are. A new edit replaces all of them, so either all merge or none does.
fn merge_of(album: &Album, photo: BlobHash, history: &ChoiceHistory<'_>) -> Option<DueMerge> {
    let rivals = history.rivals();
    if !are_all_edits(&rivals) || history.has_undone_merge(&rivals) {
        return None;
    }

    // Two releases may make different files of the same values, and would then answer each other forever.
    let mut folding = Folding::new(album, photo, history)?;
    let edits = folding.edits_of(&rivals)?;
    if edits.windows(2).all(|pair| pair[0] == pair[1]) {
        return None;
    }
    DueMerge::new(photo, &rivals, &folding.merged(&rivals)?)
}

/// Whoever picks an existing picture, or the original, wants exactly that one.
fn are_all_edits(rivals: &[Choice]) -> bool {
    rivals.iter().all(|rival| rival.is_edit)
}

/// Merges any number of rivals, by folding in one after the other.
struct Folding<'a> {
    history: &'a ChoiceHistory<'a>,
    /// Width and height of the photo.
    size: (u32, u32),
    bases_left: usize,
}

impl<'a> Folding<'a> {
    /// `None` if the photo is not in the album.
    fn new(album: &Album, photo: BlobHash, history: &'a ChoiceHistory<'a>) -> Option<Self> {
        let shape = album.images_of_blob(&photo).into_iter().next()?.image.shape?;
        Some(Folding { history, size: (shape.width, shape.height), bases_left: BASES_MAX })
    }

    fn edit_of(&self, choice: &Choice) -> Option<Edit> {
        match &choice.picture {
            Some(picture) => Edit::read(self.size, &picture.version.as_ref()?.recipe),
            None => Edit::read(self.size, ""),
        }
    }

    fn edits_of(&self, choices: &[Choice]) -> Option<Vec<Edit>> {
        choices.iter().map(|choice| self.edit_of(choice)).collect()
    }

    /// `None` if they clash. They also do if one has uncovered what another still leaves out: only a person can decide that.
    fn merged(&mut self, rivals: &[Choice]) -> Option<Edit> {
        let edits = self.edits_of(rivals)?;
        let mut merged = edits.first()?.clone();

        for (position, edit) in edits.iter().enumerate().skip(1) {
            if *edit != merged {
                self.bases_left = self.bases_left.checked_sub(1)?;
                let base = self.seen_among(&self.history.base(&rivals[..position], &rivals[position]))?;

                let result = Edit::merge(&base, &merged, edit);
                merged = (!result.has_clash).then_some(result.edit)?;
            }
        }
        edits.iter().all(|edit| merged.has_cuts_of(edit)).then_some(merged)
    }

    /// The edit from which somebody began who saw these rivals: their merge, or else the one that the album showed.
    fn seen_among(&mut self, rivals: &[Choice]) -> Option<Edit> {
        if rivals.is_empty() {
            return Edit::read(self.size, "");
        }
        if are_all_edits(rivals) {
            match self.merged(rivals) {
                Some(merged) => return Some(merged),
                // The search was cut short, so it is not known whether they clash.
                None if self.bases_left == 0 => return None,
                None => {}
            }
        }

        let mut edits = self.edits_of(rivals)?;
        let shown = Edit::first_with_all_boxes(&edits).unwrap_or(0);
        Some(edits.swap_remove(shown))
    }
}
