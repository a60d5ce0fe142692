//! The Nextcloud apps as viewers. The requests are those that the sources of the Android app and of the iOS app make.

use super::super::acts::alone;
use super::super::curl::text;
use super::Phone;
use super::clients::{nextcloudcmd, program};
use crate::readers::are_installed;
use crate::world::{World, bitmap, bmp};
use dav::limits::{SEARCH_CONDITIONS_MAX, SEARCH_ORDERS_MAX};
use testkit::films::write_film;

const PROPERTIES: &str = "<d:prop><d:getetag/><d:getlastmodified/><oc:id/><oc:fileid/><oc:favorite/><nc:has-preview/>\
    <nc:metadata-photos-size/></d:prop>";
const NAMESPACES: &str =
    "xmlns:d='DAV:' xmlns:oc='http://owncloud.org/ns' xmlns:nc='http://nextcloud.org/ns'";
const NEWEST_FIRST: &str = "<d:order><d:prop><d:getlastmodified/></d:prop><d:descending/></d:order>";

fn compare(how: &str, property: &str, literal: &str) -> String {
    format!("<d:{how}><d:prop><{property}/></d:prop><d:literal>{literal}</d:literal></d:{how}>")
}

/// The condition of the Media tab.
fn media_between(after: &str, before: &str) -> String {
    let kinds = ["image/%", "video/%"].map(|kind| compare("like", "d:getcontenttype", kind)).concat();
    let times = compare("lt", "d:getlastmodified", before) + &compare("gt", "d:getlastmodified", after);
    format!("<d:and>{times}<d:or>{kinds}</d:or></d:and>")
}

fn search_body(phone: &Phone, condition: &str, orders: &str, limit: usize) -> Vec<u8> {
    let user = phone.told("user");
    let body = format!(
        "<?xml version=\"1.0\"?><d:searchrequest {NAMESPACES}><d:basicsearch><!-- a comment --><d:select>{PROPERTIES}</d:select>\
         <d:from><d:scope><d:href>/files/{user}</d:href><d:depth>infinity</d:depth></d:scope></d:from>\
         <d:where>{condition}</d:where><d:orderby>{orders}</d:orderby><d:limit><d:nresults>{limit}</d:nresults></d:limit>\
         </d:basicsearch></d:searchrequest>"
    );
    body.into_bytes()
}

fn values(xml: &str, element: &str) -> Vec<String> {
    let value = |rest: &str| rest.split_once('<').unwrap().0.to_owned();
    xml.split(&format!("<{element}>")).skip(1).map(value).collect()
}

/// The paths that a search finds, as the Android app cuts them out of the addresses.
fn search(phone: &Phone, condition: &str, limit: usize) -> Vec<String> {
    let answer =
        phone.ask(207, "SEARCH /remote.php/dav", &search_body(phone, condition, NEWEST_FIRST, limit));
    let root = format!("/remote.php/dav/files/{}/", phone.told("user"));
    values(answer.text(), "d:href").iter().map(|href| href.strip_prefix(&root).unwrap().to_owned()).collect()
}

fn property(phone: &Phone, path: &str, element: &str) -> String {
    let body = format!("<d:propfind {NAMESPACES}>{PROPERTIES}</d:propfind>");
    let listing = phone.ask(207, &format!("PROPFIND F/{path}|Depth: 0"), body.as_bytes());
    values(listing.text(), element).pop().unwrap_or_else(|| panic!("no {element} in {}", listing.text()))
}

fn preview_request(phone: &Phone, path: &str, side: u64) -> String {
    let number = property(phone, path, "oc:fileid");
    format!("GET /index.php/core/preview?fileId={number}&x={side}&y={side}&a=1&mode=cover&forceIcon=0")
}

