//! Notes: captions, tags, comments, new names, dates, turns and what the owner says about the album.

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::fact::{Fact, Role};
use crdt::id::HeaderHash;
use crdt::limits::{TAG_BYTES_MAX, WORDS_BYTES_MAX};
use crdt::name::NameError;
use crdt::note::{self, Field, Note, NoteStanding, YES};
use crdt::op::{Op, fact_hash, facts_root};
use crdt::story::SceneAct;
use crdt::{Album, Draft, Found, Trust};
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::RngSeed;

use crate::checkpoint::through_a_checkpoint;
use crate::world::{AT, OpBuilder, Peer, blob, chat, image, meet, peers, pull, role};

const FILES: [&str; 2] = ["a.jpg", "b.jpg"];

fn caption(text: &str) -> Fact {
    Note::of_file(blob("a.jpg"), Field::Caption, Some(text.into()), AT).into()
}

fn tag(is_on: bool) -> Fact {
    Note::tag(blob("a.jpg"), "beach", is_on, AT).into()
}

fn rename(file: &str, name: &str) -> Fact {
    Note { key: file.into(), ..Note::of_file(blob(file), Field::Name, Some(name.into()), AT) }.into()
}

/// The owner, two contributors and a viewer, with two images.
fn family() -> Vec<Peer> {
    let mut all = peers(&[(b'A', Role::Contributor), (b'B', Role::Contributor), (b'V', Role::Viewer)]);
    all[0].write(&FILES.map(image), &[]);
    meet(&mut all);
    all
}

fn undo(peer: &mut Peer, which: Option<HeaderHash>) -> Option<HeaderHash> {
    let plan = peer.album.undo(&peer.author.user(), &peer.author.device.public(), which.as_ref()).ok()?;
    Some(peer.album.author_revision(&peer.author, &plan.revision).ok()?[0].hash)
}

fn tags(album: &Album) -> Vec<&str> {
    album.tags(&blob("a.jpg")).collect()
}

/// The values of the notes about `a.jpg`, the oldest first, with what has become of them.
fn standings(album: &Album) -> Vec<(Option<String>, NoteStanding)> {
    let standing = |scene: crdt::story::Scene| match scene.act {
        SceneAct::Noted { note, standing, .. } => Some((note.value, standing)),
        _ => None,
    };
    album.story(&blob("a.jpg")).scenes.into_iter().filter_map(standing).collect()
}

/// All that people see of the notes.
fn seen(album: &Album) -> String {
    let of_file = |file| {
        let values = [Field::Caption, Field::Taken, Field::Place].map(|field| album.noted(&file, field));
        (values, album.turn(&file), album.tags(&file).collect::<Vec<_>>(), album.comments(&file))
    };
    let of_album = (album.description(), album.cover(), album.is_deleted());
    let mut glances: Vec<_> = album.glances().map(|glance| (glance.file, glance.taken)).collect();
    glances.sort();
    let images = (album.images().collect::<Vec<_>>(), glances, album.gone());
    format!("{:?}", (FILES.map(blob).map(of_file), of_album, images, standings(album), album.digest()))
}

