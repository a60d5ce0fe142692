//! Odd and wrong requests, and each limit.

use axum::body::Body;
use dav::limits::*;

use super::{Server, texts};

#[test]
fn odd_names_come_back_as_they_were_sent_and_none_leaves_the_tree() {
    let server = Server::new();
    let long = "x".repeat(NAME_BYTES_MAX);
    let names = [
        "a%20b%2B%23%25%26%3C%3F%3B.jpg",
        "%C3%A9.jpg",
        "e%CC%81.jpg",
        "A.jpg",
        "a.jpg",
        "a%5C..%5Cb",
        "%252e%252e",
        "CON",
        &long,
    ];
    for name in names {
        server.expect(201, &format!("PUT /f/{name}"), name);
        assert!(texts(&server.expect(207, "PROPFIND /f", ""), "d:href").contains(&&*format!("/f/{name}")));
        assert_eq!(server.expect(200, &format!("GET //f//{name}"), ""), name);
    }
    for name in
        ["../a", "%2e%2E/a", "..%2fa", "a%00", "a%0a", "%ff", "%c0%ae%c0%ae", ".", &format!("{long}x")]
    {
        server.expect(400, &format!("PUT /f/{name}"), "x");
        server.expect(400, &format!("MOVE /f/a.jpg|Destination: http://host/f/{name}"), "");
    }
    for outside in ["/g/a", "/u/a", "/f", "nonsense"] {
        server.expect(403, &format!("COPY /f/a.jpg|Destination: {outside}"), "");
    }
    server.expect(403, "DELETE /f/", "");
    assert_eq!(server.settle(None).len(), names.len());
}

#[test]
fn xml_has_limits() {
    let server = Server::new();
    let nested = |depth| "<a>".repeat(depth) + &"</a>".repeat(depth);
    let many = |count| format!("<prop xmlns='DAV:'>{}</prop>", "<a/>".repeat(count));
    for (status, body) in [
        (207, nested(XML_DEPTH_MAX)),
        (400, nested(XML_DEPTH_MAX + 1)),
        (207, many(PROPERTIES_MAX)),
        (400, many(PROPERTIES_MAX + 1)),
        (207, " ".repeat(BODY_BYTES_MAX)),
        (413, " ".repeat(BODY_BYTES_MAX + 1)),
        (207, format!("\u{feff}<?xml version='1.0'?>\r\n{}\r\n", many(1))),
    ] {
        server.expect(status, "PROPFIND /f", &body);
    }
    for body in
        ["<a>", "<a></b>", "text", "<x:a/>", "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>", "<a xmlns='\"'/>"]
    {
        server.expect(400, "PROPFIND /f", body);
    }
    server.expect(403, "PROPFIND /f|Depth: infinity", "");
    server.expect(400, "PROPFIND /f|Depth: 2", "");
    server.expect(405, "LOCK /f", "");
}

#[test]
fn a_file_that_is_not_as_stated_leaves_nothing() {
    let server = Server::new();
    let sha256 = "SHA256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
    let checksums = [
        "SHA1:A9993E364706816ABA3E25717850C26C9CD0D89D",
        "MD5:900150983cd24fb0d6963f7d28e17f72",
        "Adler32:24d0127",
        sha256,
    ];
    for checksum in checksums {
        server.expect(400, &format!("PUT /f/a.jpg|OC-Checksum: {checksum}"), "abd");
    }
    for header in [
        "OC-Total-Length: 4", "X-Expected-Entity-Length: 2", "OC-Total-Length: -1",
        "Content-Range: bytes 0-2/9",
    ] {
        server.expect(400, &format!("PUT /f/a.jpg|{header}"), "abc");
    }
    server.expect(413, &format!("PUT /f/a.jpg|Content-Length: {}", FILE_BYTES_MAX + 1), "");
    server.expect(412, "PUT /f/a.jpg|If-Match: \"other\"", "abc");
    let cut = futures_util::stream::iter([Ok(vec![7; 1 << 20]), Err(std::io::Error::other("cut"))]);
    assert_eq!(server.ask("PUT /f/a.jpg", Body::from_stream(cut)).0, 400);
    server.expect(404, "HEAD /f/a.jpg", "");
    assert_eq!(
        (server.folder.file_count(), std::fs::read_dir(server.folder.0.join("tmp")).unwrap().count()),
        (0, 0)
    );
    server.tree().publish();
    assert_eq!(server.folder.summary().refused[0].why, "it broke off before its end");

    server.expect(201, "PUT /f/a.jpg|If-None-Match: *|X-OC-Mtime: 99999999999999999", "abc");
    server.expect(412, "PUT /f/a.jpg|If-None-Match: *", "abc");
    for checksum in checksums {
        server.expect(204, &format!("PUT /f/a.jpg|OC-Checksum: {checksum}"), "abc");
    }
    server.tree().publish();
    assert_eq!(server.folder.summary().refused, []);
    server.expect(201, "PUT /f/a.txt", "x");
    server.expect(415, &format!("PUT /f/b.txt|Content-Length: {OTHER_BYTES_MAX}"), "");
    assert_ne!(server.ask(&format!("PUT /f/b.txt|Content-Length: {}", OTHER_BYTES_MAX - 1), "").0, 415);
}

