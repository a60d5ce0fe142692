//! Files that are set aside: their names, and when they go.

use std::time::Duration;

use platform::deleting::{Permit, Reason};
use store::{Blobs, Home};

fn open(folder: &tempfile::TempDir) -> Blobs {
    Blobs::open(&Home::open(&folder.path().join("home"), Duration::ZERO).unwrap())
}

#[test]
fn no_name_leaves_the_folder_hides_a_file_or_replaces_another() {
    let folder = tempfile::tempdir().unwrap();
    let blobs = open(&folder);
    let long = format!("{}.jpg", "ä".repeat(200));
    let names = ["a.jpg", "a.jpg", "../../a.jpg", "/a.jpg", "..", "", ".age", "NUL", &long, &long];
    let mut paths = Vec::new();
    for (number, name) in (0u8..).zip(names) {
        let hash = blobs.import(&[number]).unwrap().hash;
        paths.push((number, blobs.aside().copy_in(&hash, "..", name).unwrap()));
        paths.push((number, blobs.aside().move_in(&hash, "..", name).unwrap()));
        assert!(!blobs.has(&hash));
    }
    let [only] = &blobs.aside().folders()[..] else { panic!("not one folder") };
    assert_eq!((only.names.len(), only.bytes, &paths[0].1), (20, 20, &only.path.join("a.jpg")));
    for (number, path) in paths {
        assert_eq!((path.parent().unwrap(), std::fs::read(&path).unwrap()), (&*only.path, vec![number]));
    }
    assert!(blobs.aside().delete_with(Permit::because(Reason::Chosen), &only.path.join("..")).is_err());
}

#[test]
fn a_file_is_kept_once_and_does_not_pass_for_the_blob_after_an_edit() {
    let folder = tempfile::tempdir().unwrap();
    let blobs = open(&folder);
    let aside = blobs.aside();
    let hash = blobs.import(b"a").unwrap().hash;
    for _ in 0..2 {
        aside.keep(&hash, None, "trip", "a.jpg", Some("words")).unwrap();
    }

    let [file] = &store::AsideFile::all_in(&aside.folders()[0].path)[..] else {
        panic!("not one file")
    };
    assert!(aside.copy_to_store(file).unwrap());

    std::fs::write(&file.path, "edited").unwrap();
    assert!(!aside.copy_to_store(file).unwrap());
}

#[test]
fn a_large_video_goes_back_into_the_store() {
    let folder = tempfile::tempdir().unwrap();
    let blobs = open(&folder);
    let path = folder.path().join("a.mp4");
    std::fs::File::create(&path).unwrap().set_len(store::BLOB_BYTES_MAX + 1).unwrap();
    let hash = store::Aside::hash_of(&path).unwrap();

    assert!(blobs.aside().copy_to_store(&store::AsideFile { path, hash }).unwrap());
    assert_eq!(blobs.size(&hash), Some(store::BLOB_BYTES_MAX + 1));
}
