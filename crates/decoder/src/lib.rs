//! Decodes files of strangers in a process of their own: photos that a user imports, pictures that came from other members. The decoder
//! is this program started once more, with limits on itself and without anything worth stealing. Whatever a hostile file does to the
//! decoder, the result is only an error.
//!
//! | module | what it has |
//! |---|---|
//! | `child` | the decoder process |
//! | `wire` | the protocol between the decoder and the process that started it |
//! | `limits` | what a decoder may take |
//! | `clip` | reads pictures that move, frame by frame |
//! | `rows` | hands on pixels while later ones are still being decoded |
//! | `series` | decoders that stay for many small pictures |
//! | `sidecar` | reads files beside photos that say when these were taken |
//! | `explain` | error codes and hints |

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]

pub mod child;
mod clip;
pub mod explain;
mod limits;
mod rows;
mod series;
mod sidecar;
mod wire;

#[cfg(target_os = "linux")]
use std::os::fd::AsFd as _;
use std::os::unix::process::ExitStatusExt as _;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::sync::Arc;
use std::time::Duration;

use codec::{CodecError, Decoded, Media, Metadata, Moment, Probe, UndecodedFile};
use filters::{Raster, Samples};
use rustix::process::Signal;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{MissedTickBehavior, interval};

pub use clip::Clip;
use limits::ADMITTED_TIMES_HEIC;
pub use limits::{ADMITTED_BYTES, ADMITTED_TIMES, AT_ONCE_MAX, Limits};
pub use rows::{Decoding, PictureRows, RowsPiece};
pub use series::Series;
use wire::{
    ARGUMENT, ARGUMENT_SERIES, Answer, GO, PictureSummary, Question, RowsEnd, SampleLayout, SentHeader,
    SentMoment, SentUndecodedFile,
};

/// The unit in which waiting time is counted.
const TICK: Duration = Duration::from_millis(100);
/// Bytes that a pipe to or from a decoder can hold. Linux gives 64 KiB unless it is asked for more.
#[cfg(target_os = "linux")]
const PIPE_BYTES: usize = 512 << 10;
/// The unit in which memory is reserved, in bytes.
const MEMORY_UNIT: u64 = 1 << 20;

/// Starts decoder processes. It limits how many run at once, and how much memory their pictures take together. Clones are cheap
/// and share these limits.
#[derive(Clone, Debug)]
pub struct Decoder {
    program: PathBuf,
    limits: Limits,
    /// Permits for decoders that work at the same time.
    process_permits: Arc<Semaphore>,
    /// The memory for decoded pictures, in units of `MEMORY_UNIT` bytes.
    memory: Arc<Semaphore>,
    /// Permits for clips that are open at the same time.
    clip_permits: Arc<Semaphore>,
}

/// A decoded picture. Its memory stays reserved until it is dropped.
#[derive(Debug)]
pub struct Picture {
    pub decoded: Decoded,
    /// The most memory that the decoder had at one time, in bytes; `None` if the system does not tell.
    pub peak_bytes: Option<u64>,
    _reserved_memory: Option<OwnedSemaphorePermit>,
}

/// A picture that was decoded without this module. No memory is reserved for it.
impl From<Decoded> for Picture {
    fn from(decoded: Decoded) -> Self {
        Picture { decoded, peak_bytes: None, _reserved_memory: None }
    }
}

/// What is known about a file after a successful check.
#[derive(Debug)]
pub struct CheckedPicture {
    pub probe: Probe,
    /// Why some of the pixels may be wrong, if so.
    pub damaged: Option<String>,
    /// What people should know, in whole sentences without a full stop.
    pub notes: Vec<String>,
    /// A small JPEG. [`Decoder::check`] makes none if the file is so small that it serves as its own preview.
    pub preview: Option<Vec<u8>>,
}

impl From<PictureAnswer> for CheckedPicture {
    fn from(answer: PictureAnswer) -> CheckedPicture {
        let PictureAnswer { probe, content: PictureContent { summary, preview, .. }, .. } = answer;
        let PictureSummary { damaged, notes, .. } = summary;
        CheckedPicture { probe, damaged, notes, preview: Some(preview).filter(|preview| !preview.is_empty()) }
    }
}

