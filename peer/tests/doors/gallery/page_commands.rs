//! The commands that the page gives by `api/command`: what they do, how they are undone, and what a page may not ask for.

use serde_json::{Value, json};

use super::acts::{JSON, alone, these};
use super::{Browser, Gallery, heard};
use crate::world::{World, wait_for};
use testkit::stacks::add_stacks;

impl Browser<'_> {
    /// The last line of the answer. `place` is empty, or `albums/ID/`.
    pub(super) fn command_in(
        &self,
        place: &str,
        command: &str,
        fields: Value,
        images: Option<&[Value]>,
    ) -> Value {
        let sent = json!({"command": command, "fields": fields, "images": images}).to_string();
        let answer = self.post(&format!("{place}api/command"), JSON, sent.as_bytes());
        serde_json::from_str(answer.text().lines().last().unwrap()).unwrap()
    }

    /// A command that works. If the node asks whether it may reveal something, the answer is yes.
    pub(super) fn run(&self, command: &str, fields: Value, images: &[Value]) -> Value {
        let images = Some(images).filter(|images| !images.is_empty());
        let mut answer = self.command_in("", command, fields.clone(), images);
        while let Some(agreed) = answer.get("agreed") {
            answer =
                self.act(&json!({"command": command, "fields": fields, "images": images, "agreed": agreed}));
        }
        assert_eq!(answer["error"], Value::Null, "{command}");
        answer
    }

    fn undo(&self, answer: &Value) {
        assert_eq!(answer["commands"].as_array().unwrap().len(), 1, "{answer}");
        assert_eq!(
            self.act(&json!({"command": "undo", "fields": {"commands": answer["commands"]}}))["error"],
            Value::Null
        );
    }
}

#[test]
fn words_dates_and_turns_are_for_the_chosen_image_alone_and_can_be_undone() {
    let world = World::new();
    let home = alone(&world);
    world.image("[ab].bmp", 1);
    world.image("a.bmp", 2);
    home.ok(&["add-image", "[ab].bmp", "a.bmp"]);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let (chosen, other) = (these(&home, &["[ab].bmp"]), these(&home, &["a.bmp"]));
    let image = |images: &[Value]| browser.run("info", json!({}), images)["image"].take();
    let (plain, untouched) = (image(&chosen), image(&other));
    for (command, fields, key, value) in [
        ("caption", json!({"words": ["a.bmp", "<b>"]}), "/caption", json!("a.bmp <b>")),
        ("comment", json!({"words": ["*"]}), "/comments/0/text", json!("*")),
        ("tag", json!({"word": "sea"}), "/tags/0", json!("sea")),
        ("set-date", json!({"to": "1974-08-17 18:30"}), "/taken", json!("1974-08-17T18:30:00")),
        ("turn", json!({"quarters": 3}), "/turn", json!(270)),
        ("rename-image", json!({"new_name": "lake"}), "/name", json!("lake.bmp")),
    ] {
        let answer = browser.run(command, fields, &chosen);
        assert_eq!(image(&chosen).pointer(key), Some(&value), "{command}");
        assert_eq!(image(&other), untouched, "{command}");
        browser.undo(&answer);
        assert_eq!(image(&chosen), plain, "{command}");
    }
    browser.run("comment", json!({"words": ["one"]}), &chosen);
    browser.undo(&browser.run("comments", json!({"remove": 1}), &chosen));
    assert_eq!(browser.run("comments", json!({}), &chosen)["comments"][0]["text"], "one");
    assert_eq!(browser.run("caption", json!({"clear": true}), &chosen)["commands"], json!([]));

    let made = browser.act(&json!({"command": "filter", "images": other, "fields": {"recipe": "invert"}}));
    let version = made["images"].as_array().unwrap();
    assert_eq!(browser.run("verify", json!({}), version)["verified"], true);
    let entry = browser.run("log", json!({"limit": 1}), &[])["entries"][0].take();
    assert_eq!(entry["text"], format!("made {} (invert)", version[0]["name"].as_str().unwrap()));
    assert_eq!(entry["pictures"], made["images"]);

    let mut news = browser.news().unwrap();
    browser.run("say", json!({"text": "hello"}), &[]);
    assert_eq!(heard(&mut news, "chat")["text"], "hello");
    assert_eq!(browser.run("chat", json!({}), &[])["lines"][0]["text"], "hello");
    for stars in [json!(4), json!(2), json!(null)] {
        browser.act(&json!({"command": "rate", "images": other, "fields": {"stars": stars}}));
        assert_eq!(heard(&mut news, "rated")["stars"], stars);
    }
}

