//! Tells the held commands that wait for an accept from those whose author has written them again.

use std::collections::BTreeSet;

use super::slots::{Rivals, is_about_its_command};
use crate::fact::Fact;
use crate::history::HeldReason;
use crate::id::{HeaderHash, UserId};
use crate::{Album, HeldChange, HeldCommand};

/// The commands on hold that still have something to give, the newest first.
///
/// A member who has merged a backup cannot mark their held ops as settled, as the owner does. Accepting those would double their
/// comments, and bring back the photos that they have removed since.
pub fn open_commands(album: &Album) -> Vec<HeldCommand> {
    let mut commands = album.held();

    let revoked = commands.iter().filter(|command| command.reason == HeldReason::Revoked);
    let members: BTreeSet<UserId> = revoked.map(|command| command.user).collect();

    for user in members.into_iter().filter(|user| Some(*user) != album.owner()) {
        let repeated = repeated_commands(album, user, &commands);
        commands.retain(|command| !repeated.contains(&command.id));
    }
    commands
}

/// Those of a member's held commands that they have written again, or whose work a repeated one has replaced.
fn repeated_commands(album: &Album, user: UserId, held: &[HeldCommand]) -> BTreeSet<HeaderHash> {
    let commands: Vec<&HeldCommand> = held.iter().filter(|command| command.user == user).collect();
    let changes: Vec<Vec<HeldChange>> = commands.iter().map(|command| album.held_changes(command)).collect();
    let rivals = Rivals::of(album, &changes.concat());

    let mut repeated = BTreeSet::new();
    let mut replaced_facts = BTreeSet::new();
    for (command, changes) in commands.iter().zip(&changes) {
        let work = changes.iter().filter(|change| !is_about_its_command(&change.fact));
        let (removals, additions): (Vec<&HeldChange>, Vec<_>) = work.partition(|change| change.is_removal);

        let is_repeated = |change: &&HeldChange| rivals.is_repeated_by(user, change);
        let lacks_photo = |change: &&HeldChange| {
            matches!(&change.fact, Fact::Image(image) if !album.has_file(&image.hash)) && !is_repeated(change)
        };
        let is_written_again = additions.iter().any(is_repeated) && !additions.iter().any(lacks_photo);
        let is_replaced =
            !additions.is_empty() && additions.iter().all(|change| replaced_facts.contains(&change.id));

        if is_written_again || is_replaced {
            repeated.insert(command.id);
            replaced_facts.extend(removals.iter().map(|removal| removal.id));
        }
    }
    repeated
}
