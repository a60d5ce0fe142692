//! An album so large that the index is read in passes, searched against a plain model.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use rand::rngs::StdRng;
use rand::seq::{IteratorRandom as _, SliceRandom as _};
use rand::{Rng as _, SeedableRng as _};

use crate::index::NEVER;
use crate::readers::are_installed;
use testkit::places::{COLOSSEUM, listed, photo};
use testkit::{World, number};

const PHOTOS: usize = 1040;
const TAGS: [&str; 2] = ["beach", "forest"];

#[test]
fn an_import_in_parts_leaves_no_file_for_the_first_search_to_read() {
    let world = World::new();
    let alice = world.home("alice");
    let _up = alice.with_periods(NEVER).up(&["--user", "alice", "--password-file", "pw", "--register"]);
    alice.ok(&["create-album", "trip"]);
    for folder in ["may", "june"] {
        fs::create_dir(world.path(folder)).unwrap();
        for number in 0..32 {
            photo(&world, &format!("{folder}/{number}.jpg"), &[]);
        }
        alice.ok(&["add-image", folder]);
    }

    let table = world.path("alice/index/cameras");
    let after_import = fs::read(&table).unwrap();
    assert_eq!(listed(&alice, &["search", "31.jpg"]).len(), 2);
    assert!(fs::read(&table).unwrap() == after_import);
}

#[test]
fn searches_follow_edits_restarts_and_damage_to_the_index() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let (world, mut random) = (World::new(), StdRng::seed_from_u64(number("SEED", 1)));
    let alice = world.home("alice");
    let start = || alice.with_periods(NEVER).up(&["--user", "alice", "--password-file", "pw", "--register"]);
    let mut up = start();
    photo(&world, "rome.jpg", &COLOSSEUM);
    photo(&world, "leica.jpg", &["-Model=Leica"]);
    photo(&world, "plain.jpg", &[]);
    fs::create_dir(world.path("all")).unwrap();
    let mut words_by_name = BTreeMap::new();
    for number in 0..PHOTOS {
        let word = ["rome", "leica", "leica", "leica"].get(number % 40).copied().unwrap_or("plain");
        let (name, bytes) =
            (format!("{number:04}.jpg"), fs::read(world.path(&format!("{word}.jpg"))).unwrap());
        fs::write(world.path("all").join(&name), [&bytes, name.as_bytes()].concat()).unwrap();
        words_by_name.insert(name, BTreeSet::from([word]));
    }
    alice.ok(&["create-album", "trip"]);
    alice.ok(&["add-image", "all"]);
    let table = world.path("alice/index/cameras");
    let after_import = fs::read(&table).unwrap();
    alice.ok(&["search", "rome"]);
    assert!(fs::read(&table).unwrap() == after_import, "the import has left files for the search to read");

    let mut steps = ["tag", "remove", "restart", "damage", "cut"].repeat(2);
    steps.shuffle(&mut random);
    for step in steps {
        let name = words_by_name.keys().choose(&mut random).unwrap().clone();
        let (tag, mut stored) = (*TAGS.choose(&mut random).unwrap(), fs::read(&table).unwrap());
        match step {
            "tag" => {
                alice.ok(&["tag", tag, &format!("{}*", &name[..3]), "--yes"]);
                let tagged = words_by_name.iter_mut().filter(|it| it.0[..3] == name[..3]);
                tagged.for_each(|(_, words)| _ = words.insert(tag));
            }
            "remove" => {
                alice.ok(&["remove-image", &name, "--yes"]);
                words_by_name.remove(&name);
            }
            "restart" => {
                up.end();
                up = start();
            }
            "damage" => {
                stored.iter_mut().skip(random.gen_range(0..2000)).step_by(2000).for_each(|byte| *byte ^= 1);
                fs::write(&table, stored).unwrap();
            }
            _ => fs::write(&table, &stored[..stored.len() * 9 / 10]).unwrap(),
        }
        for word in [&name, "rome", tag, "leica"] {
            let expected = words_by_name.iter().filter(|(name, words)| *name == word || words.contains(word));
            let found = listed(&alice, &["search", word, "--sort", "name"]);
            assert_eq!(found, Vec::from_iter(expected.map(|it| it.0.as_str())), "{word} after {step}");
        }
    }
}
