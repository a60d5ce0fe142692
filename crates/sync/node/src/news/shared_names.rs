//! Tells a member that a photo of theirs is shown under another name.
//!
//! Of the photos with one file name, the first keeps it and the others get digits. A photo that another member has added while apart
//! may turn out to be the first, and then takes the name away.

use std::collections::BTreeSet;

use crdt::{Album, FactId, ImageView};
use terminal::{human, quote_if_needed};

use crate::run::Snapshot;

/// The sentence for the user, if these facts have changed the name of a photo of theirs by coming or going.
pub fn changed_names_text(node: &Snapshot, album: &Album, changed: &BTreeSet<FactId>) -> Option<String> {
    let mut renamed: Vec<ImageView> =
        changed.iter().filter_map(|id| displaced_by(album, id, changed)).collect();
    renamed.retain(|view| Some(view.added_by) == node.user());
    renamed.sort_by_key(|view| view.id);
    renamed.dedup_by_key(|view| view.id);

    let first = renamed.first()?;
    let (name, shown_name) = (quote_if_needed(&first.image.name), quote_if_needed(&first.name));
    let mut text = if name == shown_name {
        format!("your {name} is shown without digits, because an earlier image of that name was removed")
    } else {
        format!("your {name} is now shown as {shown_name}, because another image has the same name")
    };

    if renamed.len() > 1 {
        let others = human::count(renamed.len() as u64 - 1, "more file", "more files");
        text += &format!("; the shown name has also changed for {others} of yours");
    }
    Some(text)
}

/// The image that has the name of this entry whenever the entry is not in the album.
fn displaced_by(album: &Album, id: &FactId, changed: &BTreeSet<FactId>) -> Option<ImageView> {
    let entry = album.entry_now(id)?;
    let next = album.namesakes(&entry.name).into_iter().find(|view| !changed.contains(&view.id))?;

    (next.image.hash != entry.hash && album.is_before(id, &next.id)).then_some(next)
}
