//! The exact keys that each kind of browser gets. A key that a reply gains must not reach a browser unless somebody means it to.

use serde_json::{Value, json};

use super::access::browser;
use super::acts::{alone, these};
use super::curl::{Curl, text};
use super::tv::Tv;
use crate::readers::are_installed;
use crate::world::{Home, World, bitmap};

/// Each line is `KINDS REQUEST [BODY] => KEYS`, with the keys that release 0.1.3 gives. A request is a route or a command of
/// `api/command`. After a `*` stands the command's image, and after a `#` the part of the answer whose keys are meant.
const TABLE: &str = include_str!("given_keys.txt");

/// An album of which there is much to tell: a favourite, an edit, a backup, and a photo that only the backup has.
fn fill_album(world: &World, alice: &Home<'_>) {
    for (name, width, height) in [("kept.bmp", 40, 40), ("edited.bmp", 41, 40), ("lost.bmp", 400, 400)] {
        std::fs::write(world.path(name), bitmap(width, height)).unwrap();
        alice.ok(&["add-image", name]);
    }
    alice.ok(&["rate-image", "kept.bmp", "5"]);
    alice.ok(&["comment", "kept.bmp", "between us"]);
    alice.ok(&["filter", "edited.bmp", "invert", "--show"]);
    alice.ok(&["filter", "edited.bmp", "blur:1", "--show"]);
    alice.ok(&["backup", "stick"]);

    let hash = blake3::hash(&bitmap(400, 400)).to_hex();
    std::fs::remove_file(world.path(&format!("alice/blobs/{}/{hash}", &hash[..2]))).unwrap();
}

/// The last line of the answer to a request of the table.
fn ask(alice: &Home<'_>, (curl, page): &(Curl, String), is_route: bool, name: &str, body: &str) -> Value {
    let answer = if is_route {
        let route = name.replace("{kept}", text(&these(alice, &["kept.bmp"])[0], "hash"));
        if body.is_empty() { curl.get(&format!("{page}{route}")) } else { curl.post(page, &route, body) }
    } else {
        let (command, image) = name.split_once('*').unwrap_or((name, ""));
        let images = (!image.is_empty()).then(|| these(alice, &[&format!("{image}.bmp")]));
        let fields: Option<Value> = (!body.is_empty()).then(|| serde_json::from_str(body).unwrap());
        curl.post(
            page,
            "api/command",
            &json!({"command": command, "fields": fields, "images": images}).to_string(),
        )
    };
    serde_json::from_str(answer.text().lines().last().unwrap()).unwrap()
}

#[test]
fn each_kind_of_browser_gets_exactly_its_keys() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    alice.ok(&["create-album", "other"]);
    alice.ok(&["enter-album", "trip"]);
    fill_album(&world, &alice);
    let _up = alice.up(&[]);
    alice.ok(&["add-vault", "vault", "--album", "trip"]);

    let guest_link = alice.json(&["guest-link", "--comment", "--originals"]);
    let tv = Tv::admit(&world, &alice);
    let mut browsers = vec![
        ("guest", (Curl::new(&world, "guest", "a guest"), text(&guest_link, "url").to_owned())),
        ("tv", (tv.curl, format!("{}/album/{}/", tv.url, tv.secret))),
    ];
    browsers.extend(["visitor", "phone", "desktop"].map(|kind| (kind, browser(&world, &alice, kind))));
    alice.ok(&["offline"]);

    // The replies do have keys that no browser gets. The table itself shows those that only visitors lack.
    for (command, keys) in
        [("status", "cautions further_copies offline rehearsals"), ("get-images", "recoverable")]
    {
        let printed = alice.json(&[command]);
        assert!(keys.split(' ').all(|key| printed.get(key).is_some()), "{printed}");
    }

    let mut faults = Vec::new();
    for line in TABLE.lines() {
        let (request, expected) = line.split_once(" => ").unwrap();
        let (kinds, request) = request.split_once(' ').unwrap();
        let (name, body) = request.split_once(' ').unwrap_or((request, ""));
        let (name, part) = name.split_once('#').unwrap_or((name, ""));

        for kind in kinds.split(',') {
            let (_, browser) = browsers.iter().find(|(known, _)| *known == kind).unwrap();
            let answer = ask(&alice, browser, name.contains('/') || kind == "tv", name, body);

            let object = answer.pointer(part).and_then(Value::as_object);
            let mut keys: Vec<&str> =
                object.iter().flat_map(|object| object.keys()).map(String::as_str).collect();
            keys.retain(|key| *key != "schema");
            keys.sort_unstable();
            if keys.join(" ") != expected {
                faults
                    .push(format!("{kind} {request}:\n  expected {expected}\n  got      {}", keys.join(" ")));
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
