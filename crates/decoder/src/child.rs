//! The decoder process: this program started once more. It limits itself, reads a file from its standard input and writes the pixels to its
//! standard output. It has no keys, no album, no sockets, no files and no environment variables.

use std::borrow::Cow;
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::AsFd as _;
use std::os::unix::fs::FileExt as _;
use std::process::ExitCode;

use codec::{CodecError, Decoded, Metadata, PictureRows};
use filters::{Raster, Samples};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::clip;
use super::limits::{Limits, METADATA_BYTES_MAX, is_its_own_preview};
use super::sidecar;
use super::wire::{
    self, ARGUMENT, ARGUMENT_SERIES, GO, PictureSummary, Question, RowsEnd, SentHeader, SentMoment,
    SentUndecodedFile,
};

/// Limit for file descriptors. Standard input, output and error take all numbers below it, so a decoder cannot open anything.
const FILES_MAX: u64 = 3;
/// Seconds between the signal that the processor time is over, which a process can ignore, and the one that kills it.
const GRACE_SECONDS: u64 = 1;
/// The name in process lists. Linux shows no more than these 15 characters.
#[cfg(target_os = "linux")]
const PROCESS_NAME: &std::ffi::CStr = c"calotype-decode";

/// Runs the decoder if this process was started as one, and returns its exit code. `None` for all other processes. `arguments` are
/// those of the process; the first one is the name of the program.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> Option<ExitCode> {
    let mut arguments = arguments.into_iter().skip(1);
    let first = arguments.next()?;
    let has_many_files = first == ARGUMENT_SERIES;
    if first != ARGUMENT && !has_many_files {
        return None;
    }
    let limits: Option<Vec<String>> = arguments.map(|argument| argument.into_string().ok()).collect();
    let result = match limits.and_then(|limits| wire::limits(&limits)) {
        Some(limits) if has_many_files => decode_many_files(&limits),
        Some(limits) => decode_one_file(&limits),
        None => Err(ErrorKind::InvalidInput.into()),
    };
    // Nobody reads error messages of a decoder; its parent only sees the exit code.
    Some(if result.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn decode_one_file(limits: &Limits) -> io::Result<()> {
    let (mut stdout, memory) = (unbuffered_stdout()?, Memory::of_this_process());
    confine(limits)?;
    answer_question(limits, &memory, &mut io::stdin().lock(), &mut stdout, None)
}

/// Decodes one file after the other until the parent closes the pipe, which makes the next read fail.
fn decode_many_files(limits: &Limits) -> io::Result<()> {
    let (mut stdout, memory) = (unbuffered_stdout()?, Memory::of_this_process());
    confine(limits)?;
    let stdin = &mut io::stdin().lock();
    let largest_picture = limits.for_largest_picture();
    loop {
        // Each picture lowers the memory limit to what it needs; this raises it again. The hard limit is what the largest picture may need.
        limit_memory(limits.before_header(limits.codec.file_bytes_max), largest_picture)?;
        answer_question(limits, &memory, stdin, &mut stdout, Some(largest_picture))?;
    }
}

/// Standard output as a plain file. Rust's own would buffer line by line.
fn unbuffered_stdout() -> io::Result<File> {
    Ok(File::from(io::stdout().as_fd().try_clone_to_owned()?))
}

/// Sets all limits of this process that do not depend on the file, and keeps its work to few threads.
fn confine(limits: &Limits) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    {
        rustix::thread::set_name(PROCESS_NAME)?;
        rustix::thread::set_no_new_privs(true)?;
    }
    limit(Resource::Core, 0, 0)?;
    limit(Resource::Fsize, 0, 0)?;
    limit(Resource::Nofile, FILES_MAX, FILES_MAX)?;
    limit(Resource::Cpu, limits.cpu_seconds, limits.cpu_seconds + GRACE_SECONDS)?;
    limit_memory(limits.before_header(limits.codec.file_bytes_max), u64::MAX)?;
    // Previews are resampled on this thread alone, because further threads would take address space. Only ordinary JPEGs are decoded on two: the
    // second one takes less than 1 MiB, and if even that is refused, one does all the work. So the limits leave no room for it.
    let single_thread = rayon::ThreadPoolBuilder::new().num_threads(1).use_current_thread();
    single_thread.build_global().map_err(io::Error::other)
}

/// Sets a limit of this process, but never above the one that it was started with. `u64::MAX` stands for no limit. The process may
/// raise the soft limit again, up to the hard one.
fn limit(resource: Resource, soft: u64, hard: u64) -> io::Result<()> {
    let inherited = getrlimit(resource).maximum.unwrap_or(u64::MAX);
    let within_inherited = |limit: u64| Some(limit.min(inherited)).filter(|limit| *limit < u64::MAX);
    let limits = Rlimit { current: within_inherited(soft), maximum: within_inherited(hard) };
    Ok(setrlimit(resource, limits)?)
}

