//! What is said of a published link is true: when its place is away, its address does not work, or its selection no longer fits.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};

use serde_json::Value;

use testkit::vaults::{assert_fails, begin, files_in};
use testkit::{Home, World, wait_for};

/// Nothing can listen on port 0.
const NOWHERE: &str = "http://127.0.0.1:0";

fn publish(home: &Home<'_>, url: &str, flags: &[&str]) -> String {
    let link = home.json(&[&["publish", "space", "--url", url], flags].concat());
    link["id"].as_str().unwrap().to_owned()
}

fn link(home: &Home<'_>) -> Value {
    home.json(&["published"])["links"][0].clone()
}

fn job(home: &Home<'_>) -> Value {
    let jobs = home.json(&["status"])["jobs"].take();
    jobs.as_array().unwrap().iter().find(|job| job["kind"] == "link").unwrap().clone()
}

fn piece_count(world: &World) -> usize {
    files_in(&world.path("space")).iter().filter(|path| path.file_name().unwrap().len() == 31).count()
}

/// Serves a folder until the tests end, and returns its address. With `drops_index` it sends `FOLDER/index.html` on to `FOLDER`, as
/// the program `serve` does.
fn serve(folder: PathBuf, drops_index: bool) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let _ = answer(&stream, &folder, drops_index);
        }
    });
    address
}

fn answer(mut stream: &TcpStream, folder: &Path, drops_index: bool) -> std::io::Result<()> {
    let lines = BufReader::new(stream).lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let path = head.first().and_then(|line| line.split([' ', '?']).nth(1)).unwrap_or("/");

    let mut file = folder.join(&path[1..]);
    if file.is_dir() {
        file.push("index.html");
    }

    let (status, body) = match (path.strip_suffix("/index.html"), std::fs::read(&file)) {
        (Some(shorter), _) if drops_index => (format!("301 Moved\r\nLocation: {shorter}"), Vec::new()),
        (_, Ok(body)) if path.ends_with(".js") => {
            ("200 OK\r\nContent-Type: text/javascript".to_owned(), body)
        }
        (_, Ok(body)) => ("200 OK\r\nContent-Type: text/html".to_owned(), body),
        (_, Err(_)) => ("404 Not Found".to_owned(), Vec::new()),
    };
    write!(stream, "HTTP/1.1 {status}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n", body.len())?;
    stream.write_all(&body)
}

#[test]
fn an_empty_mount_point_is_away_and_gets_nothing_unless_it_is_asked_for() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp", "photo2.bmp"]);
    let id = publish(&alice, NOWHERE, &[]);
    let unmount = || {
        std::fs::rename(world.path("space"), world.path("disk")).unwrap();
        std::fs::create_dir(world.path("space")).unwrap();
    };
    let mount = || {
        // This fails if anything was written into the mount point.
        std::fs::remove_dir(world.path("space")).unwrap();
        std::fs::rename(world.path("disk"), world.path("space")).unwrap();
    };

    unmount();
    assert_fails(&alice, &["published", "--update"], "folder is not there");
    assert_fails(&alice, &["publish"], "connect its disk");
    assert_fails(&alice, &["web-space", "--test"], "connect its disk");
    alice.ok(&["sync"]);
    assert_eq!(link(&alice)["state"], "failed", "also while there is nothing to send");
    alice.ok(&["remove-image", "photo1.bmp"]);
    assert_eq!(job(&alice)["state"], "working");
    mount();
    alice.ok(&["sync"]);
    assert_eq!(link(&alice)["state"], "current");
    assert_eq!(piece_count(&world), 3, "two pictures and a part");

    std::fs::remove_dir_all(world.path("space")).unwrap();
    std::fs::create_dir(world.path("space")).unwrap();
    assert_fails(&alice, &["published", "--resend", "00000000"], "no link of this computer");
    alice.ok(&["published", "--resend", &id]);
    assert_eq!(piece_count(&world), 3);

    unmount();
    assert_fails(&alice, &["published", "--end", &id], "folder is not there");
    assert_eq!(link(&alice)["state"], "ending");
    mount();
    alice.ok(&["sync"]);
    assert!(link(&alice).is_null());
    assert_eq!(piece_count(&world), 0);
}

