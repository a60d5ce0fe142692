//! Plans what a successor album still lacks of an old one.
//!
//! The plan depends on nothing but the two albums. A fact is carried unless the successor has ever had one with its origin. So one
//! rule serves the first run, a run after a crash, and changes that turn up late, and nothing returns that was taken out.

mod origins;
mod tombstones;

use std::collections::{BTreeMap, BTreeSet};

use super::format::{Label, Way, source_tag};
use super::view::Origin;
use super::writing::Labelled;
use crate::album::{Album, FactId};
use crate::author::Draft;
use crate::fact::{Fact, Role};
use crate::graph::{FactPosition, OpNumber};
use crate::history::author_clock;
use crate::id::{BlobHash, PublicKey, UserId};
use crate::note::table::note_keys;
use crate::note::{Field, NoteStanding};
use crate::packed::Class;
use crate::purge::source_of;
use origins::Origins;
use tombstones::{Ended, Tombstones};

/// Whose changes are carried.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// All additions, and the writer's own removals. For anybody but the owner of a direct successor it means [`Scope::Own`].
    Everything,
    /// The writer's own additions and removals.
    Own,
}

/// What is to be planned.
pub struct Carrying<'a> {
    /// The old album.
    pub from: &'a Album,
    /// The album that takes its place.
    pub to: &'a Album,
    /// Who will write the draft.
    pub writer: UserId,
    /// Whose changes.
    pub scope: Scope,
    /// The writer's clock, ms since 1970.
    pub now: u64,
    /// Whether a line of chat with this text stays behind.
    pub skips_line: &'a dyn Fn(&str) -> bool,
}

/// The next edit of the successor. After it is written, plan again: the carried trash, for one, is then removed for older programs.
#[derive(Debug, Clone, Default)]
pub struct Plan {
    /// It needs no higher role than the writer has. Its facts must stay in their order.
    pub draft: Draft,
    /// How many entries it brings, without those for the trash.
    pub photos: usize,
    /// How many of the writer's own entries stay behind because their role in the successor is too low.
    pub photos_left: usize,
}

impl Plan {
    /// Whether nothing is to be written.
    pub fn is_empty(&self) -> bool {
        self.draft.facts.is_empty() && self.draft.removes.is_empty()
    }
}

impl Carrying<'_> {
    /// Takes a pass over both albums.
    pub fn plan(&self) -> Plan {
        let Carrying { from, to, writer, .. } = *self;
        let is_heir = self.scope == Scope::Everything
            && to.owner() == Some(writer)
            && to.continues() == Some(from.id());
        let is_first_run = to.continues().is_some() && !to.is_filled();

        // Until the heir's facts are all here, a member would carry their own a second time.
        if !from.has_genesis() || !to.has_genesis() || (is_first_run && !is_heir) {
            return Plan::default();
        }

        let planner = Planner {
            job: self,
            is_heir,
            is_first_run,
            old: Origins::of(from),
            new: Origins::of(to),
            tombstones: Tombstones::of(to),
            revoked: to.revoked_devices().chain(to.inherited_revocations()).collect(),
            facts: Labelled::new(from, writer, self.now),
            removes: Vec::new(),
            plan: Plan::default(),
        };
        planner.run()
    }
}

struct Planner<'a> {
    job: &'a Carrying<'a>,
    is_heir: bool,
    is_first_run: bool,
    old: Origins<'a>,
    new: Origins<'a>,
    /// Those of the successor.
    tombstones: Tombstones,
    /// The devices that the successor knows to be revoked.
    revoked: BTreeSet<(UserId, PublicKey)>,
    facts: Labelled<'a>,
    removes: Vec<FactId>,
    plan: Plan,
}