/// A running decoder process and its pipes.
struct DecoderProcess {
    child: Child,
    stdin: ChildStdin,
    stdout: ChildStdout,
}

/// Why there is no picture.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error(transparent)]
    File(#[from] CodecError),
    #[error("the decoder was killed (memory): it needed more than the size of the picture explains")]
    Memory,
    #[error("the decoder was killed (time): no picture came within its limit")]
    Time,
    #[error("the decoder was killed ({0})")]
    Killed(String),
    #[error("the decoder cannot be believed: it gave {0}")]
    Disbelieved(&'static str),
    #[error("the decoder does not start: {0}")]
    NotStarted(String),
}

/// Why a decoder did not finish its answer.
enum AnswerFailure {
    /// The decoder closed its pipe. Its exit status says why.
    DecoderEnded,
    /// The decoder took too long.
    TimedOut,
    /// The decoder reported an error, or its answer cannot be true.
    Error(DecodeError),
}

impl From<std::io::Error> for AnswerFailure {
    fn from(_: std::io::Error) -> AnswerFailure {
        AnswerFailure::DecoderEnded
    }
}

impl From<&'static str> for AnswerFailure {
    fn from(what: &'static str) -> AnswerFailure {
        AnswerFailure::Error(DecodeError::Disbelieved(what))
    }
}

impl From<wire::SentError> for AnswerFailure {
    fn from(error: wire::SentError) -> AnswerFailure {
        AnswerFailure::Error(CodecError::from(error).into())
    }
}

impl AnswerFailure {
    /// The error for a decoder that has ended with this exit status.
    fn into_error(self, status: Option<ExitStatus>) -> DecodeError {
        match self {
            AnswerFailure::Error(error) => error,
            AnswerFailure::TimedOut => DecodeError::Time,
            AnswerFailure::DecoderEnded => error_of_status(status),
        }
    }
}

/// Whether memory is reserved for a decoded picture.
#[derive(Clone, Copy, PartialEq, Eq)]
enum MemoryReservation {
    Made,
    /// For a picture that is decoded while another one is kept, for which memory is reserved.
    Skipped,
}

/// How long a decoder process lives.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lifetime {
    OneFile,
    ManyFiles,
}

impl Decoder {
    /// Starts the program that is running now as decoder.
    pub fn own() -> Decoder {
        // On Linux this path leads to the running program, even if an update has replaced its file.
        let program = if cfg!(target_os = "linux") {
            Ok(PathBuf::from("/proc/self/exe"))
        } else {
            std::env::current_exe()
        };
        Decoder::new(program.unwrap_or_else(|_| "calotype".into()), Limits::default())
    }

    /// Starts `program` as decoder. It must be a `calotype` of this version.
    pub fn new(program: PathBuf, limits: Limits) -> Decoder {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        Decoder {
            program,
            limits,
            process_permits: Arc::new(Semaphore::new(processors.clamp(2, AT_ONCE_MAX))),
            memory: Arc::new(Semaphore::new((ADMITTED_BYTES / MEMORY_UNIT) as usize)),
            clip_permits: Arc::new(Semaphore::new(limits::CLIPS_AT_ONCE)),
        }
    }

    /// The same, but for pictures of at most `pixels_max` pixels.
    pub fn with_pixels_max(&self, pixels_max: u64) -> Decoder {
        let mut decoder = self.clone();
        decoder.limits.codec.pixels_max = pixels_max.min(self.limits.codec.pixels_max);
        decoder
    }

    pub fn limits(&self) -> &Limits {
        &self.limits
    }

    /// Reserves all memory for decoded pictures until the result is dropped. Decoders that have read a header wait meanwhile.
    pub async fn reserve_all_memory(&self) -> impl Drop + use<> {
        self.reserve_memory(ADMITTED_BYTES).await
    }

    /// Decodes a file and turns the picture upright. Dropping the future ends the decoder.
    ///
    /// Do not call this while you hold another [`Picture`]: it could wait for ever for the memory that you hold. Use
    /// [`Decoder::decode_second`] then.
    pub async fn decode(&self, file: &[u8]) -> Result<Picture, DecodeError> {
        self.ask_for_picture(file, Question::Pixels, MemoryReservation::Made).await?.into_picture()
    }

