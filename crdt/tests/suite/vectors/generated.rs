//! Generates a short random history from a seed.
//!
//! Three users write with two devices and a root key each. Nobody asks for permission first, so many ops end up on hold. Now and
//! then an actor forks, an op is wrong, or an op is lost on its way.

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::fact::{AcceptRun, Fact, Image, Role};
use crdt::header::DotRun;
use crdt::id::{ActorId, HeaderRef};
use crdt::op::Op;
use crdt::{Album, Author, Trust};
use rand::seq::{IteratorRandom as _, SliceRandom as _};
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::History;
use crate::world::{AT, OpBuilder, album, blob, chat, device, grant, image, rating, role};

const OWNER: u8 = b'O';
const MEMBERS: [u8; 2] = *b"AB";
const ROLES: [Role; 4] = [Role::None, Role::Viewer, Role::Contributor, Role::Curator];

/// There are few files and names, so that they often collide.
const FILES: [&str; 2] = ["a", "b"];

struct Generator {
    rng: ChaCha8Rng,
    /// The released histories have the same time in all facts, and must stay as they are.
    has_varying_clocks: bool,
    /// A replica that gets every op that is not lost.
    album: Album,
    written: Vec<Written>,
    history: History,
}

struct Written {
    op: Arc<Op>,
    /// The indices of the ops in its past, and its own index.
    closure: BTreeSet<usize>,
}

/// What an op adds and removes.
#[derive(Default)]
struct Content {
    facts: Vec<Fact>,
    removes: Vec<DotRun>,
    has_batch: bool,
}

pub(super) fn history(seed: u64) -> History {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let owner = device(OWNER, 1);
    let (mut album, genesis) = album(&owner);

    let grants = [grant(b'A', Role::Curator), grant(b'B', *ROLES[1..].choose(&mut rng).unwrap())];
    let grants = OpBuilder::new(&owner, album.id(), Some(&genesis), &[]).facts(&grants).sign();
    album.receive(grants.clone(), Trust::Verify);

    let mut history = History::new(format!("seed {seed}"), &genesis);
    history.push("", grants.bytes());

    // The released histories are short, to keep their file small.
    let is_released = seed < 1 << 32;
    let length = if is_released { rng.gen_range(7..=10) } else { rng.gen_range(7..=24) };

    let written =
        vec![Written { op: genesis, closure: [0].into() }, Written { op: grants, closure: [0, 1].into() }];
    let mut generator = Generator { rng, has_varying_clocks: !is_released, album, written, history };

    while generator.written.len() < length {
        generator.write_op();
    }
    generator.history
}

impl Generator {
    fn write_op(&mut self) {
        let person = *[OWNER, OWNER, b'A', b'A', b'B'].choose(&mut self.rng).unwrap();
        let number = *[0, 1, 1, 1, 1, 1, 1, 2].choose(&mut self.rng).unwrap();
        let author = device(person, number);

        let prev = self.choose_prev(author.actor());
        let deps = self.choose_deps(prev);
        let parents = prev.iter().chain(&deps);
        let mut past: BTreeSet<usize> =
            parents.flat_map(|index| self.written[*index].closure.clone()).collect();

        let mut content = if number == 0 { self.revocation(person) } else { self.content(person, &past) };
        if self.has_varying_clocks {
            content.facts.iter_mut().for_each(|fact| self.vary_clock(fact));
        }

        let prev_op = prev.map(|index| self.written[index].op.clone());
        let dep_ops: Vec<Arc<Op>> = deps.iter().map(|index| self.written[*index].op.clone()).collect();
        let dep_ops: Vec<&Op> = dep_ops.iter().map(|op| &**op).collect();

        let builder = OpBuilder::new(&author, self.album.id(), prev_op.as_deref(), &dep_ops);
        let builder = builder.facts(&content.facts).removes(&content.removes);

        // The protocol lets a device refuse a wrong op before its past has arrived, or only afterwards. So only an op with a
        // complete past may be wrong.
        let has_whole_past = past.iter().all(|index| self.album.knows(&self.written[*index].op.hash));
        let op = self.sign(builder, content.has_batch, has_whole_past);

        if self.written.iter().any(|earlier| earlier.op.hash == op.hash) {
            return;
        }

        let is_lost = self.rng.gen_ratio(1, 50);
        if !is_lost {
            self.album.receive(op.clone(), Trust::Verify);
            self.history.push("", op.bytes());
        }

        past.insert(self.written.len());
        self.written.push(Written { op, closure: past });
    }

    /// An author's clock may be wrong in either direction. There are few times, so that a fact can still repeat an earlier one.
    fn vary_clock(&mut self, fact: &mut Fact) {
        if let Fact::Grant { at, .. }
        | Fact::Role { at, .. }
        | Fact::Accept { at, .. }
        | Fact::Revoke { at, .. }
        | Fact::Album { at, .. }
        | Fact::Image(Image { at, .. })
        | Fact::Rating { at, .. }
        | Fact::Chat { at, .. } = fact
        {
            *at = *[1, AT, AT, AT + 60_000].choose(&mut self.rng).unwrap();
        }
    }

