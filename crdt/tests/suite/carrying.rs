//! Facts that come from another album: what a successor inherits, late changes, withdrawals, copies and false claims.

use crdt::carry::{Carrying, Copies, Plan, Scope};
use crdt::fact::{Fact, Role};
use crdt::history::Deed;
use crdt::id::AlbumSeed;
use crdt::note::{Field, Note};
use crdt::story::SceneAct;
use crdt::undo::Removals;
use crdt::{Album, Draft, FactId};
use rand::{Rng, SeedableRng};

use crate::checkpoint::through_a_checkpoint;
use crate::world::*;

const OWNER: usize = 0;
const HEIR: usize = 1;
const CAROL: usize = 2;
const VIEWER: usize = 3;
/// Carol's second device.
const LAPTOP: usize = 4;

fn family() -> Vec<Peer> {
    let mut old = peers(&[(b'B', Role::Contributor), (b'C', Role::Contributor), (b'V', Role::Viewer)]);
    old.push(Peer { author: device(b'C', 2), album: old[CAROL].album.clone() });
    old
}

/// The same devices in a successor that has its members, but nothing else yet.
fn empty_successor(old: &[Peer], heir: usize) -> Vec<Peer> {
    let Peer { author, album: from } = &old[heir];
    let name = from.name_of(&author.user()).unwrap();
    let (mut album, _) = Album::create_successor(author, AlbumSeed([1; 16]), from, &name, AT).unwrap();

    let others = b"OBCV".iter().filter(|person| user(**person) != author.user());
    let facts =
        others.map(|person| grant(*person, from.role_of(&user(*person)).min(Role::Curator))).collect();
    album.author(author, Draft { facts, removes: Vec::new() }).unwrap();
    old.iter().map(|peer| Peer { author: peer.author.clone(), album: album.clone() }).collect()
}

pub(crate) fn successor(old: &mut [Peer], heir: usize) -> Vec<Peer> {
    meet(old);
    let mut new = empty_successor(old, heir);
    carry(&old[heir], &mut new[heir]);
    meet(&mut new);
    new
}

fn plan(from: &Peer, to: &Peer) -> Plan {
    let skips_line = &|text: &str| text == "I quit";
    let writer = to.author.user();
    Carrying { from: &from.album, to: &to.album, writer, scope: Scope::Everything, now: AT, skips_line }
        .plan()
}

pub(crate) fn carry(from: &Peer, to: &mut Peer) {
    for _ in 0..4 {
        let plan = plan(from, to);
        if plan.is_empty() {
            return;
        }
        to.write(&plan.draft.facts, &plan.draft.removes);
    }
    panic!("three edits were not enough");
}

fn note(name: &str, field: Field, value: &str, at: u64) -> Fact {
    Note::of_file(blob(name), field, Some(value.to_owned()), at).into()
}

fn entry(peer: &Peer, name: &str) -> FactId {
    peer.album.images_of_blob(&blob(name))[0].id
}

fn remove(peer: &mut Peer, name: &str) {
    peer.kill(entry(peer, name));
}

fn undo(peer: &mut Peer) {
    if let Ok(undo) = peer.album.undo(&peer.author.user(), &peer.author.device.public(), None) {
        peer.album.author_revision(&peer.author, &undo.revision).unwrap();
    }
}

/// The entries as a program sees them that knows no labels.
fn entries_in_digest(peer: &Peer) -> usize {
    peer.album.elements().filter(|element| matches!(element.fact, Fact::Image(_))).count()
}

/// All that people see, after a check that a checkpoint gives the same album.
fn shown(album: &Album) -> Vec<String> {
    through_a_checkpoint(album).check_invariants().unwrap();

    let mut lines = vec![format!("{:?} {:?} {}", album.description(), album.cover(), album.forbids_faces())];
    for view in album.images() {
        let file = &view.image.hash;
        let mut stars: Vec<_> = album.ratings(file).collect();
        stars.sort();

        let comments: Vec<_> = album.comments(file).into_iter().map(|it| (it.user, it.note)).collect();
        let tags: Vec<_> = album.tags(file).collect();
        let words = (album.caption(file), album.noted_by(file, Field::Caption), tags, album.names_in(file));
        let tops = album.unreplaced_values(file, Field::Top);
        lines.push(format!("{:?} {:?} {stars:?} {comments:?} {words:?} {tops:?}", view.image, view.added_by));
    }
    lines.extend(album.chat().map(|line| format!("{:?} {} {}", line.user, line.text, line.at)));

    let mut trash: Vec<_> =
        album.gone().iter().map(|gone| format!("{} {:?}", gone.name, gone.added_by)).collect();
    trash.sort();
    [lines, trash].concat()
}

