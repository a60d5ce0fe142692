//! Tests of failed writes, as the node's loop sees them: nothing that it acknowledges builds on an op that the disk has
//! lost.

use std::time::Duration;

use crdt::id::AlbumId;
use engine::Me;
use store::{Blobs, Db, Home};

use crate::account::Account;
use crate::integrity::incarnation::load_incarnation;
use crate::run::{Durable, Handle, Node, NodeParts, Snapshot};
use crate::{CentralChoice, Config};
use messages::{Code, Failure};

/// A node with a home of its own and a running loop, without any peers.
pub(crate) fn start(dir: &std::path::Path) -> (Handle, tokio::task::JoinHandle<Result<(), Failure>>) {
    let home = Home::open(&dir.join("home"), Duration::from_secs(10)).unwrap();
    let (db, _) = Db::open(&home).unwrap();
    let account = Account::load(&home).unwrap().unwrap_or_else(|| {
        let made = Account::create("alice", "a password").unwrap();
        made.save(&home).unwrap();
        made
    });
    let incarnation = load_incarnation(&db).unwrap();
    let me = Me { author: account.author(incarnation), name: account.name.clone() };
    let config = Config {
        home: home.path().into(),
        decoder: decoder::Decoder::own(),
        central: CentralChoice::Address("127.0.0.1:1".into()),
        more_centrals: Vec::new(),
        listen: None,
        replication: engine::Strategy::Op,
        lock_wait: Duration::ZERO,
        anti_entropy: true,
        mdns: false,
        internet: Vec::new(),
        device_name: "desk".into(),
        keeps_device_name: false,
        verify: true,
        share_work: false,
        strip_gps: crate::StripGps::default(),
        periods: crate::Periods::USUAL,
    };
    let (mut node, input_queues) = Node::new(NodeParts {
        blobs: Blobs::open(&home),
        home,
        db,
        config,
        account: Some(account),
        incarnation,
        features: Default::default(),
        seed: [7; 32],
    });
    node.open_albums(None).unwrap();
    node.engine.sign_in(Some(me));
    (node.handle.clone(), tokio::spawn(node.run(input_queues)))
}

/// Writes a chat line that repeats a word of three letters. It is long enough to need new pages in the database.
pub(crate) fn say(node: &mut Node, album: AlbumId, word: &str) -> Durable {
    let now = node.now();
    let token = node.engine.say(now, album, word.repeat(1900 / word.len()), 1).unwrap();
    node.durable(token)
}

/// The words of the album's chat lines, each once a line.
pub(crate) fn words(node: &Snapshot, album: AlbumId) -> Vec<String> {
    let lines = node.engine.album(&album).unwrap().chat();
    lines.map(|line| line.text.chars().take(3).collect()).collect()
}

/// The disk is full as alice writes; before her node hears of it somebody frees space, and she writes again. Both lines
/// are lost and she is told so: the second one names the first as its past. Then the album is as it was, she goes on,
/// and after a restart all that was acknowledged is there.
#[tokio::test(flavor = "multi_thread")]
async fn an_edit_behind_a_lost_one_is_not_acknowledged() {
    let dir = tempfile::tempdir().unwrap();
    let (handle, running) = start(dir.path());
    let made = handle.with(|node| {
        let (album, token) = node.engine.create("trip", 1).unwrap();
        (album, node.durable(token))
    });
    let (album, durable) = made.await.unwrap();
    durable.await.unwrap().unwrap();
    // Both in one turn of the loop, so that it hears of no write in between.
    let both = handle.with(move |node| {
        let db = node.db().clone();
        db.limit_pages(1).unwrap();
        let mut lines: Vec<Durable> = (0..8).map(|_| say(node, album, "one")).collect();
        // This write is reported after the earlier ones, and is lost with them.
        drop(db.commit_wait(Vec::new()));
        db.limit_pages(u32::MAX).unwrap();
        lines.push(say(node, album, "two"));
        lines
    });
    let mut outcomes = Vec::new();
    for durable in both.await.unwrap() {
        outcomes.push(durable.await.unwrap().map_err(|failure| failure.code));
    }
    let kept = outcomes.iter().take_while(|outcome| outcome.is_ok()).count();
    assert!(kept < 8, "the disk was full");
    assert!(outcomes[kept..].iter().all(|outcome| *outcome == Err(Code::DiskFull)), "{outcomes:?}");
    let (there, durable) =
        handle.with(move |node| (words(node, album), say(node, album, "new"))).await.unwrap();
    assert_eq!(there, vec!["one"; kept]);
    durable.await.unwrap().unwrap();
    handle.send(crate::run::Input::Stop);
    running.await.unwrap().unwrap();
    drop(handle);

    let (handle, running) = start(dir.path());
    let there = handle.with(move |node| words(node, album)).await.unwrap();
    assert_eq!(there, [vec!["one"; kept], vec!["new"]].concat());
    handle.send(crate::run::Input::Stop);
    running.await.unwrap().unwrap();
}

