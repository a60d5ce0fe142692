//! Tells the user of a single command or a script that a change of theirs has lost a conflict in the closing sync. A node that keeps
//! running reports that as news (`node::overruled`), but this one ends before it would.

use crdt::history;

use commands_core::changes::overruled::OverruledWork;
use commands_core::prelude::*;

/// Most commands that are named for one album.
const NAMED_MAX: usize = 3;

/// Lines about the changes that were made since the node started, and do not show. `stored_op_counts` has the size of each album at
/// that start.
pub fn lines(node: &Snapshot, stored_op_counts: &[(AlbumId, u64)]) -> String {
    let mut statements = String::new();
    let mut offers = String::new();

    for album in node.engine.albums() {
        let stored = stored_op_counts.iter().find(|(id, _)| *id == album.id());
        if !album.may_collide_after(stored.map_or(0, |(_, count)| *count)) {
            continue;
        }

        let lost = lost_since_start(node, album);
        let album_name = shorten(album.name(), IMAGE_NAME_COLUMNS);
        for work in lost.iter().take(NAMED_MAX) {
            statements.push_str(&format!("your change in {album_name} does not show ({})\n", work.mark()));
        }

        if !lost.is_empty() {
            let is_name_enough = node.album_id(Some(album.name())).is_ok_and(|id| id == album.id());
            let label = if is_name_enough { quote_if_needed(album.name()) } else { album.id().hex() };
            let offer = match &lost[..] {
                [OverruledWork { name: Some(name), count: 1, .. }] => {
                    format!("\0/info --album={label} {}", as_argument(name))
                }
                _ => format!("\0/conflicts --album={label}"),
            };
            offers.push_str(&format!("see {offer}\n"));
        }
    }
    statements + &offers
}

/// The first overruled change of each such command.
fn lost_since_start(node: &Snapshot, album: &Album) -> Vec<OverruledWork> {
    let started_ms = node::run::started_ms(node.now());

    // The history has the newest command first. Removals and undos carry no time.
    let own_commands = album.history().filter(|command| Some(command.device) == node.device());
    let new_commands: Vec<history::Command> =
        own_commands.take_while(|command| command.at.is_none_or(|at| at >= started_ms)).collect();

    OverruledWork::lost_by_command(node, album, album.overruled_in(&new_commands))
}