    /// Decodes a second picture while the first one is kept. No further memory is reserved for it.
    pub async fn decode_second(&self, _first: &Picture, file: &[u8]) -> Result<Picture, DecodeError> {
        self.ask_for_picture(file, Question::Pixels, MemoryReservation::Skipped).await?.into_picture()
    }

    /// Decodes a file to check it, and makes a preview. The pixels stay in the decoder. Dropping the future ends the decoder.
    pub async fn check_with_preview(&self, file: &[u8]) -> Result<CheckedPicture, DecodeError> {
        Ok(self.ask_for_picture(file, Question::CheckAndPreview, MemoryReservation::Made).await?.into())
    }

    /// The same, but makes no preview of a file that is small enough to serve as its own.
    pub async fn check(&self, file: &[u8]) -> Result<CheckedPicture, DecodeError> {
        Ok(self.ask_for_picture(file, Question::Check, MemoryReservation::Made).await?.into())
    }

    /// Makes a small JPEG of a file. Only the beginning of the file may be read, so this does not check that all of it can be decoded.
    /// Dropping the future ends the decoder.
    pub async fn preview(&self, file: &[u8]) -> Result<Vec<u8>, DecodeError> {
        Ok(self.ask_for_picture(file, Question::Preview, MemoryReservation::Made).await?.content.preview)
    }

    /// Reads size and date of a file that is stored without being decoded. Dropping the future ends the decoder.
    pub async fn probe_undecoded(&self, file: &[u8]) -> Result<UndecodedFile, DecodeError> {
        let answer: SentUndecodedFile = self.ask_for_frame(file, Question::UndecodedFile).await?;
        answer.check().map_err(DecodeError::Disbelieved)
    }

    /// Reads from a sidecar (XMP, or the JSON of Google's export) when its photo was taken. Dropping the future ends the decoder.
    pub async fn capture_time(&self, sidecar: &[u8]) -> Result<Option<Moment>, DecodeError> {
        let answer: Option<SentMoment> = self.ask_for_frame(sidecar, Question::CaptureTime).await?;
        Ok(answer.and_then(SentMoment::check))
    }

    /// Asks a question that a single frame answers, without a picture.
    async fn ask_for_frame<T: DeserializeOwned>(
        &self,
        file: &[u8],
        question: Question,
    ) -> Result<T, DecodeError> {
        let conversation = async |decoder: &mut DecoderProcess| {
            let answer = async {
                send_question(&mut decoder.stdin, question, file).await?;
                read_answer::<T>(&mut decoder.stdout).await
            };
            Ok(within(self.limits.patience, answer).await???)
        };
        self.with_new_process(file, conversation).await
    }

    /// Asks for a picture or a preview.
    async fn ask_for_picture(
        &self,
        file: &[u8],
        question: Question,
        reservation: MemoryReservation,
    ) -> Result<PictureAnswer, DecodeError> {
        let conversation = async |decoder: &mut DecoderProcess| {
            self.ask_process_for_picture(file, question, reservation, decoder).await
        };
        self.with_new_process(file, conversation).await
    }

    /// Starts a decoder for a file, runs `conversation` with it, and ends it.
    async fn with_new_process<T>(
        &self,
        file: &[u8],
        conversation: impl AsyncFnOnce(&mut DecoderProcess) -> Result<T, AnswerFailure>,
    ) -> Result<T, DecodeError> {
        self.check_file_size(file)?;
        let _permit = self.process_permits.acquire().await.expect("never closed");
        let mut decoder = self.start(Lifetime::OneFile)?;
        let answer = conversation(&mut decoder).await;
        let DecoderProcess { mut child, stdin, stdout } = decoder;
        // The decoder ends when its pipes are closed.
        drop((stdin, stdout));
        // The exit status only matters if the answer is not complete.
        let status = end_process(&mut child).await;
        answer.map_err(|failure| failure.into_error(status))
    }

    fn check_file_size(&self, file: &[u8]) -> Result<(), CodecError> {
        let (bytes, limit) = (file.len() as u64, self.limits.codec.file_bytes_max);
        if bytes > limit { Err(CodecError::FileTooLarge { bytes, limit }) } else { Ok(()) }
    }

