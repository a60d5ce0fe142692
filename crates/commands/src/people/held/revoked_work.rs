//! Repeats the work of the user's revoked computers, for `held accept` and for the merge of a backup.
//!
//! A revocation puts every op of the device on hold that it has not seen, and no accept releases the owner's, or a stolen device
//! could accept its own (docs/internals/protocol.md §3). So this computer writes the same changes again, in three steps:
//!
//! 1. The changes of members come first, so that a removed member gets none of the photos.
//! 2. It adds the photos, and all that was written about them.
//! 3. It removes what that computer has removed, so photos end in the trash, as they did there. The owner also names the held ops
//!    in an accept, which tells all computers that they are settled.
//!
//! `changes::held_slots` leaves out what is there already, so work that was cut short is finished by running it again.

use std::sync::Arc;

use crdt::id::HeaderHash;
use crdt::{FactId, HeldChange, HeldCommand};
use node::shut_out::Subject;

use crate::changes::held_slots::{Rivals, Slot, edited_photo, is_about_its_command, slot_of};
use crate::common::held_work::is_own_revoked;
use crate::people::membership::RoleChange;
use crate::prelude::*;

/// Whether the changes of a command can be written again. A command is repeated whole or not at all.
pub(super) fn is_repeatable(changes: &[HeldChange]) -> bool {
    let mut work = changes.iter().filter(|change| !is_about_its_command(&change.fact)).peekable();
    work.peek().is_some() && work.all(|change| slot_of(&change.fact).is_some())
}

/// Whether a change would let somebody in, give them a higher role, or open another way to the album.
pub(super) fn gives_access(node: &Snapshot, album: &Album, change: &HeldChange) -> bool {
    match change.fact {
        Fact::Grant { user, role, .. } | Fact::Role { user, role, .. } => {
            role > album.role_of(&user) || (role > Role::None && node.is_paused(album.id(), user))
        }
        Fact::Invite(_) | Fact::Vault(_) => !change.is_removal,
        _ => false,
    }
}

/// Whether the user has typed the id of a change of members, and so has seen it. An honest one is a single op. A thief could add
/// another to it after it was listed, and the id would stay the same.
pub(super) fn is_named(command: &HeldCommand, named: &BTreeSet<HeaderHash>) -> bool {
    named.contains(&command.id) && command.op_count() == 1
}

/// The changes that are to be repeated in one album.
pub(crate) struct RevokedWork {
    album: AlbumId,
    /// The oldest comes first.
    changes: Vec<HeldChange>,
    /// The commands of which nothing is missing afterwards.
    settled: Vec<HeldCommand>,
    /// The commands that are left out, wholly or in part, because they were not named by their ids.
    pub(super) only_by_id: Vec<HeaderHash>,
    /// The photos that keep their picture, because somebody else has edited them too. Those commands stay on hold.
    pub(super) edited_meanwhile: BTreeSet<BlobHash>,
    /// The files that the revoked computer has purged. The purge is not repeated, but nor are they shared unasked.
    pub(crate) purged_files: BTreeSet<BlobHash>,
}

/// What has been repeated.
#[derive(Default)]
pub(crate) struct Repeated {
    /// How many photos and versions were added.
    pub(crate) added: u64,
    /// How many were moved to the trash.
    pub(crate) trashed: u64,
    /// The names of the members who were removed, or given a lower role.
    pub(crate) lowered: Vec<String>,
}

