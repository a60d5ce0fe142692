//! Compares the album's CRDT with other libraries, at the same size and with the same texts (docs/internals/performance.md). Each library
//! builds its own states from the same facts.

pub mod ours;
pub mod theirs;

use std::time::Duration;

use crdt::fact::{Fact, Image, Preview, Shape};
use crdt::id::BlobHash;

/// How many facts a full state has.
pub const FACTS: usize = 100_000;
/// For joins: how many of these facts the other side does not have. It has the same number of facts that are unknown here.
pub const FACTS_APART: usize = 1_000;
/// Length of a fact's text, in bytes.
pub const FACT_BYTES: usize = 250;
/// How many people write facts.
pub const ACTORS: usize = 8;
/// How many facts are added later, one at a time.
pub(crate) const ADDS: usize = 200;

/// The measurements, each with an explanation, in the order of the table.
pub const ROWS: [(&str, &str); 15] = [
    (
        "join, in memory",
        "both states in memory, 99 % common, 1 % known to one side only; a copy that a call consumes is not counted",
    ),
    (
        "join, from the wire",
        "the same from the bytes that travel: the ops or changes that are missing; crdts has only whole states (JSON)",
    ),
    (
        "equality",
        "of two equal states, each built from the bytes of its ops: crdts `==`, digests, heads, version vectors",
    ),
    ("one remote add", "bytes of one op decoded and applied to a full state, no signature checked"),
    ("one remote add as a state", "crdts: a state that holds one more (JSON, decoded and merged)"),
    ("one remote add with digest", "as above, and the digest of the whole album after each"),
    ("one remote add with signature", "as above without digest, and Ed25519 verified"),
    (
        "one remote add, reading it",
        "the first part of it: bytes to an op with its JSON read and, here, its hashes compared",
    ),
    (
        "one remote add, applying it",
        "the second part: what was read into the state, here with its rights, its indices and its place in the digest",
    ),
    (
        "load",
        "stored bytes to a state that has answered its size and one look-up: JSON, snapshot, here a checkpoint with its \
         checksum; not in it: that the store's index names the same ops (`measure` of the store)",
    ),
    (
        "load from the ops",
        "the same without a checkpoint: the rows of the store, each read, hashed and judged",
    ),
    ("making the checkpoint", "of the full state, its digest known"),
    ("first digest after load", "of the album loaded from its checkpoint"),
    ("all entries by name", "each with what it says, as the program lists them"),
    ("an entry by its name", "of a full state"),
];

/// A library that is measured.
pub trait Subject {
    /// The title of its column.
    fn name(&self) -> &'static str;
    /// Runs all measurements once. Returns each as its place in [`ROWS`] and the time of one operation.
    fn round(&mut self) -> Vec<(usize, Duration)>;
}

/// The text of fact number `n`. It is an image with a preview, as the program writes it, and [`FACT_BYTES`] long.
pub fn fact_text(n: usize) -> String {
    let unpadded_bytes = padded_fact(n, 0).to_text().len();
    padded_fact(n, FACT_BYTES - unpadded_bytes).to_text()
}

/// The fact whose text is [`fact_text`].
pub(crate) fn image_fact(n: usize) -> Fact {
    let unpadded_bytes = padded_fact(n, 0).to_text().len();
    padded_fact(n, FACT_BYTES - unpadded_bytes)
}

fn padded_fact(n: usize, padding: usize) -> Fact {
    let hash = |salt: u8| {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&[salt]).update(&n.to_le_bytes());
        BlobHash(*hasher.finalize().as_bytes())
    };
    Fact::Image(Image {
        name: format!("{n:06}{}", "x".repeat(padding)),
        hash: hash(0),
        size: 2_000_000,
        at: 1_700_000_000_000,
        shape: Some(Shape { media: "image/jpeg".to_owned(), width: 4000, height: 3000 }),
        taken: None,
        damaged: false,
        preview: Some(Preview { hash: hash(1), size: 30_000 }),
        version: None,
    })
}

/// Measures the CPU time of some work. Its result is returned, so that the time to drop it does not count. All libraries work on
/// the calling thread, so this covers all their work, and other programs on the machine disturb it far less than they disturb a
/// wall clock.
pub fn measure_time<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let start = cpu_time();
    let result = std::hint::black_box(work());
    (result, cpu_time().saturating_sub(start))
}

fn cpu_time() -> Duration {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    Duration::new(now.tv_sec as u64, now.tv_nsec as u32)
}