#[test]
fn chunks_of_each_client_are_joined_only_when_all_are_there() {
    let mut server = Server::new();
    let namings: [fn(usize) -> String; 4] = [
        |n| format!("{:06}", n + 1),
        |n| format!("{}", n + 1),
        |n| format!("{n:016}"),
        |n| format!("{:015}-{:015}", 2 * n, 2 * n + 1),
    ];
    for (index, name) in namings.into_iter().enumerate() {
        let join = format!("MOVE /u/t/.file|Destination: /f/{index}.mov");
        server.expect(404, "PUT /u/t/1", "");
        server.expect(201, "MKCOL /u/t", "");
        server.expect(400, &join, "");
        server.expect(400, "PUT /u/t/x", "");
        for n in (0..11).rev().filter(|n| *n != 4) {
            server.expect(201, &format!("PUT /u/t/{}|OC-Total-Length: 22", name(n)), &format!("{n:02}"));
        }
        server.expect(400, &join, "");
        server.restart();
        assert_eq!(texts(&server.expect(207, "PROPFIND /u/t", ""), "d:getcontentlength"), ["2"; 10]);
        server.expect(201, &format!("PUT /u/t/{}", name(4)), "04");
        server.expect(400, &format!("{join}|OC-Total-Length: 24"), "");
        server.expect(400, &format!("{join}|OC-Checksum: SHA1:00"), "");
        server.expect(201, &format!("{join}|OC-Total-Length: 22"), "");
        assert_eq!(server.settle(Some(dav::Fate::Removed)), [format!("{index}.mov=0001020304050607080910")]);
    }
}

#[test]
fn transfers_and_chunks_are_limited() {
    let mut server = Server::new();
    let all = server.folder.0.join("chunks");
    server.expect(201, "MKCOL /u/t", "");
    let transfer = std::fs::read_dir(&all).unwrap().next().unwrap().unwrap().path();
    (1..CHUNKS_MAX).for_each(|n| std::fs::write(transfer.join(n.to_string()), "").unwrap());
    server.expect(201, &format!("PUT /u/t/{CHUNKS_MAX}"), "x");
    server.expect(413, "PUT /u/t/0", "x");
    platform::disk::set_modified(&transfer, std::time::SystemTime::now() - TRANSFER_LIFE * 2).unwrap();
    server.restart();
    server.expect(404, "PROPFIND /u/t", "");
    (0..TRANSFERS_MAX).for_each(|n| std::fs::create_dir(all.join(n.to_string())).unwrap());
    server.expect(201, "MKCOL /u/t", "");
    assert_eq!(std::fs::read_dir(&all).unwrap().count(), TRANSFERS_MAX);
}

#[test]
fn a_tree_is_limited_in_depth_and_entries() {
    let server = Server::new();
    server.expect(201, &format!("PUT /f{}|X-NC-WebDAV-Auto-Mkcol: 1", "/d".repeat(DEPTH_MAX)), "x");
    server.expect(400, &format!("MKCOL /f{}", "/d".repeat(DEPTH_MAX + 1)), "");
    server.expect(201, "MKCOL /f/a", "");
    server.expect(400, "MOVE /f/d|Destination: /f/a/d", "");
    // Each round doubles the folder.
    for round in 0..ENTRIES_MAX.ilog2() {
        server.expect(201, "COPY /f/a|Destination: /f/b", "");
        server.expect(201, &format!("MOVE /f/b|Destination: /f/a/{round}"), "");
    }
    server.expect(507, "COPY /f/a|Destination: /f/b", "");
}