#[test]
fn a_link_that_does_not_open_is_listed_so_until_it_does() {
    let world = World::new();
    let alice = begin(&world);
    publish(&alice, &serve(world.path("uploaded"), false), &[]);

    let broken = link(&alice);
    assert_eq!([&broken["state"], &broken["problem"]["code"]], ["broken", "not_found"]);
    assert!(alice.ok(&["published"]).contains("does not open"));
    let failing = job(&alice);
    assert_eq!(failing["state"], "working");
    assert!(failing["error"]["message"].as_str().unwrap().contains("404"), "{failing}");

    let _up = alice.up(&[]);
    for path in files_in(&world.path("space")) {
        let copy = world.path("uploaded").join(path.strip_prefix(world.path("space")).unwrap());
        std::fs::create_dir_all(copy.parent().unwrap()).unwrap();
        std::fs::copy(path, copy).unwrap();
    }
    wait_for("a healthy link", || (job(&alice)["state"] == "fine").then_some(()));
    let working = link(&alice);
    assert!(working["state"] == "current" && working["problem"].is_null(), "{working}");
}

#[test]
fn the_web_space_is_remembered_tested_changed_and_forgotten() {
    let world = World::new();
    let alice = begin(&world);
    let address = serve(world.path("space"), false);
    let remembered = || alice.json(&["web-space"])["url"].clone();
    assert_fails(&alice, &["publish"], "no web space is set up");

    // An earlier release left only the link. Its web space outlives it.
    let first = publish(&alice, &address, &[]);
    assert_eq!(remembered(), format!("{address}/"));
    std::fs::remove_file(world.path("alice/gallery/web-space.json")).unwrap();
    alice.ok(&["published", "--end", &first]);
    let second = alice.json(&["publish"]);
    assert!(second["url"].as_str().unwrap().starts_with(&address) && second["problem"].is_null(), "{second}");
    assert_eq!(alice.json(&["web-space"])["files"], second["files"]);

    // Neither a link that does not open nor a test replaces it.
    alice.ok(&["publish", "other", "--url", NOWHERE]);
    assert_eq!(
        alice.json(&["web-space", "other", "--url", &address, "--test"])["problem"]["code"],
        "not_found"
    );
    assert_eq!(remembered(), format!("{address}/"));
    let files_before = files_in(&world.path("space")).len();
    assert!(alice.ok(&["web-space", "--test"]).contains("it works"));
    assert_eq!(files_in(&world.path("space")).len(), files_before);

    std::fs::create_dir_all(world.path("site/.git")).unwrap();
    assert_eq!(alice.json(&["web-space", "site", "--url", NOWHERE])["cautions"][0]["kind"], "keeps-history");
    assert_eq!(remembered(), format!("{NOWHERE}/"));

    alice.ok(&["web-space", "--forget"]);
    assert_fails(&alice, &["publish"], "no web space is set up");
    assert_eq!(alice.json(&["published"])["links"].as_array().unwrap().len(), 2);
}

#[test]
fn a_host_that_drops_the_slash_gets_a_link_to_the_folder() {
    let world = World::new();
    let alice = begin(&world);
    publish(&alice, &serve(world.path("space"), true), &[]);

    let link = link(&alice);
    assert!(link["problem"].is_null() && link["url"].as_str().unwrap().contains("/#"), "{link}");
}

