//! Calls purges back, for `restore`, `undo` and `purges --call-back`. That removes their facts, which their author and curators may
//! do. It is refused once the delay has passed here, as the files are then gone.

use crdt::purge::Purge;
use crdt::story::GoneView;
use crdt::{Found, Revision};
use node::images::view::ambiguous_name_failure;
use node::run::LastCheck;

use crate::purge::restore::Returning;
use commands_core::changes::purged::{purged_images, purged_named};
use commands_core::common::recoverable::Recoverable;
use commands_core::prelude::*;
use commands_core::selection::image_choice::{ImageChoice, removed_image_named};

/// The purges of the images that `restore` is given by name; `None` if none of them is purged. Patterns never mean purged images.
pub(crate) fn named_purges(
    album: &Album,
    trash: &[GoneView],
    which: &ImageChoice,
) -> Result<Option<Vec<Purge>>> {
    let purged = purged_images(album);
    let mut files = BTreeMap::new();
    let mut other_names = Vec::new();
    for typed in &which.names {
        match &purged_named(&purged, typed)[..] {
            _ if !matches!(removed_image_named(trash, typed), Found::None) => other_names.push(typed),
            [] => other_names.push(typed),
            [(file, name)] => drop(files.insert(*file, name.clone())),
            several => {
                let digits = several.iter().map(|(file, _)| human::short_id(&file.hex()));
                return Err(ambiguous_name_failure(typed, digits.collect()));
            }
        }
    }
    let Some(name) = files.values().next() else { return Ok(None) };
    if !other_names.is_empty() || which.select.narrows() {
        let hint = format!("cancel its purge separately: \0/restore {}", as_argument(name));
        return Err(Failure::new(Code::Usage, format!("{name} is purged, and not in the trash"), hint));
    }
    let (purges, others): (Vec<Purge>, Vec<Purge>) =
        album.purges().into_iter().partition(|purge| files.contains_key(&purge.file));
    // A version comes back only with its source.
    let still_purged: BTreeSet<BlobHash> = album.purged_by(&others).iter().map(|it| it.image.hash).collect();
    if let Some((_, name)) = files.iter().find(|(file, _)| still_purged.contains(file)) {
        let message = format!("{name} was purged with the image that it was made of");
        return Err(Failure::new(Code::NotFound, message, "restore that image; \0/purges lists it"));
    }
    Ok(Some(purges))
}

/// The files of the images that come back, and what calls these purges back.
pub(crate) fn plan(node: &Snapshot, album: &Album, purges: &[Purge]) -> Result<(Returning, AlbumId, Wish)> {
    require_right_and_time(node, album, purges)?;
    let files = album.purged_by(purges).iter().map(|entry| entry.image.hash).collect();
    let nothing = || Failure::new(Code::NotFound, "no purge is named", "\0/purges lists them");
    let revision = album.call_back(purges).ok_or_else(nothing)?;
    Ok((Returning::Purged(files, still_in_time(album, &revision)), album.id(), Wish::Revision(revision)))
}

/// Refuses a revision if the delay of a purge that it calls back has ended since it was planned.
pub(crate) fn still_in_time(album: &Album, revision: &Revision) -> LastCheck {
    let (id, removes, mut purges) = (album.id(), BTreeSet::from_iter(&revision.removes), album.purges());
    purges.retain(|purge| removes.contains(&purge.id));
    Box::new(move |node, _| require_right_and_time(node, album_here(node, id)?, &purges))
}

/// Errors: `not_found` if a delay has passed; `denied`.
pub(crate) fn require_right_and_time(node: &Snapshot, album: &Album, purges: &[Purge]) -> Result<()> {
    let what = |purge: &Purge| {
        let name = album.names_of(&[purge.file].into()).into_values().next().unwrap_or_default();
        format!("{} purged {name}", node.name_of(&purge.user))
    };
    if let Some(purge) = purges.iter().find(|it| node::purge::time_left(node, &it.id.header).is_zero()) {
        let message = format!("{}, and the time to call that back is over", what(purge));
        return Err(Failure::new(Code::NotFound, message, Recoverable::hint_for_purged(node, &purge.file)));
    }
    let is_allowed = |purge: &Purge| {
        node.user().is_some_and(|me| me == purge.user || node.my_role(album) >= Role::Curator)
    };
    let Some(purge) = purges.iter().find(|purge| !is_allowed(purge)) else { return Ok(()) };
    let message = format!("{}: only they and curators can call that back", what(purge));
    Err(Failure::new(Code::Denied, message, rights::whom_to_ask(node, album, &[purge.user])))
}
