//! Steps and questions of stories with a vault.

use std::path::{Path, PathBuf};

use crate::{Home, World};

pub fn files_in(folder: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
}

pub fn assert_fails(home: &Home<'_>, args: &[&str], text: &str) {
    let run = home.run(args, "");
    assert!(run.code != 0 && run.err.contains(text), "{args:?}: {run:?}");
}

pub fn begin(world: &World) -> Home<'_> {
    let alice = world.home("alice");
    let account = alice.json(&["register", "alice", "--password-file", "pw"]);
    std::fs::write(world.path("words"), account["recovery_words"].as_str().unwrap()).unwrap();
    alice.ok(&["create-album", "holidays"]);
    (1..=4).for_each(|number| world.image(&format!("photo{number}.bmp"), number));
    alice
}

pub fn recover_from(place: &str) -> [&str; 8] {
    ["recover", "alice", "--vault", place, "--words-file", "words", "--password-file", "pw"]
}

pub fn assert_has(world: &World, home: &Home<'_>, album: &str, name: &str) {
    let saved = world.path("saved.bmp");
    home.ok(&["save", name, "saved.bmp", "--album", album]);

    assert!(std::fs::read(&saved).unwrap() == std::fs::read(world.path(name)).unwrap(), "{name} of {album}");
    std::fs::remove_file(saved).unwrap();
}
