//! Tests of the database: what is committed is read again, and old or damaged databases are handled.

use crdt::id::{AlbumId, PublicKey, Signature, UserId};
use crdt::keys::{Certificate, KeyPair, Revocation};
use rusqlite::params;

use super::schema::MIGRATIONS;
use super::*;
use crate::proto::{AlbumEntry, Bytes, End, MailboxKind, SealedBox};
use crate::registry::{AccountRow, DeviceRow, Guess, GuessId, MailboxRow, Taken};

impl Store {
    /// Limits the database to this many pages, as if the disk were full then.
    pub(crate) fn limit_to(&self, pages: u32) {
        self.connection.pragma_update(None, "max_page_count", pages).expect("a limit above what is there");
    }
}

fn new_account(seed: u8) -> Change {
    let (root, device) = (KeyPair::from_seed(&[seed; 32]), KeyPair::from_seed(&[seed + 1; 32]));
    let cert = Certificate::issue(&root, &device.public());
    Change::Account { name: format!("u{seed}"), password: Some(vec![seed; 192]), cert }
}

fn mailbox(number: u32) -> MailboxRow {
    MailboxRow {
        number,
        opener: UserId([7; 32]),
        kind: MailboxKind::Album,
        album: Some(AlbumId([1; 32])),
        boxes: vec![SealedBox { device: PublicKey([4; 32]), sealed: Bytes(vec![0, 255, 7]) }],
        until_ms: 1_800_000_000_000 + u64::from(number),
        uses: 2,
        guesses: Vec::new(),
        closed: false,
    }
}

#[test]
fn committed_changes_are_there_when_the_database_is_opened_again() {
    let taken = Taken { device: Some(PublicKey([6; 32])), body: [9; 32] };
    let other = Taken { device: None, ..taken.clone() };
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("central.db");
    let (mut store, setup, rows) = Store::open(&path).unwrap();
    assert_eq!(rows, Rows::default());
    let Change::Account { name, password, cert } = new_account(1) else { unreachable!() };
    let entry = AlbumEntry {
        album: AlbumId([1; 32]),
        name: "trip".to_owned(),
        owner: cert.user(),
        list: "{}".to_owned(),
        sig: Signature([2; 64]),
        cert: cert.clone(),
    };
    let second = Certificate::issue(&KeyPair::from_seed(&[1; 32]), &KeyPair::from_seed(&[9; 32]).public());
    let revocation = Revocation::issue(&KeyPair::from_seed(&[1; 32]), &second.device);
    for change in [
        new_account(1),
        Change::Device { cert: second.clone() },
        Change::List(Box::new(AlbumEntry { name: "old".to_owned(), ..entry.clone() })),
        Change::List(Box::new(entry.clone())),
        Change::Label { cert: second.clone(), label: "laptop".to_owned() },
        Change::Revoke(revocation.clone()),
        Change::Escrow { name: name.clone(), sealed: Some(vec![7; 72]) },
        new_account(3),
        Change::Escrow { name: "u3".to_owned(), sealed: Some(vec![9; 72]) },
        Change::Password { name: "u3".to_owned(), password: vec![8; 192] },
        Change::MailboxOpen(Box::new(mailbox(1))),
        Change::MailboxOpen(Box::new(mailbox(2))),
        Change::MailboxOpen(Box::new(mailbox(3))),
        Change::MailboxOpen(Box::new(mailbox(4))),
        Change::MailboxTake { number: 2, taken: taken.clone() },
        Change::MailboxTake { number: 3, taken: taken.clone() },
        Change::MailboxTake { number: 2, taken: other.clone() },
        Change::MailboxAnswer { guess_id: GuessId { number: 2, nth: 0 } },
        Change::MailboxEnd { guess_id: GuessId { number: 2, nth: 0 }, end: End::Burnt },
        Change::MailboxEnd { guess_id: GuessId { number: 2, nth: 1 }, end: End::Used },
        Change::MailboxTake { number: 1, taken: taken.clone() },
        Change::MailboxEnd { guess_id: GuessId { number: 1, nth: 0 }, end: End::Used },
        Change::MailboxForget { numbers: vec![3] },
        Change::MailboxClose { number: 4 },
    ] {
        store.commit(&change).unwrap();
    }
    drop(store);
    let (_, again, rows) = Store::open(&path).unwrap();
    let guess = |by: &Taken, answered, end| Guess { by: by.clone(), answered, end: Some(end) };
    // The boxes are kept as long as somebody may still knock.
    let half = MailboxRow { guesses: vec![guess(&taken, false, End::Used)], ..mailbox(1) };
    let over = MailboxRow {
        boxes: Vec::new(),
        guesses: vec![guess(&taken, true, End::Burnt), guess(&other, false, End::Used)],
        ..mailbox(2)
    };
    let closed = MailboxRow { boxes: Vec::new(), closed: true, ..mailbox(4) };
    assert_eq!(rows.mailboxes, [half, over, closed]);
    assert_eq!(*setup.to_bytes(), *again.to_bytes());
    assert_eq!(rows.albums, [entry]);
    assert_eq!(rows.devices.len(), 3);
    let device = |cert: &Certificate, label: Option<&str>| DeviceRow {
        cert: cert.clone(),
        label: label.map(str::to_owned),
    };
    assert!(rows.devices.contains(&device(&cert, None)));
    assert!(rows.devices.contains(&device(&second, Some("laptop"))));
    assert_eq!(rows.revoked, [revocation]);
    assert_eq!(rows.accounts.len(), 2);
    assert_eq!(rows.accounts[0], AccountRow { name, root: cert.root, password, escrow: Some(vec![7; 72]) });
    // The new password has deleted the key in escrow, which the old one had sealed.
    assert_eq!(rows.accounts[1].password, Some(vec![8; 192]));
    assert_eq!(rows.accounts[1].escrow, None);
}

