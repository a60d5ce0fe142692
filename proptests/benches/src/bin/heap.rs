//! Measures how much memory the state of each library takes, with an allocator that counts: `scripts/bench/bench_crdt.sh`. The state is
//! loaded from its stored form, and then gets one change, since Loro unpacks its state only then.

use benches::ours::Ours;
use benches::theirs::{Automerge, Crdts, Loro};
use benches::{FACTS, Replica, WRITERS, entries, full_replica};
use peak_alloc::PeakAlloc;

#[global_allocator]
static HEAP: PeakAlloc = PeakAlloc;

/// How many images the last table's album has in the end.
const IMAGES: usize = 100;
/// How many times an image is added and removed again before.
const ADDS_AND_REMOVES: usize = 100_000;

/// Calls `make`, and returns its result with the bytes of memory that it holds.
fn with_heap_bytes<T>(make: impl FnOnce() -> T) -> (T, usize) {
    let before = HEAP.current_usage();
    let result = make();
    (result, HEAP.current_usage().saturating_sub(before))
}

fn print_bytes_per_entry<R: Replica>() {
    let (mut peer, _) = full_replica::<R>(FACTS);
    let stored = peer.store();
    let change = peer.add(0, &entries(FACTS..FACTS + 1));

    let (_, bytes) = with_heap_bytes(|| {
        let mut replica = R::load(stored.clone());
        replica.receive(&change);
        replica
    });
    println!("| {} | {} B |", R::name(), bytes / FACTS);
}

fn print_bytes_after_churn(pairs: usize) {
    let images = entries(0..IMAGES);
    let mut peer = Ours::<1>::empty();
    let mut history = Vec::new();
    for (turn, image) in images.chunks(1).cycle().take(pairs).enumerate() {
        history.extend(peer.add(turn % WRITERS, image));
        history.extend(peer.remove(turn % WRITERS, &image[0]));
    }
    history.extend(peer.add(0, &images));

    let (replica, bytes) = with_heap_bytes(|| {
        let mut replica = Ours::<1>::empty();
        replica.receive(&history);
        replica.album.digest();
        replica
    });
    assert_eq!(replica.album.image_count(), IMAGES);
    let live = replica.album.live_heap();
    println!(
        "| after {pairs} adds and removes | {live} | {} | {} |",
        bytes.saturating_sub(live),
        history.len()
    );
}

fn main() {
    println!("| library | memory for one entry |\n|---|---|");
    print_bytes_per_entry::<Ours<1>>();
    print_bytes_per_entry::<Ours<250>>();
    print_bytes_per_entry::<Crdts>();
    print_bytes_per_entry::<Automerge>();
    print_bytes_per_entry::<Loro>();

    println!("\n| {IMAGES} images | live state, bytes | log, bytes | ops |\n|---|---|---|---|");
    print_bytes_after_churn(0);
    print_bytes_after_churn(ADDS_AND_REMOVES);
}
