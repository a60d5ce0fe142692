//! A simulated world for the live stage: virtual time, a net that loses, repeats and reorders messages, devices that crash, sleep
//! or are cut off, and members who cheat. The same seed gives the same run.

use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use crdt::Author;
use crdt::id::{AlbumId, BlobHash, Incarnation, PublicKey, UserId};
use crdt::keys::{Certificate, KeyPair};
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha12Rng;
use stage::{Action, Event, EventKind, MemberAct, Refusal, Stage, StageEvent};

/// The album that the stage belongs to.
const ALBUM: AlbumId = AlbumId([7; 32]);
/// The wall clock at the beginning, in milliseconds since 1970.
const WALL_MS: u64 = 1_800_000_000_000;
pub(crate) const RECIPES: [&str; 4] = ["sepia", "oil:4", "blur:2", "invert"];

/// How the net behaves. `loss` and `duplicates` are the messages in percent that get lost or arrive twice; `latency_ms` is the
/// longest latency.
#[derive(Debug, Clone, Copy)]
pub struct Net {
    pub loss: u32,
    pub duplicates: u32,
    pub latency_ms: u64,
}

/// A device, and what its user has seen and done.
pub struct Actor {
    pub author: Author,
    /// Its program. `None` while it does not run.
    pub stage: Option<Stage>,
    /// The events on its screen, as its program reported them one by one.
    pub screen: Vec<StageEvent>,
    /// The outcomes of its user's acts, in order.
    pub answers: Vec<Result<u64, Refusal>>,
    pub is_cheating: bool,
    /// The votes that its user has really cast.
    cast_votes: BTreeSet<(u64, String)>,
    /// Until this time it does nothing, and messages for it wait.
    sleeps_until: u64,
    /// Devices can only reach those on the same side.
    side: u8,
    /// Messages of others that a cheat has kept, to send them again.
    kept_messages: Vec<Vec<u8>>,
}

/// A message on its way: the time of arrival, its number, receiver, sender and payload. The earliest comes out of the heap first.
type UnderWay = std::cmp::Reverse<(u64, u64, usize, usize, Vec<u8>)>;

pub struct World {
    pub now: u64,
    pub actors: Vec<Actor>,
    pub net: Net,
    pub rng: ChaCha12Rng,
    under_way: BinaryHeap<UnderWay>,
    /// How many messages were sent.
    sent_count: u64,
    /// Every message in the order of sending. Only kept if a test sets this.
    pub trace: Option<Vec<(usize, Vec<u8>)>>,
}

impl World {
    /// Makes `count` devices, in the order of their keys. Some users have two.
    pub fn new(seed: u64, count: usize, net: Net) -> Self {
        let mut authors: Vec<Author> = (0..count)
            .map(|n| {
                let number = u8::try_from(n).unwrap();
                let person = if n % 4 == 3 { number - 1 } else { number };
                let (root, device) =
                    (KeyPair::from_seed(&[person + 100; 32]), KeyPair::from_seed(&[number + 1; 32]));
                let certificate = Certificate::issue(&root, &device.public());
                Author { device, certificate, incarnation: Incarnation([0; 16]) }
            })
            .collect();
        authors.sort_by_key(|author| author.certificate.device);
        let actor = |author: Author| Actor {
            author,
            stage: None,
            screen: Vec::new(),
            answers: Vec::new(),
            is_cheating: false,
            cast_votes: BTreeSet::new(),
            sleeps_until: 0,
            side: 0,
            kept_messages: Vec::new(),
        };
        let mut world = Self {
            now: 1,
            actors: authors.into_iter().map(actor).collect(),
            net,
            rng: ChaCha12Rng::seed_from_u64(seed),
            under_way: BinaryHeap::new(),
            sent_count: 0,
            trace: None,
        };
        (0..count).for_each(|n| world.start(n));
        world
    }

    pub fn device(&self, n: usize) -> PublicKey {
        self.actors[n].author.certificate.device
    }

    fn members(&self) -> BTreeSet<UserId> {
        self.actors.iter().map(|actor| actor.author.user()).collect()
    }