#[test]
fn the_apps_get_sides_previews_and_films_of_their_own_files_only() {
    if !are_installed(&["curl", "identify"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &[]);
    let other = Phone::connect(&world, &alice, &[]);
    write_film(&world.path("film.mp4"), 300_000);
    let film = std::fs::read(world.path("film.mp4")).unwrap();
    let put = phone.ask(201, "PUT F/wide.bmp", &bitmap(800, 400));
    phone.ask(201, "PUT F/film.mp4", &film);
    phone.ask(201, "PUT F/notes.txt", b"no photo");
    phone.settled(&alice, 3);

    let id = property(&phone, "wide.bmp", "oc:id");
    assert_eq!(id, format!("00000002oc{}", phone.told("id")));
    assert_eq!(id, put.head("oc-fileid"));
    assert_eq!(property(&phone, "wide.bmp", "nc:has-preview"), "true");
    assert_eq!(property(&phone, "notes.txt", "nc:has-preview"), "false");
    let can = phone.ask(200, "GET /ocs/v2.php/cloud/capabilities", b"").json();
    assert_eq!(can["ocs"]["data"]["version"]["extendedSupport"], true);

    let picture = |request: &str| {
        std::fs::write(world.path("preview"), phone.ask(200, request, b"").body).unwrap();
        let output = program(&world, "identify").args(["-format", "%m %wx%h", "preview"]).output().unwrap();
        String::from_utf8(output.stdout).unwrap()
    };
    let small = preview_request(&phone, "wide.bmp", 256);
    assert_eq!(picture(&small), "JPEG 512x256");
    assert_eq!(picture(&preview_request(&phone, "wide.bmp", u64::MAX)), "JPEG 800x400");
    assert_eq!(picture("GET /index.php/apps/files/api/v1/thumbnail/128/128/wide.bmp"), "JPEG 512x256");
    let by_path = "GET /index.php/core/preview.png?file=%2Fwide.bmp&x=256&y=256&a=1";
    assert_eq!(picture(by_path), "JPEG 512x256");
    other.ask(404, by_path, b"");
    phone.ask(404, &preview_request(&phone, "notes.txt", 256), b"");
    phone.ask(400, "GET /index.php/core/preview?fileId=a&x=1&y=1", b"");
    phone.ask(401, &format!("{small}|Authorization:"), b"");
    other.ask(404, &small, b"");

    // The player has no password.
    let wish = format!("fileId={}", property(&phone, "film.mp4", "oc:fileid"));
    let direct = "POST /ocs/v2.php/apps/dav/api/v1/direct?format=json";
    let link = phone.ask(200, direct, wish.as_bytes()).json();
    let stream = text(&link["ocs"]["data"], "url");
    let part = phone.curl.ask(stream, &["-r", "1000-"]);
    assert!(part.status == 206 && part.body == film[1000..]);
    other.ask(404, direct, wish.as_bytes());
    let forged =
        stream.replace(&format!("{}-{}-", phone.told("id"), &wish[7..]), &format!("{}-2-", phone.told("id")));
    assert_eq!(phone.curl.get(&forged).status, 403);

    // The sides outlast a purge and a restart. The picture does not.
    alice.ok(&["purge", "wide.bmp", "-a", "camera", "--yes"]);
    phone.ask(404, &small, b"");
    up.kill();
    let _up = alice.up(&[]);
    phone.wait_until_served();
    assert_eq!(["width", "height"].map(|side| property(&phone, "wide.bmp", side)), ["800", "400"]);

    phone.ask(404, "GET /ocs/v2.php/core/apppassword", b"");
    phone.ask(200, "DELETE /ocs/v2.php/core/apppassword", b"");
    phone.ask(401, "PROPFIND F/", b"");
    assert_eq!(phone.curl.get(stream).status, 403);
    other.ask(207, "PROPFIND F/", b"");
}

#[test]
fn a_search_leaves_out_nothing_that_android_would_delete() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    world.image("shared.bmp", 9);
    alice.ok(&["add-image", "shared.bmp"]);
    alice.ok(&["set-date", "shared.bmp", "--to", "2019-05-04"]);
    let phone = Phone::connect(&world, &alice, &[]);
    phone.ask(201, "MKCOL F/Camera", b"");
    phone.ask(201, "PUT F/Camera/purged.bmp|X-OC-Mtime: 1700000300", &bmp(1));
    phone.ask(201, "PUT F/Camera/burst%201.bmp|X-OC-Mtime: 1700000200", &bmp(2));
    phone.ask(201, "PUT F/Camera/burst%202.bmp|X-OC-Mtime: 1700000200", &bmp(3));
    phone.ask(201, "PUT F/refused.dng|X-OC-Mtime: 1700000100", b"no photo");
    phone.ask(201, "PUT F/timeless.bmp|X-OC-Mtime: 0", &bmp(4));
    phone.ask(201, "PUT F/notes.txt|X-OC-Mtime: 1700000250", b"no photo");
    phone.settled(&alice, 6);
    alice.ok(&["purge", "purged.bmp", "-a", "camera", "--yes"]);

    assert!(phone.ask(200, "OPTIONS /remote.php/dav", b"").head("allow").contains("SEARCH"));
    let all =
        ["Camera/purged.bmp", "Camera/burst%201.bmp", "Camera/burst%202.bmp", "refused.dng", "timeless.bmp"];
    let android = media_between("0", "1800000000");
    assert_eq!(search(&phone, &android, 150), all);
    assert_eq!(search(&phone, &android, 2), all[..3]);
    assert_eq!(search(&phone, &media_between("0", "1700000200"), 150), all[3..]);

    // iOS writes times with an offset, and asks for files without a date of capture apart.
    let ios = media_between("2023-11-14T23:15:00+01:00", "2023-11-14T22:18:20Z");
    let undated = "<d:not><d:is-defined><d:prop><nc:metadata-photos-original_date_time/></d:prop></d:is-defined></d:not>";
    assert_eq!(search(&phone, &format!("<d:and>{ios}{undated}</d:and>"), 100), all[1..3]);
    assert_eq!(search(&phone, &compare("like", "d:displayname", "%URST&#32;2%"), 0), all[2..3]);
    assert!(search(&phone, &compare("eq", "oc:favorite", "yes"), 0).is_empty());

    // A phone that sees the albums may have copies of their files too.
    let viewer = Phone::connect(&world, &alice, &["--see"]);
    let shared = "Albums/trip/2019/05/shared.bmp";
    let by_number = compare("eq", "oc:fileid", &property(&viewer, shared, "oc:fileid"));
    assert!(search(&viewer, &android, 150).contains(&shared.to_owned()));
    assert_eq!(search(&viewer, &by_number, 0), [shared]);
    let preview = preview_request(&viewer, shared, 256);
    assert_eq!(viewer.ask(200, &preview, b"").head("content-type"), "image/jpeg");
    phone.ask(404, &preview, b"");
    phone.ask(404, "SEARCH /remote.php/dav", &search_body(&viewer, &android, NEWEST_FIRST, 1));

    for (more, status) in [(0, 207), (1, 400)] {
        let conditions =
            format!("<d:or>{}</d:or>", "<d:is-collection/>".repeat(SEARCH_CONDITIONS_MAX - 1 + more));
        let orders = NEWEST_FIRST.repeat(SEARCH_ORDERS_MAX + more);
        phone.ask(status, "SEARCH /remote.php/dav", &search_body(&phone, &conditions, "", 1));
        phone.ask(status, "SEARCH /remote.php/dav", &search_body(&phone, &android, &orders, 1));
    }
    phone.ask(400, "SEARCH /remote.php/dav", &search_body(&phone, "<d:contains>a</d:contains>", "", 1));
    phone.ask(400, "SEARCH /remote.php/dav", b"<d:searchrequest");
}