/// A note of any field. There are few values, so that they meet.
fn any_note() -> impl Strategy<Value = Note> {
    (0..Field::ALL.len() + 4, 0..2usize, 0..3usize).prop_map(|(field, file, choice)| {
        let field = Field::ALL.get(field).copied().unwrap_or(Field::Tag);
        let value = match field {
            Field::Caption
            | Field::Comment
            | Field::Description
            | Field::Published
            | Field::Chapter
            | Field::Intro => {
                format!("words {choice}")
            }
            Field::Tag | Field::Deleted => YES.to_owned(),
            Field::Name => FILES[choice % 2].to_owned(),
            Field::Person | Field::Faces => "no".to_owned(),
            Field::Alias | Field::Same => format!("person {choice}"),
            Field::Listed => "hidden".to_owned(),
            Field::Rank => format!("8{choice}"),
            Field::Position => format!("0123456789ab/8{choice}"),
            Field::Taken => format!("197{choice}-08-17T00:00:00"),
            Field::Place => format!("41.{choice},-12"),
            Field::Source => format!("google 41.{choice},-12"),
            Field::Turn => (90 * (choice + 1)).to_string(),
            Field::Cover | Field::Top => blob(FILES[choice % 2]).hex(),
        };
        let key = match field {
            Field::Tag => ["beach", "rome"][file],
            Field::Name => FILES[file],
            Field::Source | Field::Published => "place",
            Field::Person | Field::Alias | Field::Same | Field::Listed => "person 0",
            Field::Chapter | Field::Intro | Field::Rank => "0123456789ab",
            _ => "",
        };
        let image = (!field.is_of_album()).then(|| blob(FILES[if field == Field::Tag { 0 } else { file }]));
        let value = (choice < 2 || field == Field::Comment).then_some(value);
        Note { image, field, key: key.into(), value, at: AT }
    })
}

#[derive(Debug, Clone)]
enum Step {
    Write(Vec<Note>),
    Undo,
    /// Receives all that this peer has.
    Pull(usize),
    /// The owner removes an image, or adds it again.
    Toggle(usize),
    /// The owner takes A's right to write, so that what A writes meanwhile is held.
    Limit,
}

fn any_step() -> impl Strategy<Value = (usize, Step)> {
    let step = prop_oneof![
        24 => proptest::collection::vec(any_note(), 1..3).prop_map(Step::Write),
        4 => Just(Step::Undo),
        12 => (0..4usize).prop_map(Step::Pull),
        2 => (0..2usize).prop_map(Step::Toggle),
        1 => Just(Step::Limit),
    ];
    (0..4usize, step)
}

fn play(steps: Vec<(usize, Step)>) -> Vec<Peer> {
    let mut all = family();
    for (who, step) in steps {
        match step {
            // It fails for those who lack the right.
            Step::Write(notes) => drop(
                all[who].ask(Draft { facts: notes.into_iter().map(Fact::Note).collect(), removes: vec![] }),
            ),
            Step::Undo => drop(undo(&mut all[who], None)),
            Step::Pull(from) => pull(&mut all, who, from),
            Step::Toggle(file) => match all[0].album.images_of_blob(&blob(FILES[file])).pop() {
                Some(view) => drop(all[0].kill(view.id)),
                None => drop(all[0].say(image(FILES[file]))),
            },
            Step::Limit => drop(all[0].say(role(b'A', Role::Viewer))),
        }
    }
    all
}