    /// Starts a device's program. It knows nothing of earlier events.
    pub fn start(&mut self, n: usize) {
        let members = self.members();
        let actor = &mut self.actors[n];
        let mut stage = Stage::new(actor.author.clone(), ALBUM);
        stage.handle(self.now, WALL_MS + self.now, Event::Members(members));
        (actor.stage, actor.screen, actor.sleeps_until) = (Some(stage), Vec::new(), 0);
    }

    pub fn crash(&mut self, n: usize) {
        self.actors[n].stage = None;
        let device = self.device(n);
        // When a process dies, its links end too.
        for other in 0..self.actors.len() {
            self.pass_event(other, Event::LinkDown { device });
        }
    }

    pub fn sleep(&mut self, n: usize, ms: u64) {
        self.actors[n].sleeps_until = self.now + ms;
    }

    /// Cuts a device off. Nobody is told, as the links do not end.
    pub fn move_to_side(&mut self, n: usize, side: u8) {
        self.actors[n].side = side;
    }

    /// A device's user does something.
    pub fn act(&mut self, n: usize, act: MemberAct) -> Option<Result<u64, Refusal>> {
        let (now, actor) = (self.now, &mut self.actors[n]);
        let stage = actor.stage.as_mut().filter(|_| now >= actor.sleeps_until)?;
        if let MemberAct::Vote { round, recipe } = &act {
            actor.cast_votes.insert((*round, recipe.clone()));
        }
        let result = stage.act(now, WALL_MS + now, act);
        self.carry_out(n);
        Some(result)
    }

    /// Passes an event to a device's program and carries out its actions.
    fn pass_event(&mut self, n: usize, event: Event) {
        let now = self.now;
        if let Some(stage) = &mut self.actors[n].stage {
            stage.handle(now, WALL_MS + now, event);
            self.carry_out(n);
        }
    }

    fn carry_out(&mut self, n: usize) {
        while let Some(action) = self.actors[n].stage.as_mut().and_then(Stage::poll) {
            let actor = &mut self.actors[n];
            match action {
                Action::Send(payload) => self.send(n, payload),
                Action::Tell(event) => {
                    if matches!(&event.kind, EventKind::MemberActed(_, MemberAct::Open { .. })) {
                        actor.screen.clear();
                    }
                    actor.screen.push(event);
                }
                Action::Retract(count) => actor.screen.truncate(actor.screen.len() - count),
                Action::ActCounted { number } => actor.answers.push(Ok(number)),
                Action::ActRefused { why, .. } => actor.answers.push(Err(why)),
                Action::UnreadableMessage { from } | Action::ForgedAct { from } => {
                    let cheat = self.actors.iter().find(|actor| actor.author.certificate.device == from);
                    assert!(
                        cheat.is_some_and(|cheat| cheat.is_cheating),
                        "an honest device sent what none sends"
                    );
                }
                Action::CoordinatorChanged(_) => {}
            }
        }
    }

    /// Sends a payload to all other devices on the same side.
    pub fn send(&mut self, from: usize, payload: Vec<u8>) {
        assert!(stage::is_stage(&payload) || self.actors[from].is_cheating);
        if let Some(trace) = &mut self.trace {
            trace.push((from, payload.clone()));
        }
        for to in 0..self.actors.len() {
            let (net, rng) = (self.net, &mut self.rng);
            if to == from || self.actors[to].side != self.actors[from].side || self.actors[to].stage.is_none()
            {
                continue;
            }
            let copies = u32::from(!rng.gen_ratio(net.loss, 100))
                * (1 + u32::from(rng.gen_ratio(net.duplicates, 100)));
            for _ in 0..copies {
                self.sent_count += 1;
                let at = (self.now + rng.gen_range(1..=net.latency_ms)).max(self.actors[to].sleeps_until);
                self.under_way.push(std::cmp::Reverse((at, self.sent_count, to, from, payload.clone())));
            }
            if self.actors[to].is_cheating && self.actors[to].kept_messages.len() < 50 {
                self.actors[to].kept_messages.push(payload.clone());
            }
        }
    }

