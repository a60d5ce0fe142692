//! Measures how much memory the state of each library takes, with an allocator that counts: `scripts/bench/bench_crdt.sh`. The state is
//! loaded from its stored form. Only the state counts, as the texts and the stored bytes exist before.

use benches::ours::{self, AlbumWriter};
use benches::{FACTS, theirs};
use peak_alloc::PeakAlloc;

#[global_allocator]
static HEAP: PeakAlloc = PeakAlloc;

/// Calls `make`, and returns its result with the bytes of memory that it holds.
fn with_heap_bytes<T>(make: impl FnOnce() -> T) -> (T, usize) {
    let before = HEAP.current_usage();
    let result = make();
    (result, HEAP.current_usage().saturating_sub(before))
}

/// How many images the last table's album has in the end.
const IMAGES: usize = 100;
/// How many times an image is added and removed again before.
const ADDS_AND_REMOVES: usize = 100_000;

fn main() {
    println!("| heap per entry of {FACTS} | bytes | of crdts' |\n|---|---|---|");
    let set = {
        let stored = theirs::stored_set();
        with_heap_bytes(|| theirs::load_set(&stored)).1
    };
    let row = |name: &str, bytes: usize| {
        println!("| {name} | {} | {:.2} |", bytes / FACTS, bytes as f64 / set as f64);
    };
    row("crdts", set);
    for batch in [1, 250] {
        let mut writer = AlbumWriter::new();
        writer.add_images(0..FACTS, batch, &[0, 1, 2, 3, 4, 5, 6, 7]);
        let (id, ops) = (writer.id(), std::mem::take(&mut writer.ops));
        drop(writer);
        let (album, bytes) = with_heap_bytes(|| ours::load_ops(id, &ops));
        row(&format!("calotype, {batch} an op"), bytes);
        let (_, digest) = with_heap_bytes(|| album.digest());
        let reload = || ours::load_checkpoint(id, album.to_checkpoint().expect("it has its genesis"));
        let (second, from_checkpoint) = with_heap_bytes(reload);
        drop(second);
        row(&format!("calotype, {batch} an op, after its digest"), bytes + digest);
        row(&format!("calotype, {batch} an op, from a checkpoint"), from_checkpoint);
    }
    let stored = theirs::stored_automerge();
    row("automerge", with_heap_bytes(|| theirs::load_automerge(&stored)).1);
    let stored = theirs::stored_loro();
    row("loro", with_heap_bytes(|| theirs::load_loro(&stored)).1);
    println!();
    println!("| {IMAGES} images | live state, bytes | log, bytes | ops |\n|---|---|---|---|");
    for pairs in [0, ADDS_AND_REMOVES] {
        let mut writer = AlbumWriter::new();
        writer.add_and_remove(pairs, IMAGES);
        let (id, ops) = (writer.id(), std::mem::take(&mut writer.ops));
        drop(writer);
        let (album, bytes) = with_heap_bytes(|| ours::load_ops(id, &ops));
        assert_eq!(album.image_count(), IMAGES);
        album.digest();
        let live = album.live_heap();
        let log = bytes.saturating_sub(live);
        println!("| after {pairs} adds and removes | {live} | {log} | {} |", ops.len());
    }
}
