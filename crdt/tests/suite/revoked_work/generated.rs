//! Three computers edit an album at random and hear of each other, and one of them is revoked on the way. Each rule is then checked
//! against a log of what everybody did. Every command has a time of its own, by which its repetition is recognised.

use std::collections::{BTreeMap, BTreeSet};

use crdt::fact::{Fact, Role};
use crdt::id::{HeaderHash, UserId};
use crdt::note::Field;
use crdt::{Album, Draft, FactId};
use proptest::prelude::*;
use proptest::sample::select;

use super::{Step, Theft, edit, entries, is_empty, limit, note, photo, purge};
use crate::notes::config;
use crate::world::{AT, blob, user};

const PHOTOS: [&str; 3] = ["old", "new", "newer"];
/// A contributor, a viewer and a stranger.
const MEMBERS: [u8; 3] = *b"ABE";

#[derive(Debug, Clone, Copy, PartialEq)]
enum Computer {
    Lost,
    Here,
    Other,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Act {
    Add(&'static str),
    Remove(&'static str),
    Purge(&'static str),
    Caption(&'static str),
    Edit(&'static str),
    Comment(&'static str),
    Grant(u8, Role),
    Limit(u8, Role),
    /// A harmless line of chat, and a short life for the trash, in one command.
    Expiry,
    Pull(Computer),
}

#[derive(Debug, Clone)]
struct Script {
    person: u8,
    /// Each act says whether its id is typed, if it comes to be on hold.
    acts: Vec<(Computer, Act, bool)>,
    /// The number of acts before the revocation.
    revoked_after: usize,
    paused: Option<u8>,
}

fn script() -> impl Strategy<Value = Script> {
    let name = || select(&PHOTOS);
    let member = || select(&MEMBERS);
    let computer = || select(&[Computer::Lost, Computer::Lost, Computer::Here, Computer::Other]);
    let act = prop_oneof![
        4 => name().prop_map(Act::Add),
        3 => name().prop_map(Act::Remove),
        1 => name().prop_map(Act::Purge),
        2 => name().prop_map(Act::Caption),
        2 => name().prop_map(Act::Edit),
        1 => name().prop_map(Act::Comment),
        2 => (member(), select(&[Role::Viewer, Role::Contributor])).prop_map(|(who, role)| Act::Grant(who, role)),
        3 => (member(), select(&[Role::None, Role::Viewer])).prop_map(|(who, role)| Act::Limit(who, role)),
        1 => Just(Act::Expiry),
        3 => select(&[Computer::Lost, Computer::Here, Computer::Other]).prop_map(Act::Pull),
    ];
    let acts = prop::collection::vec((computer(), act, prop::bool::weighted(0.3)), 1..32);

    (select(b"OOC"), acts, 0..12_usize, prop::option::weighted(0.3, member()))
        .prop_map(|(person, acts, revoked_after, paused)| Script { person, acts, revoked_after, paused })
}

/// A command that was given.
struct Deed {
    by: Computer,
    act: Act,
    id: HeaderHash,
    at: u64,
    draft: Draft,
    /// Whether its computer had received the revocation.
    knew_of_revocation: bool,
}

/// What an act writes in this album.
fn draft_of(act: Act, album: &Album, at: u64) -> Draft {
    let text = at.to_string();
    let (facts, removes) = match act {
        Act::Add(name) if !album.has_file(&blob(name)) => (vec![photo(name, at)], vec![]),
        Act::Remove(name) => (vec![], entries(album, name)),
        Act::Purge(name) if album.has_file(&blob(name)) => (vec![purge(name, at)], entries(album, name)),
        Act::Caption(name) => (vec![note(name, Field::Caption, &text, at)], vec![]),
        Act::Edit(name) => (vec![edit(name, &text, at)], vec![]),
        Act::Comment(name) => (vec![note(name, Field::Comment, &text, at)], vec![]),
        Act::Grant(person, role) => {
            (vec![Fact::Grant { user: user(person), role, name: text, at, invite: None }], vec![])
        }
        Act::Limit(person, role) => (vec![limit(person, role, at)], vec![]),
        Act::Expiry => (vec![Fact::Chat { text, at }, Fact::Expiry { after: 86_400_000, at }], vec![]),
        Act::Add(_) | Act::Purge(_) | Act::Pull(_) => (vec![], vec![]),
    };
    Draft { facts, removes }
}

/// Plays a script, until `here` has all ops. The deeds are in the order of their times.
fn play(script: &Script) -> (Theft, Vec<Deed>) {
    let mut theft = Theft::of(script.person);
    theft.here.say(photo("old", AT));
    theft.share();
    theft.paused.extend(script.paused.map(user));
    let lost_device = theft.lost.author.device.public();

    let mut deeds = Vec::new();
    for (index, &(by, act, is_named)) in script.acts.iter().enumerate() {
        if index == script.revoked_after.min(script.acts.len() - 1) {
            theft.revoke();
        }
        let mut peers = [&mut theft.lost, &mut theft.here, &mut theft.other];
        if let Act::Pull(from) = act {
            // The lost computer would stop writing if it heard of its revocation.
            let from = peers[from as usize].clone();
            if by != Computer::Lost || !from.album.device_revoked(&user(script.person), &lost_device) {
                peers[by as usize].pull(&from);
            }
            continue;
        }

        let peer = &mut peers[by as usize];
        let at = AT + 1 + index as u64;
        let draft = draft_of(act, &peer.album, at);
        // Only the owner sets the life of the trash.
        let is_allowed = act != Act::Expiry || peer.author.user() == user(b'O');
        if is_empty(&draft) || !is_allowed {
            continue;
        }

        let knew_of_revocation = peer.album.device_revoked(&user(script.person), &lost_device);
        let id = peer.write(&draft.facts, &draft.removes)[0].hash;
        deeds.push(Deed { by, act, id, at, draft, knew_of_revocation });
        if is_named {
            theft.named.insert(id);
        }
    }
    theft.gather();
    (theft, deeds)
}

/// A history, before and after its held work was signed again.
struct Outcome {
    before: Album,
    theft: Theft,
    written: Draft,
    /// The deeds that are on hold, and those that count.
    held: Vec<Deed>,
    valid: Vec<Deed>,
}

impl Outcome {
    fn of(script: &Script) -> Outcome {
        let (mut theft, deeds) = play(script);
        let before = theft.here.album.clone();
        let written = theft.repeat();

        let (held, valid): (Vec<Deed>, _) =
            deeds.into_iter().partition(|deed| before.is_valid(&deed.id) == Some(false));
        assert!(held.iter().all(|deed| deed.by == Computer::Lost));
        Outcome { before, theft, written, held, valid }
    }

    fn after(&self) -> &Album {
        &self.theft.here.album
    }

    fn held_deeds(&self, act: Act) -> impl DoubleEndedIterator<Item = &Deed> {
        self.held.iter().filter(move |deed| deed.act == act)
    }

    fn valid_deeds(&self, act: Act) -> impl DoubleEndedIterator<Item = &Deed> {
        self.valid.iter().filter(move |deed| deed.act == act)
    }

    fn is_named(&self, deed: &Deed) -> bool {
        self.theft.named.contains(&deed.id)
    }

    fn is_repeated(&self, deed: &Deed) -> bool {
        deed.draft.facts.iter().any(|fact| self.written.facts.contains(fact))
    }

    fn has_seen(&self, deed: &Deed, earlier: &HeaderHash) -> bool {
        self.before.sees(&deed.id, earlier)
    }

    /// Rules 1, 2 and 7: all that is written was in a harmless held command, with the same time.
    fn check_origins(&self) {
        let harmless = || self.held.iter().filter(|deed| !matches!(deed.act, Act::Purge(_) | Act::Expiry));

        for fact in &self.written.facts {
            let is_origin = |deed: &Deed| match role_in(fact) {
                Some(change) => deed.draft.facts.iter().any(|held| role_in(held) == Some(change)),
                None => deed.draft.facts.contains(fact),
            };
            assert!(harmless().any(is_origin), "{fact:?}");
        }
        for id in &self.written.removes {
            let fact = self.after().read_fact(id);
            let mut removed = harmless().flat_map(|deed| &deed.draft.removes);
            assert!(removed.any(|held| self.before.read_fact(held) == fact), "{fact:?}");
        }
    }

    /// Rules 3 and 4.
    fn check_member(&self, person: u8) {
        let member = user(person);
        let letter = char::from(person);
        let role_of = |deed: &Deed| match deed.act {
            Act::Grant(who, role) | Act::Limit(who, role) if who == person => Some(role),
            _ => None,
        };
        let held: Vec<&Deed> = self.held.iter().filter(|deed| role_of(deed).is_some()).collect();
        let was = self.before.role_of(&member);
        let is = self.after().role_of(&member);
        let is_paused = self.theft.paused.contains(&member);

        // Access comes only from a named command that no removal follows.
        let last_removal = held.iter().rposition(|deed| role_of(deed) == Some(Role::None));
        let since_removal = &held[last_removal.map_or(0, |index| index + 1)..];
        let named = since_removal.iter().filter(|deed| self.is_named(deed));
        let named_role = named.filter_map(|deed| role_of(deed)).max().unwrap_or(Role::None);
        let had = if is_paused { Role::None } else { was };
        for (_, role, _) in self.written.facts.iter().filter_map(role_in).filter(|it| it.0 == member) {
            assert!(role <= had.max(named_role), "{letter} got the role {role}");
        }

        let Some(last) = held.last() else { return assert_eq!(is, was) };
        let may_answer = |deed: &Deed| deed.by == Computer::Here || self.theft.person != b'O';
        let is_answered = self.valid.iter().any(|deed| {
            role_of(deed).is_some() && deed.at > last.at && deed.knew_of_revocation && may_answer(deed)
        });
        match last.act {
            _ if is_answered && named_role == Role::None => assert_eq!(is, was, "{letter} was decided on"),
            // A limit above the present role would give access, and so falls under rule 3.
            Act::Limit(_, role) if !is_answered && role <= had => {
                assert!(is <= role, "{letter} is still {is}")
            }
            _ => {}
        }
    }

    /// Rule 5, and that all other photos are added.
    fn check_additions(&self, name: &'static str) {
        let is_purged_there = self.held_deeds(Act::Purge(name)).next().is_some();

        for deed in self.held_deeds(Act::Add(name)) {
            let is_unseen = |other: &Deed| !self.has_seen(deed, &other.id);
            // An entry that counts is either in the album, or somebody has removed it.
            let is_known_here =
                self.before.has_file(&blob(name)) || self.valid_deeds(Act::Add(name)).any(is_unseen);
            let is_purged_here = self.valid_deeds(Act::Purge(name)).any(is_unseen);

            if is_known_here || is_purged_here || (is_purged_there && !self.is_named(deed)) {
                assert!(!self.is_repeated(deed), "{name} of {} was added", deed.at);
            } else {
                assert!(
                    self.held_deeds(Act::Add(name)).any(|deed| self.is_repeated(deed)),
                    "{name} is missing"
                );
            }
        }
        assert!(
            entries(self.after(), name).len() <= entries(&self.before, name).len().max(1),
            "{name} is doubled"
        );
    }

    /// Rule 8.
    fn check_removals(&self, name: &'static str) {
        let removed_there: BTreeSet<FactId> =
            self.held_deeds(Act::Remove(name)).flat_map(|deed| deed.draft.removes.clone()).collect();
        let is_restored_there = self
            .held_deeds(Act::Add(name))
            .any(|deed| !removed_there.iter().any(|entry| entry.header == deed.id));

        for entry in entries(&self.before, name) {
            let must_stay = is_restored_there || !removed_there.contains(&entry);
            assert_eq!(self.after().is_fact_live(&entry), must_stay, "{name}");
        }
        for deed in self.held_deeds(Act::Add(name)).filter(|deed| self.is_repeated(deed)) {
            let was_removed = removed_there.iter().any(|entry| entry.header == deed.id);
            if !was_removed || !is_restored_there {
                assert_eq!(self.after().has_file(&blob(name)), !was_removed, "{name}");
            }
        }
    }

    /// Whether somebody has edited a photo, and the lost computer's last edit of it had not seen that.
    fn is_edited_meanwhile(&self, name: &'static str) -> bool {
        let Some(last) = self.held_deeds(Act::Edit(name)).next_back() else { return false };
        self.valid_deeds(Act::Edit(name)).any(|deed| !self.has_seen(last, &deed.id))
    }

    /// Rules 6 and 7.
    fn check_notes(&self, name: &'static str) {
        let file = blob(name);

        let shown = match self.held_deeds(Act::Edit(name)).next_back() {
            Some(last) if !self.is_edited_meanwhile(name) => Some(blob(&last.at.to_string()).hex()),
            _ => self.before.noted(&file, Field::Top).map(str::to_owned),
        };
        assert_eq!(self.after().noted(&file, Field::Top), shown.as_deref(), "the picture of {name}");

        let caption = match self.held_deeds(Act::Caption(name)).next_back() {
            Some(last) if self.valid_deeds(Act::Caption(name)).all(|deed| deed.at < last.at) => {
                Some(last.at.to_string())
            }
            _ => self.before.caption(&file).map(str::to_owned),
        };
        assert_eq!(self.after().caption(&file), caption.as_deref(), "the caption of {name}");

        let comments = self.before.comments(&file).len() + self.held_deeds(Act::Comment(name)).count();
        assert_eq!(self.after().comments(&file).len(), comments, "the comments on {name}");
    }

    /// Rule 9, for the owner: exactly the commands of which something was withheld are still listed.
    fn check_settled(&self) {
        let open = self.theft.open_ids();

        for deed in &self.held {
            let is_withheld = match deed.act {
                Act::Purge(_) | Act::Expiry => true,
                Act::Edit(name) => self.is_edited_meanwhile(name),
                Act::Add(name) => {
                    let is_purged_there = self.held_deeds(Act::Purge(name)).next().is_some();
                    is_purged_there && !self.before.has_file(&blob(name)) && !self.is_named(deed)
                }
                Act::Grant(person, role) | Act::Limit(person, role) => {
                    let is_paused = self.theft.paused.contains(&user(person));
                    let had = if is_paused { Role::None } else { self.before.role_of(&user(person)) };
                    let is_removed_later =
                        self.held_deeds(Act::Limit(person, Role::None)).any(|later| later.at > deed.at);
                    role > had && !is_removed_later && !self.is_named(deed)
                }
                _ => false,
            };
            assert_eq!(open.contains(&deed.id), is_withheld, "{:?} of {}", deed.act, deed.at);
        }
    }
}

/// The member, the role and the time of a grant or a limit.
fn role_in(fact: &Fact) -> Option<(UserId, Role, u64)> {
    match *fact {
        Fact::Grant { user, role, at, .. } | Fact::Role { user, role, at } => Some((user, role, at)),
        _ => None,
    }
}

/// The members, and all live facts that are not about members.
fn content(album: &Album) -> (BTreeMap<UserId, Role>, Vec<String>) {
    let facts = album.elements().filter_map(|element| album.read_fact(&element.id));
    let facts = facts.filter(|fact| role_in(fact).is_none() && !matches!(fact, Fact::Accept { .. }));
    let mut texts: Vec<String> = facts.map(|fact| fact.to_text()).collect();
    texts.sort();
    (album.roles(), texts)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..config() })]

    #[test]
    fn only_harmless_held_changes_are_signed_again(script in script()) {
        Outcome::of(&script).check_origins();
    }

    #[test]
    fn members_lose_access_as_they_did_there_and_gain_it_only_by_id(script in script()) {
        let outcome = Outcome::of(&script);
        MEMBERS.into_iter().for_each(|person| outcome.check_member(person));
    }

    #[test]
    fn photos_come_and_go_as_they_did_there_unless_decided_here(script in script()) {
        let outcome = Outcome::of(&script);
        for name in PHOTOS {
            outcome.check_additions(name);
            outcome.check_removals(name);
        }
    }

    #[test]
    fn repeated_notes_outrank_nothing_that_was_decided_meanwhile(script in script()) {
        let outcome = Outcome::of(&script);
        PHOTOS.into_iter().for_each(|name| outcome.check_notes(name));
    }

    #[test]
    fn a_command_stays_listed_while_something_of_it_is_withheld(script in script()) {
        Outcome::of(&Script { person: b'O', ..script }).check_settled();
    }

    /// Rule 7. No id is typed, because typing one again is a new decision.
    #[test]
    fn work_that_was_cut_short_is_finished_by_running_it_again(script in script()) {
        let (mut start, _) = play(&script);
        start.named.clear();
        let mut whole = start.clone();
        whole.repeat();

        for last_step in [Step::Roles, Step::Additions, Step::Removals] {
            let mut resumed = start.clone();
            resumed.repeat_until(last_step);
            resumed.repeat();
            prop_assert_eq!(content(&resumed.here.album), content(&whole.here.album), "{:?}", last_step);
        }
    }
}
