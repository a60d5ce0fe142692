//! Guest links: what they reach and what not, how they end, and their way through the local network and through nginx.

use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Command;

use serde_json::{Value, json};

use super::acts::{alone, these};
use super::curl::{Curl, host_of, origin_of, text};
use super::pairing::WRONG_LINKS_MAX;
use super::uploads::{offer, piece_path};
use super::{Gallery, is_open};
use crate::readers::{are_installed, output_of};
use crate::world::output::Capture as _;
use crate::world::{self, Home, PATIENCE, Up, World, wait_for};
use testkit::films::write_film;

const GUIDE: &str = include_str!("../../../../docs/guide/guests.md");
/// As in `crates/ui/gallery-server/src/limits.rs`.
const CONNECTIONS_OF_MACHINE_MAX: usize = 16;
const GUEST_CONNECTIONS_KEPT: usize = 768;

fn guest(world: &World) -> Curl {
    Curl::new(world, "guest", "a guest")
}

fn link(home: &Home<'_>, flags: &[&str]) -> String {
    let link = home.json(&[&["guest-link", "--album", "trip"], flags].concat());
    assert_eq!(link["served"], true);
    text(&link, "url").to_owned()
}

fn hash_of(bytes: &[u8]) -> String {
    blake3::hash(bytes).to_string()
}

/// Sends a file in one piece and has it added. Returns the first refusal, or the answer.
pub(super) fn add(world: &World, guest: &Curl, page: &str, name: &str, bytes: &[u8]) -> Value {
    std::fs::write(world.path("piece"), bytes).unwrap();
    let file = offer(name, bytes, false);
    let sent = guest.post(page, &piece_path(&file, 0), &format!("@{}", world.path("piece").display()));
    if sent.status != 200 {
        return sent.json();
    }
    guest.post(page, "api/uploads/add", &json!({"files": [file]}).to_string()).json()
}

#[test]
fn the_undo_of_a_deletion_does_not_open_a_link_for_a_moment() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _gallery = Gallery::start(&alice, &[]);

    // This link keeps the port open.
    alice.ok(&["create-album", "garden"]);
    alice.ok(&["guest-link"]);
    alice.ok(&["enter-album", "trip"]);

    // The keeper may happen to look between the two commands, so one round could miss the fault.
    for _ in 0..3 {
        let url = link(&alice, &[]);
        assert_eq!(guest(&world).get(&url).status, 200);

        alice.ok(&["delete-album", "trip", "--yes"]);
        alice.ok(&["undo", "--yes"]);
        assert_ne!(guest(&world).get(&url).status, 200);
    }
}

