//! One file that two members have added under one name: one image to people, two entries to scripts.

use testkit::{Up, World};

/// Alice and Bob have each added, tagged and rated `x.bmp` while apart. Then Alice has added `y.bmp`.
fn meet_with_twins(world: &World) -> [Up; 2] {
    let users = ["alice", "bob"];
    world.trip(&users).into_iter().for_each(|peer| assert_eq!(peer.end(), 0));
    world.image("x.bmp", 1);
    world.image("y.bmp", 2);
    for (user, stars) in users.into_iter().zip(["5", "2"]) {
        let (peer, home) = (world.up(user, &[]), world.home(user));
        home.ok(&["add-image", "x.bmp"]);
        home.ok(&["tag", &format!("of-{user}"), "x.bmp"]);
        home.ok(&["rate-image", "x.bmp", stars]);
        peer.end();
    }
    let peers = users.map(|user| world.up(user, &[]));
    world.sync(&users);
    world.home("alice").ok(&["add-image", "y.bmp"]);
    world.sync(&users);
    peers
}

#[test]
fn people_see_twins_once_with_what_both_wrote() {
    let world = World::new();
    let _peers = meet_with_twins(&world);
    let alice = world.home("alice");
    let says = |line: &str| alice.ok(&Vec::from_iter(line.split(' ')));
    assert_eq!(alice.names().len(), 3);
    for line in [
        "get-images", "get-images --stacks", "get-images --sort name", "get-images --by alice",
        "get-images --by bob", "get-images --tag of-bob", "get-metadata", "search of-bob", "holders",
        "tag both *.bmp",
    ] {
        let out = says(line);
        assert!(out.matches("x.bmp").count() == 1 && !out.contains('~'), "{line}: {out}");
    }
    let page = alice.run(&["get-images", "--offset", "1", "-n", "1"], "");
    assert!(page.out.starts_with("y.bmp") && page.err.contains("2 to 2 of 2"), "{page:?}");
    assert!(says("list").contains("2 photos"));
    assert!(says("enter-album trip").contains("2 photos"));
    assert!(says("get-metadata").contains("2 files"));
    assert!(says("timeline").ends_with("none    2\n"));
    assert_eq!(alice.json(&["tags"])["tags"][1]["images"], 1);
    assert_eq!(alice.json(&["list"])["albums"][0]["images"], 3);
    let status = alice.json(&["status"]);
    assert_eq!(status["safe_images"].as_u64().unwrap() + status["unsafe_images"].as_u64().unwrap(), 2);
    assert!(!says("duplicates").contains('~') && says("duplicates --json").contains("x.bmp~"));
    let info = says(&format!("info {}", alice.json(&["get-images"])["images"][0]["hash"].as_str().unwrap()));
    assert!(["of-alice", "of-bob", "3.50"].iter().all(|word| info.contains(word)), "{info}");
    assert!(says("export out").contains("wrote 2 files"));
    assert!(says("rate-image x* 5").contains("rated 1 photo"));
    assert!(!says("save x* saved").contains("already"));
    says("rename-image x* z");
    assert!(alice.names()[..2].iter().all(|name| name.starts_with("z.bmp")));
}

#[test]
fn twins_go_together_as_far_as_the_user_may_remove_them() {
    let world = World::new();
    let _peers = meet_with_twins(&world);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let out = bob.ok(&["remove-image", "x.bmp"]);
    assert!(out.contains("it stays in trip: another member added it too"), "{out}");
    assert_eq!(bob.json(&["get-images"])["images"][0]["author"], "alice");
    alice.ok(&["create-album", "other"]);
    alice.ok(&["enter-album", "trip"]);
    let cases: [(&[&str], usize); 5] = [
        (&["remove-image", "x.bmp", "--json"], 1),
        (&["remove-image", "--by", "bob"], 2),
        (&["remove-image", "x.bmp"], 1),
        (&["remove-image", "x*", "--no-stacks"], 1),
        (&["move-image", "x.bmp", "--to", "other"], 1),
    ];
    for (words, left) in cases {
        for home in [&alice, &bob] {
            world.sync(&["alice", "bob"]);
            home.run(&["remove-image", "x*"], "");
            home.ok(&["add-image", "x.bmp", "--as", "x.bmp"]);
        }
        world.sync(&["alice", "bob"]);
        assert_eq!(alice.names().len(), 3);
        let out = alice.ok(words);
        assert_eq!((out.matches("x.bmp").count(), alice.names().len()), (1, left), "{words:?}: {out}");
    }
    assert_eq!(alice.json(&["get-images", "--album", "other"])["total"], 1);
    assert_eq!(alice.ok(&["trash"]).matches("x.bmp").count(), 1);
    alice.ok(&["restore", "x.bmp"]);
    assert!(alice.ok(&["get-images", "--tag", "of-bob"]).contains("3.50"));
}
