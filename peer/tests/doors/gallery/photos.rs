//! Changes that name photos, and no album: from the page's Photos and Trash, and from the shell with `--all-albums`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;

use rand::rngs::StdRng;
use rand::seq::{IteratorRandom as _, SliceRandom as _};
use rand::{Rng as _, SeedableRng as _};
use serde_json::{Value, json};

use super::acts::{JSON, alone};
use super::{Browser, Gallery, heard};
use crate::world::{Home, World, bitmap};

const PHOTO_COUNT: usize = 300;
/// In the order of their names, in which the node changes them.
const ALBUMS: [&str; 3] = ["camera", "club", "family"];
const TOWNS: [&str; 3] = ["Oslo", "Paris", "Rome"];
const ALL: &str = "albums/all/";

/// A value, after the step in which it was corrected.
type Corrected<T> = (usize, T);

/// What one album knows of a photo.
#[derive(Clone, Copy, Default)]
struct Entry {
    turn: Corrected<u64>,
    /// The minute in which it was taken, after noon.
    minute: Corrected<u64>,
    town: Corrected<Option<&'static str>>,
    stars: Option<u64>,
    /// The step in which it went to the trash.
    removed: Option<usize>,
}

/// For each photo, its entry in each album.
#[derive(Clone)]
struct Model(Vec<[Option<Entry>; 3]>);

/// An album by its position, or Photos.
type List = Option<usize>;

impl Model {
    /// The albums of a list that have the photo.
    fn holders(&self, list: List, photo: usize) -> Vec<usize> {
        let has_it = |album: &usize| self.0[photo][*album].is_some_and(|entry| entry.removed.is_none());
        (0..ALBUMS.len()).filter(|album| list.is_none_or(|only| only == *album)).filter(has_it).collect()
    }

    fn entry(&mut self, photo: usize, album: usize) -> &mut Entry {
        self.0[photo][album].as_mut().unwrap()
    }

    /// What a list shows of a photo: the last corrections, and the most stars.
    fn shown(&self, list: List, photo: usize) -> Option<Entry> {
        let entries = self.holders(list, photo).into_iter().filter_map(|album| self.0[photo][album]);
        entries.reduce(|one, other| Entry {
            turn: one.turn.max(other.turn),
            minute: one.minute.max(other.minute),
            town: one.town.max(other.town),
            stars: one.stars.max(other.stars),
            removed: None,
        })
    }

    /// The albums that the photo has left last.
    fn left_last(&self, photo: usize) -> Vec<usize> {
        let removed = self.0[photo].map(|entry| entry?.removed);
        let last = removed.into_iter().max().flatten();
        (0..ALBUMS.len()).filter(|album| last.is_some() && removed[*album] == last).collect()
    }
}

/// The library, as the test knows it and as the page names its parts.
struct Library {
    model: Model,
    album_ids: Vec<String>,
    hashes: Vec<String>,
}

fn name_of(photo: usize) -> String {
    format!("{photo:03}.bmp")
}

fn number_of(photo: &Value) -> usize {
    photo["name"].as_str().unwrap()[..3].parse().unwrap()
}

fn items(list: &Value) -> &[Value] {
    list.as_array().unwrap_or_else(|| panic!("no list: {list}"))
}