    /// Starts a decoder process.
    fn start(&self, lifetime: Lifetime) -> Result<DecoderProcess, DecodeError> {
        let mut command = Command::new(&self.program);
        command
            .arg0("calotype")
            .arg(if lifetime == Lifetime::ManyFiles { ARGUMENT_SERIES } else { ARGUMENT })
            .args(wire::arguments(&self.limits))
            .env_clear()
            .current_dir("/")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            // A process group of its own: Ctrl-C and Ctrl-Z at the terminal must reach only the main program.
            .process_group(0)
            .kill_on_drop(true);
        let mut child = command.spawn().map_err(|error| DecodeError::NotStarted(error.to_string()))?;
        match (child.stdin.take(), child.stdout.take()) {
            (Some(stdin), Some(stdout)) => {
                // With fewer bytes the processes would wait for each other more often. The system may refuse it, which is no error.
                #[cfg(target_os = "linux")]
                for pipe in [stdin.as_fd(), stdout.as_fd()] {
                    let _ = rustix::pipe::fcntl_setpipe_size(pipe, PIPE_BYTES);
                }
                Ok(DecoderProcess { child, stdin, stdout })
            }
            _ => Err(DecodeError::NotStarted("it has no pipes".to_owned())),
        }
    }

    /// Waits until this much memory for decoded pictures is free, and reserves it.
    async fn reserve_memory(&self, bytes: u64) -> OwnedSemaphorePermit {
        let units = bytes.min(ADMITTED_BYTES).div_ceil(MEMORY_UNIT) as u32;
        self.memory.clone().acquire_many_owned(units).await.expect("never closed")
    }

    /// Gives a file to a running decoder, reads the header of its picture, and reserves the memory for it.
    async fn ask_for_header(
        &self,
        file: &[u8],
        question: Question,
        reservation: MemoryReservation,
        DecoderProcess { stdin, stdout, .. }: &mut DecoderProcess,
    ) -> Result<(Probe, OwnedSemaphorePermit), AnswerFailure> {
        let header = async {
            send_question(stdin, question, file).await?;
            read_answer::<SentHeader>(stdout).await
        };
        let header = within(self.limits.patience, header).await??;
        let probe = header?.check(&self.limits, question)?;
        // The picture takes memory in the decoder and in this process, so wait until there is room for both.
        let times = if probe.media == Media::Heic { ADMITTED_TIMES_HEIC } else { ADMITTED_TIMES };
        let bytes = if reservation == MemoryReservation::Made { probe.decoded_bytes * times } else { 0 };
        Ok((probe, self.reserve_memory(bytes).await))
    }

    /// Asks a running decoder for the picture or preview of one file, and reads its whole answer.
    async fn ask_process_for_picture(
        &self,
        file: &[u8],
        question: Question,
        reservation: MemoryReservation,
        process: &mut DecoderProcess,
    ) -> Result<PictureAnswer, AnswerFailure> {
        let (probe, reserved_memory) = self.ask_for_header(file, question, reservation, process).await?;
        let DecoderProcess { stdin, stdout, .. } = process;
        let content = async {
            stdin.write_all(&[GO]).await?;
            let mut content = read_content(stdout, &probe, question).await?;
            if content.is_void {
                content = read_content(stdout, &probe, question).await?;
            }
            if content.is_void {
                return Err("no picture in two answers".into());
            }
            Ok(PictureAnswer { probe, content, reserved_memory })
        };
        within(self.limits.patience, content).await?
    }
}

/// The whole answer to a question for a picture or a preview.
struct PictureAnswer {
    probe: Probe,
    content: PictureContent,
    reserved_memory: OwnedSemaphorePermit,
}

/// What the decoder sends once it may take memory for a picture.
struct PictureContent {
    summary: PictureSummary,
    metadata: Metadata,
    /// Empty if there is none.
    preview: Vec<u8>,
    /// `None` if only a preview was asked for.
    raster: Option<Raster>,
    /// Whether the decoder found something wrong while it was sending. Then it sends all of it once more.
    is_void: bool,
}

