//! `export --follow`: the folder follows the album, and what people do in it is never lost.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use cli::api::Command as _;
use cli::api::{Export, ExportReport, ExportRound, SelectFlags};
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};

use crate::world::output::Capture as _;
use crate::world::{Up, World, bmp, number, wait_for};

const LEDGER: &str = ".calotype-follow";

fn round(peer: &Up, dir: &Path, run: u32, is_first: bool) -> Result<ExportReport, Option<String>> {
    let export = Export { dir: dir.to_owned(), ..Export::default() };
    peer.control()
        .ask(ExportRound { export, run, is_first }.in_current_album().into())
        .map(|reply| reply.take().unwrap())
}

fn files_in(dir: &Path) -> BTreeMap<String, Vec<u8>> {
    let names = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    names
        .filter(|name| name != LEDGER && name != "removed")
        .map(|name| (name.clone(), fs::read(dir.join(name)).unwrap()))
        .collect()
}

/// The bytes of all files, also of those in `removed/`.
fn contents(dir: &Path) -> BTreeSet<Vec<u8>> {
    let folders = [dir.to_owned(), dir.join("removed")].into_iter().filter(|folder| folder.exists());
    folders.flat_map(|folder| files_in(&folder).into_values()).collect()
}

/// `FOLLOW_SEED` tries another story.
#[test]
fn random_changes_on_both_sides_agree_with_a_plain_model() {
    let (world, seed) = (World::new(), number("FOLLOW_SEED", 1));
    let (peers, alice, dir) = (world.trip(&["alice"]), world.home("alice"), world.path("out"));
    let mut random = StdRng::seed_from_u64(seed);
    // The model: the folder has what people wrote, and under all other names what the album has.
    let [mut album, mut of_people] = [(); 2].map(|()| BTreeMap::<String, Vec<u8>>::new());
    let (mut removed, mut kept, mut clashes) = (0, 0, 0);
    round(&peers[0], &dir, 1, true).unwrap();
    for step in 0..250 {
        let [name, other] = [(); 2].map(|()| format!("{}.bmp", random.gen_range(0..6)));
        let path = dir.join(&name);
        match (random.gen_range(0..10), album.contains_key(&name)) {
            (0..=4, false) => {
                world.image(&name, step);
                alice.ok(&["add-image", &name]);
                album.insert(name.clone(), bmp(step));
                // Somebody is quicker, with the very same bytes.
                if !path.exists() && random.gen_bool(0.2) {
                    fs::write(&path, bmp(step)).unwrap();
                    of_people.insert(name, bmp(step));
                }
            }
            (0, true) => {
                alice.ok(&["remove-image", &name]);
                album.remove(&name);
            }
            (1, true) => {
                // The trash may have its name too.
                let hash = blake3::hash(&album.remove(&name).unwrap()).to_string();
                alice.ok(&["purge", &hash[..12], "--yes"]);
            }
            (2 | 3, true) if !album.contains_key(&other) => {
                alice.ok(&["rename-image", &name, &other]);
                let bytes = album.remove(&name).unwrap();
                album.insert(other, bytes);
            }
            (5, _) => {
                fs::write(&path, [step]).unwrap();
                of_people.insert(name, vec![step]);
            }
            // An edit that keeps length and time, as `exiftool -P` may.
            (6, _) if path.exists() => {
                let before = path.metadata().unwrap();
                let bytes = vec![step; before.len() as usize];
                fs::write(&path, &bytes).unwrap();
                platform::disk::set_modified(&path, before.modified().unwrap()).unwrap();
                of_people.insert(name, bytes);
            }
            (7.., _) if path.exists() => {
                fs::remove_file(&path).unwrap();
                of_people.remove(&name);
            }
            _ => continue,
        }
        if random.gen_bool(0.6) {
            let before = contents(&dir);
            let report = round(&peers[0], &dir, 1, random.gen_bool(0.2)).unwrap();
            assert!(contents(&dir).is_superset(&before), "seed {seed}, step {step} loses a file: {report:?}");
            let expected = album.clone().into_iter().chain(of_people.clone()).collect();
            assert!(files_in(&dir) == expected, "seed {seed}, step {step}: {report:?}");
            let cleared = report.follow.unwrap().cleared;
            removed += cleared.removed.len();
            kept += cleared.kept.len();
            clashes += report.clashes.len();
        }
    }
    assert!(removed > 0 && kept > 0 && clashes > 0, "{removed} removed, {kept} kept, {clashes} clashes");
}