impl Library {
    /// `camera` has all photos, `club` the first hundred, and `family` those from 50 to 199.
    fn fill(world: &World, alice: &Home<'_>) -> Self {
        let create =
            |name: &&str| alice.json(&["create-album", name])["album_id"].as_str().unwrap().to_owned();
        let album_ids = ALBUMS.iter().map(create).collect();

        std::fs::create_dir(world.path("photos")).unwrap();
        let mut hashes = Vec::new();
        for photo in 0..PHOTO_COUNT {
            let bytes = bitmap(4 + photo as u32 % 20, 4 + photo as u32 / 20);
            hashes.push(blake3::hash(&bytes).to_hex().to_string());
            std::fs::write(world.path("photos").join(name_of(photo)), bytes).unwrap();
        }
        alice.ok(&["enter-album", "camera"]);
        alice.ok(&["add-image", "photos"]);
        alice.ok(&["set-date", "*.bmp", "--to", "2000-07-14 12:00"]);
        alice.ok(&["copy-image", "0*.bmp", "--to", "club"]);
        alice.ok(&["copy-image", "0[5-9]*.bmp", "1*.bmp", "--to", "family"]);

        let entries =
            |photo| [true, photo < 100, (50..200).contains(&photo)].map(|is_in| is_in.then(Entry::default));
        Library { model: Model((0..PHOTO_COUNT).map(entries).collect()), album_ids, hashes }
    }

    fn place(&self, list: List) -> String {
        list.map_or(ALL.to_owned(), |album| format!("albums/{}/", self.album_ids[album]))
    }

    fn images(&self, photos: &[usize]) -> Vec<Value> {
        photos.iter().map(|photo| json!({"name": name_of(*photo), "hash": self.hashes[*photo]})).collect()
    }

    fn positions(&self, ids: &Value) -> Vec<usize> {
        let position = |id: &Value| self.album_ids.iter().position(|known| id == known).unwrap();
        BTreeSet::from_iter(items(ids).iter().map(position)).into_iter().collect()
    }

    /// Compares Photos, each album, their maps and the Trash with the model.
    fn check(&self, browser: &Browser<'_>, when: &str) {
        for list in [None, Some(0), Some(1), Some(2)] {
            let page = browser.get(&format!("{}api/tiles?limit=500", self.place(list))).json();
            let tiles: BTreeMap<usize, &Value> =
                items(&page["tiles"]).iter().map(|tile| (number_of(tile), tile)).collect();

            let mut towns = BTreeMap::new();
            for photo in 0..PHOTO_COUNT {
                let shown = self.model.shown(list, photo);
                let expected = shown.map(|it| {
                    json!([
                        it.turn.1,
                        format!("2000-07-14T12:{:02}:00", it.minute.1),
                        it.stars.map(|stars| stars as f64)
                    ])
                });
                let found = tiles.get(&photo).map(|tile| json!([tile["turn"], tile["taken"], tile["stars"]]));
                assert_eq!(found, expected, "{when}: photo {photo} in {list:?}: {:?}", tiles.get(&photo));

                if let Some(tile) = tiles.get(&photo).filter(|_| list.is_none()) {
                    assert_eq!(self.positions(&tile["album_ids"]), self.model.holders(None, photo), "{when}");
                }
                if let Some(town) = shown.and_then(|entry| entry.town.1) {
                    *towns.entry(town).or_insert(0) += 1;
                }
            }

            let map = browser.command_in(&self.place(list), "map-places", json!({}), None);
            let places = items(&map["places"]).iter();
            let found: BTreeMap<_, _> =
                places.map(|it| (it["town"].as_str().unwrap(), it["count"].as_u64().unwrap())).collect();
            assert_eq!(found, towns, "{when}: the map of {list:?}");
        }

        let trash = browser.run("whole-trash", json!({"limit": PHOTO_COUNT}), &[]);
        let rows = items(&trash["photos"]);
        let found: BTreeMap<_, _> =
            rows.iter().map(|row| (number_of(row), self.positions(&row["album_ids"]))).collect();
        let mut expected: BTreeMap<_, _> =
            (0..PHOTO_COUNT).map(|photo| (photo, self.model.left_last(photo))).collect();
        expected.retain(|_, albums| !albums.is_empty());
        assert_eq!(found, expected, "{when}: the trash");
        assert_eq!((rows.len(), &trash["removed"]), (expected.len(), &json!(expected.len())), "{when}");
    }

