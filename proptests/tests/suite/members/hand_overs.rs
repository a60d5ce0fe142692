//! Dave's computer is off while Alice hands her album over to Bob, and hears of the successor only from the central server.

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::fact::Role;
use crdt::id::{AlbumId, AlbumSeed, Incarnation};
use crdt::member_ops::MemberOp;
use crdt::succession::HandOverProof;
use crdt::{Album, Draft};
use engine::{Shelf, Strategy};
use proptests::world::member_news::Telling;
use proptests::world::{PeerIndex, World, people};
use rand::Rng as _;
use rand::seq::SliceRandom as _;

const ALICE: PeerIndex = 0;
const BOB: PeerIndex = 1;
const CAROL: PeerIndex = 2;
const DAVE: PeerIndex = 3;
const ERIN: PeerIndex = 4;
const OTHERS: [PeerIndex; 4] = [ALICE, BOB, CAROL, ERIN];

struct Scene {
    world: World,
    old: AlbumId,
}

impl Scene {
    fn new(seed: u64) -> Scene {
        let mut world = World::of(seed, 5, Strategy::Op);
        world.telling = Some(Telling::default());
        let old = world.shared_album(Role::Contributor);
        world.settle(old);
        world.isolate(DAVE);

        let hand_over = Scene::hand_over(&world, world.album(ALICE, old), ALICE, BOB);
        world.with_engine(ALICE, |engine, now| engine.write_statement(now, old, &hand_over)).unwrap();
        world.run(3_000);
        Scene { world, old }
    }

    fn hand_over(world: &World, album: &Album, by: PeerIndex, to: PeerIndex) -> crdt::succession::Statement {
        let root = world.peers[by].who.root_author(Incarnation([9; 16])).device;
        album.hand_over(&root, world.peers[to].user(), 1)
    }

    fn author(&self, at: PeerIndex) -> crdt::Author {
        self.world.peers[at].who.author(Incarnation([7; 16]))
    }

    /// Begins a successor. Its first grants carry the `earlier` proofs, and that of its own hand-over if there is one.
    fn successor(&self, old: &Album, heir: PeerIndex, earlier: &[HandOverProof]) -> Album {
        let author = self.author(heir);
        let (mut album, _) = Album::create_successor(&author, AlbumSeed([1; 16]), old, "heir", 2).unwrap();

        let proofs: Vec<_> = earlier.iter().cloned().chain(old.prove_hand_over(&album)).collect();
        let mut others = album.inherit_members(old, &old.roster(), 2);
        let curators = others.take_curators(&proofs);
        if !curators.is_empty() {
            album.author_statement(&author, &curators).unwrap();
        }
        album.author_statement(&author, &others).unwrap();
        album
    }

    /// Returns whether the album allows the change.
    fn change(&self, album: &mut Album, by: PeerIndex, user: PeerIndex, role: Role) -> bool {
        let peer = &self.world.peers[user];
        let is_raise = role > album.role_of(&peer.user());
        let fact = if is_raise { people::grant(peer.person, role) } else { people::role(peer.person, role) };

        album.author(&self.author(by), Draft { facts: vec![fact], removes: Vec::new() }).is_ok()
    }

    fn tell_dave(&mut self, successor: &Album) {
        let about_members = successor.ops_about_members().filter_map(|(op, _)| successor.member_op(&op));
        let mut ops: Vec<Arc<MemberOp>> = about_members.map(Arc::new).collect();
        ops.shuffle(self.world.rng());

        self.world.with_engine(DAVE, |engine, now| engine.take_member_ops(now, &ops));
        self.world.run(1_000);
    }

    fn old_album(&self) -> Album {
        self.world.album(BOB, self.old).clone()
    }

    fn refused_by_dave(&self) -> Vec<PeerIndex> {
        let peers = &self.world.peers;
        OTHERS.into_iter().filter(|other| !peers[DAVE].lets_read(&self.old, &peers[*other])).collect()
    }
}