#[test]
fn a_page_gives_no_other_command_and_sets_no_other_field() {
    let world = World::new();
    let home = alone(&world);
    world.image("a.bmp", 1);
    home.ok(&["add-image", "a.bmp"]);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let (image, digest) = (these(&home, &["a.bmp"]), home.digest());
    let (some, empty, none) = (Some(&image[..]), Some(&image[..0]), None);
    let account = json!({"user": "mia", "password": "secret"});
    for (command, fields, images) in [
        ("add-image", json!({"paths": [world.path("a.bmp")]}), none),
        ("export", json!({}), none),
        ("shutdown", json!({}), none),
        ("page-command", json!({}), none),
        ("tag", json!({"word": "sea", "names": ["*"]}), some),
        ("tag", json!({"word": "sea", "select": {"name": "*"}}), some),
        ("tag", json!({"word": "sea"}), none),
        ("say", json!({"text": "hello", "album": "other"}), none),
        ("say", json!({"text": "hello"}), some),
        ("say", json!({"text": 7}), none),
        ("holders", json!({"select": {"name": "*"}}), none),
        ("join", json!({"code": "7-carpet-monkey-lamp", "host": "127.0.0.1:1"}), none),
        ("begin", json!({"code": "7-carpet-monkey-lamp@127.0.0.1:1", "account": account}), none),
        ("set-date", json!({}), some),
        ("set-place", json!({}), some),
        ("purge", json!({"consent": "all"}), empty),
        ("free-space", json!({}), empty),
        ("invite", json!({"uses": 0}), none),
        ("storage", json!({"set": {"limit": 19_999_999}}), none),
        ("storage", json!({"set": {"copies": 0}}), none),
    ] {
        let answer = browser.command_in("", command, fields.clone(), images);
        assert_eq!(answer["error"]["code"], "usage", "{command} {fields}: {answer}");
    }
    let by_name_alone = [json!({"hash": "00".repeat(32), "name": "a.bmp"})];
    let answer = browser.command_in("", "turn", json!({"quarters": 1}), Some(&by_name_alone));
    assert_eq!(answer["error"]["code"], "not_found");
    assert_eq!(home.digest(), digest);
}

#[test]
fn albums_are_made_filled_and_kept_in_order() {
    let world = World::new();
    let home = alone(&world);
    add_stacks(&world, &home);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let (photo, single) = (these(&home, &["DSC_1.JPG"]), these(&home, &["single.bmp"]));
    let best = browser.run("create-album", json!({"name": "best"}), &[])["album_id"].take();
    let in_best = format!("albums/{}/", best.as_str().unwrap());
    let cards = || {
        let albums = browser.get("api/home").json()["albums"].take();
        json!([0, 1].map(|index| json!([albums[index]["name"], albums[index]["count"]])))
    };
    for (command, left) in [("copy-image", 3), ("move-image", 2)] {
        let answer = browser.run(command, json!({"to": best}), &photo);
        assert_eq!(answer["copied"].as_array().unwrap().len(), 3, "the whole stack");
        assert_eq!(cards(), json!([["best", 1], ["trip", left]]));
        browser.undo(&answer);
        assert_eq!(cards(), json!([["best", 0], ["trip", 3]]));
    }
    browser.command_in(&in_best, "rename-album", json!({"name": "finest"}), None);
    browser.run("set-cover", json!({}), &single);
    browser.run("describe-album", json!({"text": "By train"}), &[]);
    let albums = browser.get("api/home").json()["albums"].take();
    let shown = json!([albums[0]["name"], albums[1]["cover"]["hash"], albums[1]["description"]]);
    assert_eq!(shown, json!(["finest", single[0]["hash"], "By train"]));

    assert_eq!(browser.run("storage", json!({"set": {"limit": 20_000_000}}), &[])["limit"], 20_000_000);
    assert_eq!(browser.run("storage", json!({"set": {"limit": null}}), &[])["limit"], Value::Null);
    browser.run("pin", json!({}), &single);
    assert_eq!(browser.run("holders", json!({}), &single)["images"][0]["pinned"], true);
    assert_eq!(browser.run("holders", json!({"select": {"copies": 1, "limit": 0}}), &[])["total"], 6);
    // A file without a preview stands for its own.
    let report = browser.run("free-space", json!({}), &these(&home, &["DSC_1.NEF"]));
    assert_eq!(json!([report["freed"], report["needed"]]), json!([[], 1]));

    // Deleting for good asks first, and takes only what was chosen.
    browser.act(&json!({"command": "remove", "images": [photo[0], single[0]], "fields": {"stacks": true}}));
    let trash_count = || browser.get("api/trash").json()["total"].take();
    for (images, count, left) in [(&photo[..], 3, 1), (&[], 1, 0)] {
        let question = browser.run("purge", json!({}), images);
        assert_eq!(
            (question["images"].as_array().unwrap().len(), trash_count()),
            (count, json!(count + left))
        );
        browser.run("purge", json!({"consent": {"listed": question["fingerprint"]}}), images);
        assert_eq!(trash_count(), left);
    }
    assert_eq!(browser.run("purges", json!({}), &[])["total"], 2);

    browser.command_in(&in_best, "delete-album", json!({}), None);
    let question = browser.command_in(&in_best, "quit-album", json!({}), None);
    // The other album has purged what the two had in common.
    let last_copies = question["last_copies"].as_array().unwrap().len();
    assert!(question["deleted"] == true && last_copies > 0, "{question}");
    let consent = json!({"quit": {"last_copies": last_copies, "own_originals": 0}});
    browser.command_in(&in_best, "quit-album", json!({"consent": consent}), None);
    assert_eq!(browser.get("api/home").json()["albums"][0]["name"], "trip");
}

