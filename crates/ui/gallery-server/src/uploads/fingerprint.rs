//! The *fingerprint* by which page and server know a file before it is sent. `crates/ui/gallery-page/assets/upload/fingerprint.js` computes the same.
//!
//! It is the SHA-256 of the SHA-256s of the file's blocks; a browser has no BLAKE3, and hashes only what it holds in memory. The
//! blocks cover the whole file, except in a long film. Of that they are *samples*: both ends, and places spread evenly between.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::Path;

use data_encoding::HEXLOWER;
use ring::digest::{Context, SHA256, digest};

/// Bytes of a block, and of each end of a sampled film.
const BLOCK_BYTES: u64 = 1 << 20;
/// Shortest film that is sampled, in bytes.
pub(crate) const SAMPLED_BYTES_MIN: u64 = 32 << 20;
/// Number of samples between the ends, and the bytes of each.
const SAMPLES: u64 = 64;
const SAMPLE_BYTES: u64 = 64 << 10;

/// The fingerprint of a file's first `size` bytes, in hex.
pub(crate) fn fingerprint(path: &Path, size: u64, is_sampled: bool) -> io::Result<String> {
    let (file, mut whole, mut bytes) = (File::open(path)?, Context::new(&SHA256), Vec::new());
    for block in blocks(size, is_sampled) {
        bytes.resize((block.end - block.start) as usize, 0);
        platform::disk::read_exact_at(&file, &mut bytes, block.start)?;
        whole.update(digest(&SHA256, &bytes).as_ref());
    }
    Ok(HEXLOWER.encode(whole.finish().as_ref()))
}

fn blocks(size: u64, is_sampled: bool) -> Vec<Range<u64>> {
    if !is_sampled {
        return (0..size)
            .step_by(BLOCK_BYTES as usize)
            .map(|start| start..size.min(start + BLOCK_BYTES))
            .collect();
    }
    let samples =
        (1..=SAMPLES).map(|number| number * (size / (SAMPLES + 1))).map(|start| start..start + SAMPLE_BYTES);
    [0..BLOCK_BYTES, size - BLOCK_BYTES..size].into_iter().chain(samples).collect()
}
