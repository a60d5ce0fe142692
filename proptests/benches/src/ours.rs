//! The album of this project. Writer 0 is its owner, and the others are contributors.

use std::sync::{Arc, LazyLock};

use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, AlbumSeed, Incarnation};
use crdt::keys::{Certificate, KeyPair};
use crdt::op::Op;
use crdt::{Album, Author, Draft, Found, Receipt, Trust};

use crate::scenario::LAST_WRITER;
use crate::timing::{time_each, time_once};
use crate::{Entry, FACTS, FACTS_APART, Figure, Message, Replica, Scenario, WRITERS, entries};

const OWNER: usize = 0;

static AUTHORS: LazyLock<Vec<Author>> = LazyLock::new(|| (0..WRITERS as u8).map(make_author).collect());
/// The album's id, and the ops that make it and let all writers in.
static FOUNDING: LazyLock<(AlbumId, Vec<Message>)> = LazyLock::new(found_album);

fn make_author(n: u8) -> Author {
    let (root, device) = (KeyPair::from_seed(&[n + 1; 32]), KeyPair::from_seed(&[n + 101; 32]));
    Author {
        certificate: Certificate::issue(&root, &device.public()),
        device,
        incarnation: Incarnation([n; 16]),
    }
}

fn found_album() -> (AlbumId, Vec<Message>) {
    let created = Album::create(&AUTHORS[OWNER], AlbumSeed([0; 16]), "trip", "ada", 0);
    let (album, genesis) = created.expect("a genesis can be written");
    let mut replica = Ours::<1> { album };

    let mut messages = vec![genesis.bytes().into()];
    for (n, author) in AUTHORS.iter().enumerate().skip(1) {
        let (user, name) = (author.user(), format!("user-{n}"));
        let grant = Fact::Grant { user, role: Role::Contributor, name, at: 0, invite: None };
        messages.extend(replica.write(OWNER, Draft { facts: vec![grant], removes: vec![] }));
    }
    (replica.album.id(), messages)
}

/// An album whose ops have at most `OP_FACTS` facts. It checks no signature, unless a row says so: the other libraries have none.
pub struct Ours<const OP_FACTS: usize> {
    /// The album.
    pub album: Album,
}

impl<const OP_FACTS: usize> Ours<OP_FACTS> {
    fn write(&mut self, writer: usize, draft: Draft) -> Vec<Message> {
        let written = self.album.author(&AUTHORS[writer], draft).expect("a member may write");
        self.album.drain_changes();
        written.iter().map(|op| op.bytes().into()).collect()
    }

    fn receive_with(&mut self, messages: &[Message], trust: Trust) {
        for message in messages {
            let text = std::str::from_utf8(message).expect("an op is text");
            self.receive_op(Arc::new(Op::decode(text).expect("a written op is read")), trust);
        }
    }

    fn receive_op(&mut self, op: Arc<Op>, trust: Trust) {
        let receipt = self.album.receive(op, trust);
        assert!(matches!(receipt, Receipt::Received(_)), "{receipt:?}");
        self.album.drain_changes();
    }

    /// The owner, who has not seen the last additions, makes their writer a viewer. They lose their effect.
    fn time_late_demotion(scenario: &Scenario<Self>) -> Figure {
        let demotion = Fact::Role { user: AUTHORS[LAST_WRITER].user(), role: Role::Viewer, at: 0 };
        let messages = Self::load(scenario.common.clone())
            .write(OWNER, Draft { facts: vec![demotion], removes: vec![] });

        let mut replica = scenario.warm_replica();
        let count_before = replica.album.image_count();
        let (_, time) = time_once(|| replica.receive(&messages));
        assert_eq!(replica.album.image_count(), count_before - FACTS_APART);
        time
    }
}

impl<const OP_FACTS: usize> Replica for Ours<OP_FACTS> {
    fn name() -> String {
        format!("calotype, {OP_FACTS} per op")
    }

    fn empty() -> Self {
        let (id, founding) = &*FOUNDING;
        let mut replica = Ours { album: Album::empty(*id) };
        replica.receive(founding);
        replica
    }

