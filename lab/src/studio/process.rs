//! The child process that a worker starts for songs (`mod.rs` starts it). It is this same program, and `main` calls
//! [`run_child`] before it parses the command line. Its arguments choose one of two jobs:
//!
//! | job | standard input | standard output (messages of `pipe.rs`) |
//! |---|---|---|
//! | `read` | a song's file | its samples; at the end, the number of pieces that could not be decoded |
//! | `separate [FOLDER]` | *blocks*: stretches of a song | an empty answer when ready; then the voices of each block |
//!
//! The voices are vocals, drums, bass and the rest. `FOLDER` has neural networks (*models*) of the user's own.

use std::ffi::OsString;
use std::fs::File;
use std::io::Read;
use std::os::fd::AsFd as _;
use std::path::PathBuf;
use std::process::ExitCode;

use rustix::process::{Resource, Rlimit, setrlimit};
use sound::{Separator, Song};

use super::CHILD_ARGUMENT;
use super::pipe::{ANSWER, MESSAGE_BYTES_MAX, SAMPLES, send_failure, send_message};

/// How many frames of a song one message has. A frame is the left and the right sample of one moment.
const MESSAGE_FRAMES: usize = 1 << 16;

/// If this process was started as such a child, does its work and returns the exit code. Otherwise returns `None`.
pub(crate) fn run_child(arguments: impl IntoIterator<Item = OsString>) -> Option<ExitCode> {
    let mut arguments = arguments.into_iter().skip(1);
    if arguments.next()? != CHILD_ARGUMENT {
        return None;
    }
    let outcome = match arguments.next()?.to_str()? {
        "read" => read_song(),
        _ => separate_blocks(arguments.next().map(PathBuf::from)),
    };
    // Nobody would read a message here. The parent got one already, or it is gone.
    Some(if outcome.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Forbids this process to write files or core dumps. Returns its standard output.
fn confine() -> std::io::Result<File> {
    // Use the descriptor directly, as `Stdout` would search all bytes for line ends.
    let output = File::from(std::io::stdout().as_fd().try_clone_to_owned()?);
    let no_bytes = Rlimit { current: Some(0), maximum: Some(0) };
    setrlimit(Resource::Core, no_bytes)?;
    setrlimit(Resource::Fsize, no_bytes)?;
    Ok(output)
}

/// Reads the song on standard input, and writes its samples.
fn read_song() -> std::io::Result<()> {
    let mut output = confine()?;
    let file = File::from(std::io::stdin().as_fd().try_clone_to_owned()?);
    let mut song = match Song::open(file) {
        Ok(song) => song,
        Err(error) => return send_failure(&mut output, error),
    };
    let mut frames = Vec::new();
    loop {
        frames.clear();
        match song.read(&mut frames, MESSAGE_FRAMES) {
            Ok(0) => return send_message(&mut output, ANSWER, &song.lost_pieces().to_le_bytes()),
            Ok(_) => send_message(&mut output, SAMPLES, &sound::frames_to_bytes(&frames))?,
            Err(error) => return send_failure(&mut output, error),
        }
    }
}

/// Takes apart the blocks that come on standard input, one after the other.
fn separate_blocks(models: Option<PathBuf>) -> std::io::Result<()> {
    let mut output = confine()?;
    let separator = match Separator::load(models.as_deref()) {
        Ok(separator) => separator,
        Err(error) => return send_failure(&mut output, error),
    };
    send_message(&mut output, ANSWER, &[])?;
    let (sender, blocks) = std::sync::mpsc::sync_channel(1);
    // Read on a thread of its own, to notice at once when the parent ends. Then this process must not go on with a block.
    std::thread::spawn(move || {
        while let Ok(block) = receive_block() {
            if sender.send(block).is_err() {
                break;
            }
        }
        std::process::exit(0);
    });
    for BlockInput { block, frames, sound } in blocks {
        match separator.separate(block, frames, &sound) {
            Ok(stems) => send_message(&mut output, ANSWER, &stems.to_bytes())?,
            Err(error) => send_failure(&mut output, error)?,
        }
    }
    Ok(())
}

/// A block that is to be taken apart.
struct BlockInput {
    /// Its number in the song.
    block: u64,
    /// The length of the song, in frames.
    frames: u64,
    sound: Vec<[f32; 2]>,
}

/// Reads three numbers of 8 bytes (the block's number, the song's length, the size of the sound in bytes), and then the
/// sound.
fn receive_block() -> std::io::Result<BlockInput> {
    let mut input = std::io::stdin().lock();
    let mut read_number = || {
        let mut bytes = [0; 8];
        input.read_exact(&mut bytes).map(|()| u64::from_le_bytes(bytes))
    };
    let (block, frames, size) = (read_number()?, read_number()?, read_number()?);
    let mut bytes = vec![0; size.min(MESSAGE_BYTES_MAX) as usize];
    input.read_exact(&mut bytes)?;
    Ok(BlockInput { block, frames, sound: sound::frames_from_bytes(&bytes) })
}
