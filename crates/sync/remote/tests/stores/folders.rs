//! Folders that vanish, hang, or are synced by other programs.

use std::fs;
use std::time::{Duration, UNIX_EPOCH};

use messages::Code;
use remote::Options;
use tempfile::TempDir;

use crate::{assert_fails, check_contract, names, open, open_with};

#[tokio::test]
async fn a_pulled_stick_is_not_an_empty_one() {
    let mounts = TempDir::new().unwrap();
    let stick = mounts.path().join("stick");
    let store = open(stick.join("album").to_str().unwrap());
    fs::create_dir(&stick).unwrap();
    check_contract(&store).await;
    fs::remove_dir_all(&stick).unwrap();
    for result in [
        store.create().await,
        store.put("log/a", "a".into()).await,
        store.get("log/a", 1).await.map(drop),
        store.list("log").await.map(drop),
        store.list_folders("").await.map(drop),
        store.delete("log/a").await,
    ] {
        assert_fails(result, Code::Unreachable, "plugged in");
    }
    assert!(!stick.exists());
}

#[tokio::test]
async fn placeholders_are_listed_and_unfinished_files_are_not() {
    let folder = TempDir::new().unwrap();
    let (store, path) = (open(folder.path().to_str().unwrap()), |name| folder.path().join(name));
    let (old, young) = (".calotype-unfinished-1", ".calotype-unfinished-2");
    for name in [".a.icloud", ".syncthing.b.tmp", "._c", "c", old, young] {
        fs::write(path(name), "x").unwrap();
    }
    for name in [old, "c"] {
        platform::disk::set_modified(&path(name), UNIX_EPOCH).unwrap();
    }
    assert_eq!(names(&store, "").await, ["a", "c"]);
    assert_fails(store.get("a", 9).await, Code::Unreachable, "only in the cloud");
    store.delete("a").await.unwrap();
    store.put("d", "x".into()).await.unwrap();
    assert_eq!(names(&store, "").await, ["c", "d"]);
    assert_eq!([old, young].map(|name| path(name).exists()), [false, true]);
    assert_fails(store.put("c/e", "x".into()).await, Code::Usage, "a file where a folder");
}

#[cfg(unix)]
#[tokio::test]
async fn a_read_that_hangs_is_given_up() {
    let folder = TempDir::new().unwrap();
    let mut shell = std::process::Command::new("sh");
    assert!(shell.args(["-c", "command -p mkfifo a"]).current_dir(&folder).status().unwrap().success());
    let options = Options { silence: Duration::from_millis(50), ..Options::default() };
    let store = open_with(folder.path().to_str().unwrap(), "", options);
    assert_fails(store.get("a", 9).await, Code::Unreachable, "does not answer");
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn two_hundred_albums_on_a_disk_that_hangs_start_few_threads() {
    let disks = TempDir::new().unwrap();
    let path = |name: &str| disks.path().join(name);
    fs::create_dir(path("hanging")).unwrap();
    fs::create_dir(path("working")).unwrap();
    let mut shell = std::process::Command::new("sh");
    assert!(
        shell.args(["-c", "command -p mkfifo a"]).current_dir(path("hanging")).status().unwrap().success()
    );

    let options = Options { silence: Duration::from_millis(200), ..Options::default() };
    let mut reads = tokio::task::JoinSet::new();
    for number in 0..200 {
        let album = path(&number.to_string());
        std::os::unix::fs::symlink(path("hanging"), &album).unwrap();

        for _ in 0..10 {
            let store = open_with(album.to_str().unwrap(), "", options.clone());
            reads.spawn(async move { store.get("a", 9).await });
        }
    }
    for result in reads.join_all().await {
        assert_fails(result, Code::Unreachable, "does not answer");
    }

    // One for each album and 16 for all, beside a few of other tests.
    let is_for_folder = |thread: &fs::DirEntry| {
        fs::read_to_string(thread.path().join("comm")).is_ok_and(|name| name == "folder\n")
    };
    let threads = fs::read_dir("/proc/self/task").unwrap().flatten().filter(is_for_folder).count();
    assert!(threads < 250, "{threads}");

    open(path("working").to_str().unwrap()).put("a", "a".into()).await.unwrap();
}