#[test]
fn the_command_follows_other_members_with_dates_and_sidecars() {
    let world = World::new();
    let (_peers, alice, bob) = (world.trip(&["alice", "bob"]), world.home("alice"), world.home("bob"));
    let follow = || {
        Up::not_ready(
            alice
                .command(&["export", "out", "--follow", "--by-date", "--sidecars"])
                .capture_output()
                .spawn()
                .unwrap(),
        )
    };
    let path = |name: &str| world.path("out").join(name);
    let wait_until =
        |name: &str, is_there: bool| wait_for(name, || (path(name).exists() == is_there).then_some(()));
    let following = follow();
    wait_until(LEDGER, true);
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    bob.ok(&["add-image", "a.bmp", "b.bmp"]);
    wait_until("undated/a.bmp.xmp", true);
    wait_until("undated/b.bmp.xmp", true);
    following.kill();

    fs::write(path("undated/b.bmp.xmp"), "an editor's work").unwrap();
    bob.ok(&["remove-image", "b.bmp"]);
    bob.ok(&["set-date", "a.bmp", "--to", "1965-03-09"]);
    let _following = follow();
    wait_until("1965/03/a.bmp.xmp", true);
    assert_eq!(files_in(&path("undated")), [("b.bmp.xmp".to_owned(), b"an editor's work".to_vec())].into());
    alice.ok(&["create-album", "other"]);
    bob.ok(&["caption", "a.bmp", "Grandma"]);
    wait_for("the caption", || {
        fs::read_to_string(path("1965/03/a.bmp.xmp")).ok().filter(|it| it.contains("Grandma"))
    });
    bob.ok(&["remove-image", "a.bmp"]);
    wait_until("1965", false);
    assert_eq!(fs::read(path("removed/1965/03/a.bmp")).unwrap(), bmp(1));
}

#[test]
fn last_copies_links_and_other_folders_are_left_alone() {
    let world = World::new();
    let (peers, alice, dir) = (world.trip(&["alice"]), world.home("alice"), world.path("out"));
    let peer = &peers[0];
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    assert_eq!([true, false].map(|is_first| round(peer, &dir, 1, is_first).unwrap().written), [1, 0]);
    let ledger = fs::read_to_string(dir.join(LEDGER)).unwrap();
    let round_with = |ledger: String| {
        fs::write(dir.join(LEDGER), ledger).unwrap();
        round(peer, &dir, 1, true).map(|report| report.follow.unwrap().cleared)
    };
    // So it looks to a home that was restored from a backup older than the photo.
    fs::write(dir.join("newer.bmp"), bmp(2)).unwrap();
    let [known, unknown] = [1, 2].map(|seed| blake3::hash(&bmp(seed)).to_string());
    assert_eq!(
        round_with(ledger.replace("a.bmp", "newer.bmp").replace(&known, &unknown)).unwrap().waiting,
        ["newer.bmp"]
    );
    std::os::unix::fs::symlink("..", dir.join("link")).unwrap();
    assert_eq!(round_with(ledger.replace("a.bmp", "link/a.bmp")).unwrap().kept, ["link/a.bmp"]);
    for damaged in [ledger.replace("a.bmp", "../a.bmp"), ledger[..40].to_owned(), String::new()] {
        assert!(round_with(damaged).unwrap_err().unwrap().contains("cannot read"));
    }
    assert!(world.path("a.bmp").exists() && dir.join("newer.bmp").exists());

    round_with(ledger).unwrap();
    let refusal = |dir, run, is_first| round(peer, dir, run, is_first).unwrap_err().unwrap();
    assert!(refusal(&dir, 2, false).contains("a newer export"));
    let moved = world.path("moved");
    fs::rename(&dir, &moved).unwrap();
    assert!(refusal(&dir, 1, false).contains("is gone") && !dir.exists());
    alice.ok(&["create-album", "other"]);
    assert!(
        alice
            .run(&["export", "moved", "--follow", "--album", "other"], "")
            .err
            .contains("follows another album")
    );
}

#[test]
fn the_folder_follows_an_album_to_its_successor() {
    let world = World::new();
    let (_peers, bob) = (world.trip(&["alice", "bob"]), world.home("bob"));
    let mut command = bob.command(&["export", "out", "--follow"]);
    let _following = Up::not_ready(command.capture_output().spawn().unwrap());
    wait_for("the first round", || world.path("out").join(LEDGER).exists().then_some(()));

    bob.ok(&["continue-album"]);
    world.image("a.bmp", 1);
    bob.ok(&["add-image", "a.bmp"]);
    wait_for("the photo", || world.path("out/a.bmp").exists().then_some(()));
}

#[test]
fn a_photo_that_leaves_the_selection_is_deleted_only_if_its_original_is_good() {
    let world = World::new();
    let (peers, alice, dir) = (world.trip(&["alice"]), world.home("alice"), world.path("out"));
    for seed in [1, 2] {
        world.image(&format!("{seed}.bmp"), seed);
        alice.ok(&["add-image", &format!("{seed}.bmp")]);
    }
    round(&peers[0], &dir, 1, true).unwrap();

    let hash = blake3::hash(&bmp(2)).to_string();
    let original = world.path("alice/blobs").join(&hash[..2]).join(&hash);
    platform::scratch::remove_file(&original).unwrap();
    fs::write(&original, bmp(3)).unwrap();

    // The folder is read after the round's reply, because a round that still runs has a temporary file there.
    let select = SelectFlags { min_rating: Some(4.0), ..SelectFlags::default() };
    let export = Export { dir: dir.clone(), select, ..Export::default() };
    let reply = peers[0]
        .control()
        .ask(ExportRound { export, run: 2, is_first: true }.in_current_album().into())
        .unwrap();
    let report: ExportReport = reply.take().unwrap();

    let cleared = report.follow.unwrap().cleared;
    assert_eq!(cleared.deleted, 1);
    assert_eq!(cleared.removed, ["removed/2.bmp"]);
    assert!(files_in(&dir).is_empty());
    assert_eq!(files_in(&dir.join("removed")), [("2.bmp".to_owned(), bmp(2))].into());
}
