//! A full disk. Errors name the path and the bytes needed, nothing is left half done, and the rest goes on working.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use crate::common::{ChildTest, child_home, new_home, noise, reopen, run_alone, test_hash};
use crate::refused::put;
use store::{
    BlobError, Blobs, CHUNK_BYTES, CommitError, Db, Home, OpenError, PartError, PrivateError, Write,
    chunk_list_of,
};

/// A small file system, which is unmounted at the end.
struct SmallDisk {
    dir: tempfile::TempDir,
    /// The folder of its image, if the disk is a file itself.
    _image: Option<tempfile::TempDir>,
}

/// Runs a command. Prints the reason if it fails.
fn run_succeeds(command: &str, args: &[&str]) -> bool {
    match Command::new(command).args(args).output() {
        Ok(output) if output.status.success() => return true,
        Ok(output) => {
            crate::skip::skip(&format!("{command}: {}", String::from_utf8_lossy(&output.stderr).trim()))
        }
        Err(e) => crate::skip::skip(&format!("{command}: {e}")),
    }
    false
}

impl SmallDisk {
    /// Mounts a small disk. If this process may not mount, prints the reason and returns `None`.
    fn mount(mebibytes: u32) -> Option<SmallDisk> {
        let dir = tempfile::tempdir().unwrap();
        let size = format!("size={mebibytes}m,mode=0700");
        let place = dir.path().to_str().unwrap();
        let mounted = run_succeeds("mount", &["-t", "tmpfs", "-o", &size, "store-test", place]);
        mounted.then_some(SmallDisk { dir, _image: None })
    }

    /// A disk with plenty of room but a quota for the home: a btrfs in a file, with the home as a subvolume.
    fn with_quota(mebibytes: u32) -> Option<SmallDisk> {
        let (dir, images) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let image = images.path().join("btrfs");
        fs::File::create(&image).unwrap().set_len(256 << 20).unwrap();
        let (image, place) = (image.to_str().unwrap(), dir.path().to_str().unwrap());
        let is_made = run_succeeds("mkfs.btrfs", &["-q", "-m", "single", image])
            && run_succeeds("mount", &["-o", "loop", image, place]);
        let disk = is_made.then(|| SmallDisk { dir, _image: Some(images) })?;
        let (place, home) = (disk.dir.path().to_path_buf(), disk.home());
        let is_limited = run_succeeds("btrfs", &["quota", "enable", place.to_str().unwrap()])
            && run_succeeds("btrfs", &["subvolume", "create", home.to_str().unwrap()])
            && disk.limit(&format!("{mebibytes}M"));
        is_limited.then_some(disk)
    }

    fn limit(&self, quota: &str) -> bool {
        run_succeeds("btrfs", &["qgroup", "limit", quota, self.home().to_str().unwrap()])
    }

    fn home(&self) -> PathBuf {
        self.dir.path().join("home")
    }

    /// Fills the disk except for some bytes.
    fn fill(&self, but: usize) -> PathBuf {
        let path = self.dir.path().join("filler");
        let mut file = fs::File::create(&path).unwrap();
        let block = vec![1; 64 * 1024];
        while file.write_all(&block).is_ok() {}
        while file.write_all(&block[..512]).is_ok() {}
        let len = file.metadata().unwrap().len();
        file.set_len(len.saturating_sub(but as u64)).unwrap();
        path
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // With `-l` this works even if a failed test still holds files open.
        let _ = Command::new("umount").arg("-l").arg(self.dir.path()).status();
    }
}

/// Commits values of 64 KiB until one does not fit.
fn fill_database(db: &Db, mut n: u64) -> (u64, CommitError) {
    loop {
        match db.commit_wait(put(n, 64 * 1024)) {
            Ok(()) => n += 1,
            Err(e) => return (n, e),
        }
        assert!(n < 10_000, "the disk never fills");
    }
}

fn is_empty(dir: &Path) -> bool {
    fs::read_dir(dir).unwrap().next().is_none()
}