    /// Makes one change in the node and in the model, and compares the reply. Returns the albums in which it can be undone.
    fn change(&mut self, browser: &Browser<'_>, random: &mut StdRng, step: usize, kind: &str) -> Vec<usize> {
        let is_in_album = kind == "copy-image" || (kind != "restore" && random.gen_bool(0.35));
        let list = is_in_album.then(|| random.gen_range(0..ALBUMS.len()));
        let (number, town) = (random.gen_range(1..=3), *TOWNS.choose(random).unwrap());
        let to = (list.unwrap_or_default() + 1) % ALBUMS.len();

        // The selection is stale: it has photos that have left the list since.
        let count = random.gen_range(20..150);
        let mut chosen = (0..PHOTO_COUNT).choose_multiple(random, count);
        let mut fields = match kind {
            "rate" => json!({"stars": number}),
            "turn" => json!({"quarters": number}),
            "set-date" => json!({"shift": format!("{number}m")}),
            "set-place" => json!({"to": town}),
            "remove" => json!({"stacks": true}),
            "copy-image" => {
                // Places and the notes of a photo in the trash have rules of their own.
                let is_plain = |entries: &[Option<Entry>; 3]| {
                    entries.iter().flatten().all(|entry| entry.town.1.is_none() && entry.removed.is_none())
                };
                chosen.retain(|photo| is_plain(&self.model.0[*photo]));
                json!({"to": self.album_ids[to]})
            }
            _ => {
                let trash = browser.run("whole-trash", json!({"limit": PHOTO_COUNT}), &[]);
                let last_removal =
                    |row: &Value| (self.hashes[number_of(row)].clone(), json!([row["removals"][0]]));
                json!({"stacks": true, "removals": Value::Object(items(&trash["photos"]).iter().map(last_removal).collect())})
            }
        };
        fields["list"] = json!(list.map(|album| &self.album_ids[album]));
        let answer = browser.command_in(ALL, kind, fields, Some(&self.images(&chosen)));

        let (mut changed, mut gone_count) = (Vec::new(), 0);
        for &photo in &chosen {
            let model = &mut self.model;
            let in_sight = model.shown(list, photo);
            let albums = match (kind, in_sight) {
                ("restore", _) => model.left_last(photo),
                (_, None) => Vec::new(),
                _ => model.holders(list, photo),
            };
            gone_count += usize::from(albums.is_empty());

            // Photos would go on showing the stars that a photo has left in another album.
            for album in (0..ALBUMS.len()).filter(|_| kind == "rate" && list.is_none() && in_sight.is_some())
            {
                let left = model.0[photo][album].as_mut().filter(|entry| entry.removed.is_some());
                if left.is_some_and(|entry| entry.stars.take().is_some()) {
                    changed.push((photo, album));
                }
            }

            let seen = in_sight.unwrap_or_default();
            for album in albums {
                // An album is passed over if it has the place, and Photos shows that one.
                let towns =
                    [Some(album), None].map(|list| model.shown(list, photo).and_then(|entry| entry.town.1));
                match kind {
                    "rate" => model.entry(photo, album).stars = Some(number),
                    "turn" => model.entry(photo, album).turn = (step, (seen.turn.1 + 90 * number) % 360),
                    "set-date" => model.entry(photo, album).minute = (step, seen.minute.1 + number),
                    "set-place" if towns == [Some(town); 2] => continue,
                    "set-place" => model.entry(photo, album).town = (step, Some(town)),
                    "remove" => model.entry(photo, album).removed = Some(step),
                    "restore" => model.entry(photo, album).removed = None,
                    _ if model.0[photo][to].is_some() => continue,
                    _ => model.0[photo][to] = Some(seen),
                }
                changed.push((photo, album));
            }
        }

        let when = format!("step {step}, {kind} in {list:?}");
        if gone_count == chosen.len() {
            assert_eq!(answer["error"]["code"], "not_found", "{when}");
            return Vec::new();
        }
        assert_eq!(answer["error"], Value::Null, "{when}");
        let photos: BTreeSet<usize> = changed.iter().map(|(photo, _)| *photo).collect();
        assert_eq!(
            (&answer["done"], items(&answer["failed"]).len()),
            (&json!(photos.len()), gone_count),
            "{when}"
        );
        assert_eq!(items(&answer["commands"]).len(), usize::from(!changed.is_empty()), "{when}");

        let mut albums = Vec::new();
        for (album, name) in ALBUMS.iter().enumerate() {
            let count = changed.iter().filter(|(_, changed_in)| *changed_in == album).count();
            let told = items(&answer["albums"]).iter().find(|told| told["name"] == *name);
            assert_eq!(told.map_or(json!(0), |told| told["photos"].clone()), json!(count), "{when}: {name}");
            albums.extend((count > 0 && kind != "copy-image").then_some(album));
        }
        albums
    }

