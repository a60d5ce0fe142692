//! Replays what the Nextcloud apps send, according to the sources of the Android app 35 and of NextcloudKit.

use std::process::Command;

use serde_json::json;

use super::super::acts::alone;
use super::super::curl::text;
use super::{Phone, camera};
use crate::readers::{are_installed, output_of};
use crate::world::output::Capture as _;
use crate::world::{World, bmp, wait_for};
use testkit::films::write_film;

const PROPFIND: &[u8] = br#"<?xml version="1.0"?><D:propfind xmlns:D="DAV:" xmlns:oc="http://owncloud.org/ns"><D:prop>
    <oc:favorite/><D:getetag/><D:getlastmodified/><D:getcontentlength/><D:resourcetype/><oc:id/><oc:permissions/><oc:size/>
    <creation_time xmlns="http://nextcloud.org/ns"/><x xmlns="urn:other"/></D:prop></D:propfind>"#;

#[test]
fn the_android_app_logs_in_uploads_and_goes_on_after_a_kill() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &["--label", "pixel"]);
    let [user, password, url] = ["user", "password", "url"].map(|key| phone.told(key));
    assert_eq!(phone.told("code"), format!("nc://login/user:{user}&password:{password}&server:{url}"));
    assert!(url.starts_with("https://127.0.0.2:"));
    assert_eq!(alice.json(&["status"])["album"], "trip");

    let status = phone.ask(200, "GET /status.php|Authorization:", b"").json();
    assert_eq!(
        json!([status["installed"], status["maintenance"], status["version"]]),
        json!([true, false, "32.0.0.0"])
    );
    assert!(
        phone
            .ask(401, "HEAD /remote.php/dav|Authorization:", b"")
            .head("www-authenticate")
            .starts_with("Basic")
    );
    phone.ask(204, "GET /index.php/204|Authorization:", b"");
    for (version, code) in [(1, 100), (2, 200)] {
        let ocs =
            &phone.ask(200, &format!("GET /ocs/v{version}.php/cloud/user?format=json"), b"").json()["ocs"];
        assert_eq!(json!([ocs["meta"]["statuscode"], ocs["data"]["id"]]), json!([code, user]));
    }
    let can = &phone.ask(200, "GET /ocs/v2.php/cloud/capabilities", b"").json()["ocs"]["data"];
    assert!(can["version"]["major"] == 32 && can["capabilities"]["core"]["pollinterval"].is_number());
    phone.ask(404, "GET /ocs/v2.php/apps/notifications/api/v2/notifications", b"").json();
    for (status, request) in [
        (404, "HEAD F/Upload/Camera/"),
        (409, "MKCOL F/Upload/Camera/"),
        (201, "MKCOL F/Upload/"),
        (405, "MKCOL F/Upload/"),
        (200, "HEAD F/Upload/"),
        (404, "HEAD F/Upload/a.bmp"),
        (201, "MKCOL U/9f86"),
    ] {
        phone.ask(status, request, b"");
    }

    // It is killed in the second chunk of a film, just after it has acknowledged a photo.
    write_film(&world.path("film.mp4"), 3_000_000);
    let film = std::fs::read(world.path("film.mp4")).unwrap();
    phone.ask(201, "PUT U/9f86/000001", &film[..2_000_000]);
    let mut slow = phone.curl.command(&phone.address("U/9f86/000002"), &["-u", &phone.account(), "-T", "-"]);
    let mut slow = slow.stdin(std::process::Stdio::piped()).capture_output().spawn().unwrap();
    std::io::Write::write_all(slow.stdin.as_mut().unwrap(), &film[2_000_000..2_900_000]).unwrap();
    let temporary = world.path(&format!("alice/gallery/connections/{}/tmp", phone.told("id")));
    wait_for("half a chunk", || {
        temporary.read_dir().ok()?.flatten().find(|it| it.metadata().is_ok_and(|it| it.len() > 500_000))
    });
    let put = phone.ask(201, "PUT F/Upload/a.bmp|X-OC-Mtime: 1720981805", &bmp(1));
    up.kill();
    slow.wait().unwrap();
    let _up = alice.up(&[]);
    phone.settled(&alice, 1);
    assert_eq!(camera(&alice)["a.bmp"]["taken"], "2024-07-14T18:30:05");

    let chunks = phone.ask(207, "PROPFIND U/9f86|Depth: 1", PROPFIND);
    assert!(
        chunks.text().contains("length>2000000<") && !chunks.text().contains("000002<"),
        "{}",
        chunks.text()
    );
    phone.ask(201, "PUT U/9f86/000002", &film[2_000_000..]);
    phone.ask(201, &format!("MOVE U/9f86/.file|Destination: {}", phone.address("F/Upload/film.mp4")), b"");
    phone.ask(201, "PUT F/Upload/notes.txt", b"no photo");
    phone.ask(201, "PUT F/Upload/broken.jpg", b"no photo either");
    let entry = phone.settled(&alice, 4);
    assert_eq!(
        json!([entry["kept"], entry["refused"][0]["path"], entry["unsafe_images"]]),
        json!([2, "Upload/broken.jpg", 2])
    );
    assert!(camera(&alice).keys().eq(["a.bmp", "film.mp4"]) && alice.names().is_empty());
    assert!(phone.ask(200, "GET F/Upload/film.mp4", b"").body == film);
    assert_eq!(phone.ask(206, "GET F/Upload/notes.txt|Range: bytes=3-", b"").text(), "photo");
    let listing = phone.ask(207, "PROPFIND F/Upload/a.bmp|Depth: 0", PROPFIND);
    for part in [
        format!(
            "<d:href>/remote.php/dav/files/{user}/Upload/a.bmp</d:href><d:propstat><d:prop><d:getetag>{}<",
            put.head("oc-etag")
        ),
        format!("<oc:id>{}</oc:id>", put.head("oc-fileid")),
        "<d:getlastmodified>Sun, 14 Jul 2024 18:30:05 GMT<".to_owned(),
    ] {
        assert!(listing.text().contains(&part), "{part} in {}", listing.text());
    }

    // A request that brings no file does not end a silence.
    let kept = std::fs::read_dir(text(&entry, "kept_in")).unwrap();
    kept.for_each(|file| std::fs::remove_file(file.unwrap().path()).unwrap());
    let summary = world.path(&format!("alice/gallery/connections/{}/summary.json", phone.told("id")));
    let read = || serde_json::from_slice::<serde_json::Value>(&std::fs::read(&summary).unwrap()).unwrap();
    let mut stored = wait_for("the deleted files", || Some(read()).filter(|stored| stored["kept"] == 0));
    for (days, warnings) in [(6, json!(null)), (7, json!(["pixel: silent for 7 days"]))] {
        stored["last_file"] = (node::run::clock_ms() - days * 86_400_000).into();
        std::fs::write(&summary, stored.to_string()).unwrap();
        phone.ask(200, "HEAD F/Upload/a.bmp", b"");
        assert_eq!(alice.json(&["status"])["phones"], warnings);
    }
}

