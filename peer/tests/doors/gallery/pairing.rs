//! The gallery at an address that stays: who serves it, and how browsers and phones are paired, come back, and are ended.

use std::io::{BufRead as _, BufReader, Read as _};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use super::acts::alone;
use super::curl::{Curl, host_of, origin_of, text};
use super::{Gallery, until};
use crate::readers::{are_installed, output_of};
use crate::world::output::Capture as _;
use crate::world::terminal::Person;
use crate::world::{Home, Up, World, wait_for};

const FIREFOX: &str = "Mozilla/5.0 (X11; Linux x86_64; rv:133.0) Gecko/20100101 Firefox/133.0";
const IPHONE: &str = "Mozilla/5.0 (iPhone; CPU iPhone OS 18_1 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) \
                      Version/18.1 Mobile/15E148 Safari/604.1";
/// As in `crates/ui/gallery-server/src/limits.rs`.
pub(super) const WRONG_LINKS_MAX: usize = 20;

/// The reply of `/gallery` in a script.
pub(super) fn link_of(home: &Home<'_>, flags: &str) -> Value {
    let run = home.run(&[], &format!("/gallery --json {flags}\n"));
    assert_eq!((run.code, run.err.as_str()), (0, ""), "{run:?}");
    serde_json::from_str(&run.out).unwrap()
}

fn paired(home: &Home<'_>) -> Vec<Value> {
    home.json(&["browsers"])["browsers"].as_array().unwrap().clone()
}

#[test]
fn a_paired_browser_comes_back_whenever_a_node_runs_until_it_is_ended() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let browser = Curl::new(&world, "firefox", FIREFOX);
    let mut gallery = Gallery::start(&alice, &[]);
    let page = browser.pair(&gallery.url);
    let me = browser.get(&format!("{page}api/me")).json();
    assert_eq!(gallery.end(), Some(0));
    assert_eq!(browser.get(&page).status, 0);
    browser.quit();

    // Tomorrow, and after a crash. The word stays, so a page that was open all the time goes on.
    for _ in 0..2 {
        let up = alice.up(&[]);
        browser.wait_for_status(&page, 200);
        assert_eq!(browser.get(&format!("{page}api/me")).json(), me);
        up.kill();
    }
    let record = std::fs::read_to_string(world.path("alice/gallery/record.json")).unwrap();
    let cookie = browser.cookies().trim_end().rsplit('\t').next().unwrap().to_owned();
    assert!(cookie.len() == 32 && !record.contains(&cookie), "{cookie} {record}");
    for path in ["alice/gallery", "alice/gallery/record.json"] {
        assert_eq!(world.path(path).metadata().unwrap().permissions().mode() & 0o077, 0, "{path}");
    }

    // Another link for the same browser replaces its pairing, and names another album.
    let up = alice.up(&[]);
    browser.wait_for_status(&page, 200);
    let first = paired(&alice);
    alice.ok(&["create-album", "other"]);
    let mut second = Gallery::start(&alice, &["--port", host_of(&page).split_once(':').unwrap().1]);
    assert_eq!(browser.pair(&second.url), page);
    assert_eq!(browser.get(&format!("{page}api/me")).json()["album"], "other");
    let listed = paired(&alice);
    assert_eq!((listed.len(), &listed[0]["name"]), (1, &json!("Firefox on Linux")));
    assert_eq!((&listed[0]["first_seen"], &listed[0]["served"]), (&first[0]["first_seen"], &json!(true)));
    assert_eq!(browser.get(&format!("{page}api/browsers")).json()["this"], listed[0]["id"]);

    // The command takes over from a node that ends, and hands over to the next one.
    assert_eq!(up.end(), 0);
    browser.wait_for_status(&format!("{page}api/me"), 200);
    assert_eq!(second.end(), Some(0));
    let _up = alice.up(&[]);
    browser.wait_for_status(&page, 200);

    let mut stream = browser
        .command(&format!("{page}api/events"), &["-N"])
        .stdout(Stdio::piped())
        .capture_errors()
        .spawn()
        .unwrap();
    let mut news = BufReader::new(stream.stdout.take().unwrap());
    until(&mut news, "event: online");
    assert_eq!(alice.run(&["browsers", "--end", "00000000"], "").code, 4);
    assert_eq!(alice.json(&["browsers", "--end", text(&listed[0], "id")])["ended"][0]["id"], listed[0]["id"]);
    assert_eq!(browser.get(&format!("{page}api/me")).status, 403);
    news.read_to_end(&mut Vec::new()).unwrap();
    assert_ne!(stream.wait().unwrap().code(), Some(28), "curl gave up before the stream was cut");
    alice.ok(&["browsers", "--end", "all"]);
    browser.wait_for_status(&page, 0);
}

