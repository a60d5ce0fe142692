//! Measures the store on this machine's disk and prints the figures: `cargo run -p store --example measure [FOLDER]`.
#![allow(clippy::unwrap_used, reason = "a figure that cannot be taken should say why and end")]

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::sync::{Arc, Condvar, Mutex};
use std::time::{Duration, Instant};

use store::{Blobs, CHUNK_BYTES, Db, Hash, Home, Write, chunk_list_of, verify_list};

/// Bytes of an op, as measured for an op that adds an image.
const OP_BYTES: usize = 900;
/// Number of ops of the album that is opened.
const ALBUM_OPS: u64 = 100_000;
/// Number of commits that are timed one by one.
const COMMITS: u64 = 2_000;
/// Most commits that are under way at the same time.
const IN_FLIGHT: usize = 64;

fn noise(seed: u64, len: usize) -> Vec<u8> {
    let mut bytes = vec![0; len];
    blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof().fill(&mut bytes);
    bytes
}

fn numbered_hash(n: u64) -> Hash {
    *blake3::hash(&n.to_le_bytes()).as_bytes()
}

fn op(album: u64, n: u64) -> Write {
    Write::Op { album: numbered_hash(album), hash: numbered_hash(n), bytes: noise(n, OP_BYTES) }
}

/// Prints how the times are spread. Returns the 99th percentile.
fn print_spread(label: &str, mut times: Vec<Duration>) -> Duration {
    times.sort_unstable();
    let percentile = |per_mille: usize| times[(times.len() - 1) * per_mille / 1000];
    println!("{label}: p50 {:?}, p99 {:?}, max {:?}", percentile(500), percentile(990), percentile(1000));
    percentile(990)
}

fn measure_time<T>(mut work: impl FnMut() -> T) -> Duration {
    let begin = Instant::now();
    work();
    begin.elapsed()
}

/// Memory of this process in MiB: now, and the most so far.
fn memory_mib() -> (u64, u64) {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let read_mib = |key: &str| -> u64 {
        let line = status.lines().find(|line| line.starts_with(key));
        line.and_then(|l| l.split_whitespace().nth(1)?.parse().ok()).unwrap_or(0) / 1024
    };
    (read_mib("VmRSS"), read_mib("VmHWM"))
}

fn measure_commits(home: &Home) {
    let mut raw = File::create(home.path().join("tmp/raw")).unwrap();
    let page = vec![1; 4096];
    let raw_times = (0..COMMITS).map(|_| {
        measure_time(|| {
            raw.write_all(&page).unwrap();
            raw.sync_data().unwrap();
        })
    });
    let raw_p99 = print_spread("raw append of 4 KiB and fdatasync", raw_times.collect());
    let db = Db::open(home).unwrap().0;
    let times = (0..COMMITS).map(|n| {
        let batch = vec![op(0, n)];
        measure_time(|| db.commit_wait(batch.clone()).unwrap())
    });
    let p99 = print_spread("durable commit of one op, one by one", times.collect());
    println!("  p99 is {:.2} of the raw one", p99.as_secs_f64() / raw_p99.as_secs_f64());

    let under_way = Arc::new((Mutex::new(0), Condvar::new()));
    let begin = Instant::now();
    let mut times = Vec::new();
    let latencies = Arc::new(Mutex::new(Vec::new()));
    for n in COMMITS..COMMITS * 6 {
        *under_way.1.wait_while(under_way.0.lock().unwrap(), |count| *count >= IN_FLIGHT).unwrap() += 1;
        let (under_way, latencies, start) = (Arc::clone(&under_way), Arc::clone(&latencies), Instant::now());
        let done = move |outcome: Result<(), _>| {
            outcome.unwrap();
            latencies.lock().unwrap().push(start.elapsed());
            *under_way.0.lock().unwrap() -= 1;
            under_way.1.notify_one();
        };
        db.commit(vec![op(0, n)], Box::new(done));
    }
    drop(under_way.1.wait_while(under_way.0.lock().unwrap(), |count| *count > 0).unwrap());
    println!("{IN_FLIGHT} commits under way: {:.0}/s", COMMITS as f64 * 5.0 / begin.elapsed().as_secs_f64());
    times.append(&mut latencies.lock().unwrap());
    print_spread("  durable commit of one op", times);
}