#[test]
fn a_computer_that_has_missed_a_hand_over_refuses_whoever_was_removed_since() {
    let mut refusal_count = 0;
    for seed in 0..60 {
        let mut scene = Scene::new(seed);
        let mut album = scene.successor(&scene.old_album(), BOB, &[]);

        // Bob may hand it on to Erin before Dave returns.
        if seed % 3 == 0 {
            let hand_over = Scene::hand_over(&scene.world, &album, BOB, ERIN);
            album.author_statement(&scene.author(BOB), &hand_over).unwrap();
            let first_proof = scene.old_album().prove_hand_over(&album).unwrap();
            album = scene.successor(&album, ERIN, &[first_proof]);
        }

        let mut ever_removed = BTreeSet::new();
        for _ in 0..12 {
            let rng = scene.world.rng();
            let (by, user) = (*OTHERS.choose(rng).unwrap(), *OTHERS.choose(rng).unwrap());
            let role = *[Role::None, Role::None, Role::Contributor, Role::Curator].choose(rng).unwrap();
            let crashes = rng.gen_ratio(1, 4);

            if by != user && scene.change(&mut album, by, user, role) && role == Role::None {
                ever_removed.insert(user);
            }
            scene.tell_dave(&album);
            if crashes {
                scene.world.crash(DAVE);
                scene.world.start(DAVE);
                scene.world.run(1_000);
            }

            let refused = scene.refused_by_dave();
            for other in OTHERS {
                let is_out = album.role_of(&scene.world.peers[other].user()) == Role::None;
                assert!(!is_out || refused.contains(&other), "seed {seed}: OUT: dave sends to {other}");
                assert!(
                    !refused.contains(&other) || ever_removed.contains(&other),
                    "seed {seed}: IN: {other}"
                );
            }
            refusal_count += refused.len();
        }
    }
    assert!(refusal_count > 100, "{refusal_count}");
}

#[test]
fn a_successor_without_the_owners_word_pauses_nobody() {
    let mut scene = Scene::new(0);
    let old = scene.old_album();
    let bobs_proof = old.prove_hand_over(&scene.successor(&old, BOB, &[])).unwrap();

    let erins_genesis = scene.successor(&old, ERIN, &[]).genesis_op().unwrap().bytes().to_owned();
    let mut with_erins_genesis = serde_json::to_value(&bobs_proof).unwrap();
    with_erins_genesis["genesis"] = erins_genesis.into();
    let with_erins_genesis = serde_json::from_value(with_erins_genesis).unwrap();

    for proofs in [vec![], vec![bobs_proof], vec![with_erins_genesis]] {
        let mut erins = scene.successor(&old, ERIN, &proofs);
        assert!(scene.change(&mut erins, ERIN, CAROL, Role::None));

        scene.tell_dave(&erins);
        assert_eq!(scene.refused_by_dave(), [0; 0]);
    }
}

/// Bob has removed everybody, so that only a paused member can bring that news.
#[test]
fn a_hand_over_that_was_taken_back_ends_the_pauses() {
    let mut scene = Scene::new(0);
    let (id, old) = (scene.old, scene.old_album());
    let mut bobs = scene.successor(&old, BOB, &[]);

    let take_back = old.take_back_hand_over();
    scene.world.with_engine(ALICE, |engine, now| engine.write_statement(now, id, &take_back)).unwrap();
    scene.world.run(3_000);
    for member in [ALICE, CAROL, ERIN] {
        assert!(scene.change(&mut bobs, BOB, member, Role::None));
    }
    scene.tell_dave(&bobs);
    assert_eq!(scene.refused_by_dave(), [ALICE, CAROL, ERIN]);

    scene.world.heal();
    scene.world.isolate(BOB);
    scene.world.run(30_000);
    scene.tell_dave(&bobs);
    assert_eq!(scene.refused_by_dave(), [0; 0]);
}

#[test]
fn a_user_who_has_chosen_against_the_successor_does_not_follow_its_removals() {
    let mut scene = Scene::new(0);
    let mut bobs = scene.successor(&scene.old_album(), BOB, &[]);
    assert!(scene.change(&mut bobs, BOB, CAROL, Role::None));
    scene.tell_dave(&bobs);
    assert_eq!(scene.refused_by_dave(), [CAROL]);

    let (left, shelf) = (bobs.id(), Shelf::Archive { followed: scene.old });
    scene.world.with_engine(DAVE, |engine, now| engine.shelve(now, left, Some(shelf)));
    scene.world.run(1_000);
    assert_eq!(scene.refused_by_dave(), [0; 0]);
}
