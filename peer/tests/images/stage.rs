//! The live stage with real processes: four members vote, their coordinator is killed, the result becomes a version.

use std::path::Path;
use std::process::{Command, Stdio};

use cli::api::Command as _;
use codec::ClipWriter as _;
use codec::clip::{WebpWriter, frame};
use rustix::process::Signal;
use serde_json::Value;

use crate::world::{Up, World, wait_for};
use testkit::clips::read;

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
    let went_on =
        together(&world, &users, "another coordinator", |it| it["round"]["ballots"]["look:sepia"] == 2);
    assert_ne!(coordinator(&went_on), first);
    assert!(went_on["term"].as_u64() > opened["term"].as_u64());
    let decided = together(&world, &users, "the winner", |it| it["style"] == "look:sepia");
    assert_eq!(decided["round"]["winner"], "look:sepia");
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
    let sample =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/media/codec/tests/media/h264-rotated.mp4");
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
    together(&world, &users, "the winner", |it| it["style"] == "look:sepia");
    bob.ok(&["stage", "keep", "--as", "old.webp"]);
    world.sync(&users);
    let verified = alice.json(&["verify", "old.webp"]);
    assert_eq!(
        (&verified["verified"], &verified["recipe"]),
        (&true.into(), &"look:sepia".into()),
        "{verified}"
    );
}

/// Alice proposes one recipe, all vote for it, and she keeps the result under this name.
fn vote_and_keep(world: &World, users: &[&str], recipe: &str, name: &str) {
    world.home("alice").ok(&["stage", "propose", recipe, "--time", "10m"]);
    vote_and_keep_what_is_proposed(world, users, name);
}

fn vote_and_keep_what_is_proposed(world: &World, users: &[&str], name: &str) {
    let proposed = together(world, users, "the vote", |it| it["round"]["deadline"].is_string());

    for user in users {
        world.home(user).ok(&["stage", "vote", "1"]);
    }
    together(world, users, "the winner", |it| it["round"]["winner"] == proposed["round"]["proposed"][0]);

    world.home("alice").ok(&["stage", "keep", "--as", name]);
    together(world, users, "the result", |it| it["result"] == name);
    world.sync(users);
}

#[test]
fn each_vote_starts_from_what_the_last_one_has_kept() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = world.trip(&users);
    let [alice, bob] = users.map(|user| world.home(user));
    world.image("sunset.bmp", 1);
    alice.ok(&["add-image", "sunset.bmp"]);
    world.sync(&users);

    alice.ok(&["stage", "open", "sunset.bmp"]);
    vote_and_keep(&world, &users, "resize:20", "small.png");

    // A proposal that is refused leaves the stage as it is.
    assert_eq!(alice.run(&["stage", "propose", "sepai"], "").code, 2);
    bob.ok(&["stage", "ask"]);
    together(&world, &users, "bob's turn", |it| it["performer"] == "bob");
    assert_eq!(alice.run(&["stage", "propose", "sepia"], "").code, 5);
    assert_eq!(stage(&world, "alice")["result"], "small.png");

    // Lengths are fitted to the result, and not to the picture that was on the stage.
    let second = bob.json(&["stage", "propose", "resize:50%", "--time", "1s"]);
    assert_eq!(
        (&second["image"], &second["round"]["proposed"][0]),
        (&"small.png".into(), &"resize:10".into())
    );
    together(&world, &users, "the end of a vote without ballots", |it| {
        it["image"] == "small.png" && it["round"].is_object() && it["performer"].is_null()
    });

    vote_and_keep(&world, &users, "sepia", "old.png");
    assert_eq!(bob.json(&["info", "old.png"])["image"]["recipe"], "resize:20+look:sepia");

    // A result that was removed is no starting point.
    alice.ok(&["remove-image", "old.png"]);
    assert_eq!(alice.json(&["stage", "propose", "invert"])["image"], "sunset.bmp");
}

