//! A scenario is a simulated run as text: a list of steps, one on each line. docs/internals/simulation.md explains the language. Numbers of
//! peers, albums and images wrap around at how many there are, so a scenario is still valid when steps are left out.

use std::fmt;
use std::str::FromStr;

use crdt::fact::Role;
use engine::Strategy;

use crate::world::{Evil, Mood, Shape};

/// Most peers of a world. docs/internals/simulation.md promises that many. The number of each person must fit in one byte.
pub const PEERS_MAX: usize = 200;

/// A run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scenario {
    /// For all random choices: latencies, losses, and whatever a step does not say.
    pub seed: u64,
    pub steps: Vec<Step>,
}

/// One thing that happens.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Adds persons with one device each. With `None` the devices take turns in using the strategies.
    People(usize, Option<Strategy>),
    Links(Shape),
    /// Changes a setting: the lowest and the highest value of its range. Chances have the same number twice.
    Net(Setting, u64, u64),
    /// Whether all gossip gets lost.
    Mute(bool),
    /// Something that a peer does, or that happens to it.
    Peer(usize, Act),
    /// Separates two peers.
    Cut(usize, usize),
    /// Separates these peers from all others.
    Partition(Vec<usize>),
    /// Ends all separations.
    Heal,
    /// Lets this many milliseconds pass.
    Wait(u64),
    /// Ends all faults, and waits until all honest members have the same album.
    Settle,
    /// Compares each honest peer's album with the simple model, in its present state.
    Check,
    Expect {
        peer: usize,
        album: usize,
        quantity: Quantity,
        relation: Relation,
        number: u64,
    },
}

/// Settings of the net and the disks. Chances are in percent, ranges in milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Setting {
    Loss,
    Duplicates,
    Flips,
    /// Requests that break.
    Broken,
    /// Transfers of blobs that break.
    Fetches,
    Latency,
    /// How long a write takes until it is durable.
    Sync,
    /// How long it takes until the engine hears of that.
    Told,
}

/// What a peer does. In acts on an album, the first number is that of the album, and the second that of an image, a peer or a
/// device.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Act {
    /// Its person gets one more device, the next peer.
    Device,
    Create,
    /// Makes everybody a member with this role, and has them open the album.
    Share(usize, Role),
    Open(usize),
    Grant(usize, usize, Role),
    Limit(usize, usize, Role),
    Rename(usize),
    Add(usize),
    Version(usize, usize),
    Remove(usize, usize),
    Rate(usize, usize, u64),
    Say(usize),
    /// Accepts the held ops of another peer's user.
    Accept(usize, usize),
    /// The person's root key revokes one of the person's devices.
    Revoke(usize, usize),
    /// Sets its clock wrong by this many days.
    Clock(i64),
    /// It crashes. The number says how many unfinished writes still reached the disk; without one, any number may have.
    Crash(Option<usize>),
    /// It crashes when it calls its store, after this many more calls.
    CrashAt(u32),
    Start,
    Leave,
    Full,
    FullAt(u32),
    Room,
    Backup,
    Restore,
    Turn(Mood),
    Evil(Evil, usize, usize),
}

/// What `expect` counts in an album.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Quantity {
    Images,
    Lines,
    Ratings,
    Ops,
    Held,
    Waiting,
    Forks,
    /// Members who have any role.
    Members,
    /// Blobs of the album that this peer has on its disk.
    Blobs,
    /// What the peer has refused or skipped since it started.
    Refused,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Relation {
    Equal,
    Below,
    Above,
}

/// A line of a scenario that cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: {text:?} is no step of a scenario (docs/internals/simulation.md)")]
pub struct UnreadableLine {
    pub line: usize,
    pub text: String,
}

