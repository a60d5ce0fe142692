//! Adding a known image again replaces its entry or writes a second one, and an undo reverses that. Entries are removed on the way,
//! but the image never leaves, so the story must not call that a removal.

use crdt::id::HeaderHash;
use crdt::undo::Removals;

use super::StoryEvent;
use commands_core::prelude::*;

/// Leaves out the removals of replaced entries. An undo after which the image stayed gets the kind `unadded`, and its redo `added`.
pub(super) fn retell(album: &Album, file: &BlobHash, events: &mut Vec<StoryEvent>) {
    if events.iter().filter(|event| is_add(event)).count() < 2 {
        return;
    }

    let removals = Removals::of(album);
    let kinds = kinds_of_undos(album);

    // Two undos that are made apart can each count on the other's entry. Then one of them has removed the image after all.
    let last_removal = removals.last_of(file).filter(|_| album.images_of_blob(file).is_empty());
    let keeps_image = |op: &HeaderHash| Some(*op) != last_removal && removals.keeps_image(op, file);

    for mut event in std::mem::take(events) {
        let is_removal = event.kind == "removed";

        if (is_removal || is_add(&event))
            && let Some(op) = HeaderHash::from_hex(&event.header).filter(keeps_image)
        {
            // Only an event that writes an entry has a size.
            let is_replacement = |add: &StoryEvent| add.header == event.header && add.size.is_some();
            if is_removal && events.last().is_some_and(is_replacement) {
                continue;
            }

            if let Some(&kind) = kinds.get(&op) {
                event.kind = if is_removal { "unadded" } else { kind }.into();
            }
        }
        events.push(event);
    }
}

/// For each undo the kind that it has if it goes back to a repeated add. Undos and redos take turns.
fn kinds_of_undos(album: &Album) -> BTreeMap<HeaderHash, &'static str> {
    let newest_first: Vec<_> =
        album.history().filter_map(|command| Some((command.id, command.undoes?))).collect();

    let mut kinds: BTreeMap<HeaderHash, &'static str> = BTreeMap::new();
    for (undo, undone) in newest_first.into_iter().rev() {
        let is_redo = kinds.get(&undone) == Some(&"unadded");
        kinds.insert(undo, if is_redo { "added" } else { "unadded" });
    }
    kinds
}

fn is_add(event: &StoryEvent) -> bool {
    matches!(&*event.kind, "added" | "restored")
}
