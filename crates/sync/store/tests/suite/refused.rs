//! Writes that the database refuses: it may not grow, another program holds it, or it has failed. What builds on them is refused too.

use std::sync::Arc;

use crate::common::{new_home, noise, test_hash};
use store::{CommitError, Db, Write};

pub(crate) fn put(n: u64, len: usize) -> Vec<Write> {
    vec![Write::Put { space: "test", key: n.to_be_bytes().into(), value: noise(n, len) }]
}

fn ops_of(album: u64, n: u64) -> Vec<Write> {
    vec![Write::Op { album: test_hash(album), hash: test_hash(n), bytes: noise(n, 200_000) }]
}

fn hashes(db: &Db, album: u64) -> Vec<store::Hash> {
    let mut hashes = Vec::new();
    db.ops(&test_hash(album), 0, &mut |_, hash, _| hashes.push(hash)).unwrap();
    hashes
}

/// An op stands on those before it. The author hands in a second op before hearing that the first was lost, and just
/// then there is room again. If the second one were stored, it would wait for a past that nobody has. So it is
/// refused, and so are all ops of the album until the author has read again what is stored.
#[test]
fn an_op_behind_a_lost_one_is_refused_until_its_album_is_read_again() {
    let (_dir, home) = new_home();
    let db = Db::open(&home).unwrap().0;
    let full = |outcome| matches!(outcome, Err(CommitError::DiskFull { .. }));
    for album in [1, 2, 3] {
        db.commit_wait(ops_of(album, album)).unwrap();
    }
    db.limit_pages(1).unwrap();
    assert!(full(db.commit_wait(ops_of(1, 11))));
    db.limit_pages(u32::MAX).unwrap();
    // There is room again, and the album was not read again yet.
    assert!(full(db.commit_wait(ops_of(1, 12))));
    assert!(
        full(db.commit_wait([ops_of(2, 21), ops_of(1, 13)].concat())),
        "all or nothing, whichever album is behind"
    );
    assert!(full(db.commit_wait(ops_of(2, 22))), "what was refused is lost for its other album too");
    db.commit_wait(put(1, 10)).unwrap();
    db.commit_wait(ops_of(3, 31)).unwrap();
    assert_eq!(hashes(&db, 1), [test_hash(1)]);
    assert!(full(db.commit_wait(ops_of(1, 14))), "reading alone may be anybody's");
    db.readmit(&test_hash(1));
    db.commit_wait(ops_of(1, 15)).unwrap();
    assert_eq!(hashes(&db, 1), [test_hash(1), test_hash(15)]);
    // After an album was dropped, new ops stand on nothing before that.
    db.commit_wait(vec![Write::DropAlbum { album: test_hash(2) }]).unwrap();
    db.commit_wait(ops_of(2, 23)).unwrap();
    assert_eq!(hashes(&db, 2), [test_hash(23)]);
    assert_eq!(hashes(&db, 3), [test_hash(3), test_hash(31)]);
}

/// The same holds for an op beyond a limit, which is lost like any other, and for ops that waited in the queue.
#[test]
fn whatever_loses_an_op_its_album_is_refused() {
    let (_dir, home) = new_home();
    let db = Arc::new(Db::open(&home).unwrap().0);
    let large =
        vec![Write::Op { album: test_hash(1), hash: test_hash(9), bytes: vec![0; store::OP_BYTES_MAX + 1] }];
    assert!(matches!(db.commit_wait(large), Err(CommitError::TooLarge { .. })));
    assert!(matches!(db.commit_wait(ops_of(1, 10)), Err(CommitError::DiskFull { .. })));
    db.readmit(&test_hash(1));
    db.limit_pages(1).unwrap();
    // The first callback holds the writer back, so that the others wait in the queue when the first of them fails.
    let (go, gone) = std::sync::mpsc::channel::<()>();
    let (sender, receiver) = std::sync::mpsc::channel();
    db.commit(Vec::new(), Box::new(move |_| assert!(gone.recv().is_err())));
    for n in [1, 2] {
        let sender = sender.clone();
        let done = move |outcome: Result<(), CommitError>| sender.send((n, outcome.is_ok())).unwrap();
        db.commit(ops_of(n, n), Box::new(done));
    }
    drop(go);
    assert!(receiver.iter().take(2).eq([(1, false), (2, false)]));
    db.limit_pages(u32::MAX).unwrap();
    for album in [1, 2] {
        assert!(db.commit_wait(ops_of(album, 30)).is_err(), "album {album} lost one");
        db.readmit(&test_hash(album));
        db.commit_wait(ops_of(album, 31)).unwrap();
    }
}

/// Another program holds the database, as a `VACUUM` does. Writers get an error that says so, and nothing is lost.
/// Ops behind a lost one are refused as on a full disk.
#[test]
fn a_database_that_another_program_holds_is_busy_until_it_lets_go() {
    let (_dir, home) = new_home();
    let db = Db::open(&home).unwrap().0;
    db.commit_wait(ops_of(1, 1)).unwrap();
    let busy = |outcome| matches!(outcome, Err(CommitError::Busy { .. }));
    let other = rusqlite::Connection::open(home.path().join("calotype.db")).unwrap();
    other.execute_batch("BEGIN IMMEDIATE").unwrap();
    assert!(busy(db.commit_wait(ops_of(1, 2))));
    assert!(busy(db.commit_wait(put(1, 10))));
    assert_eq!(hashes(&db, 1), [test_hash(1)], "reading goes on");
    other.execute_batch("ROLLBACK").unwrap();
    assert!(busy(db.commit_wait(ops_of(1, 3))), "it stands on the lost one");
    db.commit_wait(put(1, 10)).unwrap();
    db.readmit(&test_hash(1));
    db.commit_wait(ops_of(1, 4)).unwrap();
    assert_eq!(hashes(&db, 1), [test_hash(1), test_hash(4)]);
}

/// Any other failure says nothing about what is on the disk. Here a table is missing, which is the same to the store
/// as an I/O error.
#[test]
fn after_a_failed_write_nothing_is_written_any_more() {
    let (_dir, home) = new_home();
    let db = Db::open(&home).unwrap().0;
    db.commit_wait(put(1, 10)).unwrap();
    let other = rusqlite::Connection::open(home.path().join("calotype.db")).unwrap();
    other.execute_batch("ALTER TABLE kv RENAME TO away").unwrap();
    let first = db.commit_wait(put(2, 10)).unwrap_err();
    assert!(matches!(first, CommitError::Stopped { .. }), "{first}");
    other.execute_batch("ALTER TABLE away RENAME TO kv").unwrap();
    assert_eq!(db.commit_wait(put(3, 10)).unwrap_err(), first);
    assert_eq!(db.scan("test", b"").unwrap().len(), 1);
    drop((other, db));
    let db = Db::open(&home).unwrap().0;
    assert_eq!(db.scan("test", b"").unwrap().len(), 1);
    assert!(db.verify().unwrap().is_clean());
}
