//! One short story for each rule, and for each of its exceptions.

use crdt::fact::{Fact, OWNERS_QUIT_LINE, QUIT_LINE, Role};
use crdt::limits::FACTS_PER_OP_MAX;
use crdt::note::{Field, Note, YES};

use super::{Step, Theft, edit, entries, is_empty, limit, note, photo, purge};
use crate::world::{AT, Peer, blob, chat, device, grant, image, rating, role, user};

/// A theft of the owner's computer, in an album in which all three computers have these photos.
fn with_photos(names: &[&str]) -> Theft {
    let mut theft = Theft::of(b'O');
    for name in names {
        theft.here.say(image(name));
    }
    theft.share();
    theft
}

fn revoke_and_gather(theft: &mut Theft) {
    theft.revoke();
    theft.gather();
}

fn remove(peer: &mut Peer, name: &str) {
    peer.write(&[], &entries(&peer.album, name));
}

#[test]
fn the_work_of_another_members_revoked_computer_is_left_alone() {
    let mut theft = Theft::of(b'C');
    theft.lost.say(image("theirs"));
    revoke_and_gather(&mut theft);
    assert!(!theft.choose().is_empty());

    theft.person = b'O';
    assert!(theft.choose().is_empty());
}

#[test]
fn own_work_that_a_lower_role_holds_is_not_signed_again() {
    let mut theft = Theft::of(b'C');
    theft.lost.say(image("late"));
    theft.other.say(role(b'C', Role::Viewer));
    theft.gather();

    assert_eq!(theft.open_ids().len(), 1);
    assert!(theft.choose().is_empty());
}

#[test]
fn a_command_that_could_destroy_or_leak_is_left_out_whole_even_if_named() {
    let published =
        Note { key: "link".to_owned(), ..Note::of_album(Field::Published, Some("host".to_owned()), AT) };
    let dangers = [
        purge("old", AT),
        Fact::Expiry { after: 86_400_000, at: AT },
        Fact::Note(Note::of_album(Field::Deleted, Some(YES.to_owned()), AT)),
        Fact::Note(published),
        chat(QUIT_LINE),
        chat(OWNERS_QUIT_LINE),
    ];
    for danger in dangers {
        let mut theft = with_photos(&["old"]);
        let command = theft.lost.write(&[image("bait"), danger.clone()], &[])[0].hash;
        theft.lost.say(image("honest"));
        revoke_and_gather(&mut theft);

        theft.named.insert(command);
        assert_eq!(theft.repeat().facts, [image("honest")], "{danger:?}");
        assert_eq!(theft.open_ids(), [command], "{danger:?}");
    }
}

#[test]
fn access_is_given_only_by_the_id_of_its_command() {
    // A stranger, a higher role by a grant, and a higher role by a limit.
    for (person, fact) in [
        (b'E', grant(b'E', Role::Contributor)),
        (b'B', grant(b'B', Role::Contributor)),
        (b'B', role(b'B', Role::Contributor)),
    ] {
        let mut theft = Theft::of(b'O');
        let command = theft.lost.say(fact).hash;
        revoke_and_gather(&mut theft);

        assert_eq!(theft.choose().only_by_id, [command]);
        assert!(is_empty(&theft.repeat()));

        theft.named.insert(command);
        theft.repeat();
        assert_eq!(theft.here.album.role_of(&user(person)), Role::Contributor);
        assert_eq!(theft.open_ids(), []);
    }
}

#[test]
fn ending_a_pause_needs_the_id_too() {
    let mut theft = Theft::of(b'O');
    let command = theft.lost.say(grant(b'A', Role::Contributor)).hash;
    revoke_and_gather(&mut theft);
    assert_eq!(theft.choose().only_by_id, []);

    theft.paused.insert(user(b'A'));
    assert_eq!(theft.choose().only_by_id, [command]);
    assert!(is_empty(&theft.repeat()));

    theft.named.insert(command);
    assert_eq!(theft.repeat().facts.len(), 1);
}