/// Limits the address space of this process. Other systems than Linux may not support that, which is no error.
pub(super) fn limit_memory(soft: u64, hard: u64) -> io::Result<()> {
    match limit(Resource::As, soft, hard) {
        Err(_) if !cfg!(target_os = "linux") => Ok(()),
        result => result,
    }
}

/// Answers one question, up to the last sample. `later_memory` is the address space in bytes that later pictures may need, if this decoder
/// goes on to decode more.
fn answer_question(
    limits: &Limits,
    memory: &Memory,
    stdin: &mut impl Read,
    stdout: &mut (impl Write + Send),
    later_memory: Option<u64>,
) -> io::Result<()> {
    // One byte stands for the question, eight give the length of the file.
    let mut head = [0; 9];
    stdin.read_exact(&mut head)?;
    let [question, len @ ..] = head;
    let question = Question::from_byte(question).ok_or(ErrorKind::InvalidInput)?;
    let len = u64::from_le_bytes(len);
    if len > limits.codec.file_bytes_max {
        return Err(ErrorKind::InvalidInput.into());
    }
    let mut file = vec![0; usize::try_from(len).map_err(io::Error::other)?];
    stdin.read_exact(&mut file)?;

    match question {
        Question::UndecodedFile => {
            let other_type = || match codec::Media::sniff(&file) {
                Err(error) => error,
                Ok(_) => CodecError::Unsupported { what: "a picture".into() },
            };
            let found = codec::probe_undecoded(&file).unwrap_or_else(|| Err(other_type()));
            let answer = found.as_ref().map(SentUndecodedFile::new).map_err(|error| error.clone().into());
            return stdout.write_all(&wire::encode_frame(&answer));
        }
        Question::Clip => return clip::send_clip(&file, limits, stdin, stdout),
        Question::CaptureTime => {
            let time = sidecar::capture_time(&file).map(SentMoment::from);
            return stdout.write_all(&wire::encode_frame(&Ok(time)));
        }
        Question::Pixels | Question::CheckAndPreview | Question::Check | Question::Preview => {}
    }
    // A decoder for many files refuses pictures that are too large for it, instead of decoding them at a smaller size.
    let must_be_whole = question == Question::Pixels || later_memory.is_some();
    let probe = if must_be_whole { codec::probe } else { codec::probe_for_preview };
    let header = probe(&file, &limits.codec);
    let answer = header.as_ref().map(SentHeader::new).map_err(|error| error.clone().into());
    stdout.write_all(&wire::encode_frame(&answer))?;
    let Ok(header) = header else { return Ok(()) };
    let mut go = [0];
    stdin.read_exact(&mut go)?;
    if go != [GO] {
        return Err(ErrorKind::InvalidInput.into());
    }
    // From here on the process may only take the memory that a picture of this size needs.
    let picture_memory = limits.after_header(len, &header);
    limit_memory(picture_memory, later_memory.unwrap_or(picture_memory))?;
    let error_frame = |error: CodecError| wire::encode_frame::<PictureSummary>(&Err(error.into()));
    if question == Question::Preview {
        return match codec::decode_small(&file, &limits.codec) {
            // It is drawn in a terminal, which knows no profiles.
            Ok(raster) => send_preview(&raster, None, PictureSummary::default(), memory, stdout),
            Err(error) => stdout.write_all(&error_frame(error)),
        };
    }
    if question == Question::Pixels
        && let Some(rows) = codec::open_rows(&file, &limits.codec)
        && send_rows(rows, memory, stdout)?
    {
        return Ok(());
    }
    let decode = if must_be_whole { codec::decode } else { codec::decode_for_preview };
    let decoded = match decode(&file, &limits.codec) {
        Ok(decoded) => decoded,
        Err(error) => return stdout.write_all(&error_frame(error)),
    };
    drop(file);
    if question == Question::Pixels {
        return send_pixels(decoded, memory, stdout);
    }
    let Decoded { raster, damaged, notes, metadata, .. } = decoded;
    let summary = PictureSummary { damaged, notes, ..PictureSummary::default() };
    if question == Question::Check && summary.damaged.is_none() && is_its_own_preview(&header, len) {
        // An empty preview: the file serves as its own.
        return stdout.write_all(&wire::encode_frame(&Ok(PictureSummary { preview: Some(0), ..summary })));
    }
    send_preview(&raster, metadata.icc.as_deref(), summary, memory, stdout)
}

/// Makes a preview, and sends it behind its summary.
fn send_preview(
    raster: &Raster,
    icc: Option<&[u8]>,
    summary: PictureSummary,
    memory: &Memory,
    stdout: &mut impl Write,
) -> io::Result<()> {
    let preview = codec::preview_with_profile(raster, codec::PREVIEW_SIDE_MAX, icc);
    let preview = preview.map_err(io::Error::other)?;
    let preview_len = Some(preview.len() as u64);
    let summary = PictureSummary { preview: preview_len, peak_bytes: memory.peak(), ..summary };
    stdout.write_all(&wire::encode_frame(&Ok(summary)))?;
    stdout.write_all(&preview)
}

