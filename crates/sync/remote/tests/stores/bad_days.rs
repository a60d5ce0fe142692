//! Servers that are overloaded, odd or wrong.

use std::time::Duration;

use messages::Code;
use remote::Options;

use crate::mock::{Mock, answer};
use crate::{assert_fails, names, open, open_with, without_retries};

const BOTH: [fn(&Mock) -> String; 2] = [Mock::share, Mock::bucket];

fn multistatus(resources: &[(&str, &str)]) -> String {
    let response = |(href, properties): &(&str, &str)| {
        format!(
            "<a:response><a:href>{href}</a:href>
            <a:propstat><a:status>HTTP/1.1 200 OK</a:status><a:prop>{properties}</a:prop></a:propstat>
            <a:propstat><a:prop><a:getcontentlength/></a:prop><a:status>HTTP/1.1 404 No</a:status></a:propstat></a:response>"
        )
    };
    let responses: String = resources.iter().map(response).collect();
    answer("207", &format!("\u{feff}<a:multistatus xmlns:a='DAV:'>{responses}</a:multistatus>"))
}

#[tokio::test]
async fn what_may_pass_is_tried_again() {
    for place in BOTH {
        let cut = answer("200", "whole").replace("whole", "who");
        let mock =
            Mock::start(&[answer("429", ""), answer("503", ""), String::new(), cut, answer("200", "whole")]);
        assert_eq!(open(&place(&mock)).get("a", 9).await.unwrap().unwrap(), "whole");
    }
}

#[tokio::test]
async fn a_long_pause_is_left_to_the_caller() {
    for header in [
        "retry-after: 120",
        "date: Sun, 06 Nov 1994 08:00:00 GMT\nretry-after: Sun, 06 Nov 1994 08:02:00 GMT",
        "ratelimit: \"day\";r=5;t=9000, \"api\";r=0;t=120",
    ] {
        let mock = Mock::start(&[answer(&format!("429\n{header}"), "")]);
        assert_eq!(open(&mock.share()).delete("a").await.unwrap_err().retry_after_ms, Some(120_000));
    }
}

#[tokio::test]
async fn refusals_are_explained_and_no_redirect_is_followed() {
    let elsewhere = Mock::start(&[answer("200", "")]);
    let redirect = format!("307\nlocation: {}?X-Amz-Signature=1", elsewhere.share());
    for (head, body, code, words) in [
        ("507", "", Code::DiskFull, "free some space"),
        ("403", "", Code::Denied, "403"),
        (&redirect, "", Code::Usage, "on to http"),
        ("200", "\n<!DOCTYPE html><p>Welcome to the hotel", Code::Unreachable, "login page"),
    ] {
        for place in BOTH {
            let store = open(&place(&Mock::start(&vec![answer(head, body); 6])));
            assert_fails(store.put("a", "a".into()).await, code, words);
            assert_fails(store.get_range("a", 3..5).await, code, words);
            assert_fails(store.list("log").await, code, words);
            assert_fails(store.delete("a").await, code, words);
        }
    }
    assert!(elsewhere.heads().is_empty());
    let expired = "<Error><Code>ExpiredToken</Code><Message>Too\u{1b} old</Message></Error>";
    let mock = Mock::start(&[
        answer("400", expired),
        answer("301\nx-amz-bucket-region: eu-west-3", ""),
        answer("401\nwww-authenticate: Digest realm=a", ""),
        answer("405", ""),
        answer("200", "<html>"),
    ]);
    assert_fails(open(&mock.bucket()).list("").await, Code::Denied, "Too old (ExpiredToken)");
    open(&mock.bucket()).forget_refusal();
    assert_fails(open(&mock.bucket()).list("").await, Code::Usage, "AWS_REGION=eu-west-3");
    assert_fails(open(&mock.share()).create().await, Code::Denied, "Digest");
    open(&mock.share()).forget_refusal();
    assert_fails(open(&mock.share()).create().await, Code::Usage, "remote.php");
    assert_eq!(open(&mock.share()).get("index.html", 9).await.unwrap().unwrap(), "<html>");
}

