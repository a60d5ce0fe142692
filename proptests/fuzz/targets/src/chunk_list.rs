//! Fuzz target: a blob that comes in chunks from a peer that may send anything.
//!
//! The first byte of the input chooses the blob, the second the size that its fact claims. Then come steps, each a byte and its
//! arguments: a changed list of chunks, a list of raw bytes, a chunk, a frame of raw bytes, the end, or a new beginning.

use std::cell::RefCell;
use std::time::Duration;

use platform::deleting::{Permit, Reason};
use store::{
    BLOB_BYTES_MAX, Blobs, CHUNK_BYTES, FILM_BYTES_MAX, Hash, Home, Part, PartError, chunk_count,
    chunk_list_of, verify_list,
};

use crate::{Seed, seed};

/// Most steps of an input. The rest is ignored.
const STEPS_MAX: usize = 24;
/// Distance in bytes between the places of a chunk that a step can change. A step names the place with one byte, and 255 of
/// these distances reach almost to the end of a full chunk.
const PLACE_STEP: usize = 997;

thread_local! {
    /// Each thread has one home. After each input, what it has left there is removed.
    static HOME: RefCell<Option<(tempfile::TempDir, Blobs)>> = const { RefCell::new(None) };
}

pub fn run(data: &[u8]) {
    let [blob_number, claim_number, steps @ ..] = data else { return };
    HOME.with_borrow_mut(|home| {
        let (_, blobs) = home.get_or_insert_with(|| {
            let dir = tempfile::tempdir().unwrap();
            let home = Home::open(&dir.path().join("home"), Duration::ZERO).unwrap();
            (dir, Blobs::open(&home))
        });
        let bytes = random_blob(*blob_number);
        receive_blob(blobs, &bytes, claimed_size(bytes.len() as u64, *claim_number), steps);
    });
}

/// A blob of random bytes. Its length is near a limit of chunks.
fn random_blob(blob_number: u8) -> Vec<u8> {
    let len = [1000, CHUNK_BYTES, CHUNK_BYTES + 1, 3 * CHUNK_BYTES, 0][usize::from(blob_number % 5)];
    let mut bytes = vec![0; len];
    blake3::Hasher::new().update(&[blob_number % 5]).finalize_xof().fill(&mut bytes);
    bytes
}

fn claimed_size(size: u64, claim_number: u8) -> u64 {
    match claim_number {
        1 => size + 1,
        2 => size.saturating_sub(1),
        3 => size * 2,
        4 => size + CHUNK_BYTES as u64,
        5 => BLOB_BYTES_MAX,
        6 => FILM_BYTES_MAX + 1,
        7 => u64::MAX,
        8 => 0,
        9 => 1,
        _ => size,
    }
}

fn receive_blob(blobs: &Blobs, bytes: &[u8], size: u64, steps: &[u8]) {
    let hash = *blake3::hash(bytes).as_bytes();
    let (list, is_honest) = (chunk_list_of(bytes), size == bytes.len() as u64);
    assert!(verify_list(&hash, bytes.len() as u64, &list));
    let begin_part = || match blobs.part_begin(&hash, size) {
        Ok(part) => {
            assert!(size <= FILM_BYTES_MAX, "a part of {size} bytes");
            Some(part)
        }
        Err(PartError::Here { .. }) => {
            assert!(blobs.has(&hash));
            None
        }
        Err(_) => {
            assert!(!is_honest, "an honest size is refused");
            None
        }
    };
    if let Some(mut part) = begin_part() {
        let mut steps = Steps(steps);
        for _ in 0..STEPS_MAX {
            match steps.next_byte() % 6 {
                0 => {
                    let mut list = list.clone();
                    let (place, changed_bits) = (usize::from(steps.next_byte()), steps.next_byte());
                    if let Some(value) = list.get_mut(place / 32 % 8) {
                        value[place % 32] ^= changed_bits;
                    }
                    give_list(&part, &hash, size, &list);
                }
                1 => {
                    let raw = steps.next_bytes();
                    let list: Vec<Hash> = raw.as_chunks().0.to_vec();
                    give_list(&part, &hash, size, &list);
                }
                2 => {
                    let (index, source, place, changed_bits) =
                        (steps.next_byte(), steps.next_byte(), steps.next_byte(), steps.next_byte());
                    let index = if index == 255 { u32::MAX } else { index.into() };
                    let mut chunk = bytes.chunks(CHUNK_BYTES).nth(source.into()).unwrap_or_default().to_vec();
                    if let Some(byte) = chunk.get_mut(usize::from(place) * PLACE_STEP) {
                        *byte ^= changed_bits;
                    }
                    match place {
                        251 => chunk.push(0),
                        252 => drop(chunk.pop()),
                        253 => chunk.clear(),
                        _ => {}
                    }
                    give_chunk(&part, bytes, index, &chunk);
                }
                3 => {
                    let frame = steps.next_bytes();
                    if let Some((index, chunk)) = frame.split_first_chunk::<4>() {
                        give_chunk(&part, bytes, u32::from_le_bytes(*index), chunk);
                    }
                }
                4 => match part.finish() {
                    Ok(blob) => {
                        assert!(is_honest && blob.hash == hash && blob.size == size);
                        assert_eq!(blobs.read(&hash).unwrap(), bytes, "finished with other bytes");
                    }
                    Err(PartError::Ended { .. }) => assert!(blobs.has(&hash)),
                    Err(_) => assert!(!part.progress().is_complete() || !is_honest),
                },
                _ => {
                    // Begin again as after a restart. The chunks that are on the disk must be found again.
                    let missing = part.missing();
                    drop(part);
                    part = match begin_part() {
                        Some(part) => part,
                        None => break,
                    };
                    assert!(
                        blobs.has(&hash) || part.needs_list() || part.missing() == missing,
                        "chunks got lost"
                    );
                }
            }
            check_progress(&part, size);
            if steps.0.is_empty() {
                break;
            }
        }
    }
    blobs.remove_part(&hash).unwrap();
    blobs.remove_with(Permit::because(Reason::NoOriginal), &hash).unwrap();
    assert!(blobs.list().unwrap().is_empty() && blobs.parts().unwrap().is_empty());
}