#[test]
fn a_guest_reaches_one_album_and_no_trash_original_or_command() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    (1..=3).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    let [shown, removed, private] = [1, 2, 3].map(|seed| hash_of(&world::bmp(seed)));
    alice.ok(&["add-image", "1.bmp", "2.bmp"]);
    alice.ok(&["comment", "1.bmp", "between", "us"]);
    alice.ok(&["set-place", "1.bmp", "--to", "41.8902,12.4922"]);
    alice.ok(&["rate-image", "1.bmp", "4"]);
    alice.ok(&["remove-image", "2.bmp"]);
    alice.ok(&["create-album", "private"]);
    alice.ok(&["add-image", "3.bmp"]);
    let other = text(&alice.json(&["get-metadata"]), "album_id").to_owned();
    let (guest, page) = (guest(&world), link(&alice, &[]));
    let get = |route: &str| guest.get(&format!("{page}{route}"));

    assert!(guest.ask(&page, &["-H", "Sec-Fetch-Site: cross-site"]).text().contains("guest/main.js"));
    assert_eq!(guest.ask(page.trim_end_matches('/'), &["-L"]).body, get("").body);
    let me = get("api/me").json();
    assert_eq!(
        [&me["album"], &me["may_add"], &me["may_download"]],
        [&json!("trip"), &json!(false), &json!(false)]
    );
    assert_ne!(me["word"], gallery.enter().get("api/me").json()["word"]);
    assert_eq!(get("api/months").json()["total"], 1);
    assert_eq!(get("api/tiles").json()["tiles"][0]["hash"], shown.as_str());
    for route in ["api/tiles".to_owned(), format!("api/image/{shown}")] {
        let told = get(&route);
        assert!(told.text().contains("1.bmp"), "{}", told.text());
        for secret in ["alice", "between", "41.8902", "Rome"] {
            assert!(!told.text().contains(secret), "{}", told.text());
        }
    }
    for size in ["small", "large"] {
        assert_eq!(get(&format!("{size}/{shown}")).head("content-type"), "image/jpeg");
    }
    assert_eq!((get(&format!("original/{shown}")).status, get(&format!("film/{shown}")).status), (403, 404));

    // Also with all rights that a link can have.
    let page = link(&alice, &["--add", "--originals"]);
    let get = |route: &str| guest.get(&format!("{page}{route}"));
    assert_eq!(get(&format!("original/{shown}")).body, world::bmp(1));
    for hash in [&removed, &private, &format!("%{:x}{}", removed.as_bytes()[0], &removed[1..])] {
        for route in ["api/image", "api/position", "small", "large", "film", "original"] {
            assert_eq!(get(&format!("{route}/{hash}")).status, 404, "{route}/{hash}");
        }
    }
    let of_members = [
        "index.html", "api/home", "api/images", "api/members", "api/events", "api/trash", "api/stage",
        "api/browsers", "api/guest-links", "download/1", "../../api/home", "albums/all/api/tiles",
        "albums/all/api/months",
    ];
    let of_other = [format!("albums/{other}/api/tiles"), format!("albums/{other}/small/{private}")];
    for route in of_members
        .map(str::to_owned)
        .iter()
        .chain(&of_other)
        .chain([&format!("filtered/{shown}?recipe=sepia")])
    {
        assert_eq!(get(route).status, 404, "{route}");
    }
    assert_eq!(get("api/tiles?favourites=true").status, 403);
    assert!(!get(&format!("api/tiles?album={other}")).text().contains(&private));
    let removal = json!({"command": "remove", "images": these(&alice, &["1.bmp"])}).to_string();
    for route in ["api/command", "api/download", "api/guest-links/make"] {
        assert_eq!(guest.post(&page, route, &removal).status, 404, "{route}");
    }
    // The user's port knows no guests, and the guests' port no other name.
    assert_eq!(guest.get(&page.replace(host_of(&page), &gallery.host)).status, 403);
    assert_eq!(guest.ask(&page, &["-H", "Host: evil.example"]).status, 421);
    assert_eq!(guest.ask(&format!("{page}api/me"), &["-H", "Origin: http://evil.example"]).status, 403);
}