#[test]
fn a_sync_of_the_albums_follows_a_removal_after_a_restart() {
    if !are_installed(&["curl", "nextcloudcmd"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let up = alice.up(&[]);
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    alice.ok(&["add-image", "a.bmp", "b.bmp"]);
    alice.ok(&["set-date", "a.bmp", "b.bmp", "--to", "2019-05-04"]);
    let phone = Phone::connect(&world, &alice, &["--see"]);
    std::fs::create_dir(world.path("mirror")).unwrap();
    let sync = || {
        let mut client = program(&world, "nextcloudcmd");
        client.args([
            "--non-interactive",
            "--path",
            "/Albums",
            "-u",
            phone.told("user"),
            "-p",
            phone.told("password"),
        ]);
        let output = client.args(["mirror", phone.told("url")]).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        ["a.bmp", "b.bmp"].map(|name| world.path("mirror/trip/2019/05").join(name).exists())
    };
    assert_eq!(sync(), [true, true]);

    let tag = property(&phone, "Albums", "d:getetag");
    up.kill();
    let _up = alice.up(&[]);
    phone.wait_until_served();
    alice.ok(&["purge", "a.bmp", "--yes"]);
    crate::world::wait_for("a new tag", || (property(&phone, "Albums", "d:getetag") != tag).then_some(()));
    assert_eq!(sync(), [false, true]);
}

#[test]
fn a_sync_of_the_whole_account_follows_removals_after_a_restart_and_loses_no_own_file() {
    if !are_installed(&["curl", "nextcloudcmd"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let up = alice.up(&[]);
    world.image("stays.bmp", 1);
    world.image("purged.bmp", 2);
    world.image("redated.bmp", 3);
    // The client sends a file of this size in chunks.
    write_film(&world.path("removed.mov"), 11_000_000);
    alice.ok(&["add-image", "stays.bmp", "purged.bmp", "redated.bmp", "removed.mov"]);
    alice.ok(&["set-date", "stays.bmp", "purged.bmp", "removed.mov", "--to", "2019-05-04"]);
    alice.ok(&["set-date", "redated.bmp", "--to", "2018-01-02"]);

    let phone = Phone::connect(&world, &alice, &["--see"]);
    std::fs::create_dir(world.path("sender")).unwrap();
    let paths = [
        "2019/05/stays.bmp", "2019/05/purged.bmp", "2019/05/removed.mov", "2018/01/redated.bmp",
        "2020/03/redated.bmp",
    ];
    let present = || paths.map(|path| world.path("sender/Albums/trip").join(path).exists());
    // The albums' folders get a new tag each second, and the client looks only into those that have one.
    let sync = || {
        let tag = property(&phone, "Albums", "d:getetag");
        crate::world::wait_for("a new tag", || {
            (property(&phone, "Albums", "d:getetag") != tag).then_some(())
        });
        nextcloudcmd(&world, &phone)
    };
    sync().unwrap();
    assert_eq!(present(), [true, true, true, true, false]);

    up.kill();
    let _up = alice.up(&[]);
    phone.wait_until_served();
    alice.ok(&["purge", "purged.bmp", "--yes"]);
    alice.ok(&["remove-image", "removed.mov"]);
    alice.ok(&["set-date", "redated.bmp", "--to", "2020-03-04"]);
    sync().unwrap();
    sync().unwrap();
    assert_eq!(present(), [true, false, false, false, true]);
    assert_eq!(alice.names().len(), 2);

    // What no album has had is refused, so the client keeps it. Other clients may send nothing there.
    std::fs::create_dir(world.path("sender/Albums/own")).unwrap();
    world.image("sender/Albums/own/new.bmp", 4);
    assert!(sync().is_err());
    let _ = sync();
    assert!(world.path("sender/Albums/own/new.bmp").exists());
    let purged = std::fs::read(world.path("purged.bmp")).unwrap();
    phone.ask(403, "PUT F/Albums/trip/2019/05/purged.bmp", &purged);
}
