//! Decides which photos get a merged edit, and what its recipe is. It reads nothing but the album, so all computers decide alike.
//!
//! The *rivals* of a photo are the choices of its picture that nobody has replaced knowingly. `crdt` finds them and their base, and
//! `filters` merges the values of two edits.

use crdt::Album;
use crdt::FactId;
use crdt::fact::Image;
use crdt::id::{BlobHash, PublicKey};
use crdt::note::{Choice, ChoiceHistory};
use filters::Recipe;
use filters::vocabulary::EditValues;

use commands_core::outsiders::cuts::{Edits, Lineage};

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

/// The merges that this device has to write. Each device that has written a rival does so, since the others may be switched off.
pub fn due_merges(album: &Album, device: &PublicKey) -> Vec<DueMerge> {
    let photos = album.photos_with_rival_of(device);
    let edits = Edits::of(album);

    let histories = album.choice_histories(&photos).into_iter();
    histories.filter_map(|(photo, history)| merge_of(&edits, photo, &history)).collect()
}

/// `None` if the rivals stay as they are. A new edit replaces all of them, so either all merge or none does.
fn merge_of(edits: &Edits<'_>, photo: BlobHash, history: &ChoiceHistory<'_>) -> Option<DueMerge> {
    let rivals = history.rivals();

    // Whoever picks an existing picture, or the original, wants exactly that one.
    if !rivals.iter().all(|rival| rival.is_edit) {
        return None;
    }
    if history.has_undone_merge(&rivals) {
        return None;
    }

    // Two releases may make different files of the same values, and would then answer each other forever.
    let values: Vec<EditValues> = rivals.iter().map(values_of).collect::<Option<_>>()?;
    if values.windows(2).all(|pair| pair[0] == pair[1]) {
        return None;
    }

    let recipe = Folding { history, bases_left: BASES_MAX }.merged(&rivals)?.recipe()?;
    let rival_pictures: Vec<Image> = rivals.iter().filter_map(|rival| rival.picture.clone()).collect();

    let lineage = Lineage { original: photo, steps: Vec::new() }.followed_by(&recipe.to_string());
    if rival_pictures.iter().any(|rival| edits.shows_more(Some(&lineage), rival.hash)) {
        return None;
    }

    let rival_ids = rivals.iter().map(|rival| rival.id).collect();
    Some(DueMerge { photo, rival_ids, rival_pictures, recipe })
}

/// `None` if the picture is more than a set of values.
fn values_of(choice: &Choice) -> Option<EditValues> {
    match &choice.picture {
        Some(picture) => EditValues::of(&picture.version.as_ref()?.recipe),
        None => Some(EditValues::default()),
    }
}

/// Merges any number of rivals, by folding in one after the other.
struct Folding<'a> {
    history: &'a ChoiceHistory<'a>,
    bases_left: usize,
}

impl Folding<'_> {
    /// `None` if they clash.
    fn merged(&mut self, rivals: &[Choice]) -> Option<EditValues> {
        let mut merged = values_of(rivals.first()?)?;

        for (position, rival) in rivals.iter().enumerate().skip(1) {
            let values = values_of(rival)?;
            if values != merged {
                let base = self.base(&rivals[..position], rival)?;
                merged = EditValues::merge(&base, &merged, &values)?;
            }
        }
        Some(merged)
    }

    /// The edit from which both sides began. If they had seen a conflict, that is its merge, or else the edit that had won.
    fn base(&mut self, folded: &[Choice], next: &Choice) -> Option<EditValues> {
        self.bases_left = self.bases_left.checked_sub(1)?;

        let rivals = self.history.base(folded, next);
        let Some(winner) = rivals.first() else { return Some(EditValues::default()) };

        if !rivals.iter().all(|rival| rival.is_edit) {
            return values_of(winner);
        }
        match self.merged(&rivals) {
            Some(merged) => Some(merged),
            // The search was cut short, so it is not known whether they clash.
            None if self.bases_left == 0 => None,
            None => values_of(winner),
        }
    }
}
