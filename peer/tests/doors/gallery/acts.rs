//! The gallery's page acts for its user: who may change something through it, what, with whose rights, and within which limits.

use std::io::{Cursor, Read as _};

use super::uploads::{offer, piece_path};
use super::{Answer, Browser, Gallery, heard, sealed};
use crate::world::{self, Home, World};
use serde_json::{Value, json};

/// As in `crates/ui/gallery-server/src/limits.rs`.
const CHANGE_BYTES_MAX: usize = 4 * 1024 * 1024;

pub(super) const JSON: &str = "Content-Type: application/json";
pub(super) const BYTES: &str = "Content-Type: application/octet-stream";

impl Browser<'_> {
    /// What the page is told about its user, the word among it.
    fn me(&self) -> Value {
        self.get("api/me").json()
    }

    fn send(&self, path: &str, heads: &[&str], body: &[u8]) -> Answer {
        let (place, host) = (&self.place, &self.gallery.host);
        let first = [format!("POST {place}{path} HTTP/1.1"), format!("Host: {host}")];
        let length = format!("Content-Length: {}", body.len());
        let lines = [&[&*first[0], &first[1], &length], heads].concat();
        let answer = self.gallery.raw_with(&lines, body);
        sealed(&answer);
        answer
    }

    /// As the page itself sends it.
    pub(super) fn post(&self, path: &str, kind: &str, body: &[u8]) -> Answer {
        let word = format!("Calotype-Word: {}", self.get("api/home").json()["word"].as_str().unwrap());
        let origin = format!("Origin: http://{}", self.gallery.host);
        self.send(path, &[&self.cookie, &word, &origin, "Sec-Fetch-Site: same-origin", kind], body)
    }

    /// The last line of what the page is answered.
    pub(super) fn act(&self, wish: &Value) -> Value {
        let answer = self.post("api/command", JSON, wish.to_string().as_bytes());
        serde_json::from_str(answer.text().lines().last().unwrap()).unwrap()
    }

    /// Sends each file in one piece, and returns how the page names them.
    fn upload(&self, files: &[(&str, &[u8])]) -> Vec<Value> {
        let send = |(name, bytes): &(&str, &[u8])| {
            let file = offer(name, bytes, false);
            let answer = self.post(&piece_path(&file, 0), BYTES, bytes);
            assert_eq!(answer.status, 200, "{}", answer.text());
            file
        };
        files.iter().map(send).collect()
    }

    /// Sends files and has them added.
    fn add(&self, files: &[(&str, &[u8])]) -> Value {
        self.post("api/uploads/add", JSON, json!({"files": self.upload(files)}).to_string().as_bytes()).json()
    }
}

/// The images of that name, as the page names them.
pub(super) fn these(home: &Home<'_>, names: &[&str]) -> Vec<Value> {
    let all = home.json(&["get-images", "--album", "trip"]);
    let all = all["images"].as_array().unwrap();
    let one = |name: &&str| {
        let image = all.iter().find(|image| image["name"] == **name).unwrap();
        json!({"name": name, "hash": image["hash"]})
    };
    names.iter().map(one).collect()
}

pub(super) fn alone(world: &World) -> Home<'_> {
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);
    alice
}