#[test]
fn the_gallery_opens_in_a_new_home() {
    let world = World::new();
    let gallery = Gallery::start(&world.home("alice"), &[]);
    let browser = gallery.enter();
    let home = browser.get("api/home").json();
    assert_eq!((&home["user"], &home["start_album"]), (&Value::Null, &Value::Null));
    let refusal = browser.get("api/tiles");
    assert_eq!((refusal.status, &refusal.json()["error"]["message"]), (404, &json!("no album is chosen")));
}

#[test]
fn a_taken_port_is_named_and_bookmarks_work_again_when_it_is_free() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let browser = Curl::new(&world, "firefox", FIREFOX);
    let page = browser.pair(&Gallery::start(&alice, &[]).url);
    let other_program = wait_for("the port", || TcpListener::bind(host_of(&page)).ok());
    let port = other_program.local_addr().unwrap().port();

    let mut child = alice.command(&["up"]).stderr(Stdio::piped()).spawn().unwrap();
    let mut warnings = BufReader::new(child.stderr.take().unwrap());
    let _up = Up::not_ready(child);
    let warning =
        (&mut warnings).lines().map(Result::unwrap).find(|line| line.contains("the gallery cannot listen"));
    assert!(warning.unwrap().contains(&format!(":{port}: ")));
    assert_eq!(alice.run(&[], &format!("/gallery --port {port}\n")).code, 1);
    let moved = alice.run(&[], "/gallery\n");
    assert!(moved.err.contains(&format!("another program has port {port}")), "{moved:?}");
    assert_ne!(origin_of(&Curl::new(&world, "second", FIREFOX).pair(moved.out.trim())), origin_of(&page));
    drop(other_program);
    browser.wait_for_status(&page, 200);
}

