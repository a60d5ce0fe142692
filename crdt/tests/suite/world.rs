//! People, devices, and a builder that writes any op, honest or not.

use std::cell::RefCell;
use std::sync::Arc;

use crdt::fact::{Fact, Image, Role};
use crdt::header::{DotRun, Header};
use crdt::id::{AlbumId, AlbumSeed, BlobHash, Incarnation, Signature, UserId};
use crdt::keys::{Certificate, KeyPair};
use crdt::op::Op;
use crdt::{Album, Author, FactId};
pub(crate) use proptests::model::fact_id;
use proptests::op_builder;

/// The clock of all authors, ms since 1970.
pub(crate) const AT: u64 = 1_700_000_000_000;

/// The ops that a test wrote for one album, the genesis first. Each may have a note that describes it.
pub(crate) type Recording = Vec<(Arc<Op>, String)>;

thread_local! {
    /// What [`record`] has collected so far, or `None` while it is not running.
    static RECORDINGS: RefCell<Option<Vec<Recording>>> = const { RefCell::new(None) };
}

/// Runs a test, and returns the ops that it wrote with this module, for each album that it created.
pub(crate) fn record(test: impl FnOnce()) -> Vec<Recording> {
    RECORDINGS.set(Some(Vec::new()));
    test();
    RECORDINGS.take().unwrap()
}

/// Adds an op to the recording of the newest album, or replaces its note if it is there already.
pub(crate) fn record_op(op: &Arc<Op>, note: &str) {
    RECORDINGS.with_borrow_mut(|recordings| {
        let Some(recording) = recordings.as_mut().and_then(|all| all.last_mut()) else { return };

        match recording.iter_mut().find(|(known, _)| known == op) {
            Some((_, old_note)) => note.clone_into(old_note),
            None => recording.push((op.clone(), note.to_owned())),
        }
    });
}

/// The root key of a person named by one letter.
pub(crate) fn root(person: u8) -> KeyPair {
    KeyPair::from_seed(&[person; 32])
}

/// A person's device: 0 is the root key itself, 1 and up are devices.
pub(crate) fn device(person: u8, number: u8) -> Author {
    let incarnation = Incarnation([number; 16]);
    if number == 0 {
        return Author::root(root(person), incarnation);
    }
    let mut seed = [person; 32];
    seed[31] = number;
    let device = KeyPair::from_seed(&seed);
    let certificate = Certificate::issue(&root(person), &device.public());
    Author { device, certificate, incarnation }
}

pub(crate) fn user(person: u8) -> UserId {
    crdt::keys::user_id(&root(person).public())
}

pub(crate) fn album(owner: &Author) -> (Album, Arc<Op>) {
    let (album, genesis) = Album::create(owner, AlbumSeed([9; 16]), "trip", "owner", AT).unwrap();

    RECORDINGS.with_borrow_mut(|recordings| {
        if let Some(recordings) = recordings {
            recordings.push(vec![(genesis.clone(), String::new())]);
        }
    });
    (album, genesis)
}

pub(crate) fn grant(person: u8, role: Role) -> Fact {
    Fact::Grant { user: user(person), role, name: char::from(person).to_string(), at: AT, invite: None }
}

pub(crate) fn role(person: u8, role: Role) -> Fact {
    Fact::Role { user: user(person), role, at: AT }
}

pub(crate) fn blob(text: &str) -> BlobHash {
    BlobHash(*blake3::hash(text.as_bytes()).as_bytes())
}

/// A classic entry whose bytes are its name.
pub(crate) fn image(name: &str) -> Fact {
    Fact::Image(Image {
        name: name.to_owned(),
        hash: blob(name),
        size: 1,
        at: AT,
        shape: None,
        taken: None,
        damaged: false,
        preview: None,
        version: None,
    })
}

pub(crate) fn chat(text: &str) -> Fact {
    Fact::Chat { text: text.to_owned(), at: AT }
}

pub(crate) fn rating(image: &str, stars: u8) -> Fact {
    Fact::Rating { image: blob(image), stars, at: AT }
}

/// The first dot of an op.
pub(crate) fn dot(op: &Op) -> DotRun {
    DotRun { actor: op.header.actor, first: op.header.first, count: 1 }
}

/// Builds an op with any parents and content. It does not ask whether an album would take the op.
#[derive(Clone)]
pub(crate) struct OpBuilder<'a> {
    pub author: &'a Author,
    pub album: AlbumId,
    pub prev: Option<&'a Op>,
    pub deps: Vec<&'a Op>,
    pub facts: Vec<Fact>,
    pub removes: Vec<DotRun>,
}