fn give_list(part: &Part, hash: &Hash, size: u64, list: &[Hash]) {
    let is_right = verify_list(hash, size, list);
    match part.set_list(list) {
        Ok(()) => assert!(is_right && !part.needs_list()),
        Err(PartError::WrongList { .. }) => assert!(!is_right),
        Err(PartError::Ended { .. }) => {}
        Err(error) => panic!("{error}"),
    }
}

fn give_chunk(part: &Part, bytes: &[u8], index: u32, chunk: &[u8]) {
    let true_chunk = bytes.chunks(CHUNK_BYTES).nth(index as usize);
    let chunks_before = part.progress().have;
    match part.write_chunk(index, chunk) {
        // If the chunk is here already, the new bytes are ignored, so they may be wrong.
        Ok(progress) => {
            assert!(progress.have == chunks_before || true_chunk == Some(chunk), "wrong bytes are taken")
        }
        // If the claimed size is wrong, a right chunk may be refused.
        Err(PartError::WrongChunk { .. }) => {
            assert!(true_chunk != Some(chunk) || part.size() != bytes.len() as u64)
        }
        Err(PartError::NoSuchChunk { .. }) => assert!(index >= chunk_count(part.size())),
        Err(PartError::NoList { .. }) => assert!(part.needs_list()),
        Err(PartError::FalseSize { .. }) => assert!(part.size() != bytes.len() as u64),
        Err(PartError::Ended { .. }) => {}
        Err(error) => panic!("{error}"),
    }
}

fn check_progress(part: &Part, size: u64) {
    let progress = part.progress();
    assert_eq!((progress.chunks, progress.size), (chunk_count(size), size));
    let missing: u32 = part.missing().iter().map(|range| range.end - range.start).sum();
    assert_eq!(progress.have + missing, progress.chunks);
    assert!(progress.have_bytes <= size);
    assert_eq!(progress.is_complete(), missing == 0);
}

/// The rest of the input. After its end it gives zeros.
struct Steps<'a>(&'a [u8]);

impl<'a> Steps<'a> {
    fn next_byte(&mut self) -> u8 {
        let Some((byte, rest)) = self.0.split_first() else {
            return 0;
        };
        self.0 = rest;
        *byte
    }

    /// Reads a length and then that many bytes.
    fn next_bytes(&mut self) -> &'a [u8] {
        let wanted = usize::from(self.next_byte()).min(self.0.len());
        let (bytes, rest) = self.0.split_at(wanted);
        self.0 = rest;
        bytes
    }
}

pub fn seeds() -> Vec<Seed> {
    let list = chunk_list_of(&random_blob(3));
    let raw = |list: &[Hash]| [&[1, (list.len() * 32) as u8][..], list.as_flattened()].concat();
    let whole = |blob_number: u8, chunks: u8| {
        let chunks = (0..chunks).flat_map(|n| [2, n, n, 254, 0]);
        [&[blob_number, 0, 0, 0, 0][..], &chunks.collect::<Vec<_>>(), &[4, 4]].concat()
    };
    let small = random_blob(0);
    let frame = [&[0, 0, 3, 204][..], &0u32.to_le_bytes(), &small[..200]].concat();
    vec![
        seed("one-chunk", whole(0, 1)),
        seed("full-chunk", whole(1, 1)),
        seed("two-chunks", whole(2, 2)),
        seed("three-chunks", whole(3, 3)),
        seed("empty", whole(4, 0)),
        seed(
            "raw-list",
            [&[3, 0][..], &raw(&list), &[2, 2, 2, 254, 0, 5, 2, 0, 0, 254, 0, 2, 1, 1, 254, 0, 4]].concat(),
        ),
        seed("raw-halves", [&[3, 0][..], &raw(&list[..2]), &[0, 40, 1, 0, 0, 0]].concat()),
        seed("resumed", vec![3, 0, 0, 0, 0, 2, 1, 1, 254, 0, 5, 2, 0, 0, 254, 0, 5, 2, 2, 2, 254, 0, 4]),
        seed("no-list", vec![3, 0, 2, 0, 0, 254, 0, 4]),
        seed(
            "wrong-chunks",
            vec![
                3, 0, 0, 0, 0, 2, 0, 1, 254, 0, 2, 1, 1, 7, 1, 2, 255, 0, 0, 0, 2, 0, 0, 251, 0, 2, 0, 0,
                253, 0,
            ],
        ),
        seed("raw-frame", frame),
        seed("size-more", vec![0, 1, 2, 0, 0, 254, 0, 4]),
        seed("size-less", vec![2, 2, 0, 0, 0, 2, 0, 0, 254, 0, 4]),
        seed("size-double", vec![3, 3, 0, 0, 0, 2, 0, 0, 254, 0, 4]),
        seed("size-most", vec![1, 5, 0, 0, 0, 2, 0, 0, 254, 0, 4]),
        seed("size-too-much", vec![1, 6, 0, 0, 0]),
        seed("size-absurd", vec![1, 7, 0, 0, 0]),
        seed("size-none", vec![1, 8, 2, 0, 0, 254, 0, 4]),
    ]
}

pub fn large() -> Vec<Vec<u8>> {
    vec![[&[3, 5][..], &[0, 0, 0].repeat(STEPS_MAX)].concat()]
}