    /// Lets this many milliseconds pass.
    pub fn run(&mut self, ms: u64) {
        let end = self.now + ms;
        let mut at_once = 0;
        loop {
            let due = |(n, actor): (usize, &Actor)| {
                let timer = actor.stage.as_ref()?.next_timer()?;
                Some((timer.max(actor.sleeps_until), n))
            };
            let tick = self.actors.iter().enumerate().filter_map(due).min();
            let message = self.under_way.peek().map(|next| next.0.0);
            let next = [tick.map(|(at, _)| at), message].into_iter().flatten().min();
            let Some(next) = next.filter(|next| *next <= end) else { break };
            at_once = if next > self.now { 0 } else { at_once + 1 };
            assert!(at_once < 10_000, "a timer that is due again and again is a hot loop");
            self.now = self.now.max(next);
            if message == Some(next) {
                let std::cmp::Reverse((_, _, to, from, payload)) = self.under_way.pop().unwrap();
                if self.now < self.actors[to].sleeps_until {
                    let at = self.actors[to].sleeps_until;
                    self.under_way.push(std::cmp::Reverse((at, self.sent_count, to, from, payload)));
                    continue;
                }
                let (device, user) = (self.device(from), self.actors[from].author.user());
                // To look into a failure: with the variable SHOW, all messages are printed.
                if std::env::var("SHOW").is_ok() {
                    eprintln!(
                        "{} {from}->{to} {}",
                        self.now,
                        String::from_utf8_lossy(&payload).chars().take(300).collect::<String>()
                    );
                }
                self.pass_event(to, Event::Message { from: device, user, payload });
            } else if let Some((_, n)) = tick {
                self.pass_event(n, Event::Tick);
            }
        }
        self.now = end;
    }

    /// The coordinator, if all running devices agree on it.
    pub fn coordinator(&self) -> Option<usize> {
        let awake = self.actors.iter().filter(|actor| self.now >= actor.sleeps_until && actor.side == 0);
        let coordinators: BTreeSet<_> =
            awake.filter_map(|actor| Some(actor.stage.as_ref()?.coordinator())).collect();
        let (_, coordinator) = coordinators.first().copied().filter(|_| coordinators.len() == 1)?;
        (0..self.actors.len()).find(|n| Some(self.device(*n)) == coordinator)
    }

    /// Runs until all devices follow another coordinator than `old`. Returns how long that took, in steps of 10 ms.
    pub fn run_until_takeover(&mut self, old: usize) -> u64 {
        let start = self.now;
        while self.coordinator().is_none_or(|coordinator| coordinator == old) && self.now < start + 60_000 {
            self.run(10);
        }
        self.now - start
    }

    pub fn open_stage(&mut self, n: usize) {
        self.act(n, MemberAct::Open { image: BlobHash([1; 32]), name: "sunset.jpg".into() });
    }

    /// A random user does something, which may be out of place.
    fn act_at_random(&mut self) {
        let n = self.rng.gen_range(0..self.actors.len());
        let Some(stage) = &self.actors[n].stage else { return };
        let recipe = RECIPES[self.rng.gen_range(0..RECIPES.len())].to_owned();
        let Some(show) = stage.show() else { return self.open_stage(n) };
        let round = show.round.as_ref();
        let (number, is_open) = round.map_or((1, false), |round| (round.number, round.is_open));
        let act = match self.rng.gen_range(0..100) {
            0 => MemberAct::Close {},
            1..=4 => MemberAct::Keep { image: BlobHash([2; 32]), name: "sunset-oil.jpg".into() },
            5..=25 => MemberAct::Ask {},
            26..=50 => {
                let recipes =
                    RECIPES[..self.rng.gen_range(1..=RECIPES.len())].iter().map(|it| (*it).to_owned());
                MemberAct::Propose {
                    recipes: recipes.rev().collect(),
                    vote_ms: self.rng.gen_range(1_000..4_000),
                }
            }
            // Some votes are too late, or for a round that has not begun.
            _ if is_open || self.rng.gen_ratio(1, 4) => MemberAct::Vote { round: number, recipe },
            _ => MemberAct::Vote { round: number + 1, recipe },
        };
        self.act(n, act);
    }

