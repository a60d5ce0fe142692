//! What the page reads: the albums, and an album's timeline by months and tiles.

use serde_json::{Value, json};

use super::acts::{JSON, alone, these};
use super::{Browser, Gallery};
use crate::world::{World, wait_for};
use testkit::stacks::add_stacks;

/// As in `crates/ui/gallery-server/src/limits.rs`.
const PAGE_TILES_MAX: usize = 500;

impl Browser<'_> {
    /// The names of the tiles that this query gives.
    pub(super) fn tiles(&self, query: &str) -> Vec<String> {
        let page = self.get(&format!("api/tiles?{query}")).json();
        let tiles = page["tiles"].as_array().unwrap_or_else(|| panic!("{page}"));
        tiles.iter().map(|tile| tile["name"].as_str().unwrap().to_owned()).collect()
    }
}

fn hash_of(image: &Value) -> &str {
    image["hash"].as_str().unwrap()
}

#[test]
fn the_timeline_has_a_tile_for_each_stack_and_follows_each_change() {
    let world = World::new();
    let home = alone(&world);
    add_stacks(&world, &home);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let months = browser.get("api/months").json();
    let month = |month: &str| json!({"month": month, "count": 1});
    assert_eq!(months["months"], json!([month("2021-07"), month("2019-07"), month("none")]));
    assert_eq!(browser.tiles(""), ["IMG_1.JPG", "DSC_1.JPG", "single.bmp"]);
    assert_eq!(browser.tiles("offset=1&limit=1"), ["DSC_1.JPG"]);

    let [film, raw, version, single] =
        &these(&home, &["IMG_1.MOV", "DSC_1.NEF", "dusk.jpg", "single.bmp"])[..]
    else {
        panic!()
    };
    let tiles = browser.get("api/tiles").json()["tiles"].take();
    assert_eq!(json!([tiles[0]["live"], tiles[0]["beneath"]]), json!([film["hash"], 1]));
    assert_eq!(json!([tiles[1]["live"], tiles[1]["beneath"], tiles[1]["versions"]]), json!([null, 2, 1]));
    let position =
        |image: &Value, query: &str| browser.get(&format!("api/position/{}?{query}", hash_of(image)));
    assert_eq!([film, raw, version, single].map(|it| position(it, "").json()["offset"].take()), [0, 1, 1, 2]);

    home.ok(&["set-date", "single.bmp", "--to", "2022-07-14"]);
    for words in
        [&["turn", "single.bmp", "90"][..], &["rate-image", "single.bmp", "4"], &["tag", "Sea", "single.bmp"]]
    {
        home.ok(words);
    }
    home.ok(&["comment", "single.bmp", "nice"]);
    let first = browser.get("api/tiles?limit=1").json()["tiles"][0].take();
    let shown =
        ["name", "width", "height", "turn", "stars", "comments", "kind", "copies"].map(|key| &first[key]);
    assert_eq!(json!(shown), json!(["single.bmp", 2, 4, 90, 4.0, 1, "photo", 1]));

    // Views.
    assert_eq!(browser.tiles("tag=sea"), ["single.bmp"]);
    home.ok(&["tag", "evening", "dusk.jpg"]);
    assert_eq!(browser.tiles("tag=evening"), ["DSC_1.JPG"], "by the tag of its version");
    assert_eq!(browser.tiles("name=dsc"), ["DSC_1.JPG"]);
    assert_eq!(browser.tiles("name=Dusk"), ["DSC_1.JPG"], "by the name of its version");
    assert_eq!(browser.tiles("name=*.jpg"), ["IMG_1.JPG", "DSC_1.JPG"]);
    assert_eq!(browser.tiles("name=%5B"), [""; 0]);
    assert_eq!(browser.tiles("day=07-14&today=2022-07-14"), ["IMG_1.JPG", "DSC_1.JPG"]);
    assert_eq!(browser.tiles("day=02-29"), [""; 0]);
    assert_eq!(browser.get("api/months?today=2021-07-14").json()["on_this_day"], 1);
    assert_eq!(browser.get("api/months?tag=sea").json()["months"], json!([month("2022-07")]));
    assert_eq!(
        (position(raw, "name=dsc").json()["offset"].take(), position(raw, "tag=sea").status),
        (json!(0), 404)
    );

    // Without its photo, a film has a tile.
    assert_eq!(browser.tiles("films=true"), [""; 0]);
    home.ok(&["remove-image", "IMG_1.JPG", "--no-stacks"]);
    let tile = browser.get("api/tiles?name=mov").json()["tiles"][0].take();
    assert_eq!(json!([tile["kind"], tile["duration_ms"]]), json!(["film", 500]));
    assert_eq!(browser.tiles("films=true"), ["IMG_1.MOV"]);

    for (query, status) in [
        (format!("limit={PAGE_TILES_MAX}&offset={}", u64::MAX), 200),
        (format!("limit={}", PAGE_TILES_MAX + 1), 400),
        ("offset=-1".to_owned(), 400),
        ("day=13-01".to_owned(), 400),
        ("day=07-14&today=soon".to_owned(), 400),
        (format!("name={}", "x".repeat(1000)), 400),
    ] {
        assert_eq!(browser.get(&format!("api/tiles?{query}")).status, status, "{query}");
    }
    assert_eq!(browser.get("api/position/nothing").status, 404);
}

