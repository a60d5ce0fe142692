//! Members who share work, and one who cheats: with wrong pixels, and with requests past every limit.

use crdt::id::{AlbumId, BlobHash};
use serde_json::{Value, json};

use crate::world::output::Capture as _;
use crate::world::{Up, World, bitmap, wait_for};
use testkit::liar::{Liar, device_of};

fn album_of(world: &World) -> AlbumId {
    let list = world.home("alice").json(&["list"]);
    AlbumId::from_hex(list["albums"][0]["album_id"].as_str().unwrap()).unwrap()
}

/// Alice shares work, and bob's keys are in other hands.
fn story(bobs_role: &str) -> (World, Up, Liar, AlbumId) {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    std::fs::write(world.path("a.bmp"), bitmap(90, 70)).unwrap();
    std::fs::write(world.path("b.bmp"), bitmap(91, 70)).unwrap();
    world.home("alice").ok(&["add-image", "a.bmp", "b.bmp"]);
    if bobs_role != "contributor" {
        world.home("alice").ok(&["set-role", "bob", bobs_role]);
    }
    world.sync(&["alice", "bob"]);
    let album = album_of(&world);
    assert_eq!(peers.remove(1).end(), 0);
    assert_eq!(peers.remove(0).end(), 0);
    std::fs::create_dir_all(world.path("shares/calotype")).unwrap();
    std::fs::write(world.path("shares/calotype/config.toml"), "share_work = true\n").unwrap();
    let config = world.path("shares");
    let session = ["--user", "alice", "--password-file", "pw"];
    let alice = world.home("alice").up_with(&session, &[("XDG_CONFIG_HOME", config.to_str().unwrap())]);
    let mut liar = Liar::with_keys_of(&world, "bob", 1 << 12);
    assert!(liar.link(device_of(&world, "alice"), &alice.address(), album, || false));
    (world, alice, liar, album)
}

/// Wrong pixels are noticed with the first rows, nothing of them is added, and who sent them is not asked again.
#[test]
fn who_sends_wrong_pixels_is_not_asked_again() {
    let (world, _alice, mut liar, _) = story("contributor");
    let mut asked = 0;
    let mut lies = |body: &[u8]| {
        let call: Value = serde_json::from_slice(body).unwrap();
        if call["do"] != "rows" {
            return vec![br#"{"error":{"code":"denied","message":"no"}}"#.to_vec()];
        }
        asked += 1;
        let rows = call["rows"][1].as_u64().unwrap() - call["rows"][0].as_u64().unwrap();
        let width =
            if call["image"] == json!(BlobHash(*blake3::hash(&bitmap(90, 70)).as_bytes())) { 90 } else { 91 };
        let bytes = (rows * width * 3) as usize;
        vec![format!(r#"{{"bytes":{bytes}}}"#).into_bytes(), vec![7; bytes]]
    };
    // The recipe takes longer than the liar.
    let mut run = |recipe: &str| {
        let mut command = world.home("alice").command(&["filter", "--all", recipe, "--together", "--json"]);
        let mut child = command.stdout(std::process::Stdio::piped()).capture_errors().spawn().unwrap();
        wait_for("the versions", || {
            liar.answer(&mut lies);
            child.try_wait().unwrap()
        });
        let made: Value = serde_json::from_reader(child.stdout.take().unwrap()).unwrap();
        for image in made["made"].as_array().unwrap() {
            let verified = world.home("alice").json(&["verify", image["name"].as_str().unwrap()]);
            assert_eq!(verified["verified"], true, "{verified}");
        }
        assert_eq!(made["made"].as_array().unwrap().len(), 2, "{made}");
    };
    run("style:starry");
    run("style:glass");
    assert!((1..=2).contains(&asked), "asked {asked} times");
}

/// What a helper makes, for whom, and how much at once, has limits; past each there is a quick refusal.
#[test]
fn a_helper_refuses_what_is_past_its_limits() {
    let (world, alice, liar, album) = story("contributor");
    let (to, image) = (device_of(&world, "alice"), BlobHash(*blake3::hash(&bitmap(90, 70)).as_bytes()));
    let engine = codec::pixel_engine(codec::Media::Bmp);
    let call = |album: AlbumId, image: BlobHash, recipe: &str, rows: (u32, u32)| {
        // The order of the keys is part of it.
        format!(
            r#"{{"v":1,"do":"rows","album":{},"image":{},"recipe":"{recipe}","pixel_engine":"{engine}","rows":[{},{}]}}"#,
            json!(album),
            json!(image),
            rows.0,
            rows.1
        )
    };
    let made = |frames: &[Vec<u8>]| {
        frames.iter().filter(|it| it.first() != Some(&b'{')).map(Vec::len).sum::<usize>()
    };
    let good = liar.ask(to, call(album, image, "invert", (10, 30)).as_bytes());
    assert_eq!(made(&good), 20 * 90 * 3, "{good:?}");
    for wrong in [
        call(AlbumId([9; 32]), image, "invert", (0, 9)),
        call(album, BlobHash([9; 32]), "invert", (0, 9)),
        call(album, image, "hologram", (0, 9)),
        call(album, image, "invert", (60, 71)),
        call(album, image, "invert", (9, 9)),
        call(album, image, "resize:9000x9000", (0, 9000)),
        call(album, image, &"a".repeat(5000), (0, 9)),
        r#"{"v":1,"do":"rows",[[[[[[[[["#.to_owned(),
    ] {
        let answer = liar.ask(to, wrong.as_bytes());
        let last = String::from_utf8_lossy(answer.last().unwrap());
        assert!(last.starts_with(r#"{"error":"#) && made(&answer) == 0, "{wrong}: {last}");
    }
    // Many at once: some are made, the others are told that it is busy.
    let long = call(album, image, "resize:2000+style:starry", (0, 1500));
    let answers: Vec<Vec<Vec<u8>>> = liar.runtime.block_on(async {
        let asking = (0..8).map(|_| liar.net.request(to, long.clone().into_bytes()));
        let mut all = Vec::new();
        for asked in asking.collect::<Vec<_>>() {
            all.push(asked.await.unwrap());
        }
        // Only the first frames: hanging up ends the work.
        let mut first = Vec::new();
        for mut replies in all {
            first.push(replies.next().await.into_iter().flatten().collect());
        }
        first
    });
    let busy = answers.iter().flatten().filter(|it| it.starts_with(br#"{"error":{"code":"busy""#)).count();
    assert_eq!(busy, 5, "three wait at most");
    assert!(alice.control().names().len() >= 2, "and it lives");
}

/// A viewer may look, and has nothing made.
#[test]
fn a_viewer_has_nothing_made() {
    let (world, _alice, liar, album) = story("viewer");
    let image = BlobHash(*blake3::hash(&bitmap(90, 70)).as_bytes());
    let engine = codec::pixel_engine(codec::Media::Bmp);
    let call = format!(
        r#"{{"v":1,"do":"rows","album":{},"image":{},"recipe":"invert","pixel_engine":"{engine}","rows":[0,9]}}"#,
        json!(album),
        json!(image)
    );
    let answer = liar.ask(device_of(&world, "alice"), call.as_bytes());
    assert!(answer[0].starts_with(br#"{"error":{"code":"denied""#), "{answer:?}");
}
