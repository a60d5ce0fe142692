//! Today's program goes on with a release's continued album, its set-aside files, its exported tree, its remembered
//! backup, its watched folder, its consent for a phone and its noted exports.
//!
//! `looks.json` compares answers with those of the release, and would be content with an empty recording. These tests state what
//! the recording has to contain. The section "Two people work apart" of `calls.txt`, and those about Wes, Fay and Tom, make these things.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::released::answers::Answers;
use crate::released::play::play;
use crate::released::releases;
use crate::released::stage::{Stage, files_below};

/// The releases whose recordings have none of this. Every other recording must have all of it.
const EARLIER_RELEASES: [&str; 5] = ["4e59e8e", "24355c52", "0cc12e71", "2a58455d", "b0b019bd"];

/// The one later release whose recording has no remembered backup and no watched folder.
const RELEASE_WITHOUT_WATCHING: &str = "1196c062";

/// The later releases whose recordings have no consent for a phone and no noted exports.
const RELEASES_WITHOUT_CONSENT: [&str; 4] = ["1196c062", "df5cfede", "bc315114", "2ca1cc70"];

/// The photos of the continued album `lake`, each with the member who first added it.
const LAKE_PHOTOS: [(&str, &str); 3] = [("a.bmp", "kim"), ("c.bmp", "kim"), ("taken.jpg", "kim")];

/// Returns a machine with the recorded homes for each release that has these things.
fn recorded_machines() -> impl Iterator<Item = Stage> {
    recorded_machines_except(&[])
}

fn recorded_machines_except(left_out: &[&str]) -> impl Iterator<Item = Stage> {
    let mut releases = releases();
    releases.retain(|release| !EARLIER_RELEASES.iter().chain(left_out).any(|name| release.ends_with(name)));
    assert!(!releases.is_empty(), "only earlier releases are recorded");

    releases.into_iter().map(|release| Stage::with_recorded_homes(&release))
}

/// Plays lines that all have to succeed. They may be indented.
fn play_without_failure(stage: &Stage, lines: &str) -> Answers {
    let lines: Vec<&str> = lines.lines().map(str::trim).collect();
    let answers = play(stage, &lines.join("\n"));

    assert_eq!(answers.failures(), [""; 0]);
    answers
}

/// Returns the item of a JSON list that has this value under this key.
fn item_with<'a>(list: &'a Value, key: &str, value: &str) -> &'a Value {
    let found = list.as_array().unwrap().iter().find(|item| item[key] == value);
    found.unwrap_or_else(|| panic!("no {key} is {value} in {list}"))
}

/// Returns the sorted names and authors in an answer of `get-images`.
fn names_and_authors(answer: &Value) -> Vec<(&str, &str)> {
    let images = answer["images"].as_array().unwrap().iter();
    let mut pairs: Vec<(&str, &str)> =
        images.map(|image| (image["name"].as_str().unwrap(), image["author"].as_str().unwrap())).collect();

    pairs.sort_unstable();
    pairs
}

fn assert_same_bytes(stage: &Stage, path: &str, original: &str) {
    let read = |path: &str| fs::read(stage.path(path)).unwrap_or_else(|error| panic!("{path}: {error}"));
    assert!(read(path) == read(original), "{path} differs from {original}");
}

/// Returns the files of the tree that people see. The hidden ones hold file times, which a checkout does not keep.
fn visible_files(stage: &Stage) -> BTreeMap<String, Vec<u8>> {
    let mut files = files_below(&stage.path("tree"));
    files.retain(|path, _| !path.split('/').any(|part| part.starts_with('.')));
    files
}