/// Whatever another page, a form, or a program that has found the port can send changes nothing: each thing that is missing or
/// wrong is enough.
#[test]
fn only_the_page_itself_changes_anything() {
    let world = World::new();
    let alice = alone(&world);
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let (word, origin) = (
        format!("Calotype-Word: {}", browser.me()["word"].as_str().unwrap()),
        format!("Origin: http://{}", gallery.host),
    );
    let wish =
        json!({"command": "rate", "images": these(&alice, &["a.bmp"]), "fields": {"stars": 5}}).to_string();
    let sent = |heads: &[&str]| browser.send("api/command", heads, wish.as_bytes()).status;
    let mine = || alice.json(&["get-images"])["images"][0]["rating"]["mine"].clone();
    let cookie = &*browser.cookie;

    for heads in [
        // Not this browser.
        vec![&*word, &*origin, JSON],
        vec!["Cookie: calotype=00000000000000000000000000000000", &word, &origin, JSON],
        // No word, or a guessed one.
        vec![cookie, &origin, JSON],
        vec![cookie, "Calotype-Word: 00000000000000000000000000000000", &origin, JSON],
        vec![cookie, &word, &word, &origin, JSON],
        // Another page, or one that does not say which it is.
        vec![cookie, &word, JSON],
        vec![cookie, &word, "Origin: null", JSON],
        vec![cookie, &word, "Origin: http://evil.example", JSON],
        vec![cookie, &word, &origin, "Sec-Fetch-Site: cross-site", JSON],
        vec![cookie, &word, &origin, "Sec-Fetch-Site: same-site", JSON],
        // What a form sends.
        vec![cookie, &word, &origin],
        vec![cookie, &word, &origin, "Content-Type: text/plain"],
        vec![cookie, &word, &origin, "Content-Type: application/x-www-form-urlencoded"],
        vec![cookie, &word, &origin, "Content-Type: multipart/form-data; boundary=x"],
    ] {
        assert_eq!(sent(&heads), 403, "{heads:?}");
    }
    for path in ["api/uploads/send?name=b.bmp", "api/download"] {
        let answer = browser.send(path, &[cookie, &origin, BYTES], &world::bmp(2));
        assert_eq!(answer.status, 403, "{path}");
    }
    assert_eq!(mine(), Value::Null);
    assert_eq!(sent(&[cookie, &word, &origin, JSON]), 200);
    assert_eq!(mine(), 5);

    // The word is told to the page alone, and looking changes nothing.
    let request = format!("GET {}api/me", browser.place);
    assert_eq!(gallery.ask(&request, &[]).status, 403);
    assert_eq!(gallery.ask(&request, &[cookie, "Origin: http://evil.example"]).status, 403);
    assert_eq!(browser.get("api/command").status, 405);
}

/// The page may ask for what it has buttons for, in its own words; for no file of this machine and no other command.
#[test]
fn what_the_page_may_ask_for_is_a_closed_list() {
    let world = World::new();
    let alice = alone(&world);
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let path = world.path("a.bmp");
    for wish in [
        json!({"command": "shutdown"}),
        json!("shutdown"),
        json!({"shutdown": null}),
        json!({"command": "add", "fields": {"paths": [path]}}),
        json!({"command": "export", "fields": {"dir": "/tmp"}}),
        json!({"command": "add-image", "fields": {"paths": [path]}}),
        json!({"command": "remove", "images": these(&alice, &["a.bmp"]), "fields": {"album": "other"}}),
        json!({"command": "remove", "images": ["a.bmp"]}),
        json!({"command": "remove", "images": these(&alice, &["a.bmp"]), "uploads": [7]}),
        json!({"command": "rate", "images": these(&alice, &["a.bmp"]), "fields": {"stars": -1}}),
        json!({"command": "rate", "images": these(&alice, &["a.bmp"]), "fields": {"stars": 6}}),
        json!({"command": "filter", "images": these(&alice, &["a.bmp"]), "fields": {"recipe": "no-such"}}),
        json!({}),
    ] {
        let answer = browser.post("api/command", JSON, wish.to_string().as_bytes());
        assert_eq!((answer.status, &answer.json()["error"]["code"]), (400, &"usage".into()), "{wish}");
    }
    // An upload that is none, and a name that leads elsewhere.
    let never_sent = json!({"files": [offer("b.bmp", &world::bmp(2), false)]}).to_string();
    assert_eq!(browser.post("api/uploads/add", JSON, never_sent.as_bytes()).status, 404);
    for name in ["..", "/etc/passwd", "a/b.bmp", ""] {
        let piece = piece_path(&offer(name, &world::bmp(2), false), 0);
        let answer = browser.post(&piece, BYTES, &world::bmp(2));
        assert_eq!(answer.status, 400, "{name}");
    }
    assert_eq!(alice.names(), ["a.bmp"]);
}

