//! `get-or-set` (get the OR-Set): shows the inner state of the album's CRDT. This file reads the state into the reply, an
//! [`OrSet`]; `get_or_set/page.rs` lays that out as text.
//!
//! The elements of the set are facts: an image, a rating, a chat line, a member's role. An op is one signed edit, which adds
//! facts and removes others. An actor writes ops, and numbers the facts that it adds; actor and number together are the
//! fact's dot.
//!
//! Effects of `get-or-set`: none.

mod page;

use crdt::FactId;
use crdt::id::ActorId;
use engine::{Sizes, Strategy};
use node::strategy_name;
use serde_json::Value;

pub(crate) use self::page::{ROWS_LEFT_FREE, WriterNames, value_text};
use commands_core::changes::history_reader::find_past_image;
use commands_core::changes::moment::{Moment, read_album_at};
pub use commands_core::changes::writers::Actor;
pub(crate) use commands_core::changes::writers::list_actors;
use commands_core::prelude::*;

/// Edits that a peer lacks in the example of what would be sent, unless `--behind` says otherwise.
const EDITS_BEHIND_DEFAULT: usize = 10;

/// Show the album's CRDT (elements, dots, clock), for developers
///
/// An album is an observed-remove set in which adds win (OR-Set; Shapiro et al. 2011). Every add has its own dot, which
/// consists of the writer (a user's device) and a number. A removal lists the dots that its author had seen, so an element
/// that is added concurrently stays. The clock is the version vector: for each writer, it has the last number that has
/// reached this computer.
///
/// Removed elements are listed with the ops that removed them. Held ops are those whose authors lacked permission.
///
/// A terminal gets the newest elements that fit. With -v it gets all, and what each strategy would send: op sends each edit
/// separately, delta sends the missing edits as one group (Almeida et al. 2018), and state sends everything. Two replicas
/// have equal digests if and only if they have converged.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype get-or-set --json
  calotype get-or-set --limit 20 --skip 20
  /getOrSet sunset.jpg")]
pub struct GetOrSet {
    /// Only the newest N elements (default: all)
    #[arg(long, short = 'n', value_name = "N")]
    pub limit: Option<usize>,
    /// Skip the N newest elements; with --limit, this shows an earlier page
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub skip: usize,
    /// Show what would be sent to a peer that lacks the last N edits
    #[arg(long, value_name = "N", default_value_t = EDITS_BEHIND_DEFAULT)]
    pub behind: usize,
    /// Show the album as it was at a change's ID, a dot or a time, or as a member has it (see /diff)
    #[arg(long, value_name = "MOMENT")]
    pub at: Option<Moment>,
    /// Show only the elements of this image, live and removed
    #[arg(value_name = "NAME")]
    pub image: Option<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct OrSet {
    pub album: String,
    /// This replica's actor, base64url; `null` before its first op.
    pub replica: Option<String>,
    /// The version vector: for each actor the number (seq) of its last op here. An op on hold counts only if a valid one
    /// builds on it.
    pub clock: BTreeMap<String, u64>,
    /// Live facts with their dots, the oldest first, on every device in the same order; with `limit` only a page of them.
    pub elements: Vec<Element>,
    pub total: u64,
    /// How many newer live facts there are after this page.
    pub skipped: u64,
    pub actors: Vec<Actor>,
    /// The names of the images and users that the listed facts mention, by their hashes and ids as the facts write them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub mentioned: BTreeMap<String, String>,
    /// Removed facts in the same order; with `limit` only the newest ones.
    pub removed: Vec<Tombstone>,
    pub removed_total: u64,
    /// Number of ops on hold.
    pub held: u64,
    /// The ops on hold in the order of their arrival; with `limit` only the last ones.
    pub held_ops: Vec<HeldOp>,
    /// Number of ops that wait until the ops that they build on have arrived.
    pub waiting: u64,
    /// Number of ops received, those on hold included.
    pub ops: u64,
    /// What each strategy (`op`, `delta`, `state`) would send now.
    pub sends: Vec<StrategyCosts>,
    pub digest: String,
    /// The name of the image to which the lists and their totals are limited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
    /// The value of `--at`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Element {
    pub dot: RawDot,
    pub kind: String,
    /// The file that it is about, in hex as other commands give it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hash: Option<Hex<BlobHash>>,
    /// The fact as it was signed, but without a vault's credentials and the words about a purged photo.
    pub value: Value,
}

impl Element {
    pub(crate) fn read(album: &Album, id: &FactId) -> Self {
        let text = match album.note(id) {
            Some(note) if note.image.is_some_and(|file| album.is_file_purged(&file)) => {
                Fact::Note(note).to_text()
            }
            _ => album.fact(id).map(|element| element.text).unwrap_or_default(),
        };
        let mut value: Value = serde_json::from_str(&messages::marks::escape_json(&text)).unwrap_or_default();
        if let Some(credentials) = value.get_mut("credentials") {
            *credentials = "hidden".into();
        }

        let file = ["image", "hash"].into_iter().find_map(|key| BlobHash::deserialize(&value[key]).ok());
        Element {
            dot: raw_dot(id.actor, id.seq),
            kind: value["kind"].as_str().unwrap_or_default().to_owned(),
            hash: file.map(Hex::from),
            value,
        }
    }
}

/// (actor, seq): identifies one added fact.
pub type RawDot = (String, u64);

/// A fact that was removed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Tombstone {
    pub dot: RawDot,
    pub kind: String,
    /// This field and the next are as in [`Element`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hash: Option<Hex<BlobHash>>,
    pub value: Value,
    /// The ops that remove it, as (actor, last seq): an op has a number for each of its facts.
    pub by: Vec<RawDot>,
}