/// Compares the album's tables with the rules of protocol.md §22, applied plainly to its live facts.
fn check_by_the_rules(album: &Album) {
    let op = |hash: HeaderHash| album.ops().find(|op| op.hash == hash).unwrap();
    let past = |hash: HeaderHash| {
        let (mut past, mut next) = (BTreeSet::new(), vec![hash]);
        while let Some(header) = next.pop().map(|hash| &op(hash).header) {
            let deps =
                header.deps.iter().map(|dep| album.ops().find(|op| op.reference() == *dep).unwrap().hash);
            next.extend(deps.chain(header.prev).filter(|parent| past.insert(*parent)));
        }
        past
    };
    let note_of = |element: crdt::Element| {
        if let Fact::Note(note) = element.fact { Some((element.id, note)) } else { None }
    };
    let mut notes: Vec<_> = album.elements().filter_map(note_of).collect();
    notes.retain(|(id, note)| note.image.is_some() || album.author_of(&id.header) == album.owner());
    notes.sort_by_key(|(id, _)| (op(id.header).header.lamport, id.actor, id.header, id.seq));
    let of = |image, field| notes.iter().filter(move |(_, note)| (note.image, note.field) == (image, field));
    let last = |image, field| of(image, field).next_back().and_then(|(_, note)| note.value.as_deref());
    for name in FILES {
        let file = Some(blob(name));
        for field in [Field::Caption, Field::Taken, Field::Place, Field::Turn] {
            assert_eq!(album.noted(&blob(name), field), last(file, field));
        }
        let places = album.places().filter(|it| Some(it.0) == file).map(|(_, degrees)| degrees);
        assert_eq!(Vec::from_iter(places), Vec::from_iter(album.place(&blob(name))));
        for view in album.images_of_blob(&blob(name)) {
            assert_eq!(view.image.name, last(file, Field::Name).unwrap_or(name));
            assert_eq!(view.image.taken.as_deref(), last(file, Field::Taken));
            assert_eq!(album.image_named(&view.name), Found::One(view));
        }
        let stands = |(id, note): &&(crdt::FactId, Note)| {
            let mut removals =
                of(file, Field::Tag).filter(|(_, other)| other.key == note.key && other.value.is_none());
            let had_seen = |other: &crdt::FactId| {
                (other.header == id.header && other.seq > id.seq) || past(other.header).contains(&id.header)
            };
            note.value.is_some() && !removals.any(|(other, _)| had_seen(other))
        };
        let tags: BTreeSet<&str> = of(file, Field::Tag).filter(stands).map(|(_, note)| &*note.key).collect();
        assert_eq!(album.tags(&blob(name)).collect::<Vec<_>>(), Vec::from_iter(tags));
        let comments: Vec<_> = album.comments(&blob(name)).iter().map(|comment| comment.id).collect();
        assert_eq!(comments, of(file, Field::Comment).map(|(id, _)| *id).collect::<Vec<_>>());
        let words = |field| {
            let wanted = album.words().filter(|words| (Some(words.0), words.1) == (file, field));
            wanted.map(|(.., text)| text).collect::<Vec<_>>()
        };
        assert_eq!(words(Field::Caption), Vec::from_iter(last(file, Field::Caption)));
        assert_eq!(words(Field::Tag), album.tags(&blob(name)).collect::<Vec<_>>());
        let said = of(file, Field::Comment).rev().filter_map(|(_, note)| note.value.as_deref());
        assert_eq!(words(Field::Comment), said.collect::<Vec<_>>());
    }
    assert_eq!(album.description(), last(None, Field::Description));
    assert_eq!(album.is_deleted(), last(None, Field::Deleted).is_some());
    let is_here = |hex: &&str| album.images().any(|view| view.image.hash.hex() == *hex);
    assert_eq!(album.cover().map(|file| file.hex()).as_deref(), last(None, Field::Cover).filter(is_here));
}

/// 64 cases with a fixed seed; `PROPTEST_CASES` asks for more, and other ones.
pub(crate) fn config() -> ProptestConfig {
    match std::env::var_os("PROPTEST_CASES") {
        Some(_) => ProptestConfig::default(),
        None => ProptestConfig { rng_seed: RngSeed::Fixed(34), ..ProptestConfig::with_cases(64) },
    }
}

