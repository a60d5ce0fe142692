//! Televisions: how one is let in and ended, what it gets, and what a flood of codes does.

use std::net::{IpAddr, TcpStream};
use std::process::Command;

use cli::sharing::{Televisions, is_private_address};
use serde_json::{Value, json};

use super::acts::alone;
use super::curl::{Curl, host_of, text};
use super::pairing::WRONG_LINKS_MAX;
use crate::readers::{are_installed, output_of};
use crate::world::{Home, World, wait_for};

/// As in `crates/command/core/src/entrances/televisions.rs`.
const CODE_LIFE_MS: u64 = 5 * 60 * 1000;
const CODES_MAX: usize = 256;
const CODES_OF_MACHINE_MAX: usize = 3;

/// A TV's browser that has asked for digits.
pub(super) struct Tv {
    pub curl: Curl,
    pub url: String,
    pub secret: String,
}

impl Tv {
    fn invite(world: &World, home: &Home<'_>) -> Tv {
        let url = text(&home.json(&["tv"]), "url").to_owned();
        let curl = Curl::new(world, "tv", "a TV");

        let code = curl.ask(&format!("{url}/api/code"), &["-X", "POST", "-H", "Calotype-TV: none"]).json();
        Tv { secret: text(&code, "secret").to_owned(), curl, url }
    }

    /// One that sees the current album.
    pub(crate) fn admit(world: &World, home: &Home<'_>) -> Tv {
        let tv = Tv::invite(world, home);
        home.ok(&["tv", &tv.digits()]);
        tv
    }

    fn address(&self, route: &str) -> String {
        format!("{}/album/{}/{route}", self.url, self.secret)
    }

    fn get(&self, route: &str) -> super::Answer {
        self.curl.get(&self.address(route))
    }

    fn digits(&self) -> String {
        text(&self.get("state").json(), "digits").to_owned()
    }
}

fn record_of(world: &World) -> Value {
    serde_json::from_slice(&std::fs::read(world.path("alice/gallery/record.json")).unwrap()).unwrap()
}

/// The names of the albums that are marked as seen by outsiders.
fn public_albums(home: &Home<'_>) -> Vec<String> {
    let links = home.json(&["status"])["links"].take();
    links.as_array().into_iter().flatten().map(|link| text(link, "album").to_owned()).collect()
}

#[test]
fn members_are_told_of_a_tv_and_a_curator_ends_it() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    let bob = world.home("bob");

    let tv = Tv::admit(&world, &bob);
    assert_eq!(bob.json(&["published"])["elsewhere"], json!([]));
    wait_for("the mark", || (public_albums(&alice) == ["trip"]).then_some(()));
    assert!(alice.ok(&["list"]).contains("public: bob's TV"));
    assert!(alice.ok(&["published"]).contains("shown on a TV by bob"));

    let told = alice.json(&["published"])["elsewhere"][0].take();
    alice.ok(&["published", "--end", text(&told, "id")]);
    wait_for("the confirmation", || public_albums(&alice).is_empty().then_some(()));
    assert_ne!(tv.get("months").status, 200);
}

#[test]
fn the_digits_alone_show_the_album_for_which_the_tv_was_invited() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    alice.ok(&["create-album", "private"]);
    alice.ok(&["enter-album", "private"]);

    let tv = Tv::invite(&world, &alice);
    alice.ok(&["tv", "--album", "trip"]);
    let digits = tv.digits();
    assert_eq!(alice.json(&["tv", &digits])["album"], "trip");
    assert_eq!(public_albums(&alice), ["trip"]);

    assert!(alice.run(&["tv", &digits], "").err.contains("lets one TV in"));

    // An album that was only the current one is not remembered.
    let tv = Tv::invite(&world, &alice);
    alice.ok(&["enter-album", "trip"]);
    assert_eq!(alice.json(&["tv", &tv.digits()])["album"], "trip");
}

#[test]
fn the_phones_that_feed_an_album_are_named_before_a_tv_sees_it() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    alice.ok(&["connect", "phone", "--album", "trip", "--label", "pixel"]);

    let tv = Tv::invite(&world, &alice);
    let unasked = alice.run(&["tv", &tv.digits()], "");
    assert!(
        unasked.code == 2 && unasked.err.contains("trip gets all that comes from the phone pixel"),
        "{unasked:?}"
    );
    alice.ok(&["tv", &tv.digits(), "--yes"]);
}

