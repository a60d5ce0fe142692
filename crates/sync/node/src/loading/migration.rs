//! Converts the values that a home of schema 1 may have in an outdated form, before the node reads any.
//!
//! The store raises the schema's number as soon as anything opens the database, such as `fsck` or a restore. So the migration does not
//! go by that number: each step looks for its old values, at every start. All steps are stored in one transaction, which also
//! deletes those values. After an interruption the next start finds them all, and begins again.
//!
//! A merge of a backup takes only ops, files and revocations, whose forms have never changed.

use crate::space::Plain as _;
use decoder::explain::ExplainedError as _;
use engine::NewsRecord;
use messages::Failure;
use store::{Db, ReadError, Write};

use crate::access::shut_out::{Removal, member_news_write};
use crate::discovery::central::UNANNOUNCED;
use crate::explain_read_error;

/// The space in which version 0.1.2 keeps the removals that their albums lack.
const TOLD_REMOVALS: &str = "told-removals";
/// The space in which it keeps the central's member list of each album, and whether a role was changed here since.
const MEMBER_LISTS: &str = "member-lists";

/// Brings a home's values up to date, durably. Blocks.
pub fn migrate(db: &Db) -> Result<(), Failure> {
    let mut writes = convert_told_removals(db).map_err(explain_read_error)?;
    writes.extend(convert_member_lists(db).map_err(explain_read_error)?);
    if writes.is_empty() {
        return Ok(());
    }

    // An urgent write may use the disk's reserve, so that a home on a full disk opens too.
    let (sender, outcome) = std::sync::mpsc::channel();
    db.commit_urgent(writes, Box::new(move |result| drop(sender.send(result))));
    let outcome = outcome.recv().expect("the database reports on every batch");
    outcome.map_err(|error| error.failure())
}

/// A removal with a good signature becomes news about members, so that its member stays paused.
fn convert_told_removals(db: &Db) -> Result<Vec<Write>, ReadError> {
    let mut writes = Vec::new();

    for (key, json) in db.scan(TOLD_REMOVALS, b"")? {
        let removal = serde_json::from_slice::<Removal>(&json).ok();
        if let Some(op) = removal.and_then(|removal| removal.check()) {
            writes.push(member_news_write(op.album, &op.id.0, Some(&NewsRecord::Detached(op.text))));
        }
        writes.push(Write::Delete { space: TOLD_REMOVALS, key });
    }
    Ok(writes)
}

/// Of a member list, all that counts is whether the central has yet to hear of a change.
fn convert_member_lists(db: &Db) -> Result<Vec<Write>, ReadError> {
    let mut writes = Vec::new();

    for (album, json) in db.scan(MEMBER_LISTS, b"")? {
        let record: serde_json::Value = serde_json::from_slice(&json).unwrap_or_default();
        if record["unannounced_since_ms"].is_u64() {
            writes.extend(crdt::id::AlbumId::from_stored(&album).map(|album| UNANNOUNCED.mark(&album)));
        }
        writes.push(Write::Delete { space: MEMBER_LISTS, key: album });
    }
    Ok(writes)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use crdt::fact::{Fact, Role};
    use crdt::id::{AlbumId, AlbumSeed, Incarnation};
    use crdt::keys::{Certificate, KeyPair};
    use crdt::{Album, Author, Draft};
    use store::Home;

    use super::*;

    fn author(person: u8) -> Author {
        let (root, device) = (KeyPair::from_seed(&[person; 32]), KeyPair::from_seed(&[!person; 32]));
        let certificate = Certificate::issue(&root, &device.public());
        Author { certificate, device, incarnation: Incarnation([person; 16]) }
    }

    fn run_sql(home: &Home, sql: &str) {
        rusqlite::Connection::open(home.path().join("calotype.db")).unwrap().execute_batch(sql).unwrap();
    }

    /// Fills a home as version 0.1.2 does. Returns the album from which a member was removed.
    fn fill_old_home(home: &Home) -> AlbumId {
        let (alice, user) = (author(1), author(2).user());
        let (mut album, _) = Album::create(&alice, AlbumSeed([0; 16]), "trip", "alice", 10).unwrap();
        let grant = Fact::Grant { user, role: Role::Viewer, name: "bob".into(), at: 10, invite: None };
        for fact in [grant, Fact::Role { user, role: Role::None, at: 50 }] {
            album.author(&alice, Draft { facts: vec![fact], removes: Vec::new() }).unwrap();
        }
        let removal = serde_json::to_string(&Removal::of(&album, user).unwrap()).unwrap();
        let forged = removal.replace(":50", ":51");
        assert_ne!(forged, removal);

        let put = |space, key: u8, json: &str| Write::Put { space, key: vec![key; 32], value: json.into() };
        let values = vec![
            put(TOLD_REMOVALS, 1, &removal),
            put(TOLD_REMOVALS, 2, &forged),
            put(MEMBER_LISTS, 3, r#"{"unannounced_since_ms":7}"#),
            put(MEMBER_LISTS, 4, r#"{"unannounced_since_ms":null}"#),
            put(MEMBER_LISTS, 5, "not JSON"),
        ];
        Db::open(home).unwrap().0.commit_wait(values).unwrap();
        run_sql(home, "PRAGMA user_version = 1");
        album.id()
    }

    /// The numbers of values in the two old spaces, and in the two new ones.
    fn counts(home: &Home) -> [usize; 4] {
        let (db, _) = Db::open(home).unwrap();
        [TOLD_REMOVALS, MEMBER_LISTS, "member-news", "unannounced-members"]
            .map(|space| db.scan(space, b"").unwrap().len())
    }

    #[test]
    fn a_signed_removal_and_an_unannounced_change_are_kept() {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::open(&dir.path().join("home"), Duration::ZERO).unwrap();
        let album = fill_old_home(&home);

        let (db, recovered) = Db::open(&home).unwrap();
        assert_eq!(recovered.schema, 1);
        migrate(&db).unwrap();
        migrate(&db).unwrap();

        let news = db.scan("member-news", &album.0).unwrap();
        let Ok(NewsRecord::Detached(op)) = serde_json::from_slice(&news[0].1) else { panic!("{news:?}") };
        assert_eq!(op.check().unwrap().changes[0].user, author(2).user());
        assert!(UNANNOUNCED.has(&db, &AlbumId([3; 32])));
        drop(db);
        assert_eq!(counts(&home), [0, 0, 1, 1]);
    }

    #[test]
    fn an_interrupted_migration_changes_nothing_and_is_done_at_the_next_start() {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::open(&dir.path().join("home"), Duration::ZERO).unwrap();
        fill_old_home(&home);

        // The migration's last write fails.
        let last_key = "05".repeat(32);
        run_sql(
            &home,
            &format!(
                "CREATE TRIGGER cut BEFORE DELETE ON kv WHEN old.key = x'{last_key}' BEGIN SELECT RAISE(ABORT, 'cut'); END"
            ),
        );
        assert!(migrate(&Db::open(&home).unwrap().0).is_err());
        assert_eq!(counts(&home), [2, 3, 0, 0]);

        // The schema has its new number by now, as after `fsck` or a restore.
        run_sql(&home, "DROP TRIGGER cut");
        let (db, recovered) = Db::open(&home).unwrap();
        assert_eq!(recovered.schema, 2);
        migrate(&db).unwrap();
        drop(db);
        assert_eq!(counts(&home), [0, 0, 1, 1]);
    }
}