impl RevokedWork {
    /// Takes the user's own revoked work from `commands`, of which the newest comes first. `named` has the ids that were typed.
    pub(crate) fn choose(
        node: &Snapshot,
        album: &Album,
        commands: &[HeldCommand],
        named: &BTreeSet<HeaderHash>,
    ) -> Self {
        let own_commands = commands.iter().filter(|command| is_own_revoked(node, command));
        let mut commands: Vec<_> =
            own_commands.map(|command| (command, album.held_changes(command))).collect();

        let mut work = RevokedWork {
            album: album.id(),
            changes: Vec::new(),
            settled: Vec::new(),
            only_by_id: Vec::new(),
            edited_meanwhile: photos_edited_meanwhile(
                node,
                album,
                commands.iter().flat_map(|(_, changes)| changes),
            ),
            purged_files: purged_files(commands.iter().rev().flat_map(|(_, changes)| changes).collect()),
        };
        commands.retain(|(_, changes)| is_repeatable(changes));

        // This goes back in time. Nobody is let in who was removed again later.
        let mut removed_later = BTreeSet::new();
        for (command, mut changes) in commands {
            changes.retain(|change| match change.fact {
                Fact::Grant { user, .. } | Fact::Role { user, .. } => {
                    !removed_later.contains(&user) && Some(user) != album.owner()
                }
                _ => !is_about_its_command(&change.fact),
            });
            if changes.iter().any(|change| gives_access(node, album, change)) && !is_named(command, named) {
                work.only_by_id.push(command.id);
                continue;
            }

            removed_later.extend(changes.iter().filter_map(|change| match change.fact {
                Fact::Role { user, role: Role::None, .. } => Some(user),
                _ => None,
            }));

            let adds_purged = |change: &HeldChange| match &change.fact {
                Fact::Image(image) => {
                    !change.is_removal
                        && work.purged_files.contains(&image.hash)
                        && !album.has_file(&image.hash)
                }
                _ => false,
            };
            let change_count = changes.len();
            if changes.iter().any(adds_purged) && !named.contains(&command.id) {
                changes.retain(|change| !adds_purged(change));
                work.only_by_id.push(command.id);
            }

            changes
                .retain(|change| edited_photo(change).is_none_or(|it| !work.edited_meanwhile.contains(&it)));
            if changes.len() == change_count {
                work.settled.push(command.clone());
            }
            work.changes.extend(changes.into_iter().rev());
        }

        work.changes.reverse();
        work
    }

    pub(super) fn is_empty(&self) -> bool {
        self.changes.is_empty() && self.settled.is_empty()
    }

    pub(crate) async fn repeat(self, node: &Handle) -> Result<Repeated> {
        if self.is_empty() {
            return Ok(Repeated::default());
        }
        let id = self.album;
        let work = Arc::new(self);

        let own_work = Arc::clone(&work);
        let mut lowered = Vec::new();
        for fact in node.read_snapshot(move |node| own_work.changes_of_members(node)).await?? {
            lowered.extend(Box::pin(repeat_role(node, id, fact)).await?);
        }

        let own_work = Arc::clone(&work);
        let plan_additions = move |node: &Snapshot| {
            let facts = own_work.additions(node)?;
            let added = facts.iter().filter(|fact| matches!(fact, Fact::Image(_))).count() as u64;
            Ok((added, id, Wish::draft(facts, Vec::new())))
        };
        let (added, edit) = plan_edit(node, Origin::Person, plan_additions).await?;
        edit.write(node).await?;

        let plan_removals = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            let removes = work.removals(node)?;
            let trashed =
                removes.iter().filter(|id| matches!(album.read_fact(id), Some(Fact::Image(_)))).count()
                    as u64;

            // Only the owner can do that. For other members, `open_commands` tells what they have repeated.
            let is_owner = node.my_role(album) == Role::Owner;
            let accepts = if is_owner { album.accepts(&work.settled, clock_ms()) } else { Vec::new() };
            Ok((trashed, id, Wish::draft(accepts, removes)))
        };
        let (trashed, edit) = plan_edit(node, Origin::Person, plan_removals).await?;
        edit.write(node).await?;