    fn add(&mut self, writer: usize, entries: &[Entry]) -> Vec<Message> {
        let draft = |entries: &[Entry]| Draft {
            facts: entries.iter().map(|entry| entry.fact.clone()).collect(),
            removes: vec![],
        };
        entries.chunks(OP_FACTS).flat_map(|entries| self.write(writer, draft(entries))).collect()
    }

    fn remove(&mut self, writer: usize, entry: &Entry) -> Vec<Message> {
        let Found::One(view) = self.album.image_named(&entry.name) else { panic!("it was added before") };
        self.write(writer, Draft { facts: vec![], removes: vec![view.id] })
    }

    fn receive(&mut self, messages: &[Message]) {
        self.receive_with(messages, Trust::Stored);
    }

    /// Does what anti-entropy does, without the messages: finds the leaves of the tree that differ, gets their heads, and then the
    /// ops behind them.
    fn merge(&mut self, other: &mut Self) {
        let (local, remote) = (&self.album, &other.album);
        let (mine, theirs) = (local.tree_hashes(None), remote.tree_hashes(None));
        let mut heads = Vec::new();
        for node in (0..64u8).filter(|node| mine[usize::from(*node)] != theirs[usize::from(*node)]) {
            let (mine, theirs) = (local.tree_hashes(Some(node)), remote.tree_hashes(Some(node)));
            for leaf in (0..64usize).filter(|leaf| mine[*leaf] != theirs[*leaf]) {
                heads.extend(remote.heads_in_leaf(u16::from(node) * 64 + leaf as u16));
            }
        }
        heads.retain(|head| !local.knows(&head.hash));
        // All ops of a forked actor are asked for. An unknown head that is no higher than the ops here shows a fork too.
        let after = |head: &crdt::Head| match local.last_seq(&head.actor) {
            (last_seq, false) if last_seq < head.seq => last_seq,
            _ => 0,
        };
        let ops = heads.iter().map(|head| remote.ops_back(&head.actor, &head.hash, after(head)));
        let mut ops: Vec<Arc<Op>> = ops.flatten().collect();
        ops.sort_unstable_by_key(|op| op.order());
        for op in ops {
            self.receive_op(op, Trust::Stored);
        }
    }

    fn equals(&mut self, other: &mut Self) -> bool {
        self.album.digest() == other.album.digest()
    }

    fn contains(&self, entry: &Entry) -> bool {
        matches!(self.album.image_named(&entry.name), Found::One(_))
    }

    fn store(&mut self) -> Vec<u8> {
        self.album.to_checkpoint().expect("it has its genesis")
    }

    fn load(stored: Vec<u8>) -> Self {
        Ours { album: Album::from_checkpoint(FOUNDING.0, stored).expect("it was made by this program") }
    }

    /// A home keeps every op beside the checkpoint.
    fn kept_beside(history: &[Message]) -> usize {
        history.iter().map(Vec::len).sum()
    }

    fn own_figures(scenario: &Scenario<Self>) -> Vec<(&'static str, Figure)> {
        let (mut replica, from_ops) = time_once(|| {
            let mut replica = Self::empty();
            replica.receive(&scenario.history);
            replica
        });
        let (count, listing) = time_once(|| replica.album.images().count());
        assert_eq!(count, FACTS);
        let finding =
            time_each(entries(0..FACTS).iter().step_by(97), |entry| assert!(replica.contains(entry)));

        replica = scenario.warm_replica();
        let signed = time_each(&scenario.additions, |messages| replica.receive_with(messages, Trust::Verify));

        replica = scenario.warm_replica();
        let (_, first_digest) = time_once(|| replica.album.digest());
        let with_digest = time_each(&scenario.additions, |messages| {
            replica.receive(messages);
            replica.album.digest()
        });

        vec![
            ("load without a checkpoint", from_ops),
            ("one remote addition, with its signature", signed),
            ("one remote addition, and the album's digest", with_digest),
            ("the first digest after loading", first_digest),
            ("a late demotion that voids 1,000 additions", Self::time_late_demotion(scenario)),
            ("list all entries by name", listing),
            ("find an entry by its name", finding),
        ]
    }
}
