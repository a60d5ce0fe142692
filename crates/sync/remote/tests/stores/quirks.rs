//! What single providers do otherwise, as their documents and the bug reports to other programs have it.

use messages::Code;

use crate::provider::{Provider, reply, s3_error, s3_listing};
use crate::{assert_fails, names, open};

const TRUNCATED: &str = "<IsTruncated>true</IsTruncated>";

fn multistatus(hrefs: &[&str]) -> String {
    let response = |href: &&str| {
        format!(
            "<response><href>{href}</href><propstat><status>HTTP/1.1 200 OK</status></propstat></response>"
        )
    };
    let responses: String = hrefs.iter().map(response).collect();
    reply("207", &format!("<multistatus>{responses}</multistatus>"))
}

/// Ceph, as in its change 68577; and report 1477 to restic, where nothing outside the folder may be asked.
#[tokio::test]
async fn a_key_for_one_folder_learns_from_a_listing_what_is_missing() {
    let provider = Provider::start(|request| match request.query.get("prefix") {
        Some(prefix) if prefix.starts_with("album/") => {
            let keys = ["album/README.txt.old", "album/secret"];
            s3_listing(&keys.into_iter().filter(|key| key.starts_with(prefix)).collect::<Vec<_>>(), "")
        }
        _ => s3_error("403", "AccessDenied", ""),
    });

    let store = open(&provider.bucket("album"));
    store.create().await.unwrap();
    assert_eq!(store.get("README.txt", 9).await, Ok(None));
    assert_eq!(store.get_range("packs/a", 1..2).await, Ok(None));
    assert_eq!(store.delete("packs/a").await, Ok(()));

    assert_fails(store.get("secret", 9).await, Code::Denied, "its rights");
    assert_fails(store.delete("secret").await, Code::Denied, "allow this key to delete");
    assert_fails(open(&provider.bucket("other")).get("README.txt", 9).await, Code::Denied, "its rights");
}

/// The cap is that of report 3265 to restic.
#[tokio::test]
async fn a_refusal_that_is_not_about_the_key_does_not_blame_it() {
    let storage_cap =
        "Cannot upload files, storage cap exceeded. See the Caps &amp; Alerts page to increase your cap.";
    let download_cap = "Cannot download file, download bandwidth or transaction (Class B) cap exceeded.";

    for (code, message, expected, hint) in [
        ("AccessDenied", storage_cap, Code::DiskFull, "raise the cap"),
        ("AccessDenied", download_cap, Code::Denied, "daily cap"),
        (
            "InvalidObjectState",
            "The operation is not valid for the object's storage class",
            Code::Denied,
            "restore it",
        ),
        (
            "SecondLevelDomainForbidden",
            "Please use virtual hosted style",
            Code::Usage,
            "https://{bucket}.HOST",
        ),
        ("PathStyleDomainForbidden", "", Code::Usage, "https://{bucket}.HOST"),
    ] {
        let provider = Provider::start(move |_| s3_error("403", code, message));
        let store = open(&provider.bucket("album"));

        assert_fails(store.put("a", "a".into()).await, expected, hint);
        assert_fails(store.get("a", 9).await, expected, hint);
        assert_eq!(provider.methods(), ["PUT", "GET"]);
    }
}

/// Bitrix answers 409, as in report 3513 to rclone, which also names 406 and 423.
#[tokio::test]
async fn a_folder_that_is_there_may_be_refused_with_any_status() {
    for status in ["403", "406", "409", "423", "500"] {
        let provider = Provider::start(move |request| match request.method.as_str() {
            "MKCOL" => reply(status, ""),
            "PROPFIND" => multistatus(&[&request.path]),
            _ => reply("201", ""),
        });

        let store = open(&provider.share("album"));
        store.put("log/a", "a".into()).await.unwrap();
        store.put("log/b", "b".into()).await.unwrap();
        assert_eq!(provider.methods(), ["MKCOL", "PROPFIND", "PUT", "PROPFIND", "PUT", "PROPFIND"]);
    }
}

