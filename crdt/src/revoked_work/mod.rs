//! Decides which changes of a revoked computer its user signs again.
//!
//! A revocation puts every op of the device on hold that it has not seen, and no accept releases the owner's, or a stolen device
//! could accept its own (docs/internals/protocol.md §3). So another computer of the user writes the same changes again. Any of them
//! may be a thief's, and the album may have changed since. The rules:
//!
//! 1. Only the user's own commands count, and only those that a revocation holds.
//! 2. A command that could destroy or leak the album is left out whole. `slots::slot_of` lists what is safe.
//! 3. A command that gives somebody access counts only if the user has named it by its id, and it is a single op. Ending a pause
//!    gives access too. Nobody is let in whom a later command removes, and the owner's role is never touched.
//! 4. A member's removal or lower role is repeated, unless the owner or the user has decided about that member since, knowing of
//!    the revocation.
//! 5. A photo that the revoked computer has purged is added only by a named command. One that somebody else has purged, or has put
//!    into the trash, is not added. An entry on hold gets into no trash, so removing that one does not keep its photo out.
//! 6. A photo that somebody else has edited meanwhile keeps their edit.
//! 7. A repeated fact keeps its time. It is left out if it is there already, or if a later one says something about the same thing.
//!    So work that was cut short is finished by running it again.
//! 8. What the revoked computer has removed is removed, unless it was restored since, there or here.
//! 9. A command counts as settled only if rules 2, 3, 5 and 6 have withheld nothing of it for a person to decide.
//!
//! The caller writes the result of [`RevokedWork::choose`] in three steps, each with the album as the one before has left it:
//!
//! 1. [`RevokedWork::roles`] come first, so that a removed member gets none of the photos.
//! 2. [`RevokedWork::additions`] are the photos, and all that was written about them.
//! 3. [`RevokedWork::removals`] put photos into the trash, as it happened there. The owner adds [`RevokedWork::accepts`].
//!
//! `paused` are always the members who get nothing although the album has them, because news of their removal has come alone.

mod open;
mod slots;

use std::collections::BTreeSet;

pub use self::open::open_commands;
use self::slots::{Rivals, Slot, edited_photo, is_about_its_command, slot_of};
use crate::fact::{Fact, Role};
use crate::history::HeldReason;
use crate::id::{BlobHash, HeaderHash, UserId};
use crate::{Album, FactId, HeldChange, HeldCommand};

/// Whether a command is this user's, and is on hold because its computer was revoked.
pub fn is_revoked_work_of(user: UserId, command: &HeldCommand) -> bool {
    command.user == user && command.reason == HeldReason::Revoked
}

/// Whether the changes of a command can be written again. A command is repeated whole or not at all.
pub fn is_repeatable(changes: &[HeldChange]) -> bool {
    let mut work = changes.iter().filter(|change| !is_about_its_command(&change.fact)).peekable();
    work.peek().is_some() && work.all(|change| slot_of(&change.fact).is_some())
}

/// Whether a change would let somebody in, give them a higher role, or open another way to the album.
pub fn gives_access(album: &Album, paused: &BTreeSet<UserId>, change: &HeldChange) -> bool {
    match change.fact {
        Fact::Grant { user, role, .. } | Fact::Role { user, role, .. } => {
            role > album.role_of(&user) || (role > Role::None && paused.contains(&user))
        }
        Fact::Invite(_) | Fact::Vault(_) => !change.is_removal,
        _ => false,
    }
}

/// Whether the user has typed the id of a change of members, and so has seen it. An honest one is a single op. A thief could add
/// another to it after it was listed, and the id would stay the same.
pub fn is_named(command: &HeldCommand, named: &BTreeSet<HeaderHash>) -> bool {
    named.contains(&command.id) && command.op_count() == 1
}

/// The changes that are to be repeated in one album.
#[derive(Default)]
pub struct RevokedWork {
    /// The oldest comes first.
    changes: Vec<HeldChange>,
    /// The commands of which nothing is missing afterwards.
    settled: Vec<HeldCommand>,
    /// The commands that are left out, wholly or in part, because they were not named by their ids.
    pub only_by_id: Vec<HeaderHash>,
    /// The photos that keep their picture, because somebody else has edited them too. Those commands stay on hold.
    pub edited_meanwhile: BTreeSet<BlobHash>,
    /// The files that the revoked computer has purged. The purge is not repeated, but nor are they shared unasked.
    pub purged_files: BTreeSet<BlobHash>,
}