#[test]
fn a_full_disk_refuses_new_blobs_and_keeps_the_old_ones() {
    let _alone = run_alone();
    let Some(disk) = SmallDisk::mount(6) else { return };
    let home = reopen(&disk.home());
    let blobs = Blobs::open(&home);
    let small = noise(1, 100_000);
    let kept = blobs.import(&small).unwrap().hash;
    disk.fill(700_000);

    let large = noise(2, 1_000_000);
    let refused = blobs.import(&large).unwrap_err();
    let place = home.path().join("blobs");
    assert!(
        matches!(&refused, BlobError::DiskFull { path, needed: 1_000_000 } if path.starts_with(&place)),
        "{refused}"
    );
    assert!(refused.to_string().ends_with("needs 1000000 bytes"), "{refused}");
    assert!(is_empty(&home.path().join("tmp")));
    let source = disk.dir.path().join("filler");
    let refused = blobs.import_file(&source).unwrap_err();
    assert!(matches!(refused, BlobError::DiskFull { needed, .. } if needed > 1_000_000), "{refused}");
    assert!(is_empty(&home.path().join("tmp")));

    // In a group, what fits is stored.
    let group = blobs.import_many(vec![noise(3, 200_000), large.clone(), noise(4, 200_000)]);
    assert!(group[0].is_ok() && group[2].is_ok());
    assert!(matches!(group[1], Err(BlobError::DiskFull { .. })));

    // An export leaves nothing.
    let out = disk.dir.path().join("out");
    fs::create_dir(&out).unwrap();
    fs::write(out.join("pad"), vec![1; 200_000]).unwrap();
    let refused = blobs.export(&kept, &out.join("x.jpg"), false).unwrap_err();
    assert!(matches!(refused, BlobError::DiskFull { needed: 100_000, .. }), "{refused}");
    assert_eq!(fs::read_dir(&out).unwrap().count(), 1);

    // Reading and removing work, and so does storing once there is room.
    assert_eq!(blobs.read(&kept).unwrap(), small);
    assert!(blobs.remove_with(crate::common::PERMIT, &kept).unwrap());
    fs::remove_file(source).unwrap();
    assert!(blobs.import(&large).is_ok());
    assert!(blobs.fsck(&mut |_| true).unwrap().bad.is_empty());
}

/// A copy for another program that does not fit leaves nothing. Older copies are removed to make room for it.
#[test]
fn a_copy_that_does_not_fit_leaves_nothing() {
    let _alone = run_alone();
    let Some(disk) = SmallDisk::mount(4) else { return };
    let blobs = Blobs::open(&reopen(&disk.home()));
    let bytes = [1, 2].map(|seed| noise(seed, 700_000));
    let [first, second] = bytes.each_ref().map(|bytes| blobs.import(bytes).unwrap().hash);
    let filler = disk.fill(100_000);
    let opened = disk.home().join("opened");
    assert!(matches!(blobs.lend(&first, "a.jpg"), Err(BlobError::DiskFull { .. })));
    assert!(is_empty(&opened) && is_empty(&disk.home().join("tmp")));
    fs::remove_file(&filler).unwrap();
    let older = blobs.lend(&first, "a.jpg").unwrap();
    disk.fill(100_000);
    // The older copy stays, since it was handed out just now and may not be open yet.
    assert!(blobs.lend(&second, "b.jpg").is_err() && older.exists());
    // Two minutes later.
    for path in [older.as_path(), older.parent().unwrap()] {
        let file = fs::File::open(path).unwrap();
        let time = file.metadata().unwrap().modified().unwrap();
        file.set_modified(time - Duration::from_secs(120)).unwrap();
    }
    let copy = blobs.lend(&second, "b.jpg").unwrap();
    assert!(fs::read(copy).unwrap() == bytes[1]);
    assert!(!older.exists());
}

#[test]
fn a_download_on_a_full_disk_goes_on_later() {
    let _alone = run_alone();
    let Some(disk) = SmallDisk::mount(4) else { return };
    let home = reopen(&disk.home());
    let blobs = Blobs::open(&home);
    let bytes = noise(1, 4 * CHUNK_BYTES);
    let part = blobs.part_begin(blake3::hash(&bytes).as_bytes(), bytes.len() as u64).unwrap();
    part.set_list(&chunk_list_of(&bytes)).unwrap();
    let filler = disk.fill(2 * CHUNK_BYTES + 8192);
    let mut chunks = (0..).zip(bytes.chunks(CHUNK_BYTES));
    let refused = chunks.by_ref().find_map(|(i, chunk)| part.write_chunk(i, chunk).err()).unwrap();
    let left = 2 * CHUNK_BYTES as u64;
    assert!(matches!(refused, PartError::DiskFull { needed, .. } if needed == left), "{refused}");
    assert!(part.missing().into_iter().flatten().eq(2..4));
    fs::remove_file(filler).unwrap();
    for index in 2..4 {
        part.write_chunk(index, bytes.chunks(CHUNK_BYTES).nth(index as usize).unwrap()).unwrap();
    }
    let blob = part.finish().unwrap();
    assert_eq!(blobs.read(&blob.hash).unwrap(), bytes);
}

