//! The live stage with real processes: four members vote, their coordinator is killed, the result becomes a version.

use std::path::Path;
use std::process::{Command, Stdio};

use rustix::process::Signal;
use serde_json::Value;

use crate::images::clips::read;
use crate::world::{Up, World, wait_for};

const USERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

fn stage(world: &World, user: &str) -> Value {
    world.home(user).json(&["stage"])
}

/// Waits until these all show one stage that fits.
fn together(world: &World, users: &[&str], what: &str, fits: impl Fn(&Value) -> bool) -> Value {
    wait_for(what, || {
        let all: Vec<Value> = users.iter().map(|user| stage(world, user)).collect();
        let same = |key: &str| all.iter().all(|it| it[key] == all[0][key]);
        let equal = ["events", "coordinator", "term"].into_iter().all(same);
        (equal && !all[0]["coordinator"].is_null() && all.iter().all(&fits)).then(|| all[0].clone())
    })
}

fn coordinator(stage: &Value) -> usize {
    USERS.iter().position(|user| stage["coordinator"]["user"] == *user).unwrap()
}

#[test]
fn a_vote_goes_on_when_its_coordinator_is_killed_and_the_result_is_verified() {
    let world = World::new();
    let mut peers: Vec<Option<Up>> = world.trip(&USERS).into_iter().map(Some).collect();
    world.image("sunset.bmp", 1);
    world.home("alice").ok(&["add-image", "sunset.bmp"]);
    world.sync(&USERS);

    let none = world.home("bob").run(&["stage", "vote", "sepia"], "");
    assert_eq!((none.code, none.err.contains("no stage is open")), (4, true), "{none:?}");
    world.home("bob").ok(&["stage", "open", "sunset.bmp"]);
    let opened = together(&world, &USERS, "the stage on all screens", |it| it["image"] == "sunset.bmp");
    let devices = opened["events"].as_array().unwrap();
    assert_eq!(devices[0]["kind"], "stage-opened");
    let twice = world.home("alice").run(&["stage", "open", "sunset.bmp"], "");
    assert_eq!((twice.code, twice.err.contains("open already")), (1, true), "{twice:?}");

    // Whoever coordinates has no other part in this story.
    let first = coordinator(&opened);
    let users: Vec<&str> = (0..4).filter(|n| *n != first).map(|n| USERS[n]).collect();
    let [a, b, c] = users[..] else { panic!() };
    world.home(a).ok(&["stage", "propose", "invert", "sepia", "--time", "12s"]);
    together(&world, &USERS, "the proposals", |it| {
        it["round"]["proposed"].as_array().is_some_and(|all| all.len() == 2)
    });
    let again = world.home(a).run(&["stage", "propose", "sepia"], "");
    assert!(again.err.contains("that is proposed already"), "{}", again.err);
    let denied = world.home(b).run(&["stage", "propose", "blur:2"], "");
    assert_eq!((denied.code, denied.err.contains("do not have the right")), (5, true), "{denied:?}");
    world.home(a).ok(&["stage", "vote", "invert"]);
    world.home(b).ok(&["stage", "vote", "invert"]);

    peers[first].take().unwrap().kill();
    // The second vote of b counts, not the first; the order of the recipes' numbers is that of proposing.
    world.home(b).ok(&["stage", "vote", "2"]);
    world.home(c).ok(&["stage", "vote", "sepia"]);
    let went_on = together(&world, &users, "another coordinator", |it| it["round"]["ballots"]["sepia"] == 2);
    assert_ne!(coordinator(&went_on), first);
    assert!(went_on["term"].as_u64() > opened["term"].as_u64());
    let decided = together(&world, &users, "the winner", |it| it["style"] == "sepia");
    assert_eq!(decided["round"]["winner"], "sepia");
    let late = world.home(a).run(&["stage", "vote", "sepia"], "");
    assert_eq!((late.code, late.err.contains("the vote has ended")), (4, true), "{late:?}");

    world.home(c).ok(&["stage", "keep", "--as", "dusk.png"]);
    together(&world, &users, "the result", |it| it["result"] == "dusk.png");
    world.sync(&users);
    assert_eq!(world.home(a).json(&["verify", "dusk.png"])["verified"], true);

    // Who comes back later sees the same events, in the same order.
    peers[first] = Some(world.up(USERS[first], &[]));
    let all = together(&world, &USERS, "the same for who comes late", |it| it["result"] == "dusk.png");
    let order = |event: &Value| (event["lamport"].as_u64(), event["device"].as_str().map(str::to_owned));
    assert!(all["events"].as_array().unwrap().is_sorted_by_key(order));
    world.home(a).ok(&["stage", "close"]);
    together_closed(&world);
}

fn together_closed(world: &World) {
    for user in USERS {
        wait_for("the end", || stage(world, user)["image"].is_null().then_some(()));
    }
}

