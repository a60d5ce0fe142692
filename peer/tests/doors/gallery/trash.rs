//! What the page's Trash is told, and what it restores: photos of all albums, deleted albums, and files that are set aside.

use serde_json::{Value, json};

use super::Gallery;
use super::acts::alone;
use super::curl::{Curl, text};
use super::pairing::link_of;
use crate::readers::are_installed;
use crate::world::{self, World};

/// One key of each object in a list.
fn column(list: &Value, key: &str) -> Value {
    list.as_array().unwrap().iter().map(|item| item[key].clone()).collect()
}

#[test]
fn one_trash_has_all_albums_and_tells_moves_and_edits_from_deletions() {
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let trash = |fields: Value| browser.run("whole-trash", fields, &[]);

    (1..=3).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    alice.ok(&["add-image", "1.bmp", "2.bmp", "3.bmp"]);
    let best = alice.json(&["create-album", "best"])["album_id"].clone();
    alice.ok(&["move-image", "1.bmp", "--to", "best", "--album", "trip"]);
    alice.ok(&["copy-image", "2.bmp", "--to", "best", "--album", "trip"]);
    alice.ok(&["remove-image", "2.bmp", "--album", "best"]);
    alice.ok(&["filter", "3.bmp", "invert", "--album", "trip"]);
    alice.ok(&["remove-image", "3.invert*", "--album", "trip"]);

    let all = trash(json!({}));
    assert_eq!(column(&all["albums"], "name"), json!(["best", "trip"]));
    assert_eq!(column(&all["albums"], "removed"), json!([1, 1]));
    assert_eq!(column(&all["albums"], "moved"), json!([0, 1]));
    let edit = all["photos"].as_array().unwrap().iter().find(|photo| photo["is_edit"] == true).unwrap();
    assert_eq!((&edit["edit_of"], &edit["may_restore"]), (&json!("3.bmp"), &json!(true)));

    let of_best = trash(json!({"only": best}))["photos"].clone();
    assert_eq!((column(&of_best, "name"), column(&of_best, "shown_in")), (json!(["2.bmp"]), json!(["trip"])));
    let moved = trash(json!({"moved": true}))["photos"].clone();
    assert_eq!((column(&moved, "name"), column(&moved, "shown_in")), (json!(["1.bmp"]), json!(["best"])));
    assert_eq!(trash(json!({"limit": 1}))["photos"], json!([all["photos"][0]]));
    assert_eq!(trash(json!({"offset": 1}))["photos"], json!([all["photos"][1]]));

    // With its new album deleted, the moved photo is in no album any more.
    alice.ok(&["delete-album", "best", "--yes"]);
    let all = trash(json!({}));
    assert_eq!(column(&all["albums"], "moved"), json!([0, 0]));
    assert_eq!(all["photos"].as_array().unwrap().len(), 2);

    // The deletion is also found after it was undone and done again.
    let place = format!("albums/{}/", best.as_str().unwrap());
    let undo = |ids: Value| browser.command_in(&place, "undo", json!({"commands": ids}), None);
    let deletion = || trash(json!({}))["albums"][0]["deletion"].clone();
    let undone = undo(json!([deletion()]));
    assert_eq!(deletion(), Value::Null, "{undone}");
    undo(undone["commands"].clone());
    assert_eq!(undo(json!([deletion()]))["error"], Value::Null);
    alice.ok(&["rename-album", "better", "--album", "best"]);
}

#[test]
fn files_that_are_set_aside_go_only_into_the_album_that_is_named() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let _up = alice.up(&[]);
    let mine = alice.json(&["create-album", "mine"])["album_id"].clone();
    alice.ok(&["enter-album", "trip"]);

    for (folder, seed) in [("mine", 1), ("mia trip", 2)] {
        let folder = world.path("alice/set-aside").join(folder);
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join(format!("{seed}.bmp")), world::bmp(seed)).unwrap();
    }
    std::fs::write(world.path("alice/set-aside/mia trip/.person"), "").unwrap();

    let [desktop, phone] = [("desktop", ""), ("phone", "--phone")].map(|(name, flags)| {
        let curl = Curl::new(&world, name, name);
        let page = curl.pair(text(&link_of(&alice, flags), "url"));
        (curl, page)
    });
    let run = |(curl, page): &(Curl, String), command: &str, fields: Value| -> Value {
        let sent = json!({"command": command, "fields": fields}).to_string();
        serde_json::from_str(curl.post(page, "api/command", &sent).text().lines().last().unwrap()).unwrap()
    };
    let folders = |browser: &(Curl, String)| run(browser, "set-aside", json!({}))["folders"].clone();
    assert_eq!(column(&folders(&desktop), "name"), json!(["mia trip", "mine"]));
    assert_eq!(column(&folders(&phone), "name"), json!(["mine"]));

    for (fields, code) in [
        (json!({"folder": "mine"}), "usage"),
        (json!({"folder": "mine", "to": "trip"}), "usage"),
        (json!({"folder": "mia trip", "to": mine}), "not_found"),
        (json!({"folder": "../set-aside/mine", "to": mine}), "not_found"),
        (json!({"folder": "", "to": mine}), "not_found"),
    ] {
        assert_eq!(run(&phone, "restore-set-aside", fields.clone())["error"]["code"], code, "{fields}");
    }
    assert_eq!(run(&desktop, "delete-set-aside", json!({}))["error"]["code"], "not_found");

    assert_eq!(run(&phone, "restore-set-aside", json!({"folder": "mine", "to": mine}))["done"], 1);
    assert_eq!(run(&desktop, "restore-set-aside", json!({"folder": "mia trip", "to": mine}))["done"], 1);
    let restored = alice.json(&["get-images", "--album", "mine"]);
    assert_eq!(column(&restored["images"], "name"), json!(["1.bmp", "2.bmp"]));
    assert!(alice.names().is_empty(), "the current album got nothing");

    // The folder of the album's own name is emptied. The other one stays until the user deletes it.
    let left = folders(&desktop);
    assert_eq!((column(&left, "name"), column(&left, "in_albums")), (json!(["mia trip"]), json!([1])));
    run(&desktop, "delete-set-aside", json!({"folder": "mia trip"}));
    assert_eq!(folders(&desktop), json!([]));
}