#[test]
fn the_ios_app_logs_in_by_a_typed_address_and_its_live_photos_pair() {
    if !are_installed(&["curl", "ffmpeg", "exiftool"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &[]);
    let flow = phone.ask(200, "POST /index.php/login/v2|Authorization:", b"").json();
    let poll = format!("{}?token={}", text(&flow["poll"], "endpoint"), text(&flow["poll"], "token"));
    let poll = || phone.curl.ask(&poll, &["-X", "POST"]);
    let submit = |password: &str, origin: &str| {
        phone
            .curl
            .ask(
                text(&flow, "login"),
                &["-d", &format!("password={password}"), "-H", &format!("Origin: {origin}")],
            )
            .status
    };
    assert!(phone.curl.get(text(&flow, "login")).text().contains("name=\"password\""));
    let (password, url) = (phone.told("password"), phone.told("url"));
    assert_eq!(
        [submit("wrong", url), submit(password, "https://example.org"), poll().status],
        [403, 403, 404]
    );
    assert_eq!(submit(password, url), 200);
    assert_eq!(
        poll().json(),
        json!({"server": url, "loginName": phone.told("user"), "appPassword": password})
    );
    assert_eq!(poll().status, 404);

    // The photo was taken two hours east of UTC, and its film states only UTC.
    testkit::places::photo(
        &world,
        "photo.jpg",
        &["-DateTimeOriginal=2024:07:14 20:30:05", "-Make=Apple", "-Model=iPhone 15"],
    );
    let photo = |number: u8| [std::fs::read(world.path("photo.jpg")).unwrap(), vec![number]].concat();
    let film = |number: u8| {
        let words = format!(
            "-v error -y -f lavfi -i color=s=32x32:d=0.{number} -metadata creation_time=2024-07-14T18:30:04Z film.mov"
        );
        output_of(Command::new("ffmpeg").args(words.split(' ')).current_dir(world.path("")));
        std::fs::read(world.path("film.mov")).unwrap()
    };
    let heads = "X-OC-CTime: 1720981805.25|X-OC-MTime: 1720990000.5|X-NC-WebDAV-Auto-Mkcol: 1";
    let put =
        |name: &str, bytes: Vec<u8>| phone.ask(201, &format!("PUT F/Photos/2024/{name}|{heads}"), &bytes);
    phone.ask(404, "PROPFIND F/Photos/2024/IMG_1.jpg|Depth: 0", PROPFIND);
    put("IMG_1.jpg", photo(1));
    put("IMG_2.mov", film(2));
    (3..21).for_each(|number| drop(put(&format!("IMG_{number}.jpg"), photo(number))));
    assert_eq!(phone.settled(&alice, 20)["warnings"], json!([]));
    put("IMG_2.jpg", photo(2));
    phone.ask(201, "MKCOL U/A1", b"");
    phone.ask(201, "PUT U/A1/1", &film(1));
    phone.ask(
        201,
        &format!("MOVE U/A1/.file|{heads}|Destination: {}", phone.address("F/Photos/2024/IMG_1.mov")),
        b"",
    );
    let patch = br#"<d:propertyupdate xmlns:d="DAV:" xmlns:nc="http://nextcloud.org/ns"><d:set><d:prop>
        <nc:metadata-files-live-photo>7</nc:metadata-files-live-photo></d:prop></d:set></d:propertyupdate>"#;
    assert!(phone.ask(207, "PROPPATCH F/Photos/2024/IMG_1.jpg", patch).text().contains("200 OK"));
    wait_for("the warning", || phone.settled(&alice, 22)["warnings"][0].as_str()?.find("no place"));
    let images = camera(&alice);
    for stem in ["IMG_1", "IMG_2"] {
        assert_eq!(images[&format!("{stem}.mov")]["stack"]["top"], images[&format!("{stem}.jpg")]["hash"]);
    }
}