#[test]
fn the_database_on_a_full_disk_says_so_and_goes_on_when_there_is_room() {
    let _alone = run_alone();
    let Some(disk) = SmallDisk::mount(8) else { return };
    let home = reopen(&disk.home());
    home.write_private("device.key", b"old").unwrap();
    let db = Db::open(&home).unwrap().0;
    let filler = disk.fill(3_000_000);
    let (stored, refused) = fill_database(&db, 0);
    assert!(stored > 5, "{stored}");
    let path = home.path().join("calotype.db");
    assert_eq!(refused, CommitError::DiskFull { path: path.clone(), needed: 64 * 1024 + 8 });
    assert!(refused.to_string().contains(path.to_str().unwrap()));
    // What is refused is not there, what was acknowledged is, and it can be read.
    assert_eq!(db.scan("test", b"").unwrap().len() as u64, stored);
    assert_eq!(db.get("test", &stored.to_be_bytes()).unwrap(), None);
    let key = noise(1, 64 * 1024);
    assert!(matches!(
        home.write_private("device.key", &key),
        Err(PrivateError::DiskFull { needed: 65_536, .. })
    ));
    assert_eq!(home.read_private("device.key").unwrap(), Some(b"old".into()));
    // Not sticky.
    fs::remove_file(filler).unwrap();
    db.commit_wait(put(stored, 64 * 1024)).unwrap();
    drop(db);
    let db = Db::open(&home).unwrap().0;
    assert!(db.verify().unwrap().is_clean());
    assert_eq!(db.scan("test", b"").unwrap().len() as u64, stored + 1);
}

#[test]
fn leaving_and_deleting_work_on_a_full_disk() {
    let _alone = run_alone();
    let Some(disk) = SmallDisk::mount(32) else { return };
    let home = reopen(&disk.home());
    let db = Db::open(&home).unwrap().0;
    let ballast = home.path().join("ballast");
    assert!(ballast.exists());
    let op = |n: u64| Write::Op { album: test_hash(n % 2), hash: test_hash(n), bytes: noise(n, 3000) };
    db.commit_wait((0..200).map(op).collect()).unwrap();
    let filler = disk.fill(0);
    let (_, refused) = fill_database(&db, 0);
    assert!(matches!(refused, CommitError::DiskFull { .. }), "{refused}");
    // Small changes find room left in the log; fill that too.
    let mut n = 1_000_000;
    while db.commit_wait(put(n, 1)).is_ok() {
        n += 1;
        assert!(n < 1_010_000, "the disk never fills");
    }
    assert!(ballast.exists(), "an ordinary change does not take the reserve");
    let (sender, receiver) = std::sync::mpsc::channel();
    db.commit_urgent(vec![op(1_000)], Box::new(move |outcome| sender.send(outcome).unwrap()));
    receiver.recv().unwrap().unwrap();
    db.commit_wait(vec![Write::DropAlbum { album: test_hash(1) }]).unwrap();
    assert_eq!(db.albums().unwrap(), [test_hash(0)]);
    assert!(!ballast.exists());
    drop(db);
    // Opening works on the full disk, and the reserve is there again once there is room.
    let db = Db::open(&home).unwrap().0;
    assert_eq!(db.op_count(&test_hash(0)).unwrap(), 101);
    fs::remove_file(filler).unwrap();
    drop(db);
    let db = Db::open(&home).unwrap().0;
    assert!(ballast.exists() && db.verify().unwrap().is_clean());
}

