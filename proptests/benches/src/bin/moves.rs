//! Measures moves in a list of 100,000 items, in an album and in Loro's movable list: `scripts/bench/bench_crdt.sh`.
//!
//! Each row ends when the replica can say which item stands where the move has put it. The album derives its list from its notes, so
//! that includes bringing the list up to date. Loro keeps its list up to date, and signs nothing.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crdt::fact::{Fact, Image};
use crdt::id::{AlbumSeed, BlobHash, Incarnation};
use crdt::keys::{Certificate, KeyPair};
use crdt::op::Op;
use crdt::order::{ByDate, Goal, Order, Pen};
use crdt::{Album, Author, Draft, Trust};
use loro::{ExportMode, LoroDoc};

const ITEMS: usize = 100_000;
const MOVES: usize = 1_000;

/// From where to where the move with this number goes.
fn places(number: usize) -> (usize, usize) {
    (number * 7_919 % ITEMS, (number * 104_729 + 13) % ITEMS)
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort_unstable();
    times[times.len() / 2]
}

fn timed(work: impl FnOnce()) -> Duration {
    let start = Instant::now();
    work();
    start.elapsed()
}

fn photo(number: usize) -> Fact {
    let name = format!("IMG_{number}.jpg");
    let taken = format!("{}-07-14T{:02}:{:02}:00", 1950 + number / 1440, number / 60 % 24, number % 60);
    let hash = BlobHash(*blake3::hash(name.as_bytes()).as_bytes());
    Fact::Image(Image { name, hash, size: 1, at: 0, shape: None, taken: Some(taken), damaged: false, preview: None, version: None })
}

/// The time to write a move, that with the new list, and that to merge all moves.
fn ours() -> [Duration; 3] {
    let (root, device) = (KeyPair::from_seed(&[1; 32]), KeyPair::from_seed(&[2; 32]));
    let author = Author { certificate: Certificate::issue(&root, &device.public()), device, incarnation: Incarnation([0; 16]) };
    let (mut album, _) = Album::create(&author, AlbumSeed([0; 16]), "trip", "ada", 0).expect("a genesis");
    album.author(&author, Draft { facts: (0..ITEMS).map(photo).collect(), removes: Vec::new() }).expect("entries");
    album.drain_changes();

    let mut other = album.clone();
    let by_date = ByDate::of(&album, &album.files_by_date(None));
    let mut order = Order::of(&album, &by_date);
    let (mut writes, mut wholes, mut messages) = (Vec::new(), Vec::new(), Vec::new());

    for number in 0..MOVES {
        let (from, to) = places(number);
        let pen = Pen { device: author.device.public(), random: (number as u64).to_le_bytes(), at: 0 };
        let write = timed(|| {
            let notes = order.move_photos(&album, &[order.photos()[from].file], Goal::Before(to), &pen).expect("room");
            let draft = Draft { facts: notes.into_iter().map(Fact::Note).collect(), removes: Vec::new() };
            messages.extend(album.author(&author, draft).expect("a move").iter().map(|op| op.bytes().to_owned()));
        });
        writes.push(write);
        wholes.push(write + timed(|| assert!(order.follow_moves(&album))));
    }

    let merge = timed(|| {
        for text in &messages {
            other.receive(Arc::new(Op::decode(text).expect("an op")), Trust::Stored);
        }
        assert_eq!(Order::of(&other, &by_date).photos()[13], order.photos()[13]);
    });
    [median(writes), median(wholes), merge]
}

fn loro() -> [Duration; 3] {
    let doc = LoroDoc::new();
    let list = doc.get_movable_list("photos");
    for number in 0..ITEMS {
        list.push(format!("IMG_{number}.jpg")).expect("an item");
    }
    doc.commit();

    let other = LoroDoc::new();
    other.import(&doc.export(ExportMode::all_updates()).expect("updates")).expect("a replica");
    let other_list = other.get_movable_list("photos");
    assert_eq!(other_list.len(), ITEMS);

    let (mut times, mut messages) = (Vec::new(), Vec::new());
    for (from, to) in (0..MOVES).map(places) {
        times.push(timed(|| {
            let before = doc.oplog_vv();
            list.mov(from, to).expect("a move");
            doc.commit();
            messages.push(doc.export(ExportMode::updates(&before)).expect("a message"));
        }));
    }

    let merge = timed(|| {
        other.import_batch(&messages).expect("a merge");
        assert_eq!(format!("{:?}", other_list.get(13)), format!("{:?}", list.get(13)));
    });
    [median(times.clone()), median(times), merge]
}

fn main() {
    let rounds: Vec<[[Duration; 3]; 2]> = (0..3).map(|_| [ours(), loro()]).collect();

    println!("| what is measured | calotype | Loro |\n|---|---|---|");
    for (row, name) in ["one move, with its message", "that, and the new list", "merge 1,000 moves"].iter().enumerate() {
        let [ours, loro] = [0, 1].map(|column| rounds.iter().map(|round| round[column][row]).min().unwrap_or_default());
        println!("| {name} | {ours:.1?} | {loro:.1?} |");
    }
}