#[test]
fn a_tv_is_let_in_by_its_digits_outlasts_a_restart_and_is_ended_like_a_guest_link() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let up = alice.up(&[]);
    assert!(!world.path("alice/gallery/record.json").exists(), "nothing asks for a port yet");

    let tv = Tv::invite(&world, &alice);
    assert!(tv.url.starts_with("http://127.0.0.2:"), "{}", tv.url);
    assert_eq!(tv.get("months").status, 403);
    assert_eq!(tv.curl.ask(&tv.url, &["-H", "Host: evil.example"]).status, 421);
    let code_url = format!("{}/api/code", tv.url);
    assert_eq!(tv.curl.ask(&code_url, &["-X", "POST"]).status, 403, "a form can send this");

    let digits = tv.digits();
    let wrong_digits = if digits == "000000" { "000001" } else { "000000" };
    assert!(alice.run(&["tv", wrong_digits], "").err.contains("no TV shows"));
    let entry = alice.json(&["tv", &digits[..3], &digits[3..], "--label", "lounge"]);
    assert_eq!(tv.get("state").json()["album"]["name"], "trip");
    assert_eq!(alice.json(&["guest-links"])["tvs"][0]["id"], entry["id"]);
    assert!(alice.ok(&["guest-links"]).contains("trip (lounge): the TV at"));

    // The digits and the invitation are used up.
    assert!(alice.run(&["tv", &digits], "").err.contains("no TV shows"));
    assert_eq!(tv.curl.ask(&code_url, &["-X", "POST", "-H", "Calotype-TV: none"]).status, 403);

    // An older program reads only these lists.
    let record = record_of(&world);
    assert!(["guests", "browsers", "links", "connections"].iter().all(|list| record[list] == json!([])));
    assert!(!record.to_string().contains(&tv.secret));

    assert_eq!(up.end(), 0);
    let _up = alice.up(&[]);
    tv.curl.wait_for_status(&tv.address("months"), 200);

    // Another album takes the place of the first.
    alice.ok(&["create-album", "garden"]);
    assert_eq!(alice.json(&["tv"])["url"], tv.url.as_str());
    tv.curl.ask(&code_url, &["-X", "POST", "-H", &format!("Calotype-TV: {}", tv.secret)]);
    let entry = alice.json(&["tv", &tv.digits()]);
    assert_eq!(tv.get("state").json()["album"]["name"], "garden");
    assert_eq!(alice.json(&["guest-links"])["tvs"].as_array().unwrap().len(), 1);
    assert_eq!(public_albums(&alice), ["garden"]);

    assert_eq!(alice.json(&["guest-links", "--end", text(&entry, "id")])["ended"], json!([entry["id"]]));
    assert!(public_albums(&alice).is_empty());
    assert_ne!(tv.get("months").status, 200);
    wait_for("the port to close", || TcpStream::connect(host_of(&tv.url)).err());

    // A TV ends with its album.
    let tv = Tv::admit(&world, &alice);
    alice.ok(&["delete-album", "garden", "--yes"]);
    alice.ok(&["quit-album", "garden", "--yes"]);
    assert_ne!(tv.get("months").status, 200);
    wait_for("the port to close", || TcpStream::connect(host_of(&tv.url)).err());
}

