//! What large albums do differently: commands that take several turns of the loop, and lists without a view of each image.

use node::run::FACTS_PER_TURN;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{Rng as _, SeedableRng as _};

use testkit::output::Capture as _;
use testkit::{Home, World, number, wait_eagerly};

const MANY: usize = FACTS_PER_TURN + 300;

fn add_many(home: &Home<'_>) {
    let line = |n: usize| format!("/addImage {n}.jpg {} 1\n", blake3::hash(&n.to_le_bytes()));
    assert_eq!(home.run(&[], &String::from_iter((0..MANY).map(line))).code, 0);
}

fn count(home: &Home<'_>, flags: &[&str]) -> usize {
    home.json(&[&["get-images", "-n", "1"], flags].concat())["total"].as_u64().unwrap() as usize
}

#[test]
fn a_command_about_thousands_stays_one_amid_chat_and_reaches_the_others() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add_many(&alice);
    let mut rating = alice.command(&["rate-image", "*", "4"]).capture_output().spawn().unwrap();
    while rating.try_wait().unwrap().is_none() {
        alice.ok(&["say", "meanwhile"]);
    }
    world.sync(&["alice", "bob"]);
    assert!(bob.ok(&["log", "-n", "1"]).contains("alice rated 2,348 photos 4 stars"));
    assert_eq!(bob.json(&["log", "-n", "1"])["entries"][0]["did"].as_array().unwrap().len(), MANY);
    alice.ok(&["remove-image", "*"]);
    assert_eq!(count(&alice, &[]), 0);
    alice.ok(&["undo"]);
    assert_eq!(count(&alice, &["--min-rating", "4"]), MANY);
    alice.ok(&["undo"]);
    world.sync(&["alice", "bob"]);
    assert_eq!((count(&bob, &[]), count(&bob, &["--min-rating", "4"])), (MANY, 0));
}

/// In an album of this size purges are planned beside the loop, and their files are deleted in several turns.
#[test]
fn a_purge_of_thousands_deletes_its_photo_and_spares_the_other() {
    let world = World::with_processes();
    let (peer, alice) = (world.trip(&["alice"]).remove(0), world.home("alice"));
    add_many(&alice);
    let is_stored = [("1.bmp", 1), ("kept.bmp", 2)].map(|(name, seed)| {
        world.image(name, seed);
        let hash = alice.json(&["add-image", name])["added"][0]["hash"].as_str().unwrap().to_owned();
        let file = world.path("alice/blobs").join(&hash[..2]).join(&hash);
        move || file.exists()
    });
    let purged = alice.json(&["purge", "[0-9]*", "--yes"]);
    assert_eq!(purged["devices"][0]["state"], "deleted");
    assert_eq!(is_stored.each_ref().map(|it| it()), [false, true]);
    peer.kill();
    assert_eq!(alice.json(&["purges"])["purges"][0]["devices"][0]["state"], "deleted");
    assert_eq!((count(&alice, &[]), is_stored[1]()), (1, true));
}

#[test]
fn a_kill_leaves_all_of_a_command_of_which_any_was_seen() {
    let world = World::with_processes();
    let (peer, alice) = (world.trip(&["alice"]).remove(0), world.home("alice"));
    add_many(&alice);
    let mut tagging = alice.command(&["tag", "beach", "*"]).capture_output().spawn().unwrap();
    wait_eagerly("a tag shows", || (count(&alice, &["--tag", "beach"]) > 0).then_some(()));
    peer.kill();
    tagging.wait().unwrap();
    assert_eq!(count(&alice, &["--tag", "beach"]), MANY);
}

/// `--min-rating 0` selects all of these images, but has each of them judged by one more condition.
#[test]
fn quick_lists_equal_those_made_of_all_images_whatever_became_of_the_checkpoint() {
    for seed in 0..number("LISTS_SEEDS", 1) {
        let (world, mut rng) = (World::new(), StdRng::seed_from_u64(seed));
        let (peer, alice) = (world.trip(&["alice"]).remove(0), world.home("alice"));
        let names = ["a", "a.jpg", "A.jpg", "ab.jpg", "Ä.jpg", "ä.jpg", "Z_1.png", "z1.png", "a.jpg~0"];
        let mut script = String::new();
        for n in 0..3 {
            world.image(&format!("{n}.bmp"), n);
            script += &format!("/addImage {n}.bmp\n/filter {n}.bmp grayscale\n");
        }
        for _ in 0..80 {
            // Many hashes begin alike, and some files come twice.
            let n: u32 = rng.gen_range(1..70);
            script += &format!("/addImage {} {:x}{n:063x} 1\n", names.choose(&mut rng).unwrap(), n % 16);
        }
        script += "/rateImage * 3\n";
        for act in ["tag sea", "setDate --to 2020-01-01", "tag Sun", "removeImage", "tag sea"] {
            script += &format!("/{act} --no-stacks --offset {} -n 9\n", rng.gen_range(0..30));
        }
        let made = alice.run(&[], &script);
        assert_eq!(made.code, 0, "{made:?}");
        let flags =
            ["--sort name", "--reverse", "-n 3", "--offset 2", "--stacks", "--tag SEA", "--taken 2020"];
        let mut list = || {
            let name = *["", "", "--name a*", "--name *0", "--name *gray*"].choose(&mut rng).unwrap();
            format!(
                "/getImages {name} {}",
                Vec::from_iter(flags.into_iter().filter(|_| rng.gen_bool(0.4))).join(" ")
            )
        };
        let lists = Vec::from_iter((0..60).map(|_| list()));
        let answers = |more: &str| {
            let script =
                String::from_iter(lists.iter().map(|list| format!("{list} {more}\n"))) + "/log\n/tags\n";
            [&[][..], &["--json"]].map(|flags| {
                let run = alice.run(flags, &script);
                assert_eq!(run.code, 0, "{run:?}");
                run.out
            })
        };
        let plain = answers("--min-rating 0");
        assert_eq!(answers(""), plain, "seed {seed}");
        peer.end();
        assert_eq!(answers(""), plain, "seed {seed}, from the checkpoint");
        let checkpoint =
            std::fs::read_dir(world.path("alice/checkpoints")).unwrap().next().unwrap().unwrap().path();
        let mut bytes = std::fs::read(&checkpoint).unwrap();
        *bytes.choose_mut(&mut rng).unwrap() ^= 1;
        std::fs::write(&checkpoint, bytes).unwrap();
        assert_eq!(answers(""), plain, "seed {seed}, from the ops");
    }
}