/// Another program holds the database for longer than the node waits, at the moment when this device has to go on with
/// a new incarnation. Whoever writes is told so, and the node goes on. The first op afterwards stores the new
/// incarnation as well.
#[tokio::test(flavor = "multi_thread")]
async fn a_database_that_another_program_holds_does_not_end_the_node() {
    let dir = tempfile::tempdir().unwrap();
    let (handle, running) = start(dir.path());
    let made = handle.with(|node| {
        let (album, token) = node.engine.create("trip", 1).unwrap();
        (album, node.durable(token))
    });
    let (album, durable) = made.await.unwrap();
    durable.await.unwrap().unwrap();

    let other = rusqlite::Connection::open(dir.path().join("home/calotype.db")).unwrap();
    other.execute_batch("BEGIN IMMEDIATE").unwrap();
    let lost = handle.with(move |node| {
        node.start_new_life();
        say(node, album, "one")
    });
    let lost = lost.await.unwrap().await.unwrap().unwrap_err();
    assert_eq!(lost.code, Code::Busy, "{lost}");
    other.execute_batch("ROLLBACK").unwrap();
    let (incarnation, durable) =
        handle.with(move |node| (node.incarnation, say(node, album, "new"))).await.unwrap();
    durable.await.unwrap().unwrap();
    handle.send(crate::run::Input::Stop);
    running.await.unwrap().unwrap();
    drop(handle);

    let (handle, running) = start(dir.path());
    let there = handle.with(move |node| (words(node, album), node.incarnation)).await.unwrap();
    assert_eq!(there, (vec!["new".to_owned()], incarnation));
    handle.send(crate::run::Input::Stop);
    running.await.unwrap().unwrap();
}

/// An op was damaged on the disk, perhaps this device's own last one. If the device went on as the same actor, it would
/// write a second op with the same number. So it goes on as another actor, which looks like a new device to everybody.
#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_op_starts_a_new_life() {
    let dir = tempfile::tempdir().unwrap();
    let (handle, running) = start(dir.path());
    let made = handle.with(|node| {
        let (album, token) = node.engine.create("trip", 1).unwrap();
        (album, node.durable(token), node.incarnation)
    });
    let (album, durable, first) = made.await.unwrap();
    durable.await.unwrap().unwrap();
    let said = handle.with(move |node| say(node, album, "one")).await.unwrap();
    said.await.unwrap().unwrap();
    handle.send(crate::run::Input::Stop);
    running.await.unwrap().unwrap();
    drop(handle);

    let file = dir.path().join("home/calotype.db");
    let mut bytes = std::fs::read(&file).unwrap();
    let at = bytes.windows(6).position(|six| six == b"oneone").unwrap();
    bytes[at] ^= 1;
    std::fs::write(&file, bytes).unwrap();
    // A checkpoint would have the op, so it would not be lost (see `checkpoint`).
    platform::scratch::remove_folder(dir.path().join("home/checkpoints")).unwrap();
    for _ in 0..2 {
        let (handle, running) = start(dir.path());
        let seen =
            handle.with(move |node| (words(node, album), node.incarnation, node.engine.me().is_some()));
        let (words, second, signed_in) = seen.await.unwrap();
        assert!(words.is_empty() && signed_in);
        assert_ne!(second, first);
        handle.send(crate::run::Input::Stop);
        running.await.unwrap().unwrap();
    }
}

/// A command about thousands meets a full disk. Nothing of it is seen or stored, and once there is room it works.
#[tokio::test(flavor = "multi_thread")]
async fn a_large_edit_that_does_not_fit_leaves_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let (handle, running) = start(dir.path());
    let made = handle.with(|node| {
        let (album, token) = node.engine.create("trip", 1).unwrap();
        (album, node.durable(token), node.db().clone())
    });
    let (album, durable, db) = made.await.unwrap();
    durable.await.unwrap().unwrap();
    let count = 2 * super::FACTS_PER_TURN as u64;
    for (pages, outcome, lines) in [(1, Err(Code::DiskFull), 0), (u32::MAX, Ok(()), count)] {
        db.limit_pages(pages).unwrap();
        let turn = handle.edit_turns.wait().await;
        let sign = move |node: &Snapshot| {
            let facts = (0..count).map(|at| crdt::fact::Fact::Chat { text: "one".into(), at }).collect();
            let (album, me) = (node.engine.album(&album).unwrap(), node.engine.me().unwrap());
            super::LargeEdit::sign(album, me.author.clone(), super::Wish::draft(facts, Vec::new())).unwrap()
        };
        let edit = handle.read_snapshot(sign).await.unwrap();
        let written = edit.write(&handle, turn, Default::default(), Box::new(|_, _| Ok(()))).await;
        assert_eq!(written.map(drop).map_err(|failure| failure.code), outcome);
        let seen =
            move |node: &mut Node| (words(node, album).len(), node.engine.album(&album).unwrap().op_count());
        let (seen, op_count) = handle.with(seen).await.unwrap();
        assert_eq!((seen as u64, db.op_count(&album.0).unwrap()), (lines, op_count as u64));
    }
    handle.send(crate::run::Input::Stop);
    running.await.unwrap().unwrap();
}