/// An op that has no effect, because its author had no right to it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HeldOp {
    /// (actor, first seq).
    pub dot: RawDot,
    pub facts: u64,
}

/// What one way of sending changes to other members (`--replication`) would cost in three cases.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StrategyCosts {
    /// `op`, `delta`, `state`.
    pub strategy: String,
    /// The cost of one more edit, if it is as large as the last op.
    pub edit: Cost,
    /// The cost for a peer that lacks the last `behind.edits` ops.
    pub behind: Cost,
    /// The cost for a peer that has nothing of the album yet.
    pub empty: Cost,
}

/// Messages and bytes for something that is sent once. Each connected member gets a copy.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Cost {
    /// Ops that are new to the peer.
    pub edits: u64,
    /// All ops that are sent, also those that the peer has already.
    pub ops: u64,
    pub messages: u64,
    pub bytes: u64,
}

impl Command for GetOrSet {
    const NAME: &str = "get-or-set";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFacts);

    type Scope = OfAlbum;
    type Reply = OrSet;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (label, at) = (call.album.clone(), self.at.clone());
        let read_state = move |node: &Snapshot, album: &Album| {
            // The costs are those of the whole album, and working them out reads all its ops.
            let sizes = if self.image.is_none() { node.engine.snapshot().sizes(&album.id()) } else { None };

            let found = self.image.as_ref().map(|name| find_past_image(album, name)).transpose()?;
            let (image, file) = found.unzip();
            let or_set = self.read_or_set(node, album, sizes.as_ref(), file);
            Ok(OrSet { image, ..or_set })
        };
        read_album_at(call.node, label, at, read_state).await
    }
}

impl Typed for GetOrSet {
    arguments_are!([One(ImageOrRemoved)]);
    asks_as_typed!();
}

