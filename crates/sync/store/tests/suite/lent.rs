//! Copies of blobs for other programs. Whatever those do to a copy, the blob stays as it is.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

#[cfg(unix)]
use crate::common::mode;
use crate::common::{new_home, noise, reopen};
use platform::disk::set_modified;
use store::{BlobError, Blobs, CHUNK_BYTES, Hash, Home};

/// A home with one blob.
fn one_blob(len: usize) -> (tempfile::TempDir, Home, Blobs, Hash, Vec<u8>) {
    let (dir, home) = new_home();
    let blobs = Blobs::open(&home);
    let bytes = noise(1, len);
    let hash = blobs.import(&bytes).unwrap().hash;
    (dir, home, blobs, hash, bytes)
}

/// Writes to a copy, as a program does that changes the file's mode first.
fn scribble(copy: &Path) {
    platform::private::close_to_others(copy).unwrap();
    fs::write(copy, "rotated").unwrap();
}

/// Makes a copy look as if it had been handed out this long ago.
fn age(copy: &Path, by: Duration) {
    let now = SystemTime::now();
    for (path, before) in [(copy, by + HOUR), (copy.parent().unwrap(), by)] {
        set_modified(path, now - before).unwrap();
    }
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let found = fs::read_dir(folder).into_iter().flatten();
    found.map(|entry| entry.unwrap().path()).collect()
}

const HOUR: Duration = Duration::from_secs(60 * 60);

#[test]
fn what_is_done_to_a_copy_does_not_reach_the_blob() {
    let (_dir, _home, blobs, hash, bytes) = one_blob(2 * CHUNK_BYTES + 77);
    let name = "Hafen & 'Mole' #1 50%20.jpg";
    let copy = blobs.lend(&hash, name).unwrap();
    assert_eq!(copy.file_name().unwrap(), name);
    assert!(fs::read(&copy).unwrap() == bytes);
    #[cfg(unix)]
    assert_eq!((mode(&copy), mode(copy.parent().unwrap())), (0o400, 0o700));
    assert_eq!(blobs.lend(&hash, name).unwrap(), copy, "unchanged, it is handed out again");
    let other = blobs.lend(&hash, "b.jpg").unwrap();
    assert!(other != copy && copy.exists(), "two names, two files");

    // One program writes into the file, another replaces it by a new one. Both results stay.
    scribble(&copy);
    let second = blobs.lend(&hash, name).unwrap();
    let saved = second.with_file_name("saving");
    fs::write(&saved, "cropped").unwrap();
    fs::rename(&saved, &second).unwrap();
    let third = blobs.lend(&hash, name).unwrap();
    assert!(fs::read(&third).unwrap() == bytes);
    assert_eq!(fs::read(&copy).unwrap(), b"rotated");
    assert_eq!(fs::read(&second).unwrap(), b"cropped");
    assert!(blobs.read(&hash).unwrap() == bytes);
}

#[test]
fn only_unchanged_copies_are_removed_after_a_day() {
    let (_dir, home, blobs, hash, bytes) = one_blob(5_000);
    let [old, young, changed] =
        ["old.jpg", "young.jpg", "changed.jpg"].map(|name| blobs.lend(&hash, name).unwrap());
    scribble(&changed);
    age(&old, 25 * HOUR);
    age(&young, 23 * HOUR);
    set_modified(changed.parent().unwrap(), SystemTime::now() - 25 * HOUR).unwrap();
    let path = home.path().to_owned();
    drop((home, blobs));
    let blobs = Blobs::open(&reopen(&path));
    assert!(!old.exists() && young.exists() && changed.exists());
    // Asking for a copy again keeps it. Asking for another one removes those that were not asked for in a day.
    assert_eq!(blobs.lend(&hash, "young.jpg").unwrap(), young);
    blobs.lend(&hash, "a.jpg").unwrap();
    assert!(young.exists());
    age(&young, 25 * HOUR);
    blobs.lend(&hash, "a.jpg").unwrap();
    assert!(!young.exists());
    assert!(blobs.read(&hash).unwrap() == bytes);
}

#[test]
fn a_copy_that_rotted_is_made_anew() {
    let (_dir, _home, blobs, hash, bytes) = one_blob(5_000);
    let copy = blobs.lend(&hash, "a.jpg").unwrap();
    // This is what a power cut can leave: the names and times are there, the bytes are not.
    scribble(&copy);
    age(&copy, HOUR);
    assert_eq!(blobs.lend(&hash, "a.jpg").unwrap(), copy);
    assert!(fs::read(&copy).unwrap() == bytes);
}

#[test]
fn what_cannot_be_copied_leaves_nothing() {
    let (_dir, home, blobs, hash, _) = one_blob(5_000);
    let lend = |hash: &Hash, name: &str| blobs.lend(hash, name).unwrap_err();
    assert!(matches!(lend(&[7; 32], "a.jpg"), BlobError::Missing { .. }));
    for name in ["", ".", "..", "a/b.jpg", "/etc/passwd", "../a.jpg", "a.jpg/"] {
        assert!(matches!(lend(&hash, name), BlobError::Io { .. }), "{name:?}");
    }
    fs::write(blobs.path(&hash).unwrap(), "rotten").unwrap();
    assert!(matches!(lend(&hash, "a.jpg"), BlobError::Corrupt { .. }));
    for folder in ["opened", "tmp"] {
        assert!(entries(&home.path().join(folder)).is_empty(), "{folder}");
    }
}

/// Several callers at the same time all get whole copies.
#[test]
fn copies_are_whole_for_all_who_ask_at_once() {
    let (_dir, _home, blobs, hash, bytes) = one_blob(3 * CHUNK_BYTES);
    std::thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| assert!(fs::read(blobs.lend(&hash, "a.jpg").unwrap()).unwrap() == bytes));
        }
    });
}