/// Alice sends photos, gives stars, makes versions, removes and brings back; each is one command, told with the id that takes back
/// just this one, whatever she did elsewhere meanwhile.
#[test]
fn what_the_page_does_is_what_the_commands_do() {
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let mut news = browser.news().unwrap();

    let (one, two) = (world::bmp(1), world::bmp(2));
    let added = browser.add(&[("1.bmp", &one), ("<b> 写.bmp", &two), ("no.jpg", b"no image")]);
    assert_eq!((&added["added"], &added["failed"][0]["name"]), (&2.into(), &"no.jpg".into()), "{added}");
    assert_eq!(heard(&mut news, "image-added")["author"], "alice");
    assert_eq!(alice.names(), ["1.bmp", "<b> 写.bmp"]);
    let twice = browser.add(&[("again.bmp", &one)]);
    assert_eq!((&twice["already"], &twice["commands"]), (&json!(["again.bmp"]), &json!([])), "{twice}");

    let both = these(&alice, &["1.bmp", "<b> 写.bmp"]);
    let rated = browser.act(&json!({"command": "rate", "images": both, "fields": {"stars": 4}}));
    assert_eq!((&rated["done"], rated["commands"].as_array().unwrap().len()), (&2.into(), 1), "{rated}");
    // A rating that nobody gave is taken back without a word in the album, so there is nothing to undo.
    let made = browser.act(&json!({"command": "filter", "images": both, "fields": {"recipe": "sepia"}}));
    assert_eq!((&made["done"], &made["failed"]), (&2.into(), &json!([])), "{made}");
    let again = browser.act(&json!({"command": "filter", "images": both, "fields": {"recipe": "sepia"}}));
    assert_eq!((&again["done"], again["already"].as_array().unwrap().len()), (&0.into(), 2), "{again}");
    let version = alice.names().into_iter().find(|name| name.contains("sepia")).unwrap();
    let unrated = browser
        .act(&json!({"command": "rate", "images": these(&alice, &[&version]), "fields": {"stars": null}}));
    assert_eq!(unrated["commands"], json!([]), "{unrated}");

    // The removal is taken back by its id, though the last command is another.
    let removed = browser.act(&json!({"command": "remove", "images": both}));
    assert_eq!(removed["done"], 2, "{removed}");
    assert_eq!(browser.get("api/trash").json()["total"], 2);
    let hash = both[0]["hash"].as_str().unwrap();
    assert_eq!(browser.get(&format!("small/{hash}")).status, 200, "the trash shows pictures");
    alice.ok(&["rate-image", &version, "1"]);
    let undone = browser.act(&json!({"command": "undo", "fields": {"commands": removed["commands"]}}));
    assert_eq!((&undone["done"], browser.get("api/trash").json()["total"].as_u64()), (&2.into(), Some(0)));
    let listed = alice.json(&["get-images", "--name", "1.bmp"]);
    assert_eq!(listed["images"][0]["rating"]["mine"], 4, "{listed}");
    // And the undo by its own.
    browser.act(&json!({"command": "undo", "fields": {"commands": undone["commands"]}}));
    let gone = browser.act(&json!({"command": "remove", "images": both}));
    assert_eq!(gone["error"]["code"], "not_found", "{gone}");
    let restored = browser.act(&json!({"command": "restore", "images": [both[1]]}));
    assert_eq!(restored["done"], 1, "{restored}");

    // One that is gone does not keep the others from being done.
    let some = browser.act(&json!({"command": "rate", "images": both, "fields": {"stars": 2}}));
    assert_eq!((&some["done"], &some["failed"][0]["name"]), (&1.into(), &"1.bmp".into()), "{some}");
    // All of an import at once.
    let added = browser.add(&[("3.bmp", &world::bmp(3)), ("4.bmp", &world::bmp(4))]);
    assert!(alice.names().contains(&"4.bmp".to_owned()));
    assert_eq!(
        browser.act(&json!({"command": "undo", "fields": {"commands": added["commands"]}}))["done"],
        2
    );
    assert!(!alice.names().iter().any(|name| name == "3.bmp" || name == "4.bmp"));
}