proptest! {
    #![proptest_config(config())]

    /// The ops come in any order, some many times, and the replica is restarted from its checkpoint at a cut.
    #[test]
    fn any_order_repetition_and_cut_gives_one_result(
        steps in proptest::collection::vec(any_step(), 1..60),
        deliveries in proptest::collection::vec(any::<Index>(), 0..150),
    ) {
        let mut all = play(steps);
        all.iter().for_each(|peer| check_by_the_rules(&peer.album));
        meet(&mut all);
        let ops: Vec<Arc<Op>> = all[0].album.ops().cloned().collect();
        let mut late = Album::empty(all[0].album.id());
        late.receive(ops[0].clone(), Trust::Stored);
        for index in deliveries {
            late.receive(index.get(&ops).clone(), Trust::Stored);
        }
        late.check_invariants().unwrap();
        check_by_the_rules(&late);
        let mut late = through_a_checkpoint(&late);
        for op in ops.iter().rev() {
            late.receive(op.clone(), Trust::Stored);
        }
        late.check_invariants().unwrap();
        check_by_the_rules(&late);
        for peer in &all {
            prop_assert_eq!(seen(&peer.album), seen(&late));
        }
    }

    #[test]
    fn an_undo_shows_what_was_before_and_its_undo_what_was_after(
        steps in proptest::collection::vec(any_step(), 0..20),
        note in any_note(),
    ) {
        let mut all = play(steps);
        meet(&mut all);
        let values = |album: &Album| {
            let of_file = |file| {
                let comments: Vec<_> = album.comments(&file).into_iter().map(|it| it.note).collect();
                (Field::ALL.map(|field| album.noted(&file, field)).map(|it| it.map(str::to_owned)), comments)
            };
            let names: Vec<_> = album.images().map(|view| view.name).collect();
            format!("{:?}", (FILES.map(blob).map(of_file), tags(album), names, album.description(), album.cover(), album.is_deleted()))
        };
        let before = values(&all[0].album);
        all[0].say(note.into());
        let after = values(&all[0].album);
        let undone = undo(&mut all[0], None);
        prop_assert_eq!(values(&all[0].album), before);
        undo(&mut all[0], undone).unwrap();
        prop_assert_eq!(values(&all[0].album), after);
    }
}

#[test]
fn of_two_captions_written_apart_one_counts_and_the_story_has_the_other() {
    let mut all = family();
    all[0].say(caption("first"));
    meet(&mut all);
    all[1].say(caption("by A"));
    all[2].say(caption("by B"));
    meet(&mut all);
    let winner = all[0].album.caption(&blob("a.jpg")).unwrap().to_owned();
    let loser = if winner == "by A" { "by B" } else { "by A" };
    let expect =
        [("first", NoteStanding::Replaced), (loser, NoteStanding::Lost), (&winner, NoteStanding::Counts)];
    for peer in &all {
        assert_eq!(standings(&peer.album), expect.map(|(text, standing)| (Some(text.to_owned()), standing)));
    }
}

#[test]
fn a_tag_added_beside_its_removal_stays() {
    let mut all = family();
    all[0].say(tag(true));
    meet(&mut all);
    // The removal comes last in the total order.
    all[1].say(chat("one more op"));
    all[1].say(tag(false));
    assert_eq!(tags(&all[1].album), [""; 0]);
    all[2].say(tag(true));
    meet(&mut all);
    assert!(all.iter().all(|peer| tags(&peer.album) == ["beach"]));
    assert_eq!(
        standings(&all[0].album)[1..],
        [(Some(YES.into()), NoteStanding::Counts), (None, NoteStanding::Lost)]
    );
    all[1].say(tag(false));
    meet(&mut all);
    assert_eq!(tags(&all[0].album), [""; 0]);
}

#[test]
fn the_undo_of_an_undo_does_not_overwrite_what_came_since() {
    let mut all = family();
    all[1].say(caption("by A"));
    let undone = undo(&mut all[1], None);
    all[2].say(caption("by B"));
    meet(&mut all);
    undo(&mut all[1], undone).unwrap();
    assert_eq!(all[1].album.caption(&blob("a.jpg")), Some("by B"));
}

#[test]
fn a_new_name_finds_the_image_also_in_the_trash_and_equal_ones_are_told_apart() {
    let mut all = family();
    all[1].say(rename("a.jpg", "z.jpg"));
    assert_eq!(all[1].names(), ["b.jpg", "z.jpg"]);
    assert_eq!(all[1].album.image_named("a.jpg"), Found::None);
    all[2].say(rename("b.jpg", "z.jpg"));
    meet(&mut all);
    let second = format!("z.jpg~{}", &blob("b.jpg").hex()[..6]);
    assert_eq!(all[3].names(), ["z.jpg", &second]);
    let Found::One(view) = all[0].album.image_named(&second) else { panic!() };
    assert_eq!(view.added_by, all[0].author.user());
    all[0].kill(view.id);
    assert_eq!(all[0].album.gone()[0].name, "z.jpg");
}

