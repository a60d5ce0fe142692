//! One engine, Alice's, without a world around it. The test plays its only peer, Bob, who is a member and may lie.

use std::collections::BTreeMap;

use crdt::fact::Role;
use crdt::id::{AlbumId, Incarnation, PublicKey};
use engine::wire::{BucketStock, Call, Epoch, decode_call, encode_answer, encode_call, encode_message};
use engine::{Action, AskId, CallId, Config, Engine, Event, FetchId, Me, Strategy};

use super::people;

/// Alice's engine and its time.
pub struct SingleEngine {
    pub engine: Engine,
    pub now: u64,
    pub album: AlbumId,
    calls: u64,
    seq: u64,
}

impl Default for SingleEngine {
    fn default() -> SingleEngine {
        SingleEngine::new()
    }
}

impl SingleEngine {
    /// Alice has an album in which Bob is a curator, and is linked with Bob.
    pub fn new() -> SingleEngine {
        SingleEngine::with(Strategy::Op)
    }

    /// The same as [`SingleEngine::new`] with another strategy.
    pub fn with(strategy: Strategy) -> SingleEngine {
        let mut engine = Engine::new(Config { strategy, anti_entropy: true }, [1; 32]);
        let author = people::device(b'a', Incarnation([1; 16]));
        engine.sign_in(Some(Me { author, name: "alice".to_owned() }));
        let (album, _) = engine.create("trip", people::AT).unwrap();
        let mut alice = SingleEngine { engine, now: 0, album, calls: 0, seq: 0 };
        alice.engine.edit(0, album, vec![people::grant(b'b', Role::Curator)], vec![]).unwrap();
        // Answer the first round of anti-entropy, and the question which files Bob holds: both have the same.
        let actions = alice.link(b'b');
        let here = alice.engine.album(&album).unwrap();
        let roots = encode_answer::roots(here.heads_root(), here.facts_root());
        for (ask, call) in asks(&actions) {
            let frame = match call {
                Call::Stock { .. } => encode_answer::stock(&[Some(BucketStock::Each(false))]),
                _ => roots.clone(),
            };
            alice.answer(ask, vec![frame], true);
        }
        alice
    }

    pub fn link(&mut self, person: u8) -> Vec<Action> {
        let certificate = people::certificate(person);
        self.feed(Event::LinkUp { peer: certificate.device, certificate, is_dialled: true })
    }

    /// Passes an event to the engine and returns its actions. Its writes succeed at once.
    pub fn feed(&mut self, event: Event) -> Vec<Action> {
        self.engine.handle(self.now, event);
        self.drain()
    }

    pub fn drain(&mut self) -> Vec<Action> {
        let mut actions = Vec::new();
        while let Some(action) = self.engine.poll() {
            if let Action::Persist { token, .. } = &action {
                self.engine.handle(self.now, Event::Persisted { token: *token });
            }
            actions.push(action);
        }
        self.engine.check_invariants();
        assert!(self.engine.next_timer().is_none_or(|due| due > self.now), "due at once: a hot loop");
        actions
    }

    /// Lets this many milliseconds pass, with all timers in between.
    pub fn wait(&mut self, ms: u64) -> Vec<Action> {
        let until = self.now + ms;
        let mut actions = Vec::new();
        while let Some(due) = self.engine.next_timer().filter(|due| *due <= until) {
            self.now = due;
            actions.extend(self.feed(Event::Tick));
        }
        self.now = until;
        actions
    }

    /// Bob sends gossip with these ops.
    pub fn gossip(&mut self, heads: crdt::id::Digest, ops: &[std::sync::Arc<crdt::op::Op>]) -> Vec<Action> {
        self.seq += 1;
        let payload = encode_message(Epoch([9; 8]), self.seq, &heads, ops);
        self.feed(Event::Gossip { album: self.album, from: bob(), payload })
    }

    /// Bob sends a request. Returns the frames of the answer.
    pub fn call(&mut self, call: &Call) -> Vec<Vec<u8>> {
        let body = encode_call(call);
        self.call_raw(body)
    }

    pub fn call_raw(&mut self, body: Vec<u8>) -> Vec<Vec<u8>> {
        self.calls += 1;
        let call = CallId(self.calls);
        let actions = self.feed(Event::Called { call, peer: bob(), body });
        let last_answer = actions.into_iter().rev().find_map(|action| match action {
            Action::Answer { call: of, frames } if of == call => Some(frames),
            _ => None,
        });
        last_answer.unwrap_or_default()
    }

    /// Bob answers a request of the engine with these frames, and ends the answer.
    pub fn answer(&mut self, ask: AskId, frames: Vec<Vec<u8>>, whole: bool) -> Vec<Action> {
        let mut actions = Vec::new();
        for frame in frames {
            actions.extend(self.feed(Event::Frame { ask, frame }));
        }
        actions.extend(self.feed(Event::Ended { ask, whole }));
        actions
    }

    /// For this many milliseconds, answers every request of the engine with what `bob_says` returns. Returns how many requests
    /// there were of each kind.
    pub fn talk(
        &mut self,
        ms: u64,
        first: Vec<Action>,
        mut bob_says: impl FnMut(&Call) -> Vec<Vec<u8>>,
    ) -> BTreeMap<&'static str, usize> {
        let until = self.now + ms;
        let mut counts = BTreeMap::new();
        let mut actions = first;
        while self.now < until {
            let mut next = Vec::new();
            for (ask, call) in asks(&actions) {
                *counts.entry(kind(&call)).or_default() += 1;
                let frames = bob_says(&call);
                self.now += 1;
                next.extend(self.answer(ask, frames, true));
            }
            if next.is_empty() {
                let Some(due) = self.engine.next_timer().filter(|due| *due <= until) else {
                    break;
                };
                self.now = self.now.max(due);
                next = self.feed(Event::Tick);
            }
            actions = next;
        }
        counts
    }
}

pub fn bob() -> PublicKey {
    people::device_key(b'b')
}

/// The requests among these actions.
pub fn asks(actions: &[Action]) -> Vec<(AskId, Call)> {
    let asks = actions.iter().filter_map(|action| match action {
        Action::Ask { ask, body, .. } => {
            Some((*ask, decode_call(body).expect("an engine asks what it understands")))
        }
        _ => None,
    });
    asks.collect()
}

/// The transfers among these actions, as (id, source, blob, album).
pub fn fetches(actions: &[Action]) -> Vec<(FetchId, PublicKey, crdt::id::BlobHash, AlbumId)> {
    let fetches = actions.iter().filter_map(|action| match action {
        Action::Fetch { fetch, peer, blob, album, .. } => Some((*fetch, *peer, *blob, *album)),
        _ => None,
    });
    fetches.collect()
}

fn kind(call: &Call) -> &'static str {
    match call {
        Call::Hello { .. } => "hello",
        Call::Tree { .. } => "tree",
        Call::Heads { .. } => "heads",
        Call::Ops { .. } => "ops",
        Call::Refs { .. } => "refs",
        Call::Have { .. } => "have",
        Call::Stock { .. } => "stock",
        Call::Tell { .. } => "tell",
        Call::Blobs { .. } | Call::Chunks { .. } | Call::Blob { .. } => "blob",
    }
}