    /// A cheating device sends something that no honest one would.
    fn cheat_at_random(&mut self) {
        let cheating: Vec<usize> = (0..self.actors.len()).filter(|n| self.actors[*n].is_cheating).collect();
        let Some(&n) = cheating.get(self.rng.gen_range(0..cheating.len().max(1))) else { return };
        let Some(stage) = &self.actors[n].stage else { return };
        let (term, _) = stage.coordinator();
        let me = self.device(n);
        let stage_message = |say: String| format!(r#"{{"v":1,"kind":"stage","say":{say}}}"#).into_bytes();
        let zeros = crdt::id::Digest([0; 32]);
        let kept_messages = self.actors[n].kept_messages.clone();
        let payload = match self.rng.gen_range(0..6) {
            // It claims to coordinate, in a term a little or much higher than the present one.
            0 => {
                let term = term + [1, 2, 999_999, 1 << 52][self.rng.gen_range(0..4)];
                let standing = format!(
                    r#"{{"term":{term},"lead":"{me}","of":{term},"len":9,"chain":"{zeros}","clock":{}}}"#,
                    self.rng.r#gen::<u64>() >> 12
                );
                let kind = ["coordinator", "beat", "election"][self.rng.gen_range(0..3)];
                stage_message(format!(r#"{{"{kind}":{standing}}}"#))
            }
            // It ends a vote, though it does not coordinate.
            1 => stage_message(format!(
                r#"{{"events":{{"term":{term},"phase_ms":0,"page":{{"from":0,"after":"{zeros}","entries":[{{"lamport":{},"device":"{me}","at":1,"what":{{"decide":{{}}}}}}]}}}}}}"#,
                self.rng.gen_range(1..100)
            )),
            // It repeats a message of somebody else, such as a vote.
            2 | 3 if !kept_messages.is_empty() => {
                kept_messages[self.rng.gen_range(0..kept_messages.len())].clone()
            }
            // The same with a changed byte.
            4 if !kept_messages.is_empty() => {
                let mut changed = kept_messages[self.rng.gen_range(0..kept_messages.len())].clone();
                let at = self.rng.gen_range(0..changed.len());
                changed[at] = self.rng.r#gen();
                changed
            }
            _ => stage_message(r#"{"do":{"text":"{}","cert":1}}"#.into()),
        };
        self.send(n, payload);
    }

    /// Runs random acts and faults for a while. Then ends all faults, waits, and returns what is wrong.
    pub(crate) fn run_with_faults(&mut self, steps: usize) -> Result<(), String> {
        let count = self.actors.len();
        for _ in 0..steps {
            let ms = self.rng.gen_range(0..400);
            self.run(ms);
            let n = self.rng.gen_range(0..count);
            match self.rng.gen_range(0..100) {
                0 | 1 => self.crash(n),
                2..=5 if self.actors[n].stage.is_none() => self.start(n),
                6 | 7 => {
                    let ms = self.rng.gen_range(100..8_000);
                    self.sleep(n, ms);
                }
                8 => self.move_to_side(n, 1),
                9..=11 => self.move_to_side(n, 0),
                12..=25 => self.cheat_at_random(),
                _ => self.act_at_random(),
            }
        }
        // End all faults and start all devices.
        self.net.loss = 0;
        for n in 0..count {
            self.move_to_side(n, 0);
            if self.actors[n].stage.is_none() {
                self.start(n);
            }
        }
        self.run(45_000);
        if self.actors[0].stage.as_ref().is_none_or(|stage| stage.show().is_none()) {
            self.open_stage(0);
        }
        self.run(5_000);
        // A turn may just have ended, and its event may not have reached everybody. So a failed audit is repeated once.
        self.audit().or_else(|_| {
            self.run(1_000);
            self.audit()
        })
    }

    /// Checks what must hold when it is quiet.
    pub fn audit(&self) -> Result<(), String> {
        let coordinator = self.coordinator().ok_or_else(|| {
            let coordinator_of = |actor: &Actor| actor.stage.as_ref().map(Stage::coordinator);
            format!("no common coordinator: {:?}", self.actors.iter().map(coordinator_of).collect::<Vec<_>>())
        })?;
        if coordinator != self.actors.len() - 1 {
            return Err(format!("device {coordinator} coordinates, and a higher one is there"));
        }
        let events = |actor: &Actor| -> Vec<StageEvent> {
            actor.stage.iter().flat_map(Stage::events).cloned().collect()
        };
        let first = events(&self.actors[0]);
        if first.is_empty() {
            return Err("no stage is open".into());
        }
        for (n, actor) in self.actors.iter().enumerate() {
            if events(actor) != first {
                return Err(format!("device {n} has other events: {:#?} and {first:#?}", events(actor)));
            }
            if !actor.screen.ends_with(&first) {
                return Err(format!("device {n} told other events than it has: {:#?}", actor.screen));
            }
        }
        if !first.is_sorted_by_key(|event| (event.lamport, event.device)) {
            return Err("not in the order of Lamport time and device".into());
        }
        self.recount(&first)
    }

    /// Counts the votes again in the simplest way, and compares the winners.
    fn recount(&self, events: &[StageEvent]) -> Result<(), String> {
        let (mut performer, mut proposed, mut ballots) = (None, Vec::new(), BTreeMap::new());
        let mut is_voting = false;
        for event in events {
            match &event.kind {
                EventKind::TurnChanged(user) => performer = *user,
                EventKind::MemberActed(user, MemberAct::Propose { recipes, .. }) => {
                    if performer != Some(*user) {
                        return Err("somebody proposed without the right".into());
                    }
                    if !std::mem::replace(&mut is_voting, true) {
                        proposed.clear();
                        ballots.clear();
                    }
                    let new_recipes = recipes.iter().filter(|recipe| !proposed.contains(*recipe)).cloned();
                    proposed.extend(new_recipes.collect::<Vec<_>>());
                }
                EventKind::MemberActed(user, MemberAct::Vote { round, recipe }) => {
                    let author =
                        self.actors.iter().find(|actor| actor.author.certificate.device == event.device);
                    let author = author.ok_or("a ballot of nobody")?;
                    if author.author.user() != *user || !author.cast_votes.contains(&(*round, recipe.clone()))
                    {
                        return Err(format!("a ballot that its member never cast: {event:?}"));
                    }
                    if !is_voting || !proposed.contains(recipe) {
                        return Err("a ballot that is late, or for nothing".into());
                    }
                    ballots.insert(*user, recipe.clone());
                }
                EventKind::VoteEnded { winner, .. } => {
                    let count = |recipe: &String| ballots.values().filter(|ballot| *ballot == recipe).count();
                    let most = proposed.iter().map(count).max().unwrap_or(0);
                    let expect = proposed.iter().find(|recipe| most > 0 && count(recipe) == most);
                    if expect != winner.as_ref() {
                        return Err(format!("{winner:?} won, not {expect:?}"));
                    }
                    (is_voting, performer) = (false, None);
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// Runs a random world: 2 to 9 devices, up to 20 % of the messages lost, and a cheat in three of four worlds.
pub fn run_random_world(seed: u64) -> Result<(), String> {
    let mut rng = ChaCha12Rng::seed_from_u64(seed ^ 0x57a6e);
    let count = rng.gen_range(2..=9);
    let net = Net {
        loss: rng.gen_range(0..=20),
        duplicates: rng.gen_range(0..=10),
        latency_ms: rng.gen_range(2..=120),
    };
    let mut world = World::new(seed, count, net);
    if !seed.is_multiple_of(4) {
        world.actors[rng.gen_range(0..count)].is_cheating = true;
    }
    world.run_with_faults(250)
}
