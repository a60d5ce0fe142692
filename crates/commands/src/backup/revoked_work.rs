//! Saves the work that a computer did before it was revoked, and that only its backup has.
//!
//! A revocation puts every op of the device on hold that it has not seen, and nothing can release the owner's (docs/internals/protocol.md
//! §3). That shuts a thief out, so it stays as it is. Instead, this computer writes again what matters most: the removals of members,
//! and the photos with their notes. Only what the backup shows is written, so the thief's later ops have no part in it.

use crdt::Element;
use crdt::story::Undos;
use node::shut_out::Subject;

use crate::people::membership::RoleChange;
use crate::prelude::*;

/// The facts that are live in the backup's album, and that the revocation of one of the user's devices holds in ours.
fn held_facts(node: &Snapshot, ours: &Album, theirs: &Album) -> Vec<Element> {
    let mut revoked_actors = BTreeSet::new();
    for view in theirs.actor_views() {
        if Some(view.user) == node.user() && ours.device_revoked(&view.user, &view.device) {
            revoked_actors.insert(view.actor);
        }
    }

    let is_held = |fact: &Element| {
        revoked_actors.contains(&fact.id.actor) && ours.is_valid(&fact.id.header) != Some(true)
    };
    theirs.live_after(0).map(|(_, fact)| fact).filter(is_held).collect()
}

/// Our copy of the backup's album, if the user can write to it.
fn album_in_use<'a>(node: &'a Snapshot, theirs: &Album) -> Option<&'a Album> {
    let ours = node.engine.album(&theirs.id())?;
    let is_in_use = node.engine.shelf(&ours.id()).is_none() && !ours.is_deleted();

    is_in_use.then_some(ours)
}

/// The members whom the revoked computer has removed or given a lower role, and who still have the higher one here.
fn due_removals(node: &Snapshot, theirs: &Album) -> BTreeMap<UserId, Role> {
    let Some(ours) = album_in_use(node, theirs) else { return BTreeMap::new() };

    let mut removals = BTreeMap::new();
    for held in held_facts(node, ours, theirs) {
        let Fact::Role { user, at: removed_at, .. } = held.fact else { continue };
        let role = theirs.role_of(&user);

        let is_later_choice = |fact: Fact| match fact {
            Fact::Grant { user: other, at, .. } | Fact::Role { user: other, at, .. } => {
                other == user && at > removed_at
            }
            _ => false,
        };
        if role < ours.role_of(&user) && !ours.live_after(0).any(|(_, it)| is_later_choice(it.fact)) {
            removals.insert(user, role);
        }
    }
    removals
}

/// Removes those members again. Returns each as `NAME in ALBUM`.
pub(super) async fn repeat_removals(node: &Handle, theirs: Album) -> Result<Vec<String>> {
    let id = theirs.id();
    let removals = node.read_snapshot(move |node| due_removals(node, &theirs)).await?;

    let mut repeated = Vec::new();
    for (user, role) in removals {
        let write = move |node: &mut Node| {
            let name = node.name_of(&user);
            let text = format!("{name} in {}", album_here(node, id)?.name());
            RoleChange::write(node, id, user, name, role).map(|change| (change, text))
        };
        let (change, text) = node.with(write).await??;
        Box::pin(change.finish(node)).await?;

        if role == Role::None {
            node.with(move |node| node.begin_receipt(Subject::Member(id, user))).await?;
        }
        repeated.push(text);
    }
    Ok(repeated)
}

/// What has become of the held work in one album.
#[derive(Default)]
pub(super) struct Outcome {
    /// How many photos were added again.
    pub added: u64,
    /// Whether any of the computer's work is on hold.
    pub has_held_work: bool,
    /// The photos that it has purged, and that the album still shows.
    pub still_shown: Vec<String>,
}

fn plan_photos(node: &Snapshot, ours: &Album, theirs: &Album) -> (Outcome, Vec<Fact>) {
    let held = held_facts(node, ours, theirs);
    let mut outcome = Outcome { has_held_work: !held.is_empty(), ..Outcome::default() };

    // What was removed or purged here stays away, also if an earlier merge had brought it.
    let removed = ours.removed_files(Undos::Count);
    let mut files = BTreeSet::new();
    let mut facts = Vec::new();
    for Element { id, fact, .. } in &held {
        let Fact::Image(image) = fact else { continue };

        let is_known = removed.contains(&image.hash) || !ours.images_of_blob(&image.hash).is_empty();
        if !is_known && !theirs.is_purged(id) && files.insert(image.hash) {
            facts.push(fact.clone());
        }
    }
    outcome.added = files.len() as u64;

    // A merge deletes nothing, so a purge is only named.
    let held_ids: BTreeSet<_> = held.iter().map(|it| it.id).collect();
    for purge in theirs.purges().iter().filter(|purge| held_ids.contains(&purge.id)) {
        outcome.still_shown.extend(ours.images_of_blob(&purge.file).into_iter().map(|view| view.name));
    }

    // Notes of other photos may have been changed here since, so they are left alone.
    let is_about_added = |fact: &Fact| match fact {
        Fact::Preview { image, .. } | Fact::Rating { image, .. } => files.contains(image),
        Fact::Note(note) => note.image.is_some_and(|image| files.contains(&image)),
        _ => false,
    };
    facts.extend(held.into_iter().map(|it| it.fact).filter(is_about_added));
    (outcome, facts)
}

/// Adds the photos again that the backup shows, and that are on hold here.
pub(super) async fn add_photos_again(node: &Handle, theirs: Album) -> Result<Outcome> {
    let plan = move |node: &Snapshot| {
        let ours = album_here(node, theirs.id())?;
        let (mut outcome, mut facts) = plan_photos(node, ours, &theirs);
        if album_in_use(node, &theirs).is_none() {
            outcome.added = 0;
            facts.clear();
        }
        Ok((outcome, theirs.id(), Wish::draft(facts, Vec::new())))
    };

    let (outcome, edit) = plan_edit(node, Origin::Person, plan).await?;
    edit.write(node).await?;
    Ok(outcome)
}
