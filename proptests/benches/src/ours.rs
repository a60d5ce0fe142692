//! The album of this project. An owner and seven contributors write in turn, and each has seen everything before.

use std::sync::Arc;
use std::time::Duration;

use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, AlbumSeed, Incarnation};
use crdt::keys::{Certificate, KeyPair};
use crdt::op::Op;
use crdt::{Album, Author, Draft, Found, Receipt, Trust};

use crate::{ACTORS, ADDS, FACTS, FACTS_APART, Subject, image_fact, measure_time};

fn make_author(n: usize) -> Author {
    let (root, device) = (KeyPair::from_seed(&[n as u8 + 1; 32]), KeyPair::from_seed(&[n as u8 + 101; 32]));
    Author {
        certificate: Certificate::issue(&root, &device.public()),
        device,
        incarnation: Incarnation([n as u8; 16]),
    }
}

/// An album that eight people write, and its ops.
pub struct AlbumWriter {
    authors: Vec<Author>,
    album: Album,
    id: AlbumId,
    /// The texts of the ops, in the order of writing.
    pub ops: Vec<String>,
}

impl AlbumWriter {
    /// An album of eight members.
    pub fn new() -> AlbumWriter {
        let authors: Vec<Author> = (0..ACTORS).map(make_author).collect();
        let (album, genesis) = Album::create(&authors[0], AlbumSeed([0; 16]), "trip", "ada", 0)
            .expect("a genesis can be written");
        let (id, ops) = (album.id(), vec![genesis.bytes().to_owned()]);
        let mut writer = AlbumWriter { authors, album, id, ops };
        for n in 1..ACTORS {
            let user = writer.authors[n].user();
            let (role, name) = (Role::Contributor, format!("user {n}").replace(' ', "-"));
            writer.write(0, vec![Fact::Grant { user, role, name, at: 0, invite: None }], vec![]);
        }
        writer
    }

    /// Author `n` writes and removes facts, in one command.
    pub fn write(&mut self, n: usize, facts: Vec<Fact>, removes: Vec<crdt::FactId>) {
        let written = self.album.author(&self.authors[n], Draft { facts, removes });
        let written = written.expect("a member may write");
        self.ops.extend(written.iter().map(|op| op.bytes().to_owned()));
        self.album.drain_changes();
    }

    /// These authors add images in turn, `batch` of them in each op.
    pub fn add_images(&mut self, range: std::ops::Range<usize>, batch: usize, authors: &[usize]) {
        for (turn, from) in range.clone().step_by(batch).enumerate() {
            let facts = (from..(from + batch).min(range.end)).map(image_fact).collect();
            self.write(authors[turn % authors.len()], facts, vec![]);
        }
    }

    /// Adds an image and removes it again, `pairs` times, with `names` different names. At the end adds one image with each name.
    pub fn add_and_remove(&mut self, pairs: usize, names: usize) {
        for turn in 0..pairs {
            let author = turn % ACTORS;
            self.write(author, vec![image_fact(turn % names)], vec![]);
            let Found::One(view) = self.album.image_named(&image_name(turn % names)) else {
                panic!("it was added just now")
            };
            let id = view.id;
            self.write(author, vec![], vec![id]);
        }
        self.add_images(0..names, 1, &[0, 1, 2, 3, 4, 5, 6, 7]);
    }

    /// The album's id.
    pub fn id(&self) -> AlbumId {
        self.id
    }

    fn fork(&self) -> AlbumWriter {
        let authors = (0..ACTORS).map(make_author).collect();
        AlbumWriter { authors, album: self.album.clone(), id: self.id, ops: vec![] }
    }
}

impl Default for AlbumWriter {
    fn default() -> Self {
        Self::new()
    }
}

fn image_name(n: usize) -> String {
    match image_fact(n) {
        Fact::Image(image) => image.name,
        _ => String::new(),
    }
}

/// Receives ops one at a time, as from the store or a peer.
pub(crate) fn receive_ops(album: &mut Album, ops: &[String], trust: Trust) {
    for text in ops {
        receive_op(album, Arc::new(Op::decode(text).expect("a written op is read")), trust);
    }
}

fn receive_op(album: &mut Album, op: Arc<Op>, trust: Trust) {
    let receipt = album.receive(op, trust);
    assert!(matches!(receipt, Receipt::Received(_)), "{receipt:?}");
    album.drain_changes();
}

/// Loads an album from its stored ops, and looks something up in it.
pub fn load_ops(id: AlbumId, ops: &[String]) -> Album {
    let mut album = Album::empty(id);
    receive_ops(&mut album, ops, Trust::Stored);
    assert!(album.image_count() >= 100);
    assert!(matches!(album.image_named(&image_name(42)), Found::One(_)));
    album
}

/// Loads an album from a checkpoint, and looks something up in it.
pub fn load_checkpoint(id: AlbumId, bytes: Vec<u8>) -> Album {
    let album = Album::from_checkpoint(id, bytes).expect("it was made by this program");
    assert!(album.image_count() >= 100);
    assert!(matches!(album.image_named(&image_name(42)), Found::One(_)));
    album
}

/// This project's columns of the table: with one fact in each op, or with many.
pub struct Ours {
    batch: usize,
    id: AlbumId,
    stored: Vec<String>,
    local: Album,
    /// An album equal to `local`, loaded from the same bytes.
    twin: Album,
    /// An album with 99 % of the facts of `local`, and 1 % that `local` does not have.
    remote: Album,
    /// The ops that `local` does not have.
    missing: Vec<String>,
    /// Ops with one more image each.
    adds: Vec<String>,
}

