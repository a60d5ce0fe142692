//! What a copy would let the other album see although an edit leaves it out, in the album that it comes from or in any other album
//! of the user.

use node::stacks::{self, Reach};

use super::transfer::Transfer;
use crate::images::remove_image::uncovered_by_removal;
use commands_core::common::transfers::has_other_members;
use commands_core::entrances::AlbumAudience;
use commands_core::outsiders::cuts::Edits;
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::prelude::*;

impl Transfer {
    pub(super) fn uncovered(&self, node: &Snapshot) -> Result<Vec<UncoveredPhoto>> {
        let from = node.album(self.album.as_deref())?;
        let to = node.album(Some(&self.to))?;
        let views = self.which.find_stacked(node, from, Reach::Beneath)?;
        let copied: BTreeSet<BlobHash> = views.iter().map(|view| view.image.hash).collect();
        let stacks = stacks::current(node, from);
        let edits = Edits::of(from);

        // The other album shows a photo that comes without its edit, and a file that comes without its photo, as they are.
        let is_shown_itself = |file: &BlobHash| match stacks.top_above(file) {
            Some(photo) => !copied.contains(&photo),
            None => stacks.shown(from, file).is_none_or(|edit| !copied.contains(&edit.image.hash)),
        };
        let loses_its_edit = |file: &&BlobHash| {
            is_shown_itself(file) && (stacks.is_beneath(file) || stacks.shown(from, file).is_some())
        };
        let without_edit = copied.iter().filter(loses_its_edit);
        let mut uncovered: Vec<_> =
            without_edit.filter_map(|file| edits.uncovered_by_file(&stacks, *file)).collect();

        let is_shown_edit = |file: &BlobHash| {
            let edit = stacks.top_above(file).and_then(|photo| stacks.shown(from, &photo));
            edit.is_some_and(|edit| edit.image.hash == *file)
        };

        // Members can open the originals beneath the pictures too.
        let are_all_seen = has_other_members(node, to);
        let is_seen = |file: &BlobHash| are_all_seen || is_shown_itself(file) || is_shown_edit(file);

        // A box holds in a private album too, and whoever shares that is asked then. But a copy replaces a choice that the album
        // has made earlier, which would lift the box.
        let is_private = AlbumAudience::of(node, to).is_empty();
        let is_at_stake = |file: &BlobHash| !is_private || to.noted(file, crdt::note::Field::Top).is_some();

        let hidden = HiddenParts::in_any_album(node, from);
        for file in copied.iter().filter(|file| !to.has_file(file) && is_seen(file) && is_at_stake(file)) {
            uncovered.extend(hidden.shown_by_file(*file));
        }

        // A box goes before a crop. Otherwise the sort is stable, so what the photo's own album says of it stays.
        uncovered.sort_by(|one, other| one.photo.cmp(&other.photo).then(other.hides.cmp(&one.hides)));
        uncovered.dedup_by(|later, first| later.photo == first.photo);
        for photo in &mut uncovered {
            photo.shown_in = photo.shown_in.map(|(_, file)| (to.id(), file));
        }

        if self.is_move {
            uncovered.extend(uncovered_by_removal(node, from, &self.which)?);
        }
        Ok(uncovered)
    }
}
