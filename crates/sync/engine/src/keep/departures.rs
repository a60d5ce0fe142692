//! Stops counting the copies of a device that has left an album or purged a file. It may switch off before it has told anybody of
//! its deletions, but the op that caused them reaches all members (docs/internals/protocol.md §21, §23).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::fact::{Fact, OWNERS_QUIT_LINE, QUIT_LINE, Role};
use crdt::history::Deed;
use crdt::id::{ActorId, AlbumId, BlobHash, HeaderHash, PublicKey, UserId};
use crdt::op::Op;
use crdt::{Album, ChatLine, Draft};

use crate::Engine;

/// The live quit lines of present members.
#[expect(clippy::disallowed_methods, reason = "what a line means follows from the ops alone")]
pub fn quit_lines(album: &Album) -> impl Iterator<Item = ChatLine> {
    album.chat().filter(|line| match album.role_of(&line.user) {
        Role::None => false,
        // Nobody can quit in the name of another, and a line from the old album is not about this one.
        _ if is_quit_text(&line.text) && album.is_inherited(&line.id) => false,
        Role::Owner => line.text == OWNERS_QUIT_LINE && album.is_deleted(),
        _ => line.text == QUIT_LINE,
    })
}

/// The quit lines that a member with this role may confirm.
#[expect(clippy::disallowed_methods, reason = "the album judges the removal by the role in its copy")]
pub fn quits_to_confirm(album: &Album, own_role: Role) -> Vec<ChatLine> {
    quit_lines(album)
        .filter(|line| own_role >= Role::Curator && album.role_of(&line.user) < own_role)
        .collect()
}

/// Ends the memberships and removes the lines in one op, which tells it from any other removal.
pub fn confirm_quits(album: &Album, lines: &[ChatLine], at: u64) -> Draft {
    // Only each member's newest line is held against the history: one may have written any number.
    let newest: BTreeMap<UserId, &ChatLine> = lines.iter().map(|line| (line.user, line)).collect();
    let quitters = newest.into_values().filter(|line| !is_outdated(album, line)).map(|line| line.user);

    let facts = quitters.map(|user| Fact::Role { user, role: Role::None, at });
    Draft { facts: facts.collect(), removes: lines.iter().map(|line| line.id).collect() }
}

/// Whether the line's author was removed by hand since, and so is a member by a new invitation.
fn is_outdated(album: &Album, line: &ChatLine) -> bool {
    let later_commands = album.history().take_while(|command| command.lamport > line.lamport);
    let mut deeds =
        later_commands.filter(|command| !command.is_held()).flat_map(|it| album.deeds_in_brief(&it));
    deeds.any(|deed| deed == Deed::Limited { user: line.user, role: Role::None })
}

fn is_quit_text(text: &str) -> bool {
    text == QUIT_LINE || text == OWNERS_QUIT_LINE
}

fn devices_by_actor(album: &Album) -> BTreeMap<ActorId, PublicKey> {
    album.actor_views().into_iter().map(|view| (view.actor, view.device)).collect()
}

/// Who has quit an album and is still in its member list. This is kept, as finding it out reads the whole chat.
#[derive(Default, Clone)]
pub(crate) struct Quitters {
    /// No machine of these counts: members fetch nothing from them once the quit is confirmed.
    users: BTreeSet<UserId>,
    /// The owner stays a member, so only the machines that have quit are left out.
    owners_devices: BTreeSet<PublicKey>,
    /// Whether the chat has such a text, so that any op may change who has quit.
    has_lines: bool,
}

impl Quitters {
    pub(crate) fn of(album: &Album) -> Self {
        if !album.chat().any(|line| is_quit_text(&line.text)) {
            return Quitters::default();
        }
        let devices = devices_by_actor(album);
        let (owners, others): (Vec<_>, Vec<_>) =
            quit_lines(album).partition(|line| Some(line.user) == album.owner());
        Quitters {
            users: others.iter().map(|line| line.user).collect(),
            owners_devices: owners.iter().filter_map(|line| devices.get(&line.id.actor).copied()).collect(),
            has_lines: true,
        }
    }

    pub(super) fn includes(&self, user: &UserId, device: &PublicKey) -> bool {
        self.users.contains(user) || self.owners_devices.contains(device)
    }
}

impl Engine {
    /// Reads the ops themselves and not their effect: a quit or a purge that was taken back since has deleted files all the same.
    pub(crate) fn note_departures(&mut self, id: AlbumId, ops: &[Arc<Op>]) {
        let Some(replica) = self.albums.get_mut(&id) else { return };
        let mut quitting: BTreeSet<ActorId> = BTreeSet::new();
        let mut removed: BTreeSet<UserId> = BTreeSet::new();
        let mut purged: BTreeMap<ActorId, BTreeSet<BlobHash>> = BTreeMap::new();
        for (op, fact) in ops.iter().flat_map(|op| op.facts.iter().map(move |it| (op, &it.fact))) {
            match fact {
                Fact::Chat { text, .. } if is_quit_text(text) => _ = quitting.insert(op.header.actor),
                Fact::Purge { image, expired: false, .. } => {
                    purged.entry(op.header.actor).or_default().insert(*image);
                }
                // Nobody hears what they delete until they are let in again.
                Fact::Role { user, role: Role::None, .. }
                    if replica.album.is_valid(&op.hash) == Some(true) =>
                {
                    removed.insert(*user);
                }
                _ => {}
            }
        }
        if replica.quitters.has_lines || !quitting.is_empty() {
            replica.quitters = Quitters::of(&replica.album);
        }
        if quitting.is_empty() && removed.is_empty() && purged.is_empty() {
            return;
        }
        let (album, devices) = (&replica.album, devices_by_actor(&replica.album));
        let removed = self.transfer.receipts.devices_of(&removed);
        for device in quitting.iter().filter_map(|actor| devices.get(actor)).chain(&removed) {
            self.transfer.receipts.note_album(device, id, false);
            self.transfer.ask_stock_again(device, id);
        }
        // A purge takes the versions of its file too.
        let new_ops: BTreeSet<HeaderHash> = ops.iter().map(|op| op.hash).collect();
        for (actor, files) in &mut purged {
            let mut purges = album.purges_in(&new_ops);
            purges.retain(|purge| purge.id.actor == *actor);
            files.extend(album.purged_by(&purges).iter().map(|entry| entry.image.hash));
        }
        for (device, files) in purged.into_iter().filter_map(|(actor, it)| Some((*devices.get(&actor)?, it)))
        {
            self.drop_purged_receipts(id, device, files);
        }
    }

    fn drop_purged_receipts(&mut self, id: AlbumId, device: PublicKey, mut files: BTreeSet<BlobHash>) {
        // The device keeps what it has in another album, as after a move.
        for other in self.albums().filter(|other| other.id() != id) {
            let copies = self.copies_in(other);
            files.retain(|file| {
                !other.names_blob(file) || copies.elsewhere(file).all(|it| it.device != device)
            });
        }
        for file in files {
            self.transfer.forget_copy_in(&device, id, &file);
            for (id, _) in self.albums.iter().filter(|(_, replica)| replica.album.names_blob(&file)) {
                self.transfer.check_copy(&device, *id, file);
            }
        }
    }
}
