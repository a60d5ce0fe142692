//! Does what `crdt::succession::Following` says. Each function looks at what is there, so it can be repeated after a crash.

use std::collections::BTreeMap;

use crdt::Album;
use crdt::id::AlbumId;
use crdt::succession::{Following, Statement, Step};
use engine::{EditError, Policy, Shelf};
use messages::{Failure, News};

use super::{newcomers, shelve};
use crate::albums::{self, Quit};
use crate::common::has_quit;
use crate::run::{Durable, Handle, Node, Snapshot, clock_ms};

/// Most successors of one album that are fetched unasked and then not followed. An heir could announce new ones without end.
const OFFERED_MAX: usize = 4;

/// The user's choices. An album that was quit takes those in its archives along.
fn following(node: &Snapshot) -> Option<Following<'_>> {
    let is_kept = |id: AlbumId| !has_quit(node, &id) && !has_quit(node, &node.followed(id));
    let albums = node.engine.all_albums().filter(|album| is_kept(album.id()));

    Some(Following::of(albums, node.user()?))
}

/// False if a choice against this album has arrived from the user's other computer, even before [`switch_albums`] has acted on it.
pub fn is_still_chosen(node: &Snapshot, album: AlbumId) -> bool {
    let Some(following) = following(node) else { return false };
    following.followed().get(&album).is_none_or(|chosen| *chosen == album)
}

/// Writes a statement, unless it is empty.
pub fn write(node: &mut Node, album: AlbumId, statement: &Statement) -> Result<Option<Durable>, EditError> {
    if statement.is_empty() {
        return Ok(None);
    }
    let written = node.write_statement(album, statement)?;
    Ok(Some(node.durable(written.token)))
}

/// Records that the user has said yes to using `to` instead of `from`. [`switch_albums`] then acts on it.
pub fn choose(node: &mut Node, from: AlbumId, to: AlbumId) -> Result<Option<Durable>, EditError> {
    let statement = following(node).ok_or(EditError::NoUser)?.choose(from, to, clock_ms());
    write(node, to, &statement)
}

/// Makes a successor that has only its genesis, and is hidden.
pub fn begin_successor(node: &mut Node, from: AlbumId) -> Result<(AlbumId, Durable), EditError> {
    let (album, token) = node.engine.create_successor(from, clock_ms())?;

    // The shelf is queued for the disk before the genesis, so no crash leaves an empty album in the list.
    shelve(node, &[(album, Some(Shelf::Offered { from }))]);
    let durable = node.durable(token);
    node.carry_out();

    crate::keep_album(node, album);
    node.access_changed();
    Ok((album, durable))
}

/// Begins to fetch the ops of an album that may replace `from`. It stays hidden, and none of its files are fetched.
pub fn fetch(node: &mut Node, from: AlbumId, album: AlbumId) -> Result<(), Failure> {
    if node.entered_albums.contains(&album) {
        return Ok(());
    }
    keep_hidden(node, from, album)?;
    node.carry_out();
    node.access_changed();
    Ok(())
}

/// The caller renews the access afterwards. That passes over all albums, so it is done once for many.
fn keep_hidden(node: &mut Node, from: AlbumId, album: AlbumId) -> Result<(), Failure> {
    crate::swarm::require_room_for_album(node, Some(album))?;

    if node.engine.shelf(&album).is_none() {
        shelve(node, &[(album, Some(Shelf::Offered { from }))]);
    }
    crate::keep_album(node, album);
    Ok(())
}

/// Fetches and writes what is due. A step that is refused is tried again after the next change.
pub fn take_steps(node: &mut Node) -> Vec<Durable> {
    let Some(following) = following(node).filter(|_| node.signed_in && !node.is_revoked()) else {
        return Vec::new();
    };
    let albums = node.engine.albums().filter(|album| takes_part(node, album) && !has_quit(node, &album.id()));
    let steps_in = |album: &Album| node.engine.succession_steps(&following, album, clock_ms());
    let mut steps: Vec<Step> = albums.flat_map(steps_in).collect();
    drop(following);
    steps.extend(node.engine.all_albums().filter_map(|album| newcomers::due_step(node, album)));

    let mut writes = Vec::new();
    let mut has_new_albums = false;
    for step in steps {
        match step {
            Step::Fetch { from, album } if may_fetch_unasked(node, from, album) => {
                match keep_hidden(node, from, album) {
                    Ok(()) => has_new_albums = true,
                    Err(failure) => tracing::info!("a successor is not fetched: {}", failure.message),
                }
            }
            Step::Write { album, statement } => match write(node, album, &statement) {
                Ok(durable) => writes.extend(durable),
                Err(error) => tracing::info!(%error, "a step of a succession is not written"),
            },
            _ => {}
        }
    }

    if has_new_albums {
        node.carry_out();
        node.access_changed();
    }
    writes
}

