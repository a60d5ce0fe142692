//! Many members, many albums and limited rates, with real processes. `proptests/tests/slow/crowd.rs` has the bad days.

use std::time::Instant;

use cli::api::Command as _;
use cli::api::{AddUser, CreateAlbum, EnterAlbum, GetImages};
use serde_json::{Value, json};

use crate::world::{Up, World, bitmap, wait_for};

/// Starts a user's peer with this text as its config.toml.
fn up_with_settings(world: &World, user: &str, settings: &str, more: &[&str]) -> Up {
    let config = world.path(&format!("settings-{user}"));
    std::fs::create_dir_all(config.join("calotype")).unwrap();
    std::fs::write(config.join("calotype/config.toml"), settings).unwrap();
    let args = [&["--user", user, "--password-file", "pw"], more].concat();
    world.home(user).up_with(&args, &[("XDG_CONFIG_HOME", config.to_str().unwrap())])
}

/// The users of the entries of a list for which `is_chosen` holds.
fn users(list: &Value, is_chosen: impl Fn(&Value) -> bool) -> Vec<String> {
    let chosen = list.as_array().unwrap().iter().filter(|entry| is_chosen(entry));
    chosen.map(|entry| entry["user"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn a_large_album_works_with_few_links() {
    const MEMBERS: usize = 16;
    let world = World::new();
    let names: Vec<String> = (0..MEMBERS).map(|number| format!("guest{number}")).collect();
    let mut peers = world.trip(&names[..MEMBERS - 1].iter().map(String::as_str).collect::<Vec<_>>());
    let (owner, helper) = (world.home(&names[0]), &names[MEMBERS - 1]);
    peers.push(up_with_settings(&world, helper, "share_work = true", &["--register"]));
    owner.ok(&["add-user", helper]);
    world.home(helper).ok(&["enter-album", "trip"]);
    let online =
        |user: &str| users(&world.home(user).json(&["members"])["members"], |it| it["online"] == true);
    let settled =
        |(name, up): (&String, &Up)| up.control().status().peers <= 8 && online(name).len() == MEMBERS;
    wait_for("few links, and all online", || names.iter().zip(&peers).all(settled).then_some(()));

    // It has two chunks.
    std::fs::write(world.path("a.bmp"), bitmap(400, 300)).unwrap();
    owner.ok(&["add-image", "a.bmp"]);
    let has_it = |up: &Up| up.control().names() == ["a.bmp"] && up.control().status().pending_bytes == 0;
    wait_for("the image everywhere", || peers.iter().all(has_it).then_some(()));

    let strangers = users(&world.home(helper).json(&["peers"])["peers"], |it| it["state"] == "online");
    let (first, second) = (world.home(&strangers[0]), world.home(&strangers[1]));
    first.ok(&["filter", "a.bmp", "sepia", "--together"]);
    let linked = users(&first.json(&["peers"])["peers"], |it| it["state"] == "linked");
    assert!(linked.contains(helper), "the helper was called: {linked:?}");

    second.ok(&["stage", "open", "a.bmp"]);
    second.ok(&["stage", "propose", "invert", "sepia", "--time", "5min"]);
    let stage = |user: &str| world.home(user).json(&["stage"]).to_string();
    wait_for("the stage at the helper", || stage(helper).contains("invert").then_some(()));
    world.home(helper).ok(&["stage", "vote", "invert"]);
    wait_for("the helper's vote", || stage(&strangers[1]).contains(helper.as_str()).then_some(()));
    world.home(helper).ok(&["stage", "close"]);

    for (name, up) in names.iter().zip(&peers) {
        assert_eq!(up.control().status().refused, [].into(), "{name}");
    }
    peers.pop().unwrap().kill();
    wait_for("the helper to be offline", || (!online(&strangers[2]).contains(helper)).then_some(()));

    // The receipt of a removal waits only for the linked computers.
    owner.ok(&["remove-user", helper, "--yes"]);
    let receipt = wait_for("a complete receipt", || {
        Some(owner.json(&["status"])["access"]["receipts"][0].take())
            .filter(|it| it["not_heard"] == json!([]))
    });
    let counts = ["computers", "passed_on_to"].map(|key| receipt[key].as_u64().unwrap());
    assert_eq!(counts[0] + counts[1], MEMBERS as u64 - 1, "{receipt}");
}

#[test]
fn two_hundred_albums_with_one_friend_are_live_and_one_too_many_is_refused() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (peers[0].control(), peers[1].control());
    let albums: Vec<String> = (1..256).map(|number| format!("album{number}")).collect();
    for (number, name) in albums.iter().enumerate() {
        alice.ask(CreateAlbum { name: name.clone(), members_of: None }.into()).unwrap();
        if number < 200 {
            alice.ask(AddUser::new("bob").in_current_album().into()).unwrap();
        }
    }
    let refusal = world.home("alice").run(&["create-album", "more"], "");
    assert!(refusal.code != 0 && refusal.err.contains("a user owns at most 256 albums"), "{refusal:?}");
    let shared = &albums[..200];
    for name in shared {
        bob.ask(EnterAlbum::new(name.as_str()).into()).unwrap();
    }
    peers.into_iter().for_each(Up::kill);

    // Without comparing albums, only what is live arrives.
    let peers = ["alice", "bob"].map(|user| {
        world
            .home(user)
            .up_with(&["--user", user, "--password-file", "pw"], &[("CALOTYPE_TEST_GOSSIP_ONLY", "1")])
    });
    let (alice, bob) = (peers[0].control(), peers[1].control());
    wait_for("a link", || (alice.status().peers + bob.status().peers == 2).then_some(()));
    for name in shared {
        let (album, hash) =
            (Some(name.as_str().into()), blake3::hash(name.as_bytes()).to_hex().parse().unwrap());
        let add = cli::api::AddClassic { name: "a".to_owned(), hash, size: 7 }.in_album(album.clone());
        alice.ask(add.into()).unwrap();
        wait_for(name, || {
            let list = bob.get(GetImages::default().in_album(album.clone()));
            (list.images.len() == 1).then_some(())
        });
    }
}

#[test]
fn rates_are_limited_and_what_is_opened_comes_first() {
    const IMAGES: u64 = 8;
    for (limited, setting) in
        [("alice", "upload_limit = \"400 kB/s\""), ("bob", "download_limit = \"3.2Mbit\"")]
    {
        let world = World::new();
        let settings = |user| if user == limited { setting } else { "" };
        let _peers =
            ["alice", "bob"].map(|user| up_with_settings(&world, user, settings(user), &["--register"]));
        let (alice, bob) = (world.home("alice"), world.home("bob"));
        alice.ok(&["create-album", "trip"]);
        alice.ok(&["add-user", "bob"]);
        bob.ok(&["enter-album", "trip"]);
        std::fs::create_dir(world.path("photos")).unwrap();
        for number in 0..IMAGES {
            std::fs::write(world.path(&format!("photos/{number}.bmp")), bitmap(500 + number as u32, 400))
                .unwrap();
        }
        let start = Instant::now();
        alice.ok(&["add-image", "photos", "--no-sync"]);
        alice.ok(&["sync", "--one-copy", "--timeout", "60s"]);
        assert!(
            start.elapsed().as_secs_f64() > 0.8 * (IMAGES * 600_000) as f64 / 400_000.0,
            "{setting} has no effect"
        );
        assert_eq!(alice.json(&["status"])["to_send"], json!({"images": 0, "bytes": 0}));
        assert!(alice.ok(&["status"]).contains("you may switch off"));

        // At this rate the 48 MB take two minutes, so the download is still on its way when a slow computer looks.
        std::fs::write(world.path("large.bmp"), bitmap(4000, 4000)).unwrap();
        alice.ok(&["add-image", "large.bmp", "--no-sync"]);
        assert!(alice.ok(&["status"]).contains("not with other members yet; keep calotype running"));
        wait_for("a download", || {
            let status = bob.json(&["status"]);
            (status["download_rate"].is_u64() && status["pending_images"] == 1).then_some(())
        });
        assert!(bob.ok(&["status"]).contains("B/s, "));

        // A photo that is opened does not wait for the download that began before it.
        let original = bitmap(600, 400);
        std::fs::write(world.path("opened.bmp"), &original).unwrap();
        alice.ok(&["add-image", "opened.bmp", "--no-sync"]);
        wait_for("the new entry", || bob.names().iter().any(|name| name == "opened.bmp").then_some(()));
        bob.ok(&["save", "opened.bmp", "saved.bmp"]);
        assert!(std::fs::read(world.path("saved.bmp")).unwrap() == original);
        assert_eq!(bob.json(&["status"])["pending_images"], 1);
        wait_for("Alice to know it", || (alice.json(&["status"])["to_send"]["images"] == 1).then_some(()));

        // Bob's copy is of no use to the members of another album.
        world.home("carol").ok(&["register", "carol", "--password-file", "pw"]);
        alice.ok(&["create-album", "other"]);
        alice.ok(&["add-user", "carol", "--no-sync"]);
        alice.ok(&["add-image", "photos/0.bmp", "--no-sync"]);
        assert_eq!(alice.json(&["status"])["to_send"]["images"], 2);
    }
}

#[test]
fn a_transfer_goes_on_where_it_was_killed() {
    let world = World::new();

    // At this rate the 48 MB take four minutes, so the download is still on its way when the test looks.
    let settings = world.path(".config/calotype/config.toml");
    std::fs::create_dir_all(settings.parent().unwrap()).unwrap();
    std::fs::write(&settings, "download_limit = \"200 kB/s\"").unwrap();
    let mut peers = world.trip(&["alice", "bob"]);
    std::fs::remove_file(settings).unwrap();

    std::fs::write(world.path("large.bmp"), bitmap(4000, 4000)).unwrap();
    world.home("alice").ok(&["add-image", "large.bmp"]);
    let parts = world.path("bob/parts");
    wait_for("the download to begin", || {
        let mut files = std::fs::read_dir(&parts).unwrap().map(|entry| entry.unwrap().path());
        files.find(|path| path.extension().is_some_and(|ending| ending == "part"))
    });
    peers.pop().unwrap().kill();
    let came = std::fs::read_dir(&parts).unwrap().count();
    peers.push(world.up("bob", &[]));
    world.sync(&["alice", "bob"]);
    assert!(came > 0, "what had come stayed");
    let saved = world.path("saved.bmp");
    world.home("bob").ok(&["save", "large.bmp", saved.to_str().unwrap()]);
    let (ours, theirs) = (std::fs::read(saved).unwrap(), std::fs::read(world.path("large.bmp")).unwrap());
    assert!(ours == theirs, "byte for byte");
}