#[test]
fn two_successions_show_all_that_the_first_album_showed() {
    let mut old = family();
    let many: Vec<Fact> = (0..300).map(|number| image(&format!("{number}.jpg"))).collect();
    old[CAROL].write(&many, &[]);
    old[OWNER].write(&[image("a"), image("trashed"), image("purged"), rating("a", 1), chat("hello")], &[]);
    old[OWNER].say(note("purged", Field::Caption, "a secret", AT));
    old[OWNER].say(Fact::Purge { image: blob("purged"), at: AT, expired: false });
    remove(&mut old[OWNER], "trashed");
    for (field, value) in
        [(Field::Description, "ours"), (Field::Cover, &blob("a").hex()), (Field::Faces, "no")]
    {
        old[OWNER].say(Note::of_album(field, Some(value.to_owned()), AT).into());
    }

    // These are written apart: the tag stays on, and both choices of a version stay known.
    let person =
        Note { key: "Anna".into(), ..Note::of_file(blob("a"), Field::Person, Some("yes".into()), AT) };
    old[HEIR].write(&[Note::tag(blob("a"), "sea", true, AT).into(), rating("a", 5), person.into()], &[]);
    old[OWNER].say(Note::tag(blob("a"), "sea", false, AT).into());
    old[HEIR].say(note("a", Field::Top, &blob("1.jpg").hex(), AT));
    old[CAROL].write(
        &[note("a", Field::Top, &blob("2.jpg").hex(), AT), note("a", Field::Caption, "dawn", AT)],
        &[],
    );
    old[VIEWER].write(
        &[rating("a", 3), note("a", Field::Comment, "V wrote: nice", AT), chat(&"x".repeat(2000))],
        &[],
    );

    let mut second = successor(&mut old, HEIR);
    let third = successor(&mut second, CAROL);
    for (from, to) in [(&old, &second), (&second, &third)] {
        let album = &to[VIEWER].album;
        assert_eq!(shown(album), shown(&old[OWNER].album));
        assert!(from.iter().zip(to).all(|(from, to)| plan(from, to).is_empty()));
        assert_eq!(album.false_claims(&from[VIEWER].album), []);
        assert_eq!(album.overruled(), []);

        album.check_texts().unwrap();
        // The entry in the trash is in the set too, hidden by its label.
        assert_eq!(entries_in_digest(&to[VIEWER]), 302);
        assert!(album.elements().all(|element| !element.text.contains("a secret")));
        assert!(album.elements().any(|element| element.text.contains(" wrote: hello")));
    }
}

#[test]
fn members_wait_for_the_heir_and_a_run_that_was_cut_goes_on() {
    let mut old = family();
    old[CAROL].write(&[image("c"), chat("I quit")], &[]);
    old[OWNER].say(image("o"));
    meet(&mut old);

    let mut new = empty_successor(&old, HEIR);
    let draft = plan(&old[HEIR], &new[HEIR]).draft;
    new[HEIR].write(&draft.facts[..2], &[]);
    meet(&mut new);
    assert!([OWNER, CAROL].iter().all(|peer| plan(&old[*peer], &new[*peer]).is_empty()));

    carry(&old[HEIR], &mut new[HEIR]);
    assert!(new[HEIR].album.is_filled());
    assert_eq!((entries_in_digest(&new[HEIR]), new[HEIR].album.chat().count()), (2, 0));
}

#[test]
fn what_several_devices_carry_shows_once_and_stays_out_once_it_is_taken_out() {
    let mut old = family();
    let mut new = successor(&mut old, HEIR);
    let late =
        [image("a"), image("removed"), image("purged"), chat("late"), note("a", Field::Comment, "hm", AT)];
    old[CAROL].write(&late, &[]);
    old[VIEWER].write(&[rating("a", 2), chat("me too")], &[]);
    meet(&mut old);

    for peer in [HEIR, CAROL, LAPTOP, VIEWER] {
        carry(&old[peer], &mut new[peer]);
    }
    remove(&mut new[HEIR], "removed");
    new[HEIR].say(Fact::Purge { image: blob("purged"), at: AT, expired: false });
    meet(&mut new);

    for (from, to) in old.iter().zip(&new) {
        assert_eq!(to.names(), ["a"]);
        assert_eq!(
            (to.album.chat().count(), to.album.comments(&blob("a")).len(), to.album.gone().len()),
            (2, 1, 1)
        );
        assert_eq!(to.album.ratings(&blob("a")).collect::<Vec<_>>(), [(user(b'V'), 2)]);
        assert!(plan(from, to).is_empty());
    }
    assert_eq!(new[CAROL].album.purged_unasked(&user(b'C')).len(), 1);
}

