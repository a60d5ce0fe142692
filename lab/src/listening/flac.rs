//! Sends the sound of a song's stems (vocals, drums and so on) as a FLAC file, which is about half as large as the WAV
//! file, for people who download it. The file is sent while it is encoded.
//!
//! The encoder, [`Flac`], expects a file in which it can go back: it writes a preliminary header first, and the true one
//! over it at the end. Bytes that were sent cannot be changed. So [`write()`] sends a header of its own, and [`FlacSender`]
//! drops both of the encoder's.
//!
//! A *frame* is the left and the right sample of one moment.

use std::io::{Seek, SeekFrom, Write};

use axum::body::Bytes;
use sound::{Flac, Frame, RATE};
use tokio::sync::mpsc;

use crate::error::Result;

/// Size of the header, in bytes (RFC 9639, 8).
const HEADER_BYTES: usize = 42;

/// Encodes a song of `frames` frames as it comes, and sends the file. `samples` brings samples of 16 bits, little-endian,
/// left and right in turn. If they break off with an error, this returns it. It blocks its thread.
pub(crate) fn write(
    frames: u64,
    mut samples: mpsc::Receiver<std::io::Result<Bytes>>,
    sender: mpsc::Sender<std::io::Result<Bytes>>,
) -> Result<()> {
    let output = FlacSender { sender, position: 0 };
    output.send(&flac_header(frames))?;
    let mut flac = Flac::new(output)?;
    let mut received: Vec<u8> = Vec::new();
    while let Some(bytes) = samples.blocking_recv() {
        received.extend_from_slice(&bytes?);
        let (whole_frames, rest) = received.as_chunks::<4>();
        let parse_frame = |bytes: &[u8; 4]| {
            let [a, b, c, d] = *bytes;
            [i16::from_le_bytes([a, b]), i16::from_le_bytes([c, d])]
        };
        let new_frames: Vec<Frame> = whole_frames.iter().map(parse_frame).collect();
        received = rest.to_vec();
        flac.push(&new_frames)?;
    }
    flac.finish()?;
    Ok(())
}

/// The header of a file whose length is known but not its sound. The checksum of the sound, and the sizes of the smallest and the
/// largest of its blocks, are 0, which the format allows (RFC 9639, 8.2).
fn flac_header(frames: u64) -> [u8; HEADER_BYTES] {
    let mut header = [0; HEADER_BYTES];
    // The name of the format; the header of its last metadata block (0x80), which has 34 bytes (0x22); and the least and
    // the greatest length of a block of sound, both 4,096 frames (0x1000).
    header[..12].copy_from_slice(b"fLaC\x80\0\0\x22\x10\0\x10\0");
    // Bytes 12 to 17 (sizes of blocks) and 26 to 41 (checksum) stay 0. Between them, from the highest bit on, are
    // 20 bits for the rate, 3 for the channels minus 1, 5 for the bits a sample minus 1, and 36 for the number of frames.
    let sound_format = u64::from(RATE) << 44 | 1 << 41 | 15 << 36 | frames;
    header[18..26].copy_from_slice(&sound_format.to_be_bytes());
    header
}

/// The file that [`Flac`] writes to. It sends everything but the bytes of the header. The encoder never writes header and
/// sound in the same call.
struct FlacSender {
    sender: mpsc::Sender<std::io::Result<Bytes>>,
    /// Where the next byte goes in the file.
    position: u64,
}

impl FlacSender {
    fn send(&self, bytes: &[u8]) -> std::io::Result<()> {
        let no_reader = |_| std::io::Error::from(std::io::ErrorKind::BrokenPipe);
        self.sender.blocking_send(Ok(Bytes::copy_from_slice(bytes))).map_err(no_reader)
    }
}

impl Write for FlacSender {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        if self.position >= HEADER_BYTES as u64 {
            self.send(bytes)?;
        }
        self.position += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

impl Seek for FlacSender {
    fn seek(&mut self, to: SeekFrom) -> std::io::Result<u64> {
        self.position = match to {
            SeekFrom::Start(at) => at,
            SeekFrom::Current(by) => self.position.saturating_add_signed(by),
            SeekFrom::End(_) => return Err(std::io::ErrorKind::Unsupported.into()),
        };
        Ok(self.position)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sound_that_breaks_off_makes_no_whole_file() {
        let (sound_sender, samples) = mpsc::channel(1);
        sound_sender.blocking_send(Err(std::io::Error::other("a block is missing"))).unwrap();
        drop(sound_sender);
        let (sender, _pieces) = mpsc::channel(8);
        assert!(write(10, samples, sender).is_err());
    }
}