impl Ours {
    /// Makes the albums, with `batch` facts in each op.
    pub fn new(batch: usize) -> Ours {
        let mut common = AlbumWriter::new();
        common.add_images(0..FACTS - FACTS_APART, batch, &[0, 1, 2, 3, 4, 5, 6, 7]);
        let (mut local_writer, mut remote_writer) = (common.fork(), common.fork());
        local_writer.add_images(FACTS - FACTS_APART..FACTS, batch, &[0, 1, 2, 3]);
        remote_writer.add_images(FACTS..FACTS + FACTS_APART, batch, &[4, 5, 6, 7]);
        let stored = [common.ops.clone(), local_writer.ops.clone()].concat();
        let mut next = local_writer.fork();
        next.add_images(FACTS + FACTS_APART..FACTS + FACTS_APART + ADDS, 1, &[7, 6, 5, 4]);
        let remote = load_ops(common.id, &[common.ops, remote_writer.ops.clone()].concat());
        Ours {
            batch,
            id: common.id,
            local: load_ops(common.id, &stored),
            twin: load_ops(common.id, &stored),
            remote,
            missing: remote_writer.ops,
            adds: next.ops,
            stored,
        }
    }

    fn time_adds(&self, trust: Trust, with_digest: bool) -> Duration {
        let mut album = self.local.clone();
        album.digest();
        let (_, took) = measure_time(|| {
            for text in &self.adds {
                receive_ops(&mut album, std::slice::from_ref(text), trust);
                if with_digest {
                    std::hint::black_box(album.digest());
                }
            }
        });
        took / self.adds.len() as u32
    }

    /// The same as [`Ours::time_adds`] without signature and digest, but with separate times for reading and for applying
    /// an op.
    fn time_adds_in_parts(&self) -> (Duration, Duration) {
        let mut album = self.local.clone();
        album.digest();
        let (ops, reading) = measure_time(|| {
            let ops = self.adds.iter().map(|text| Arc::new(Op::decode(text).expect("a written op is read")));
            ops.collect::<Vec<_>>()
        });
        let (_, applying) =
            measure_time(|| ops.into_iter().for_each(|op| receive_op(&mut album, op, Trust::Stored)));
        let adds = self.adds.len() as u32;
        (reading / adds, applying / adds)
    }
}

/// Does what anti-entropy does, without the messages: finds the leaves of the tree that differ, gets their heads, and then the
/// ops behind them.
fn join_albums(local: &mut Album, remote: &Album) {
    let (mine, theirs) = (local.tree_hashes(None), remote.tree_hashes(None));
    let mut heads = Vec::new();
    for node in (0..64u8).filter(|node| mine[usize::from(*node)] != theirs[usize::from(*node)]) {
        let (mine, theirs) = (local.tree_hashes(Some(node)), remote.tree_hashes(Some(node)));
        for leaf in (0..64usize).filter(|leaf| mine[*leaf] != theirs[*leaf]) {
            heads.extend(remote.heads_in_leaf(u16::from(node) * 64 + leaf as u16));
        }
    }
    heads.retain(|head| !local.knows(&head.hash));
    let ops = heads.iter().map(|head| remote.ops_back(&head.actor, &head.hash, local.after(head)));
    let mut ops: Vec<Arc<Op>> = ops.flatten().collect();
    ops.sort_unstable_by_key(|op| op.order());
    for op in ops {
        receive_op(local, op, Trust::Stored);
    }
}

impl Subject for Ours {
    fn name(&self) -> &'static str {
        if self.batch == 1 { "calotype, one fact an op" } else { "calotype, 250 facts an op" }
    }

    fn round(&mut self) -> Vec<(usize, Duration)> {
        let mut local = self.local.clone();
        local.digest();
        self.remote.digest();
        let (_, memory) = measure_time(|| join_albums(&mut local, &self.remote));
        assert_eq!(local.image_count(), FACTS + FACTS_APART);
        let mut local = self.local.clone();
        let (_, wire) = measure_time(|| receive_ops(&mut local, &self.missing, Trust::Stored));
        assert_eq!(local.image_count(), FACTS + FACTS_APART);
        drop(local);
        self.twin.digest();
        self.local.digest();
        let (_, equality) = measure_time(|| {
            for _ in 0..1000 {
                assert!(
                    std::hint::black_box(&self.local).digest() == std::hint::black_box(&self.twin).digest()
                );
            }
        });
        let add = self.time_adds(Trust::Stored, false);
        let digest = self.time_adds(Trust::Stored, true);
        let signed = self.time_adds(Trust::Verify, false);
        let (reading, applying) = self.time_adds_in_parts();
        let (album, from_ops) = measure_time(|| load_ops(self.id, &self.stored));
        assert_eq!(album.digest(), self.local.digest());
        drop(album);
        let (checkpoint, making) = measure_time(|| self.local.to_checkpoint().expect("it has its genesis"));
        let (album, loading) = measure_time(|| load_checkpoint(self.id, checkpoint));
        let (found, first) = measure_time(|| album.digest());
        assert_eq!(found, self.local.digest());
        let (entries, listing) = measure_time(|| album.images().count());
        assert_eq!(entries, FACTS);
        let (_, name_lookups) = measure_time(|| {
            (0..1000).all(|n| matches!(album.image_named(&image_name(n * 97)), Found::One(_)))
        });
        vec![
            (0, memory),
            (1, wire),
            (2, equality / 1000),
            (3, add),
            (5, digest),
            (6, signed),
            (7, reading),
            (8, applying),
            (9, loading),
            (10, from_ops),
            (11, making),
            (12, first),
            (13, listing),
            (14, name_lookups / 1000),
        ]
    }
}