#[test]
fn stars_that_are_changed_late_are_not_taken_back_whoever_carries_them() {
    for first_carrier in [HEIR, CAROL] {
        let mut old = family();
        old[CAROL].write(&[image("a"), rating("a", 2)], &[]);
        let mut new = successor(&mut old, HEIR);

        let stars = old[CAROL].album.rating_ids(&user(b'C'), &blob("a"));
        old[CAROL].write(&[Fact::Rating { image: blob("a"), stars: 4, at: AT + 1 }], &stars);
        meet(&mut old);
        carry(&old[first_carrier], &mut new[first_carrier]);
        meet(&mut new);
        carry(&old[CAROL], &mut new[CAROL]);

        let album = &new[CAROL].album;
        assert_eq!(album.ratings(&blob("a")).collect::<Vec<_>>(), [(user(b'C'), 4)]);
        let deeds: Vec<Deed> = album.history().flat_map(|command| album.deeds(&command)).collect();
        assert!(!deeds.iter().any(|deed| matches!(deed, Deed::Rated { stars: None, .. })));
        let scenes = album.story(&blob("a")).scenes;
        assert!(!scenes.iter().any(|scene| matches!(scene.act, SceneAct::Unrated { .. })));

        // When she does take them back, the first stars do not return.
        let stars = old[CAROL].album.rating_ids(&user(b'C'), &blob("a"));
        old[CAROL].write(&[], &stars);
        carry(&old[CAROL], &mut new[CAROL]);
        assert_eq!(new[CAROL].album.ratings(&blob("a")).count(), 0);
    }
}

#[test]
fn replaced_stars_do_not_return_when_the_new_ones_are_taken_back_in_a_rival_successor() {
    let mut old = family();
    old[CAROL].write(&[image("a"), rating("a", 2)], &[]);
    let mut new = successor(&mut old, HEIR);

    let stars = old[CAROL].album.rating_ids(&user(b'C'), &blob("a"));
    old[CAROL].write(&[Fact::Rating { image: blob("a"), stars: 4, at: AT + 1 }], &stars);
    let mut rival = successor(&mut old, VIEWER);
    carry(&old[HEIR], &mut new[HEIR]);
    meet(&mut new);
    carry(&old[CAROL], &mut new[CAROL]);
    assert_eq!(new[CAROL].album.ratings(&blob("a")).collect::<Vec<_>>(), [(user(b'C'), 4)]);

    let removes = rival[CAROL].album.rating_ids(&user(b'C'), &blob("a"));
    rival[CAROL].write(&[], &removes);
    carry(&rival[CAROL], &mut new[CAROL]);
    assert_eq!(new[CAROL].album.ratings(&blob("a")).count(), 0);

    carry(&old[CAROL], &mut new[CAROL]);
    assert_eq!(new[CAROL].album.ratings(&blob("a")).count(), 0);
}

#[test]
fn a_replaced_entry_is_no_removal_up_to_a_limit() {
    let mut carol = family().remove(CAROL);
    carol.say(image("a"));

    for count in 1..=257 {
        let replaced = entry(&carol, "a");
        carol.ask(Draft { facts: vec![image("a")], removes: vec![replaced] }).unwrap();

        let op = entry(&carol, "a").header;
        assert_eq!(Removals::of(&carol.album).keeps_image(&op, &blob("a")), count <= 256);
    }
}

#[test]
fn undoing_a_repeated_add_does_not_give_the_photo_up() {
    let mut all = family();
    all[CAROL].say(image("a"));
    meet(&mut all);

    let first = entry(&all[CAROL], "a");
    all[CAROL].write(&[image("a")], &[first]);
    remove(&mut all[OWNER], "a");
    meet(&mut all);
    undo(&mut all[CAROL]);
    meet(&mut all);

    all[OWNER].say(Fact::Purge { image: blob("a"), at: AT, expired: false });
    assert_eq!(all[OWNER].album.purged_unasked(&user(b'C')).len(), 1);
}

