//! Single histories that random ones seldom reach.

use crdt::fact::{Fact, Role};
use crdt::id::Incarnation;
use crdt::keys::KeyPair;
use crdt::{Author, Draft};

use super::changes::{Change, STYLE_SIZE};
use super::{Event, Group, Member, OWNER, PHOTO};

#[test]
fn the_edits_of_a_revoked_computer_are_merged_once_they_are_accepted() {
    let mut group = Group::new(3);
    group.play(2, Event::Edit(Change::Hide));
    group.play(2, Event::Edit(Change::Warmth));

    let root = Author::root(KeyPair::from_seed(&[3; 32]), Incarnation([2; 16]));
    let revoke = Fact::Revoke { device: group.members[2].author.device.public(), at: 0 };
    let Member { album, ops, .. } = &mut group.members[OWNER];
    ops.extend(album.author(&root, Draft { facts: vec![revoke], removes: Vec::new() }).unwrap());

    // A revoked computer writes no merge.
    group.pull(OWNER, 2);
    group.members.pop();
    group.play(OWNER, Event::Edit(Change::Look));

    assert_eq!(group.come_to_rest(), ["hide:4,300,9,9", STYLE_SIZE, "warmth:2", "style:wave", "oil:4,3"]);
}

#[test]
fn an_edit_is_merged_once_the_removal_of_its_author_is_overruled() {
    let (curator, contributor) = (1, 2);
    let mut group = Group::new(4);
    group.set_role(OWNER, curator, Role::Curator);
    group.come_to_rest();

    group.play(contributor, Event::Edit(Change::Hide));
    group.set_role(curator, contributor, Role::None);
    group.pull(3, curator);
    group.pull(3, contributor);
    group.play(3, Event::Edit(Change::Look));

    group.set_role(OWNER, curator, Role::Contributor);
    group.pull(3, OWNER);
    assert!(group.merge(3));
    assert_eq!(group.shown_steps(3), ["hide:4,300,9,9", "look:vivid,2"]);
}

#[test]
fn an_edit_that_was_replaced_before_it_was_put_on_hold_stays_replaced() {
    let mut group = Group::new(3);
    group.play(2, Event::Edit(Change::Look));
    group.pull(1, 2);
    group.play(1, Event::Edit(Change::Look));

    group.play(2, Event::Hold);
    group.pull(OWNER, 1);
    group.play(OWNER, Event::Edit(Change::Warmth));

    assert_eq!(group.come_to_rest(), ["warmth:3", "look:vivid,2"]);
    assert!(!group.has_conflict(OWNER));
}

#[test]
fn the_base_is_what_both_had_seen_also_if_it_was_undone_since() {
    let mut group = Group::new(3);
    group.play(0, Event::Edit(Change::Look));
    group.come_to_rest();

    // The second member has kept the look without changing it, so its undo counts.
    group.play(0, Event::Undo);
    group.play(0, Event::Edit(Change::Warmth));
    group.play(1, Event::Edit(Change::Hide));

    assert_eq!(group.come_to_rest(), ["hide:12,300,9,9", "warmth:2"]);
}

#[test]
fn after_a_clash_that_both_have_seen_its_winner_is_the_base() {
    let mut group = Group::new(3);
    group.play(0, Event::Edit(Change::Look));
    group.play(1, Event::Edit(Change::Look));
    group.come_to_rest();
    assert!(group.has_conflict(0));

    group.play(0, Event::Edit(Change::Look));
    group.play(1, Event::Edit(Change::Hide));

    assert_eq!(group.come_to_rest(), ["hide:16,300,9,9", STYLE_SIZE, "style:wave", "oil:4,3"]);
}

#[test]
fn a_restored_photo_has_no_picture_until_its_edit_with_a_box_is_back() {
    let mut group = Group::new(3);
    group.play(1, Event::Edit(Change::Hide));
    group.play(OWNER, Event::RemoveOrRestore);
    group.play(1, Event::Pull(OWNER));
    group.play(OWNER, Event::RemoveOrRestore);

    group.play(2, Event::Pull(1));
    group.play(2, Event::Pull(OWNER));
    assert!(group.members[2].album.has_file(&PHOTO));
    assert_eq!(group.shown(2), None);

    assert_eq!(group.come_to_rest(), ["hide:4,300,9,9"]);
}

#[test]
fn undos_that_cross_a_later_edit_take_their_changes_out_of_it() {
    let mut group = Group::new(3);
    group.play(0, Event::Edit(Change::Warmth));
    group.play(0, Event::Edit(Change::Shadows));
    group.come_to_rest();

    group.play(0, Event::Undo);
    group.play(0, Event::Undo);
    group.play(1, Event::Edit(Change::Hide));

    assert_eq!(group.come_to_rest(), ["hide:12,300,9,9"]);
}
