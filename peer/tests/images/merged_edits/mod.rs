//! Three or four members edit one photo, save from editors that have been open for a while, undo, remove and restore the photo,
//! restart, and exchange their ops in any order. They use real albums, and the real rules for merging and for what is shown. Only the
//! pictures are not made: a file is the hash of its recipe. The tests of `editing` have whole nodes. Each new box is
//! checked against marked pixels (`changes.rs`).
//!
//! `MERGE_CASES` sets the number of histories, and `MERGE_SEED` selects other ones.

mod changes;
mod stories;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cli::{Edits, Lineage, due_after_undo, due_merges};

use crdt::fact::{Fact, Image, Role, Version};
use crdt::id::{AlbumSeed, BlobHash, Digest, HeaderHash, Incarnation};
use crdt::keys::{Certificate, KeyPair};
use crdt::note::{Field, Note};
use crdt::op::Op;
use crdt::overruled::mark_as_merge;
use crdt::{Album, Author, Draft, FactId, Trust};
use filters::Recipe;
use node::stacks::Stacks;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestRunner};

use self::changes::{Change, STYLE_SIZE, changed, covers, cuts_of, gained, is_box, is_move, shape, steps_of};

const PHOTO: BlobHash = BlobHash([7; 32]);
const OWNER: usize = 0;
/// After so many rounds in which all members meet and merge, nobody may have anything left to write.
const ROUNDS_MAX: usize = 4;

/// The values of which each member has one to themselves in a history without clashes.
const OWN_VALUES: [Change; 4] = [Change::Look, Change::Crop, Change::Shadows, Change::Warmth];

#[derive(Debug, Clone, Copy)]
enum Event {
    Edit(Change),
    /// Changes the member's own value.
    EditOwn,
    /// Opens the editor, on the picture that the member sees.
    Open,
    /// Saves that picture with one change. After a clash the member insists.
    Save(Change),
    /// Makes a version first, and chooses it later.
    Pick,
    Undo,
    UndoMerge,
    /// The owner removes the photo with the versions that they know, or restores those.
    RemoveOrRestore,
    /// Gets the ops of this member. Members who do not do that are cut off from each other.
    Pull(usize),
    Merge,
    Restart,
    /// The owner removes this member and lets them in again. What they have written meanwhile is on hold.
    Hold,
    /// The owner accepts all that is on hold.
    Accept,
}

struct Member {
    author: Author,
    album: Album,
    /// In the order of receipt.
    ops: Vec<Arc<Op>>,
    /// The commands that can be undone.
    edits: Vec<HeaderHash>,
    merges: Vec<HeaderHash>,
    /// The picture in the open editor, and its steps.
    in_editor: Option<(BlobHash, Vec<String>)>,
}

/// What the test knows of a command that chooses a picture.
#[derive(Default)]
struct Deed {
    writer: usize,
    steps: Vec<String>,
    is_pick: bool,
    /// For a person's edit: the steps that it has brought, and the cuts that it has taken away.
    new_steps: Vec<String>,
    dropped_cuts: BTreeSet<String>,
    /// For a merge: the commands of its rivals.
    merged: BTreeSet<HeaderHash>,
}

struct Group {
    members: Vec<Member>,
    deeds: BTreeMap<HeaderHash, Deed>,
    /// Grows with each command, so that no two of them have the same time or the same value.
    clock: u64,
    merge_count: usize,
    /// The entries that the owner has removed with the photo.
    in_trash: Vec<FactId>,
    /// The cuts that each undo has taken away. Its author saw them, and was asked.
    undos: BTreeMap<HeaderHash, BTreeSet<String>>,
}

fn as_set(steps: &[String]) -> BTreeSet<&String> {
    steps.iter().collect()
}

