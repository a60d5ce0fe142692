//! Two homes of a household that store the same blob.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use platform::disk::file_id;
use store::{Aside, Blobs, Hash, Home, Siblings};

use crate::common::noise;

fn open(folder: &Path, own: &str, other: &str) -> Blobs {
    let home = Home::open(&folder.join(own), Duration::ZERO).unwrap();
    let other = folder.join(other);
    Blobs::open(&home).with_siblings(Siblings::new(folder.to_owned(), move || vec![other.clone()]))
}

fn file_of(folder: &Path, home: &str, hash: &Hash) -> PathBuf {
    let hex = store::hex(hash);
    folder.join(home).join("blobs").join(&hex[..2]).join(hex)
}

fn is_one_file(folder: &Path, hash: &Hash) -> bool {
    file_id(&file_of(folder, "ann", hash)).unwrap() == file_id(&file_of(folder, "ben", hash)).unwrap()
}

#[test]
fn a_blob_that_both_store_at_once_is_one_file_and_outlives_a_removal() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let ann = open(folder, "ann", "ben");
    let ben = open(folder, "ben", "ann");

    let bytes = noise(1, 50_000);
    let hash = std::thread::scope(|scope| {
        scope.spawn(|| ann.import(&bytes).unwrap());
        ben.import(&bytes).unwrap().hash
    });
    assert!(is_one_file(folder, &hash));

    ann.remove_with(crate::common::PERMIT, &hash).unwrap();
    assert_eq!(fs::read(file_of(folder, "ben", &hash)).unwrap(), bytes);
}

#[test]
fn a_damaged_file_of_a_sibling_is_not_taken() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let bytes = noise(2, 50_000);
    let hash = open(folder, "ann", "ben").import(&bytes).unwrap().hash;

    let damaged = file_of(folder, "ann", &hash);
    fs::remove_file(&damaged).unwrap();
    fs::write(&damaged, noise(3, 50_000)).unwrap();

    let ben = open(folder, "ben", "ann");
    assert_eq!(ben.link_from_siblings(&[hash]).unwrap(), 0);
    ben.import(&bytes).unwrap();
    assert_eq!(fs::read(file_of(folder, "ben", &hash)).unwrap(), bytes);
}

#[test]
fn a_file_that_is_set_aside_can_be_edited_without_harm_to_a_sibling() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let ann = open(folder, "ann", "ben");
    let ben = open(folder, "ben", "ann");

    // The second stands for a crash before `sync`: the next start makes up for it.
    let endings: [fn(&Aside); 2] = [|aside| aside.sync().unwrap(), Aside::unshare];

    for (seed, end) in (4..).zip(endings) {
        let bytes = noise(seed, 50_000);
        let hash = ann.import(&bytes).unwrap().hash;
        assert_eq!(ben.link_from_siblings(&[hash]).unwrap(), 1);
        assert!(is_one_file(folder, &hash));

        let aside = ann.aside().move_in(&hash, "trip", "lake.jpg").unwrap();
        end(&ann.aside());
        assert_eq!(fs::read(&aside).unwrap(), bytes);

        fs::write(&aside, "edited").unwrap();
        assert_eq!(fs::read(file_of(folder, "ben", &hash)).unwrap(), bytes);
    }
}
