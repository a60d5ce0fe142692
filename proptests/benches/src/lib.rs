//! Compares the album's CRDT with other libraries (docs/internals/performance.md). Each library is a [`Replica`], and one
//! [`Scenario`] plays the same story with each, so that none is measured in another way than the rest.

pub mod ours;
mod scenario;
pub mod theirs;
mod timing;

use std::ops::Range;

use crdt::fact::{Fact, Image, Preview, Shape};
use crdt::id::BlobHash;

pub use scenario::{Scenario, Subject, full_replica};
pub use timing::Figure;

/// How many facts a full state has.
pub const FACTS: usize = 100_000;
/// For merges: how many of these facts the other side does not have. It has the same number of facts that are unknown here.
pub const FACTS_APART: usize = 1_000;
/// Length of a fact's text, in bytes.
pub const FACT_BYTES: usize = 250;
/// How many people write facts.
pub const WRITERS: usize = 8;

/// What one replica sends to the others, as bytes.
pub type Message = Vec<u8>;

/// A replica of a set of entries. Writers are numbered below [`WRITERS`].
pub trait Replica: Sized {
    /// The title of its column.
    fn name() -> String;
    /// One without entries.
    fn empty() -> Self;
    /// Adds entries in one change, and returns what the others need.
    fn add(&mut self, writer: usize, entries: &[Entry]) -> Vec<Message>;
    /// Removes an entry that this writer has added, and returns what the others need.
    fn remove(&mut self, writer: usize, entry: &Entry) -> Vec<Message>;
    /// Applies the changes of another replica.
    fn receive(&mut self, messages: &[Message]);
    /// Takes over all that another replica in memory has.
    fn merge(&mut self, other: &mut Self);
    /// Whether both have the same state.
    fn equals(&mut self, other: &mut Self) -> bool;
    /// Whether it has an entry.
    fn contains(&self, entry: &Entry) -> bool;
    /// The form in which it loads most quickly.
    fn store(&mut self) -> Vec<u8>;
    /// Reads that form.
    fn load(stored: Vec<u8>) -> Self;
    /// The bytes that a computer keeps, if they are more than those of [`Replica::store`].
    fn kept_beside(_history: &[Message]) -> usize {
        0
    }
    /// Measures what only this library does.
    fn own_figures(_scenario: &Scenario<Self>) -> Vec<(&'static str, Figure)> {
        Vec::new()
    }
}

/// One image with a preview, in the form that each library takes. It is made before any clock starts.
pub struct Entry {
    fact: Fact,
    name: String,
    /// The fact as the program writes it, [`FACT_BYTES`] long.
    text: String,
    /// A hash of the text, for the libraries that have maps instead of sets.
    key: String,
}

/// The entries with these numbers.
pub fn entries(numbers: Range<usize>) -> Vec<Entry> {
    let entry = |n: usize| {
        let padding = FACT_BYTES - padded_fact(n, 0).to_text().len();
        let fact = padded_fact(n, padding);
        let text = fact.to_text();
        let key = blake3::hash(text.as_bytes()).to_hex()[..32].to_owned();
        Entry { fact, name: padded_name(n, padding), text, key }
    };
    numbers.map(entry).collect()
}

fn padded_name(n: usize, padding: usize) -> String {
    format!("{n:06}{}", "x".repeat(padding))
}

fn padded_fact(n: usize, padding: usize) -> Fact {
    let hash = |salt: u8| {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&[salt]).update(&n.to_le_bytes());
        BlobHash(*hasher.finalize().as_bytes())
    };
    Fact::Image(Image {
        name: padded_name(n, padding),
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
