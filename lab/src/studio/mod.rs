//! A worker's child processes for songs. They run this same program (`process.rs`). A child can be killed at any moment,
//! which a thread cannot; and if a broken file crashes it, the worker goes on.
//!
//! [`Studio::open_song`] starts a child that decodes a song's file. [`Studio::separate`] has a child take one *block* (some
//! twelve seconds of a song) apart into its *stems*: vocals, drums, bass and the rest. That is done by neural networks,
//! here called *models*. Loading them takes a while, so a child with loaded models is kept for a few seconds, in case
//! another block comes.

mod pipe;
mod process;

use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use messages::Code;
use parking_lot::Mutex;
use platform::process::{Tied, start_tied_async};
use tokio::io::AsyncWriteExt as _;
use tokio::process::{Child, ChildStdin, ChildStdout, Command};

use self::pipe::{SAMPLES, receive_message};
pub(crate) use self::process::run_child;
use crate::error::{self, Error, Result, internal};
use crate::separator_choice::MODELS_PREFIX;

/// The first argument of a child process. It has a control character, so nobody types it by accident.
const CHILD_ARGUMENT: &str = "\u{1}studio";
/// How long a child that has its models loaded waits for another block at most, before it is ended.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a child may take for a block, including the time to load its models. After that the attempt has failed, and the queue
/// gives the job to a worker again. The queue itself sets no limit: a worker keeps its jobs for as long as it lives.
const BLOCK_TIMEOUT: Duration = Duration::from_secs(600);
/// Tells glibc's `malloc` to keep what is freed, in one heap (its manual, "Memory Allocation Tunables"). Otherwise a child gives
/// hundreds of megabytes back after each block, and the system has to clear them again for the next one.
const KEEP_MEMORY: &str =
    "glibc.malloc.trim_threshold=2000000000:glibc.malloc.mmap_max=0:glibc.malloc.arena_max=1";

/// The child processes of a worker.
#[derive(Clone, Default)]
pub(crate) struct Studio {
    /// Only if the user has models of their own.
    own_models: Option<Arc<OwnModels>>,
    /// Children that have their models loaded and no work.
    idle: Arc<Mutex<Vec<SeparatorProcess>>>,
}

/// Models of the user's own.
struct OwnModels {
    folder: PathBuf,
    /// See [`Studio::models_tag`].
    tag: String,
}

/// The models to take a block apart with.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ModelChoice {
    /// Those in the program itself.
    BuiltIn,
    /// The user's own. Only workers that have them get jobs that need them, by [`Studio::models_tag`].
    Own,
}

/// A child that has its models loaded. It is killed when this is dropped.
struct SeparatorProcess {
    models: ModelChoice,
    child: Tied<Child>,
    input: ChildStdin,
    output: ChildStdout,
}

/// A song file that is being read by a child.
pub(crate) struct SongReader {
    _child: Tied<Child>,
    output: ChildStdout,
    /// How many pieces of the file could not be decoded. It is known only at the end.
    pub lost_pieces: u64,
}

impl Studio {
    /// Uses the models in this folder, or the built-in ones. The user's own models are loaded at once, so that errors in them show.
    pub(crate) async fn new(models: Option<&Path>) -> Result<Studio> {
        let Some(folder) = models else { return Ok(Studio::default()) };
        let folder = folder.canonicalize().map_err(|error| {
            error::new(
                Code::NotFound,
                format!("cannot read {}: {error}", folder.display()),
                "choose a folder with models",
            )
        })?;
        let tag = format!("{MODELS_PREFIX}{}", fingerprint(&folder)?);
        let studio = Studio { own_models: Some(Arc::new(OwnModels { folder, tag })), ..Studio::default() };
        let process = studio.start_separator(ModelChoice::Own).await?;
        studio.keep_idle(process);
        Ok(studio)
    }

    /// A tag that all workers with the same models have, if these are the user's own.
    pub(crate) fn models_tag(&self) -> Option<&str> {
        self.own_models.as_ref().map(|models| models.tag.as_str())
    }

    /// Starts to read a song file from its beginning.
    pub(crate) fn open_song(&self, file: File) -> Result<SongReader> {
        let mut child = start_tied_async(child_command(&["read".into()])?.stdin(file))?;
        let output = child.stdout.take().ok_or_else(|| internal("no pipe"))?;
        Ok(SongReader { _child: child, output, lost_pieces: 0 })
    }