impl<'a> OpBuilder<'a> {
    pub(crate) fn new(author: &'a Author, album: AlbumId, prev: Option<&'a Op>, deps: &[&'a Op]) -> Self {
        OpBuilder { author, album, prev, deps: deps.to_vec(), facts: vec![], removes: vec![] }
    }

    pub(crate) fn facts(mut self, facts: &[Fact]) -> Self {
        self.facts = facts.to_vec();
        self
    }

    pub(crate) fn removes(mut self, removes: &[DotRun]) -> Self {
        self.removes = removes.to_vec();
        self
    }

    /// The header as an honest author writes it.
    pub(crate) fn header(&self) -> Header {
        op_builder::header(self.author, self.album, self.prev, &self.deps, &self.facts, &self.removes)
    }

    pub(crate) fn sign(&self) -> Arc<Op> {
        self.sign_as(&self.header())
    }

    /// Signs another header over the same facts.
    pub(crate) fn sign_as(&self, header: &Header) -> Arc<Op> {
        self.try_sign(header).unwrap()
    }

    pub(crate) fn try_sign(&self, header: &Header) -> Result<Arc<Op>, crdt::op::Refusal> {
        op_builder::sign(self.author, header, &self.facts).inspect(|op| record_op(op, ""))
    }

    /// The op without a valid signature, which costs less. Header and hash are the same, and replicas that receive it
    /// as `Stored` take it.
    pub(crate) fn unsigned(&self) -> Arc<Op> {
        let texts: Vec<String> = self.facts.iter().map(Fact::to_text).collect();
        let (header, sig) = (self.header().to_text(), Signature([0; 64]));
        let text = format!(r#"{{"header":{header},"sig":"{sig}","facts":[{}]}}"#, texts.join(","));
        Arc::new(Op::decode(&text).unwrap())
    }
}

/// Calls `visit` with every order of `0..n`.
pub(crate) fn permutations(n: usize, visit: &mut impl FnMut(&[usize])) {
    fn go(order: &mut Vec<usize>, from: usize, visit: &mut impl FnMut(&[usize])) {
        if from == order.len() {
            return visit(order);
        }
        for other in from..order.len() {
            order.swap(from, other);
            go(order, from + 1, visit);
            order.swap(from, other);
        }
    }
    go(&mut (0..n).collect(), 0, visit);
}

/// A replica and the author who writes in it.
#[derive(Clone)]
pub(crate) struct Peer {
    pub author: Author,
    pub album: Album,
}

impl Peer {
    pub(crate) fn write(&mut self, facts: &[Fact], removes: &[FactId]) -> Vec<Arc<Op>> {
        let draft = crdt::Draft { facts: facts.to_vec(), removes: removes.to_vec() };
        let ops = self.ask(draft).unwrap();
        self.album.check_invariants().unwrap();
        ops
    }

    pub(crate) fn ask(&mut self, draft: crdt::Draft) -> Result<Vec<Arc<Op>>, crdt::AuthorError> {
        let ops = self.album.author(&self.author, draft)?;
        ops.iter().for_each(|op| record_op(op, ""));
        Ok(ops)
    }

    pub(crate) fn say(&mut self, fact: Fact) -> Arc<Op> {
        self.write(&[fact], &[]).pop().unwrap()
    }

    pub(crate) fn kill(&mut self, id: FactId) -> Arc<Op> {
        self.write(&[], &[id]).pop().unwrap()
    }

    /// Receives all ops that the other has, and checks their signatures.
    pub(crate) fn pull(&mut self, other: &Peer) {
        for op in other.album.ops() {
            record_op(op, "");
            let receipt = self.album.receive(op.clone(), crdt::Trust::Verify);
            assert!(matches!(receipt, crdt::Receipt::Received(_) | crdt::Receipt::Duplicate), "{receipt:?}");
        }
        self.album.check_invariants().unwrap();
    }

    pub(crate) fn names(&self) -> Vec<String> {
        self.album.images().map(|view| view.name).collect()
    }
}

/// Owner O and the named members, all of one state.
pub(crate) fn peers(members: &[(u8, Role)]) -> Vec<Peer> {
    let author = device(b'O', 1);
    let (album, _) = album(&author);
    let mut owner = Peer { author, album };
    for (person, role) in members {
        owner.say(grant(*person, *role));
    }
    let others =
        members.iter().map(|(person, _)| Peer { author: device(*person, 1), album: owner.album.clone() });
    let mut peers: Vec<Peer> = others.collect();
    peers.insert(0, owner);
    peers
}

/// Peer `to` receives what peer `from` has.
pub(crate) fn pull(peers: &mut [Peer], to: usize, from: usize) {
    let from = peers[from].clone();
    peers[to].pull(&from);
}

/// All receive what the others have, and must then be equal.
pub(crate) fn meet(peers: &mut [Peer]) {
    let all = peers.to_vec();
    for peer in &mut *peers {
        all.iter().for_each(|other| peer.pull(other));
    }
    for peer in &*peers {
        assert_eq!(peer.album.digest(), peers[0].album.digest());
    }
}
