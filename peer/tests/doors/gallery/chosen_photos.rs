//! Links to chosen photos show no other photo of their album, and are stored so that an earlier release does not either.

use serde_json::json;

use super::Gallery;
use super::acts::{alone, these};
use super::curl::{Curl, text};
use crate::readers::are_installed;
use crate::world::{World, wait_for};

#[test]
fn guests_and_visitors_get_only_the_chosen_photos() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    (1..=3).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    alice.ok(&["add-image", "1.bmp", "2.bmp"]);
    let chosen = these(&alice, &["1.bmp"]);
    let browser = gallery.enter();

    let guest_link = browser.run("guest-link", json!({"seconds": 600, "originals": true}), &chosen);
    let space = json!({"place": world.path("space"), "url": "http://127.0.0.1:0"});
    browser.run("publish", space, &chosen);
    alice.ok(&["add-image", "3.bmp"]);

    let guest = Curl::new(&world, "guest", "a guest");
    let get = |route: &str| guest.get(&format!("{}{route}", text(&guest_link, "url")));
    assert_eq!(get("api/months").json()["total"], 1);
    assert_eq!(get("api/tiles?name=2").json()["total"], 0);
    for route in ["api/image", "api/position", "small", "large", "original"] {
        assert_eq!(get(&format!("{route}/{}", text(&chosen[0], "hash"))).status, 200, "{route}");
        for other in these(&alice, &["2.bmp", "3.bmp"]) {
            assert_eq!(get(&format!("{route}/{}", text(&other, "hash"))).status, 404, "{route}");
        }
    }

    alice.ok(&["rename-image", "1.bmp", "one.bmp"]);
    assert_eq!(get("api/tiles").json()["tiles"][0]["name"], "one.bmp");
    let link = wait_for("the published photo", || {
        let link = alice.json(&["published", "--update"])["links"][0].take();
        (link["state"] == "current").then_some(link)
    });
    assert!(link["images"] == 1 && link["left_out"] == json!([]) && link["is_selection"] == true, "{link}");

    let nothing_chosen = browser.command_in("", "publish", json!({}), Some(&[]));
    assert_eq!(nothing_chosen["error"]["code"], "usage", "an empty choice is not the whole album");
}

#[test]
fn a_link_to_chosen_photos_takes_later_ones_only_after_saying_so() {
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    (1..=3).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    alice.ok(&["add-image", "1.bmp"]);
    alice.ok(&["tag", "best", "1.bmp"]);
    let chosen = these(&alice, &["1.bmp"]);
    let browser = gallery.enter();

    browser.run("guest-link", json!({"seconds": 600}), &chosen);
    let activity = browser.run("log", json!({"limit": 1}), &[]);
    assert_eq!(activity["entries"][0]["may_undo"], false, "a link has a button that ends it: {activity}");

    let space = json!({"place": world.path("space"), "url": "http://127.0.0.1:0"});
    let published = browser.run("publish", space, &chosen);
    assert!(alice.ok(&["list"]).contains("public"));
    assert!(alice.json(&["add-image", "2.bmp"])["seen_by"].is_null(), "neither link gets the new photo");

    // A new password makes the link anew.
    let locked = alice.json(&["published", "--change", text(&published, "id"), "--password-file", "pw"]);
    let id = text(&locked["link"], "id");
    assert_eq!(alice.ok(&["published", "--view", id]).trim(), "1.bmp");
    assert!(alice.ok(&["published"]).contains("only 1 chosen photo"));

    // A link for chosen photos gets no new ones, so there is no question.
    alice.ok(&["connect", "phone", "--album", "trip", "--label", "pixel"]);
    let change = ["published", "--change", id, "--all-photos", "--tag", "best"];
    let trial = alice.run(&[&change[..], &["--dry-run"]].concat(), "");
    assert!(
        trial.out.contains("what fits its selection in future") && !trial.err.contains("pixel"),
        "{trial:?}"
    );

    let unasked = alice.run(&change, "");
    assert!(unasked.code == 2 && unasked.err.contains("from the phone pixel"), "{unasked:?}");
    assert!(alice.ok(&["published"]).contains("only 1 chosen photo"));

    alice.ok(&[&change[..], &["--yes"]].concat());
    assert!(alice.run(&["add-image", "3.bmp"], "").err.contains("may be seen by whoever has alice's link"));
}

#[test]
fn choosing_a_crop_never_shares_the_whole_photo() {
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    world.image("whole.bmp", 1);
    alice.ok(&["add-image", "whole.bmp"]);
    alice.ok(&["filter", "whole.bmp", "crop:0,0,1,1", "--as", "crop.png"]);
    let crop = these(&alice, &["crop.png"]);
    let browser = gallery.enter();

    let space = json!({"place": world.path("space"), "url": "http://127.0.0.1:0"});
    for (command, fields) in [("guest-link", json!({"seconds": 600})), ("publish", space.clone())] {
        let refusal = browser.command_in("", command, fields, Some(&crop));
        assert!(text(&refusal["error"], "message").contains("crop.png is another version"), "{refusal}");
    }

    alice.ok(&["set-top", "crop.png"]);
    let published = browser.run("publish", space, &crop);
    let view = alice.json(&["published", "--view", text(&published, "id")]);
    assert_eq!(view["photos"][0]["picture"], crop[0]["hash"]);
}
