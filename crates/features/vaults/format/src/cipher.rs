//! Encrypts a file by STREAM with XChaCha20-Poly1305, so that any range of it can be read and checked alone.

use std::ops::Range;

use aead_stream::{NewStream, StreamBE32, StreamPrimitive};
use chacha20poly1305::XChaCha20Poly1305;
use crdt::id::Digest;
use rand::{CryptoRng, Rng};
use serde::{Deserialize, Serialize};

const SEGMENT: usize = 64 << 10;
const TAG: usize = 16;
const SEALED_SEGMENT: usize = SEGMENT + TAG;
/// Below this a star cannot be told from a line of chat.
const PADDED_MIN: usize = 4096;

/// The key of one file. It never encrypts another, so the nonce is only STREAM's counter.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Key(pub(crate) Digest);

impl std::fmt::Debug for Key {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Key(…)")
    }
}

/// Padmé (Nikitin et al., PETS 2019): a length keeps only about log log n of its bits.
fn padded_len(len: usize) -> usize {
    let len = len.max(PADDED_MIN);
    len.next_multiple_of(1 << (len.ilog2() - len.ilog2().ilog2() - 1))
}

pub(crate) fn sealed_len(plain_len: usize) -> usize {
    padded_len(plain_len) + padded_len(plain_len).div_ceil(SEGMENT) * TAG
}

/// The ciphertext that has a range of the plain text, and where its plain text begins.
pub(crate) fn sealed_range(plain: Range<usize>, file_len: usize) -> (Range<usize>, usize) {
    let first = (plain.start / SEGMENT).min((file_len - 1) / SEALED_SEGMENT);
    let end = plain.end.div_ceil(SEGMENT).max(first + 1);
    (first * SEALED_SEGMENT..(end * SEALED_SEGMENT).min(file_len), first * SEGMENT)
}

impl Key {
    fn stream(&self) -> StreamBE32<XChaCha20Poly1305> {
        StreamBE32::new(self.0.as_bytes().into(), &Default::default())
    }

    /// Pads and encrypts in place, under a new key.
    pub(crate) fn seal(bytes: &mut Vec<u8>, rng: &mut (impl Rng + CryptoRng)) -> Key {
        let key = Key(Digest(rng.r#gen()));
        key.seal_once(bytes);
        key
    }

    fn seal_once(&self, bytes: &mut Vec<u8>) {
        let (len, stream, mut segment) = (padded_len(bytes.len()), self.stream(), Vec::new());
        bytes.resize(sealed_len(bytes.len()), 0);
        // From the end, as each segment grows into the room of the next.
        for index in (0..len.div_ceil(SEGMENT)).rev() {
            let end = len.min((index + 1) * SEGMENT);
            bytes[index * SEGMENT..end].clone_into(&mut segment);
            stream
                .encrypt_in_place(index as u32, end == len, &[], &mut segment)
                .expect("a Vec has space for the tag");
            bytes[index * SEALED_SEGMENT..][..segment.len()].copy_from_slice(&segment);
        }
    }

    /// Decrypts in place whole segments, which begin at `start` of a file.
    pub(crate) fn open(&self, mut bytes: Vec<u8>, start: usize, file_len: usize) -> Option<Vec<u8>> {
        let (stream, mut segment, mut plain_len) = (self.stream(), Vec::new(), 0);
        for from in (0..bytes.len()).step_by(SEALED_SEGMENT) {
            let end = bytes.len().min(from + SEALED_SEGMENT);
            bytes[from..end].clone_into(&mut segment);
            let index = ((start + from) / SEALED_SEGMENT) as u32;
            stream.decrypt_in_place(index, start + end == file_len, &[], &mut segment).ok()?;
            bytes[plain_len..][..segment.len()].copy_from_slice(&segment);
            plain_len += segment.len();
        }
        bytes.truncate(plain_len);
        Some(bytes)
    }

    /// Decrypts a whole file that may be changed or cut. Also returns the ranges of the plain text that failed their check,
    /// which the caller must not trust.
    pub(crate) fn open_damaged(&self, mut bytes: Vec<u8>, file_len: usize) -> (Vec<u8>, Vec<Range<usize>>) {
        bytes.truncate(file_len);

        let stream = self.stream();
        let mut segment = Vec::new();
        let mut plain_len = 0;
        let mut damaged_ranges = Vec::new();

        for from in (0..bytes.len()).step_by(SEALED_SEGMENT) {
            let index = (from / SEALED_SEGMENT) as u32;
            let proper_end = file_len.min(from + SEALED_SEGMENT);
            let is_last = proper_end == file_len;

            bytes[from..proper_end.min(bytes.len())].clone_into(&mut segment);
            if stream.decrypt_in_place(index, is_last, &[], &mut segment).is_err() {
                // ChaCha20 is a stream cipher, so encrypting the ciphertext gives the plain text without a check. The tag
                // that this appends is dropped, and never leaves this function.
                let text_end = (proper_end - TAG).min(bytes.len());
                bytes[from..text_end].clone_into(&mut segment);
                stream
                    .encrypt_in_place(index, is_last, &[], &mut segment)
                    .expect("a Vec has space for the tag");
                segment.truncate(text_end - from);

                damaged_ranges.push(plain_len..plain_len + segment.len());
            }

            bytes[plain_len..][..segment.len()].copy_from_slice(&segment);
            plain_len += segment.len();
        }

        bytes.truncate(plain_len);
        (bytes, damaged_ranges)
    }
}