impl PictureAnswer {
    fn into_picture(self) -> Result<Picture, DecodeError> {
        let PictureAnswer { probe, content, reserved_memory } = self;
        let PictureContent { summary, metadata, raster, .. } = content;
        let PictureSummary { damaged, notes, peak_bytes, .. } = summary;
        let raster = raster.ok_or(DecodeError::Disbelieved("no pixels"))?;
        let decoded = Decoded { raster, probe, damaged, notes, metadata };
        Ok(Picture { decoded, peak_bytes, _reserved_memory: Some(reserved_memory) })
    }
}

/// Reads all that comes before the samples of a picture. Also returns their form, if they were asked for.
async fn read_description(
    stdout: &mut ChildStdout,
    probe: &Probe,
    question: Question,
) -> Result<(PictureContent, Option<SampleLayout>), AnswerFailure> {
    let summary = read_answer::<PictureSummary>(stdout).await??.check(question)?;
    let layout = summary.layout(probe)?;
    let metadata = Metadata {
        exif: read_block(stdout, summary.exif).await?,
        icc: read_block(stdout, summary.icc).await?,
        xmp: read_block(stdout, summary.xmp).await?,
        iptc: read_block(stdout, summary.iptc).await?,
    };
    let preview = read_block(stdout, summary.preview).await?.unwrap_or_default();
    Ok((PictureContent { summary, metadata, preview, raster: None, is_void: false }, layout))
}

/// Reads a picture or a preview, with all that is said of it.
async fn read_content(
    stdout: &mut ChildStdout,
    probe: &Probe,
    question: Question,
) -> Result<PictureContent, AnswerFailure> {
    let (mut content, layout) = read_description(stdout, probe, question).await?;
    content.raster = match layout {
        Some(layout) if content.summary.row_by_row => {
            let mut samples = vec![0; layout.count];
            let samples_left = read_rows(stdout, &mut samples).await?;
            let end = read_answer::<RowsEnd>(stdout).await??;
            (content.is_void, content.summary.peak_bytes) = (!end.is_whole, end.peak_bytes);
            if end.is_whole && samples_left > 0 {
                return Err("fewer pixels than its header said".into());
            }
            let (width, height, samples) = (probe.width, probe.height, Samples::U8(samples));
            end.is_whole.then_some(Raster { width, height, channels: layout.channels, samples })
        }
        Some(layout) => Some(read_raster(stdout, probe, layout).await?),
        None => None,
    };
    Ok(content)
}

/// The result of `work`, if it comes in time. Time in which this process was stopped (Ctrl-Z) does not count.
async fn within<T>(patience: Duration, work: impl Future<Output = T>) -> Result<T, AnswerFailure> {
    tokio::pin!(work);
    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut ticks_left = patience.as_millis() / TICK.as_millis();
    loop {
        tokio::select! {
            biased;
            result = &mut work => return Ok(result),
            _ = ticks.tick() => ticks_left = ticks_left.checked_sub(1).ok_or(AnswerFailure::TimedOut)?,
        }
    }
}

/// Sends a question and its file to the decoder.
async fn send_question(stdin: &mut ChildStdin, question: Question, file: &[u8]) -> std::io::Result<()> {
    let mut head = vec![question.byte()];
    head.extend((file.len() as u64).to_le_bytes());
    stdin.write_all(&head).await?;
    stdin.write_all(file).await
}

/// Reads the next frame of the decoder.
async fn read_answer<T: DeserializeOwned>(stdout: &mut ChildStdout) -> Result<Answer<T>, AnswerFailure> {
    let mut head = [0; 4];
    stdout.read_exact(&mut head).await?;
    let mut json = vec![0; wire::frame_len(head)?];
    stdout.read_exact(&mut json).await?;
    Ok(wire::parse_answer(&json)?)
}

/// Reads a block of `len` bytes, if there is one. The length must have been checked.
async fn read_block(stdout: &mut ChildStdout, len: Option<u64>) -> Result<Option<Vec<u8>>, AnswerFailure> {
    let Some(len) = len else { return Ok(None) };
    let mut block = vec![0; len as usize];
    stdout.read_exact(&mut block).await?;
    Ok(Some(block))
}