impl Group {
    fn new(member_count: usize) -> Group {
        let author_of = |number: usize| {
            let [root, device] = [1, 101].map(|seed| KeyPair::from_seed(&[seed + number as u8; 32]));
            let certificate = Certificate::issue(&root, &device.public());
            Author { device, certificate, incarnation: Incarnation([1; 16]) }
        };
        let authors: Vec<Author> = (0..member_count).map(author_of).collect();
        let (mut album, genesis) =
            Album::create(&authors[0], AlbumSeed([0; 16]), "trip", "owner", 0).unwrap();

        let mut facts =
            vec![Fact::Image(Image { shape: shape(), ..Image::classic("kid.jpg", PHOTO, 1000, 0) })];
        for (number, author) in authors.iter().enumerate().skip(1) {
            let name = format!("member{number}");
            facts.push(Fact::Grant {
                user: author.user(),
                role: Role::Contributor,
                name,
                at: 0,
                invite: None,
            });
        }
        let mut ops = vec![genesis];
        ops.extend(album.author(&authors[0], Draft { facts, removes: Vec::new() }).unwrap());

        let member = |author| Member {
            author,
            album: album.clone(),
            ops: ops.clone(),
            edits: Vec::new(),
            merges: Vec::new(),
            in_editor: None,
        };
        Group {
            members: authors.into_iter().map(member).collect(),
            deeds: BTreeMap::new(),
            clock: 0,
            merge_count: 0,
            in_trash: Vec::new(),
            undos: BTreeMap::new(),
        }
    }

    /// The first one counts.
    fn rivals(&self, who: usize) -> Vec<&Deed> {
        self.members[who].album.rival_ids(&PHOTO).iter().map(|id| &self.deeds[&id.header]).collect()
    }

    /// The picture that a member sees, with its steps. `None` if the photo is undecided or removed.
    fn shown(&self, who: usize) -> Option<(BlobHash, Vec<String>)> {
        let album = &self.members[who].album;
        let Some(version) = Stacks::of(album).shown_version(album, &PHOTO) else {
            return album.has_file(&PHOTO).then(|| (PHOTO, Vec::new()));
        };

        let picture = album.images_of_blob(&version.hash).pop()?.image;
        Some((picture.hash, steps_of(&picture.version.unwrap().recipe)))
    }

    fn shown_steps(&self, who: usize) -> Vec<String> {
        self.shown(who).map(|(_, steps)| steps).unwrap_or_default()
    }

    /// A member sees every box that has reached them, unless they also know that somebody who saw it has taken it away.
    fn check_boxes(&self, who: usize) {
        let Some((_, shown)) = self.shown(who) else { return };
        let album = &self.members[who].album;
        let held: BTreeSet<HeaderHash> = album.held().iter().map(|held| held.id).collect();
        let is_known = |command: &HeaderHash| album.author_of(command).is_some() && !held.contains(command);

        let deeds: Vec<&Deed> =
            self.deeds.iter().filter(|(id, _)| is_known(id)).map(|(_, deed)| deed).collect();
        let undone = self.undos.iter().filter(|(id, _)| is_known(id)).flat_map(|(_, cuts)| cuts);
        let dropped: BTreeSet<&String> =
            deeds.iter().flat_map(|deed| &deed.dropped_cuts).chain(undone).collect();

        for step in deeds.iter().flat_map(|deed| &deed.steps).filter(|step| is_box(step)) {
            assert!(
                covers(&shown, step) || dropped.contains(step),
                "member {who} sees under {step}: {shown:?}"
            );
        }
    }

    fn has_conflict(&self, who: usize) -> bool {
        self.rivals(who).windows(2).any(|pair| as_set(&pair[0].steps) != as_set(&pair[1].steps))
    }

