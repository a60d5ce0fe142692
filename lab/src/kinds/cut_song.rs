//! The first job for a song, on a worker: decodes the song's file, cuts the sound into *blocks* of some twelve seconds, and
//! stores each at the service. Later jobs take the blocks apart (`separate.rs`).
//!
//! A song may last for hours, so it is never whole in memory. A child process decodes it bit by bit. The sound gathers in a
//! [`SoundBuffer`], and as soon as that holds a complete block, the block is uploaded. Neighbouring blocks overlap;
//! [`input_range`] says which *frames* (the left and right sample of one moment) each has.

use std::fs::File;
use std::ops::Range;

use futures_util::StreamExt;
use futures_util::stream::FuturesOrdered;
use sound::{block_count, input_range};
use tokio::io::{AsyncSeekExt as _, AsyncWriteExt as _};
use tokio::task::JoinHandle;

use super::JobContext;
use super::separate::{CutSong, FRAME_BYTES};
use crate::error::{self, Result, internal};
use crate::song_conversion;
use crate::studio::SongReader;

/// How many blocks may be on their way to the service while the next one is read.
const UPLOADS_MAX: usize = 4;

/// Reads a song's file, which is stored in pieces with these hashes, and stores its blocks.
pub(super) async fn cut_song(pieces: &[String], context: &JobContext) -> Result<CutSong> {
    let (mut song, first_sound) = open_song(download_file(pieces, context).await?, context).await?;
    let mut uploads = BlockUploads { context, running: FuturesOrdered::new(), hashes: Vec::new() };
    let mut buffer = SoundBuffer { bytes: first_sound, first_frame: 0 };
    let frames = loop {
        let has_more = song.read(&mut buffer.bytes).await?;
        let frames_read = buffer.end_frame();
        // The song's length is known only at its end. Until then it is cut as if it went on for ever. That does no harm, as the
        // length changes only blocks that reach beyond it.
        let song_length = if has_more { u64::MAX } else { frames_read };
        upload_complete_blocks(&mut buffer, song_length, &mut uploads).await?;
        if !has_more {
            break frames_read;
        }
    };
    let note = (song.lost_pieces > 0)
        .then(|| format!("{} damaged pieces of the song were left out", song.lost_pieces));
    uploads.wait_until_left(0).await?;
    let models_tag = context.studio.models_tag().map(str::to_owned);
    Ok(CutSong { frames, blocks: uploads.hashes, models_tag, note })
}

/// Starts to read a song, with the help of ffmpeg if that is needed. Returns the reader, and the first sound that it has read.
async fn open_song(file: File, context: &JobContext) -> Result<(SongReader, Vec<u8>)> {
    let refusal = match read_first_sound(file.try_clone()?, context).await {
        Ok(opened) => return Ok(opened),
        Err(refusal) => refusal,
    };

    let flac = tempfile::tempfile()?;
    song_conversion::convert(file, &flac, refusal).await?;
    read_first_sound(flac, context).await
}

async fn read_first_sound(file: File, context: &JobContext) -> Result<(SongReader, Vec<u8>)> {
    song_conversion::check_container(&file)?;

    let mut song = context.studio.open_song(file)?;
    let mut sound = Vec::new();
    if !song.read(&mut sound).await? {
        return Err(error::new(messages::Code::Damaged, "there is no sound in this file", ""));
    }
    Ok((song, sound))
}

/// Fetches the pieces of a file from the service into a temporary file.
async fn download_file(pieces: &[String], context: &JobContext) -> Result<File> {
    let mut file = tokio::fs::File::from_std(tempfile::tempfile()?);
    for piece in pieces {
        file.write_all(&context.load(piece).await?).await?;
    }
    file.flush().await?;
    file.rewind().await?;
    Ok(file.into_std().await)
}

/// Uploads the next blocks, as far as the buffer has all their sound. `song_length` is in frames.
async fn upload_complete_blocks(
    buffer: &mut SoundBuffer,
    song_length: u64,
    uploads: &mut BlockUploads<'_>,
) -> Result<()> {
    let frames_read = buffer.end_frame();
    while uploads.block_count() < block_count(song_length) {
        let block_frames = input_range(uploads.block_count(), song_length);
        if block_frames.end > frames_read {
            break;
        }
        uploads.add(buffer.copy(block_frames)).await?;
        // The next block needs the end of this one too, so that stays in the buffer.
        let next_start = input_range(uploads.block_count(), song_length).start.min(frames_read);
        buffer.drop_before(next_start);
    }
    Ok(())
}

/// The sound that was decoded and that blocks still need. Frames are numbered from the start of the song.
struct SoundBuffer {
    bytes: Vec<u8>,
    /// The frame with which `bytes` begins.
    first_frame: u64,
}

impl SoundBuffer {
    /// The number of the frame that will be decoded next.
    fn end_frame(&self) -> u64 {
        self.first_frame + (self.bytes.len() / FRAME_BYTES) as u64
    }

    fn copy(&self, frames: Range<u64>) -> Vec<u8> {
        self.bytes[self.offset_of(frames.start)..self.offset_of(frames.end)].to_vec()
    }

    fn drop_before(&mut self, frame: u64) {
        self.bytes.drain(..self.offset_of(frame));
        self.first_frame = frame;
    }

    fn offset_of(&self, frame: u64) -> usize {
        (frame - self.first_frame) as usize * FRAME_BYTES
    }
}

/// Stores blocks while the next ones are read. The hashes come out in the order of the blocks.
struct BlockUploads<'a> {
    context: &'a JobContext,
    running: FuturesOrdered<JoinHandle<Result<String>>>,
    /// The hashes of the blocks whose uploads have ended.
    hashes: Vec<String>,
}

impl BlockUploads<'_> {
    /// How many blocks were added.
    fn block_count(&self) -> u64 {
        (self.hashes.len() + self.running.len()) as u64
    }

    async fn add(&mut self, sound: Vec<u8>) -> Result<()> {
        let context = self.context.clone();
        // The service keeps these bytes until the work on the song has ended.
        self.running.push_back(tokio::spawn(async move { context.store_temporary(&sound).await }));
        self.wait_until_left(UPLOADS_MAX).await
    }

    /// Waits for the first uploads, until no more than `count` are left.
    async fn wait_until_left(&mut self, count: usize) -> Result<()> {
        while self.running.len() > count
            && let Some(first) = self.running.next().await
        {
            self.hashes.push(first.map_err(|error| internal(error.to_string()))??);
        }
        Ok(())
    }
}