/// Reads the samples that the decoder sends while it is decoding. Returns how many are missing.
async fn read_rows(stdout: &mut ChildStdout, mut samples: &mut [u8]) -> Result<usize, AnswerFailure> {
    loop {
        let len = stdout.read_u32_le().await? as usize;
        if len == 0 {
            return Ok(samples.len());
        }
        let (piece, rest) = samples.split_at_mut_checked(len).ok_or("more pixels than its header said")?;
        stdout.read_exact(piece).await?;
        samples = rest;
    }
}

/// Reads the samples directly into the memory of the picture.
async fn read_raster(
    stdout: &mut ChildStdout,
    probe: &Probe,
    layout: SampleLayout,
) -> Result<Raster, AnswerFailure> {
    let samples = if layout.has_16_bits {
        // The system gives this memory page by page, as it is filled.
        let mut samples = vec![0_u16; layout.count];
        let mut bytes = Vec::new();
        for range in wire::chunk_ranges(2 * layout.count) {
            bytes.resize(range.len(), 0);
            stdout.read_exact(&mut bytes).await?;
            let pairs = bytes.as_chunks::<2>().0;
            for (sample, pair) in samples[range.start / 2..range.end / 2].iter_mut().zip(pairs) {
                *sample = u16::from_ne_bytes(*pair);
            }
        }
        Samples::U16(samples)
    } else {
        let mut samples = vec![0; layout.count];
        for range in wire::chunk_ranges(layout.count) {
            stdout.read_exact(&mut samples[range]).await?;
        }
        Samples::U8(samples)
    };
    Ok(Raster { width: probe.width, height: probe.height, channels: layout.channels, samples })
}

/// Ends a decoder and returns its exit status.
async fn end_process(child: &mut Child) -> Option<ExitStatus> {
    // A decoder that is about to end by itself gets a moment for that, so that its status says why. One that is stuck is killed.
    if let Ok(Ok(status)) = within(TICK, child.wait()).await {
        return Some(status);
    }
    let _ = child.start_kill();
    child.wait().await.ok()
}

/// The error for a decoder that ended in the middle of its answer, from its exit status.
fn error_of_status(status: Option<ExitStatus>) -> DecodeError {
    let Some(status) = status else {
        return DecodeError::Killed("it cannot be said how".to_owned());
    };
    let was_killed_by = |signal: Signal| status.signal() == Some(signal.as_raw());
    if was_killed_by(Signal::XCPU) {
        DecodeError::Time
    } else if was_killed_by(Signal::ABORT) || was_killed_by(Signal::SEGV) {
        // A refused allocation aborts the process. A stack that cannot grow ends in a segmentation fault.
        DecodeError::Memory
    } else if let Some(signal) = status.signal() {
        DecodeError::Killed(format!("signal {signal}"))
    } else {
        DecodeError::Killed(format!("it gave up, {status}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Memory is reserved by size, in whole units. The largest picture takes all of it.
    #[tokio::test]
    async fn memory_is_reserved_by_size() {
        let decoder = Decoder::own();
        let free_units = || decoder.memory.available_permits() as u64;
        let all = ADMITTED_BYTES / MEMORY_UNIT;
        let one = decoder.reserve_memory(1).await;
        assert_eq!(free_units(), all - 1);
        let two = decoder.reserve_memory(MEMORY_UNIT + 1).await;
        assert_eq!(free_units(), all - 3);
        drop((one, two));
        let largest = Limits::default().codec.decoded_bytes_max * ADMITTED_TIMES;
        let largest = decoder.reserve_memory(largest).await;
        assert_eq!(free_units(), 0);
        drop(largest);
        drop(decoder.reserve_memory(u64::MAX).await);
        assert_eq!(free_units(), all);
    }

    /// A result that is ready counts, even if there is no time left. Only work that is not ready runs out of time.
    #[tokio::test]
    async fn patience_ends() {
        assert!(within(Duration::ZERO, std::future::ready(())).await.is_ok());
        let never = std::future::pending::<()>();
        assert!(matches!(within(TICK, never).await, Err(AnswerFailure::TimedOut)));
    }
}
