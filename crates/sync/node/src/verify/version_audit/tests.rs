//! The order in which versions are checked, and how the work stops.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use crdt::FactId;
use crdt::fact::{Fact, Image, Version};
use crdt::id::{AlbumId, BlobHash, Digest};
use store::Blobs;

use super::*;
use crate::run::activity::RunningCommands;
use crate::run::disk_failure_tests::start;
use crate::verify::verify_version::Mismatch;
use crate::verify::version_audit::results::UNCHECKABLE_MAX;
use crate::verify::version_audit::schedule::{ENTRIES_PER_TURN, NEW_VERSIONS_MAX, next_hash};
use crate::verify::version_audit::task::TaskResult;

fn entry(number: u16, source: BlobHash) -> Image {
    let hash = BlobHash(*blake3::hash(&number.to_le_bytes()).as_bytes());
    Image {
        name: format!("{number}.webp"),
        hash,
        size: 9,
        at: 1,
        shape: None,
        taken: None,
        damaged: false,
        preview: None,
        version: Some(Box::new(Version {
            source,
            recipe: "sepia".into(),
            pixel_engine: codec::pixel_engine(codec::Media::Png),
            encoder: codec::ENCODER_WEBP.into(),
            pixels: Digest([0; 32]),
        })),
    }
}

/// An album gets more versions than are remembered: the newest are checked first, and each once. After a restart,
/// when all findings are lost, no check begins before the source is here; then all are checked again.
#[tokio::test(flavor = "multi_thread")]
async fn the_newest_version_is_checked_first_and_every_version_once() {
    let dir = tempfile::tempdir().unwrap();
    let (handle, running) = start(dir.path());
    let source = BlobHash([7; 32]);
    let count = (NEW_VERSIONS_MAX + 2 * ENTRIES_PER_TURN) as u16;
    let made = handle.with(move |node| {
        node.feed(engine::Event::BlobsHere { blobs: vec![source] });
        let (album, _) = node.engine.create("trip", 1).unwrap();
        let facts = (0..count).map(|number| Fact::Image(entry(number, source)));
        let token = node.engine.edit(0, album, facts.collect(), Vec::new()).unwrap();
        node.durable(token)
    });
    made.await.unwrap().await.unwrap().unwrap();
    let mut names = handle.with(check_all).await.unwrap();
    let newest: Vec<String> =
        (0..NEW_VERSIONS_MAX as u16).map(|n| format!("{}.webp", count - 1 - n)).collect();
    assert_eq!(names[..NEW_VERSIONS_MAX], newest);
    names.sort();
    names.dedup();
    assert_eq!(names.len(), usize::from(count));
    handle.send(crate::run::Input::Stop);
    running.await.unwrap().unwrap();
    drop(handle);

    let (handle, running) = start(dir.path());
    let again = handle.with(move |node| {
        node.findings = Default::default();
        node.audit.is_round_due = true;
        assert_eq!(check_all(node), Vec::<String>::new());
        node.feed(engine::Event::BlobsHere { blobs: vec![source] });
        retry_waiting_versions(node);
        check_all(node)
    });
    let mut again = again.await.unwrap();
    again.sort();
    assert_eq!(again, names);
    handle.send(crate::run::Input::Stop);
    running.await.unwrap().unwrap();
}

/// Works until nothing is left to do, and finds each version to be false. Returns their names in order.
fn check_all(node: &mut Node) -> Vec<String> {
    let mut names = Vec::new();
    loop {
        match node.next_audit_work() {
            NextWork::LookFurther => {}
            NextWork::Pause(_) | NextWork::Nothing => return names,
            NextWork::Task(task) => {
                names.push(task.image.name.clone());
                let mismatch = Mismatch { differs: messages::Difference::Pixels, step: None, why: None };
                node.note_result(*task, TaskResult::NotAsStated(mismatch));
            }
        }
    }
}

/// What the thread needs, and a task with a false version of `source`.
fn tools_and_task(dir: &std::path::Path, source: &[u8]) -> (AuditTools, AuditTask) {
    let home = store::Home::open(dir, Duration::from_secs(10)).unwrap();
    let tools = AuditTools {
        blobs: Blobs::open(&home),
        decode: Box::new(|file| {
            let decoded = codec::decode(file, &codec::Limits::default());
            Ok(decoded.map_err(decoder::DecodeError::from)?.into())
        }),
        open_clip: Box::new(|_| Ok(None)),
        running_commands: RunningCommands::default(),
        stop: Arc::default(),
        pause_max: Duration::ZERO,
    };
    let image = entry(1, BlobHash(tools.blobs.import(source).unwrap().hash));
    let task = AuditTask {
        album: AlbumId([0; 32]),
        id: FactId { actor: crdt::id::ActorId([0; 16]), seq: 1, header: crdt::id::HeaderHash([0; 32]) },
        version: *image.version.clone().unwrap(),
        image,
        missing: false,
    };
    (tools, task)
}

/// The node is told to end in the middle of a picture, or a command begins and does not end: the work stops at the
/// next band, and nothing is known.
#[test]
fn work_stops_within_a_band() {
    let dir = tempfile::tempdir().unwrap();
    let samples = filters::Samples::U8([10, 200, 90].repeat(12));
    let raster = filters::Raster::new(4, 3, filters::Channels::Rgb, samples).unwrap();
    let file = codec::encode_as(codec::Media::Png, &raster, &codec::Metadata::default()).unwrap();
    let (tools, mut task) = tools_and_task(dir.path(), &file.bytes);
    for missing in [false, true] {
        task.missing = missing;
        assert!(matches!(tools.do_task(&task), TaskResult::NotAsStated(_)));
        let running_command = tools.running_commands.begin_command();
        assert!(matches!(tools.do_task(&task), TaskResult::Postponed));
        drop(running_command);
        assert!(matches!(tools.do_task(&task), TaskResult::NotAsStated(_)));
        tools.stop.store(true, Ordering::Relaxed);
        assert!(matches!(tools.do_task(&task), TaskResult::Postponed));
        tools.stop.store(false, Ordering::Relaxed);
    }
}

/// The number of versions that are not tried again has a limit.
#[tokio::test(flavor = "multi_thread")]
async fn few_uncheckable_versions_are_remembered() {
    let dir = tempfile::tempdir().unwrap();
    let (handle, running) = start(dir.path());
    let counts = handle.with(|node| {
        let claim = |number: u64| {
            let hash = BlobHash(*blake3::hash(&number.to_le_bytes()).as_bytes());
            Claim::of(&entry(1, BlobHash([1; 32])).version.unwrap(), &hash)
        };
        let mut note_and_count = |number| {
            node.note_uncheckable(claim(number));
            node.audit.uncheckable.len()
        };
        let full = (0..UNCHECKABLE_MAX as u64).map(&mut note_and_count).last();
        (full, note_and_count(u64::MAX))
    });
    assert_eq!(counts.await.unwrap(), (Some(UNCHECKABLE_MAX), UNCHECKABLE_MAX));
    handle.send(crate::run::Input::Stop);
    running.await.unwrap().unwrap();
}

#[test]
fn after_the_last_hash_there_is_none() {
    let mut hash = [255; 32];
    assert_eq!(next_hash(BlobHash(hash)), None);
    hash[30] = 7;
    assert_eq!(next_hash(BlobHash(hash)).unwrap().0[29..], [255, 8, 0]);
}