/// Two entries with the same bytes are told apart by their name, and an image whose name reads like another's hash is not taken for
/// it.
#[test]
fn images_are_meant_by_their_bytes() {
    let world = World::new();
    let alice = alone(&world);
    world.image("1.bmp", 1);
    world.image("2.bmp", 2);
    let hash = blake3::hash(&world::bmp(1)).to_hex().to_string();
    alice.ok(&["add-image", "1.bmp"]);
    alice.ok(&["add-image", "1.bmp", "--as", "twin.bmp"]);
    alice.ok(&["add-image", "2.bmp", "--as", &hash]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let removed = browser.act(&json!({"command": "remove", "images": these(&alice, &["twin.bmp"])}));
    assert_eq!(removed["done"], 1, "{removed}");
    assert_eq!(alice.names(), ["1.bmp", &hash]);
    browser.act(&json!({"command": "remove", "images": [{"name": "1.bmp", "hash": hash}]}));
    assert_eq!(alice.names(), [&*hash]);
}

/// Bob may see, rate and chat. His page knows it, and whatever it sends, his node judges as it judges his commands.
#[test]
fn the_page_has_the_rights_of_its_user() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["set-role", "bob", "viewer"]);
    world.sync(&["alice", "bob"]);
    let gallery = Gallery::start(&bob, &["--album", "trip"]);
    let browser = gallery.enter();
    let me = browser.me();
    assert_eq!((&me["user"], &me["role"]), (&"bob".into(), &"viewer".into()), "{me}");
    let images = these(&bob, &["a.bmp"]);
    for wish in [
        json!({"command": "remove", "images": images}),
        json!({"command": "filter", "images": images, "fields": {"recipe": "sepia"}}),
    ] {
        let answer = browser.post("api/command", JSON, wish.to_string().as_bytes());
        assert_eq!((answer.status, &answer.json()["error"]["code"]), (403, &"denied".into()), "{wish}");
    }
    let added = browser.add(&[("b.bmp", &world::bmp(2))]);
    assert_eq!(added["error"]["code"], "denied", "{added}");
    assert_eq!(browser.act(&json!({"command": "rate", "images": images, "fields": {"stars": 3}}))["done"], 1);
    assert_eq!(bob.names(), ["a.bmp"]);
}

/// The originals come byte for byte: one as it is, several as an archive with names that every disk takes; what is not here is named
/// before. A name that would have a system run the file comes inside an archive.
#[test]
fn originals_are_downloaded_as_export_writes_them() {
    let world = World::new();
    let alice = alone(&world);
    (1..=3).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    alice.ok(&["add-image", "1.bmp"]);
    alice.ok(&["add-image", "2.bmp", "--as", "a?b.bmp"]);
    alice.ok(&["add-image", "3.bmp", "--as", "run.desktop"]);
    alice.ok(&["add-image", "nowhere.jpg", &"0".repeat(64), "7"]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let fetch = |names: &[&str]| {
        let wish = json!({"images": these(&alice, names)});
        let ready = browser.post("api/download", JSON, wish.to_string().as_bytes()).json();
        let answer = browser.get(ready["path"].as_str().unwrap_or_else(|| panic!("{ready}")));
        assert_eq!((answer.status, answer.head("content-type")), (200, "application/octet-stream"));
        let name = answer.head("content-disposition").strip_prefix("attachment; filename*=UTF-8''");
        (ready, name.unwrap().to_owned(), answer.body)
    };
    let zipped = |bytes: Vec<u8>| {
        let mut zip = zip::ZipArchive::new(Cursor::new(bytes)).unwrap();
        let count = zip.len();
        let read = |at| {
            let mut file = zip.by_index(at).unwrap();
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes).unwrap();
            (file.name().unwrap().into_owned(), bytes)
        };
        (0..count).map(read).collect::<Vec<_>>()
    };
    let (_, name, bytes) = fetch(&["1.bmp"]);
    assert_eq!((&*name, bytes), ("1.bmp", world::bmp(1)));
    let (ready, name, bytes) = fetch(&["1.bmp", "a?b.bmp", "nowhere.jpg"]);
    assert_eq!(
        (&*name, &ready["missing"], &ready["files"]),
        ("trip.zip", &json!(["nowhere.jpg"]), &2.into())
    );
    assert_eq!(zipped(bytes), [("1.bmp".into(), world::bmp(1)), ("a_b.bmp".into(), world::bmp(2))]);
    let (_, name, bytes) = fetch(&["run.desktop"]);
    assert_eq!((&*name, zipped(bytes)), ("trip.zip", vec![("run.desktop".into(), world::bmp(3))]));
    let wish = json!({"images": these(&alice, &["nowhere.jpg"])}).to_string();
    assert_eq!(browser.post("api/download", JSON, wish.as_bytes()).status, 404);
}

