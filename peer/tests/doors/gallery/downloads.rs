//! Downloads state their length, answer HEAD, and go on where they broke off.

use std::process::Command;

use serde_json::json;

use super::acts::{JSON, alone, these};
use super::{Answer, Browser, Gallery};
use crate::readers::{are_installed, assert_unzips_to, output_of};
use crate::world::{self, World};

impl Browser<'_> {
    pub(super) fn get_with(&self, path: &str, heads: &[&str]) -> Answer {
        self.gallery.ask(&format!("GET {}{path}", self.place), &[&[&*self.cookie], heads].concat())
    }

    pub(super) fn get_range(&self, path: &str, first: usize, last: usize) -> Vec<u8> {
        let answer = self.get_with(path, &[&format!("Range: bytes={first}-{last}")]);
        assert_eq!(answer.status, 206, "{first}-{last}: {}", String::from_utf8_lossy(&answer.body));
        answer.body
    }

    /// Checks what RFC 9110 says of HEAD, Range and If-Range, at an address that has these bytes.
    pub(super) fn assert_ranges(&self, path: &str, bytes: &[u8]) {
        let len = bytes.len();
        let head = self.gallery.ask(&format!("HEAD {}{path}", self.place), &[&self.cookie]);
        let heads = [head.head("content-length"), head.head("accept-ranges")];
        assert_eq!((head.status, head.body.len(), heads), (200, 0, [&*len.to_string(), "bytes"]));
        let same = format!("If-Range: {}", head.head("etag"));
        let (last, beyond) = (format!("Range: bytes={}-", len - 1), format!("Range: bytes={len}-"));
        let cases: [(&[&str], _); 11] = [
            (&[], None),
            (&["Range: bytes=0-0"], Some(0..1)),
            (&["Range: bytes=7-", &same], Some(7..len)),
            (&["Range: bytes=7-", "If-Range: \"other\""], None),
            (&["Range: bytes=-9"], Some(len - 9..len)),
            (&["Range: bytes=5-18446744073709551615"], Some(5..len)),
            (&["Range: bytes=5-99999999999999999999999"], None),
            (&[&last], Some(len - 1..len)),
            (&["Range: bytes=9-5"], None),
            (&["Range: bytes=0-1,5-6"], None),
            (&["Range: pages=1-2"], None),
        ];
        for (heads, range) in cases {
            let answer = self.get_with(path, heads);
            let stated = range.as_ref().map(|range| format!("bytes {}-{}/{len}", range.start, range.end - 1));
            let status = if range.is_some() { 206 } else { 200 };
            assert_eq!(
                (answer.status, answer.head("content-range")),
                (status, &*stated.unwrap_or_default()),
                "{heads:?}"
            );
            assert_eq!(answer.head("content-length"), answer.body.len().to_string());
            assert!(answer.body == bytes[range.unwrap_or(0..len)], "{heads:?}");
        }
        let answer = self.get_with(path, &[&beyond]);
        assert_eq!((answer.status, answer.head("content-range")), (416, &*format!("bytes */{len}")));
    }
}

/// Reads from the front, as Java's ZipInputStream does, and holds each header against the directory.
const READ_ZIP: &str = "
import struct, sys, zipfile
archive, raw = zipfile.ZipFile(sys.argv[1]), open(sys.argv[1], 'rb')
assert archive.testzip() is None
for entry in archive.infolist():
    flags, crc, size, name, extra = struct.unpack('<6xH6xI4xIHH', raw.read(30))
    assert (flags & 8, crc, size) == (0, entry.CRC, entry.file_size)
    raw.seek(name + extra + size, 1)
    print(*entry.date_time)
";

#[test]
fn a_download_goes_on_where_it_broke_off_and_is_read_back() {
    if !are_installed(&["unzip", "python3"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let files = [("a.bmp".to_owned(), world::bitmap(900, 900)), ("é b.bmp".to_owned(), world::bmp(1))];
    for (name, bytes) in &files {
        std::fs::write(world.path(name), bytes).unwrap();
        alice.ok(&["add-image", name]);
    }
    alice.ok(&["set-date", "*", "--to", "2019-03-02 18:30"]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let images = these(&alice, &["a.bmp", "é b.bmp"]);
    let original = format!("original/{}", images[0]["hash"].as_str().unwrap());
    browser.assert_ranges(&original, &files[0].1);
    assert_eq!(browser.get(&original).head("content-disposition"), "attachment; filename*=UTF-8''a.bmp");

    let prepare = || {
        let ready =
            browser.post("api/download", JSON, json!({"images": images}).to_string().as_bytes()).json();
        ready["path"].as_str().unwrap().to_owned()
    };
    let path = prepare();
    let archive = browser.get(&path).body;
    browser.assert_ranges(&path, &archive);
    // Each of these downloads has read no file before: within a header, a file, the next header, the directory.
    for first in [15, 300_000, files[0].1.len() + 50, archive.len() - 100] {
        assert!(browser.get_range(&prepare(), first, first + 60) == archive[first..=first + 60], "{first}");
    }
    std::fs::write(world.path("trip.zip"), archive).unwrap();
    assert_unzips_to(&world.path("trip.zip"), &files);
    let dates = output_of(Command::new("python3").args(["-c", READ_ZIP]).arg(world.path("trip.zip")));
    assert_eq!(String::from_utf8(dates).unwrap(), "2019 3 2 18 30 0\n".repeat(2));

    alice.ok(&["remove-image", "a.bmp"]);
    assert_eq!(browser.get(&original).status, 404);
    assert!(browser.get(&path).body.len() < 100, "the archive breaks off before the removed file");
}
