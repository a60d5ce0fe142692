//! Takes apart a whole song on this machine: one file in, and one file out for each of the four *stems* (vocals, drums, bass,
//! other).
//!
//! The song is decoded twice: first only to count its *frames* (pairs of a left and a right sample), because its length decides
//! where it is cut into *blocks* of some twelve seconds. Then three kinds of thread work at once:
//!
//! ```text
//! separating threads          ──▶   the caller's thread          ──▶   a writer for each stem
//! each reads the next block         puts the blocks in order           encodes FLAC
//! and takes it apart                and joins them
//! ```
//!
//! The channels between them are short, so the song is not held in memory as a whole.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::BufWriter;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;

use parking_lot::Mutex;
use platform::disk::{Destination, OutputFile};

use crate::block_reader::{BlockInput, BlockReader};
use crate::{Error, Frame, Joiner, Result, STEMS, Separator, Song, Stems, Tags, block_count, count_frames};

/// The name of the file in which some stems are mixed, without `.flac`.
pub const MIX: &str = "mix";

/// What [`separate_file_into`] writes.
pub struct Outputs<'a> {
    /// An existing folder.
    pub folder: &'a Path,
    /// The tags of each file.
    pub tags: Tags,
    /// The names of the stems that are added up in a fifth file, [`MIX`]. Without any there is no such file.
    pub mix: &'a [String],
    /// Whether the files may replace older ones.
    pub force: bool,
}

/// The result of taking a song apart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Separated {
    /// The files, in the order of [`STEMS`]. A mix comes last.
    pub files: Vec<PathBuf>,
    /// How many pieces of the song's file could not be decoded. They are left out of the result.
    pub lost_pieces: u64,
}

/// Takes a song file apart on `threads` threads. Writes `vocals.flac`, `drums.flac`, `bass.flac` and `other.flac` to an existing
/// folder, and a mix if one is wanted. These files appear only when all are complete.
///
/// A song is worked on block by block. `may_go_on` is called with the number of finished blocks and of all blocks: once at the
/// start, then after each block. If it returns `false`, the work stops and the result is `None`.
pub fn separate_file_into(
    song: &Path,
    outputs: Outputs<'_>,
    separator: &Separator,
    threads: usize,
    mut may_go_on: impl FnMut(u64, u64) -> bool,
) -> Result<Option<Separated>> {
    let Outputs { folder, tags, mix, force } = outputs;
    let frames = count_frames(File::open(song)?)?;
    if !may_go_on(0, block_count(frames)) {
        return Ok(None);
    }
    // The files are begun at once, so that a folder that cannot be written to is reported before the long work.
    let mut partial_files = Vec::new();
    for name in STEMS.into_iter().chain((!mix.is_empty()).then_some(MIX)) {
        let begun = Destination::new(folder.join(format!("{name}.flac")), force).begin();
        partial_files.push(begun.map_err(|error| {
            std::io::Error::new(error.kind(), format!("cannot write to {}: {error}", folder.display()))
        })?);
    }
    let reader = Mutex::new(BlockReader::new(Song::open(File::open(song)?)?, frames));
    let is_stopped = AtomicBool::new(false);
    let is_complete = thread::scope(|scope| {
        let stop_on_drop = StopOnDrop(&is_stopped);
        let (block_sender, separated_blocks) = sync_channel(threads);
        for _ in 0..threads.max(1) {
            let (block_sender, reader, is_stopped) = (block_sender.clone(), &reader, &is_stopped);
            scope.spawn(move || separate_blocks(reader, separator, frames, &block_sender, is_stopped));
        }
        drop(block_sender);
        let (mut frame_senders, mut writers) = (Vec::new(), Vec::new());
        for file in &partial_files {
            let (frame_sender, finished_frames) = sync_channel::<Vec<Frame>>(1);
            frame_senders.push(frame_sender);
            writers.push(scope.spawn(|| write_flac(file, finished_frames, &tags)));
        }
        let is_complete = join_blocks(separated_blocks, frames, &mut may_go_on, |stems| {
            let mixed = (!mix.is_empty()).then(|| mix_stems(&stems, mix));
            let sounds = stems.into_iter().chain(mixed);
            frame_senders.iter().zip(sounds).all(|(sender, sound)| sender.send(sound).is_ok())
        });
        // This ends the writers, and then the threads that separate.
        drop(frame_senders);
        drop(stop_on_drop);
        for writer in writers {
            writer
                .join()
                .unwrap_or_else(|_| Err(Error::Mismatch("a thread that writes a file crashed".into())))?;
        }
        is_complete
    })?;
    if !is_complete {
        return Ok(None);
    }
    let lost_pieces = reader.into_inner().lost_pieces();
    let files = partial_files.iter().map(|file| file.path().to_owned()).collect();
    partial_files.into_iter().try_for_each(OutputFile::finish)?;
    Ok(Some(Separated { files, lost_pieces }))
}

