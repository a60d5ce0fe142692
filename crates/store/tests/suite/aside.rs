//! Files that are set aside: their names, and when they go.

use std::time::{Duration, SystemTime};

use store::{Blobs, Home};

fn day(number: u64) -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_secs((20_000 + number) * 86_400)
}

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
    assert!(blobs.aside().delete(&only.path.join("..")).is_err());
}

#[test]
fn a_folder_goes_thirty_days_after_its_last_file_came_whatever_the_clock_does() {
    let folder = tempfile::tempdir().unwrap();
    let blobs = open(&folder);
    let aside = blobs.aside();
    let add = || aside.move_in(&blobs.import(b"a").unwrap().hash, "trip", "a.jpg").unwrap();
    let days_left_on = |number| {
        aside.expire(day(number), Duration::ZERO);
        aside.folders().first().map(|folder| folder.days_left)
    };
    add();
    assert_eq!([0, 5].map(days_left_on), [Some(30), Some(25)]);
    add();
    assert_eq!([10, 17, 24, 31, 38, 39].map(days_left_on), [30, 23, 16, 9, 2, 1].map(Some));
    assert_eq!(days_left_on(40), None);
    add();
    assert_eq!([40, 440, 0, 440, 41].map(days_left_on), [30, 23, 23, 23, 23].map(Some));
    assert_eq!(aside.expire(day(64), Duration::from_secs(23 * 86_400)).len(), 1);
}