        Ok(Repeated { added, trashed, lowered })
    }

    fn changes_of_members(&self, node: &Snapshot) -> Result<Vec<Fact>> {
        let album = album_here(node, self.album)?;
        let rivals = Rivals::of(album, node.user(), &self.changes);

        // What gives access was named just now, and so is the user's latest word.
        let changes = self.changes.iter().filter(|change| change.fact.is_member());
        let due = changes.filter(|change| gives_access(node, album, change) || !rivals.is_outdated(change));
        Ok(due.map(|change| change.fact.clone()).collect())
    }

    /// The added facts that none of the changes removes again, and then those that one does.
    fn kept_and_removed(&self) -> (Vec<&HeldChange>, Vec<&HeldChange>) {
        let (removals, additions): (Vec<_>, Vec<_>) =
            self.changes.iter().partition(|change| change.is_removal);
        let removed: BTreeSet<FactId> = removals.iter().map(|removal| removal.id).collect();

        additions.into_iter().partition(|change| !removed.contains(&change.id))
    }

    fn additions(&self, node: &Snapshot) -> Result<Vec<Fact>> {
        let rivals = Rivals::of(album_here(node, self.album)?, node.user(), &self.changes);
        let (kept, removed) = self.kept_and_removed();

        // A removed photo is added too, or it could not be restored from the trash.
        let mut files = BTreeSet::new();
        let mut photos: Vec<&HeldChange> = kept.iter().chain(&removed).copied().collect();
        photos.retain(|change| {
            matches!(&change.fact, Fact::Image(image) if !rivals.is_outdated(change) && files.insert(image.hash))
        });

        let is_due = |change: &&HeldChange| {
            !matches!(change.fact, Fact::Image(_)) && !change.fact.is_member() && !rivals.is_outdated(change)
        };
        let changes = photos.into_iter().chain(kept.into_iter().filter(is_due));
        Ok(changes.map(|change| change.fact.clone()).collect())
    }

    fn removals(&self, node: &Snapshot) -> Result<Vec<FactId>> {
        let rivals = Rivals::of(album_here(node, self.album)?, node.user(), &self.changes);

        // A photo that was removed and then restored stays as it is.
        let (kept, _) = self.kept_and_removed();
        let kept_slots: BTreeSet<Slot> =
            kept.iter().filter_map(|change| Some(slot_of(&change.fact)?.0)).collect();
        let is_final = |change: &&HeldChange| {
            change.is_removal && slot_of(&change.fact).is_some_and(|(slot, _)| !kept_slots.contains(&slot))
        };

        let targets: BTreeSet<FactId> =
            self.changes.iter().filter(is_final).filter_map(|removal| rivals.target_of(removal)).collect();
        Ok(targets.into_iter().collect())
    }
}

/// The photos that the revoked computer has edited without seeing another's edit. The oldest change comes last.
fn photos_edited_meanwhile<'a>(
    node: &Snapshot,
    album: &Album,
    changes: impl Iterator<Item = &'a HeldChange>,
) -> BTreeSet<BlobHash> {
    // A photo's last edit builds on its earlier ones, and so stands for them.
    let mut photos = BTreeSet::new();
    let last_edits = changes.filter(|change| edited_photo(change).is_some_and(|photo| photos.insert(photo)));
    let last_edits: Vec<HeldChange> = last_edits.cloned().collect();
    if last_edits.is_empty() {
        return BTreeSet::new();
    }

    let rivals = Rivals::of(album, node.user(), &last_edits);
    last_edits.iter().filter(|edit| rivals.is_edited_meanwhile(edit)).filter_map(edited_photo).collect()
}

/// The files that these changes purge without cancelling it, and the versions of those. The oldest change comes first.
fn purged_files(changes: Vec<&HeldChange>) -> BTreeSet<BlobHash> {
    let mut files = BTreeSet::new();
    for change in &changes {
        match &change.fact {
            Fact::Purge { image, .. } if change.is_removal => _ = files.remove(image),
            Fact::Purge { image, .. } => _ = files.insert(*image),
            _ => {}
        }
    }

    for change in changes {
        if let Fact::Image(image) = &change.fact
            && image.version.as_ref().is_some_and(|version| files.contains(&version.source))
        {
            files.insert(image.hash);
        }
    }
    files
}

/// Writes a grant or a limit again, unless the member has that role. Returns their name if their role is lower now.
async fn repeat_role(node: &Handle, id: AlbumId, fact: Fact) -> Result<Option<String>> {
    let (user, role, at, stated_name) = match fact {
        Fact::Grant { user, role, at, name, .. } => (user, role, at, Some(name)),
        Fact::Role { user, role, at } => (user, role, at, None),
        _ => return Ok(None),
    };

    let write = move |node: &mut Node| {
        // A grant never lowers a role, but it ends a pause.
        let is_grant = stated_name.is_some();
        let was = if is_grant && node.is_paused(id, user) {
            Role::None
        } else {
            album_here(node, id)?.role_of(&user)
        };
        if role == was || (is_grant && role < was) {
            return Ok(None);
        }

        let name = node.stated_name(&user).or(stated_name).unwrap_or_else(|| node.name_of(&user));
        RoleChange::write_over(node, id, user, name, (was, role), at).map(Some)
    };
    let Some(change) = node.with(write).await?? else { return Ok(None) };

    let is_lowered = change.role < change.was;
    let membership = change.announce(node).await?;
    if role == Role::None {
        node.with(move |node| node.begin_receipt(Subject::Member(id, user))).await?;
    }
    Ok(is_lowered.then_some(membership.user))
}
