//! Reads a song from start to end and cuts it into *blocks*, the stretches of some twelve seconds that are taken apart one at a
//! time.
//!
//! `file.rs` uses it. Neighbouring blocks overlap ([`input_range`] says where each lies), so the
//! reader keeps the end of the last block and decodes only what is new. A *frame* is the left and the right sample of one
//! moment.

use crate::{Error, Result, Song, block_count, input_range};

/// A block with the frames that it needs.
pub(crate) struct BlockInput {
    pub(crate) number: u64,
    pub(crate) sound: Vec<[f32; 2]>,
}

/// Reads the song and gives the input of one block after the other.
pub(crate) struct BlockReader {
    song: Song,
    /// The length of the song.
    frames: u64,
    next_block: u64,
    /// The input of the last block. The next one needs its end too.
    buffer: Vec<[f32; 2]>,
    /// The number of the frame that `buffer` begins with.
    buffer_start: u64,
}

impl BlockReader {
    /// Begins to read a song that was just opened and has this many frames.
    pub(crate) fn new(song: Song, frames: u64) -> BlockReader {
        BlockReader { song, frames, next_block: 0, buffer: Vec::new(), buffer_start: 0 }
    }

    /// How many pieces of the song's file could not be decoded so far.
    pub(crate) fn lost_pieces(&self) -> u64 {
        self.song.lost_pieces()
    }

    /// Reads the next block. After the last one, returns `None`.
    pub(crate) fn read_block(&mut self) -> Result<Option<BlockInput>> {
        let block = self.next_block;
        if block == block_count(self.frames) {
            return Ok(None);
        }
        let input = input_range(block, self.frames);
        self.buffer.drain(..(input.start - self.buffer_start) as usize);
        self.buffer_start = input.start;
        let size = (input.end - input.start) as usize;
        while self.buffer.len() < size {
            // `read` appends at most `missing` frames, so the buffer never gets longer than `size`.
            let missing = size - self.buffer.len();
            if self.song.read(&mut self.buffer, missing)? == 0 {
                return Err(Error::Damaged("the file became shorter while it was being read".into()));
            }
        }
        self.next_block += 1;
        Ok(Some(BlockInput { number: block, sound: self.buffer.clone() }))
    }
}