#[test]
fn a_tv_gets_what_the_album_shows_as_bare_jpeg_and_h264_read_back() {
    if !are_installed(&["curl", "ffmpeg", "ffprobe", "exiftool"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let make = |name: &str, words: &str| {
        let words = format!("-v error -f lavfi -i {words}");
        output_of(Command::new("ffmpeg").args(words.split(' ')).arg(world.path(name)));
    };
    make("placed.jpg", "testsrc=s=64x48 -frames:v 1");
    make("whole.png", "smptebars=s=64x48 -frames:v 1");
    make("removed.png", "rgbtestsrc=s=64x48 -frames:v 1");
    make("clip.gif", "testsrc=d=1:s=64x48:r=4");
    make("film.mov", "testsrc=d=1:s=64x48 -c:v mpeg4 -metadata location=+46.9480+007.4474/");
    let tags = ["-q", "-overwrite_original", "-GPSLatitude=46.948", "-GPSLatitudeRef=N", "-Artist=alice"];
    output_of(Command::new("exiftool").args(tags).arg(world.path("placed.jpg")));
    let hash_of = |name: &str| blake3::hash(&std::fs::read(world.path(name)).unwrap()).to_string();

    let _up = alice.up(&[]);
    alice.ok(&["add-image", "placed.jpg", "whole.png", "removed.png", "clip.gif", "film.mov"]);
    alice.ok(&["remove-image", "removed.png"]);
    alice.ok(&["filter", "whole.png", "crop:0,0,20,10", "--as", "cropped.png"]);
    alice.ok(&["set-top", "cropped.png"]);
    alice.ok(&["set-place", "whole.png", "--to", "46.948,7.4474"]);
    let tv = Tv::admit(&world, &alice);

    // What ffprobe takes an answer for, after exiftool has found nothing personal in it.
    let judge = |route: String| {
        let answer = wait_for(&route, || Some(tv.get(&route)).filter(|answer| answer.status != 202));
        assert_eq!(answer.status, 200, "{route}");
        let path = world.path("answer");
        std::fs::write(&path, answer.body).unwrap();

        let personal = ["-s", "-EXIF:all", "-XMP:all", "-IPTC:all", "-GPS*", "-Location*"];
        assert_eq!(
            String::from_utf8(output_of(Command::new("exiftool").args(personal).arg(&path))).unwrap(),
            ""
        );
        let question = "-v error -select_streams v -show_entries stream=codec_name,width -of csv=p=0";
        let facts = output_of(Command::new("ffprobe").args(question.split(' ')).arg(&path));
        String::from_utf8(facts).unwrap().trim().to_owned()
    };

    let list = tv.get("photos");
    assert!(!list.text().contains("alice") && !list.text().contains("46.9"), "{}", list.text());
    let mut found = Vec::new();
    for photo in list.json()["photos"].as_array().unwrap() {
        let route = if photo["film"] == true { "film" } else { "large" };
        found.push(judge(format!("{route}/{}", text(photo, "hash"))));
    }
    found.sort();
    assert_eq!(found, ["h264,64", "mjpeg,20", "mjpeg,64", "mjpeg,64"]);
    assert_eq!(judge(format!("small/{}", hash_of("placed.jpg"))), "mjpeg,64");
    assert_eq!(judge(format!("film/{}?copy=false", hash_of("film.mov"))), "h264,64");

    for name in ["whole.png", "removed.png"] {
        for route in ["small", "large", "film", "position"] {
            assert_eq!(tv.get(&format!("{route}/{}", hash_of(name))).status, 404, "{route} of {name}");
        }
    }
}

#[test]
fn a_flood_of_codes_is_slowed_and_the_real_tv_comes_in() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    let tv = Tv::invite(&world, &alice);

    let flood = format!("{}/api/code?[1-{}]", tv.url, 3 * WRONG_LINKS_MAX);
    let flags = ["--interface", "127.0.0.3", "-X", "POST", "-H", "Calotype-TV: none"];
    let answers = String::from_utf8(tv.curl.command(&flood, &flags).output().unwrap().stdout).unwrap();
    assert!(answers.contains("secret") && answers.contains("Too many"), "{answers}");
    assert_eq!(record_of(&world)["televisions"]["codes"].as_array().unwrap().len(), 1 + CODES_OF_MACHINE_MAX);

    assert_eq!(alice.json(&["tv", &tv.digits()])["machine"], "127.0.0.1");
}

#[test]
fn codes_expire_and_a_whole_network_does_not_push_out_the_real_one() {
    let invitation = json!({"invitation": {"address": "192.168.1.20:20000", "until": 2 * CODE_LIFE_MS}});
    let mut televisions: Televisions = serde_json::from_value(invitation).unwrap();
    assert!(televisions.give_code("real", IpAddr::from([192, 168, 1, 1]), 0));

    for round in 0..CODES_OF_MACHINE_MAX {
        for host in 2..=254 {
            televisions.give_code(&format!("{round} {host}"), IpAddr::from([192, 168, 1, host]), 1);
        }
    }
    assert_eq!(serde_json::to_value(&televisions).unwrap()["codes"].as_array().unwrap().len(), CODES_MAX);

    assert!(televisions.digits_of("real", CODE_LIFE_MS - 1).is_some());
    assert!(televisions.digits_of("real", CODE_LIFE_MS).is_none());
    assert!(!televisions.give_code("late", IpAddr::from([192, 168, 1, 1]), 2 * CODE_LIFE_MS));
}

#[test]
fn only_the_addresses_of_a_home_are_private() {
    let private = "10.0.0.1 172.16.0.1 172.31.255.255 192.168.1.7 169.254.3.4 127.0.0.1 ::1 fd00::7 fe80::1 ::ffff:10.1.2.3";
    let others =
        "172.15.255.255 172.32.0.0 192.169.0.1 100.64.0.1 203.0.113.9 0.0.0.0 2001:db8::1 ::ffff:203.0.113.9";

    for (addresses, expected) in [(private, true), (others, false)] {
        for address in addresses.split(' ') {
            assert_eq!(is_private_address(address.parse().unwrap()), expected, "{address}");
        }
    }
}