    /// Presses the first Undo of an album's Activity. Returns the ids for a Redo.
    fn undo_in(&self, browser: &Browser<'_>, album: usize) -> Value {
        let place = self.place(Some(album));
        let entry = browser.command_in(&place, "log", json!({"limit": 1}), None)["entries"][0].take();
        assert_eq!(entry["may_undo"], true, "{entry}");

        let mut undone = browser.command_in(&place, "undo", json!({"commands": [entry["id"]]}), None);
        assert_eq!(undone["error"], Value::Null);
        undone["commands"].take()
    }

    /// Asks for the removal of photos from all their albums, and returns as soon as the first album has lost them.
    fn begin_removal(&self, browser: &Browser<'_>, photos: &[usize]) -> std::net::TcpStream {
        let body = json!({"command": "remove", "images": self.images(photos)}).to_string();
        let word = browser.get("api/home").json()["word"].take();
        let Browser { gallery, place, cookie } = browser;
        let (host, word, length) = (&gallery.host, word.as_str().unwrap(), body.len());

        let (mut news, mut stream) = (browser.news().unwrap(), gallery.connect());
        let heads =
            format!("Host: {host}\r\nOrigin: http://{host}\r\nCalotype-Word: {word}\r\n{cookie}\r\n{JSON}");
        write!(
            stream,
            "POST {place}{ALL}api/command HTTP/1.1\r\n{heads}\r\nContent-Length: {length}\r\n\r\n{body}"
        )
        .unwrap();
        heard(&mut news, "image-removed");
        stream
    }

    /// The albums that have another number of photos than in the model.
    fn albums_with_other_count(&self, browser: &Browser<'_>) -> Vec<usize> {
        let differs = |album: &usize| {
            let count = (0..PHOTO_COUNT).filter_map(|photo| self.model.shown(Some(*album), photo)).count();
            let months = browser.get(&format!("{}api/months", self.place(Some(*album)))).json();
            months["total"].as_u64().unwrap_or_else(|| panic!("no count: {months}")) != count as u64
        };
        (0..ALBUMS.len()).filter(differs).collect()
    }

    /// Leaves the home as a crash would at the first moment when so many albums have lost the photos.
    ///
    /// No kill can be timed so exactly. But the database only appends to its log while that is short, and a crash loses all after the last
    /// commit. So the removal is carried out, and the log is then cut off after one of its commits.
    fn crash_in_removal(&self, world: &World, alice: &Home<'_>, photos: &[usize], album_count: usize) {
        let [database, log, log_index] =
            ["db", "db-wal", "db-shm"].map(|end| world.path(&format!("alice/calotype.{end}")));

        // A command that ends in order empties the log.
        alice.ok(&["enter-album", "camera"]);
        let gallery = Gallery::start(alice, &[]);
        let database_before = std::fs::read(&database).unwrap();
        let answer = gallery.enter().command_in(ALL, "remove", json!({}), Some(&self.images(photos)));
        assert_eq!(items(&answer["albums"]).len(), ALBUMS.len(), "{answer}");
        assert_eq!((&answer["done"], &answer["failed"]), (&json!(photos.len()), &json!([])));
        drop(gallery);

        assert!(std::fs::read(&database).unwrap() == database_before, "the log was copied into the database");
        let whole_log = std::fs::read(&log).unwrap();
        let cut_off = |end: usize| {
            std::fs::write(&database, &database_before).unwrap();
            std::fs::write(&log, &whole_log[..end]).unwrap();
            let _ = std::fs::remove_file(&log_index);

            // A look at a later cut may have left a checkpoint, which no crash would find.
            let _ = std::fs::remove_dir_all(world.path("alice/checkpoints"));
        };

        let ends = ends_of_commits(&whole_log);
        let first_with_enough = ends.partition_point(|end| {
            cut_off(*end);
            let gallery = Gallery::start(alice, &[]);
            self.albums_with_other_count(&gallery.enter()).len() < album_count
        });
        cut_off(ends[first_with_enough]);
    }
}