#[test]
fn a_named_command_of_two_ops_gives_no_access() {
    let mut theft = Theft::of(b'O');
    let mut facts = vec![chat("padding"); FACTS_PER_OP_MAX];
    facts.push(grant(b'E', Role::Curator));
    let ops = theft.lost.write(&facts, &[]);
    assert_eq!(ops.len(), 2);
    revoke_and_gather(&mut theft);

    theft.named.insert(ops[0].hash);
    assert_eq!(theft.choose().only_by_id, [ops[0].hash]);
    assert!(is_empty(&theft.repeat()));
}

#[test]
fn nobody_is_let_in_whom_a_later_command_removes() {
    let mut theft = Theft::of(b'O');
    let command = theft.lost.say(grant(b'E', Role::Viewer)).hash;
    theft.lost.say(limit(b'E', Role::None, AT + 1));
    revoke_and_gather(&mut theft);

    theft.named.insert(command);
    assert!(is_empty(&theft.repeat()));
    assert_eq!(theft.open_ids(), []);
}

#[test]
fn the_owners_role_is_never_touched() {
    let mut theft = Theft::of(b'O');
    theft.lost.say(role(b'O', Role::None));
    revoke_and_gather(&mut theft);

    assert_eq!(theft.open_ids().len(), 1);
    assert!(is_empty(&theft.repeat()));
}

#[test]
fn a_removal_yields_only_to_the_owner_or_the_user_knowing_of_the_revocation() {
    let let_in_again = limit(b'A', Role::Contributor, AT + 2);
    let role_after = |answer: &dyn Fn(&mut Theft)| {
        let mut theft = Theft::of(b'O');
        theft.lost.say(limit(b'A', Role::None, AT + 1));
        answer(&mut theft);
        theft.gather();
        theft.repeat();
        theft.here.album.role_of(&user(b'A'))
    };

    let by_the_owner = |theft: &mut Theft| {
        theft.revoke();
        theft.here.say(let_in_again.clone());
    };
    let before_the_revocation = |theft: &mut Theft| {
        theft.here.say(let_in_again.clone());
        theft.revoke();
    };
    let by_a_curator = |theft: &mut Theft| {
        theft.revoke();
        theft.other.pull(&theft.here);
        theft.other.say(let_in_again.clone());
    };
    assert_eq!(role_after(&by_the_owner), Role::Contributor);
    assert_eq!(role_after(&before_the_revocation), Role::None);
    assert_eq!(role_after(&by_a_curator), Role::None);
}

#[test]
fn a_photo_that_was_purged_there_is_added_only_by_id() {
    let mut theft = Theft::of(b'O');
    let import = theft.lost.write(&[image("private"), image("holiday")], &[])[0].hash;
    let purging = theft.lost.say(purge("private", AT)).hash;
    revoke_and_gather(&mut theft);

    assert_eq!(theft.choose().only_by_id, [import]);
    assert_eq!(theft.repeat().facts, [image("holiday")]);
    assert_eq!(theft.open_ids(), [purging, import]);

    theft.named.insert(import);
    assert_eq!(theft.repeat().facts, [image("private")]);
    assert_eq!(theft.open_ids(), [purging]);
}

#[test]
fn a_photo_that_somebody_else_has_removed_or_purged_is_not_added() {
    let mut theft = Theft::of(b'O');
    theft.lost.write(&[image("removed"), image("purged"), image("wanted")], &[]);

    theft.here.say(photo("removed", AT + 1));
    remove(&mut theft.here, "removed");
    theft.other.pull(&theft.lost);
    theft.other.say(purge("purged", AT + 1));
    revoke_and_gather(&mut theft);

    assert_eq!(theft.repeat().facts, [image("wanted")]);
}

