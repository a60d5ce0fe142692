//! Asks the user about what the gate may neither let in nor keep out by itself.

use crdt::story::GoneView;

use super::{AlbumChoice, Way};
use crate::arrivals::Arrival;
use crate::command::asking::require_yes_to;
use crate::common::heirs;
use crate::entrances::{Feed, upload_audience_text};
use crate::prelude::*;
use crate::reveals::Doubt;
use node::photos::library;

/// Most doubts that a question names.
pub(super) const NAMED_MAX: usize = 5;

/// Fails with a question, unless the running request carries a yes to just these doubts about this album.
pub(super) async fn require_yes(node: &Handle, id: AlbumId, doubts: Vec<Doubt>) -> Result<()> {
    if doubts.is_empty() {
        return Ok(());
    }

    let describe_album = move |node: &mut Node| {
        let album = album_here(node, id)?;
        let viewers = upload_audience_text(Feed::ByHand, node, album);
        Ok::<_, Failure>((shorten(album.name(), IMAGE_NAME_COLUMNS), viewers))
    };
    let (album, viewers) = node.with(describe_album).await??;

    let mut text = lines_of(&doubts, &album);
    text += &format!("{album} is seen by {}\n", viewers.as_deref().unwrap_or("whoever has a link to it"));

    require_yes_to(&(id, &doubts), text, "Share it?", &doubts)
}

pub(super) fn lines_of(doubts: &[Doubt], target: &str) -> String {
    let mut lines: String = doubts.iter().take(NAMED_MAX).map(|doubt| line_of(doubt, target)).collect();
    if doubts.len() > NAMED_MAX {
        lines += &format!("the same goes for {} more\n", doubts.len() - NAMED_MAX);
    }
    lines
}

fn line_of(doubt: &Doubt, target: &str) -> String {
    let cut = |name: &str| shorten(name, IMAGE_NAME_COLUMNS);
    match doubt {
        Doubt::Library { folder } => {
            let folder = shorten(folder, REASON_COLUMNS);
            format!("{target} would also get the photos that are hidden or deleted in the library {folder}\n")
        }
        Doubt::Covered { photo, album } => {
            format!("{target} would show the part of {} that the album {} hides\n", cut(photo), cut(album))
        }
        Doubt::Place { photo } => {
            format!("{target} would get {} as it is, which may tell where it was taken\n", cut(photo))
        }
        Doubt::StillElsewhere { photo, album } => {
            format!("{} is still in {}, and would return to {target}\n", cut(photo), cut(album))
        }
        Doubt::RemovedHeir { user, .. } => {
            format!("{} was removed from the album that {target} continues, and would get this\n", cut(user))
        }
        Doubt::RemovedApart { photo, album } => format!(
            "{} would return to {target}, although another command has removed it from {}\n",
            cut(photo),
            cut(album)
        ),
    }
}

/// Names an heir who would get the photos although they were removed from the old album. Fails where nobody can be asked.
pub(super) fn about_heir(node: &Snapshot, id: AlbumId, way: &Way) -> Result<Option<Doubt>> {
    let album = album_here(node, id)?;
    let removed =
        heirs::unconfirmed(node, album).into_iter().find(|(heir, old)| heirs::was_removed(node, old, heir));
    let Some((heir, _)) = removed else { return Ok(None) };
    let user = node.name_of(&heir);

    match way {
        Way::Files { .. } | Way::Copy { .. } | Way::Unchanged(_) => {
            Ok(Some(Doubt::RemovedHeir { user, album: album.name().to_owned() }))
        }
        // Nobody is there who could be asked.
        Way::Feed(..) => {
            let message =
                format!("new files wait, since {user} was removed from the old album and would get them");
            Err(Failure::new(Code::Busy, message, "\0/status tells how to go back, or to stay"))
        }
        Way::Upload => {
            let message = format!("{user} was removed from the old album, and would get these files");
            Err(Failure::new(Code::Denied, message, "\0/status tells how to go back, or to stay"))
        }
        // An outsider learns nothing about the members.
        Way::Outsider => Err(Failure::new(Code::Busy, "the album takes no files now", "try again later")),
        Way::Within => Ok(None),
    }
}

/// Names the photos for which the user may have meant another album. Which removal they made last cannot be known, since clocks err,
/// and removals arrive late and in any order.
pub(super) fn about_album(
    node: &Snapshot,
    id: AlbumId,
    choice: AlbumChoice,
    arrivals: &[Arrival],
) -> Result<Vec<Doubt>> {
    // A copy without its place is another file, but it has kept its name.
    let originals = arrivals.iter().map(|arrival| &arrival.image).filter(|image| image.version.is_none());
    let names: BTreeSet<&String> = originals.clone().map(|image| &image.name).collect();
    let files: BTreeSet<BlobHash> = arrivals.iter().map(|arrival| arrival.image.hash).collect();
    let removed_from = |album: &Album| {
        let mut removed = album.gone();
        removed.retain(|view| files.contains(&view.image.hash) || names.contains(&view.image.name));
        removed
    };

    // The commands by which several albums have lost a photo at one go are one change.
    let change_of = |album: &Album, view: &GoneView| {
        let command = album.command_of(&view.removal).unwrap_or(view.removal);
        Some((view.image.name.clone(), node.change_of(album.id(), command)?.hex()))
    };
    let target = album_here(node, id)?;
    let own_changes: BTreeSet<_> =
        removed_from(target).iter().filter_map(|view| change_of(target, view)).collect();

    let mut doubts = BTreeMap::new();
    for album in library(node).filter(|album| album.id() != id) {
        let album_name = || album.name().to_owned();

        for image in
            originals.clone().filter(|image| choice == AlbumChoice::Guessed && album.has_file(&image.hash))
        {
            doubts.insert(
                image.name.clone(),
                Doubt::StillElsewhere { photo: image.name.clone(), album: album_name() },
            );
        }
        for view in removed_from(album).into_iter().filter(|view| !album.has_file(&view.image.hash)) {
            if change_of(album, &view).is_none_or(|change| !own_changes.contains(&change)) {
                let photo = view.image.name;
                doubts.insert(photo.clone(), Doubt::RemovedApart { photo, album: album_name() });
            }
        }
    }
    Ok(doubts.into_values().collect())
}