#[test]
fn the_mark_of_the_entries_changes_with_them_their_names_and_dates_only() {
    let mut owner = family().remove(0);
    let mut changes_mark = |fact: Fact| {
        let before = owner.album.entries_mark();
        owner.say(fact);
        owner.album.entries_mark() != before
    };
    assert_eq!([caption("a"), tag(true), chat("hello")].map(&mut changes_mark), [false; 3]);
    let date = Note::of_file(blob("a.jpg"), Field::Taken, Some("2024-07-14T12:00:00".into()), AT);
    assert_eq!([rename("a.jpg", "z.jpg"), date.into(), image("c.jpg")].map(changes_mark), [true; 3]);
}

#[test]
fn viewers_may_comment_and_only_the_owner_speaks_for_the_album() {
    let mut all = family();
    assert!(all[3].ask(Draft { facts: vec![caption("mine")], removes: vec![] }).is_err());
    all[3].say(Note::of_file(blob("a.jpg"), Field::Comment, Some("nice".into()), AT).into());
    all[1].say(Note::of_album(Field::Deleted, Some(YES.into()), AT).into());
    meet(&mut all);
    assert_eq!((all[0].album.comments(&blob("a.jpg")).len(), all[0].album.chat().count()), (1, 0));
    assert!(!all[0].album.is_deleted());
    undo(&mut all[3], None).unwrap();
    assert_eq!(all[3].album.comments(&blob("a.jpg")), []);
}