#[test]
fn the_page_has_the_chosen_name_of_a_user_without_albums() {
    let world = World::new();
    let alice = world.home("alice");
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    browser.run("register", json!({"user": "alice", "password": "cafe"}), &[]);

    alice.ok(&["set-name", "Oma Li"]);
    assert_eq!(browser.get("api/home").json()["names"], json!({"alice": "Oma Li"}));

    alice.ok(&["set-name", "--clear"]);
    assert_eq!(browser.get("api/home").json()["names"], json!({}));
}

#[test]
fn new_homes_start_an_album_and_join_it_with_a_code() {
    let world = World::new();
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let galleries = [&alice, &bob].map(|home| Gallery::start(home, &[]));
    let [hers, his] = galleries.each_ref().map(Gallery::enter);
    let people = |browser: &Browser<'_>| {
        let home = browser.get("api/home").json();
        json!([home["user"], home["account"]])
    };
    assert_eq!(people(&hers), json!([null, null]));
    let word_count = |session: &Value| session["recovery_words"].as_str().unwrap().split(' ').count();
    assert_eq!(
        word_count(&hers.run("register", json!({"user": "alice", "password": "cafe\u{301}"}), &[])),
        24
    );
    let id = hers.run("create-album", json!({"name": "trip"}), &[])["album_id"].take();
    let in_trip = format!("albums/{}/", id.as_str().unwrap());
    assert_eq!(
        hers.command_in("", "tags", json!({}), None)["error"]["code"],
        "not_found",
        "never the current album"
    );

    let code = hers.command_in(&in_trip, "invite", json!({"role": "viewer"}), None)["code"].take();
    let code = code.as_str().unwrap().replace('-', " ");
    let begin = |user: &str| {
        his.command_in("", "begin", json!({"code": code, "account": {"user": user, "password": "pw"}}), None)
    };
    assert_eq!(begin("alice")["error"]["code"], "exists");
    assert_eq!(word_count(&begin("bob")), 24);
    let joined = his.run("join", json!({"code": code}), &[]);
    assert_eq!(json!([joined["album_id"], joined["role"], joined["by"]]), json!([id, "viewer", "alice"]));
    assert_eq!(his.command_in(&in_trip, "invite", json!({}), None)["error"]["code"], "denied");
    hers.command_in(&in_trip, "set-role", json!({"user": "bob", "role": "curator"}), None);
    wait_for("his role", || (his.get("api/home").json()["albums"][0]["role"] == "curator").then_some(()));

    alice.ok(&["logout"]);
    assert_eq!(people(&hers), json!([null, "alice"]));
    hers.run("login", json!({"user": "alice", "password": "caf\u{e9}"}), &[]);
    assert_eq!(people(&hers), json!(["alice", "alice"]));
}