/// A laptop that is closed for a while coordinated: what it says when it wakes is of an old term.
#[test]
fn a_coordinator_that_was_stopped_comes_back_without_harm() {
    let world = World::new();
    let users = &USERS[..3];
    let peers = world.trip(users);
    world.image("sunset.bmp", 1);
    world.home("alice").ok(&["add-image", "sunset.bmp"]);
    world.sync(users);
    world.home("alice").ok(&["stage", "open", "sunset.bmp"]);
    let opened = together(&world, users, "the stage on all screens", |it| it["image"] == "sunset.bmp");
    let first = coordinator(&opened);
    let others: Vec<&str> = (0..3).filter(|n| *n != first).map(|n| USERS[n]).collect();
    peers[first].signal(Signal::STOP);
    let term = |it: &Value| it["term"].as_u64().unwrap();
    together(&world, &others, "another coordinator", |it| term(it) > term(&opened));
    world.home(others[0]).ok(&["stage", "ask"]);
    let turn = together(&world, &others, "a turn", |it| it["performer"] == others[0]);
    peers[first].signal(Signal::CONT);
    // The highest device, so it coordinates again, in a newer term, and nothing of the turn is lost.
    let back = together(&world, users, "the old one back", |it| term(it) > term(&turn));
    assert_eq!((coordinator(&back), &back["performer"]), (first, &others[0].into()));
}

/// Bob has no `ffmpeg`, so he cannot open a video. But he paints the clip that alice's machine made of one, and his result is verified
/// on hers.
#[test]
fn a_video_is_painted_by_members_without_ffmpeg() {
    let world = World::new();
    let users = ["alice", "bob"];
    let [alice, bob] = users.map(|user| world.home(user));
    let _alice_up = world.up("alice", &["--register"]);
    let session = ["--user", "bob", "--password-file", "pw", "--register"];
    let _bob_up = bob.up_with(&session, &[("PATH", "")]);
    alice.ok(&["create-album", "trip"]);
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "trip"]);
    let sample = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/codec/tests/media/h264-rotated.mp4");
    std::fs::copy(sample, world.path("beach.mp4")).unwrap();
    alice.ok(&["add-image", "beach.mp4"]);
    world.sync(&users);
    let refused = bob.run(&["stage", "open", "beach.mp4"], "");
    assert_eq!((refused.code, refused.err.contains("ffmpeg is not installed")), (4, true), "{refused:?}");

    // A video that is longer and higher than a clip may be. The second file only tries the encoder.
    let ffmpeg_arguments = "-v error -f lavfi -i testsrc=size=24x640:rate=5:duration=21 -c:v mpeg4 long.mp4 \
                            -frames:v 2 -c:v libwebp_anim -f webp try.webp";
    let mut ffmpeg = Command::new("ffmpeg");
    ffmpeg.args(ffmpeg_arguments.split_whitespace()).current_dir(world.path(".")).stdin(Stdio::null());
    if !ffmpeg.status().is_ok_and(|status| status.success()) {
        return crate::skip::skip("it needs ffmpeg with libwebp");
    }
    alice.ok(&["add-image", "long.mp4"]);
    alice.ok(&["stage", "open", "long.mp4"]);
    together(&world, &users, "the clip on both screens", |it| it["image"] == "long.mp4.webp");
    alice.ok(&["save", "long.mp4.webp", "clip.webp"]);
    let (info, frames) = read(&std::fs::read(world.path("clip.webp")).unwrap());
    assert_eq!((info.length_ms, frames[0].len()), (20_000, 18 * 480 * 4));

    world.sync(&users);
    bob.ok(&["stage", "propose", "sepia", "--time", "5s"]);
    bob.ok(&["stage", "vote", "sepia"]);
    together(&world, &users, "the winner", |it| it["style"] == "sepia");
    bob.ok(&["stage", "keep", "--as", "old.webp"]);
    world.sync(&users);
    let verified = alice.json(&["verify", "old.webp"]);
    assert_eq!((&verified["verified"], &verified["recipe"]), (&true.into(), &"sepia".into()), "{verified}");
}

/// `lab/tests/suite/algorithms.rs` has the vote itself, as that needs the lab's program.
#[test]
fn no_browser_may_name_a_lab() {
    use commands::api::{Access, Request, Stage, StageAct};

    let access = |act| Request::from(Stage { album: None, act }).access();
    let lab = || "https://lab.example.org".to_owned();
    let recipes = vec!["dream:fog".to_owned()];
    assert_eq!(access(StageAct::ProposeAtLab { recipes, vote_ms: 1000, lab: lab() }), Access::Terminal);
    assert_eq!(access(StageAct::KeepAtLab { new_name: None, lab: lab() }), Access::Terminal);
    assert_eq!(access(StageAct::Keep { new_name: None }), Access::Visitor);
}

#[test]
fn an_offline_member_cannot_act_and_a_kept_result_has_its_own_name() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("sunset.bmp", 1);
    alice.ok(&["add-image", "sunset.bmp"]);
    alice.ok(&["filter", "sunset.bmp", "invert", "--as", "dusk.png"]);
    alice.ok(&["stage", "open", "sunset.bmp"]);
    alice.ok(&["stage", "propose", "sepia", "--time", "10m"]);

    alice.ok(&["offline"]);
    for act in ["vote 1", "propose invert", "ask", "keep", "close", "open sunset.bmp"] {
        let words: Vec<&str> = ["stage"].into_iter().chain(act.split(' ')).collect();
        let refused = alice.run(&words, "");
        assert!(refused.code != 0 && refused.err.contains("this peer is offline"), "{refused:?}");
    }
    assert!(stage(&world, "alice")["round"]["mine"].is_null());

    alice.ok(&["online"]);
    alice.ok(&["stage", "vote", "1"]);
    together(&world, &["alice"], "the winner", |it| it["style"] == "sepia");

    let kept = alice.json(&["stage", "keep", "--as", "dusk.png"]);
    assert_eq!(alice.json(&["verify", kept["result"].as_str().unwrap()])["recipe"], "sepia");
}