#[test]
fn a_phone_stays_paired_and_the_network_is_served_only_while_one_is() {
    if !are_installed(&["curl", "openssl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let phone = Curl::new(&world, "phone", IPHONE);
    let up = alice.up(&[]);
    let link = link_of(&alice, "--phone");
    let page = phone.pair(text(&link, "url"));
    assert!(page.starts_with("https://127.0.0.2:"), "{page}");
    assert_eq!(
        (&paired(&alice)[0]["name"], &paired(&alice)[0]["phone"]),
        (&json!("Safari on iPhone"), &json!(true))
    );
    let shown_certificate = || {
        let connect = ["s_client", "-connect", host_of(&page)];
        let shown = Command::new("openssl").args(connect).stdin(Stdio::null()).output().unwrap().stdout;
        std::fs::write(world.path("shown.pem"), shown).unwrap();
        let words =
            ["x509", "-noout", "-fingerprint", "-sha256", "-ext", "subjectAltName,extendedKeyUsage", "-in"];
        String::from_utf8(output_of(Command::new("openssl").args(words).arg(world.path("shown.pem"))))
            .unwrap()
    };
    let first = shown_certificate();
    for part in [text(&link["phone"], "fingerprint"), "IP Address:127.0.0.2", "TLS Web Server Authentication"]
    {
        assert!(first.contains(part), "{first}");
    }
    let is_valid_in = |days: u32| {
        let words = ["x509", "-noout", "-checkend", &(days * 86_400).to_string(), "-in"];
        Command::new("openssl").args(words).arg(world.path("shown.pem")).output().unwrap().status.success()
    };
    assert!(is_valid_in(800) && !is_valid_in(823));
    assert_eq!(up.end(), 0);
    phone.quit();

    // In another network nothing listens, until a phone is paired there.
    let elsewhere = alice.up_with(&[], &[("CALOTYPE_TEST_LAN", "127.0.0.3")]);
    link_of(&alice, "");
    assert_eq!([&page, &page.replace("127.0.0.2", "127.0.0.3")].map(|page| phone.get(page).status), [0, 0]);
    let mut pairing = alice.command(&["gallery", "--phone"]);
    let mut child = pairing
        .env("CALOTYPE_TEST_LAN", "127.0.0.3")
        .stdout(Stdio::piped())
        .capture_errors()
        .spawn()
        .unwrap();
    let mut printed = BufReader::new(child.stdout.take().unwrap());
    let pairing = Up::not_ready(child);
    assert!(phone.pair(&until(&mut printed, "https://")).starts_with("https://127.0.0.3:"));
    assert_eq!((pairing.end(), elsewhere.end()), (0, 0));

    let up = alice.up(&[]);
    phone.wait_for_status(&page, 200);
    assert_eq!(shown_certificate(), first);
    assert_eq!(up.end(), 0);
    let file = world.path("alice/gallery/certificate.json");
    let mut stored: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    stored["renew_at"]["secs_since_epoch"] = 1.into();
    std::fs::write(file, stored.to_string()).unwrap();
    let _up = alice.up(&[]);
    phone.wait_for_status(&page, 200);
    assert_ne!(shown_certificate(), first);

    // A phone that is paired for a while lets nobody else in.
    let visitor = Curl::new(&world, "visitor", IPHONE);
    visitor.pair(text(&link_of(&alice, "--phone --for 1h"), "url"));
    assert_eq!(visitor.post(&page, "api/browsers/pair", "{}").json()["error"]["code"], "denied");
    let refusal = visitor.post(&page, "api/command", r#"{"command":"invites"}"#).json();
    assert!(text(&refusal["error"], "message").contains("limited time"), "{refusal}");
    let refusal = visitor.post(&page, "api/command", r#"{"command":"index"}"#).json();
    assert!(text(&refusal["error"], "message").contains("cannot start the model"), "{refusal}");
    assert_eq!(visitor.get(&format!("{page}api/guest-links")).status, 403);
    assert_eq!(phone.post(&page, "api/browsers/pair", "{}").status, 200);

    assert_eq!(alice.json(&["browsers", "--end", "phones"])["ended"].as_array().unwrap().len(), 3);
    wait_for("the closed port", || TcpStream::connect(host_of(&page)).is_err().then_some(()));
}

#[test]
fn the_prompt_serves_the_gallery_and_opens_it_without_showing_the_link_to_others() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    std::fs::create_dir(world.path("bin")).unwrap();
    let opened = world.path("opened");
    for name in ["bin/xdg-open", "bin/open"] {
        std::fs::write(world.path(name), "#!/bin/sh\necho \"$@\" >>opened\n").unwrap();
        std::fs::set_permissions(world.path(name), std::fs::Permissions::from_mode(0o755)).unwrap();
    }
    let mut command = alice.command(&[]);
    let path = format!("{}:{}", world.path("bin").display(), std::env::var("PATH").unwrap());
    command.env("PATH", path).env("DISPLAY", ":99").env("HOME", world.path("user"));
    let mut person = Person::start(&command, 120, 40);
    person.line("");
    person.does("/gallery --json", "\"url\"");
    person.does("/gallery", "pairs one browser");
    let files =
        wait_for("the browser", || std::fs::read_to_string(&opened).ok().filter(|it| it.ends_with('\n')));
    assert!(files.lines().count() == 1 && !files.contains("token"), "{files}");
    let forward = std::fs::read_to_string(files.trim()).unwrap();
    Curl::new(&world, "firefox", FIREFOX)
        .pair(forward.split_once("url=").unwrap().1.split_once('"').unwrap().0);
    person.does("/browsers", "Firefox on Linux");
    if cfg!(target_os = "linux") {
        // As on Ubuntu, where the browser cannot read hidden folders.
        std::fs::write(world.path("bin/xdg-mime"), "#!/bin/sh\necho firefox_firefox.desktop\n").unwrap();
        std::fs::set_permissions(world.path("bin/xdg-mime"), std::fs::Permissions::from_mode(0o755)).unwrap();
        std::fs::create_dir_all(world.path("user/snap/firefox")).unwrap();
        person.does("/gallery", "pairs one browser");
        let file = world.path("user/snap/firefox/common/calotype.html");
        wait_for("the snap", || {
            std::fs::read_to_string(&opened).ok().filter(|it| it.contains(file.to_str().unwrap()))
        });
        assert!(std::fs::read_to_string(&file).unwrap().contains("?token="));
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o077, 0);
    }
    person.does("/browsers --end all", "ended the pairing");
    person.types("\x04");
    assert_eq!(person.ends(), 0);
}

#[test]
fn guessing_at_links_is_slowed_and_holds_up_no_paired_browser() {
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let guess = |number: usize| gallery.ask(&format!("GET /?token={number:032x}"), &[]);
    assert!((0..WRONG_LINKS_MAX).all(|number| guess(number).status == 403));
    // A try comes back every three seconds, so a slow machine has a few more.
    let refusal = (0..WRONG_LINKS_MAX).map(guess).find(|answer| answer.status == 429).unwrap();
    assert_eq!(refusal.head("retry-after"), "3");
    assert_eq!(browser.get("api/me").status, 200);
}