#[test]
fn a_continued_album_lists_its_photos_and_still_syncs() {
    for stage in recorded_machines() {
        // Each is alone here, so all of this comes from the recorded homes.
        for home in ["leo", "nia"] {
            let lines = format!(
                "{home} shows list
                {home} shows get-images --album lake
                {home} shows get-images --album lake@kim
                {home} runs export lake-of-{home} --album lake"
            );
            let answers = play_without_failure(&stage, &lines);
            let answer_to = |command: &str| answers.answer_to(&format!("{home} shows {command}"));

            // The former owner's album is a hidden archive, which only somebody who has followed has.
            let albums = answer_to("list")["albums"].as_array().unwrap().iter();
            let owners: Vec<&Value> =
                albums.filter(|album| album["name"] == "lake").map(|album| &album["owner"]).collect();
            assert_eq!(owners, ["leo"]);
            assert_eq!(names_and_authors(answer_to("get-images --album lake@kim")), LAKE_PHOTOS);

            assert_eq!(names_and_authors(answer_to("get-images --album lake")), LAKE_PHOTOS);
            for (name, _) in LAKE_PHOTOS {
                assert_same_bytes(&stage, &format!("lake-of-{home}/{name}"), name);
            }
        }

        let answers = play_without_failure(
            &stage,
            "leo begins up --ready-file leo.ready
            nia begins up --ready-file nia.ready
            leo runs apply a.bmp by-heir.png invert
            leo runs add-image by-heir.png --album lake
            nia runs apply a.bmp by-follower.png sepia
            nia runs add-image by-follower.png --album lake
            nia retries save by-heir.png from-heir.png --album lake
            leo retries save by-follower.png from-follower.png --album lake
            leo runs sync --album lake --timeout 60s
            nia runs sync --album lake --timeout 60s
            leo shows get-or-set --album lake --limit 0
            nia shows get-or-set --album lake --limit 0
            nia ends up
            leo ends up
            leo runs fsck
            nia runs fsck",
        );
        assert_same_bytes(&stage, "from-heir.png", "by-heir.png");
        assert_same_bytes(&stage, "from-follower.png", "by-follower.png");

        let digest_of = |home: &str| {
            let answer = answers.answer_to(&format!("{home} shows get-or-set --album lake --limit 0"));
            answer["digest"].as_str().unwrap()
        };
        assert_eq!(digest_of("leo"), digest_of("nia"));
    }
}

#[test]
fn set_aside_files_are_listed_and_come_back_unchanged() {
    for stage in recorded_machines() {
        let answers = play_without_failure(&stage, "nia shows storage");
        let folders = &answers.answer_to("nia shows storage")["set_aside"];

        // One is from an album that was quit. Another member has purged the other.
        for (folder, name) in [("attic", "d.bmp"), ("lake-purged", "e.bmp")] {
            let listed = item_with(folders, "name", folder);
            assert_eq!(listed["files"], json!([name]));

            let path = Path::new(listed["path"].as_str().unwrap()).join(name);
            assert_same_bytes(&stage, path.to_str().unwrap(), name);
        }

        // A person adds them again. If the store then loses one, the program takes it from the set-aside folder by itself.
        play_without_failure(
            &stage,
            "nia runs create-album rescue
            nia runs add-image nia/set-aside/attic nia/set-aside/lake-purged
            nia runs export added-again
            nia loses d.bmp
            nia runs save d.bmp taken-back.bmp",
        );
        assert_same_bytes(&stage, "added-again/d.bmp", "d.bmp");
        assert_same_bytes(&stage, "added-again/e.bmp", "e.bmp");
        assert_same_bytes(&stage, "taken-back.bmp", "d.bmp");
    }
}

#[test]
fn an_exported_tree_is_recognised_and_kept_current() {
    const EXPORT: &str = "nia shows export tree --all-albums";

    for stage in recorded_machines() {
        let recorded = visible_files(&stage);
        assert_same_bytes(&stage, "tree/lake/1974/08/a.bmp", "a.bmp");
        assert_same_bytes(&stage, "tree/lake/2026/01/taken.jpg", "taken.jpg");
        assert_same_bytes(&stage, "tree/sketches/2026/01/taken.jpg", "taken.jpg");

        // Nothing has changed in the albums, so no file may come or go, and none may count as somebody else's.
        let answers = play_without_failure(&stage, EXPORT);
        for (album, photo_count) in [("lake", LAKE_PHOTOS.len()), ("sketches", 1)] {
            let report = item_with(&answers.answer_to(EXPORT)["albums"], "album", album);
            assert_eq!(report["folder"], album);
            assert_eq!(report["already"], photo_count, "{report}");
            assert_eq!(report["written"], 0, "{report}");
            for list in ["clashes", "edited", "kept", "missing", "waiting"] {
                assert_eq!(report[list], json!([]), "{report}");
            }
        }

        // A later program may say more in sidecars and in album.txt, so only the photos are compared by their bytes.
        let exported_again = visible_files(&stage);
        assert_eq!(Vec::from_iter(exported_again.keys()), Vec::from_iter(recorded.keys()));
        for path in recorded.keys().filter(|path| !path.ends_with(".xmp") && !path.ends_with(".txt")) {
            assert!(exported_again[path] == recorded[path], "{path} has changed");
        }

        // The program moves, deletes and replaces only what it recognises as the export's own.
        let changes = "nia runs set-date a.bmp --to 1980-05-06 --album lake
            nia runs caption taken.jpg 'Written later' --album sketches
            nia runs rename-album drawings --album sketches";
        play_without_failure(&stage, changes);
        play_without_failure(&stage, EXPORT);

        let moved = |path: &String| path.replace("1974/08/", "1980/05/").replace("sketches/", "drawings/");
        let mut expected: Vec<String> = recorded.keys().map(moved).collect();
        expected.sort();

        let current = visible_files(&stage);
        assert_eq!(Vec::from_iter(current.keys().cloned()), expected);
        assert_same_bytes(&stage, "tree/lake/1980/05/a.bmp", "a.bmp");

        let sidecar = String::from_utf8_lossy(&current["drawings/2026/01/taken.jpg.xmp"]);
        assert!(sidecar.contains("Written later"), "{sidecar}");
        assert!(current["drawings/album.txt"].starts_with(b"Album: drawings\n"));
    }
}

