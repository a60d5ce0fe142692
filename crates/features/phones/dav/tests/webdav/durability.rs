//! What was acknowledged reaches the album, and a ledger that may lack it is never listed.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use dav::{Fate, Tree};

use super::{Server, texts};

#[test]
fn a_ledger_that_is_missing_copied_damaged_or_old_answers_nothing_and_loses_no_file() {
    let mishaps: [fn(&Path, String); 4] = [
        |ledger, _| fs::remove_file(ledger).unwrap(),
        |ledger, text| {
            fs::write(ledger.with_extension("copy"), text).unwrap();
            fs::rename(ledger.with_extension("copy"), ledger).unwrap();
        },
        |ledger, text| fs::write(ledger, text.replace("a.jpg", "c.jpg")).unwrap(),
        |ledger, text| fs::write(ledger, text.split_inclusive('\n').take(2).collect::<String>()).unwrap(),
    ];
    for mishap in mishaps {
        let mut server = Server::new();
        server.expect(201, "PUT /f/a.jpg", "1");
        server.expect(201, "PUT /f/b.jpg", "2");
        server.tree().publish();
        let ledger = server.folder.0.join("ledger");
        mishap(&ledger, fs::read_to_string(&ledger).unwrap());
        for _ in 0..2 {
            server.restart();
            server.expect(503, "PROPFIND /f", "");
            let mut waiting = server.settle(None);
            waiting.sort();
            assert_eq!(waiting, ["a.jpg=1", "b.jpg=2"]);
        }
        assert!(!server.folder.delete_if_empty());
    }
}

#[test]
fn a_torn_last_line_costs_only_its_own_change() {
    let mut server = Server::new();
    assert!(Tree::open(server.folder.clone(), &[]).is_err(), "one process has it");
    server.expect(201, "PUT /f/a.jpg", "1");
    let before = server.expect(207, "PROPFIND /f", "");
    for cut in [1, 2, 30] {
        server.expect(201, "MKCOL /f/b", "");
        let ledger = fs::File::options().write(true).open(server.folder.0.join("ledger")).unwrap();
        ledger.set_len(ledger.metadata().unwrap().len() - cut).unwrap();
        server.restart();
        assert_eq!(server.expect(207, "PROPFIND /f", ""), before);
    }
}

#[test]
fn a_long_ledger_is_written_anew() {
    let mut server = Server::new();
    server.expect(
        201,
        &format!("PUT /f{}|X-NC-WebDAV-Auto-Mkcol: 1", "/d".repeat(dav::limits::DEPTH_MAX)),
        "1",
    );
    for time in 0..1100 {
        server.expect(
            207,
            "PROPPATCH /f/d",
            &format!("<prop xmlns='DAV:'><lastmodified>{time}</lastmodified></prop>"),
        );
    }
    let before = server.expect(207, "PROPFIND /f", "");
    assert!(before.contains("01 Jan 1970 00:18:19"));
    assert!(fs::read_to_string(server.folder.0.join("ledger")).unwrap().lines().count() < 100);
    server.restart();
    assert_eq!((server.expect(207, "PROPFIND /f", ""), server.settle(None)), (before, vec!["d=1".into()]));
}

#[test]
fn temporary_files_wait_for_their_name_and_refused_ones_are_kept() {
    let server = Server::new();
    for (name, content) in
        [("a.jpg.tacitpart", "1"), ("._a.jpg", "2"), ("b.jpg", ""), (".thumbnails/c.jpg", "3")]
    {
        server.expect(201, &format!("PUT /f/{name}|X-NC-WebDAV-Auto-Mkcol: 1"), content);
    }
    assert_eq!(server.tree().publish(), 0);
    server.expect(201, "MOVE /f/a.jpg.tacitpart|Destination: /f/a.jpg", "");
    server.expect(204, "PUT /f/b.jpg", "4");
    assert_eq!(server.settle(Some(Fate::Refused("damaged".into()))), ["a.jpg=1", "b.jpg=4"]);
    for name in ["a.jpg", "._a.jpg", "b.jpg", ".thumbnails"] {
        server.expect(204, &format!("DELETE /f/{name}"), "");
    }
    assert_eq!(server.folder.file_count(), 2);
}

/// As in nextcloud/android #16456, where the app sends an empty file after it has deleted its own.
#[test]
fn a_photo_that_is_overwritten_by_nothing_is_still_added() {
    let server = Server::new();
    server.expect(201, "PUT /f/a.jpg", "1");
    server.expect(204, "PUT /f/a.jpg", "");
    assert_eq!(server.settle(None), ["a.jpg=1"]);
}

#[test]
fn sides_outlast_a_restart_and_a_torn_line_and_stay_out_of_the_ledger() {
    let mut server = Server::new();
    for (name, sides) in [("a.jpg", (800, 400)), ("b.jpg", (30, 20))] {
        server.expect(201, &format!("PUT /f/{name}"), name);
        server.settle(Some(Fate::Added(name.into())));
        let ledger = fs::read(server.folder.0.join("ledger")).unwrap();
        let (number, _) = server.tree().without_sides(9)[0];
        server.tree().note_sides([(number, Some(sides))]).unwrap();
        assert_eq!(fs::read(server.folder.0.join("ledger")).unwrap(), ledger);

        let file = server.folder.0.join("sides");
        fs::write(&file, fs::read_to_string(&file).unwrap() + "\n[\"b.jpg\",3,2").unwrap();
        server.restart();
    }

    let wanted = "<prop xmlns='DAV:'><metadata-photos-size xmlns='http://nextcloud.org/ns'/></prop>";
    assert_eq!(texts(&server.expect(207, "PROPFIND /f", wanted), "width"), ["800", "30"]);
}

#[test]
fn the_fingerprint_stays_only_if_the_tree_is_as_it_was_closed() {
    let mut server = Server::new();
    let fingerprint = |server: &Server| {
        let wanted = "<prop xmlns='DAV:'><data-fingerprint xmlns='http://owncloud.org/ns'/></prop>";
        texts(&server.expect(207, "PROPFIND /f|Depth: 0", wanted), "oc:data-fingerprint")[0].to_owned()
    };
    let ledger = server.folder.0.join("ledger");
    let snapshot = fs::read(&ledger).unwrap();
    server.expect(201, "PUT /f/a.jpg", "1");
    server.settle(Some(Fate::Removed));

    for is_set_back in [false, true] {
        let before = fingerprint(&server);
        let closing = server.tree().closing();
        if is_set_back {
            fs::write(&ledger, &snapshot).unwrap();
        }
        server.restart();
        Arc::get_mut(server.tree.as_mut().unwrap()).unwrap().resume(closing);
        assert_eq!(fingerprint(&server) != before, is_set_back);
    }
}
