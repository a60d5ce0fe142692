//! Takes a song apart into four *stems*: vocals, drums, bass and the rest.
//!
//! A song is cut into *blocks* of some twelve seconds. The song's length alone decides where, and a block depends only on its own
//! stretch of the song, so any machine can work on it:
//!
//! ```no_run
//! # fn main() -> sound::Result<()> {
//! use sound::{Joiner, Separator, Song};
//! let frame_count = sound::count_frames(std::fs::File::open("song.mp3")?)?;
//! let mut song = Song::open(std::fs::File::open("song.mp3")?)?;
//! let mut frames = Vec::new();
//! while song.read(&mut frames, 1 << 20)? > 0 {}
//! let built_in_models = None;
//! let separator = Separator::load(built_in_models)?;
//! let mut joiner = Joiner::new(frame_count);
//! for block in 0..sound::block_count(frame_count) {
//!     let input = sound::input_range(block, frame_count);
//!     let stems = separator.separate(block, frame_count, &frames[input.start as usize..input.end as usize])?;
//!     let [vocals, drums, bass, other] = joiner.add(stems)?;
//! }
//! # Ok(()) }
//! ```
//!
//! The four stems have samples of 16 bits and add up to the song: the sum differs from the song's own sample by at most one of
//! the 65,536 steps.

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod block_reader;
mod edit_list;
mod error;
mod fft;
mod file;
mod flac;
mod frame_bytes;
mod grid;
mod join;
mod resample;
mod separate;
mod song;
mod spectrum;
mod stems;
mod stereo;
mod tags;
mod untagged_file;

pub use error::{Error, Result};
pub use file::{MIX, Outputs, Separated, separate_file_into};
pub use flac::Flac;
pub use frame_bytes::{frames_from_bytes, frames_to_bytes};
pub use grid::{block_count, input_range, output_range};
pub use join::Joiner;
pub use separate::Separator;
pub use song::{Song, SongInfo, count_frames};
pub use stems::Stems;
pub use tags::Tags;

/// Frames a second. Songs with another rate are converted to this one when they are read.
pub const RATE: u32 = 44_100;

/// The names of the four stems, in the order that is used everywhere.
pub const STEMS: [&str; 4] = ["vocals", "drums", "bass", "other"];

/// The left and the right sample of one moment.
pub type Frame = [i16; 2];