#[test]
fn a_backup_is_remembered_and_a_watched_folder_goes_on() {
    for stage in recorded_machines_except(&[RELEASE_WITHOUT_WATCHING]) {
        // The folder gets a new photo. The one that the user has removed from the album must not come back with it.
        fs::copy(stage.path("d.bmp"), stage.path("wes-inbox/d.bmp")).unwrap();
        let answers = play_without_failure(
            &stage,
            "wes begins XDG_CONFIG_HOME={here}/wes-config up --ready-file wes.ready
            wes retries info d.bmp --album phone
            wes ends up
            wes shows get-images --album phone",
        );
        let listing = answers.answer_to("wes shows get-images --album phone");
        assert_eq!(names_and_authors(listing), [("a.bmp", "wes"), ("d.bmp", "wes")]);

        // Nothing but the release's record can tell where a lost original is.
        let answers = play(&stage, "wes loses a.bmp\nwes runs fsck\nwes shows status");
        let missing = &answers.answer_to("wes shows status")["further_copies"]["missing"];
        let place = missing[0]["place"]["name"].as_str().unwrap_or_else(|| panic!("no place in {missing}"));
        assert!(place.ends_with("wes-stick"), "{place}");
    }
}

#[test]
fn a_phone_that_was_agreed_to_goes_on_and_a_new_member_still_needs_a_yes() {
    for stage in recorded_machines_except(&RELEASES_WITHOUT_CONSENT) {
        let answers = play_without_failure(&stage, "fay shows connections\nfay shows members");
        let members = &answers.answer_to("fay shows members")["members"];
        assert_eq!(members.as_array().unwrap().len(), 4, "{members}");

        // Each of the three others and the link were agreed to in another way. Only the album's notes have the yes to Lia.
        let phone = item_with(&answers.answer_to("fay shows connections")["connections"], "label", "pixel");
        assert_ne!(phone["is_held"], true, "{phone}");
        let upload =
            "fay begins up --ready-file fay.ready\nphone asks PUT d.bmp\nfay retries info d.bmp\nfay ends up";
        play(&stage, upload);

        // Only the album's notes tell a new computer of the phone.
        play_without_failure(
            &stage,
            "fay runs recovery-words --password-file pw
            new runs recover fay --vault vault --words-file fay.recovery_words --password-file pw",
        );
        for home in ["fay", "new"] {
            let line = format!("{home} shows add-user bob --album garden");
            let answers = play(&stage, &line);
            assert!(
                answers.answer_to(&line)["error"].to_string().contains("phone"),
                "{}",
                answers.answer_to(&line)
            );
        }
    }
}

#[test]
fn a_noted_export_is_updated_by_the_same_flags() {
    const EXPORTS: &str = "tom runs export tom-prints --shown --album studio
        tom runs export tom-small --size 16 --as web-# --album studio";

    for stage in recorded_machines_except(&RELEASES_WITHOUT_CONSENT) {
        let read_folders = || ["tom-prints", "tom-small"].map(|folder| files_below(&stage.path(folder)));
        let recorded = read_folders();

        // The program replaces only a file that its notes have.
        play_without_failure(&stage, "tom runs filter taken.jpg invert --show --album studio");
        play_without_failure(&stage, "tom runs filter photo.jpg invert --show --album studio");
        play_without_failure(&stage, EXPORTS);

        for (before, after) in recorded.iter().zip(read_folders()) {
            assert_eq!(before.len(), 2);
            assert_eq!(Vec::from_iter(after.keys()), Vec::from_iter(before.keys()));
            assert!(before.iter().all(|(name, bytes)| after[name] != *bytes), "a file was not updated");
        }
    }
}