    /// Adds a picture, shows it, and moves the member's own replaced edits to the trash.
    fn show(&mut self, who: usize, deed: Deed) -> HeaderHash {
        self.clock += 2;
        let recipe = deed.steps.join("+");

        // Members have two releases, which make different files of one recipe.
        let salt = if deed.merged.is_empty() { self.clock } else { who as u64 % 2 };
        let hash = BlobHash(*blake3::hash(format!("{recipe} {salt}").as_bytes()).as_bytes());
        let version = Version {
            source: PHOTO,
            recipe,
            pixel_engine: "test".into(),
            encoder: "test".into(),
            pixels: Digest(hash.0),
        };
        let at = self.clock - u64::from(deed.is_pick);
        let picture = Image {
            version: Some(Box::new(version)),
            shape: shape(),
            ..Image::classic("edit.jpg", hash, 1000, at)
        };

        let mut facts =
            vec![Fact::Image(picture), Note::of_file(PHOTO, Field::Top, Some(hash.hex()), self.clock).into()];
        if !deed.merged.is_empty() {
            mark_as_merge(&mut facts, hash, self.clock);
        }

        let Member { author, album, ops, .. } = &mut self.members[who];
        let replaced =
            album.unreplaced_values(&PHOTO, Field::Top).into_iter().flatten().filter_map(BlobHash::from_hex);
        let entries = replaced.flat_map(|file| album.images_of_blob(&file));
        let removes: Vec<FactId> =
            entries.filter(|view| view.user == author.user()).map(|view| view.id).collect();

        let written = album.author(author, Draft { facts, removes }).unwrap();

        // An empty op may come first, which joins the branches that its author has seen.
        let command = written.last().unwrap().hash;
        ops.extend(written);
        self.deeds.insert(command, Deed { writer: who, ..deed });
        command
    }

    fn next_number(&self) -> u32 {
        (self.clock / 2 % 99 + 1) as u32
    }

    /// Returns the steps of the new edit, unless the program would refuse it, or nothing changes, or no step is left.
    fn edit(&mut self, who: usize, change: Change, is_pick: bool) -> Option<Vec<String>> {
        let (_, earlier) = self.shown(who)?;
        let steps = changed(&earlier, change, self.next_number());

        let cuts_of_rivals: BTreeSet<String> =
            self.rivals(who).iter().flat_map(|rival| cuts_of(&rival.steps)).collect();
        let dropped_cuts = &cuts_of_rivals - &cuts_of(&steps);
        let may_drop_cuts = matches!(change, Change::Uncover | Change::Uncrop);
        if steps == earlier || (!dropped_cuts.is_empty() && !may_drop_cuts) {
            return None;
        }

        let new_steps = gained(&earlier, &steps);
        self.show_own(who, Deed { steps, is_pick, new_steps, dropped_cuts, ..Deed::default() })
    }

    /// As [`Self::edit`], from the picture in the editor. Without `insists`, nothing is saved after a clash.
    fn save(&mut self, who: usize, change: Change, insists: bool) -> Option<Vec<String>> {
        let (base, earlier) = self.members[who].in_editor.take()?;
        let (_, shown) = self.shown(who)?;
        let in_editor = changed(&earlier, change, self.next_number());

        let album = &self.members[who].album;
        let lineage = Lineage::new(PHOTO, &in_editor.join("+"));
        let merged = Edits::of(album).merge_with_shown(&Stacks::of(album), PHOTO, base, &lineage).unwrap();
        let steps = steps_of(&merged.edit);
        if steps == shown || (merged.has_clash && !insists) {
            return None;
        }

        let new_steps = gained(&earlier, &in_editor);
        assert!(as_set(&new_steps).is_subset(&as_set(&steps)), "{steps:?} lacks the saved {new_steps:?}");
        let of_others = gained(&earlier, &shown);
        assert!(
            merged.has_clash || as_set(&of_others).is_subset(&as_set(&steps)),
            "{steps:?} lacks {of_others:?}"
        );

        // A crop may be overruled. A box goes only if it was taken away in the editor.
        let mut dropped_cuts: BTreeSet<String> =
            self.rivals(who).iter().flat_map(|rival| cuts_of(&rival.steps)).collect();
        dropped_cuts = &dropped_cuts - &cuts_of(&steps);
        dropped_cuts.retain(|cut| !is_box(cut) || (earlier.contains(cut) && !in_editor.contains(cut)));

        let new_steps = gained(&shown, &new_steps);
        self.show_own(who, Deed { steps, new_steps, dropped_cuts, ..Deed::default() })
    }