/// The words of the language for some type of value, to read and to write them.
struct WordTable<T: 'static>(&'static [(&'static str, T)]);

impl<T: Copy + PartialEq> WordTable<T> {
    fn read(&self, word: &str) -> Option<T> {
        let found = self.0.iter().find(|(name, _)| *name == word);
        found.map(|(_, value)| *value)
    }

    fn name(&self, value: T) -> &'static str {
        let found = self.0.iter().find(|(_, other)| *other == value);
        found.map_or("?", |(name, _)| name)
    }
}

const ROLES: WordTable<Role> = WordTable(&[
    ("none", Role::None),
    ("viewer", Role::Viewer),
    ("contributor", Role::Contributor),
    ("curator", Role::Curator),
]);
const STRATEGIES: WordTable<Option<Strategy>> = WordTable(&[
    ("mixed", None),
    ("op", Some(Strategy::Op)),
    ("delta", Some(Strategy::Delta)),
    ("state", Some(Strategy::State)),
]);
const SHAPES: WordTable<Shape> =
    WordTable(&[("all", Shape::All), ("chords", Shape::Chords), ("line", Shape::Line)]);
const SETTINGS: WordTable<Setting> = WordTable(&[
    ("loss", Setting::Loss),
    ("duplicates", Setting::Duplicates),
    ("flips", Setting::Flips),
    ("broken", Setting::Broken),
    ("fetches", Setting::Fetches),
    ("latency", Setting::Latency),
    ("sync", Setting::Sync),
    ("told", Setting::Told),
]);
const MOODS: WordTable<Mood> = WordTable(&[
    ("plain", Mood::Plain),
    ("withhold", Mood::Withhold),
    ("lie", Mood::Lie),
    ("endless", Mood::Endless),
    ("garbage", Mood::Garbage),
]);
const EVILS: WordTable<Evil> = WordTable(&[
    ("forge", Evil::Forge),
    ("steal", Evil::Steal),
    ("replay", Evil::Replay),
    ("fork", Evil::Fork),
    ("backdate", Evil::Backdate),
    ("evade", Evil::Evade),
    ("usurp", Evil::Usurp),
    ("spite", Evil::Spite),
    ("stranger", Evil::Stranger),
    ("foreign", Evil::Foreign),
    ("junk", Evil::Junk),
    ("early", Evil::Early),
    ("claim", Evil::Claim),
    ("overflow", Evil::Overflow),
    ("certify", Evil::Certify),
    ("unseat", Evil::Unseat),
    ("invite", Evil::Invite),
]);
const QUANTITIES: WordTable<Quantity> = WordTable(&[
    ("images", Quantity::Images),
    ("lines", Quantity::Lines),
    ("ratings", Quantity::Ratings),
    ("ops", Quantity::Ops),
    ("held", Quantity::Held),
    ("waiting", Quantity::Waiting),
    ("forks", Quantity::Forks),
    ("members", Quantity::Members),
    ("blobs", Quantity::Blobs),
    ("refused", Quantity::Refused),
]);
const RELATIONS: WordTable<Relation> =
    WordTable(&[("=", Relation::Equal), ("<", Relation::Below), (">", Relation::Above)]);

/// All [`Evil`] acts, for the generator.
pub(crate) fn evils() -> impl Iterator<Item = Evil> {
    EVILS.0.iter().map(|(_, evil)| *evil)
}

/// All [`Mood`]s, for the generator.
pub(crate) fn moods() -> impl Iterator<Item = Mood> {
    MOODS.0.iter().map(|(_, mood)| *mood)
}

fn parse_number<T: FromStr>(word: &str) -> Option<T> {
    word.parse().ok()
}

/// Reads `p3`, `a0` or `i7`: a letter and a number.
fn number_after(letter: char, word: &str) -> Option<usize> {
    word.strip_prefix(letter).and_then(parse_number)
}

fn peer_number(word: &str) -> Option<usize> {
    number_after('p', word)
}

fn album_number(word: &str) -> Option<usize> {
    number_after('a', word)
}

fn image_number(word: &str) -> Option<usize> {
    number_after('i', word)
}

impl Step {
    fn read(line: &str) -> Option<Step> {
        let words: Vec<&str> = line.split_whitespace().collect();
        Some(match words[..] {
            ["people", count, strategy] => Step::People(parse_number(count)?, STRATEGIES.read(strategy)?),
            ["links", shape] => Step::Links(SHAPES.read(shape)?),
            ["net", pair] => {
                let (setting, value) = pair.split_once('=')?;
                let (low, high) = value.split_once("..").unwrap_or((value, value));
                let (low, high) = (parse_number(low)?, parse_number(high)?);
                let setting = SETTINGS.read(setting)?;
                let is_range = matches!(setting, Setting::Latency | Setting::Sync | Setting::Told);
                if low > high || !is_range && high > 100 {
                    return None;
                }
                Step::Net(setting, low, high)
            }
            ["mute", "on"] => Step::Mute(true),
            ["mute", "off"] => Step::Mute(false),
            ["cut", one, other] => Step::Cut(peer_number(one)?, peer_number(other)?),
            ["partition", ref group @ ..] => {
                Step::Partition(group.iter().map(|word| peer_number(word)).collect::<Option<_>>()?)
            }
            ["heal"] => Step::Heal,
            ["wait", ms] => Step::Wait(parse_number(ms)?),
            ["settle"] => Step::Settle,
            ["check"] => Step::Check,
            ["expect", peer, album, quantity, relation, count] => Step::Expect {
                peer: peer_number(peer)?,
                album: album_number(album)?,
                quantity: QUANTITIES.read(quantity)?,
                relation: RELATIONS.read(relation)?,
                number: parse_number(count)?,
            },
            [peer, ref act @ ..] => Step::Peer(peer_number(peer)?, Act::read(act)?),
            [] => return None,
        })
    }
}

impl Act {
    fn read(words: &[&str]) -> Option<Act> {
        Some(match *words {
            ["device"] => Act::Device,
            ["create"] => Act::Create,
            ["share", album, role] => Act::Share(album_number(album)?, ROLES.read(role)?),
            ["open", album] => Act::Open(album_number(album)?),
            ["grant", album, peer, role] => {
                Act::Grant(album_number(album)?, peer_number(peer)?, ROLES.read(role)?)
            }
            ["role", album, peer, role] => {
                Act::Limit(album_number(album)?, peer_number(peer)?, ROLES.read(role)?)
            }
            ["rename", album] => Act::Rename(album_number(album)?),
            ["add", album] => Act::Add(album_number(album)?),
            ["version", album, image] => Act::Version(album_number(album)?, image_number(image)?),
            ["remove", album, image] => Act::Remove(album_number(album)?, image_number(image)?),
            ["rate", album, image, stars] => {
                Act::Rate(album_number(album)?, image_number(image)?, parse_number(stars)?)
            }
            ["say", album] => Act::Say(album_number(album)?),
            ["accept", album, peer] => Act::Accept(album_number(album)?, peer_number(peer)?),
            ["revoke", album, device] => Act::Revoke(album_number(album)?, number_after('d', device)?),
            ["clock", days] => Act::Clock(parse_number(days)?),
            ["crash"] => Act::Crash(None),
            ["crash", kept] => Act::Crash(Some(parse_number(kept)?)),
            ["crash-at", calls] => Act::CrashAt(parse_number(calls)?),
            ["start"] => Act::Start,
            ["leave"] => Act::Leave,
            ["full"] => Act::Full,
            ["full-at", writes] => Act::FullAt(parse_number(writes)?),
            ["room"] => Act::Room,
            ["backup"] => Act::Backup,
            ["restore"] => Act::Restore,
            ["turns", mood] => Act::Turn(MOODS.read(mood)?),
            ["evil", act, album, peer] => {
                Act::Evil(EVILS.read(act)?, album_number(album)?, peer_number(peer)?)
            }
            _ => return None,
        })
    }
}

impl fmt::Display for Act {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Act::Device => write!(f, "device"),
            Act::Create => write!(f, "create"),
            Act::Share(album, role) => write!(f, "share a{album} {}", ROLES.name(*role)),
            Act::Open(album) => write!(f, "open a{album}"),
            Act::Grant(album, peer, role) => write!(f, "grant a{album} p{peer} {}", ROLES.name(*role)),
            Act::Limit(album, peer, role) => write!(f, "role a{album} p{peer} {}", ROLES.name(*role)),
            Act::Rename(album) => write!(f, "rename a{album}"),
            Act::Add(album) => write!(f, "add a{album}"),
            Act::Version(album, image) => write!(f, "version a{album} i{image}"),
            Act::Remove(album, image) => write!(f, "remove a{album} i{image}"),
            Act::Rate(album, image, stars) => write!(f, "rate a{album} i{image} {stars}"),
            Act::Say(album) => write!(f, "say a{album}"),
            Act::Accept(album, peer) => write!(f, "accept a{album} p{peer}"),
            Act::Revoke(album, device) => write!(f, "revoke a{album} d{device}"),
            Act::Clock(days) => write!(f, "clock {days:+}"),
            Act::Crash(None) => write!(f, "crash"),
            Act::Crash(Some(kept)) => write!(f, "crash {kept}"),
            Act::CrashAt(calls) => write!(f, "crash-at {calls}"),
            Act::Start => write!(f, "start"),
            Act::Leave => write!(f, "leave"),
            Act::Full => write!(f, "full"),
            Act::FullAt(writes) => write!(f, "full-at {writes}"),
            Act::Room => write!(f, "room"),
            Act::Backup => write!(f, "backup"),
            Act::Restore => write!(f, "restore"),
            Act::Turn(mood) => write!(f, "turns {}", MOODS.name(*mood)),
            Act::Evil(evil, album, peer) => write!(f, "evil {} a{album} p{peer}", EVILS.name(*evil)),
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Step::People(count, strategy) => write!(f, "people {count} {}", STRATEGIES.name(*strategy)),
            Step::Links(shape) => write!(f, "links {}", SHAPES.name(*shape)),
            Step::Net(setting, low, high) if low == high => {
                write!(f, "net {}={low}", SETTINGS.name(*setting))
            }
            Step::Net(setting, low, high) => write!(f, "net {}={low}..{high}", SETTINGS.name(*setting)),
            Step::Mute(on) => write!(f, "mute {}", if *on { "on" } else { "off" }),
            Step::Peer(peer, act) => write!(f, "p{peer} {act}"),
            Step::Cut(one, other) => write!(f, "cut p{one} p{other}"),
            Step::Partition(group) => {
                write!(f, "partition")?;
                group.iter().try_for_each(|peer| write!(f, " p{peer}"))
            }
            Step::Heal => write!(f, "heal"),
            Step::Wait(ms) => write!(f, "wait {ms}"),
            Step::Settle => write!(f, "settle"),
            Step::Check => write!(f, "check"),
            Step::Expect { peer, album, quantity, relation, number } => {
                let (quantity, relation) = (QUANTITIES.name(*quantity), RELATIONS.name(*relation));
                write!(f, "expect p{peer} a{album} {quantity} {relation} {number}")
            }
        }
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "seed {}", self.seed)?;
        self.steps.iter().try_for_each(|step| writeln!(f, "{step}"))
    }
}

impl FromStr for Scenario {
    type Err = UnreadableLine;

    /// Text after `#` is a comment.
    fn from_str(text: &str) -> Result<Scenario, UnreadableLine> {
        let (mut seed, mut steps) = (1, Vec::new());
        for (number, line) in text.lines().enumerate() {
            let words = line.split('#').next().unwrap_or_default().trim();
            if words.is_empty() {
                continue;
            }
            let seed_here = words.strip_prefix("seed ").and_then(|word| word.trim().parse().ok());
            match (seed_here, Step::read(words)) {
                (Some(new_seed), _) => seed = new_seed,
                (None, Some(step)) => steps.push(step),
                (None, None) => {
                    return Err(UnreadableLine { line: number + 1, text: line.to_owned() });
                }
            }
        }
        Ok(Scenario { seed, steps })
    }
}
