//! Bit rot: whatever flipped on a member's disk is found, set aside and fetched again from another member.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::world::output::Capture as _;
use crate::world::{self, World, wait_for};
use node::Periods;
use serde_json::Value;
use std::time::Duration;
use testkit::set_ups::stored_file;

/// Flips in one run; the nightly run asks for more.
fn flips() -> u64 {
    std::env::var("HEAL_FLIPS").map_or(3, |n| n.parse().unwrap())
}

/// A number that is the same each time.
fn drawn(seed: u64, below: usize) -> usize {
    let hash = blake3::hash(&seed.to_le_bytes());
    let number = u64::from_le_bytes(hash.as_bytes()[..8].try_into().unwrap());
    (number % below as u64) as usize
}

/// Every image file of a home with its bytes.
fn images(home: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let folders = std::fs::read_dir(home.join("blobs")).unwrap();
    let files = folders.flat_map(|folder| std::fs::read_dir(folder.unwrap().path()).unwrap());
    files.map(|file| file.unwrap().path()).map(|path| (path.clone(), std::fs::read(path).unwrap())).collect()
}

fn flip(path: &Path, at: usize, bit: u32) {
    let mut bytes = std::fs::read(path).unwrap();
    bytes[at] ^= 1 << bit;
    std::fs::write(path, bytes).unwrap();
}

/// An album with images, ratings and chat at two members.
fn album(world: &World) -> Vec<world::Up> {
    let peers = world.trip(&["alice", "bob"]);
    for seed in 0..4 {
        let name = format!("image{seed}.bmp");
        world.image(&name, seed);
        world.home("alice").ok(&["add-image", &name]);
        world.home("bob").ok(&["rate-image", &name, "4"]);
    }
    world.home("bob").ok(&["say", "what a trip"]);
    world.sync(&["alice", "bob"]);
    peers
}

/// Bob's disk flips a bit, at times in an image, at times in the database. `fsck` tells, and once he is back he has
/// every op and every byte that he had.
#[test]
fn flipped_bits_are_found_and_healed_from_a_peer() {
    let world = World::new();
    let mut peers = album(&world);
    let bob = world.home("bob");
    assert_eq!(peers.pop().unwrap().end(), 0);
    let home = world.path("bob");
    let wanted = images(&home);
    assert!(wanted.len() >= 8, "originals and previews");
    let (mut found, mut in_images) = (0, 0);
    for round in 0..flips() {
        let in_image = round % 3 == 1;
        let path = match in_image {
            true => wanted.keys().nth(drawn(round, wanted.len())).unwrap().clone(),
            false => home.join("calotype.db"),
        };
        let len = std::fs::metadata(&path).unwrap().len() as usize;
        let at = drawn(round + 1_000_000, len);
        flip(&path, at, (round % 8) as u32);
        let run = bob.run(&["fsck", "--json"], "");
        let told: Value = serde_json::from_str(&run.out).unwrap();
        let place = format!("round {round}, {} at {at}: {run:?}", path.display());
        match run.code {
            // Space of the database that nothing uses.
            0 => assert!(!in_image && told["rebuilt"] == false, "{place}"),
            _ => {
                assert!(run.code == 1 && told["error"]["code"] == "damaged", "{place}");
                found += 1;
            }
        }
        if in_image {
            let hash = path.file_name().unwrap().to_str().unwrap();
            assert_eq!(told["bad_images"], serde_json::json!([hash]), "{place}");
            assert!(home.join("bad").join(hash).exists());
            in_images += 1;
        }
        // The damage is gone, but an original is missing until it has been fetched again.
        let is_original = (0..16).any(|seed| path == stored_file(&world, "bob", &world::bmp(seed)));
        assert_eq!(bob.run(&["fsck"], "").code, i32::from(is_original), "{place}");
        let up = world.up("bob", &[]);
        bob.ok(&["enter-album", "trip"]);
        world.sync(&["alice", "bob"]);
        wait_for("the bytes", || (images(&home) == wanted).then_some(()));
        assert_eq!(bob.names(), world.home("alice").names(), "{place}");
        assert_eq!(up.end(), 0);
    }
    assert!(found > 0 && in_images > 0, "{found} found, {in_images} in images");
    println!("{} flips, {found} damaged something, all healed", flips());
}

/// Nobody runs `fsck`: the peer itself notices what it reads. A rotten op is left out at the start and comes again; a
/// rotten image is not handed out, and comes again too.
#[test]
fn what_rots_is_noticed_where_it_is_read() {
    let world = World::new();
    let mut peers = album(&world);
    let bob = world.home("bob");
    assert_eq!(peers.pop().unwrap().end(), 0);
    let db = world.path("bob/calotype.db");
    let bytes = std::fs::read(&db).unwrap();
    let at = bytes.windows(10).position(|name| name == b"image2.bmp").unwrap();
    flip(&db, at, 0);
    // Without it, the ops are read at the start; with it, soon after (`node::storage::checkpoint`).
    std::fs::remove_dir_all(world.path("bob/checkpoints")).unwrap();
    let up = world.up("bob", &[]);
    world.sync(&["alice", "bob"]);
    assert_eq!(bob.names(), world.home("alice").names());

    let hash = blake3::hash(&world::bmp(1)).to_hex().to_string();
    flip(&world.path("bob/blobs").join(&hash[..2]).join(&hash), 17, 3);
    let out = world.path("out.bmp");
    let save = ["save", "image1.bmp", out.to_str().unwrap()];
    let refused = bob.run(&save, "");
    assert!(refused.code == 1 && !out.exists(), "{refused:?}");
    wait_for("the image to come again", || (bob.run(&save, "").code == 0).then_some(()));
    assert_eq!(std::fs::read(&out).unwrap(), world::bmp(1));
    assert_eq!(up.end(), 0);
    assert_eq!(bob.run(&["fsck"], "").code, 0, "all of it was healed");
}

