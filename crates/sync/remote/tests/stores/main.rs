//! Stores against folders, real servers, and a mock for what those do only on bad days.

#![allow(clippy::unwrap_used)]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod addresses;
mod bad_days;
mod checksums;
mod folders;
mod mock;
#[path = "../../../../../lab/tests/suite/object_server.rs"]
mod object_server;
mod provider;
mod proxy;
mod quirks;
mod servers;
mod sharing;
#[path = "../../../../../scripts/lib/skip.rs"]
mod skip;

use messages::Code;
use object_server::{KEY, SECRET};
use remote::{Address, Bytes, Credentials, Options, Store};

fn open_with(place: &str, secret: &str, options: Options) -> Store {
    let credentials = Credentials { user: KEY.into(), secret: secret.into(), token: None };
    Store::open(&Address::parse(place, None, |_| None).unwrap(), &credentials, options).unwrap()
}

fn open(place: &str) -> Store {
    open_with(place, SECRET, Options::default())
}

fn without_retries() -> Options {
    Options { retry_for: std::time::Duration::ZERO, ..Options::default() }
}

async fn names(store: &Store, folder: &str) -> Vec<String> {
    store.list(folder).await.unwrap().into_iter().map(|entry| entry.name).collect()
}

#[track_caller]
fn assert_fails<T: std::fmt::Debug>(result: remote::Result<T>, code: Code, words: &str) {
    let failure = result.unwrap_err();
    let said = format!("{}; {}", failure.message, failure.hint);
    assert!(failure.code == code && said.contains(words), "{:?}: {said}", failure.code);
    assert!(!said.contains(SECRET) && !said.contains("X-Amz"), "{said}");
}

/// What every store does.
async fn check_contract(store: &Store) {
    const ODD: &str = "log/a (Jörg's copy) & 100% +#1";
    store.create().await.unwrap();
    store.create().await.unwrap();
    assert!(names(store, "log").await.is_empty());
    assert_eq!(store.get("log/a", 9).await, Ok(None));
    assert_eq!(store.get_range("log/a", 1..2).await, Ok(None));

    let pack: Bytes = (0..1_500_000_u32).map(|at| (at % 251) as u8).collect();
    let files = [("README.txt", 5), ("log/a", 0), (ODD, 1), ("logs", 2), ("packs/ab/abc", pack.len())];
    let mut puts = tokio::task::JoinSet::new();
    for (name, length) in files {
        let (store, bytes) = (store.clone(), pack.slice(..length));
        puts.spawn(async move { store.put(name, bytes).await.unwrap() });
    }
    puts.join_all().await;
    let listed = store.list("").await.unwrap();
    assert_eq!(
        listed.iter().map(|file| (&*file.name, file.bytes.unwrap() as usize)).collect::<Vec<_>>(),
        files
    );
    assert!(listed.iter().all(|file| file.modified.is_some()));
    for (name, length) in files {
        assert!(store.get(name, length as u64).await.unwrap().unwrap() == pack[..length], "{name}");
    }
    assert_fails(store.get("README.txt", 4).await, Code::Damaged, "longer");
    let requests = store.requests();
    assert_eq!(names(store, "log").await, ["log/a", ODD]);
    assert!(store.requests() <= requests + 1);

    let requests = store.requests();
    assert_eq!(store.list_folders("").await.unwrap(), ["log", "packs"]);
    assert!(store.requests() <= requests + 1);
    assert_eq!(store.list_folders("packs").await.unwrap(), ["ab"]);
    for folder in ["log", "packs/ab/", "missing"] {
        assert!(store.list_folders(folder).await.unwrap().is_empty(), "{folder}");
    }

    for (start, end) in
        [(0, 1), (7, 7), (70_000, 300_000), (1_499_999, 1_500_000), (9, 1_500_001), (1_500_000, 1_500_009)]
    {
        let read = store.get_range("packs/ab/abc", start as u64..end as u64).await.unwrap();
        assert!(read.as_deref() == pack.get(start..end), "{start}..{end}");
    }
    assert_eq!(store.get_range("log/a", 0..5).await, Ok(None));
    store.put("logs", "new".into()).await.unwrap();
    assert_eq!(store.get("logs", u64::MAX).await.unwrap().unwrap(), "new");
    for name in [ODD, ODD, "no/such/folder"] {
        store.delete(name).await.unwrap();
    }
    assert_eq!(names(store, "log/").await, ["log/a"]);
    for name in ["", "/a", "log/", "../a", "a/../../b", "a\\b", "c:a", &"a".repeat(1025)] {
        assert_fails(store.delete(name).await, Code::Usage, "no name");
    }

    const ALBUM: &str = "Jörg's 100% #1";
    let credentials = Credentials { user: KEY.into(), secret: SECRET.into(), token: None };
    let album = Store::open(&store.address().join(ALBUM), &credentials, Options::default()).unwrap();
    album.create().await.unwrap();
    album.put("log/a", "a".into()).await.unwrap();
    assert_eq!(store.list_folders("").await.unwrap(), [ALBUM, "log", "packs"]);
    assert_eq!(store.get(&format!("{ALBUM}/log/a"), 9).await.unwrap().unwrap(), "a");
    assert_eq!(album.address().split_last().unwrap().0, *store.address());

    // A copy replaces the remains of one that was cut off, and outlives its source.
    let (name, length) = ("packs/ab/abc", pack.len() as u64);
    assert_eq!(album.copy_from(store, "packs/ab/missing", 1).await, Ok(false));
    assert_eq!(album.copy_from(store, name, length + 1).await, Ok(false));
    assert_eq!(album.copy_from(store, name, length).await, Ok(true));
    store.put(name, "cut".into()).await.unwrap();
    assert_eq!(store.copy_from(&album, name, length).await, Ok(true));
    album.delete(name).await.unwrap();
    assert!(store.get(name, length).await.unwrap().unwrap() == pack);
}
