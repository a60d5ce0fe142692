//! Uploads in pieces: what is not sent again, what goes on after a restart, and what is refused.

use std::io::Write as _;
use std::os::unix::fs::FileExt as _;

use serde_json::{Value, json};

use super::acts::{BYTES, JSON, alone};
use super::films::set_for_all;
use super::{Answer, Browser, Gallery};
use crate::world::{self, World, wait_for};
use testkit::films::write_film;

/// As in `crates/ui/gallery-server/src/limits.rs`.
const PIECE_BYTES_MAX: usize = 4 << 20;
const GROUP_FILES_MAX: usize = 64;
const FILE_BYTES_MAX: u64 = 64 << 30;

/// A file as the page names it.
pub(super) fn offer(name: &str, bytes: &[u8], sampled: bool) -> Value {
    let (size, mut blocks) = (bytes.len(), Vec::from_iter(bytes.chunks(1 << 20)));
    if sampled {
        blocks = vec![&bytes[..1 << 20], &bytes[size - (1 << 20)..]];
        blocks.extend((1..=64).map(|number| &bytes[number * (size / 65)..][..64 << 10]));
    }
    let sha256 = |bytes: &[u8]| ring::digest::digest(&ring::digest::SHA256, bytes).as_ref().to_vec();
    let digest = sha256(&blocks.into_iter().flat_map(sha256).collect::<Vec<_>>());
    let fingerprint: String = digest.iter().map(|byte| format!("{byte:02x}")).collect();
    json!({"name": name, "size": size, "fingerprint": fingerprint, "sampled": sampled})
}

pub(super) fn piece_path(file: &Value, offset: usize) -> String {
    let [name, fingerprint] = ["name", "fingerprint"].map(|key| file[key].as_str().unwrap());
    let name: String = name.bytes().map(|byte| format!("%{byte:02X}")).collect();
    let (size, sampled) = (&file["size"], &file["sampled"]);
    format!(
        "api/uploads/send?name={name}&size={size}&fingerprint={fingerprint}&sampled={sampled}&offset={offset}"
    )
}

impl Browser<'_> {
    fn about_uploads(&self, deed: &str, files: &[&Value]) -> Answer {
        self.post(&format!("api/uploads/{deed}"), JSON, json!({"files": files}).to_string().as_bytes())
    }

    fn check_upload(&self, file: &Value) -> Value {
        self.about_uploads("check", &[file]).json()["files"][0].take()
    }

    fn send_piece(&self, file: &Value, offset: usize, bytes: &[u8]) -> Value {
        self.post(&piece_path(file, offset), BYTES, bytes).json()
    }
}

#[test]
fn an_upload_goes_on_after_a_cut_and_a_crash() {
    let world = World::new();
    let alice = alone(&world);
    let bytes = world::bitmap(300, 300);
    let file = offer("a.bmp", &bytes, false);
    {
        let gallery = Gallery::start(&alice, &[]);
        let browser = gallery.enter();
        assert_eq!(browser.send_piece(&file, 0, &bytes[..1000])["file"]["received"], 1000);
        assert_eq!(browser.send_piece(&file, 1001, &bytes[1001..])["file"]["received"], 1000, "a gap");
        let (place, host, word) =
            (&browser.place, &gallery.host, browser.get("api/me").json()["word"].take());
        let head = format!(
            "POST {place}{} HTTP/1.1\r\nHost: {host}\r\nOrigin: http://{host}\r\n{}\r\nCalotype-Word: {}\r\n{BYTES}\r\n\
             Content-Length: 9000\r\n\r\n",
            piece_path(&file, 1000),
            browser.cookie,
            word.as_str().unwrap()
        );
        let mut cut = gallery.connect();
        cut.write_all(&[head.as_bytes(), &bytes[1000..5000]].concat()).unwrap();
        cut.shutdown(std::net::Shutdown::Write).unwrap();
        wait_for("what came before the cut", || {
            (browser.check_upload(&file)["received"] == 5000).then_some(())
        });
        assert_eq!(browser.about_uploads("add", &[&file]).status, 404, "it is not whole");
    }
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    assert_eq!(browser.check_upload(&file)["received"], 5000);
    assert_eq!(browser.send_piece(&file, 5000, &bytes[5000..])["file"]["received"], bytes.len());
    let text = offer("b.jpg", b"no picture", false);
    browser.send_piece(&text, 0, b"no picture");
    let added = browser.about_uploads("add", &[&file, &text]).json();
    assert_eq!(
        [&added["added"], &added["failed"][0]["index"], &added["failed"][0]["name"]],
        [&json!(1), &json!(1), &json!("b.jpg")]
    );
    assert!(!added.to_string().contains("uploads/"), "{added}");
    assert_eq!(alice.json(&["get-images"])["images"][0]["hash"], blake3::hash(&bytes).to_hex().as_str());
    assert_eq!(std::fs::read_dir(world.path("alice").join("uploads")).unwrap().count(), 1, "only the list");
    // What was taken back is sent anew.
    assert_eq!(browser.check_upload(&file)["known"], "a.bmp");
    browser.act(&json!({"command": "undo", "fields": {"commands": added["commands"]}}));
    assert_eq!(browser.check_upload(&file)["received"], 0);
}