#[test]
fn what_others_added_since_a_mark_is_new_and_the_albums_tell_who_is_here() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    (1..=3).for_each(|number| world.image(&format!("{number}.bmp"), number));
    bob.ok(&["add-image", "1.bmp"]);
    world.sync(&["alice", "bob"]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let mark = browser.get("api/months").json()["mark"].as_str().unwrap().to_owned();
    bob.ok(&["add-image", "2.bmp"]);
    world.sync(&["alice", "bob"]);
    alice.ok(&["add-image", "3.bmp"]);
    assert_eq!(browser.tiles(""), ["3.bmp", "2.bmp", "1.bmp"], "without dates, the last added is first");
    assert_eq!(browser.tiles(&format!("new_since={mark}")), ["2.bmp"]);
    let tiles = browser.get(&format!("api/tiles?seen={mark}")).json()["tiles"].take();
    assert_eq!(json!([0, 1, 2].map(|index| &tiles[index]["is_new"])), json!([null, true, null]));
    let new_count = |mark: &str| browser.get(&format!("api/months?seen={mark}")).json()["new_count"].take();
    assert_eq!([&mark, "0", "what"].map(new_count), [1, 2, 0]);

    alice.ok(&["set-date", "1.bmp", "--to", "1999-12-31"]);
    let home = browser.get("api/home").json();
    let album = &home["albums"][0];
    assert_eq!(json!([home["user"], home["start_album"]]), json!(["alice", album["id"]]));
    assert_eq!(json!([album["count"], album["first"], album["role"]]), json!([3, "1999-12-31", "owner"]));
    assert_eq!(album["cover"]["hash"], these(&alice, &["1.bmp"])[0]["hash"]);
    let bob_shown = |online: bool| {
        let machines = json!([{"label": "bob", "online": online, "here": false}]);
        let wanted = json!({"name": "bob", "role": "contributor", "online": online, "machines": machines});
        (browser.get("api/home").json()["albums"][0]["members"][1] == wanted).then_some(())
    };
    wait_for("bob's machine", || bob_shown(true));
    assert_eq!(peers.remove(1).end(), 0);
    wait_for("bob to be away", || bob_shown(false));
}

#[test]
fn all_photos_are_one_timeline_in_which_a_caption_reaches_each_album() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    (1..=4).for_each(|number| world.image(&format!("{number}.bmp"), number));
    let trip = alice.json(&["get-metadata"])["album_id"].take();
    let best = alice.json(&["create-album", "best"])["album_id"].take();
    for (name, album, hour) in [("1.bmp", "trip", 12), ("2.bmp", "best", 11), ("3.bmp", "trip", 10)] {
        alice.ok(&["add-image", name, "--album", album]);
        alice.ok(&["set-date", name, "--album", album, "--to", &format!("2020-07-14 {hour}:00")]);
    }
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let get = |route: &str| browser.get(&format!("albums/all/api/{route}")).json();
    let tiles = |query: &str| {
        let page = get(&format!("tiles?{query}"));
        Value::from_iter(
            page["tiles"].as_array().unwrap().iter().map(|it| json!([it["name"], it["album_ids"]])),
        )
    };
    let mark = get("months")["mark"].as_str().unwrap().to_owned();
    alice.ok(&["copy-image", "3.bmp", "--album", "trip", "--to", "best"]);
    alice.ok(&["set-date", "3.bmp", "--to", "2021-01-01"]);
    alice.ok(&["rate-image", "3.bmp", "5"]);
    alice.ok(&["rate-image", "2.bmp", "4"]);
    assert_eq!(tiles(""), json!([["3.bmp", [trip, best]], ["1.bmp", [trip]], ["2.bmp", [best]]]));
    assert_eq!(get("months?today=2024-07-14")["on_this_day"], 2);
    assert_eq!(tiles("day=07-14&today=2024-07-14"), json!([["1.bmp", [trip]], ["2.bmp", [best]]]));
    let third = these(&alice, &["3.bmp"]);
    assert_eq!(get(&format!("position/{}", hash_of(&third[0])))["offset"], 0);
    let caption = json!({"command": "caption", "fields": {"words": ["sea"]}, "images": third}).to_string();
    let captioned = browser.post("albums/all/api/command", JSON, caption.as_bytes()).json();
    assert_eq!(captioned["albums"].as_array().unwrap().len(), 2, "{captioned}");

    alice.ok(&["enter-album", "trip"]);
    bob.ok(&["add-image", "4.bmp"]);
    bob.ok(&["rate-image", "4.bmp", "5"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(tiles("favourites=true"), json!([["3.bmp", [trip, best]]]));
    assert_eq!(tiles(&format!("new_since={mark}")), json!([["4.bmp", [trip]]]));
    assert_eq!(get(&format!("months?seen={mark}"))["new_count"], 1);
}