/// Sends a picture while it is being decoded. Returns whether its file was right; if not, the parent waits for another answer.
fn send_rows(mut rows: PictureRows, memory: &Memory, stdout: &mut (impl Write + Send)) -> io::Result<bool> {
    let summary = PictureSummary {
        notes: std::mem::take(&mut rows.notes),
        pixels: Some((rows.channels.count() as u8, 8)),
        row_by_row: true,
        ..PictureSummary::default()
    };
    send_summary_and_metadata(summary, std::mem::take(&mut rows.metadata), stdout)?;
    let is_whole = rows.decode(|samples| {
        stdout.write_all(&(samples.len() as u32).to_le_bytes())?;
        stdout.write_all(samples)
    })?;
    stdout.write_all(&wire::NO_MORE_ROWS)?;
    stdout.write_all(&wire::encode_frame(&Ok(RowsEnd { is_whole, peak_bytes: memory.peak() })))?;
    Ok(is_whole)
}

/// Sends a decoded picture with its metadata.
fn send_pixels(decoded: Decoded, memory: &Memory, stdout: &mut impl Write) -> io::Result<()> {
    let Decoded { raster, damaged, notes, metadata, .. } = decoded;
    let summary = PictureSummary {
        damaged,
        notes,
        pixels: Some((raster.channels.count() as u8, raster.samples.bits())),
        peak_bytes: memory.peak(),
        ..PictureSummary::default()
    };
    send_summary_and_metadata(summary, metadata, stdout)?;
    match raster.samples {
        Samples::U8(samples) => send_samples(samples, stdout, |chunk| Cow::Borrowed(chunk)),
        Samples::U16(samples) => send_samples(samples, stdout, |chunk| {
            chunk.iter().flat_map(|sample| sample.to_ne_bytes()).collect()
        }),
    }
}

/// Sends the summary of a picture, then the blocks of its metadata that are not too large.
fn send_summary_and_metadata(
    mut summary: PictureSummary,
    metadata: Metadata,
    stdout: &mut impl Write,
) -> io::Result<()> {
    let Metadata { exif, icc, xmp, iptc } = metadata;
    let mut unless_too_large = |name: &str, block: Option<Vec<u8>>| {
        let fits = block.as_ref().is_none_or(|block| block.len() as u64 <= METADATA_BYTES_MAX);
        if !fits {
            summary.notes.push(format!("its {name} is too large and was left out"));
        }
        block.filter(|_| fits)
    };
    let exif = unless_too_large("EXIF block", exif);
    let icc = unless_too_large("colour profile", icc);
    let xmp = unless_too_large("XMP", xmp);
    let iptc = unless_too_large("IPTC", iptc);
    let len = |block: &Option<Vec<u8>>| block.as_ref().map(|block| block.len() as u64);
    summary =
        PictureSummary { exif: len(&exif), icc: len(&icc), xmp: len(&xmp), iptc: len(&iptc), ..summary };
    stdout.write_all(&wire::encode_frame(&Ok(summary)))?;
    for block in [exif, icc, xmp, iptc].into_iter().flatten() {
        stdout.write_all(&block)?;
    }
    Ok(())
}

/// Sends the samples from the last to the first, and frees the memory of each chunk once it is sent. So the two processes
/// together never hold much more than one copy of the picture.
fn send_samples<T>(
    mut samples: Vec<T>,
    stdout: &mut impl Write,
    to_bytes: impl Fn(&[T]) -> Cow<'_, [u8]>,
) -> io::Result<()> {
    for range in wire::chunk_ranges(samples.len() * size_of::<T>()) {
        let start = range.start / size_of::<T>();
        stdout.write_all(&to_bytes(&samples[start..]))?;
        samples.truncate(start);
        samples.shrink_to_fit();
    }
    Ok(())
}

/// Tells how much memory a process takes, from `/proc` (see proc(5)). Other systems than Linux do not tell.
pub struct Memory(Option<File>);

impl Memory {
    /// Opens the file for this process. A decoder must do so before it limits itself, because it cannot open files afterwards.
    pub fn of_this_process() -> Memory {
        Memory(File::open("/proc/self/status").ok())
    }

    /// The most memory that the process had at one time, in bytes (`VmHWM`).
    pub fn peak(&self) -> Option<u64> {
        let mut text = [0; 4096];
        let len = self.0.as_ref()?.read_at(&mut text, 0).ok()?;
        let text = std::str::from_utf8(&text[..len]).ok()?;
        let line = text.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
        let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
        Some(kib * 1024)
    }
}