/// Where the transactions in a log of SQLite end. After the log's header come frames, each with a header and a page. The second number
/// in a frame's header is 0 unless the frame is a commit.
fn ends_of_commits(log: &[u8]) -> Vec<usize> {
    const LOG_HEADER_BYTES: usize = 32;
    const FRAME_HEADER_BYTES: usize = 24;
    let number_at = |start: usize| u32::from_be_bytes(log[start..start + 4].try_into().unwrap()) as usize;
    let frame_bytes = FRAME_HEADER_BYTES + number_at(8);

    let starts = (LOG_HEADER_BYTES..=log.len() - frame_bytes).step_by(frame_bytes);
    starts.filter(|start| number_at(start + 4) != 0).map(|start| start + frame_bytes).collect()
}

#[test]
fn amid_random_changes_undos_and_crashes_all_lists_agree_with_a_model() {
    const KINDS: [&str; 7] = ["copy-image", "rate", "turn", "set-date", "set-place", "remove", "restore"];
    let seed = std::env::var("SEED").map_or(1, |seed| seed.parse().unwrap());
    let random = &mut StdRng::seed_from_u64(seed);

    let world = World::new();
    let alice = alone(&world);
    let mut library = Library::fill(&world, &alice);
    let mut step = 0;

    // The first crash is a kill at whatever moment it comes. The others fall after the first album, and after the second.
    for albums_before_crash in 0..ALBUMS.len() {
        let gallery = Gallery::start(&alice, &[]);
        let browser = gallery.enter();
        let mut kinds = [KINDS, KINDS].concat();
        kinds[1..].shuffle(random);

        for kind in kinds {
            step += 1;
            let before = library.model.clone();
            let albums = library.change(&browser, random, step, kind);
            library.check(&browser, &format!("seed {seed}, step {step}, {kind}"));

            let Some(album) = albums.choose(random).filter(|_| random.gen_bool(0.4)) else { continue };
            let redo = library.undo_in(&browser, *album);
            let after = std::mem::replace(&mut library.model, before);
            library.check(&browser, &format!("seed {seed}, undo of step {step}, {kind}"));

            if random.gen_bool(0.5) {
                assert_eq!(
                    browser.command_in(ALL, "undo", json!({"commands": redo}), None)["error"],
                    Value::Null
                );
                library.model = after;
                library.check(&browser, &format!("seed {seed}, redo of step {step}, {kind}"));
            }
        }

        step += 1;
        let photos: Vec<usize> =
            (0..PHOTO_COUNT).filter(|photo| library.model.holders(None, *photo).len() > 1).collect();
        if albums_before_crash == 0 {
            let _request = library.begin_removal(&browser, &photos);
            drop(browser);
            drop(gallery);
        } else {
            drop(browser);
            drop(gallery);
            library.crash_in_removal(&world, &alice, &photos, albums_before_crash);
        }

        // Each album has lost all of the photos or none. What was written is one change in the Trash, and for Undo.
        let gallery = Gallery::start(&alice, &[]);
        let browser = gallery.enter();
        let before = library.model.clone();
        let changed = library.albums_with_other_count(&browser);
        if albums_before_crash > 0 {
            assert_eq!(
                changed,
                Vec::from_iter(0..albums_before_crash),
                "seed {seed}: not between two albums"
            );
        }
        for photo in photos {
            for album in before.holders(None, photo).into_iter().filter(|album| changed.contains(album)) {
                library.model.entry(photo, album).removed = Some(step);
            }
        }
        library.check(&browser, &format!("seed {seed}, crash in step {step}"));

        library.undo_in(&browser, *changed.choose(random).unwrap());
        library.model = before;
        library.check(&browser, &format!("seed {seed}, undo after the crash in step {step}"));
    }
    alice.ok(&["fsck"]);
}