/// Writes all sound that arrives, until the channel is closed.
fn write_flac(file: &OutputFile, frames: Receiver<Vec<Frame>>, tags: &Tags) -> Result<()> {
    let mut flac = crate::Flac::with_tags(BufWriter::new(file.as_file().try_clone()?), tags)?;
    frames.iter().try_for_each(|frames| flac.push(&frames))?;
    flac.finish()?;
    Ok(())
}

/// A separating thread: takes the next block that no thread has yet, and sends its number and its stems. It goes on until the song
/// ends or the work is stopped. `frames` is the length of the song.
fn separate_blocks(
    reader: &Mutex<BlockReader>,
    separator: &Separator,
    frames: u64,
    block_sender: &SyncSender<Result<(u64, Stems)>>,
    is_stopped: &AtomicBool,
) {
    while !is_stopped.load(Ordering::Relaxed) {
        // The lock is held while reading the song, not while computing.
        let next_block = reader.lock().read_block();
        let separated_block = match next_block {
            Ok(None) => break,
            Ok(Some(BlockInput { number, sound })) => {
                separator.separate(number, frames, &sound).map(|stems| (number, stems))
            }
            Err(error) => Err(error),
        };
        if block_sender.send(separated_block).is_err() {
            break;
        }
    }
}

/// Sorts the blocks, joins them, and passes the finished frames of each stem to `write`. Returns whether the whole song was done.
fn join_blocks(
    separated_blocks: Receiver<Result<(u64, Stems)>>,
    frames: u64,
    may_go_on: &mut impl FnMut(u64, u64) -> bool,
    write: impl Fn([Vec<Frame>; 4]) -> bool,
) -> Result<bool> {
    let total = block_count(frames);
    let mut joiner = Joiner::new(frames);
    // Blocks that were separated before an earlier one, by their number.
    let mut early_blocks = BTreeMap::new();
    let (mut next_block, mut blocks_done) = (0, 0);
    while next_block < total {
        let (block, stems) = separated_blocks
            .recv()
            .map_err(|_| Error::Mismatch("a thread that computes crashed".into()))??;
        early_blocks.insert(block, stems);
        while let Some(stems) = early_blocks.remove(&next_block) {
            if !write(joiner.add(stems)?) {
                // A writer has ended; the caller gets its error by joining its thread.
                return Ok(false);
            }
            next_block += 1;
        }
        blocks_done += 1;
        if !may_go_on(blocks_done, total) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Adds up the stems with these names. A sum that is too loud for 16 bits is clipped.
fn mix_stems(stems: &[Vec<Frame>; 4], names: &[String]) -> Vec<Frame> {
    let mut sums = vec![[0_i32; 2]; stems[0].len()];

    for (name, stem) in STEMS.iter().zip(stems) {
        if names.iter().any(|wanted| wanted == name) {
            for (sum, sample) in sums.as_flattened_mut().iter_mut().zip(stem.as_flattened()) {
                *sum += i32::from(*sample);
            }
        }
    }

    let clip = |sum: i32| sum.clamp(i16::MIN.into(), i16::MAX.into()) as i16;
    sums.into_iter().map(|frame| frame.map(clip)).collect()
}

/// Tells the threads to stop when it is dropped, so also after an error.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}
