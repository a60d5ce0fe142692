//! Who is in the photos: naming, renaming, merging, splitting, hiding and forgetting, by members who are apart.

use std::collections::BTreeMap;

use crdt::fact::{Fact, Role};
use crdt::limits::{PEOPLE_PER_FILE_MAX, PEOPLE_PER_MEMBER_MAX};
use crdt::note::people::{Area, Naming, Presence, TooMany};
use crdt::note::{Field, Note};
use crdt::{Album, Trust};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;

use crate::checkpoint::through_a_checkpoint;
use crate::world::{AT, Peer, blob, image, meet, peers, pull};
use Step::*;

const FILES: [&str; 3] = ["a", "b", "c"];
const NAMES: [&str; 4] = ["Oma", "oma", "Gran", "Nan"];
const IN: Presence = Presence::In(None);

#[derive(Debug, Clone, Copy)]
enum Step {
    Say(&'static str, &'static str, Presence),
    Import(&'static str, &'static str),
    Rename(&'static str, &'static str),
    Merge(&'static str, &'static str),
    Split(&'static str),
    Hide(&'static str, bool),
    Forget(&'static str),
    Undo,
    Pull(usize),
}

fn family() -> Vec<Peer> {
    let mut all = peers(&[(b'A', Role::Contributor), (b'B', Role::Contributor)]);
    all[0].write(&FILES.map(image), &[]);
    meet(&mut all);
    all
}

fn write(peer: &mut Peer, notes: Vec<Note>) {
    peer.write(&notes.into_iter().map(Fact::Note).collect::<Vec<_>>(), &[]);
}

/// `None` if the step names nobody. Each step must do what its author meant.
fn take(all: &mut [Peer], who: usize, step: Step) -> Option<()> {
    let Peer { album, author, .. } = &mut all[who];
    let (people, mut naming) = (album.people(), Naming::new(album, Some(author.user()), AT));
    let notes = match step {
        Say(name, file, presence) => {
            naming.say(name, blob(file), presence).map(|_| naming.into_notes()).unwrap()
        }
        Import(name, file) => naming.bring(name, blob(file), None).map(|_| naming.into_notes()).unwrap(),
        Rename(name, new) => people.named(name)?.rename(new, AT),
        Merge(name, into) => people.named(name)?.merge_into(people.named(into)?, AT),
        Split(name) => people.named(name)?.split(album, name, AT),
        Hide(name, is_hidden) => people.named(name)?.hide(is_hidden, AT),
        Forget(name) => people.named(name)?.forget(album, AT),
        Undo => {
            let plan = album.undo(&author.user(), &author.device.public(), None).ok()?;
            return album.author_revision(author, &plan.revision).ok().map(drop);
        }
        Pull(from) => {
            pull(all, who, from);
            return Some(());
        }
    };
    write(&mut all[who], notes);
    let named = |name| all[who].album.people().named(name).unwrap();
    match step {
        Say(name, file, presence) => assert_eq!(named(name).is_in(&blob(file)), presence != Presence::Not),
        Rename(_, new) => assert!(named(new).name.eq_ignore_ascii_case(new)),
        Hide(name, is_hidden) => assert_eq!(named(name).is_hidden, is_hidden),
        _ => {}
    }
    Some(())
}

/// For each name in lower case: whether it is hidden, and whether it is in each file.
type Seen = BTreeMap<String, (bool, [bool; 3])>;

fn seen(album: &Album) -> Seen {
    let of_person = |person: &crdt::note::people::Person| {
        let files = FILES.map(|file| person.is_in(&blob(file)));
        assert_eq!(files, FILES.map(|file| album.people_in(&blob(file)).any(|it| it.0.name == person.name)));
        (person.name.to_lowercase(), (person.is_hidden, files))
    };
    album.people().all().iter().map(of_person).collect()
}

/// The rules of protocol.md §22, applied plainly to the live facts.
fn by_the_rules(album: &Album) -> Seen {
    let mut elements: Vec<_> = album.elements().collect();
    let lamport = |hash| album.ops().find(|op| op.hash == hash).unwrap().header.lamport;
    elements.sort_by_cached_key(|it| (lamport(it.id.header), it.id.actor, it.id.header, it.id.seq));
    let mut slots = BTreeMap::new();
    for element in elements {
        if let Fact::Note(note) = element.fact {
            slots.insert((note.key, note.field, note.image), note.value);
        }
    }
    let value = |key: &str, field, file| slots.get(&(key.to_owned(), field, file)).and_then(Option::as_deref);
    let keys = slots.keys().map(|slot| &slot.0[..]);
    let keys: Vec<&str> = keys.filter(|key| value(key, Field::Listed, None) != Some("forgotten")).collect();
    let mut people = Seen::new();
    for key in &keys {
        // After as many steps as there are keys, it is at its end or in its circle.
        let next = |key| value(key, Field::Same, None).filter(|it| keys.contains(it)).or(Some(key));
        let head = std::iter::successors(Some(*key), |key| next(*key))
            .skip(keys.len())
            .take(keys.len())
            .min()
            .unwrap();
        let name = value(head, Field::Alias, None).or(head.split('\t').next()).unwrap();
        let (is_hidden, files) = people.entry(name.to_lowercase()).or_default();
        *is_hidden |= value(head, Field::Listed, None).is_some();
        for (is_in, file) in files.iter_mut().zip(FILES) {
            *is_in |= value(key, Field::Person, Some(blob(file))).is_some_and(|it| it != "no");
        }
    }
    people
}

fn any_step() -> impl Strategy<Value = (usize, Step)> {
    let presence = select(vec![IN, Presence::Not, Presence::In(Area::new([0.1; 4]))]);
    let parts = (0..16, select(&NAMES[..]), select(&NAMES[..]), select(&FILES[..]), presence, 0..3usize);
    let step = parts.prop_map(|(kind, name, other, file, presence, peer)| match kind {
        0..4 => Say(name, file, presence),
        4 => Import(name, file),
        5 => Rename(name, other),
        6..10 => Merge(name, other),
        10 => Split(name),
        11 => Hide(name, peer > 0),
        12 => Forget(name),
        13 => Undo,
        _ => Pull(peer),
    });
    (0..3usize, step)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 96, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_order_gives_the_people_of_the_plain_model(
        steps in proptest::collection::vec(any_step(), 1..80),
        deliveries in proptest::collection::vec(any::<Index>(), 0..100),
    ) {
        let mut all = family();
        for (who, step) in steps {
            take(&mut all, who, step);
            prop_assert_eq!(seen(&all[who].album), by_the_rules(&all[who].album));
        }
        meet(&mut all);
        let ops: Vec<_> = all[0].album.ops().cloned().collect();
        let mut late = Album::empty(all[0].album.id());
        for op in deliveries.iter().map(|index| index.get(&ops)).chain(ops.iter().rev()) {
            late.receive(op.clone(), Trust::Stored);
        }
        let late = through_a_checkpoint(&late);
        prop_assert_eq!(seen(&late), by_the_rules(&late));
        let whole = |album: &Album| format!("{:?}", FILES.map(|file| album.presences(&blob(file))));
        for peer in &all {
            prop_assert_eq!(whole(&peer.album), whole(&late));
        }
    }
}

#[test]
fn what_two_do_apart_comes_together() {
    // Oma is in `a` and Gran in `b`. Two members take steps apart and meet, and the third goes on.
    let check = |steps: [&[Step]; 3], expect: [&str; 3]| {
        let mut all = family();
        let rounds = [
            (0, &[Say("Oma", "a", IN), Say("Gran", "b", IN)][..]),
            (1, steps[0]),
            (2, steps[1]),
            (0, steps[2]),
        ];
        for (who, steps) in rounds {
            steps.iter().for_each(|step| take(&mut all, who, *step).unwrap());
            if who != 1 {
                meet(&mut all);
            }
        }
        assert_eq!(FILES.map(|file| all[1].album.names_in(&blob(file)).join(" ")), expect, "{steps:?}");
    };
    let (merge, rename, in_c) = (Merge("Oma", "Gran"), Rename("Oma", "Li"), Say("Oma", "c", IN));
    check([&[Say("Éva", "a", IN)], &[Say("éva", "c", IN)], &[]], ["Oma Éva", "Gran", "Éva"]);
    check([&[rename], &[in_c], &[]], ["Li", "Gran", "Li"]);
    check([&[rename], &[], &[in_c]], ["Li", "Gran", "Oma"]);
    check([&[rename], &[], &[Import("Oma", "c")]], ["Li", "Gran", "Li"]);
    check([&[rename], &[], &[in_c, Import("Oma", "a")]], ["Li", "Gran", "Oma"]);
    check([&[merge], &[Rename("Gran", "Li"), in_c], &[]], ["Li", "Li", "Li"]);
    check([&[merge], &[in_c], &[Split("Gran")]], ["Oma", "Gran", "Oma"]);
    check([&[merge], &[Merge("Gran", "Oma")], &[]], ["Gran", "Gran", ""]);
    check([&[merge], &[Merge("Gran", "Oma")], &[Split("Oma")]], ["Oma", "Gran", ""]);
    check([&[merge], &[Forget("Gran")], &[]], ["Oma", "", ""]);
    check([&[Forget("Oma")], &[in_c], &[Import("Oma", "b")]], ["", "Gran", ""]);
    check([&[Forget("Oma")], &[], &[in_c]], ["", "Gran", "Oma"]);
    check([&[Forget("Oma"), Undo], &[in_c], &[]], ["Oma", "Gran", "Oma"]);
    check([&[Say("Oma", "c", Presence::Not)], &[], &[Import("Oma", "c")]], ["Oma", "Gran", ""]);
}

#[test]
fn a_member_at_the_limits_names_no_more_and_hinders_nobody() {
    let mut all = family();
    let note = |n: usize| {
        let file = blob(if n < PEOPLE_PER_FILE_MAX { "a" } else { "b" });
        Note { key: n.to_string(), ..Note::of_file(file, Field::Person, Some("yes".into()), AT) }
    };
    write(&mut all[1], (1..PEOPLE_PER_MEMBER_MAX).map(note).collect());
    let mut naming = Naming::new(&all[1].album, Some(all[1].author.user()), AT);
    assert_eq!(naming.say("last", blob("a"), IN), Ok(true));
    assert_eq!(naming.say("one more", blob("c"), IN), Err(TooMany::InAlbum));
    assert_eq!(naming.say("4000", blob("a"), IN), Err(TooMany::InFile));
    assert_eq!(naming.say("4000", blob("c"), IN), Ok(true));
    // A changed program goes on, and merges them in one long chain.
    let merge =
        |n: usize| Note { key: n.to_string(), ..Note::of_album(Field::Same, Some((n + 1).to_string()), AT) };
    write(&mut all[1], (1..2 * PEOPLE_PER_MEMBER_MAX).map(merge).collect());
    pull(&mut all, 2, 1);
    take(&mut all, 2, Say("Oma", "c", IN));
    assert_eq!(Vec::from_iter(seen(&all[2].album).into_keys()), ["9999", "oma"]);
}

#[test]
fn only_the_owner_forbids_faces() {
    let mut all = family();
    for who in [1, 0] {
        write(&mut all[who], vec![Note::of_album(Field::Faces, Some("no".into()), AT)]);
        meet(&mut all);
        assert_eq!(all[2].album.forbids_faces(), who == 0);
    }
}

#[test]
fn a_box_is_inside_the_picture() {
    assert_eq!(Area::new([-0.1, 0.8, 0.3, 0.3]).unwrap().parts(), [0.0, 0.8, 0.2, 0.2]);
    for outside in
        [[1.0, 0.0, 0.1, 0.1], [0.5, 0.5, -0.1, 0.1], [0.0, 0.0, 640.0, 480.0], [0.0; 4], [f64::NAN; 4]]
    {
        assert_eq!(Area::new(outside), None);
    }
    let is_read = |value: &str| {
        let note =
            Note { key: "Oma".into(), ..Note::of_file(blob("a"), Field::Person, Some(value.into()), AT) };
        matches!(Fact::read(&Fact::Note(note).to_text()), Ok(Fact::Note(_)))
    };
    assert!(is_read("0,0,10000,10000"));
    assert!(
        !["1,0,10000,10000", "0,0,0,1", "1,1,1", "1,1,1,1,1", "65535,1,1,1", "maybe"]
            .into_iter()
            .any(is_read)
    );
}