#[test]
fn photos_has_the_picture_of_the_album_that_covers_most() {
    let world = World::new();
    let alice = alone(&world);
    std::fs::write(world.path("a.bmp"), bitmap(40, 40)).unwrap();
    alice.ok(&["add-image", "a.bmp"]);
    for album in ["club", "family"] {
        alice.ok(&["create-album", album]);
        alice.ok(&["copy-image", "a.bmp", "--album", "trip", "--to", album]);
    }
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();

    for (album, step, own_album) in [
        ("club", "invert", "trip"),
        ("family", "hide:2,2,8,8", "family"),
        ("trip", "crop:0,0,30,30", "family"),
        ("club", "hide:2,2,8,8", "club"),
        ("family", "hide:20,20,8,8", "family"),
    ] {
        alice.ok(&["filter", "a.bmp", step, "--show", "--album", album]);
        let own = alice.json(&["info", "a.bmp", "--album", own_album])["image"].take();
        let (hash, shown) = (own["hash"].as_str().unwrap(), &own["stack"]["shows"]["hash"]);
        assert_eq!(shown.is_string(), step != "invert", "{step}");

        let tile = browser.get(&format!("{ALL}api/tiles")).json()["tiles"][0].take();
        assert_eq!(&tile["shows"]["hash"], shown, "{step}");

        // The page takes pictures and downloads from a tile's first album.
        let in_first =
            browser.get(&format!("albums/{}/api/image/{hash}", tile["album_ids"][0].as_str().unwrap()));
        assert_eq!(in_first.json()["album"], own_album, "{step}");

        let details = browser.get(&format!("{ALL}api/image/{hash}")).json();
        assert_eq!(&details["image"]["stack"]["shows"]["hash"], shown, "{step}");
    }
}

#[test]
fn an_edit_that_fails_leaves_no_turn_behind() {
    let world = World::new();
    let alice = alone(&world);
    std::fs::write(world.path("a.bmp"), bitmap(40, 20)).unwrap();
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["create-album", "club"]);
    alice.ok(&["copy-image", "a.bmp", "--album", "trip", "--to", "club"]);
    alice.ok(&["turn", "a.bmp", "right"]);

    let in_trip = || alice.json(&["info", "a.bmp", "--album", "trip"])["image"].take();
    let images = [json!({"name": "a.bmp", "hash": in_trip()["hash"]})];
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let save =
        |recipe| browser.command_in(ALL, "filter", json!({"recipe": recipe, "show": true}), Some(&images));

    assert_eq!(save("rotate:90+no-such-filter")["error"]["code"], "usage");
    assert_ne!(in_trip()["turn"], 90);

    let commands = save("rotate:90+invert")["commands"].take();
    assert_eq!(in_trip()["turn"], 90);
    browser.command_in(ALL, "undo", json!({"commands": commands}), None);
    assert!(in_trip()["turn"] != 90 && in_trip()["stack"]["shows"].is_null(), "{}", in_trip());
}

