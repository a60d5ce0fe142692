//! Makes the sound that people listen to, as a WAV file: one *stem* of a song (its vocals, drums, bass or the rest), or
//! several mixed. The route `/music/ID/NAME.wav` calls [`SoundFile::send`]. The sound is computed while it is sent, so
//! nobody waits for a mix and none is stored.
//!
//! The stems are stored in *blocks* of some twelve seconds. Neighbouring blocks overlap, and are faded there, so that they
//! only need to be added up. [`Joiner`] does that. For each block it returns the *finished* sound, to which no later block
//! adds:
//!
//! ```text
//! block 0    |-----------|
//! block 1             |-----------|
//! block 2                      |-----------|
//! finished   |-- 0 ---|-- 1 ---|---- 2 ----|
//! ```
//!
//! A *frame* is the left and the right sample of one moment.

pub(crate) mod flac;

use std::ops::Range;

use axum::body::Bytes;
use sound::{Frame, Joiner, RATE, Stems, block_count, output_range};
use tokio::sync::mpsc;

use crate::error::Result;
use crate::songs;
use crate::state::{Lab, blocking};

/// Size of a WAV file's header, in bytes.
pub(crate) const WAV_HEADER_BYTES: usize = 44;
const FRAME_BYTES: usize = size_of::<Frame>();

/// A WAV file of a song's stems. It does not exist as a file; any range of it can be computed. The song must be done, since
/// before that some blocks have no stems.
#[derive(Clone, Debug)]
pub(crate) struct SoundFile {
    /// The song's id.
    pub song: i64,
    /// The song's length.
    pub frames: u64,
    /// What is heard.
    pub voices: Vec<Voice>,
}

/// A stem that is heard.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Voice {
    /// Its number in [`sound::STEMS`], from 1.
    pub stem: i64,
    /// How loud it is. 100 is as loud as in the song. The route refuses more than 200.
    pub percent: i32,
}

impl SoundFile {
    /// Size of the whole file, in bytes.
    pub(crate) fn size(&self) -> usize {
        WAV_HEADER_BYTES + self.frames as usize * FRAME_BYTES
    }

    /// Sends a range of the file's bytes.
    pub(crate) async fn send(
        self,
        lab: Lab,
        range: Range<usize>,
        sender: mpsc::Sender<std::io::Result<Bytes>>,
    ) -> Result<()> {
        if range.start < WAV_HEADER_BYTES {
            let wanted = range.start..range.end.min(WAV_HEADER_BYTES);
            let header = Bytes::copy_from_slice(&wav_header(self.frames)[wanted]);
            if sender.send(Ok(header)).await.is_err() {
                return Ok(());
            }
        }
        // The wanted samples, as positions in bytes after the header.
        let start = range.start.max(WAV_HEADER_BYTES) - WAV_HEADER_BYTES;
        let end = range.end.max(WAV_HEADER_BYTES) - WAV_HEADER_BYTES;
        self.send_samples(lab, start..end, sender).await
    }

    /// Sends a range of the bytes that follow the header. It ends without an error if the listener has left.
    async fn send_samples(
        &self,
        lab: Lab,
        Range { start, end }: Range<usize>,
        sender: mpsc::Sender<std::io::Result<Bytes>>,
    ) -> Result<()> {
        let count = block_count(self.frames);
        let Some(first_wanted) = (0..count).find(|block| self.finished_end(*block) > start) else {
            return Ok(());
        };
        // The block before overlaps with the first wanted one, so load it too. The joiner can treat the rest of the song as
        // a song of its own, since its blocks begin at the same distance from each other.
        let first_loaded = first_wanted.saturating_sub(1);
        let (song, skipped_frames) = (self.song, output_range(first_loaded, self.frames).start);
        let mut joiner = Joiner::new(self.frames - skipped_frames);
        let stem_hashes = lab.run(move |sql| songs::stem_hashes(sql, song, first_loaded)).await?;
        for (block, hash) in (first_loaded..count).zip(stem_hashes) {
            let block_start = self.block_start(block);
            if block_start >= end {
                break;
            }
            let stored_stems = lab.load(&hash).await?;
            let voices = self.voices.clone();
            // The joiner moves to the other thread, and comes back with the result.
            let mixed = blocking(move || {
                let stems = joiner.add(Stems::from_bytes(&stored_stems)?)?;
                Ok::<_, sound::Error>((mix(&voices, &stems), joiner))
            });
            let bytes;
            (bytes, joiner) = mixed.await??;
            let position_in_block = |byte: usize| byte.saturating_sub(block_start).min(bytes.len());
            let wanted = position_in_block(start)..position_in_block(end);
            if block >= first_wanted && sender.send(Ok(Bytes::from(bytes).slice(wanted))).await.is_err() {
                break;
            }
        }
        Ok(())
    }

    /// Where a block begins, in bytes after the header.
    fn block_start(&self, block: u64) -> usize {
        output_range(block, self.frames).start as usize * FRAME_BYTES
    }

    /// Where the finished sound of a block ends, in bytes after the header: at the start of the next block, or with the song.
    fn finished_end(&self, block: u64) -> usize {
        let is_last = block + 1 >= block_count(self.frames);
        if is_last { self.frames as usize * FRAME_BYTES } else { self.block_start(block + 1) }
    }
}

/// Mixes the stems, and returns the samples as bytes.
fn mix(voices: &[Voice], stems: &[Vec<Frame>; 4]) -> Vec<u8> {
    let mut sums = vec![[0_i32; 2]; stems[0].len()];
    for voice in voices {
        for (sum, frame) in sums.iter_mut().zip(&stems[voice.stem as usize - 1]) {
            *sum = [0, 1].map(|side| sum[side] + i32::from(frame[side]) * voice.percent / 100);
        }
    }
    let to_sample = |sum: i32| sum.clamp(i16::MIN.into(), i16::MAX.into()) as i16;
    sums.into_iter().flatten().flat_map(|sum| to_sample(sum).to_le_bytes()).collect()
}

/// The header of a WAV file with 16-bit stereo (Microsoft's and IBM's "Multimedia Programming Interface", 1991). Its size field
/// ends at 4 GiB. For a longer song it says that much, and players go on reading.
pub(crate) fn wav_header(frames: u64) -> [u8; WAV_HEADER_BYTES] {
    let data_size = u32::try_from(frames * FRAME_BYTES as u64).unwrap_or(u32::MAX);
    // The first size is that of the file without its first 8 bytes. The 16 bytes of the part `fmt ` are: format 1
    // (PCM), 2 channels, frames a second, bytes a second, bytes of a frame, and bits of a sample.
    let fields: [&[u8]; 13] = [
        b"RIFF",
        &data_size.saturating_add(36).to_le_bytes(),
        b"WAVE",
        b"fmt ",
        &16_u32.to_le_bytes(),
        &1_u16.to_le_bytes(),
        &2_u16.to_le_bytes(),
        &RATE.to_le_bytes(),
        &(RATE * FRAME_BYTES as u32).to_le_bytes(),
        &(FRAME_BYTES as u16).to_le_bytes(),
        &16_u16.to_le_bytes(),
        b"data",
        &data_size.to_le_bytes(),
    ];
    let mut header = [0; WAV_HEADER_BYTES];
    header.copy_from_slice(&fields.concat());
    header
}