#[test]
fn a_change_that_fails_halfway_leaves_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("central.db");
    let (mut store, ..) = Store::open(&path).unwrap();
    store.commit(&new_account(1)).unwrap();
    // A second account with the same root violates a constraint in the first statement of the change.
    let Change::Account { password, cert, .. } = new_account(1) else { unreachable!() };
    let twice = Change::Account { name: "other".to_owned(), password, cert };
    assert!(matches!(store.commit(&twice), Err(StoreError::Broken { .. })));
    drop(store);
    assert_eq!(Store::open(&path).unwrap().2.accounts.len(), 1);
}

/// A database of version 5 has the table only if it has stored an op.
#[test]
fn schema_version_5_opens_with_and_without_the_table_of_member_ops() {
    for has_table in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("central.db");
        let old = Connection::open(&path).unwrap();
        old.execute_batch(&MIGRATIONS[..5].concat()).unwrap();
        old.pragma_update(None, "user_version", 5).unwrap();
        if has_table {
            old.execute_batch(MIGRATIONS[5]).unwrap();
            let insert =
                "INSERT INTO member_op VALUES (zeroblob(32), '{}', zeroblob(32), zeroblob(32), zeroblob(64))";
            old.execute(insert, []).unwrap();
        }

        drop(Store::open(&path).unwrap());

        let count: i64 = old.query_row("SELECT count(*) FROM member_op", [], |row| row.get(0)).unwrap();
        assert_eq!(count, i64::from(has_table));
    }
}

/// Codes that a central with schema version 4 stored have the same state after the migration.
#[test]
fn codes_of_schema_version_4_keep_their_state() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("central.db");
    let old = Connection::open(&path).unwrap();
    for migration in &MIGRATIONS[..4] {
        old.execute_batch(migration).unwrap();
    }
    old.pragma_update(None, "user_version", 4).unwrap();
    let sealed = serde_json::to_string(&mailbox(1).boxes).unwrap();
    for (number, state, knocked, answered) in [
        (1, "open", false, 0),
        (2, "taken", true, 1),
        (3, "used", true, 1),
        (4, "burnt", true, 0),
        (5, "closed", true, 1),
        (6, "closed", false, 0),
    ] {
        let (device, body) = ([6_u8; 32], [9_u8; 32]);
        let boxes = if matches!(state, "open" | "taken") { &sealed } else { "[]" };
        old.execute(
            "INSERT INTO mailbox (number, opener, kind, album, boxes, state, device, body, until_ms, answered)
             VALUES (?1, ?2, 'album', ?3, ?4, ?5, ?6, ?7, ?8, ?9)",
            params![
                number,
                &[7_u8; 32][..],
                &[1_u8; 32][..],
                boxes,
                state,
                knocked.then_some(&device[..]),
                knocked.then_some(&body[..]),
                1_800_000_000_000_i64 + i64::from(number),
                answered
            ],
        )
        .unwrap();
    }
    drop(old);
    let rows = Store::open(&path).unwrap().2.mailboxes;
    // `end` is `None` if nobody knocked, and `Some(None)` if the exchange has not ended.
    let row = |number: u32, end: Option<Option<End>>, answered| {
        let by = Taken { device: Some(PublicKey([6; 32])), body: [9; 32] };
        let guesses = end.map(|end| Guess { by, answered, end }).into_iter().collect();
        MailboxRow { uses: 1, guesses, ..mailbox(number) }
    };
    let ended = |row| MailboxRow { boxes: Vec::new(), ..row };
    let expect = [
        row(1, None, false),
        row(2, Some(None), true),
        ended(row(3, Some(Some(End::Used)), true)),
        ended(row(4, Some(Some(End::Burnt)), false)),
        ended(MailboxRow { closed: true, ..row(5, Some(None), true) }),
        ended(MailboxRow { closed: true, ..row(6, None, false) }),
    ];
    assert_eq!(rows, expect);
}

#[test]
fn the_database_has_the_settings_that_we_rely_on() {
    let folder = tempfile::tempdir().unwrap();
    let (store, ..) = Store::open(&folder.path().join("central.db")).unwrap();
    let pragma = |name: &str| -> i64 {
        store.connection.query_row(&format!("PRAGMA {name}"), [], |row| row.get(0)).unwrap()
    };
    assert_eq!(pragma("synchronous"), 2);
    assert_eq!(pragma("fullfsync"), 1);
    assert_eq!(pragma("mmap_size"), 0);
    assert_eq!(pragma("trusted_schema"), 0);
    assert_eq!(pragma("busy_timeout"), BUSY_TIMEOUT.as_millis() as i64);
    assert_eq!(pragma("user_version"), MIGRATIONS.len() as i64);
}

#[test]
fn databases_that_are_newer_or_damaged_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("central.db");
    drop(Store::open(&path).unwrap());
    Connection::open(&path)
        .unwrap()
        .pragma_update(None, "user_version", MIGRATIONS.len() as i64 + 1)
        .unwrap();
    assert!(matches!(Store::open(&path), Err(StoreError::Unusable { .. })));
    let path = folder.path().join("lost.db");
    std::fs::write(&path, b"").unwrap();
    std::fs::write(folder.path().join("lost.db-wal"), b"x").unwrap();
    assert!(matches!(Store::open(&path), Err(StoreError::Unusable { .. })));
    let path = folder.path().join("text.db");
    std::fs::write(&path, "not a database ".repeat(100)).unwrap();
    assert!(matches!(Store::open(&path), Err(StoreError::Unusable { .. })));
}