#[test]
fn an_author_takes_out_what_the_heir_wrote_and_nobody_else_can() {
    let mut old = family();
    old[CAROL].write(&[image("c"), image("d")], &[]);
    old[OWNER].say(image("o"));
    old[VIEWER].say(rating("o", 2));
    let mut new = successor(&mut old, HEIR);

    let owners = entry(&new[CAROL], "o");
    assert!(new[CAROL].ask(Draft { facts: vec![], removes: vec![owners] }).is_err());
    let forged = format!(r#"{{"kind":"chat","withdraws":"{}","facts":[0,1,2,999]}}"#, owners.header);
    new[CAROL].say(Fact::verbatim(forged));

    let withdrawn = entry(&new[CAROL], "c");
    remove(&mut new[CAROL], "c");
    let album = &new[CAROL].album;
    assert!(matches!(album.deeds(&album.history().next().unwrap())[..], [Deed::Removed { count: 1, .. }]));

    let stars = new[VIEWER].album.rating_ids(&user(b'V'), &blob("o"));
    new[VIEWER].write(&[], &stars);
    meet(&mut new);
    assert_eq!(new[HEIR].names(), ["d", "o"]);
    assert_eq!((entries_in_digest(&new[HEIR]), new[HEIR].album.ratings(&blob("o")).count()), (3, 0));

    // Stored albums have removals by which an heir repeated a withdrawal. The removal stays hers, and she can undo it.
    new[HEIR].ask(Draft { facts: vec![], removes: vec![withdrawn] }).unwrap();
    meet(&mut new);
    assert_eq!((entries_in_digest(&new[HEIR]), new[HEIR].album.gone()[0].removed_by), (2, user(b'C')));
    undo(&mut new[CAROL]);
    undo(&mut new[VIEWER]);
    meet(&mut new);
    assert_eq!(shown(&new[HEIR].album), shown(&old[HEIR].album));

    new[CAROL].write(&["d", "o"].map(|name| Fact::Purge { image: blob(name), at: AT, expired: false }), &[]);
    assert_eq!(new[CAROL].names(), ["c", "o"]);
    assert_eq!(new[CAROL].album.held_count(), 0);
}

#[test]
fn late_changes_follow_but_overrule_nothing_in_the_successor() {
    let mut old = family();
    old[CAROL].write(&[image("c"), image("d")], &[]);
    old[OWNER].say(image("o"));
    let mut new = successor(&mut old, HEIR);
    new[HEIR].write(&[note("d", Field::Caption, "newer", AT + 2), role(b'V', Role::None)], &[]);
    meet(&mut new);

    old[CAROL].say(note("d", Field::Caption, "older", AT + 1));
    remove(&mut old[CAROL], "c");
    remove(&mut old[OWNER], "d");
    remove(&mut old[OWNER], "o");
    old[VIEWER].say(chat("from outside"));
    meet(&mut old);
    for peer in [OWNER, HEIR, CAROL] {
        carry(&old[peer], &mut new[peer]);
    }
    meet(&mut new);
    assert_eq!(new[HEIR].names(), ["d"]);
    assert_eq!((new[HEIR].album.caption(&blob("d")), new[HEIR].album.chat().count()), (Some("newer"), 0));

    // The laptop has heard only of the removal, and must not repeat it.
    undo(&mut old[CAROL]);
    carry(&old[CAROL], &mut new[CAROL]);
    meet(&mut new);
    carry(&old[LAPTOP], &mut new[LAPTOP]);
    assert_eq!(new[LAPTOP].names(), ["c", "d"]);

    remove(&mut new[CAROL], "c");
    assert!(plan(&old[CAROL], &new[CAROL]).is_empty());
}

#[test]
fn nothing_returns_from_an_older_album_and_who_goes_back_brings_their_removals() {
    let mut old = family();
    old[CAROL].write(
        &[image("kept"), image("purged"), note("purged", Field::Caption, "a secret", AT), chat("oops")],
        &[],
    );
    let mut second = successor(&mut old, HEIR);

    let removes = [second[CAROL].album.chat().next().unwrap().id, entry(&second[CAROL], "purged")];
    second[CAROL].write(&[Fact::Purge { image: blob("purged"), at: AT, expired: false }], &removes);
    let mut third = successor(&mut second, OWNER);
    let fourth = successor(&mut third, HEIR);
    assert!(plan(&old[CAROL], &third[CAROL]).is_empty() && plan(&old[CAROL], &fourth[CAROL]).is_empty());

    carry(&second[CAROL], &mut old[CAROL]);
    assert_eq!(old[CAROL].names(), ["kept"]);
    assert_eq!(old[CAROL].album.chat().count(), 0);
}

#[test]
fn a_false_claim_is_the_writers_own_where_the_first_album_is() {
    let mut old = family();
    old[OWNER].write(&[image("true"), rating("true", 4)], &[]);
    meet(&mut old);
    let mut new = empty_successor(&old, HEIR);

    // The owner's device lends its key to make a copy of the album that nobody else has.
    let mut invented = old[OWNER].clone();
    invented.write(&[image("false"), rating("false", 5), chat("I was wrong")], &[]);
    let inherited = plan(&invented, &new[HEIR]).draft.facts;

    let mut copies = Copies::new(&invented.album, &new[CAROL].album, user(b'C'), AT);
    invented.album.entries().for_each(|(image, author)| copies.add_entry(author, image));
    copies.add_stars(invented.album.files());
    let mut copied = copies.into_facts();
    copied.insert(1, chat("I was wrong"));

    for (writer, facts) in [(HEIR, &inherited), (CAROL, &copied)] {
        let mut peer = new[writer].clone();
        peer.write(facts, &[]);
        let authors = |album: &Album| album.images().map(|view| view.added_by).collect::<Vec<_>>();
        assert_eq!(authors(&peer.album), [user(b'O'); 2]);

        peer.album.set_false_claims(&peer.album.false_claims(&old[VIEWER].album));
        assert_eq!(authors(&peer.album), [peer.author.user(), user(b'O')]);
        assert_eq!(["false", "true"].map(|name| peer.album.ratings(&blob(name)).count()), [0, 1]);
        assert_eq!(peer.album.chat().next().unwrap().user, peer.author.user());
    }

    // Only the owner of a successor can say that others' facts are inherited.
    for peer in [&mut new[CAROL], &mut old[CAROL]] {
        peer.write(&inherited, &[]);
        assert!(!peer.album.has_carried_facts());
    }
}

fn edit_at_random(peer: &mut Peer, random: &mut impl Rng, at: u64) {
    let name = ["a", "b", "c"][random.gen_range(0..3)];
    let (facts, removes) = match random.gen_range(0..12) {
        0..=2 => (vec![image(name)], vec![]),
        3..=5 => {
            (vec![], peer.album.images_of_blob(&blob(name)).iter().take(1).map(|view| view.id).collect())
        }
        6 => {
            let stars = Fact::Rating { image: blob(name), stars: (at % 6) as u8, at };
            (vec![stars], peer.album.rating_ids(&peer.author.user(), &blob(name)))
        }
        7 => (
            vec![note(name, Field::Caption, &at.to_string(), at), note(name, Field::Comment, "hm", at)],
            vec![],
        ),
        8 => (vec![Fact::Purge { image: blob(name), at, expired: false }], vec![]),
        9 => (vec![role(b'C', [Role::Viewer, Role::Contributor][at as usize % 2])], vec![]),
        _ => {
            if let Ok(undo) = peer.album.undo(&peer.author.user(), &peer.author.device.public(), None) {
                let _ = peer.album.author_revision(&peer.author, &undo.revision);
            }
            return;
        }
    };

    // The role may be too low.
    let _ = peer.ask(Draft { facts, removes });
}

#[test]
fn random_edits_in_both_albums_converge_and_each_plan_comes_to_an_end() {
    for seed in 0..24 {
        let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(seed);
        let mut old = family();
        for at in 0..15 {
            edit_at_random(&mut old[random.gen_range(0..5)], &mut random, at);
        }
        let mut new = successor(&mut old, HEIR);

        for at in 15..100 {
            let [peer, other] = [(); 2].map(|()| random.gen_range(0..5));
            match random.gen_range(0..5) {
                0 => edit_at_random(&mut old[peer], &mut random, at),
                1 => edit_at_random(&mut new[peer], &mut random, at),
                2 => pull(&mut old, peer, other),
                3 => pull(&mut new, peer, other),
                _ => carry(&old[peer], &mut new[peer]),
            }
        }

        meet(&mut old);
        meet(&mut new);
        let expected = shown(&new[0].album);
        assert!(new.iter().all(|peer| shown(&peer.album) == expected), "seed {seed}");
        assert_eq!(new[0].album.false_claims(&old[0].album), [], "seed {seed}");
    }
}