/// A grant or a limit that is to be written again.
pub struct RepeatedRole {
    /// The member.
    pub user: UserId,
    /// Their role afterwards.
    pub role: Role,
    /// The time that the held fact states.
    pub at: u64,
    /// The member's name in a grant. `None` for a limit.
    pub granted_name: Option<String>,
}

impl RepeatedRole {
    fn of(fact: &Fact) -> Option<Self> {
        match *fact {
            Fact::Grant { user, role, at, ref name, .. } => {
                Some(Self { user, role, at, granted_name: Some(name.clone()) })
            }
            Fact::Role { user, role, at } => Some(Self { user, role, at, granted_name: None }),
            _ => None,
        }
    }

    /// The role that the member counts as having now. `None` if nothing has to be written.
    pub fn replaces(&self, album: &Album, paused: &BTreeSet<UserId>) -> Option<Role> {
        let present = album.role_of(&self.user);
        if self.granted_name.is_none() {
            return (self.role != present).then_some(present);
        }

        // A grant never lowers a role, but it ends a pause.
        let present = if paused.contains(&self.user) { Role::None } else { present };
        (self.role > present).then_some(present)
    }
}

impl RevokedWork {
    /// Takes the user's own revoked work from `commands`, of which the newest comes first. `named` has the ids that were typed.
    pub fn choose(
        album: &Album,
        user: UserId,
        paused: &BTreeSet<UserId>,
        commands: &[HeldCommand],
        named: &BTreeSet<HeaderHash>,
    ) -> Self {
        let own_commands = commands.iter().filter(|command| is_revoked_work_of(user, command));
        let mut commands: Vec<_> =
            own_commands.map(|command| (command, album.held_changes(command))).collect();

        let mut work = RevokedWork {
            edited_meanwhile: photos_edited_meanwhile(
                album,
                commands.iter().flat_map(|(_, changes)| changes),
            ),
            purged_files: purged_files(commands.iter().rev().flat_map(|(_, changes)| changes).collect()),
            ..RevokedWork::default()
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
            if changes.iter().any(|change| gives_access(album, paused, change)) && !is_named(command, named) {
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

    /// Whether there is nothing to write.
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty() && self.settled.is_empty()
    }

    /// The changes of members, the oldest first.
    pub fn roles(&self, album: &Album, paused: &BTreeSet<UserId>) -> Vec<RepeatedRole> {
        let rivals = Rivals::of(album, &self.changes);

        // What gives access was named just now, and so is the user's latest word.
        let changes = self.changes.iter().filter(|change| change.fact.is_member());
        let due = changes.filter(|change| gives_access(album, paused, change) || !rivals.is_outdated(change));
        due.filter_map(|change| RepeatedRole::of(&change.fact)).collect()
    }

    /// The facts by which the owner tells all computers that the repeated commands are settled.
    pub fn accepts(&self, album: &Album, at_ms: u64) -> Vec<Fact> {
        album.accepts(&self.settled, at_ms)
    }

    /// The added facts that none of the changes removes again, and then those that one does.
    fn kept_and_removed(&self) -> (Vec<&HeldChange>, Vec<&HeldChange>) {
        let (removals, additions): (Vec<_>, Vec<_>) =
            self.changes.iter().partition(|change| change.is_removal);
        let removed: BTreeSet<FactId> = removals.iter().map(|removal| removal.id).collect();

        additions.into_iter().partition(|change| !removed.contains(&change.id))
    }

    /// The photos, and then all other content.
    pub fn additions(&self, album: &Album) -> Vec<Fact> {
        let rivals = Rivals::of(album, &self.changes);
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
        changes.map(|change| change.fact.clone()).collect()
    }

    /// The live facts that are to be removed.
    pub fn removals(&self, album: &Album) -> Vec<FactId> {
        let rivals = Rivals::of(album, &self.changes);

        // A photo that was removed and then restored stays as it is.
        let (kept, _) = self.kept_and_removed();
        let kept_slots: BTreeSet<Slot> =
            kept.iter().filter_map(|change| Some(slot_of(&change.fact)?.0)).collect();
        let is_final = |change: &&HeldChange| {
            change.is_removal && slot_of(&change.fact).is_some_and(|(slot, _)| !kept_slots.contains(&slot))
        };

        let targets: BTreeSet<FactId> =
            self.changes.iter().filter(is_final).filter_map(|removal| rivals.target_of(removal)).collect();
        targets.into_iter().collect()
    }
}

/// The photos that the revoked computer has edited without seeing another's edit. The oldest change comes last.
fn photos_edited_meanwhile<'a>(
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

    let rivals = Rivals::of(album, &last_edits);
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
