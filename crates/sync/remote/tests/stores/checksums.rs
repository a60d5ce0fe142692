//! An upload to a bucket succeeds only if the bucket has all of it.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use md5::{Digest as _, Md5};
use messages::Code;

use crate::provider::{Provider, Request, reply, s3_error};
use crate::{assert_fails, open, open_with, without_retries};

const CRC32: &str = "x-amz-checksum-crc32";
const OTHER_ETAG: &str = "etag: \"d12b33cb96e431763224615d904dc600\"";

fn pack() -> remote::Bytes {
    "0123456789".repeat(10_000).into()
}

fn etag_of(bytes: &[u8]) -> String {
    format!("etag: \"{:032x}\"", u128::from_be_bytes(Md5::digest(bytes).into()))
}

fn crc32_of(bytes: &[u8]) -> String {
    BASE64_STANDARD.encode(crc32fast::hash(bytes).to_be_bytes())
}

/// The header of the checksum in each upload.
fn checksums_sent(provider: &Provider) -> Vec<&'static str> {
    let checksum = |request: &Request| {
        ["content-md5", CRC32].into_iter().find(|name| request.headers.contains_key(*name))
    };
    provider.requests().iter().filter_map(checksum).collect()
}

/// One that ignores checksums. It stores what `keep` makes of a file, and confirms that with the head that `confirm` gives.
fn careless(keep: fn(&[u8]) -> Vec<u8>, confirm: fn(&[u8]) -> String) -> Provider {
    let stored = Mutex::new(Vec::new());

    Provider::start(move |request| {
        let mut stored = stored.lock().unwrap();
        match request.method.as_str() {
            "PUT" => {
                *stored = keep(&request.body);
                reply(&confirm(&stored), "")
            }
            "HEAD" => format!("HTTP/1.1 200\r\ncontent-length: {}\r\n\r\n", stored.len()),
            _ => reply("200", std::str::from_utf8(&stored).unwrap()),
        }
    })
}

#[tokio::test]
async fn a_server_that_keeps_half_a_file_is_caught_whatever_it_answers() {
    let confirmations: [fn(&[u8]) -> String; 4] = [
        |stored| format!("200\n{}", etag_of(stored)),
        |_| "200".to_owned(),
        |_| "200\netag: \"version-7\"".to_owned(),
        |_| format!("200\n{OTHER_ETAG}\nx-amz-server-side-encryption: aws:kms"),
    ];

    for confirm in confirmations {
        let provider = careless(|sent| sent[..sent.len() / 2].to_vec(), confirm);
        let store = open_with(&provider.bucket("album"), "", without_retries());
        assert_fails(store.put("a", pack()).await, Code::Unreachable, "has not kept all of it");

        let provider = careless(<[u8]>::to_vec, confirm);
        open(&provider.bucket("album")).put("a", pack()).await.unwrap();
    }
}

#[tokio::test]
async fn a_changed_byte_is_caught_by_the_etag() {
    let provider = careless(|sent| [b"x", &sent[1..]].concat(), |stored| format!("200\n{}", etag_of(stored)));
    let store = open_with(&provider.bucket("album"), "", without_retries());

    assert_fails(store.put("a", pack()).await, Code::Unreachable, "has not kept all of it");
}

/// As in report 1824 to rclone.
#[tokio::test]
async fn an_etag_that_is_no_md5_costs_at_most_one_download() {
    let encrypting =
        careless(<[u8]>::to_vec, |_| format!("200\n{OTHER_ETAG}\nx-amz-server-side-encryption: aws:kms"));
    let other = careless(<[u8]>::to_vec, |_| format!("200\n{OTHER_ETAG}"));

    for (provider, first_check) in [(encrypting, "HEAD"), (other, "GET")] {
        let store = open(&provider.bucket("album"));
        store.put("a", pack()).await.unwrap();
        store.put("b", pack()).await.unwrap();
        assert_eq!(provider.methods(), ["PUT", first_check, "PUT", "HEAD"]);
    }
}

/// Backblaze with Object Lock, as it was until 2025: it demands a checksum and refuses the header of CRC32.
#[tokio::test]
async fn object_lock_gets_its_md5_with_one_request_for_a_file() {
    let provider = Provider::start(|request| {
        let md5 = BASE64_STANDARD.encode(Md5::digest(&request.body));
        if request.headers.contains_key(CRC32) {
            s3_error("400", "InvalidArgument", "Unsupported header")
        } else if request.headers.get("content-md5") != Some(&md5) {
            s3_error("400", "InvalidRequest", "Content-MD5 OR x-amz-checksum- HTTP header is required")
        } else {
            reply(&format!("200\nserver: nginx\n{}", etag_of(&request.body)), "")
        }
    });

    let store = open(&provider.bucket("album"));
    for bytes in [pack(), "".into(), pack()] {
        store.put("a", bytes).await.unwrap();
    }
    assert_eq!(provider.methods(), ["PUT"; 3]);
}

#[tokio::test]
async fn crc32_is_used_only_while_the_server_repeats_it() {
    let repeats: fn(&[u8]) -> String = |body| reply(&format!("200\n{CRC32}: {}", crc32_of(body)), "");
    let ignores: fn(&[u8]) -> String = |body| reply(&format!("200\n{}", etag_of(body)), "");
    let refuses: fn(&[u8]) -> String = |_| s3_error("501", "NotImplemented", "Header not implemented");

    for (answer_to_crc32, expected) in [
        (repeats, &["content-md5", CRC32, CRC32][..]),
        (ignores, &["content-md5", CRC32, "content-md5"]),
        (refuses, &["content-md5", CRC32, "content-md5", "content-md5"]),
    ] {
        let provider = Provider::start(move |request| match request.headers.contains_key(CRC32) {
            true => answer_to_crc32(&request.body),
            false => reply(&format!("200\nserver: AmazonS3\n{}", etag_of(&request.body)), ""),
        });

        let store = open_with(&provider.bucket("album"), "", without_retries());
        for name in ["a", "b", "c"] {
            store.put(name, pack()).await.unwrap();
        }
        assert_eq!(checksums_sent(&provider), expected);
    }
}

#[tokio::test]
async fn another_crc32_in_the_answer_is_an_error() {
    let provider = Provider::start(|request| {
        let crc32 = crc32_of(&request.body[1..]);
        reply(&format!("200\nserver: MinIO\n{}\n{CRC32}: {crc32}", etag_of(&request.body)), "")
    });
    let store = open_with(&provider.bucket("album"), "", without_retries());

    store.put("a", pack()).await.unwrap();
    assert_fails(store.put("b", pack()).await, Code::Unreachable, "has not kept all of it");
}

#[tokio::test]
async fn a_file_that_was_damaged_on_its_way_is_sent_again() {
    let is_first = AtomicBool::new(true);
    let provider = Provider::start(move |request| match is_first.swap(false, Ordering::SeqCst) {
        true => s3_error("400", "BadDigest", "The Content-MD5 did not match what we received."),
        false => reply(&format!("200\n{}", etag_of(&request.body)), ""),
    });

    open(&provider.bucket("album")).put("a", pack()).await.unwrap();
    assert_eq!(provider.methods(), ["PUT", "PUT"]);
}