    /// Takes block number `block` of a song with `frames` frames apart. `sound` is the samples in bytes of the block and of what
    /// surrounds it; the two numbers say how much that is. The result is [`sound::Stems`] in bytes.
    pub(crate) async fn separate(
        &self,
        models: ModelChoice,
        block: u64,
        frames: u64,
        sound: &[u8],
    ) -> Result<Vec<u8>> {
        let idle_process = {
            let mut idle = self.idle.lock();
            idle.iter().position(|process| process.models == models).map(|index| idle.swap_remove(index))
        };
        let work = async {
            let mut process = match idle_process {
                Some(process) => process,
                None => self.start_separator(models).await?,
            };
            let stems = process.separate_block(block, frames, sound).await?;
            Ok::<_, Error>((process, stems))
        };
        let timed_out = |_| error::new(Code::Busy, "a block of the song took longer than ten minutes", "");
        let (process, stems) = tokio::time::timeout(BLOCK_TIMEOUT, work).await.map_err(timed_out)??;
        self.keep_idle(process);
        Ok(stems)
    }

    /// Starts a child, and returns it when it has its models loaded.
    async fn start_separator(&self, models: ModelChoice) -> Result<SeparatorProcess> {
        let mut arguments = vec![OsString::from("separate")];
        if let (ModelChoice::Own, Some(own_models)) = (models, &self.own_models) {
            arguments.push(own_models.folder.as_os_str().to_owned());
        }
        let mut child = start_tied_async(
            child_command(&arguments)?.env("GLIBC_TUNABLES", KEEP_MEMORY).stdin(Stdio::piped()),
        )?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (input, output) = pipes.ok_or_else(|| internal("no pipe"))?;
        let mut process = SeparatorProcess { models, child, input, output };
        // The child sends an empty answer when its models are loaded.
        process.receive_answer().await?;
        Ok(process)
    }

    /// Keeps a child for the next block, for [`IDLE_TIMEOUT`] at most: the timer of an earlier call for the same child is not
    /// cancelled, and may end it sooner.
    fn keep_idle(&self, process: SeparatorProcess) {
        let id = process.child.id();
        self.idle.lock().push(process);
        let idle = Arc::clone(&self.idle);
        tokio::spawn(async move {
            tokio::time::sleep(IDLE_TIMEOUT).await;
            idle.lock().retain(|process| process.child.id() != id);
        });
    }
}

impl SeparatorProcess {
    async fn separate_block(&mut self, block: u64, frames: u64, sound: &[u8]) -> Result<Vec<u8>> {
        let header: Vec<u8> =
            [block, frames, sound.len() as u64].iter().flat_map(|number| number.to_le_bytes()).collect();
        let process_stopped =
            |error: std::io::Error| internal(format!("the process that takes songs apart stopped: {error}"));
        self.input.write_all(&header).await.map_err(process_stopped)?;
        self.input.write_all(sound).await.map_err(process_stopped)?;
        self.receive_answer().await
    }

    async fn receive_answer(&mut self) -> Result<Vec<u8>> {
        let mut answer = Vec::new();
        receive_message(&mut self.output, &mut answer).await.map(|_| answer)
    }
}

impl SongReader {
    /// Appends the next samples. Returns `false` after the last ones.
    pub(crate) async fn read(&mut self, samples: &mut Vec<u8>) -> Result<bool> {
        let old_length = samples.len();
        if receive_message(&mut self.output, samples).await? == SAMPLES {
            return Ok(true);
        }
        // The last message has no samples, but the number of lost pieces.
        let lost_pieces = samples.split_off(old_length);
        self.lost_pieces = lost_pieces.try_into().map_or(0, u64::from_le_bytes);
        Ok(false)
    }
}

fn child_command(arguments: &[OsString]) -> Result<Command> {
    // The program of the unit tests has no such children. `tr` stands in for one that hangs: with two arguments it waits for
    // input.
    let program = if cfg!(test) { PathBuf::from("tr") } else { std::env::current_exe()? };
    let mut command = Command::new(program);
    command.arg(CHILD_ARGUMENT).args(arguments).env_clear().stdout(Stdio::piped()).stderr(Stdio::null());
    command.kill_on_drop(true);
    Ok(command)
}

/// A hash of all files in a folder of models.
fn fingerprint(folder: &Path) -> Result<String> {
    let mut files: Vec<PathBuf> =
        std::fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<std::io::Result<_>>()?;
    files.retain(|file| file.is_file());
    files.sort();
    let mut hasher = blake3::Hasher::new();
    for file in files {
        hasher.update(file.file_name().unwrap_or_default().as_encoded_bytes());
        hasher.update_reader(File::open(&file)?)?;
    }
    Ok(hasher.finalize().to_hex()[..16].to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The clock is paused: when there is nothing left to do but wait, it jumps to the next deadline.
    #[tokio::test(start_paused = true)]
    async fn a_child_that_hangs_while_it_loads_its_models_is_given_up() {
        let studio = Studio::default();
        let separated = studio.separate(ModelChoice::BuiltIn, 0, 1, &[]);
        let ended = tokio::time::timeout(2 * BLOCK_TIMEOUT, separated).await.unwrap();
        assert_eq!(ended.unwrap_err().0.code, Code::Busy);
    }
}