#[tokio::test]
async fn a_silent_server_is_given_up() {
    let options = Options { silence: Duration::from_millis(50), ..without_retries() };
    let store = open_with(&Mock::start(&[]).bucket(), "", options);
    assert_fails(store.put("a", vec![0; 16 << 20].into()).await, Code::Unreachable, "silent");
}

#[tokio::test]
async fn a_range_is_found_in_whatever_is_sent() {
    for (head, body, expected) in [
        ("200", "0123456789", Ok(Some("345"))),
        ("200", "345", Ok(Some("345"))),
        ("206\ncontent-range: bytes 2-9/10", "23456789", Ok(Some("345"))),
        ("206\ncontent-range: bytes 4-6/10", "456", Err(Code::Unreachable)),
        ("200", "01234", Ok(None)),
    ] {
        let store = open_with(&Mock::start(&[answer(head, body)]).share(), "", without_retries());
        let read = store.get_range("a", 3..6).await.map_err(|failure| failure.code);
        assert_eq!(read, expected.map(|text| text.map(Into::into)), "{head} {body}");
    }
}

#[tokio::test]
async fn a_wrong_clock_gives_way_to_the_servers() {
    let mock = Mock::start(&[
        answer("403\ndate: Sun, 06 Nov 1994 08:30:00 GMT", ""),
        answer("204", ""),
        answer("204", ""),
    ]);
    let store = open_with(&mock.bucket(), "", without_retries());
    store.delete("a").await.unwrap();
    store.delete("a").await.unwrap();
    let is_corrected: Vec<_> =
        mock.heads().iter().map(|head| head.contains("X-Amz-Date=19941106T08")).collect();
    assert_eq!(is_corrected, [false, true, true]);
}

#[tokio::test]
async fn a_file_that_was_stored_empty_is_sent_again() {
    let stored = |bytes| multistatus(&[("/a", &format!("<a:getcontentlength>{bytes}</a:getcontentlength>"))]);
    let mock = Mock::start(&[answer("201", "<html>Created"), stored(0), answer("204", ""), stored(100_000)]);
    open(&mock.share()).put("a", vec![0; 100_000].into()).await.unwrap();
    let again = &mock.heads()[2];
    assert!(
        again.starts_with("PUT") && again.contains("content-length: 100000") && !again.contains("chunked")
    );
}

/// As in the reports 3484, 4045 and 10608 to Joplin.
#[tokio::test]
async fn a_listing_may_spell_its_folder_otherwise() {
    for folder in ["/me@home/log", "/Me%40home/log", "https://inner.test:8/x/y/log"] {
        let [a, b, outside] = ["a%20&amp;", "<![CDATA[b]]>", "..%2Fc"].map(|name| format!("{folder}/{name}"));
        let itself = (folder, "<a:resourcetype><a:collection/></a:resourcetype>");
        let mock = Mock::start(&[
            multistatus(&[(&b, ""), itself, (&a, ""), (&outside, "")]),
            multistatus(&[itself]),
        ]);
        assert_eq!(names(&open(&mock.share()), "log").await, ["log/a &", "log/b"]);
        assert!(names(&open(&mock.share()), "log").await.is_empty());
    }
}

#[tokio::test]
async fn a_broken_or_endless_listing_is_not_a_short_one() {
    let page =
        |rest: &str| format!("<ListBucketResult><IsTruncated>true</IsTruncated>{rest}</ListBucketResult>");
    let leading_to = |token: usize| page(&format!("<NextContinuationToken>{token}</NextContinuationToken>"));
    for body in
        ["", "{}", "<multistatus><response>", "<ListBucketResult>", "<other/>", &page(""), &leading_to(1)]
    {
        for place in BOTH {
            let mock = Mock::start(&vec![answer("200", body); 2]);
            assert_fails(open(&place(&mock)).list("log").await, Code::Unreachable, "cannot be read");
        }
    }
    let mock = Mock::start(&(0..2000).map(|token| answer("200", &leading_to(token))).collect::<Vec<_>>());
    assert_fails(open(&mock.bucket()).list("log").await, Code::TooLarge, "too many");
    assert_eq!(mock.heads().len(), 2000);
}