    fn show_own(&mut self, who: usize, deed: Deed) -> Option<Vec<String>> {
        let steps = deed.steps.clone();
        steps.join("+").parse::<Recipe>().ok()?;

        let command = self.show(who, deed);
        self.members[who].edits.push(command);
        Some(steps)
    }

    fn undo(&mut self, who: usize, command: Option<HeaderHash>) {
        let Some(command) = command else { return };
        let cuts_of_rivals = |group: &Group| -> BTreeSet<String> {
            group.rivals(who).iter().flat_map(|rival| cuts_of(&rival.steps)).collect()
        };
        let cuts_before = cuts_of_rivals(self);

        let Member { author, album, ops, .. } = &mut self.members[who];
        let undo = album.undo(&author.user(), &author.device.public(), Some(&command)).unwrap();
        let written = album.author_revision(author, &undo.revision).unwrap();
        let undo_id = written.last().map(|op| op.hash);
        ops.extend(written);

        self.take_out(who, command, &undo.revision.removes);

        // The program asks before the undo lets its user see more.
        let mut dropped_cuts = &cuts_before - &cuts_of_rivals(self);
        if let Some((_, shown)) = self.shown(who) {
            dropped_cuts.extend(cuts_before.into_iter().filter(|cut| is_box(cut) && !shown.contains(cut)));
        }
        dropped_cuts.extend(self.deeds[&command].new_steps.iter().filter(|step| is_box(step)).cloned());
        self.undos.extend(undo_id.map(|id| (id, dropped_cuts)));
    }

    /// Writes the edit that an undo calls for, after checking it.
    fn take_out(&mut self, who: usize, undone: HeaderHash, removed: &[FactId]) {
        let album = &self.members[who].album;
        let due = due_after_undo(album, removed).pop();
        let (rivals, undone) = (self.rivals(who), &self.deeds[&undone]);
        let own_sliders: Vec<&String> = undone
            .new_steps
            .iter()
            .filter(|step| step.starts_with("warmth") || step.starts_with("shadows"))
            .collect();

        let Some(due) = due else {
            if let ([rival], [slider]) = (&rivals[..], &own_sliders[..]) {
                let is_due =
                    !rival.is_pick && !undone.is_pick && album.has_file(&PHOTO) && rival.steps.len() > 1;
                assert!(!is_due || !rival.steps.contains(slider), "{slider} stays in {:?}", rival.steps);
            }
            return;
        };

        let steps = steps_of(&due.recipe);
        assert!(
            own_sliders.iter().all(|slider| !steps.contains(slider)),
            "{steps:?} still has {own_sliders:?}"
        );
        if let [rival] = &rivals[..] {
            let of_others = gained(&undone.steps, &rival.steps);
            assert!(
                as_set(&of_others).is_subset(&as_set(&steps)),
                "the undo takes {of_others:?} out of {steps:?}"
            );
        }

        let merged = due.rival_ids.iter().map(|id| id.header).collect();
        self.show(who, Deed { steps, merged, ..Deed::default() });
    }

    fn pull(&mut self, who: usize, from: usize) {
        let known: BTreeSet<HeaderHash> = self.members[who].ops.iter().map(|op| op.hash).collect();
        let new_ops: Vec<Arc<Op>> =
            self.members[from].ops.iter().filter(|op| !known.contains(&op.hash)).cloned().collect();

        let member = &mut self.members[who];
        for op in new_ops {
            member.album.receive(op.clone(), Trust::Stored);
            member.ops.push(op);
        }
    }

    fn write(&mut self, who: usize, facts: Vec<Fact>) {
        let Member { author, album, ops, .. } = &mut self.members[who];
        ops.extend(album.author(author, Draft { facts, removes: Vec::new() }).unwrap());
    }

    fn set_role(&mut self, by: usize, whom: usize, role: Role) {
        let user = self.members[whom].author.user();
        self.write(by, vec![Fact::Role { user, role, at: 0 }]);
    }