#[test]
fn only_the_same_file_is_known_also_without_its_place() {
    let world = World::new();
    let alice = alone(&world);
    let photo = world::bitmap(800, 800);
    std::fs::write(world.path("a.bmp"), &photo).unwrap();
    write_film(&world.path("long.mov"), 32 << 20);
    alice.ok(&["add-image", "a.bmp", "long.mov"]);
    set_for_all(&world, "strip_gps = true");
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let known = |name: &str, bytes: &[u8], sampled| {
        browser.check_upload(&offer(name, bytes, sampled))["known"].take()
    };
    assert_eq!(known("other-name.bmp", &photo, false), "a.bmp");
    let mut retouched = photo.clone();
    retouched[1_234_567] ^= 1;
    assert_eq!(known("a.bmp", &retouched, false), Value::Null);
    let film = || std::fs::read(world.path("long.mov")).unwrap();
    assert_eq!(known("long.mov", &film(), true), "long.mov");
    let file = std::fs::OpenOptions::new().write(true).open(world.path("long.mov")).unwrap();
    file.write_all_at(b"x", (32 << 20) / 65 * 30).unwrap();
    assert_eq!(known("long.mov", &film(), true), Value::Null);

    write_film(&world.path("placed.mov"), 100_000);
    let placed = std::fs::read(world.path("placed.mov")).unwrap();
    let file = offer("placed.mov", &placed, false);
    browser.send_piece(&file, 0, &placed);
    assert_eq!(browser.about_uploads("add", &[&file]).json()["added"], 1);
    alice.ok(&["save", "placed.mov", "saved.mov"]);
    let has_place = |bytes: &[u8]| bytes.windows(8).any(|window| window == b"+46.9480");
    assert!(has_place(&placed) && !has_place(&std::fs::read(world.path("saved.mov")).unwrap()));
    assert_eq!(browser.check_upload(&file)["known"], "placed.mov");
}

#[test]
fn wrong_and_excessive_uploads_are_refused() {
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let bytes = world::bmp(1);
    let file = offer("a.bmp", &bytes, false);
    let with = |key: &str, value: Value| {
        let mut other = file.clone();
        other[key] = value;
        other
    };
    let refusal = |key, value| browser.check_upload(&with(key, value))["refused"]["code"].take();
    for name in ["../a.bmp", "..", ""] {
        assert_eq!(refusal("name", name.into()), "usage", "{name}");
    }
    assert_eq!(refusal("sampled", true.into()), "usage");
    assert_eq!(refusal("size", 0.into()), "not_an_image");
    assert_eq!(refusal("size", (FILE_BYTES_MAX + 1).into()), "too_large");
    let has_room = platform::disk::space(&world.path("alice")).unwrap().free_bytes > 2 * FILE_BYTES_MAX;
    assert_eq!(
        refusal("size", FILE_BYTES_MAX.into()),
        if has_room { Value::Null } else { "disk_full".into() }
    );
    let statuses = [GROUP_FILES_MAX, GROUP_FILES_MAX + 1]
        .map(|count| browser.about_uploads("check", &vec![&file; count]).status);
    assert_eq!(statuses, [200, 400]);

    let long = with("size", (2 * PIECE_BYTES_MAX).into());
    assert_eq!(browser.send_piece(&long, 0, &vec![0; PIECE_BYTES_MAX + 1])["error"]["code"], "too_large");
    assert_eq!(browser.send_piece(&long, 0, &vec![0; PIECE_BYTES_MAX])["file"]["received"], PIECE_BYTES_MAX);
    browser.about_uploads("drop", &[&long]);
    assert_eq!(browser.check_upload(&long)["received"], 0);

    // Other bytes than were offered are not added, and not kept.
    browser.send_piece(&file, 0, &world::bmp(2));
    assert_eq!(browser.about_uploads("add", &[&file]).status, 404);
    assert_eq!((browser.check_upload(&file)["received"].take(), alice.names().len()), (0.into(), 0));
}

#[test]
fn the_folder_of_an_upload_is_the_senders_and_not_one_of_this_disk() {
    const PATH_BYTES_MAX: usize = 4096;
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    std::fs::write(world.path("x.bmp.json"), r#"{"trashed": true}"#).unwrap();
    let check = |folder: &str| {
        let mut file = offer("x.bmp", &world::bmp(77), false);
        file["folder"] = folder.into();
        browser.about_uploads("check", &[&file]).json()
    };
    assert_eq!(check("/Takeout/Google Photos/Trash")["files"][0]["refused"]["code"], "denied");
    assert_eq!(check(world.path("").to_str().unwrap())["files"][0]["received"], 0);
    let longest = "f".repeat(PATH_BYTES_MAX - "/x.bmp".len());
    assert_eq!(check(&longest)["files"][0]["received"], 0);
    assert_eq!(check(&(longest + "f"))["error"]["code"], "usage");
}