#[test]
fn the_shell_changes_a_photo_in_all_its_albums_and_one_undo_takes_that_back() {
    let world = World::new();
    let alice = alone(&world);
    (1..=4).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    alice.ok(&["add-image", "1.bmp", "2.bmp"]);
    alice.ok(&["create-album", "best"]);
    alice.ok(&["add-image", "3.bmp"]);
    alice.ok(&["copy-image", "1.bmp", "--album", "trip", "--to", "best"]);
    let in_both = |key: &str| {
        ["trip", "best"].map(|album| alice.json(&["info", "1.bmp", "--album", album]).pointer(key).cloned())
    };

    for (line, key, value) in [
        ("rate-image 1.bmp 2.bmp 3.bmp 4", "/image/rating/mine", json!(4)),
        ("turn *.bmp right", "/image/turn", json!(90)),
        ("set-date --name *.bmp --to 1974", "/image/taken_roughly", json!("1974")),
        ("set-place *.bmp --to Rome", "/place/town", json!("Rome")),
    ] {
        let before = in_both(key);
        let words: Vec<&str> = line.split(' ').chain(["--all-albums"]).collect();
        assert_eq!(alice.json(&words)["done"], 3, "{line}");
        assert_eq!(in_both(key), [Some(value.clone()), Some(value)], "{line}");

        assert_eq!(alice.json(&["undo", "--album", "trip"])["also"]["album"], "best", "{line}");
        assert_eq!(in_both(key), before, "{line}");
    }

    // Another camera has used the same name for another photo.
    alice.ok(&["add-image", "4.bmp", "--as", "2.bmp"]);
    for (line, code) in
        [("2.bmp", "ambiguous"), ("1.bmp none.bmp", "not_found"), ("1.bmp --no-stacks", "usage")]
    {
        let words: Vec<&str> =
            ["remove-image", "--all-albums", "--json"].into_iter().chain(line.split(' ')).collect();
        let told: Value = serde_json::from_str(&alice.run(&words, "").out).unwrap();
        assert_eq!(told["error"]["code"], code, "{line}");
    }
    alice.ok(&["remove-image", "1.bmp", "--all-albums"]);
    assert_eq!(alice.json(&["get-images", "--all-albums"])["total"], 3);

    // The trash has each photo once, and a photo returns to the albums that it has left last.
    let names_in = |album: &str| {
        let list = alice.json(&["get-images", "--album", album, "--sort", "name"]);
        Vec::from_iter(items(&list["images"]).iter().map(|image| image["name"].as_str().unwrap())).join(" ")
    };
    assert_eq!(alice.json(&["trash", "--all-albums"])["removed"], 1);
    assert!(alice.ok(&["trash", "--all-albums"]).contains("1.bmp  removed by alice  best, trip"));
    assert_eq!(alice.json(&["restore", "1.bmp", "--all-albums"])["done"], 1);
    assert_eq!(["trip", "best"].map(names_in), ["1.bmp 2.bmp", "1.bmp 2.bmp 3.bmp"]);

    alice.ok(&["undo", "--album", "trip"]);
    assert_eq!(["trip", "best"].map(names_in), ["2.bmp", "2.bmp 3.bmp"]);
    alice.ok(&["restore", "*.bmp", "--all-albums"]);
    for album in ["best", "trip"] {
        alice.ok(&["remove-image", "*.bmp", "--album", album]);
    }
    for (line, code) in [("2.bmp", "ambiguous"), ("1.bmp none.bmp", "not_found"), ("--name x*", "not_found")]
    {
        let words: Vec<&str> =
            ["restore", "--all-albums", "--json"].into_iter().chain(line.split(' ')).collect();
        let told: Value = serde_json::from_str(&alice.run(&words, "").out).unwrap();
        assert_eq!(told["error"]["code"], code, "{line}");
    }
    assert_eq!(alice.json(&["restore", "--name", "[13].bmp", "--all-albums"])["done"], 2);
    assert_eq!(["trip", "best"].map(names_in), ["1.bmp", "3.bmp"]);
}