    fn remove_or_restore(&mut self) {
        let Member { author, album, ops, .. } = &mut self.members[OWNER];
        match album.restore(&std::mem::take(&mut self.in_trash)) {
            Some(revision) => ops.extend(album.author_revision(author, &revision).unwrap()),
            None => {
                self.in_trash = album.entry_refs().map(|entry| entry.id()).collect();
                ops.extend(
                    album
                        .author(author, Draft { facts: Vec::new(), removes: self.in_trash.clone() })
                        .unwrap(),
                );
            }
        }
        self.check_boxes(OWNER);
        self.let_edits_follow(OWNER);
    }

    /// Writes what a node does after each change. Returns whether there was anything.
    fn let_edits_follow(&mut self, who: usize) -> bool {
        let Member { author, album, ops, .. } = &mut self.members[who];
        let (device, op_count) = (author.device.public(), ops.len());

        if let Some(draft) = album.edits_to_trash(&device, self.clock) {
            ops.extend(album.author(author, draft).unwrap());
        }
        if let Some(revision) = album.restore(&album.edits_to_bring_back(&device)) {
            ops.extend(album.author_revision(author, &revision).unwrap());
        }
        ops.len() > op_count
    }

    fn accept_all(&mut self) {
        let album = &self.members[OWNER].album;
        let facts = album.accepts(&album.held(), 0);

        if !facts.is_empty() {
            self.write(OWNER, facts);
        }
    }

    /// Reads the album again from its ops, in another order.
    fn restart(&mut self, who: usize) {
        let member = &mut self.members[who];
        member.ops.sort_by_key(|op| op.order());

        member.album = Album::empty(member.album.id());
        for op in &member.ops {
            member.album.receive(op.clone(), Trust::Stored);
        }
    }

    /// Writes the merge that is due, after checking it. Returns whether there was one.
    fn merge(&mut self, who: usize) -> bool {
        let member = &self.members[who];
        let Some(due) = due_merges(&member.album, &member.author.device.public()).pop() else {
            return false;
        };
        let steps = steps_of(&due.recipe);
        let merged: BTreeSet<HeaderHash> =
            member.album.rival_ids(&PHOTO).iter().map(|id| id.header).collect();

        let undone = member.album.choices_undone_apart(&member.author.device.public());
        if due_after_undo(&member.album, &undone).iter().any(|of_undo| of_undo.recipe == due.recipe) {
            let rivals = self.rivals(who);
            assert!(
                rivals.iter().all(|rival| cuts_of(&rival.steps).is_subset(&cuts_of(&steps))),
                "{steps:?}"
            );
            self.show(who, Deed { steps, merged, ..Deed::default() });
            return true;
        }

        let rivals = self.rivals(who);
        assert!(rivals.iter().any(|rival| rival.writer == who), "a bystander merges");
        for rival in rivals {
            assert!(!rival.is_pick, "a picture that somebody picked is merged");
            assert!(
                cuts_of(&rival.steps).is_subset(&cuts_of(&steps)),
                "{steps:?} shows more than {:?}",
                rival.steps
            );
            assert!(
                as_set(&rival.new_steps).is_subset(&as_set(&steps)),
                "{steps:?} lacks {:?}",
                rival.new_steps
            );
            assert!(
                rival.dropped_cuts.is_disjoint(&cuts_of(&steps)),
                "{steps:?} has {:?} again",
                rival.dropped_cuts
            );
        }
        for undone in member.album.history().filter_map(|command| command.undoes) {
            assert!(
                self.deeds[&undone].merged.intersection(&merged).count() < 2,
                "an undone merge is made again"
            );
        }

        let command = self.show(who, Deed { steps, merged, ..Deed::default() });
        self.members[who].merges.push(command);
        self.merge_count += 1;
        true
    }