impl GetOrSet {
    /// With `file`, only the facts about that file are listed.
    fn read_or_set(
        &self,
        node: &Snapshot,
        album: &Album,
        sizes: Option<&Sizes>,
        file: Option<BlobHash>,
    ) -> OrSet {
        let is_listed = |fact: &FactId| file.is_none_or(|file| album.is_about_file(fact, &file));

        let mut live = album.live_facts();
        live.retain(is_listed);
        let elements = cut_page(&live, self.limit, self.skip).iter().map(|id| Element::read(album, id));
        let mut tombstones = album.tombstones();
        tombstones.retain(|tombstone| is_listed(&tombstone.id));
        // `skip` is for the elements alone: of the other two lists the newest are shown on every page.
        let skip_none = 0;
        let removed = cut_page(&tombstones, self.limit, skip_none).iter().map(|tombstone| {
            let Element { dot, kind, hash, value } = Element::read(album, &tombstone.id);
            Tombstone {
                dot,
                kind,
                hash,
                value,
                by: tombstone.by.iter().map(|(actor, seq)| raw_dot(*actor, *seq)).collect(),
            }
        });
        let held_ops = album
            .op_views()
            .filter(|op| !op.valid)
            .filter(|op| {
                (op.first..=op.last).any(|seq| is_listed(&FactId { actor: op.actor, seq, header: op.hash }))
            })
            .map(|op| HeldOp { dot: raw_dot(op.actor, op.first), facts: u64::from(op.facts) });
        let held_ops: Vec<HeldOp> = held_ops.collect();
        // A replica that has written nothing yet is not listed as a writer.
        let has_written = |actor: &ActorId| {
            let (last_seq, _) = album.last_seq(actor);
            last_seq > 0
        };
        let own_actor = node.engine.me().map(|me| me.author.actor()).filter(has_written);
        let clock = album.clock().into_iter();

        let elements: Vec<Element> = elements.collect();
        let removed: Vec<Tombstone> = removed.collect();
        let facts = elements.iter().map(|element| &element.value);
        let mentioned =
            names_in_facts(node, album, facts.chain(removed.iter().map(|tombstone| &tombstone.value)));

        OrSet {
            album: album.name().to_owned(),
            replica: own_actor.map(|actor| actor.to_string()),
            clock: clock.map(|(actor, seq)| (actor.to_string(), seq)).collect(),
            elements,
            total: live.len() as u64,
            skipped: live.len().min(self.skip) as u64,
            actors: list_actors(node, album),
            mentioned,
            removed,
            removed_total: tombstones.len() as u64,
            held: album.held_count() as u64,
            held_ops: cut_page(&held_ops, self.limit, skip_none).to_vec(),
            waiting: album.waiting_count() as u64,
            ops: album.op_count() as u64,
            sends: sizes.map_or_else(Vec::new, |sizes| strategy_costs(sizes, self.behind)),
            digest: album.digest().hex(),
            image: None,
            at: self.at.as_ref().map(|moment| moment.text.clone()),
        }
    }
}

/// Cuts out a page: the last `limit` elements before the newest `skip`. Of `a b c d e`, limit 2 and skip 1 give `c d`.
fn cut_page<T>(all: &[T], limit: Option<usize>, skip: usize) -> &[T] {
    let end = all.len().saturating_sub(skip);
    let start = limit.map_or(0, |limit| end.saturating_sub(limit));
    &all[start..end]
}

fn raw_dot(actor: ActorId, seq: u64) -> RawDot {
    (actor.to_string(), seq)
}

/// Looks up the images and users that facts mention. The facts that name them may be on another page.
pub(crate) fn names_in_facts<'a>(
    node: &Snapshot,
    album: &Album,
    facts: impl Iterator<Item = &'a Value>,
) -> BTreeMap<String, String> {
    let mut names = BTreeMap::new();
    let mut files: BTreeMap<BlobHash, &str> = BTreeMap::new();

    for fact in facts {
        if let (Some(text), Ok(file)) = (fact["image"].as_str(), BlobHash::deserialize(&fact["image"])) {
            files.insert(file, text);
        }
        if let (Some(text), Ok(user)) = (fact["user"].as_str(), UserId::deserialize(&fact["user"])) {
            names.insert(text.to_owned(), node.name_of(&user));
        }
        if let Ok(field) = crdt::note::Field::deserialize(&fact["field"]) {
            let chapter =
                album.chapter_in(field, fact["key"].as_str().unwrap_or_default(), fact["value"].as_str());
            names.extend(chapter.map(|(id, title)| (id.to_owned(), title.to_owned())));
        }
    }

    for (file, name) in album.names_of(&files.keys().copied().collect()) {
        names.extend(files.get(&file).map(|text| (text.to_string(), name)));
    }
    names
}

fn strategy_costs(sizes: &Sizes, behind: usize) -> Vec<StrategyCosts> {
    let sends = [Strategy::Op, Strategy::Delta, Strategy::State].map(|strategy| {
        let cost = |edits: usize| {
            let edits = edits.min(sizes.ops());
            let cost = match edits {
                0 => engine::Cost::default(),
                edits => sizes.cost(strategy, edits),
            };
            Cost { edits: edits as u64, ops: cost.ops, messages: cost.messages, bytes: cost.bytes }
        };
        StrategyCosts {
            strategy: strategy_name(strategy).to_owned(),
            edit: cost(1),
            behind: cost(behind),
            empty: cost(usize::MAX),
        }
    });
    sends.to_vec()
}