/// Whether an album continues another, or may be continued by what this computer has heard.
pub fn takes_part(node: &Snapshot, album: &Album) -> bool {
    album.knows_succession() || !node.engine.proved_successors(album.id()).is_empty()
}

fn may_fetch_unasked(node: &Snapshot, from: AlbumId, album: AlbumId) -> bool {
    let offered = node.engine.shelves().filter(|(_, shelf)| *shelf == Shelf::Offered { from });
    offered.count() < OFFERED_MAX && !has_quit(node, &album) && !node.entered_albums.contains(&album)
}

/// The shelves that are not as the user's choices say. One about which no choice is here stays.
fn due_shelves(node: &Snapshot) -> Vec<(AlbumId, Option<Shelf>)> {
    let chosen = following(node).map(|following| following.followed()).unwrap_or_default();
    let chosen_for = |album: AlbumId| chosen.get(&album).copied().unwrap_or(album);

    let mut shelves = BTreeMap::new();
    for (album, shelf) in node.engine.shelves() {
        let in_use = chosen_for(shelf.in_use());
        let shelf = match shelf {
            Shelf::Archive { .. } => Shelf::Archive { followed: in_use },
            _ => Shelf::Offered { from: in_use },
        };
        shelves.insert(album, Some(shelf));
    }
    for (&album, &followed) in &chosen {
        shelves.insert(album, (album != followed).then_some(Shelf::Archive { followed }));
    }

    shelves.into_iter().filter(|(album, shelf)| node.engine.shelf(album) != *shelf).collect()
}

/// Shows the albums that the user follows, and hides those that they have left.
pub async fn switch_albums(handle: &Handle) -> Result<(), Failure> {
    let plan = |node: &mut Node| {
        let changes = due_shelves(node);
        let is_in_use = |id: &AlbumId| node.engine.shelf(id).is_none() && node.entered_albums.contains(id);
        let left = changes.iter().filter(|(album, _)| is_in_use(album));
        let moves: Vec<_> =
            left.filter_map(|(album, shelf)| Some((*album, shelf.as_ref()?.in_use()))).collect();
        (changes, moves)
    };
    let (changes, moves) = handle.with(plan).await?;
    if changes.is_empty() {
        return Ok(());
    }

    // This comes first, or the successor would fetch the originals that were freed.
    for (from, to) in moves.clone() {
        crate::keep::change_policy(handle, move |policy| copy_choices(policy, from, to)).await?;
    }

    let switch = move |node: &mut Node| {
        shelve(node, &changes);
        let current = node.current_album.map(|album| node.followed(album));
        node.set_current(current);

        moves.into_iter().for_each(|(_, to)| show(node, to));
        node.access_changed();
    };
    handle.with(switch).await
}

fn copy_choices(policy: &mut Policy, from: AlbumId, to: AlbumId) {
    if policy.previews_only.contains(&from) {
        policy.previews_only.insert(to);
    } else {
        policy.previews_only.remove(&to);
    }

    let freed = policy.freed.iter().filter(|(album, _)| *album == from).map(|(_, file)| (to, *file));
    let freed: Vec<_> = freed.collect();
    policy.freed.extend(freed);
}

/// Makes up for what was not done for an album while it was hidden, and tells the user.
fn show(node: &mut Node, id: AlbumId) {
    crate::keep_album(node, id);
    let by_me = true;
    albums::on_changes(node, id, &[], by_me);
    crate::carried::on_changes(node, id);

    let Some(album) = node.engine.album(&id) else { return };
    let (name, op_count) = (album.name().to_owned(), album.received());
    let text = format!("{name} goes on as {}, and this computer has followed", node.name_with_owner(album));

    // What was carried is no news to somebody who comes back to the prompt.
    crate::note_seen(node, id, op_count);
    crate::news::report(node, Some(name), News::Warning { text });
}

/// Quits the archives of the albums that the user has quit. Those go first, since only there can members prove their copies.
pub async fn quit_archives(handle: &Handle) -> Result<Vec<Quit>, Failure> {
    let due = |node: &mut Node| -> Vec<AlbumId> {
        let is_due = |id: &AlbumId| {
            node.entered_albums.contains(id) && albums::has_given_up_files(node, &node.followed(*id))
        };
        let mut archives: Vec<AlbumId> = node.engine.shelves().map(|(id, _)| id).filter(is_due).collect();

        // The oldest goes first, while the later ones still tell which of its photos were purged.
        archives.sort_by_key(|id| node.engine.forerunners(*id).count());
        archives
    };

    let mut quits = Vec::new();
    for archive in handle.with(due).await? {
        quits.push(albums::quit(handle, archive).await?);
    }
    Ok(quits)
}