#[test]
fn a_link_follows_its_person_and_says_when_they_are_forgotten() {
    let world = World::new();
    let alice = begin(&world);
    (1..=3).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    alice.ok(&["add-image", "1.bmp", "2.bmp", "3.bmp"]);
    alice.ok(&["name-person", "Anna", "1.bmp"]);
    let id = publish(&alice, NOWHERE, &["--person", "Anna"]);

    // An earlier release kept only the name.
    let path = world.path(&format!("alice/gallery/published-{id}.link"));
    let mut stored: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    stored.as_object_mut().unwrap().remove("people").unwrap();
    std::fs::write(&path, stored.to_string()).unwrap();

    alice.ok(&["rename-person", "Anna", "Anna Berg"]);
    alice.ok(&["name-person", "Anna", "2.bmp", "3.bmp"]);
    assert_eq!(link(&alice)["images"], 1);

    alice.ok(&["forget-person", "Anna Berg", "--yes"]);
    let empty = link(&alice);
    assert!(empty["state"] == "failed" && empty["images"] == 0, "{empty}");
    assert!(empty["error"]["message"].as_str().unwrap().contains("no longer has the person"), "{empty}");
    assert_eq!(job(&alice)["state"], "attention");

    alice.ok(&["undo"]);
    let again = link(&alice);
    assert!(again["state"] == "current" && again["images"] == 1, "{again}");

    // The name is free once its person is in no photo.
    alice.ok(&["unname-person", "Anna Berg", "1.bmp"]);
    alice.ok(&["rename-person", "Anna", "Anna Berg"]);
    assert_eq!(link(&alice)["images"], 0);
}

#[test]
fn a_photo_whose_edit_was_removed_is_named_as_withheld_until_it_is_chosen() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp"]);
    alice.ok(&["filter", "photo1.bmp", "crop:0,0,2,2", "--as", "cropped.png"]);
    alice.ok(&["set-top", "cropped.png"]);
    publish(&alice, NOWHERE, &[]);

    alice.ok(&["remove-image", "cropped.png", "--yes"]);
    let withheld = link(&alice);
    assert!(withheld["images"] == 0 && withheld["left_out"][0]["name"] == "photo1.bmp", "{withheld}");
    assert_eq!(alice.json(&["export", "--web", "page"])["web"]["withheld"], withheld["left_out"]);

    alice.ok(&["set-top", "photo1.bmp", "--yes"]);
    assert_eq!(link(&alice)["images"], 1);
}

#[test]
fn taking_a_crop_back_says_who_sees_the_whole_photo() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp"]);
    alice.ok(&["filter", "photo1.bmp", "crop:0,0,2,2", "--as", "cropped.png"]);
    let warns = |words: &[&str]| {
        let run = alice.run(&[words, &["--yes"]].concat(), "");
        assert_eq!(run.code, 0, "{}", run.err);
        run.err.contains("replaces the edit is seen by whoever has alice's link")
    };

    alice.ok(&["set-top", "cropped.png"]);
    assert!(!warns(&["set-top", "photo1.bmp"]), "only members see the album");

    publish(&alice, NOWHERE, &[]);
    assert!(!warns(&["set-top", "cropped.png"]), "a crop shows less");
    assert!(warns(&["set-top", "photo1.bmp"]));
    assert!(!warns(&["undo"]), "the crop is back");
    assert!(warns(&["undo"]));
}

#[test]
fn a_folder_with_the_home_in_it_is_no_web_space() {
    let world = World::new();
    let alice = begin(&world);

    for command in ["publish", "web-space"] {
        for folder in ["alice", ".", "alice/.."] {
            assert_fails(&alice, &[command, folder, "--url", NOWHERE], "has your keys and photos in it");
        }
    }
    assert_fails(&alice, &["publish"], "no web space is set up");
}

#[test]
fn a_web_space_that_has_lost_its_links_is_used_once_it_is_named_again() {
    let world = World::new();
    let alice = begin(&world);
    publish(&alice, NOWHERE, &[]);
    std::fs::remove_dir_all(world.path("space")).unwrap();
    assert_fails(&alice, &["publish"], "naming it again");

    alice.ok(&["web-space", "space", "--url", NOWHERE]);
    alice.ok(&["publish"]);
}

#[test]
fn a_link_that_is_given_up_names_the_folder_that_is_left() {
    let world = World::new();
    let alice = begin(&world);
    let id = publish(&alice, NOWHERE, &[]);
    std::fs::rename(world.path("space"), world.path("disk")).unwrap();
    let folder = std::fs::read_dir(world.path("disk")).unwrap().next().unwrap().unwrap().file_name();

    let told = alice.ok(&["published", "--end", &id, "--forget"]);
    assert!(told.contains(&format!("delete the folder {} in ", folder.display())), "{told}");

    assert_fails(&alice, &["publish"], "is not there");
    assert!(!world.path("space").exists());
}
