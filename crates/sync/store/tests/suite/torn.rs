//! Power cuts: the part of the log that was not synced is cut off or zeroed at any step of 512 bytes. What was
//! acknowledged must be there.

use std::fs;
use std::path::Path;

use crate::common::{new_home, noise, reopen, test_hash};
use store::{Db, Write};

/// Number of disk images that are tried. The nightly run asks for more.
fn image_count() -> u64 {
    std::env::var("STORE_CUTS").map_or(48, |n| n.parse().unwrap())
}

/// Bytes of a disk's sector. A power cut leaves sectors whole.
const SECTOR_BYTES: usize = 512;
/// Number of ops in one batch.
const OPS_A_BATCH: u64 = 3;
/// Number of batches that are written to the log that is torn.
const BATCHES: u64 = 40;

fn random(seed: u64, below: usize) -> usize {
    noise(seed, 4).iter().fold(0usize, |sum, &b| sum << 8 | usize::from(b)) % below.max(1)
}

pub(crate) fn batch_of(batch: u64) -> Vec<Write> {
    let op = |i| {
        let n = batch * OPS_A_BATCH + i;
        Write::Op { album: test_hash(1), hash: test_hash(n), bytes: noise(n, 200 + random(n, 6000)) }
    };
    (0..OPS_A_BATCH).map(op).collect()
}

/// Number of batches after which the database is closed and opened again. That copies the log into the database and
/// begins a new one.
const BATCHES_A_LOG: u64 = 10;

/// The files of database and log at the moment when a batch is acknowledged. All their bytes are taken to be on the
/// disk.
struct Acknowledged {
    db: Vec<u8>,
    wal: Vec<u8>,
}

fn write_batches(home: &store::Home) -> Vec<Acknowledged> {
    let path = home.path().join("calotype.db");
    let mut all = Vec::new();
    for log in 0..BATCHES / BATCHES_A_LOG {
        let db = Db::open(home).unwrap().0;
        for batch in log * BATCHES_A_LOG..(log + 1) * BATCHES_A_LOG {
            db.commit_wait(batch_of(batch)).unwrap();
            all.push(Acknowledged {
                db: fs::read(&path).unwrap(),
                wal: fs::read(path.with_extension("db-wal")).unwrap(),
            });
        }
    }
    all
}

/// Opens an image and returns how many batches it holds. These must be the first ones, each of them whole.
pub(crate) fn batches_in(path: &Path) -> u64 {
    let home = reopen(path);
    let db = Db::open(&home).unwrap().0;
    let mut ops = Vec::new();
    let loaded = db.ops(&test_hash(1), 0, &mut |_, hash, bytes| ops.push((hash, bytes.to_vec()))).unwrap();
    assert!(loaded.bad.is_empty());
    assert_eq!(ops.len() as u64 % OPS_A_BATCH, 0, "a batch is there in part");
    for (n, (hash, bytes)) in (0..).zip(&ops) {
        assert_eq!((*hash, bytes.len()), (test_hash(n), 200 + random(n, 6000)));
    }
    assert!(db.verify().unwrap().is_clean());
    ops.len() as u64 / OPS_A_BATCH
}

/// The power fails between two acknowledgements. Of what the second batch wrote to the log only a part is on the
/// disk, cut off or followed by zeros. All batches up to the first acknowledgement must be there, and whole.
#[test]
fn a_log_torn_behind_the_last_acknowledgement_opens() {
    let (dir, home) = new_home();
    let acknowledged = write_batches(&home);
    let (mut torn_inside, mut whole) = (0, 0);
    for seed in 0..image_count() {
        let last = random(seed, BATCHES as usize - 1);
        let (before, after) = (&acknowledged[last], &acknowledged[last + 1]);
        // A new log has nothing in common with the old one.
        let safe = match after.wal.starts_with(&before.wal) {
            true => before.wal.len(),
            false => 0,
        };
        let steps = (after.wal.len() - safe) / SECTOR_BYTES;
        let cut = (safe + random(seed + 1000, steps + 1) * SECTOR_BYTES).min(after.wal.len());
        let mut torn = after.wal.clone();
        match seed % 2 {
            0 => torn.truncate(cut),
            _ => torn[cut..].fill(0),
        }
        let image = dir.path().join(format!("image{seed}"));
        drop(reopen(&image));
        fs::write(image.join("calotype.db"), &after.db).unwrap();
        fs::write(image.join("calotype.db-wal"), torn).unwrap();
        let found = batches_in(&image);
        let is_whole = cut == after.wal.len();
        assert_eq!(
            found,
            last as u64 + 1 + u64::from(is_whole),
            "seed {seed}, cut at {cut} of {safe} to {}",
            after.wal.len()
        );
        torn_inside += u64::from(cut > safe && !is_whole);
        whole += u64::from(is_whole);
        fs::remove_dir_all(&image).unwrap();
    }
    assert!(torn_inside > image_count() / 2, "{torn_inside} images were cut within a batch");
    println!("{} images, {torn_inside} cut within a batch, {whole} whole", image_count());
}