#[test]
fn with_previews_only_an_original_is_fetched_to_be_seen_or_downloaded() {
    let world = World::new();
    let mut peers = world.trip(&["bob", "alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    bob.ok(&["storage", "keep", "previews"]);
    for number in 0..3 {
        let name = format!("{number}.bmp");
        std::fs::write(world.path(&name), crate::world::bitmap(400, 400 + number)).unwrap();
        alice.ok(&["add-image", &name]);
    }
    world.sync(&["alice", "bob"]);
    crate::world::wait_for("the receipts", || {
        (bob.json(&["holders", "--copies", "0"])["total"] == 0).then_some(())
    });
    let gallery = Gallery::start(&bob, &[]);
    let browser = gallery.enter();
    let is_here = |name: &str| bob.json(&["holders", name])["images"][0]["local"] == true;
    let hash = these(&bob, &["0.bmp"])[0]["hash"].as_str().unwrap().to_owned();
    assert_eq!((browser.get(&format!("small/{hash}")).status, is_here("0.bmp")), (200, false));
    assert_eq!((browser.get(&format!("large/{hash}")).status, is_here("0.bmp")), (200, true));

    let prepare = |name: &str| {
        let wish = json!({"images": these(&bob, &[name])});
        browser.post("api/download", JSON, wish.to_string().as_bytes()).json()
    };
    let file = browser.get(prepare("1.bmp")["path"].as_str().unwrap()).body;
    assert!(file == std::fs::read(world.path("1.bmp")).unwrap());
    peers.pop().unwrap().end();
    crate::world::wait_for("the holder to be named", || {
        prepare("2.bmp")["error"]["hint"].as_str()?.contains("a copy is at alice").then_some(())
    });
}

#[test]
fn a_downloaded_zip_is_read_back() {
    if !crate::readers::are_installed(&["unzip"]) {
        return;
    }
    for mut random in crate::readers::cases(2) {
        let world = World::new();
        let (alice, files) = crate::images::read_back::album_of_photos(&world, &mut random);
        let gallery = Gallery::start(&alice, &[]);
        let browser = gallery.enter();
        let names: Vec<&str> = files.iter().map(|(name, _)| name.as_str()).collect();
        let wish = json!({"images": these(&alice, &names)});
        let ready = browser.post("api/download", JSON, wish.to_string().as_bytes()).json();
        std::fs::write(world.path("trip.zip"), browser.get(ready["path"].as_str().unwrap()).body).unwrap();
        crate::readers::assert_unzips_to(&world.path("trip.zip"), &files);
    }
}

/// A preview is what the recipe makes; nothing is added by looking.
#[test]
fn a_filter_is_seen_before_it_is_made() {
    let world = World::new();
    let alice = alone(&world);
    world.image("1.bmp", 1);
    alice.ok(&["add-image", "1.bmp"]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let hash = these(&alice, &["1.bmp"])[0]["hash"].as_str().unwrap().to_owned();
    let looked = |recipe: &str| browser.get(&format!("filtered/{hash}?recipe={recipe}"));
    for recipe in ["invert", "resize:2x1%2Binvert", "transfer:1.bmp", "background:1.bmp"] {
        let answer = looked(recipe);
        assert_eq!((answer.status, answer.head("content-type")), (200, "image/jpeg"), "{recipe}");
        codec::decode(&answer.body, &codec::Limits::default()).unwrap();
    }
    assert_ne!(looked("invert").body, browser.get(&format!("small/{hash}")).body);
    for wrong in ["", "no-such", "transfer:none.bmp"] {
        assert!(matches!(looked(wrong).status, 400 | 404), "{wrong}");
    }
    assert_eq!(alice.names(), ["1.bmp"]);
    let filters = browser.get("api/filters").json();
    assert_eq!(filters, alice.json(&["filters"]));
}

/// A command has a limit on its bytes. `uploads.rs` tests those of files.
#[test]
fn there_is_an_end_to_what_may_be_sent() {
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();

    let wish = |bytes: usize| {
        let mut wish = json!({"command": "undo", "fields": {"commands": [""]}}).to_string();
        wish.push_str(&" ".repeat(bytes - wish.len()));
        browser.post("api/command", JSON, wish.as_bytes()).status
    };
    assert_eq!((wish(CHANGE_BYTES_MAX), wish(CHANGE_BYTES_MAX + 1)), (404, 422));
}

/// The page restores by the rule of the typed command, and names who first added what another restored.
#[test]
fn the_page_restores_only_what_its_user_may() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = world.trip(&users);
    let [alice, bob] = users.map(|name| world.home(name));
    for (home, name, seed) in [(&alice, "a.bmp", 1), (&bob, "b.bmp", 2)] {
        world.image(name, seed);
        home.ok(&["add-image", name]);
    }
    world.sync(&users);
    let images = these(&alice, &["a.bmp", "b.bmp"]);
    alice.ok(&["remove-image", "a.bmp", "b.bmp"]);
    alice.ok(&["restore", "b.bmp"]);
    world.sync(&users);
    let gallery = Gallery::start(&bob, &[]);
    let browser = gallery.enter();
    let refused = browser.act(&json!({"command": "restore", "images": [images[0]]}));
    assert_eq!(refused["error"]["code"], "denied", "{refused}");
    let shown = browser.get("api/images").json();
    assert_eq!(shown["total"], 1);
    let image = &shown["images"][0];
    assert_eq!((&image["author"], &image["restored_by"]), (&"bob".into(), &"alice".into()));

    // Nor does it come back with a dropped folder; a file by itself is added.
    let wish = json!({"files": browser.upload(&[("a.bmp", &world::bmp(1))]), "from_folder": true});
    let folder = browser.post("api/uploads/add", JSON, wish.to_string().as_bytes()).json();
    assert_eq!((&folder["added"], &folder["failed"][0]["name"]), (&0.into(), &"a.bmp".into()), "{folder}");
    assert_eq!(browser.add(&[("a.bmp", &world::bmp(1))])["added"], 1);
}

#[test]
fn a_purged_picture_is_not_served_from_the_cache() {
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    browser.add(&[("1.bmp", &world::bmp(1))]);
    let path = format!("small/{}", these(&alice, &["1.bmp"])[0]["hash"].as_str().unwrap());
    assert_eq!([browser.get(&path).status, browser.get(&path).status], [200, 200]);
    alice.ok(&["purge", "1.bmp", "--yes"]);
    assert_eq!(browser.get(&path).status, 404);
}

#[test]
fn a_tile_stands_for_its_twins() {
    let world = World::new();
    let alice = alone(&world);
    world.image("x.bmp", 77);
    let before = alice.names();
    for _ in 0..2 {
        alice.ok(&["add-image", "x.bmp", "--as", "x.bmp"]);
    }
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    assert_eq!(browser.get("api/images?stacks=true&name=x*").json()["total"], 1);
    let removed = browser.act(&json!({"command": "remove", "images": these(&alice, &["x.bmp"])}));
    assert_eq!(
        (&removed["done"], &removed["did"], alice.names()),
        (&json!(1), &json!("removed x.bmp"), before)
    );
}
