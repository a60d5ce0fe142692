//! What a connection reaches, and from where: at a new address, and through the Caddy block of the guide.

use std::net::{TcpListener, TcpStream};

use serde_json::{Value, json};

use super::super::acts::alone;
use super::super::curl::{Curl, host_of, text};
use super::super::pairing::{WRONG_LINKS_MAX, link_of};
use super::clients::{program, rclone};
use super::{Phone, camera};
use crate::readers::are_installed;
use crate::world::output::Capture as _;
use crate::world::{Up, World, bmp, wait_for};
use testkit::films::write_film;

const GUIDE: &str = include_str!("../../../../../docs/guide/phone.md");

#[test]
fn a_connection_reaches_only_its_own_tree_and_never_a_shared_album_by_default() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let _ups = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    alice.ok(&["rename-album", "camera"]);
    let [one, other] = [&[][..], &["-a", "camera", "--yes"]].map(|more| Phone::connect(&world, &alice, more));
    assert_eq!([&one, &other].map(|it| text(&it.told["connection"], "album")), ["camera 2", "camera"]);
    one.ask(201, "PUT F/a.txt", b"one");
    other.ask(404, "GET F/a.txt", b"");
    other.ask(404, &format!("GET /remote.php/dav/files/{}/a.txt", one.told("user")), b"");
    other.ask(400, &format!("GET F/../{}/a.txt", one.told("user")), b"");
    one.ask(403, &format!("COPY F/a.txt|Destination: {}", other.address("F/a.txt")), b"");
    one.ask(403, &format!("PROPFIND /dav/{}/", one.told("password")), b"");
    one.ask(404, "PROPFIND F/Albums", b"");
    one.ask(404, "POST /api/command", b"{}");
    one.ask(403, &format!("GET F/a.txt|Origin: {}", one.told("url")), b"");
    one.ask(421, "GET F/a.txt|Host: example.org", b"");

    (0..=WRONG_LINKS_MAX).for_each(|_| drop(one.ask(401, "GET F/a.txt|Authorization:", b"")));
    let mixed = format!("{}:{}", one.told("user"), other.told("password"));
    let guess = || one.curl.ask(&one.address("F/a.txt"), &["-u", &mixed]).status;
    assert!(guess() == 401 && (0..2 * WRONG_LINKS_MAX).any(|_| guess() == 429));

    // Without its album it takes nothing more, and still lists what it took.
    alice.ok(&["delete-album", "-a", "camera 2", "--yes"]);
    one.ask(403, "PUT F/b.bmp", &bmp(1));
    one.ask(200, "GET F/a.txt", b"");

    other.ask(201, "PUT F/last.bmp", &bmp(2));
    alice.ok(&["connections", "--end", "all"]);
    wait_for("the closed port", || TcpStream::connect(host_of(one.told("url"))).err());
    wait_for("the last photo", || camera(&alice).remove("last.bmp"));
}

#[test]
fn a_new_address_ends_neither_a_connection_nor_a_pairing() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let up = alice.up(&[]);
    let (phone, link) = (Phone::connect(&world, &alice, &[]), link_of(&alice, "--phone"));
    assert_eq!(link["phone"]["fingerprint"], phone.told["fingerprint"]);
    let record: Value =
        serde_json::from_slice(&std::fs::read(world.path("alice/gallery/record.json")).unwrap()).unwrap();
    let name = text(&record, "local_name");
    let browser = Curl::new(&world, "browser", "Safari");
    let ask = |url: &str, ip: &str, more: &[&str]| {
        let route = format!("::{ip}:");
        browser.ask(&url.replace("127.0.0.2", name), &[&["--connect-to", &route], more].concat())
    };
    let forward = ask(text(&link, "url"), "127.0.0.2", &[]);
    let path = forward.text().split_once("url=").unwrap().1.split_once('"').unwrap().0;
    let page = format!("https://{}{path}", host_of(text(&link, "url")));
    let mut shown = Vec::new();
    let mut visit = |ip: &str| {
        wait_for("the page", || (ask(&page, ip, &[]).status == 200).then_some(()));
        wait_for("the folder", || {
            (ask(phone.told("dav"), ip, &["-u", &phone.account()]).status == 200).then_some(())
        });
        let words = ["s_client", "-connect", &host_of(phone.told("url")).replace("127.0.0.2", ip)];
        let output =
            String::from_utf8(program(&world, "openssl").args(words).output().unwrap().stdout).unwrap();
        shown.push(output.split("CERTIFICATE-----").nth(1).unwrap().to_owned());
    };
    visit("127.0.0.2");
    assert_eq!(up.end(), 0);
    let _up = alice.up_with(&[], &[("CALOTYPE_TEST_LAN", "127.0.0.3")]);
    visit("127.0.0.3");
    assert_eq!(shown[0], shown[1]);
}

#[test]
fn phones_and_guests_come_through_the_caddy_block_of_the_guide() {
    if !are_installed(&["curl", "caddy", "rclone"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    // While this port of 127.0.0.1 is held, no other test takes it at Caddy's address.
    let held = TcpListener::bind("127.0.0.1:0").unwrap();
    let public = format!("https://127.0.0.81:{}", held.local_addr().unwrap().port());
    let proxy = alice.json(&["guest-proxy", &public]);
    let block = GUIDE.split_once("```caddyfile").unwrap().1.split_once("```").unwrap().0;
    let block = block
        .replace("photos.example.org", &public)
        .replace("127.0.0.1:8490", host_of(text(&proxy, "upstream")));
    let options = "{\nadmin off\nlocal_certs\nskip_install_trust\nauto_https disable_redirects\ndefault_bind 127.0.0.81\n}";
    std::fs::write(world.path("Caddyfile"), format!("{options}{block}")).unwrap();
    let _caddy = Up::not_ready(program(&world, "caddy").arg("run").capture_output().spawn().unwrap());
    let at_home = Phone::connect(&world, &alice, &[]);
    at_home.curl.wait_for_status(&format!("{public}/status.php"), 404);
    // At a 404 for its files, an app that once came this way would delete its copies.
    assert_eq!(at_home.curl.get(&format!("{public}/remote.php/webdav/")).status, 401);

    alice.ok(&["guest-proxy", &public, "--phones"]);
    let phone = Phone::connect(&world, &alice, &[]);
    assert_eq!(phone.told("url"), public);
    phone.ask(401, "PROPFIND /moved-out/remote.php/webdav/", b"");
    write_film(&world.path("film.mp4"), 5_000_000);
    rclone(&world, &phone, &["copy", "film.mp4", ":webdav:Camera"]);
    phone.settled(&alice, 1);
    assert_eq!(camera(&alice)["film.mp4"]["size"], 5_000_000);
    assert_eq!(phone.curl.get(text(&alice.json(&["guest-link"]), "url")).status, 200);
    assert_eq!(
        phone.curl.ask(&format!("{public}/remote.php/webdav/"), &["-u", &at_home.account()]).status,
        401
    );

    // Each of these would end more than its words say.
    for words in
        [&["guest-proxy", "--off", "--browsers"][..], &["connections", "--end", "all", "--album", "camera"]]
    {
        assert_eq!(alice.run(words, "").code, 2, "{words:?}");
    }
    assert_eq!(alice.json(&["connections"])["connections"].as_array().unwrap().len(), 2);

    let told = alice.run(&["guest-proxy", "--off"], "").err;
    assert!(told.contains("ended 1 guest link") && told.contains("the backup of 1 phone"), "{told}");
    let left = alice.json(&["connections"])["connections"].take();
    assert_eq!(json!([left[0]["id"], left[1]]), json!([at_home.told("id"), null]));
}