    fn play(&mut self, who: usize, event: Event) {
        match event {
            Event::Edit(change) => drop(self.edit(who, change, false)),
            Event::EditOwn => drop(self.edit(who, OWN_VALUES[who], false)),
            Event::Open => self.members[who].in_editor = self.shown(who),
            Event::Save(change) => drop(self.save(who, change, true)),
            Event::Pick => drop(self.edit(who, Change::Warmth, true)),
            Event::Undo => {
                let command = self.members[who].edits.pop();
                self.undo(who, command);
            }
            Event::UndoMerge => {
                let command = self.members[who].merges.pop();
                self.undo(who, command);
            }
            Event::RemoveOrRestore => self.remove_or_restore(),
            Event::Pull(from) => self.pull(who, from % self.members.len()),
            Event::Merge => drop(self.merge(who)),
            Event::Restart => self.restart(who),
            Event::Hold if who == OWNER => {}
            Event::Hold => {
                self.set_role(OWNER, who, Role::None);
                self.set_role(OWNER, who, Role::Contributor);
            }
            Event::Accept => self.accept_all(),
        }
        self.check_boxes(who);
        self.let_edits_follow(who);
        self.check_boxes(who);
    }

    /// All members meet, and all merge at the same time, until none has anything to write. Returns what they show then.
    fn come_to_rest(&mut self) -> Vec<String> {
        let everybody = 0..self.members.len();

        for _ in 0..ROUNDS_MAX {
            everybody.clone().for_each(|from| self.pull(0, from));
            self.accept_all();
            everybody.clone().for_each(|who| self.pull(who, 0));

            if everybody.clone().filter(|who| self.let_edits_follow(*who) || self.merge(*who)).count() == 0 {
                self.check_boxes(0);
                let album = &self.members[0].album;
                assert!(
                    !album.has_file(&PHOTO) || album.awaited_edits(&PHOTO).is_empty(),
                    "an edit stays in the trash"
                );
                let file_of = |who: usize| self.shown(who);
                assert!(
                    everybody.clone().all(|who| file_of(who) == file_of(0)),
                    "members show different pictures"
                );
                return self.shown_steps(0);
            }
        }
        panic!("the members go on merging");
    }
}

fn check_histories(events: impl Strategy<Value = Event>, check: impl Fn(&mut Group, Vec<(usize, Event)>)) {
    let number = |name: &str, usual: u64| std::env::var(name).map_or(usual, |text| text.parse().unwrap());
    let cases = number("MERGE_CASES", 200) as u32;
    let rng_seed = RngSeed::Fixed(number("MERGE_SEED", 1));
    let mut runner = TestRunner::new(ProptestConfig {
        cases,
        rng_seed,
        failure_persistence: None,
        ..ProptestConfig::default()
    });

    let histories_with_merge = std::cell::Cell::new(0);
    let outcome = runner.run(&(3..=4_usize, vec((0..12_usize, events), 4..40)), |(member_count, events)| {
        let mut group = Group::new(member_count);
        check(&mut group, events.into_iter().map(|(who, event)| (who % member_count, event)).collect());

        histories_with_merge.set(histories_with_merge.get() + u32::from(group.merge_count > 0));
        Ok(())
    });

    outcome.unwrap_or_else(|error| panic!("{error}"));
    assert!(
        histories_with_merge.get() > cases / 4,
        "only {} histories had a merge",
        histories_with_merge.get()
    );
}

fn syncing() -> impl Strategy<Value = Event> {
    prop_oneof![8 => (0..12_usize).prop_map(Event::Pull), 5 => Just(Event::Merge), 1 => Just(Event::Restart)]
}

