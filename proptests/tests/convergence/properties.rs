//! What must hold of every history.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::HeaderHash;
use crdts::{CmRDT, Orswot, orswot};
use proptest::prelude::*;
use proptest::test_runner::TestCaseResult;
use proptests::world::{PeerIndex, people};

use crate::group::{Edit, EditKind, Group};
use crate::history::PHOTOS;

/// All peers have the same album, and all of its files.
pub(crate) fn all_peers_are_equal(group: &Group) -> TestCaseResult {
    let first = group.album(0);

    for peer in group.peers() {
        let album = group.album(peer);
        prop_assert!(album.images().eq(first.images()), "peers 0 and {peer} show different photos");
        prop_assert!(album.digest() == first.digest(), "peers 0 and {peer} have different digests");
    }

    let lacking = group.world.lacking(group.album_id);
    prop_assert!(lacking.is_empty(), "peers lack files: {lacking:?}");
    Ok(())
}

/// An add is shown unless somebody who had seen it removed the photo. So it wins against a concurrent removal.
pub(crate) fn add_wins(group: &Group) -> TestCaseResult {
    for peer in group.peers() {
        let edits = group.edits_at(peer);
        let is_removed = |add: &Edit| {
            let mut removals = edits.iter().filter(|edit| edit.kind == EditKind::Remove);
            removals.any(|removal| removal.photo == add.photo && removal.seen.contains(&add.op))
        };

        let adds = edits.iter().filter(|edit| edit.kind == EditKind::Add);
        let expected: BTreeSet<_> = adds.filter(|add| !is_removed(add)).map(|add| add.op).collect();
        let shown: BTreeSet<_> = group.album(peer).images().map(|entry| entry.id.header).collect();
        prop_assert_eq!(shown, expected, "the entries of peer {}", peer);
    }
    Ok(())
}

/// Every peer has every acknowledged edit, and shows each user's last rating. A crash may lose an edit that was not acknowledged.
pub(crate) fn nothing_acknowledged_is_lost(group: &Group) -> TestCaseResult {
    for peer in group.peers() {
        let ops = group.ops(peer);
        for edit in group.edits.iter().filter(|edit| group.is_acknowledged(edit)) {
            prop_assert!(ops.contains(&edit.op), "peer {peer} lacks {:?} of {}", edit.kind, edit.photo);
        }

        for &photo in PHOTOS {
            let mut expected = BTreeMap::new();
            for edit in group.edits_at(peer).into_iter().filter(|edit| edit.photo == photo) {
                if let EditKind::Rate(stars) = edit.kind {
                    expected.insert(group.world.peers[edit.author].user(), stars);
                }
            }

            let shown: BTreeMap<_, _> = group.album(peer).ratings(&people::blob(photo)).collect();
            prop_assert_eq!(shown, expected, "the ratings of {} at peer {}", photo, peer);
        }
    }
    Ok(())
}

/// Each caption, rating and version shows, or was replaced by somebody who had seen it, or is listed as overruled. Nothing else is
/// listed.
pub(crate) fn no_work_vanishes_silently(group: &Group) -> TestCaseResult {
    for peer in group.peers() {
        let album = group.album(peer);
        let edits = group.edits_at(peer);
        let listed: BTreeSet<_> = album.overruled().iter().map(|work| work.id.header).collect();

        // A page of the log reads only a part of the album, and must find the same.
        let by_command = album.history().flat_map(|command| album.overruled_in(&[command]));
        prop_assert_eq!(&by_command.map(|work| work.id.header).collect::<BTreeSet<_>>(), &listed);

        for edit in &edits {
            // A version is work on its original.
            let original = edit.photo.strip_suffix("-sepia").filter(|_| edit.kind == EditKind::Add);
            let photo = original.unwrap_or(&edit.photo);
            let file = people::blob(photo);
            let is_in_album = !album.images_of_blob(&file).is_empty();

            let shows = match edit.kind {
                EditKind::Caption(text) => is_in_album && album.caption(&file) == text,
                EditKind::Rate(_) => is_in_album,
                EditKind::Add if original.is_some() => is_in_album,
                EditKind::Add | EditKind::Remove => true,
            };
            let replaces = |later: &Edit| match (edit.kind, later.kind) {
                (_, EditKind::Remove) if later.photo == photo => !is_in_album,
                (EditKind::Caption(_), EditKind::Caption(_)) | (EditKind::Add, EditKind::Remove) => {
                    later.photo == edit.photo
                }
                (EditKind::Rate(_), EditKind::Rate(_)) => later.photo == photo && later.author == edit.author,
                _ => false,
            };
            let was_replaced = edits.iter().any(|later| later.seen.contains(&edit.op) && replaces(later));

            let is_listed = listed.contains(&edit.op);
            prop_assert_eq!(
                is_listed,
                !shows && !was_replaced,
                "whether peer {} lists {:?} of {}",
                peer,
                edit.kind,
                &edit.photo
            );
        }

        // The view of one photo finds its work in another way.
        let at_photos = PHOTOS.iter().flat_map(|photo| album.overruled_at(&people::blob(photo)));
        prop_assert_eq!(at_photos.map(|work| work.id.header).collect::<BTreeSet<_>>(), listed);
    }
    Ok(())
}

/// Each peer shows the photos that the add-wins set of the crate `crdts` has after the same edits.
pub(crate) fn same_set_as_orswot(group: &Group) -> TestCaseResult {
    // Each edit is made again on an Orswot that has seen just what the edit's author had seen.
    let mut log = Vec::new();
    for edit in &group.edits {
        let set = replay(&log, &edit.seen);
        let photo = edit.photo.clone();
        let op = match edit.kind {
            EditKind::Add => set.add(photo, set.read_ctx().derive_add_ctx(edit.author)),
            EditKind::Remove => set.rm(photo, set.contains(&edit.photo).derive_rm_ctx()),
            EditKind::Rate(_) | EditKind::Caption(_) => continue,
        };
        log.push((edit.op, op));
    }

    for peer in group.peers() {
        let expected: BTreeSet<_> = replay(&log, &group.ops(peer)).read().val.into_iter().collect();
        let shown: BTreeSet<_> = group.album(peer).images().map(|entry| entry.image.name).collect();
        prop_assert_eq!(shown, expected, "peer {} differs from Orswot", peer);
    }
    Ok(())
}

/// One of our ops, and the same edit as an op of Orswot.
type OpPair = (HeaderHash, orswot::Op<String, PeerIndex>);

/// The Orswot that has received these ops of the log.
fn replay(log: &[OpPair], received: &BTreeSet<HeaderHash>) -> Orswot<String, PeerIndex> {
    let mut set = Orswot::new();
    for (ours, theirs) in log {
        if received.contains(ours) {
            set.apply(theirs.clone());
        }
    }
    set
}