/// The removed entry is on hold, and so is in no trash. If the photo were left out, nobody could get it back.
#[test]
fn removing_the_held_entry_itself_does_not_keep_a_photo_out() {
    let mut theft = Theft::of(b'O');
    theft.lost.say(image("new"));
    theft.other.pull(&theft.lost);
    remove(&mut theft.other, "new");
    revoke_and_gather(&mut theft);
    assert!(theft.here.album.gone().is_empty());

    assert_eq!(theft.repeat().facts, [image("new")]);
}

#[test]
fn a_photo_that_was_edited_meanwhile_keeps_that_edit() {
    let mut theft = with_photos(&["both", "there"]);
    theft.other.say(edit("both", "face hidden", AT + 1));
    let command = theft.lost.say(edit("both", "sepia", AT + 2)).hash;
    theft.lost.say(edit("there", "sepia", AT + 3));
    revoke_and_gather(&mut theft);

    assert_eq!(theft.choose().edited_meanwhile, [blob("both")].into());
    assert_eq!(theft.repeat().facts, [edit("there", "sepia", AT + 3)]);
    assert_eq!(theft.open_ids(), [command]);
}

#[test]
fn a_later_caption_wins_wherever_it_was_written() {
    let mut theft = with_photos(&["a", "b"]);
    theft.lost.say(note("a", Field::Caption, "there", AT + 1));
    theft.lost.say(note("b", Field::Caption, "there", AT + 3));
    theft.other.say(note("a", Field::Caption, "here", AT + 2));
    theft.other.say(note("b", Field::Caption, "here", AT + 2));
    revoke_and_gather(&mut theft);
    theft.repeat();

    let captions = ["a", "b"].map(|name| theft.here.album.caption(&blob(name)));
    assert_eq!(captions, [Some("here"), Some("there")]);
}

#[test]
fn only_the_users_own_stars_replace_their_held_ones() {
    let later_stars = |name| Fact::Rating { image: blob(name), stars: 1, at: AT + 1 };
    let mut theft = with_photos(&["a", "b"]);
    theft.lost.write(&[rating("a", 5), rating("b", 5)], &[]);
    theft.here.say(later_stars("a"));
    theft.other.say(later_stars("b"));
    revoke_and_gather(&mut theft);

    assert_eq!(theft.repeat().facts, [rating("b", 5)]);
}

#[test]
fn what_was_removed_there_goes_to_the_trash_unless_it_was_restored() {
    let mut theft = with_photos(&["gone", "restored there", "restored here"]);
    theft.lost.say(image("added and gone"));
    for name in ["gone", "restored there", "restored here", "added and gone"] {
        remove(&mut theft.lost, name);
    }
    theft.lost.say(image("restored there"));
    remove(&mut theft.here, "restored here");
    theft.here.say(image("restored here"));
    revoke_and_gather(&mut theft);
    theft.repeat();

    let mut trash: Vec<String> = theft.here.album.gone().into_iter().map(|view| view.image.name).collect();
    trash.sort();
    assert_eq!(trash, ["added and gone", "gone"]);
    assert_eq!(theft.here.names(), ["restored here", "restored there"]);
}

/// Only the owner can mark commands as settled. The owner's accept of this one would double the comment.
#[test]
fn a_members_command_is_not_listed_once_they_have_repeated_it() {
    let mut theft = Theft::of(b'C');
    theft.lost.write(&[image("new"), note("new", Field::Comment, "look", AT)], &[]);
    revoke_and_gather(&mut theft);

    theft.repeat_until(Step::Roles);
    assert_eq!(theft.open_ids().len(), 1);

    // The same comment by somebody else is no repetition.
    let mut imitated = theft.clone();
    let mut imitator = Peer { author: device(b'A', 1), album: theft.here.album.clone() };
    imitator.write(&[image("new"), note("new", Field::Comment, "look", AT)], &[]);
    imitated.here.pull(&imitator);
    assert_eq!(imitated.open_ids().len(), 1);

    theft.repeat();
    assert_eq!(theft.here.album.held().len(), 1);
    assert_eq!(theft.open_ids(), []);
}