#[tokio::test]
async fn a_folder_that_cannot_be_made_is_still_an_error() {
    for (status, code, hint) in
        [("403", Code::Denied, "may read, write"), ("409", Code::NotFound, "must be there")]
    {
        let provider =
            Provider::start(move |request| reply(if request.method == "MKCOL" { status } else { "404" }, ""));
        assert_fails(open(&provider.share("album")).put("log/a", "a".into()).await, code, hint);
    }
}

#[tokio::test]
async fn a_redirect_offers_a_folder_and_never_a_file() {
    for (target, said) in [
        ("https://new.test/dav/album/packs/abc", "redirects to https://new.test/dav/album/;"),
        ("https://files.test/album/packs/abc?token=1", "on to https://files.test;"),
        ("https://files.test/blobs/17", "on to https://files.test;"),
        ("https://files.test/old-packs/abc", "on to https://files.test;"),
    ] {
        let provider = Provider::start(move |_| reply(&format!("302\nlocation: {target}"), ""));

        for place in [provider.share("album"), provider.bucket("album")] {
            assert_fails(open(&place).get("packs/abc", 9).await, Code::Usage, said);
        }
    }
}

/// As in report 2528 to restic.
#[tokio::test]
async fn the_bucket_can_go_into_the_host_name() {
    let provider = Provider::start(|_| reply("200", "a"));
    let port = provider.address.port();
    let store = open(&format!("s3://photos/album?endpoint=http://{{bucket}}.localhost:{port}"));

    store.get("a", 9).await.unwrap();
    let request = &provider.requests()[0];
    assert_eq!(request.headers["host"], format!("photos.localhost:{port}"));
    assert_eq!(request.path, "/album/a");
}

/// Older Ceph gives no token (report 3083 to restic), and another server's pages never ended (3761). The key at the end of the
/// first page has the characters that made rclone skip files (3799).
#[tokio::test]
async fn a_listing_without_a_usable_token_goes_on_after_its_last_key() {
    for token in ["", "<NextContinuationToken>same</NextContinuationToken>"] {
        let provider =
            Provider::start(move |request| match request.query.get("marker").map(String::as_str) {
                None => s3_listing(&["album/a", "album/b +1"], &format!("{TRUNCATED}{token}")),
                Some("album/b +1") => s3_listing(&["album/c"], TRUNCATED),
                Some("album/c") => s3_listing(&["album/d"], ""),
                Some(_) => reply("400", ""),
            });

        assert_eq!(names(&open(&provider.bucket("album")), "").await, ["a", "b +1", "c", "d"]);
    }
}

/// As in report 3345 to rclone.
#[tokio::test]
async fn a_foreign_key_that_xml_forbids_does_not_spoil_a_listing() {
    let provider =
        Provider::start(|_| s3_listing(&["album/a\u{3}", "album/b&#x3;", "album/c", "album/log/"], ""));

    assert_eq!(names(&open(&provider.bucket("album")), "").await, ["c"]);
}

/// As in report 7836 to rclone.
#[tokio::test]
async fn keys_may_be_escaped_without_being_asked() {
    let provider = Provider::start(|_| s3_listing(&["Our+photos+%C3%A4/log/a", "Other/log/b"], ""));

    assert_eq!(names(&open(&provider.bucket("Our photos ä")), "log").await, ["log/a"]);
}

#[tokio::test]
async fn folders_are_found_on_every_page_and_also_without_a_delimiter() {
    let provider = Provider::start(|request| {
        let common = |name| format!("<CommonPrefixes><Prefix>all/{name}/</Prefix></CommonPrefixes>");
        assert_eq!(request.query["delimiter"], "/");

        if request.query.contains_key("continuation-token") {
            return s3_listing(&["all/c/log/a", "all/c/log/b"], &common("a"));
        }
        let next = "<NextContinuationToken>2</NextContinuationToken>";
        s3_listing(
            &["all/file"],
            &format!("<Prefix>all/</Prefix>{}{}{TRUNCATED}{next}", common(".hidden"), common("b")),
        )
    });

    assert_eq!(open(&provider.bucket("all")).list_folders("").await.unwrap(), ["a", "b", "c"]);
}