    fn sign(&mut self, builder: OpBuilder<'_>, has_batch: bool, may_be_wrong: bool) -> Arc<Op> {
        let mut header = builder.header();
        header.batch = has_batch.then_some(HeaderRef([1; 16]));

        let forger: Author = device(b'X', 1);
        let mut author = builder.author;

        match self.rng.gen_range(0..80) {
            0 if may_be_wrong => header.lamport += 1,
            1 if may_be_wrong => author = &forger,
            _ => {}
        }
        OpBuilder { author, ..builder }.sign_as(&header)
    }

    /// Usually the actor's last op. Any other choice forks the actor.
    fn choose_prev(&mut self, actor: ActorId) -> Option<usize> {
        let mut own = (0..self.written.len()).filter(|index| self.written[*index].op.header.actor == actor);

        if self.rng.gen_ratio(1, 12) { own.choose(&mut self.rng) } else { own.next_back() }
    }

    fn choose_deps(&mut self, prev: Option<usize>) -> BTreeSet<usize> {
        let count = self.written.len();
        let mut deps = BTreeSet::new();

        if self.rng.gen_ratio(1, 2) {
            deps.insert(count - 1);
        }
        if self.rng.gen_ratio(1, 3) {
            deps.insert(self.rng.gen_range(0..count));
        }

        // An actor's first op is refused if it sees no grant, and op 1 has the grants.
        if prev.is_none() && deps.is_empty() && self.rng.gen_ratio(19, 20) {
            deps.insert(1);
        }

        deps.retain(|index| Some(*index) != prev);
        deps
    }

    fn revocation(&mut self, person: u8) -> Content {
        let number = *[0, 1, 1, 1, 1, 2].choose(&mut self.rng).unwrap();
        let revoke = Fact::Revoke { device: device(person, number).device.public(), at: AT };

        let facts = if self.rng.gen_ratio(5, 6) { vec![revoke] } else { Vec::new() };
        Content { facts, ..Content::default() }
    }

    fn content(&mut self, person: u8, past: &BTreeSet<usize>) -> Content {
        let mut content = Content::default();

        // The owner mostly changes who may do what, and the others mostly edit the album.
        let member_fact_percent = if person == OWNER { 65 } else { 30 };

        for _ in 0..*[0, 1, 1, 1, 1, 1, 1, 2, 2].choose(&mut self.rng).unwrap() {
            if self.rng.gen_ratio(member_fact_percent, 100) {
                content.facts.push(self.member_fact(past));
            } else if let Some(dot) = self.dot_to_remove(past) {
                content.removes.push(dot);
            } else {
                content.facts.push(self.content_fact());
            }
        }

        content.has_batch = self.rng.gen_ratio(1, 6);
        content
    }

    fn member_fact(&mut self, past: &BTreeSet<usize>) -> Fact {
        let person = if self.rng.gen_ratio(1, 20) { OWNER } else { *MEMBERS.choose(&mut self.rng).unwrap() };

        // Accepting an op has an effect only if the op is on hold.
        let held = past.iter().map(|index| &self.written[*index].op);
        let held = held.filter(|op| self.album.is_valid(&op.hash) == Some(false)).choose(&mut self.rng);

        if let Some(op) = held.filter(|_| self.rng.gen_ratio(2, 3)) {
            let count = if op.header.prev.is_some() { self.rng.gen_range(1..=2) } else { 1 };
            let run =
                AcceptRun { actor: op.header.actor, seq: op.last_seq(), header: op.hash.short(), count };
            return Fact::Accept { ops: vec![run], at: AT };
        }

        if self.rng.gen_ratio(1, 4) {
            grant(person, *ROLES[1..].choose(&mut self.rng).unwrap())
        } else {
            role(person, *ROLES.choose(&mut self.rng).unwrap())
        }
    }

    /// In two of five calls, the dot of a content fact in the past, if there is one.
    fn dot_to_remove(&mut self, past: &BTreeSet<usize>) -> Option<DotRun> {
        let mut dots = Vec::new();

        for op in past.iter().map(|index| &self.written[*index].op) {
            let content = (op.header.first..).zip(&op.facts).filter(|(_, text)| !text.fact.is_member());
            dots.extend(content.map(|(first, _)| DotRun { actor: op.header.actor, first, count: 1 }));
        }
        dots.choose(&mut self.rng).copied().filter(|_| self.rng.gen_ratio(2, 5))
    }

    fn content_fact(&mut self) -> Fact {
        let file = *FILES.choose(&mut self.rng).unwrap();

        match self.rng.gen_range(0..12) {
            0 => Fact::Album { name: file.to_owned(), at: AT },
            1 => Fact::Opaque { kind: "unknown".to_owned() },
            2 => Fact::Opaque { kind: "rating".to_owned() },
            3 => chat(file),
            4 | 5 => rating(file, self.rng.gen_range(0..=5)),
            _ => {
                let Fact::Image(named) = image(FILES.choose(&mut self.rng).unwrap()) else { unreachable!() };
                Fact::Image(Image { hash: blob(file), ..named })
            }
        }
    }
}
