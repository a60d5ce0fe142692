//! A member who cheats on the live stage, among three who do not.

use ::stage::{MemberAct, SignedAct};
use crdt::Author;
use crdt::id::{AlbumId, Incarnation};
use serde_json::{Value, json};

use crate::world::{World, wait_for};
use testkit::liar::{Liar, certificate_of, device_of};

const USERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

fn say(what: Value) -> Vec<u8> {
    format!(r#"{{"v":1,"kind":"stage","say":{what}}}"#).into_bytes()
}

/// She votes again and again, votes in another's name, claims to coordinate, and ends the vote by herself. One ballot of hers
/// counts, and the vote ends when it should, with the same winner on all screens.
#[test]
fn a_cheat_on_the_stage_has_one_ballot_and_decides_nothing() {
    let world = World::new();
    let mut peers = world.trip(&USERS);
    world.image("sunset.bmp", 1);
    world.home("alice").ok(&["add-image", "sunset.bmp"]);
    world.sync(&USERS);
    let list = world.home("alice").json(&["list"]);
    let album = AlbumId::from_hex(list["albums"][0]["album_id"].as_str().unwrap()).unwrap();
    // The highest device would coordinate by right.
    let cheat = (0..USERS.len()).min_by_key(|n| device_of(&world, USERS[*n])).unwrap();
    assert_eq!(peers.remove(cheat).end(), 0);
    let honest: Vec<&str> = USERS.into_iter().filter(|user| *user != USERS[cheat]).collect();
    let mut liar = Liar::with_keys_of(&world, USERS[cheat], 1 << 16);
    for (user, up) in honest.iter().zip(&peers) {
        assert!(liar.link(device_of(&world, user), &up.address(), album, || false));
    }

    let stage = |user: &str| world.home(user).json(&["stage"]);
    world.home(honest[0]).ok(&["stage", "open", "sunset.bmp"]);
    world.home(honest[0]).ok(&["stage", "propose", "grayscale", "invert", "--time", "10s"]);
    for user in &honest[..2] {
        world.home(user).ok(&["stage", "vote", "invert"]);
    }
    let opened = stage(honest[0])["events"][0]["lamport"].as_u64().unwrap();
    let me = device_of(&world, USERS[cheat]);
    let author = |user| Author {
        device: liar.keys.clone(),
        certificate: certificate_of(&world, user),
        incarnation: Incarnation([0; 16]),
    };
    let (hers, stolen) = (author(USERS[cheat]), author(honest[2]));
    let vote = |author: &Author, number| {
        let act = MemberAct::Vote { round: 1, recipe: "grayscale".into() };
        say(json!({"do": SignedAct::new(author, album, opened, number, act)}))
    };
    let zeros = crdt::id::Digest([0; 32]);
    let mut number = 0;
    let mut lies = |n: usize| {
        number += 1;
        match n {
            0 => vote(&hers, number),
            1 => vote(&stolen, number),
            2 => say(json!({"coordinator": {
                "term": 1_000 + number, "lead": me, "of": 1_000, "len": 99, "chain": zeros, "clock": 99,
            }})),
            _ => say(json!({"events": {"term": 1_000 + number, "phase_ms": 0, "page": {
                "from": 0, "after": zeros,
                "entries": [{"lamport": 99, "device": me, "at": 1, "what": {"decide": {}}}],
            }}})),
        }
    };
    wait_for("her ballot", || {
        liar.pour(album, 4, &mut lies);
        (stage(honest[0])["round"]["ballots"]["grayscale"] == 1).then_some(())
    });
    for user in honest {
        let it = wait_for("the winner", || Some(stage(user)).filter(|it| it["style"] == "invert"));
        assert_eq!(it["round"]["ballots"], json!({"grayscale": 1, "invert": 2}));
        assert_ne!(it["coordinator"]["user"], USERS[cheat]);
    }
    let refused = peers.iter().any(|up| up.control().status().refused.contains_key("op_signature"));
    assert!(refused, "who took the ballots saw the forged one");
}