#[test]
fn without_a_clash_all_changes_show_in_whatever_order_they_arrive() {
    let events = prop_oneof![
        8 => syncing(),
        3 => Just(Event::EditOwn),
        1 => Just(Event::Edit(Change::NoLook)),
        2 => Just(Event::Edit(Change::Hide)),
        2 => Just(Event::Open),
        1 => Just(Event::Save(Change::Hide)),
    ];

    check_histories(events, |group, events| {
        // Each value has one owner, so it must end as that member has left it. The boxes of all add up.
        let mut own_steps: [Vec<String>; 4] = Default::default();
        let mut boxes = BTreeSet::new();

        for (who, event) in events {
            // Whoever edits a photo with a conflict decides that conflict.
            let is_edit = matches!(event, Event::EditOwn | Event::Edit(_) | Event::Save(_));
            let is_own = !matches!(event, Event::Edit(Change::NoLook)) || OWN_VALUES[who] == Change::Look;
            if is_edit && (group.has_conflict(who) || !is_own) {
                continue;
            }

            group.play(who, event);
            if is_edit {
                let shown = group.shown_steps(who);
                boxes.extend(shown.iter().filter(|step| is_box(step)).cloned());
                own_steps[who] = shown.into_iter().filter(|step| owner_of(step) == Some(who)).collect();
            }
        }

        let mut shown = group.come_to_rest();
        assert!(!group.has_conflict(0), "a conflict is left");

        // The recipe has one order, whatever the order of the changes was.
        let [look, moves, shadows, warmth] = own_steps;
        shown.retain(|step| step != STYLE_SIZE);
        assert_eq!(shown, [Vec::from_iter(boxes), moves, shadows, warmth, look].concat());
    });
}

/// The member who has this step among their [`OWN_VALUES`].
fn owner_of(step: &str) -> Option<usize> {
    match step.split(':').next().unwrap() {
        "look" | "style" | "oil" => Some(0),
        "shadows" => Some(2),
        "warmth" => Some(3),
        _ => is_move(step).then_some(1),
    }
}

#[test]
fn with_clashes_and_undos_every_history_comes_to_rest_and_no_hidden_area_is_lost() {
    use Change::{Crop, Hide, Look, NoLook, Uncover, Uncrop};
    let events = prop_oneof![
        24 => syncing(),
        6 => Just(Event::EditOwn),
        8 => proptest::sample::select(vec![Look, Crop, Hide, Hide, Hide, NoLook, Uncover, Uncrop]).prop_map(Event::Edit),
        4 => Just(Event::Open),
        4 => proptest::sample::select(vec![Look, Crop, Hide, Uncover]).prop_map(Event::Save),
        1 => Just(Event::Pick),
        2 => Just(Event::Undo),
        2 => Just(Event::UndoMerge),
    ];

    check_histories(events, check_that_no_cut_is_lost);
}

#[test]
fn no_hidden_area_is_lost_if_edits_are_on_hold_and_accepted_later() {
    let events = prop_oneof![
        24 => syncing(),
        6 => Just(Event::EditOwn),
        6 => Just(Event::Edit(Change::Hide)),
        4 => Just(Event::Hold),
        1 => Just(Event::Accept),
    ];

    check_histories(events, check_that_no_cut_is_lost);
}

#[test]
fn edits_follow_their_photo_into_the_trash_and_back() {
    let events = prop_oneof![
        24 => syncing(),
        6 => Just(Event::EditOwn),
        6 => Just(Event::Edit(Change::Hide)),
        3 => Just(Event::RemoveOrRestore),
    ];

    check_histories(events, |group, events| {
        for (who, event) in events {
            group.play(who, event);
        }
        group.come_to_rest();

        if !group.in_trash.is_empty() {
            assert_eq!(group.members[OWNER].album.image_count(), 0, "an edit stays without its photo");
            group.remove_or_restore();
        }
        check_that_no_cut_is_lost(group, Vec::new());
    });
}

fn check_that_no_cut_is_lost(group: &mut Group, events: Vec<(usize, Event)>) {
    for (who, event) in events {
        group.play(who, event);
    }
    group.come_to_rest();

    // A cut that nobody has undone or taken away is in the picture, or in a rival, which keeps the photo from outsiders.
    let kept_cuts: BTreeSet<String> =
        group.rivals(0).iter().flat_map(|rival| cuts_of(&rival.steps)).collect();
    let dropped_cuts: BTreeSet<&String> = group
        .deeds
        .values()
        .flat_map(|deed| &deed.dropped_cuts)
        .chain(group.undos.values().flatten())
        .collect();
    for command in group.members.iter().flat_map(|member| &member.edits) {
        for cut in cuts_of(&group.deeds[command].steps) {
            assert!(kept_cuts.contains(&cut) || dropped_cuts.contains(&cut), "{cut} is lost");
        }
    }
}
