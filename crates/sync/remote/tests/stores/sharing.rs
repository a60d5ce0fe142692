//! Many stores on one server act as one client.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use messages::Code;
use remote::{Options, Store};
use tokio::task::JoinSet;

use crate::provider::{Provider, reply, s3_error};
use crate::{assert_fails, open, open_with, without_retries};

fn albums(count: usize, place: impl Fn(&str) -> String, options: &Options) -> Vec<Store> {
    (0..count)
        .map(|number| open_with(&place(&format!("album-{number}")), "a secret", options.clone()))
        .collect()
}

async fn read_at_once(stores: &[Store]) -> Vec<remote::Result<Option<remote::Bytes>>> {
    let mut reads = JoinSet::new();
    for store in stores {
        let store = store.clone();
        reads.spawn(async move { store.get("a", 9).await });
    }
    reads.join_all().await
}

/// The deadline is shorter than the time after which idle connections are closed anyway.
async fn wait_for(condition: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(9);
    while !condition() {
        assert!(Instant::now() < deadline);
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn two_hundred_albums_use_eight_connections() {
    let provider = Provider::start(|_| reply("200", "a"));
    let mut stores = albums(100, |folder| provider.share(folder), &without_retries());
    stores.extend(albums(100, |folder| provider.bucket(folder), &without_retries()));

    for _ in 0..3 {
        assert!(read_at_once(&stores).await.iter().all(Result::is_ok));
    }
    assert_eq!(provider.requests().len(), 600);
    assert!(provider.connections_accepted() <= 8, "{}", provider.connections_accepted());
}

#[tokio::test]
async fn idle_connections_make_room_for_other_buckets() {
    let provider = Provider::start(|_| reply("200", "a"));
    let port = provider.address.port();
    let stores = albums(
        30,
        |name| format!("s3://{name}?endpoint=http://{{bucket}}.localhost:{port}"),
        &without_retries(),
    );

    assert!(read_at_once(&stores).await.iter().all(Result::is_ok));
    assert_eq!(provider.connections_accepted(), 30);
    wait_for(|| provider.connections_open() <= 8).await;
}

#[tokio::test]
async fn waiting_for_a_connection_is_no_silence_and_uploads_leave_room() {
    let is_stuck = Arc::new(AtomicBool::new(true));
    let provider = Provider::start({
        let is_stuck = is_stuck.clone();
        move |request| {
            while request.path.ends_with("/slow") && is_stuck.load(Ordering::SeqCst) {
                std::thread::sleep(Duration::from_millis(5));
            }
            reply("200", "a")
        }
    });
    let served = remote::Served { content_type: "text/plain", cache_control: "no-cache" };
    let store = open(&provider.share("album"));
    store.get("a", 9).await.unwrap();

    let mut slow = JoinSet::new();
    for _ in 0..10 {
        let store = store.clone();
        slow.spawn(async move { store.put_served("slow", vec![0; 100_000].into(), served).await });
    }
    wait_for(|| provider.requests().len() == 1 + 6).await;
    store.get("a", 9).await.unwrap();

    for _ in 0..2 {
        let store = store.clone();
        slow.spawn(async move { store.delete("slow").await });
    }
    wait_for(|| provider.requests().len() == 2 + 8).await;

    // All connections are busy now, for longer than this store would bear silence.
    let silence = Duration::from_secs(2);
    let impatient = open_with(&provider.share("other"), "", Options { silence, ..without_retries() });
    let mut read = std::pin::pin!(impatient.get("a", 9));
    assert!(tokio::time::timeout(silence + silence / 4, &mut read).await.is_err());

    is_stuck.store(false, Ordering::SeqCst);
    assert_eq!(read.await.unwrap().unwrap(), "a");
    assert!(slow.join_all().await.iter().all(Result::is_ok));
}

#[tokio::test]
async fn a_long_pause_holds_for_all_albums_and_for_later_ones() {
    for head in ["429\nretry-after: 120", "503\nretry-after: 120"] {
        let provider = Provider::start(move |_| reply(head, ""));
        let mut results =
            read_at_once(&albums(30, |folder| provider.share(folder), &Options::default())).await;

        let later = open(&provider.bucket("later"));
        later.forget_refusal();
        results.push(later.get("a", 9).await);

        for result in results {
            let rest = result.unwrap_err().retry_after_ms.unwrap();
            assert!((15_000..=120_000).contains(&rest), "{rest}");
        }
        assert_eq!(provider.requests().len(), 1);
    }
}

#[tokio::test]
async fn a_short_pause_is_waited_for_by_all() {
    let first_request = std::sync::OnceLock::new();
    let provider = Provider::start(move |_| {
        let is_over = first_request.get_or_init(Instant::now).elapsed() >= Duration::from_secs(1);
        reply(if is_over { "200" } else { "429\nretry-after: 1" }, "a")
    });

    let stores = albums(30, |folder| provider.share(folder), &Options::default());
    assert!(read_at_once(&stores).await.iter().all(Result::is_ok));
    assert_eq!(provider.requests().len(), 31);
}

#[tokio::test]
async fn a_pause_without_a_time_grows() {
    for answer in [reply("429", ""), s3_error("503", "SlowDown", "Please reduce your request rate.")] {
        let provider = Provider::start(move |_| answer.clone());
        let store = open_with(&provider.bucket("album"), "", without_retries());

        for expected in [250, 500] {
            assert_eq!(store.get("a", 9).await.unwrap_err().retry_after_ms, Some(expected));
            tokio::time::sleep(Duration::from_millis(expected)).await;
        }
    }
}

/// MinIO adds `Retry-After: 60` to every 503.
#[tokio::test]
async fn trouble_with_one_file_pauses_no_other() {
    for answer in [
        reply("503", ""),
        s3_error("503\nretry-after: 60", "SlowDownRead", "Resource requested is unreadable"),
        s3_error("503\nretry-after: 60", "XMinioServerNotInitialized", ""),
    ] {
        let provider = Provider::start(move |request| match request.path.ends_with("/bad") {
            true => answer.clone(),
            false => reply("200", "a"),
        });
        let store = open_with(&provider.bucket("album"), "", without_retries());

        assert_eq!(store.get("bad", 9).await.unwrap_err().retry_after_ms, Some(0));
        store.get("a", 9).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_login_is_tried_once_for_all_albums() {
    let share: fn(&Provider, &str) -> String = Provider::share;

    for (place, answer) in [
        (share, reply("401", "")),
        (Provider::bucket, s3_error("403", "InvalidAccessKeyId", "")),
        (Provider::bucket, s3_error("403", "SignatureDoesNotMatch", "")),
        (Provider::bucket, s3_error("400", "ExpiredToken", "")),
    ] {
        let is_refusing = Arc::new(AtomicBool::new(true));
        let provider = Provider::start({
            let is_refusing = is_refusing.clone();
            move |_| if is_refusing.load(Ordering::SeqCst) { answer.clone() } else { reply("200", "a") }
        });
        let open_all = || albums(30, |folder| place(&provider, folder), &Options::default());

        // The stores are dropped after each round, and the refusal outlives them.
        for _ in 0..2 {
            for result in read_at_once(&open_all()).await {
                assert_fails(result, Code::Denied, "refuses");
            }
            open(&Provider::start(|_| String::new()).share("elsewhere"));
        }
        let stores = open_all();
        assert_fails(stores[7].get("a", 9).await, Code::Denied, "/album-7/ refuses");
        assert_eq!(provider.requests().len(), 1);

        stores[0].forget_refusal();
        assert!(read_at_once(&stores).await.iter().all(Result::is_err));
        assert_eq!(provider.requests().len(), 2);

        is_refusing.store(false, Ordering::SeqCst);
        open_with(&place(&provider, "album-0"), "a new secret", Options::default())
            .get("a", 9)
            .await
            .unwrap();
        assert!(stores[0].get("a", 9).await.is_err());

        stores[0].forget_refusal();
        assert!(read_at_once(&stores).await.iter().all(Result::is_ok));
    }
}

#[tokio::test]
async fn a_lacking_right_locks_nobody_out() {
    let provider = Provider::start(|request| {
        let is_closed = request.path.contains("/closed/") || request.query.contains_key("prefix");
        if is_closed || request.method == "DELETE" {
            s3_error("403", "AccessDenied", "")
        } else {
            reply("200", "a")
        }
    });

    for place in [Provider::share, Provider::bucket] {
        let store = open(&place(&provider, "album"));
        assert_fails(open(&place(&provider, "closed")).get("a", 9).await, Code::Denied, "check");
        assert_fails(store.delete("a").await, Code::Denied, "to delete files");
        store.get("a", 9).await.unwrap();
    }
}

/// Apache answers so for a folder that belongs to another user. The test takes the ten seconds of the first pause.
#[tokio::test]
async fn a_401_of_one_folder_stops_the_others_only_for_one_pause() {
    let provider =
        Provider::start(|request| reply(if request.path.contains("/closed/") { "401" } else { "200" }, ""));
    let closed = open(&provider.share("closed"));
    let store = open(&provider.share("album"));

    let deadline = Instant::now() + Duration::from_secs(120);
    while closed.get("a", 9).await.is_err() && store.get("a", 9).await.is_err() {
        assert!(Instant::now() < deadline);
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert_eq!(store.requests(), 1);

    assert_fails(closed.get("a", 9).await, Code::Denied, "password");
    store.get("a", 9).await.unwrap();
}

#[tokio::test]
async fn a_silent_server_is_not_waited_for_by_each_album() {
    let provider = Provider::start(|_| String::new());
    let options = Options { silence: Duration::from_secs(1), ..without_retries() };
    let stores = albums(200, |folder| provider.share(folder), &options);

    for result in read_at_once(&stores).await {
        assert_fails(result, Code::Unreachable, "silent");
    }
    let requests: u64 = stores.iter().map(Store::requests).sum();
    assert!(requests <= 8, "{requests}");
}

#[tokio::test]
async fn only_the_first_album_tries_again_and_again_while_the_server_is_down() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::spawn(move || listener.incoming().for_each(drop));

    let options = Options { retry_for: Duration::from_millis(500), ..Options::default() };
    let stores = albums(30, |folder| format!("http://{address}/{folder}"), &options);
    for store in &stores {
        assert_eq!(store.get("a", 9).await.unwrap_err().retry_after_ms, Some(0));
    }

    assert!(stores[0].requests() > 1);
    assert!(stores[1..].iter().all(|store| store.requests() <= 1));
}