#[test]
fn a_batch_that_does_not_fit_takes_those_behind_it_along() {
    let _alone = run_alone();
    let Some(disk) = SmallDisk::mount(8) else { return };
    let home = reopen(&disk.home());
    let db = Arc::new(Db::open(&home).unwrap().0);
    disk.fill(2_000_000);
    // The first callback holds the writer back, so that the other batches become one group.
    let (go, gone) = std::sync::mpsc::channel::<()>();
    let (sender, receiver) = std::sync::mpsc::channel();
    db.commit(put(0, 1), Box::new(move |_| gone.recv().unwrap_err().to_string().clear()));
    let large = (0..8).flat_map(|n| put(100 + n, 1024 * 1024)).collect();
    for (n, batch) in [(1, put(1, 10)), (2, large), (3, put(3, 10))] {
        let (sender, again) = (sender.clone(), Arc::downgrade(&db));
        let done = move |outcome: Result<(), CommitError>| {
            sender.send((n, outcome.is_ok())).unwrap();
            if n == 2 {
                // This batch is handed in after the failure was reported, so it is accepted.
                let done = move |outcome: Result<(), _>| sender.send((4, outcome.is_ok())).unwrap();
                again.upgrade().unwrap().commit(put(4, 10), Box::new(done));
            }
        };
        db.commit(batch, Box::new(done));
    }
    drop(go);
    assert!(receiver.iter().take(4).eq([(1, true), (2, false), (3, false), (4, true)]));
    let stored_keys: Vec<_> = db.scan("test", b"").unwrap().into_iter().map(|(key, _)| key[7]).collect();
    assert_eq!(stored_keys, [0, 1, 4]);
}

/// Opening a database takes some room even for reading, since SQLite makes a file beside it (`-shm`) first.
#[test]
fn a_home_on_a_full_disk_opens_with_its_reserve_and_without_one_says_why_not() {
    let _alone = run_alone();
    let Some(disk) = SmallDisk::mount(32) else { return };
    let home = reopen(&disk.home());
    let db = Db::open(&home).unwrap().0;
    db.commit_wait(put(1, 1000)).unwrap();
    drop(db);
    disk.fill(0);
    let db = Db::open(&home).unwrap().0;
    assert_eq!(db.get("test", &1_u64.to_be_bytes()).unwrap(), Some(noise(1, 1000)));
    assert!(!home.path().join("ballast").exists());
    drop(db);
    let filler = disk.fill(0);
    let refused = Db::open(&home).map(drop).unwrap_err();
    assert!(matches!(refused, OpenError::DiskFull { .. }), "{refused}");
    let refused = Db::rebuild(&home, &[]).map(drop).unwrap_err();
    assert!(matches!(refused, OpenError::DiskFull { .. }), "{refused}");
    fs::remove_file(filler).unwrap();
    let db = Db::open(&home).unwrap().0;
    assert!(db.get("test", &1_u64.to_be_bytes()).unwrap().is_some());
}

/// Opens a connection that goes on reading, as a backup does. The log cannot be emptied meanwhile.
fn reader(home: &Home) -> rusqlite::Connection {
    let reader = rusqlite::Connection::open(home.path().join("calotype.db")).unwrap();
    reader.execute_batch("BEGIN; SELECT count(*) FROM kv;").unwrap();
    reader
}