#[test]
fn a_film_tells_its_place_only_to_guests_who_were_given_originals() {
    if !are_installed(&["curl", "ffmpeg"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let words =
        "-v error -f lavfi -i testsrc=d=1:s=64x48 -pix_fmt yuv420p -metadata location=+46.9480+007.4474/";
    let author = ["-metadata", "artist=Eva Berg"];
    output_of(Command::new("ffmpeg").args(words.split(' ')).args(author).arg(world.path("b.mov")));
    output_of(Command::new("ffmpeg").args(words.split(' ')).arg(world.path("a.mov")));
    let film = std::fs::read(world.path("a.mov")).unwrap();
    let has_place = |bytes: &[u8]| bytes.windows(7).any(|it| it == b"46.9480");
    assert!(has_place(&film));
    let _up = alice.up(&[]);
    alice.ok(&["add-image", "a.mov"]);
    let (guest, route) = (guest(&world), format!("film/{}?copy=false", hash_of(&film)));
    assert_eq!(guest.get(&format!("{}{route}", link(&alice, &["--originals"]))).body, film);
    let url = format!("{}{route}", link(&alice, &[]));
    let copy = wait_for("the copy", || Some(guest.get(&url)).filter(|answer| answer.status != 202));
    assert!(copy.head("content-type") == "video/mp4" && !has_place(&copy.body));

    // A download has the album's date, but only the file's own place, and no name.
    alice.ok(&["add-image", "b.mov"]);
    alice.ok(&["set-date", "b.mov", "--to", "1984-08-17 15:00"]);
    alice.ok(&["set-place", "b.mov", "--to", "11.5,22.5"]);
    let hash = hash_of(&std::fs::read(world.path("b.mov")).unwrap());
    let sent = guest.get(&format!("{}original/{hash}?finished", link(&alice, &["--originals"]))).body;
    let text = String::from_utf8_lossy(&sent);
    let told = ["1984-08-17T15:00:00", "46.9480", "+11.5", "Eva Berg"].map(|part| text.contains(part));
    assert_eq!(told, [true, true, false, false]);
}

#[test]
fn a_film_goes_out_with_a_photo_only_if_one_side_has_sent_both() {
    if !are_installed(&["curl", "ffmpeg"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    let guest = guest(&world);
    let for_adding = link(&alice, &["--add"]);
    let for_looking = link(&alice, &["--originals"]);

    let write_film = |name: &str, title: &str| {
        let words =
            format!("-y -v error -f lavfi -i testsrc=d=1:s=64x48 -pix_fmt yuv420p -metadata title={title}");
        output_of(Command::new("ffmpeg").args(words.split(' ')).arg(world.path(name)));
        std::fs::read(world.path(name)).unwrap()
    };
    let bring = |name: &str, is_by_guest: bool| {
        if is_by_guest {
            add(&world, &guest, &for_adding, name, &std::fs::read(world.path(name)).unwrap());
        } else {
            alice.ok(&["add-image", name]);
        }
        alice.ok(&["set-date", "--name", name, "--to", "2024-07-12 10:00"]);
    };

    let pairs = [("own", false, false), ("sent", true, true), ("a", false, true), ("b", true, false)];
    for (seed, (stem, is_photo_by_guest, is_film_by_guest)) in (1..).zip(pairs) {
        world.image(&format!("{stem}.bmp"), seed);
        let film = write_film(&format!("{stem}.mov"), stem);
        bring(&format!("{stem}.bmp"), is_photo_by_guest);
        bring(&format!("{stem}.mov"), is_film_by_guest);

        let answer = guest.get(&format!("{for_looking}original/{}", hash_of(&film)));
        assert_eq!(answer.status, 200, "{stem}");

        // The film of another sender goes out as a film of its own.
        let listed = alice.json(&["get-images", "--name", &format!("{stem}.mov")]);
        let is_paired = listed["images"][0]["stack"]["part"] == "film";
        assert_eq!(is_paired, is_photo_by_guest == is_film_by_guest, "{stem}");
    }

    // A stack's films are ordered by their hashes. The member's is the middle one, so that a guest's comes first from either end.
    let mut films = ["1", "2", "3"].map(|title| write_film("any.mov", title));
    films.sort_by_key(|film| hash_of(film));
    world.image("live.bmp", 9);
    bring("live.bmp", false);
    for (film, (name, is_by_guest)) in
        films.iter().zip([("live.mp4", true), ("live.mov", false), ("live.m4v", true)])
    {
        std::fs::write(world.path(name), film).unwrap();
        bring(name, is_by_guest);
    }

    let own_film = hash_of(&films[1]);
    let without_originals = link(&alice, &[]);
    let played = guest.get(&format!("{without_originals}film/{own_film}"));
    assert!(matches!(played.status, 200 | 202), "{}", played.status);
}

#[test]
fn without_ffmpeg_a_guest_gets_h264_without_its_place_read_back() {
    if !are_installed(&["curl", "ffmpeg"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let ffmpeg = |words: &str| {
        let words = ["-v", "error"].into_iter().chain(words.split_whitespace());
        output_of(Command::new("ffmpeg").args(words).current_dir(world.path(".")))
    };
    // The place is in the metadata, in a track of its own, in a track's name, and between the pictures.
    std::fs::write(world.path("gps.srt"), "1\n00:00:00,000 --> 00:00:01,000\n46.9480\n").unwrap();
    let with_place = "-pix_fmt yuv420p -c:s mov_text -metadata comment=46.9480 -metadata:s:a handler_name=46.9480 \
        -map 0 -map 1 -map 2 -bsf:v h264_metadata=sei_user_data=086f3693-b7b3-4f2c-9653-21492feee5b8+46.9480";
    let inputs = "-f lavfi -i testsrc=d=1:s=64x48 -f lavfi -i sine=d=1 -i gps.srt";
    ffmpeg(&format!("{inputs} {with_place} a.mov {with_place} b.mp4 -c:v mpeg4 c.mp4"));
    let _up = alice.up_with(&[], &[("PATH", "/nowhere")]);
    alice.ok(&["add-image", "a.mov", "b.mp4", "c.mp4"]);
    let made = alice.run(&["guest-link"], "");
    assert!(made.err.contains("ffmpeg is not installed"), "{made:?}");
    let read = |name: &str| std::fs::read(world.path(name)).unwrap();
    let play = |name: &str| {
        let url = format!("{}film/{}", made.out.trim(), hash_of(&read(name)));
        wait_for("the copy", || Some(guest(&world).get(&url)).filter(|answer| answer.status != 202))
    };
    let places = |name: &str| read(name).windows(7).filter(|it| it == b"46.9480").count();
    let frames = |name: &str| String::from_utf8(ffmpeg(&format!("-i {name} -f framemd5 -"))).unwrap();
    for name in ["a.mov", "b.mp4"] {
        std::fs::write(world.path("copy.mp4"), play(name).body).unwrap();
        assert!(places(name) >= 4 && places("copy.mp4") == 0, "{name}");
        assert_eq!(frames("copy.mp4"), frames(name));
    }
    let refusal = play("c.mp4");
    assert!(
        refusal.status == 422 && refusal.text().contains("ffmpeg is not installed"),
        "{}",
        refusal.text()
    );
}

#[test]
fn a_link_ends_by_its_time_by_its_maker_and_with_its_makers_role() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, bob, guest) = (world.home("alice"), world.home("bob"), guest(&world));
    write_film(&world.path("long.mov"), 30_000_000);
    bob.ok(&["add-image", "long.mov"]);
    let film = text(&these(&bob, &["long.mov"])[0], "hash").to_owned();
    let assert_has_ended = |page: &str| {
        for route in ["", "page.css", "api/me", "api/tiles", &format!("original/{film}")] {
            assert_eq!(guest.get(&format!("{page}{route}")).status, 410, "{route}");
        }
    };
    let (ended, kept, short) =
        (link(&bob, &["--originals"]), link(&bob, &["--label", "<b>"]), link(&bob, &["--for", "1s"]));
    guest.wait_for_status(&short, 410);
    assert_has_ended(&short);
    for flags in [["--for", "0s"], ["--for", "367d"], ["--label", &"x".repeat(65)]] {
        assert_eq!(bob.run(&[&["guest-link"], &flags[..]].concat(), "").code, 2, "{flags:?}");
    }

    // A download that is under way is cut.
    let mut download = TcpStream::connect(host_of(&ended)).unwrap();
    download.set_read_timeout(Some(PATIENCE)).unwrap();
    let path = &ended[origin_of(&ended).len()..];
    write!(download, "GET {path}original/{film} HTTP/1.1\r\nHost: {}\r\n\r\n", host_of(&ended)).unwrap();
    let mut status = [0; 12];
    download.read_exact(&mut status).unwrap();
    assert_eq!(&status, b"HTTP/1.1 200");
    let listed = bob.json(&["guest-links"])["links"].take();
    assert_eq!(
        [&listed[0]["url"], &listed[1]["label"], &listed[2]],
        [&json!(ended), &json!("<b>"), &Value::Null]
    );
    bob.ok(&["guest-links", "--end", text(&listed[0], "id")]);
    assert_has_ended(&ended);
    download.set_write_timeout(Some(PATIENCE / 2)).unwrap();
    assert_ne!(wait_for("the cut", || download.write(b" ").err()).kind(), std::io::ErrorKind::WouldBlock);

    // A restart and a logout only pause a link.
    peers.pop().unwrap().kill();
    let _up = bob.up(&[]);
    guest.wait_for_status(&kept, 200);
    bob.ok(&["logout"]);
    assert_eq!(
        (guest.get(&kept).status, bob.json(&["guest-links"])["links"][0]["url"].take()),
        (503, json!(kept))
    );
    bob.ok(&["login", "bob", "--password-file", "pw"]);
    bob.ok(&["enter-album", "trip"]);
    assert_eq!(guest.get(&kept).status, 200);

    alice.ok(&["set-role", "bob", "viewer"]);
    guest.wait_for_status(&kept, 410);
    assert_eq!(bob.run(&["guest-link"], "").code, 5);
    assert_eq!(bob.json(&["guest-links"])["links"], json!([]));
    alice.ok(&["set-role", "bob", "contributor"]);
    wait_for("the role", || (bob.run(&["guest-link"], "").code == 0).then_some(()));
    assert_has_ended(&kept);
}

#[test]
fn guests_add_only_if_they_may_and_only_so_much() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let _up = alice.up(&[]);
    let (guest, photo) = (guest(&world), world::bmp(1));
    let refusal = |answer: Value| text(&answer["error"], "code").to_owned();
    assert_eq!(refusal(add(&world, &guest, &link(&alice, &[]), "a.bmp", &photo)), "denied");
    let page = link(&alice, &["--add", "--up-to", "20MB"]);
    assert!(page.starts_with("https://127.0.0.2:"), "{page}");
    assert_eq!(add(&world, &guest, &page, "a.bmp", &photo)["added"], 1);
    assert_eq!(alice.names(), ["a.bmp"]);
    assert_eq!(refusal(add(&world, &guest, &page, "all.ZIP", &photo)), "not_an_image");
    let left = alice.json(&["guest-links"])["links"][1]["bytes_left"].as_u64().unwrap();
    assert_eq!(left, 20_000_000 - (256 << 10));
    let send = |size: u64| {
        let file = json!({"name": "b.mov", "size": size, "fingerprint": "0".repeat(64), "sampled": false});
        guest.post(&page, &piece_path(&file, 0), &format!("@{}", world.path("piece").display())).status
    };
    assert_eq!([send(left + 1), send(left), send(left)], [422, 200, 422]);

    // What a member has removed stays out, and the guest does not learn who did it.
    alice.ok(&["remove-image", "a.bmp"]);
    let again = add(&world, &guest, &link(&alice, &["--add"]), "a.bmp", &photo);
    assert!(again["added"] == 0 && !again.to_string().contains("alice"), "{again}");

    // One machine of the network gets only some of the connections.
    let connect = || TcpStream::connect(host_of(&page)).unwrap();
    wait_for("its share", || {
        let quiet: Vec<_> = (0..CONNECTIONS_OF_MACHINE_MAX).map(|_| connect()).collect();
        let _ = connect().read_to_end(&mut Vec::new());
        (quiet.iter().all(is_open) && guest.ask(&page, &["--interface", "127.0.0.9"]).status == 200)
            .then_some(())
    });
    alice.ok(&["guest-links", "--end", "all"]);
    wait_for("the closed port", || TcpStream::connect(host_of(&page)).is_err().then_some(()));
}

#[test]
fn a_hundred_guests_come_at_once_idle_ones_give_way_and_the_user_loses_nothing() {
    let world = World::new();
    let alice = alone(&world);
    let gallery = Gallery::start(&alice, &[]);
    let (browser, page) = (gallery.enter(), link(&alice, &[]));
    let connect = || TcpStream::connect(host_of(&page)).unwrap();
    let path = page.strip_prefix(origin_of(&page)).unwrap();
    let ask = || {
        let (mut stream, request) =
            (connect(), format!("GET {path}api/months HTTP/1.1\r\nHost: {}\r\n\r\n", host_of(&page)));
        stream.write_all(request.as_bytes()).unwrap();
        stream
    };
    let assert_answered = |mut stream: &TcpStream| {
        let mut status = [0; 12];
        stream.read_exact(&mut status).unwrap();
        assert_eq!(&status, b"HTTP/1.1 200");
    };
    // A browser opens six.
    let mut streams: Vec<_> = (0..600).map(|_| ask()).collect();
    streams.iter().for_each(assert_answered);
    // More than the port takes, unless it closes the idle ones.
    platform::process::allow_open_files(4096).unwrap();
    streams.extend((0..GUEST_CONNECTIONS_KEPT).map(|_| ask()).inspect(assert_answered));
    assert_eq!(browser.get("api/me").status, 200);
}

#[test]
fn a_link_works_through_the_nginx_block_of_the_guide_and_guessing_is_slowed() {
    if !are_installed(&["curl", "nginx", "openssl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    // While this port of 127.0.0.1 is held, no other test takes it at nginx's address.
    let held = TcpListener::bind("127.0.0.1:0").unwrap();
    let public = format!("127.0.0.80:{}", held.local_addr().unwrap().port());
    for wrong in
        ["photos.example.org", "https://", "https://a b", "https://a:0", "https://u@a", "https://a/?b"]
    {
        assert_eq!(alice.run(&["guest-proxy", wrong], "").code, 2, "{wrong}");
    }
    assert_eq!(
        alice.json(&["guest-proxy", "HTTPS://Example.org:443/Photos/"])["url"],
        "https://example.org/Photos"
    );
    let proxy = alice.json(&["guest-proxy", &format!("https://{public}")]);
    let block = GUIDE.split_once("```nginx").unwrap().1.split_once("```").unwrap().0;
    let block = block
        .replace("http://127.0.0.1:8490", text(&proxy, "upstream"))
        .replace("listen 443", &format!("listen {public}"))
        .replace("/etc/ssl/photos/", &world.path("").display().to_string());
    let temporary =
        ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|it| format!("{it}_temp_path {it};"));
    let config = format!(
        "daemon off; master_process off; pid pid; events {{}} http {{ {} {block} }}",
        temporary.join(" ")
    );
    std::fs::write(world.path("nginx.conf"), config).unwrap();
    let words = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout photos.key -out photos.crt -subj /CN=a";
    assert!(
        Command::new("openssl")
            .args(words.split(' '))
            .current_dir(world.path(""))
            .output()
            .unwrap()
            .status
            .success()
    );
    let mut nginx = Command::new("nginx");
    let _nginx = Up::not_ready(
        nginx
            .args(["-e", "stderr", "-c", "nginx.conf", "-p"])
            .arg(world.path(""))
            .capture_output()
            .spawn()
            .unwrap(),
    );

    let (guest, page) = (guest(&world), link(&alice, &["--add", "--originals"]));
    assert_eq!(host_of(&page), public);
    guest.wait_for_status(&page, 200);
    assert_eq!(guest.ask(page.trim_end_matches('/'), &["-L"]).status, 200);
    // More than the megabyte that nginx takes by default.
    let photo = world::bitmap(1000, 700);
    assert_eq!(add(&world, &guest, &page, "a.bmp", &photo)["added"], 1);
    assert_eq!(guest.get(&format!("{page}small/{}", hash_of(&photo))).head("content-type"), "image/jpeg");
    let part = guest.ask(&format!("{page}original/{}", hash_of(&photo)), &["-r", "1000-1999"]);
    assert_eq!((part.status, &part.body[..]), (206, &photo[1000..2000]));

    // The guesser is told apart by the address that nginx reports, whatever it claims itself.
    let guess = |number: usize| {
        let claim = format!("X-Forwarded-For: 192.0.2.{number}");
        guest.ask(&format!("https://{public}/guest/{number:032x}/"), &["-H", &claim]).status
    };
    assert!((0..WRONG_LINKS_MAX).all(|number| guess(number) == 404));
    // A try comes back every three seconds, and may do so just before the right link is opened.
    let unseen = wait_for("a right link that is held up too", || {
        let unseen = link(&alice, &[]);
        assert!((0..WRONG_LINKS_MAX).any(|number| guess(number) == 429));
        (guest.get(&unseen).status == 429).then_some(unseen)
    });
    assert_eq!(guest.get(&page).status, 200, "who was in stays in");
    assert_eq!(guest.ask(&unseen, &["--interface", "127.0.0.9"]).status, 200);

    alice.ok(&["guest-proxy", "--off"]);
    guest.wait_for_status(&page, 502);
    assert_eq!(alice.json(&["guest-links"])["links"], json!([]));
}

#[test]
fn what_guests_say_and_add_reaches_all_members_under_their_names() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob, guest) = (world.home("alice"), world.home("bob"), guest(&world));
    let page = link(&alice, &["--comment", "--add", "--label", "Wedding"]);
    assert_eq!(add(&world, &guest, &page, "cake.bmp", &world::bmp(1))["added"], 1);
    alice.ok(&["comment", "cake.bmp", "Anna (guest): between us"]);
    let talk = |page: &str, browser: &str, deed: Value| {
        guest.post(
            page,
            &format!("api/talk/{}", hash_of(&world::bmp(1))),
            &json!({"browser": browser, "deed": deed}).to_string(),
        )
    };
    let lines = |page: &str, browser: &str, deed: Value| {
        talk(page, browser, deed).json()["lines"].as_array().unwrap().clone()
    };
    let comment = |name: &str, text: &str| json!({"comment": {"name": name, "text": text}});
    let heart = json!({"heart": {"name": "bob"}});

    assert_eq!(talk(&link(&alice, &[]), "a", heart.clone()).status, 403);
    let at = lines(&page, "a", heart.clone())[0]["at"].take();
    assert_eq!(lines(&page, "a", heart).len(), 1, "one heart for a browser, and nothing of members");
    assert_eq!(lines(&page, "b", json!({"take_back": {"at": at}}))[0]["mine"], false);
    assert!(lines(&link(&alice, &["--comment"]), "a", Value::Null).is_empty());
    let (name, long) = ("\u{1f382}".repeat(24), "\u{1f382}".repeat(400));
    for wrong in [
        comment(" ", "hi"),
        comment("a\u{1b}[2J", "hi"),
        comment("Anna", ""),
        comment(&format!("{name}x"), "hi"),
        comment("Anna", &format!("{long}x")),
    ] {
        assert!((400..500).contains(&talk(&page, "b", wrong.clone()).status), "{wrong}");
    }
    let at = lines(&page, "b", comment(&name, &long))[1]["at"].take();
    assert_eq!(lines(&page, "b", json!({"take_back": {"at": at}})).len(), 1);

    // The maker's undo passes over what guests did.
    alice.ok(&["undo"]);
    world.sync(&["alice", "bob"]);
    let info = bob.json(&["info", "cake.bmp"]);
    let comments = info["image"]["comments"].as_array().unwrap();
    assert_eq!(
        Vec::from_iter(comments.iter().map(|it| (text(it, "user"), text(it, "text")))),
        [("bob (guest)", "♥")]
    );
    assert_eq!(info["guest"], "Wedding (guest)");
    assert!(bob.ok(&["log"]).contains("alice, for Wedding (guest), added cake.bmp"));
}

#[test]
fn guests_read_only_the_answers_to_their_own_link() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob, guest) = (world.home("alice"), world.home("bob"), guest(&world));
    let (page, other_page) = (link(&alice, &["--comment", "--add"]), link(&alice, &["--comment"]));
    assert_eq!(add(&world, &guest, &page, "cake.bmp", &world::bmp(1))["added"], 1);
    let talk = |page: &str, deed: Value| {
        let route = format!("api/talk/{}", hash_of(&world::bmp(1)));
        let said = guest.post(page, &route, &json!({"browser": "a", "deed": deed}).to_string()).json();
        let line = |it: &Value| format!("{}: {}", text(it, "name"), text(it, "text"));
        Vec::from_iter(said["lines"].as_array().unwrap().iter().map(line))
    };
    talk(&page, json!({"comment": {"name": "Anna", "text": "whose?"}}));

    let info = alice.json(&["info", "cake.bmp"]);
    assert_eq!(info["guest"], "a guest");
    let link_id = &info["image"]["comments"][0]["link"];

    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let comment = |fields: Value| {
        browser.act(&json!({"command": "comment", "images": these(&alice, &["cake.bmp"]), "fields": fields}))
    };
    comment(json!({"words": ["between us"]}));
    comment(json!({"words": ["mine"], "to_link": link_id}));
    alice.ok(&["comment", "cake.bmp", "between us too"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["comment", "cake.bmp", "and us"]);
    world.sync(&["alice", "bob"]);

    assert_eq!(talk(&page, Value::Null), ["Anna: whose?", "alice: mine"]);
    assert!(talk(&other_page, Value::Null).is_empty());
    assert_eq!(bob.ok(&["comments", "cake.bmp"]).matches("to guests too").count(), 1);

    // A decoder's words are for members.
    let cut = add(&world, &guest, &page, "cut.bmp", &world::bitmap(100, 100)[..1000]);
    assert_eq!(cut["failed"][0]["message"], "the file is damaged or incomplete", "{cut}");
}