#[test]
fn fsck_works_beside_a_running_node() {
    let world = World::new();
    let mut peers = album(&world);
    let (bob, wanted) = (world.home("bob"), images(&world.path("bob")));
    assert_eq!(bob.json(&["fsck"])["images"], wanted.len());
    let rotten = stored_file(&world, "bob", &world::bmp(1));
    flip(&rotten, 17, 3);
    std::fs::remove_file(stored_file(&world, "bob", &world::bmp(2))).unwrap();
    let run = bob.run(&["fsck", "--json"], "");
    let told: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!(
        (run.code, &told["bad_images"][0]),
        (1, &rotten.file_name().unwrap().to_str().into()),
        "{run:?}"
    );
    wait_for("both to come again", || (images(&world.path("bob")) == wanted).then_some(()));
    bob.ok(&["fsck"]);

    // A damaged database is only named, and does not get into a backup.
    assert_eq!(peers.pop().unwrap().end(), 0);
    let db = world.path("bob/calotype.db");
    let at = std::fs::read(&db).unwrap().windows(10).position(|name| name == b"image2.bmp").unwrap();
    flip(&db, at, 0);
    std::fs::remove_dir_all(world.path("bob/checkpoints")).unwrap();
    // Alice would send the op again, which mends it.
    assert_eq!(peers.pop().unwrap().end(), 0);
    let _bob = world.up("bob", &[]);
    for command in [&["fsck"][..], &["backup", "stick"]] {
        let run = bob.run(command, "");
        assert!(run.code == 1 && run.err.contains("is damaged") && run.err.contains("end "), "{run:?}");
    }
}

/// Makes the check in spare time begin at once, and store its place after each step.
const CHECK_AT_ONCE: Periods = Periods { file_check: Duration::from_millis(20), ..Periods::USUAL };

#[test]
fn what_nobody_reads_is_checked_in_spare_time_and_healed() {
    use std::io::BufRead as _;
    let world = World::new();
    let mut peers = album(&world);
    let (bob, wanted) = (world.home("bob"), images(&world.path("bob")));
    assert_eq!(peers.pop().unwrap().end(), 0);
    flip(&stored_file(&world, "bob", &world::bmp(1)), 17, 3);
    let _bob = bob.with_periods(CHECK_AT_ONCE).up(&["--user", "bob", "--password-file", "pw"]);
    let set_aside = world.path("bob/bad").join(blake3::hash(&world::bmp(1)).to_hex().as_str());
    wait_for("the check", || set_aside.exists().then_some(()));
    wait_for("the bytes", || (images(&world.path("bob")) == wanted).then_some(()));

    // Nobody was watching, so the first one who does is told.
    // One who comes just before the warning is stored misses it, so there are further ones.
    let (sender, heard) = std::sync::mpsc::channel();
    let mut watches = Vec::new();
    let warning = wait_for("the warning", || {
        let mut watch =
            bob.command(&["watch"]).stdout(std::process::Stdio::piped()).capture_errors().spawn().unwrap();
        let mut lines = std::io::BufReader::new(watch.stdout.take().unwrap()).lines().map_while(Result::ok);
        watches.push(world::Up::not_ready(watch));
        let sender = sender.clone();
        std::thread::spawn(move || lines.find(|line| line.contains("damaged")).map(|line| sender.send(line)));
        heard.recv_timeout(std::time::Duration::from_secs(5)).ok()
    });
    assert!(warning.contains("image1.bmp in trip was damaged on this disk"), "{warning}");
}

#[test]
fn the_check_goes_on_where_it_was_before_a_restart() {
    let world = World::new();
    let bob = world.home("bob");
    bob.ok(&["register", "bob", "--password-file", "pw"]);

    // The check reads at most 32 files a second, so its round outlasts the test's patience.
    let mut files: Vec<PathBuf> =
        (0..2400u16).map(|n| stored_file(&world, "bob", &n.to_le_bytes())).collect();
    for (n, file) in (0u16..).zip(&files) {
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, n.to_le_bytes()).unwrap();
    }
    files.sort();
    flip(&files[10], 0, 0);
    let up = bob.with_periods(CHECK_AT_ONCE).up(&[]);
    wait_for("the first to be found", || (!files[10].exists()).then_some(()));
    up.kill();

    // Only one file stays for the rest of the round.
    let last = files.pop().unwrap();
    for file in &files[11..] {
        std::fs::remove_file(file).unwrap();
    }

    flip(&files[0], 0, 0);
    flip(&last, 0, 0);
    let _up = bob.with_periods(CHECK_AT_ONCE).up(&[]);
    wait_for("the last to be found", || (!last.exists()).then_some(()));
    assert!(files[0].exists(), "the round began anew");
}