#[test]
fn a_vote_starts_from_an_edit_that_was_made_since() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = world.trip(&users);
    let [alice, bob] = users.map(|user| world.home(user));
    world.image("kid.bmp", 1);
    alice.ok(&["add-image", "kid.bmp"]);
    world.sync(&users);
    let bob_hides = |area: &str, name: &str| {
        bob.ok(&["filter", "kid.bmp", area, "--show", "--as", name]);
        world.sync(&users);
    };

    // The edit comes during the vote, and the result gets its box.
    alice.ok(&["stage", "open", "kid.bmp"]);
    alice.ok(&["stage", "propose", "sepia", "--time", "10m"]);
    bob_hides("hide:0,0,2,2", "covered.png");
    assert_eq!(stage(&world, "alice").get("next_picture"), None, "an open vote keeps its picture");
    vote_and_keep_what_is_proposed(&world, &users, "sepia.png");
    assert_eq!(stage(&world, "alice")["next_picture"]["name"], "sepia.png");
    assert_eq!(bob.json(&["info", "sepia.png"])["image"]["recipe"], "hide:0,0,2,2+look:sepia");

    vote_and_keep(&world, &users, "invert", "negative.png");
    assert_eq!(bob.json(&["info", "negative.png"])["image"]["recipe"], "hide:0,0,2,2+invert");
    assert_eq!(stage(&world, "bob")["next_picture"]["name"], "negative.png");

    // The edit is newer than the result.
    bob_hides("hide:2,0,2,2", "covered-twice.png");
    let told = alice.run(&["stage"], "").err;
    assert!(told.contains("the next vote starts from covered-twice.png"), "{told}");
    assert_eq!(alice.json(&["stage", "propose", "sepia"])["image"], "covered-twice.png");
}

/// A still scene with a camera's noise.
fn noisy_clip() -> Vec<u8> {
    let mut file = std::io::Cursor::new(Vec::new());
    let mut writer = WebpWriter::new(&mut file, None, codec::Metadata::default());

    let mut random = 1_u32;
    for _ in 0..8 {
        let mut pixels = Vec::new();
        for position in 0..64 * 48 {
            for level in [60 + position % 64 * 2, 80 + position / 64 * 2, 120] {
                random = random.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
                pixels.push((level + (random >> 16) % 9) as u8);
            }
            pixels.push(255);
        }
        writer.add(&frame((64, 48), pixels), 80).unwrap();
    }

    writer.finish().unwrap();
    drop(writer);
    file.into_inner()
}

/// The sum of all differences between successive frames of a clip in the album.
fn flicker(world: &World, name: &str) -> u64 {
    let saved = format!("saved-{name}");
    world.home("alice").ok(&["save", name, &saved, "--original"]);
    let (_, frames) = read(&std::fs::read(world.path(&saved)).unwrap());

    let samples = frames.windows(2).flat_map(|pair| pair[0].iter().zip(&pair[1]));
    samples.map(|(old, new)| u64::from(old.abs_diff(*new))).sum()
}

#[test]
fn a_painted_clip_is_steady_and_verified() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = world.trip(&users);
    let [alice, bob] = users.map(|user| world.home(user));
    std::fs::write(world.path("lake.webp"), noisy_clip()).unwrap();
    alice.ok(&["add-image", "lake.webp"]);

    // `filter` paints the frames as they are, as the stage of earlier releases does.
    alice.ok(&["filter", "lake.webp", "style:starry", "--as", "plain.webp"]);
    world.sync(&users);
    alice.ok(&["stage", "open", "lake.webp"]);
    vote_and_keep(&world, &users, "style:starry", "steady.webp");

    let [source, plain, steady] =
        ["lake.webp", "plain.webp", "steady.webp"].map(|name| flicker(&world, name));
    let limit = source * 3 / 2;
    assert!(steady <= limit && plain > limit, "source {source}, plain {plain}, steady {steady}");

    for (name, engine_end) in [("plain.webp", "/calotype-2"), ("steady.webp", "/calotype-2/steady-1")] {
        let verdict = bob.json(&["verify", name]);
        assert_eq!((&verdict["verified"], &verdict["recipe"]), (&true.into(), &"style:starry".into()));
        assert!(verdict["pixel_engine"].as_str().unwrap().ends_with(engine_end), "{verdict}");
    }
}

/// `lab/tests/suite/algorithms.rs` has the vote itself, as that needs the lab's program.
#[test]
fn no_browser_may_name_a_lab() {
    use cli::api::{Access, Request, Stage, StageAct};

    let access = |act| Request::from(Stage { act, wording: Default::default() }.in_current_album()).access();
    let lab = || "https://lab.example.org".to_owned();
    let recipes = vec!["dream:fog".to_owned()];
    assert_eq!(access(StageAct::Propose { recipes, vote_ms: 1000, lab: Some(lab()) }), Access::Terminal);
    assert_eq!(
        access(StageAct::Keep { new_name: None, lab: Some(lab()), overrules: false }),
        Access::Terminal
    );
    assert_eq!(
        access(StageAct::Keep { new_name: None, lab: None, overrules: false }),
        Access::PairedTemporarily
    );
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
    together(&world, &["alice"], "the winner", |it| it["style"] == "look:sepia");

    let kept = alice.json(&["stage", "keep", "--as", "dusk.png"]);
    assert_eq!(alice.json(&["verify", kept["result"].as_str().unwrap()])["recipe"], "look:sepia");
}