#[test]
fn notes_have_the_form_of_the_protocol_and_malformed_ones_are_kept_unread() {
    let file = serde_json::to_string(&blob("a.jpg")).unwrap();
    let note = |rest: &str| format!(r#"{{"kind":"note",{rest}}}"#).replace("FILE", &file);
    assert_eq!(
        tag(true).to_text(),
        note(r#""field":"tag","at":1700000000000,"image":FILE,"key":"beach","value":"yes""#)
    );
    let comment = Fact::from(Note::of_file(blob("a.jpg"), Field::Comment, Some("hi".into()), 1));
    assert_eq!(comment.to_text(), format!(r#"{{"kind":"chat","image":{file},"comment":"hi","at":1}}"#));
    let long = format!(r#""field":"caption","image":FILE,"value":"{}""#, "x".repeat(WORDS_BYTES_MAX + 1));
    for rest in [
        r#""field":"mood","image":FILE"#,
        r#""field":"caption","value":"no file""#,
        r#""field":"caption","image":FILE,"value":"""#,
        r#""field":"comment","image":FILE,"value":"needs no contributor""#,
        r#""field":"name","image":FILE,"key":"a.jpg","value":"../a.jpg""#,
        r#""field":"turn","image":FILE,"value":"45""#,
        r#""field":"taken","image":FILE,"value":"1974""#,
        r#""field":"tag","image":FILE,"value":"yes""#,
        r#""field":"deleted","image":FILE,"value":"yes""#,
        &long,
    ] {
        assert_eq!(
            Fact::read(&note(&format!(r#""at":1,{rest}"#))),
            Ok(Fact::Opaque { kind: "note".into() }),
            "{rest}"
        );
    }

    // Another spelling, with a key of a later program, counts and is passed on as it came.
    let mut all = peers(&[]);
    let text = note(r#""value":"odd", "later":[1],"image":FILE,"at":1,"field":"caption""#);
    let last = all[0].album.ops().last().cloned().unwrap();
    let mut header =
        OpBuilder::new(&all[0].author, all[0].album.id(), Some(&last), &[]).facts(&[caption("odd")]).header();
    header.root = Some(facts_root(std::iter::once(fact_hash(&text))));
    let op = Op::sign(&header, std::slice::from_ref(&text), &all[0].author.device).unwrap();
    all[0].album.receive(Arc::new(op), Trust::Verify);
    let album = through_a_checkpoint(&all[0].album);
    assert_eq!((album.caption(&blob("a.jpg")), album.elements().last().unwrap().text), (Some("odd"), text));
}

#[test]
fn words_and_tags_at_their_limits_and_one_past() {
    let too_long = |bytes, limit| Err(NameError::TooLong { bytes, limit });
    assert_eq!(note::words(&"x".repeat(WORDS_BYTES_MAX + 1)), too_long(WORDS_BYTES_MAX + 1, WORDS_BYTES_MAX));
    assert_eq!(note::tag(&"x".repeat(TAG_BYTES_MAX + 1)), too_long(TAG_BYTES_MAX + 1, TAG_BYTES_MAX));
    assert_eq!(note::words(" e\u{301}\r\nb\rc "), Ok("\u{e9}\nb\nc".into()));
    assert_eq!(note::tag(" new\t york "), Ok("new york".into()));
    assert_eq!(
        (note::words("\u{1b}[2J"), note::tag(" ")),
        (Err(NameError::Character('\u{1b}')), Err(NameError::Empty))
    );
    // Whatever passes can be written, also where each character takes two bytes in JSON.
    let mut all = peers(&[]);
    let most_quotes =
        (1..=WORDS_BYTES_MAX).rev().find_map(|count| note::words(&"\"".repeat(count)).ok()).unwrap();
    assert!(most_quotes.len() > 1_900);
    let longest_tag = Note::tag(blob("a.jpg"), &note::tag(&"x".repeat(TAG_BYTES_MAX)).unwrap(), true, AT);
    all[0].write(&[caption(&most_quotes), caption(&"x".repeat(WORDS_BYTES_MAX)), longest_tag.into()], &[]);
}

#[test]
fn a_place_is_two_plain_numbers_on_the_earth() {
    let (mut owner, file) = (family().remove(0), blob("a.jpg"));
    let longest = (-89.123_456_7, -179.123_456_7);
    for degrees in [(90.0, -180.0), (0.0, 100.0), longest] {
        owner.say(Note::of_file(file, Field::Place, Some(note::place(degrees)), AT).into());
        assert_eq!(owner.album.place(&file), Some(degrees));
    }
    for value in ["90.1,0", "0,180.1", "NaN,1", "1e1,1", "1", "1,2,3", "-89.1234567,-179.12345678"] {
        let text = Fact::from(Note::of_file(file, Field::Place, Some(value.into()), AT)).to_text();
        assert!(matches!(Fact::read(&text), Ok(Fact::Opaque { .. })), "{value}");
    }
}

#[test]
fn a_viewer_has_a_name_to_show_which_is_no_chat_and_no_command() {
    let called = |name: &str, at| crdt::fact::Called { at, name: name.into() };
    let text = |name: &str| Fact::Called(called(name, 1)).to_text();
    assert_eq!(text("Oma Li"), r#"{"kind":"chat","called":"Oma Li","at":1}"#);
    assert!(matches!(Fact::read(&text(&"a".repeat(64))), Ok(Fact::Called(_))));
    assert_eq!(Fact::read(&text(&"a".repeat(65))), Ok(Fact::Opaque { kind: "chat".into() }));

    let mut all = family();
    let commands = all[0].album.history().count();
    all[3].say(Fact::Called(called("Oma Li", 2)));
    all[3].say(Fact::Called(called("chosen earlier", 1)));
    meet(&mut all);
    let album = &all[0].album;
    assert_eq!(album.called(&all[3].author.user()), Some(called("Oma Li", 2)));
    assert_eq!(album.called(&all[0].author.user()), None);
    assert_eq!((album.chat().count(), album.history().count()), (0, commands));
}
