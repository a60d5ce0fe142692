//! Adding a known image again replaces its entry or writes a second one, and an undo reverses that. Entries are removed on the way,
//! but the image never leaves, so the story must not call that a removal.

use super::{Dot, StoryEvent};
use crate::prelude::*;

/// An entry of the image: the op that added it, and its dot.
type EntryId = (String, (String, u64));

/// Leaves out the removals of replaced entries, and gives the kind `unadded` to undos after which the image stayed.
pub(super) fn retell(album: &Album, events: &mut Vec<StoryEvent>) {
    if events.iter().filter_map(added_entry).count() < 2 {
        return;
    }

    let undos = album.history().filter(|command| command.undoes.is_some());
    let undos: BTreeSet<String> = undos.map(|command| command.id.hex()).collect();
    let names: BTreeMap<EntryId, String> = events.iter().filter_map(added_entry).collect();

    // The entries that show at this point of the story, by their names.
    let mut shown: BTreeMap<String, BTreeSet<EntryId>> = BTreeMap::new();

    for mut event in std::mem::take(events) {
        if event.held.is_some() {
            events.push(event);
            continue;
        }

        if let Some((entry, name)) = added_entry(&event) {
            shown.entry(name).or_default().insert(entry);
        } else if event.kind == "purged" && event.live == Some(true) {
            shown.clear();
        } else if event.kind == "removed" && take_out(&mut shown, &names, &event) {
            let is_undo = undos.contains(&event.header);
            let is_replacement =
                |add: &&mut StoryEvent| add.header == event.header && added_entry(add).is_some();

            if let Some(add) = events.last_mut().filter(is_replacement) {
                if is_undo {
                    add.kind = "unadded".into();
                }
                continue;
            }
            if is_undo {
                event.kind = "unadded".into();
            }
        }
        events.push(event);
    }

    // A carried entry can be hidden without a removal. If the image is gone, the last undo may so have removed it after all.
    let is_here = events.iter().any(|event| event.size.is_some() && event.live == Some(true));
    let is_ending = |event: &&mut StoryEvent| {
        event.held.is_none() && matches!(&*event.kind, "removed" | "unadded" | "purged")
    };
    if let Some(last) = events.iter_mut().rfind(is_ending)
        && !is_here
        && last.dot.is_none()
    {
        last.kind = "removed".into();
    }
}

/// Takes the entries of a removal out of `shown`. Returns whether each has left a twin behind that the remover knew.
fn take_out(
    shown: &mut BTreeMap<String, BTreeSet<EntryId>>,
    names: &BTreeMap<EntryId, String>,
    removal: &StoryEvent,
) -> bool {
    let missed: BTreeSet<EntryId> = removal.missed.iter().map(entry_of).collect();

    // The op that carries an entry into a successor's trash stands for a real removal.
    let mut has_twins = removal.saw.iter().all(|add| add.header != removal.header);

    for entry in removal.saw.iter().map(entry_of) {
        let twins = names.get(&entry).and_then(|name| shown.get_mut(name));
        has_twins &= twins.is_some_and(|twins| {
            twins.remove(&entry);
            !twins.is_subset(&missed)
        });
    }
    has_twins
}

fn entry_of(dot: &Dot) -> EntryId {
    (dot.header.clone(), dot.dot.clone())
}

/// The entry that an event has added or brought back, with its name.
fn added_entry(event: &StoryEvent) -> Option<(EntryId, String)> {
    if !matches!(&*event.kind, "added" | "restored") {
        return None;
    }
    Some(((event.header.clone(), event.dot.clone()?), event.name.clone()?))
}