impl Planner<'_> {
    fn run(mut self) -> Plan {
        let Carrying { from, writer, now, .. } = *self.job;
        let entries = self.entries();
        let files: BTreeSet<BlobHash> =
            entries.iter().map(|entry| from.graph.packed(*entry).file()).collect();

        self.write_tombstones(&entries);

        // Ops arrive one by one. With the notes first, no photo shows without its crop or before the ban on faces.
        self.carry_notes(&files);
        self.carry_unknown_notes(&files);
        entries.into_iter().for_each(|entry| self.carry_entry(entry));
        self.carry_stars(&files);
        self.carry_chat();
        self.carry_late_previews(&files);
        self.carry_removals();

        if self.is_first_run {
            if let Some((_, after)) = from.expiries().pop() {
                self.facts.push_unlabelled(Fact::Expiry { after, at: now });
            }
            self.facts.begin_label(writer, Way::INHERITED);
        }
        Plan { draft: Draft { facts: self.facts.into_facts(), removes: self.removes }, ..self.plan }
    }

    /// The entries of the old album and of its trash, in their order, but not those that the successor knows to be purged.
    fn entries(&self) -> Vec<FactPosition> {
        let Carrying { from, to, .. } = *self.job;
        let graph = &from.graph;

        let purged: BTreeSet<BlobHash> =
            to.purges.covered().map(|entry| to.graph.packed(entry).file()).collect();
        let trash = from.gone().into_iter().filter_map(|gone| from.find_fact(&gone.id));
        let mut entries: Vec<FactPosition> = from.live.images.by_age.iter().chain(trash).collect();
        entries.retain(|entry| !purged.contains(&graph.packed(*entry).file()));
        entries.retain(|entry| {
            let has_ended = self.tombstones.times_again(self.origin_of(*entry)).is_some();
            !has_ended || self.is_missing(*entry) || self.present(*entry).next().is_some()
        });

        // A purge covers only versions that came after their photo. So a restored photo with versions gets its first place again.
        let sources: BTreeSet<BlobHash> =
            entries.iter().filter_map(|entry| source_of(graph, *entry)).collect();
        entries.sort_by_cached_key(|entry| {
            let is_source = sources.contains(&graph.packed(*entry).file());
            let same = is_source.then(|| self.old.facts(from.origin(*entry))).into_iter().flatten();
            same.map(|other| graph.order(other)).fold(graph.order(*entry), Ord::min)
        });
        entries
    }

    /// The heir names all that has ended and is not in the trash. Later each member names such carried facts of their own.
    fn write_tombstones(&mut self, entries: &[FactPosition]) {
        let Carrying { from, to, writer, .. } = *self.job;
        let graph = &from.graph;

        let trash: BTreeSet<FactPosition> =
            entries.iter().copied().filter(|entry| !from.is_live(*entry)).collect();
        let goes_on =
            |fact: FactPosition| (from.is_live(fact) && !from.purges.covers(fact)) || trash.contains(&fact);
        let is_concerned = |fact: FactPosition| match self.is_first_run {
            true => {
                matches!(graph.packed(fact).class(), Class::Image | Class::Rating | Class::Note | Class::Chat)
            }
            false => {
                graph.label_of(fact).is_some_and(|label| label.user == writer)
                    && to.may(&writer, Role::Viewer)
            }
        };

        let mut ended = if self.is_first_run { Tombstones::of(from).of_heir } else { Ended::new() };
        for fact in from
            .all_facts()
            .filter(|fact| graph.node(fact.op).valid && !goes_on(*fact) && is_concerned(*fact))
        {
            let origin = from.origin(fact);
            let again = self.old.times_again(origin);

            let is_known =
                self.new.facts(origin).next().is_some() || self.tombstones.times_again(origin) >= Some(again);
            if !is_known && !self.old.facts(origin).any(goes_on) {
                ended.insert(origin.prefix(), again);
            }
        }
        tombstones::to_facts(&ended).into_iter().for_each(|fact| self.facts.push_unlabelled(fact));
    }

    fn carry_entry(&mut self, entry: FactPosition) {
        let Carrying { from, writer, .. } = *self.job;
        let origin = self.origin_of(entry);
        let is_removed = !from.is_live(entry);

        // Only an inherited entry can say that it is in the trash, or that it was restored.
        let again = self.old.times_again(origin);
        let way = self.way_for(origin, Way::Inherited { again, is_removed });
        let is_inherited = matches!(way, Way::Inherited { .. });
        if !self.is_missing(entry) || (is_removed && !is_inherited) || !self.is_in_scope(entry) {
            return;
        }

        if self.has_right(entry, Role::Contributor) {
            self.facts.push(origin.author, way, from.said(entry));
            self.plan.photos += usize::from(!is_removed);
            self.remove_replaced(origin);
        } else if !is_removed && from.graph.author(entry.op) == writer {
            self.plan.photos_left += 1;
        }
    }

    /// Only inherited entries hide each other. So one that was written in the successor has to make way for its carried restore.
    fn remove_replaced(&mut self, origin: Origin) {
        let Carrying { to, writer, .. } = *self.job;
        let is_replaced = |entry: &FactPosition| to.is_live(*entry) && to.graph.label_of(*entry).is_none();
        let may_remove = |id: &FactId| to.remove_need(id, &writer).is_some_and(|need| to.may(&writer, need));

        let replaced = self.new.facts(origin).filter(is_replaced).map(|entry| to.fact_id(entry));
        self.removes.extend(replaced.filter(may_remove));
    }

    /// Replaced notes go along too, in their order, since former names of people and tags that were taken off still matter.
    fn carry_notes(&mut self, files: &BTreeSet<BlobHash>) {
        let from = self.job.from;
        let is_wanted = |note: &FactPosition| {
            let keys = note_keys(&from.graph, *note);
            match keys.field {
                Field::Deleted | Field::Published => false,
                // From then on they are the new owner's to decide.
                Field::Description | Field::Cover | Field::Faces => self.is_first_run,
                field if !field.is_of_album() && !files.contains(&keys.file) => false,
                // Carried notes see each other, so this one would take off a tag against which it has lost.
                Field::Tag if keys.value.is_none() => !from.has_unseen_tag(from.slot_of(*note)),
                // Inherited choices do not replace each other, so that a crop which has lost still keeps outsiders away.
                Field::Top => from.note_standing(*note) != NoteStanding::Replaced,
                _ => true,
            }
        };

        let mut notes: Vec<FactPosition> = from.live.notes.index.iter().filter(is_wanted).collect();
        notes.retain(|note| self.is_due(*note) && !self.is_outdated(*note));
        notes.sort_by_cached_key(|note| from.graph.order(*note));
        notes.into_iter().for_each(|note| self.carry(note));
    }

    /// A later version of calotype may know these, and its users must not lose them because the heir has not upgraded.
    fn carry_unknown_notes(&mut self, files: &BTreeSet<BlobHash>) {
        #[derive(serde::Deserialize)]
        struct Subject {
            image: Option<BlobHash>,
        }

        let from = self.job.from;
        let is_wanted = |note: &FactPosition| {
            let subject = serde_json::from_str::<Subject>(&from.graph.packed(*note).text());
            subject.is_ok_and(|subject| subject.image.is_none_or(|file| files.contains(&file)))
        };

        let mut notes: Vec<FactPosition> =
            from.all_facts().filter(|fact| from.graph.packed(*fact).is_unknown_note()).collect();
        notes.retain(|note| from.is_live(*note) && is_wanted(note) && self.is_due(*note));
        notes.sort_by_cached_key(|note| from.graph.order(*note));
        notes.into_iter().for_each(|note| self.carry(note));
    }

    /// Whether the successor shows a newer value in the place of this note.
    fn is_outdated(&self, note: FactPosition) -> bool {
        let Carrying { from, to, .. } = *self.job;
        let keys = note_keys(&from.graph, note);

        let newest = to.live.notes.starting_at(&to.graph, keys.file, keys.field, keys.key).next();
        let rival = newest.filter(|(_, other)| other.key == keys.key && keys.field != Field::Comment);
        let Some((rival, _)) = rival else { return false };

        // Only the clocks can compare notes of two albums.
        match self.old.newest(to.origin(rival)) {
            Some(in_old) => from.is_live(in_old) && from.graph.order(in_old) > from.graph.order(note),
            None => author_clock(&to.said(rival)) >= author_clock(&from.said(note)),
        }
    }

    fn carry_stars(&mut self, files: &BTreeSet<BlobHash>) {
        let Carrying { from, to, writer, .. } = *self.job;

        let mut by_user: BTreeMap<UserId, Vec<FactPosition>> = BTreeMap::new();
        for file in files {
            for rating in from.counting_ratings(*file) {
                let user = from.first_author(rating);
                if !self.is_due(rating) || !to.lacks_rating(&user, &from.said(rating)) {
                    continue;
                }

                by_user.entry(user).or_default().push(rating);
                if user == writer {
                    self.removes.extend(to.rating_ids(&writer, file));
                }
            }
        }
        by_user.into_values().flatten().for_each(|rating| self.carry(rating));
    }

    fn carry_chat(&mut self) {
        let Carrying { from, skips_line, .. } = *self.job;
        for line in from.live.chat.iter().copied() {
            let is_wanted = || matches!(from.said(line), Fact::Chat { text, .. } if !skips_line(&text));
            if self.is_due(line) && !from.is_succession_op(line.op) && is_wanted() {
                self.carry(line);
            }
        }
    }

    /// After the first run, members make the previews that the successor lacks as in any album.
    fn carry_late_previews(&mut self, files: &BTreeSet<BlobHash>) {
        let Carrying { from, now, .. } = *self.job;
        for file in files.iter().filter(|_| self.is_first_run) {
            if let Some(preview) = from.counting_previews(*file).next() {
                self.facts.push_unlabelled(Fact::Preview { image: *file, preview, at: now });
            }
        }
    }

    /// Takes out what the writer has taken out of the old album, if they had the last word on it there.
    fn carry_removals(&mut self) {
        let Carrying { from, to, writer, .. } = *self.job;
        let graph = &from.graph;
        let is_own_removal = |op: &OpNumber| {
            graph.node(*op).valid
                && graph.author(*op) == writer
                && !self.is_of_revoked_device(*op)
                && !graph.labels.get(op).is_some_and(Label::is_of_trash)
        };
        let removed: Vec<FactPosition> =
            graph.numbers().filter(is_own_removal).flat_map(|op| from.taken_out_by(op)).collect();

        // A contributor's purge cannot remove the entry that another member has restored, and only covers it. Nor does a purge
        // remove the writer's photo if somebody else has put it into the trash.
        let mut purges = from.purges();
        purges.retain(|purge| graph.find(&purge.id.header).is_some_and(|op| is_own_removal(&op)));
        let covered = from.purged_by(&purges).into_iter().filter_map(|entry| {
            let fact = from.find_fact(&entry.id)?;
            (entry.is_live || from.origin(fact).author == writer).then_some(fact)
        });

        for fact in removed.into_iter().chain(covered) {
            // A link that moves is retracted in the old album, and has the very same notes in the successor.
            let packed = graph.packed(fact);
            if matches!(packed.class(), Class::Note) && packed.note_field() == Some(Field::Published) {
                continue;
            }

            // The heir may have brought the stars that replace these. A removal on its own would then read as taking them back.
            if packed.rated().is_some_and(|file| self.has_same_stars(from.first_author(fact), file)) {
                continue;
            }

            let origin = from.origin(fact);
            let is_last_word = self.old.facts(origin).all(|other| {
                let is_gone = !from.is_live(other) || from.purges.covers(other);
                is_gone && (graph.is_inherited(other) || graph.order(other) <= graph.order(fact))
            });

            // A former owner has no say in the successor over what others wrote.
            let has_say = origin.author == writer || from.owner() != Some(writer);
            if !is_last_word || !has_say {
                continue;
            }

            // It was restored since: in the successor, or by an op of the old album that this device has not received yet.
            if self.new.times_again(origin) > self.old.times_again(origin) {
                continue;
            }

            // Somebody who goes back to an album finds their first fact there, which has no label.
            let is_carried =
                |copy: &FactPosition| to.graph.label_of(*copy).is_some() || origin.author == writer;
            let copies = self.new.facts(origin).filter(|copy| to.is_live(*copy)).filter(is_carried);
            let may_remove =
                |id: &FactId| to.remove_need(id, &writer).is_some_and(|need| to.may(&writer, need));

            for copy in copies.filter(|copy| may_remove(&to.fact_id(*copy))) {
                self.removes.push(to.fact_id(copy));
                self.removes.extend(earlier_ratings(to, copy).into_iter().filter(may_remove));
            }
        }
    }

    /// Whether one and the same rating of a user counts in both albums.
    fn has_same_stars(&self, user: UserId, file: BlobHash) -> bool {
        let counting = |album: &Album| {
            let rating = album.counting_ratings(file).find(|rating| album.first_author(*rating) == user);
            rating.map(|rating| album.origin(rating))
        };

        let in_old = counting(self.job.from);
        in_old.is_some() && in_old == counting(self.job.to)
    }

    fn carry(&mut self, fact: FactPosition) {
        let origin = self.origin_of(fact);
        let way =
            self.way_for(origin, Way::Inherited { again: self.old.times_again(origin), is_removed: false });
        self.facts.push(origin.author, way, self.job.from.said(fact));
    }

    fn origin_of(&self, fact: FactPosition) -> Origin {
        self.job.from.origin_under(fact, self.job.from.believed_label(fact))
    }

    /// What a member had copied into the old album for somebody else is a copy in the successor too.
    fn way_for(&self, origin: Origin, inherited: Way) -> Way {
        match self.is_heir || origin.author == self.job.writer {
            true => inherited,
            false => Way::Copied { from: source_tag(self.job.from.id(), self.job.to.id()) },
        }
    }

    /// Whether a note, a rating or a line of chat is this writer's to carry, and is not carried yet.
    fn is_due(&self, fact: FactPosition) -> bool {
        let from = self.job.from;
        let need = || match from.graph.label_of(fact).is_some_and(|label| !label.is_inherited()) {
            true => Role::Contributor,
            // To remove a fact of one's own takes the same role as to write it.
            false => from.graph.packed(fact).remove_need(true),
        };
        self.is_in_scope(fact) && self.has_right(fact, need()) && self.is_missing(fact)
    }

    /// Whether the successor has never heard of a fact, or it was restored in the old album since.
    fn is_missing(&self, fact: FactPosition) -> bool {
        let Carrying { from, writer, .. } = *self.job;
        let origin = self.origin_of(fact);

        let had = self.present(fact).next().map(|_| self.new.times_again(origin));
        let Some(known) = had.max(self.tombstones.times_again(origin)) else { return true };

        // Otherwise somebody who stayed behind could have the author's device bring back what the successor has removed.
        let may_restore = self.is_heir || (origin.author == writer && from.graph.author(fact.op) == writer);
        may_restore && from.is_live(fact) && known < self.old.times_again(origin)
    }

    /// What the successor has or had of a fact. Any contributor can claim a copy, which must not keep the fact itself out.
    fn present(&self, fact: FactPosition) -> impl Iterator<Item = FactPosition> + '_ {
        let Carrying { from, to, .. } = *self.job;
        let counts = move |other: &FactPosition| {
            let is_copied = to.graph.label_of(*other).is_some_and(|label| !label.is_inherited());
            !is_copied
                || to.graph.author(other.op) == from.graph.author(fact.op)
                || from.graph.is_inherited(fact)
        };
        self.new.facts(self.origin_of(fact)).filter(counts)
    }

    /// A member carries only what they have signed. Otherwise others could have them sign anything, by a label in the old album.
    fn is_in_scope(&self, fact: FactPosition) -> bool {
        let Carrying { from, writer, .. } = *self.job;
        let origin = self.origin_of(fact);
        let is_signed = |same: FactPosition| {
            let is_copied = from.graph.label_of(same).is_some_and(|label| !label.is_inherited());
            from.graph.author(same.op) == writer
                && (origin.author == writer || is_copied)
                && !self.is_of_revoked_device(same.op)
        };

        // A photo stays its author's to carry when somebody else has restored it.
        let may_be_restored =
            from.graph.packed(fact).class() == Class::Image && from.graph.label_of(fact).is_none();
        let is_own = || is_signed(fact) || (may_be_restored && self.old.facts(origin).any(is_signed));
        (self.is_heir || is_own()) && !self.is_of_revoked_device(fact.op)
    }

    /// After the first run, the old album is no way round the successor's roles.
    fn has_right(&self, fact: FactPosition, need: Role) -> bool {
        let Carrying { from, to, writer, .. } = *self.job;
        let user = if self.is_heir { from.graph.author(fact.op) } else { writer };
        self.is_first_run || to.may(&user, need)
    }

    /// Whether an op is of a device whose revocation only the successor has. A thief may go on writing into the old album.
    fn is_of_revoked_device(&self, op: OpNumber) -> bool {
        let Carrying { from, .. } = *self.job;
        let user = from.graph.author(op);
        let device = &from.graph.intro(op).device;

        !self.is_first_run && self.revoked.contains(&(user, *device)) && !from.device_revoked(&user, device)
    }
}

/// If a fact is a rating: its user's earlier ratings of that file, which would show again without it.
fn earlier_ratings(album: &Album, fact: FactPosition) -> Vec<FactId> {
    let Some(file) = album.graph.packed(fact).rated() else { return Vec::new() };
    let time_of = |rating: FactPosition| author_clock(&album.said(rating));

    let mut ratings = album.rating_ids(&album.first_author(fact), &file);
    ratings.retain(|id| album.find_fact(id).is_some_and(|other| time_of(other) < time_of(fact)));
    ratings
}
