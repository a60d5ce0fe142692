//! Remembers that this program has passed the self-test of its filters on this computer, so that `status` need not wait for it after
//! each start. Whatever makes or checks a version does not rely on this, and runs the test in its own process.
//!
//! A processor that goes wrong later, or only when it is hot, is not noticed. The decoders of GIF, BMP and TIFF are not tried.

use std::time::{Duration, UNIX_EPOCH};

use crate::space::{IfUnreadable, Single, Space};
use crdt::Album;
use serde::{Deserialize, Serialize};

use crate::common::blocking;
use crate::health::jobs::DAY_MS;
use crate::run::{Handle, clock_ms, releasing_memory};

pub(crate) const PASSED: Single<Passed> = Space::json("node", IfUnreadable::Remade).under(b"self-test");
/// A computer keeps its id when its processor is replaced, so a result does not count for ever.
const REMEMBERED_MS: u64 = 7 * DAY_MS;
/// With so many entries `status` has enough to do by itself, and the test's memory does not matter.
const TESTED_AHEAD_ENTRIES_MIN: usize = 30_000;
/// How long such a node runs before it tests unasked.
const TESTED_AHEAD_AFTER: Duration = Duration::from_secs(10);
/// It renews a result of this age, so that none runs out while it is running.
const RENEWED_AFTER_MS: u64 = REMEMBERED_MS - DAY_MS;
const RENEWAL_CHECK_INTERVAL: Duration = Duration::from_secs(3600);

#[derive(Serialize, Deserialize)]
pub(crate) struct Passed {
    subject: String,
    at_ms: u64,
}

/// Tells this program file on this computer from all others, if that is possible.
fn subject() -> Option<String> {
    let computer = crate::health::computers::own_tag()?;
    let program = std::env::current_exe().ok()?.metadata().ok()?;
    let built = program.modified().ok()?.duration_since(UNIX_EPOCH).ok()?;

    Some(format!("{computer} {} {} {}", env!("CARGO_PKG_VERSION"), program.len(), built.as_nanos()))
}

/// What this computer computes differently from others, in words. A failed test is never remembered.
pub async fn failures(handle: &Handle) -> Vec<String> {
    test_unless_passed_within(handle, REMEMBERED_MS).await
}

async fn test_unless_passed_within(handle: &Handle, age_max_ms: u64) -> Vec<String> {
    let subject = blocking(subject).await;
    let stored = handle.with(|node| PASSED.value(node.db()));

    if let Ok(Some(passed)) = stored.await
        && Some(&passed.subject) == subject.as_ref()
        && clock_ms().abs_diff(passed.at_ms) < age_max_ms
    {
        return Vec::new();
    }

    let failures = blocking(|| releasing_memory(|| codec::selftest::here().failures())).await;
    if let Some(subject) = subject.filter(|_| failures.is_empty()) {
        // If it is not stored, the test only runs again.
        let _ = handle.commit(PASSED.set(&Passed { subject, at_ms: clock_ms() })).await;
    }
    failures
}

/// In a large home, has the result ready before somebody asks.
pub(crate) async fn run_ahead(handle: Handle) {
    tokio::time::sleep(TESTED_AHEAD_AFTER).await;

    while let Ok(entries) =
        handle.with(|node| node.engine.albums().map(Album::image_count).sum::<usize>()).await
    {
        if entries >= TESTED_AHEAD_ENTRIES_MIN {
            test_unless_passed_within(&handle, RENEWED_AFTER_MS).await;
        }
        tokio::time::sleep(RENEWAL_CHECK_INTERVAL).await;
    }
}