fn measure_loading(home: &Home) {
    let db = Db::open(home).unwrap().0;
    let begin = Instant::now();
    for base in (0..ALBUM_OPS).step_by(1000) {
        db.commit_wait((base..base + 1000).map(|n| op(1, n)).collect()).unwrap();
    }
    println!("{ALBUM_OPS} ops stored in batches of 1,000: {:?}", begin.elapsed());
    drop(db);
    let bytes = std::fs::metadata(home.path().join("calotype.db")).unwrap().len();
    println!("  database {} MiB", bytes >> 20);
    let (before, _) = memory_mib();
    let begin = Instant::now();
    let db = Db::open(home).unwrap().0;
    let open_time = begin.elapsed();
    let mut sum = 0;
    let loaded = db.ops(&numbered_hash(1), 0, &mut |_, _, bytes| sum += bytes.len()).unwrap();
    let load_time = begin.elapsed();
    let (now, peak) = memory_mib();
    println!(
        "opened in {open_time:?}, {} ops ({} MiB) read and checked in {load_time:?}",
        loaded.ops,
        sum >> 20
    );
    println!(
        "  {:.0} ops/s; memory {before} MiB before, {now} after, {peak} at most",
        ALBUM_OPS as f64 / load_time.as_secs_f64()
    );
    println!("verify: {:?}", measure_time(|| assert!(db.verify().unwrap().is_clean())));
}

fn measure_blobs(home: &Home) {
    let blobs = Blobs::open(home);
    let images = |seed: u64| -> Vec<Vec<u8>> { (0..100).map(|n| noise(seed + n, 40_000)).collect() };
    // The folders of blobs are made first, since a home makes them only once.
    assert!(blobs.import_many((0..1000).map(|n| noise(n, 9)).collect()).iter().all(Result::is_ok));
    let group = images(0);
    println!(
        "100 previews of 40 kB imported as a group: {:?}",
        measure_time(|| blobs.import_many(group.clone()))
    );
    let single = images(1000);
    println!(
        "  one by one: {:?}",
        measure_time(|| single.iter().for_each(|b| assert!(blobs.import(b).is_ok())))
    );
    let image = noise(7, 64 << 20);
    let hash = *blake3::hash(&image).as_bytes();
    let hash_time = measure_time(|| blake3::hash(&image));
    let list_time = measure_time(|| chunk_list_of(&image));
    let list = chunk_list_of(&image);
    println!(
        "64 MiB: blake3 {hash_time:?}, as a chunk list {list_time:?}, ratio {:.2}",
        hash_time.as_secs_f64() / list_time.as_secs_f64()
    );
    println!(
        "  list of {} verified in {:?}",
        list.len(),
        measure_time(|| assert!(verify_list(&hash, 64 << 20, &list)))
    );
    let long = vec![[7; 32]; 1024];
    println!(
        "  list of 1,024 refused in {:?}",
        measure_time(|| assert!(!verify_list(&hash, 256 << 20, &long)))
    );
    let part = blobs.part_begin(&hash, image.len() as u64).unwrap();
    part.set_list(&list).unwrap();
    let fetch =
        || (0..).zip(image.chunks(CHUNK_BYTES)).for_each(|(i, c)| assert!(part.write_chunk(i, c).is_ok()));
    let fetched = measure_time(fetch);
    drop(part);
    let mut resumed = None;
    println!(
        "  chunks taken in {fetched:?}, found again in {:?}",
        measure_time(|| resumed = blobs.part_begin(&hash, 64 << 20).ok())
    );
    println!("  finished in {:?}", measure_time(|| resumed.take().unwrap().finish().unwrap()));
    println!("  chunk list read in {:?}", measure_time(|| blobs.chunk_list(&hash).unwrap()));
    println!("  a chunk served in {:?}", measure_time(|| blobs.read_chunk(&hash, 100).unwrap()));
}

fn main() {
    let folder = std::env::args().nth(1).unwrap_or_else(|| ".".into());
    let dir = tempfile::tempdir_in(Path::new(&folder)).unwrap();
    let home = Home::open(&dir.path().join("home"), Duration::ZERO).unwrap();
    measure_commits(&home);
    let other = Home::open(&dir.path().join("album"), Duration::ZERO).unwrap();
    measure_loading(&other);
    measure_blobs(&other);
}