/// After 4,062 pages of log SQLite makes the log's index longer. It does so when the batch is already in the log. If
/// there is no room, the batch is refused, and must not be there after a crash either.
#[test]
fn a_log_whose_index_cannot_grow_is_a_full_disk() {
    const FIRST_INDEX_PAGES: u64 = 4062;
    const PAGE: u64 = 4096;
    let _alone = run_alone();
    let Some(disk) = SmallDisk::mount(64) else { return };
    let home = reopen(&disk.home());
    let db = Db::open(&home).unwrap().0;
    let reader = reader(&home);
    let log = home.path().join("calotype.db-wal");
    let logged = || fs::metadata(&log).unwrap().len() / (PAGE + 24);
    let mut n = 0;
    while logged() < FIRST_INDEX_PAGES - 4 {
        let room = FIRST_INDEX_PAGES - logged();
        db.commit_wait(put(n, if room > 60 { 100_000 } else { 10 })).unwrap();
        n += 1;
    }
    // There is room for the pages of the next batch, but not for the eight of the index.
    let filler = disk.fill(17 * PAGE as usize);
    let before = logged();
    let refused = db.commit_wait(put(n, 8 * PAGE as usize)).unwrap_err();
    assert!(matches!(refused, CommitError::DiskFull { .. }), "{refused}");
    assert!(logged() >= before + 14, "the batch stands in the log, so it was the index that had no room");
    assert_eq!(db.scan("test", b"").unwrap().len() as u64, n);

    let (_dir, copy) = new_home();
    for file in ["calotype.db", "calotype.db-wal"] {
        fs::copy(home.path().join(file), copy.path().join(file)).unwrap();
    }
    let copied = Db::open(&copy).unwrap().0;
    assert_eq!(copied.scan("test", b"").unwrap().len() as u64, n);
    assert!(copied.verify().unwrap().is_clean());

    // Once there is room the log is emptied into the database. Then it needs no longer index.
    drop(reader);
    fs::remove_file(filler).unwrap();
    db.commit_wait(put(n, 8 * PAGE as usize)).unwrap();
    drop(db);
    let db = Db::open(&home).unwrap().0;
    assert_eq!(db.scan("test", b"").unwrap().len() as u64, n + 1);
    assert!(db.verify().unwrap().is_clean());
}

/// Not a test of its own: a child process that writes until files may not grow any more, and again once that limit is
/// lifted.
#[test]
fn child_writes_where_files_may_not_grow() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let Some(path) = child_home() else { return };
    let home = reopen(&path);
    let db = Db::open(&home).unwrap().0;
    let (stored, first) = fill_database(&db, 0);
    let full = matches!(first, CommitError::DiskFull { .. });
    let readable = db.scan("test", b"").unwrap().len() as u64 == stored;
    let maximum = getrlimit(Resource::Fsize).maximum;
    setrlimit(Resource::Fsize, Rlimit { current: maximum, maximum }).unwrap();
    let goes_on = db.commit_wait(put(stored, 64 * 1024)).is_ok();
    println!("@{stored} {full} {readable} {goes_on}");
}

/// SQLite reports only one of the reasons why a file cannot grow as a full disk. A used-up quota is reported in the
/// same way as the limit in this test.
#[test]
fn files_that_may_not_grow_are_a_full_disk() {
    let _alone = run_alone();
    let (_dir, home) = new_home();
    let path = home.path().to_path_buf();
    drop(home);
    let mut child = ChildTest::start(
        "full::child_writes_where_files_may_not_grow",
        &path,
        "trap '' XFSZ; ulimit -S -f 2000;",
    );
    let report = child.next_line().expect("the child reports");
    assert!(child.child.wait().unwrap().success());
    let (stored, outcome) = report.split_once(' ').unwrap();
    assert_eq!(outcome, "true true true", "full, readable, goes on");
    let home = reopen(&path);
    let db = Db::open(&home).unwrap().0;
    let stored_count = db.scan("test", b"").unwrap().len() as u64;
    assert_eq!(stored_count, stored.parse::<u64>().unwrap() + 1);
    assert!(db.verify().unwrap().is_clean());
}

/// The disk has room, but the user's quota is used up.
#[test]
fn a_used_up_quota_is_a_full_disk() {
    let _alone = run_alone();
    let Some(disk) = SmallDisk::with_quota(12) else {
        return;
    };
    let home = reopen(&disk.home());
    let db = Db::open(&home).unwrap().0;
    let (stored, refused) = fill_database(&db, 0);
    assert!(matches!(refused, CommitError::DiskFull { .. }), "{refused}");
    // On such a file system even a page that is on the disk already needs new room when it is written again.
    rustix::fs::syncfs(fs::File::open(disk.home()).unwrap()).unwrap();
    let refused = db.commit_wait(put(stored, 64 * 1024)).unwrap_err();
    assert!(matches!(refused, CommitError::DiskFull { .. }), "{refused}");
    assert_eq!(db.scan("test", b"").unwrap().len() as u64, stored);
    assert!(disk.limit("none"));
    db.commit_wait(put(stored, 64 * 1024)).unwrap();
    drop(db);
    let db = Db::open(&home).unwrap().0;
    assert!(db.verify().unwrap().is_clean());
    assert_eq!(db.scan("test", b"").unwrap().len() as u64, stored + 1);
}
