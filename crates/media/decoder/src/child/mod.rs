//! The decoder process: this program started once more by its *parent*, to decode a file that may be hostile. It has no keys, no
//! album, no sockets, no files and no environment variables.
//!
//! The program calls [`run`] when it starts. A decoder then
//! 1. limits itself (`confine`);
//! 2. reads a question and a file from its standard input;
//! 3. writes the answer to its standard output, in the protocol of `wire`;
//! 4. ends, or goes back to step 2 if it was started for many files.

mod clip;
mod confine;
mod picture;
mod shot;

use std::ffi::OsString;
use std::io::{self, ErrorKind, Read, Write};
use std::process::ExitCode;

use codec::CodecError;

use crate::limits::Limits;
use crate::wire::{self, ARGUMENT, ARGUMENT_SERIES, GO, Question, SentUndecodedFile};
use confine::{confine, limit_memory};
pub use platform::process::Memory;
use platform::process::unbuffered_stdout;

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
        Some(limits) => decode_files(&limits, has_many_files),
        None => Err(ErrorKind::InvalidInput.into()),
    };
    // Nobody reads error messages of a decoder; its parent only sees the exit code.
    Some(if result.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Decodes a single file, or else one after the other until the parent closes the pipe, which makes the next read fail.
fn decode_files(limits: &Limits, has_many_files: bool) -> io::Result<()> {
    let (mut stdout, memory) = (unbuffered_stdout()?, Memory::of_this_process());
    confine(limits)?;
    let stdin = &mut io::stdin().lock();
    if !has_many_files {
        return answer_question(limits, &memory, stdin, &mut stdout, None);
    }
    let largest_picture = limits.for_largest_picture();
    loop {
        // Each picture lowers the memory limit to what it needs; this resets it. The hard limit, up to which the process may
        // raise its limit, stays at what the largest picture needs.
        limit_memory(limits.before_header(limits.codec.file_bytes_max), largest_picture)?;
        answer_question(limits, &memory, stdin, &mut stdout, Some(largest_picture))?;
    }
}

/// Reads one question with its file, and sends the whole answer. `later_memory` is the address space in bytes that later pictures
/// may need; `None` if this decoder ends after this file.
fn answer_question(
    limits: &Limits,
    memory: &Memory,
    stdin: &mut impl Read,
    stdout: &mut (impl Write + Send),
    later_memory: Option<u64>,
) -> io::Result<()> {
    let (question, file) = read_question(limits, stdin)?;
    match question {
        Question::Pixels
        | Question::Description
        | Question::CheckAndPreview
        | Question::Check
        | Question::Preview => {
            picture::send_picture(question, file, limits, memory, stdin, stdout, later_memory)
        }
        Question::Clip => clip::send_clip(&file, limits, stdin, stdout),
        Question::Shot => shot::send_shot(&file, stdin, stdout),
        Question::UndecodedFile => send_undecoded_file(&file, stdout),
    }
}

fn read_question(limits: &Limits, stdin: &mut impl Read) -> io::Result<(Question, Vec<u8>)> {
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
    Ok((question, file))
}

/// Sends size and date of a file that albums store without decoding it, such as a film. For any other file it sends an error.
fn send_undecoded_file(file: &[u8], stdout: &mut impl Write) -> io::Result<()> {
    let other_type = || match codec::Media::sniff(file) {
        Err(error) => error,
        Ok(_) => CodecError::Unsupported { what: "a picture".into() },
    };
    let found = codec::read_undecoded_header(file).unwrap_or_else(|| Err(other_type()));
    wire::send_frame(stdout, found.map(|header| SentUndecodedFile::new(&header)).map_err(Into::into))
}

/// Waits until the parent has reserved memory for the picture or clip whose header it got.
fn wait_for_go(stdin: &mut impl Read) -> io::Result<()> {
    let mut go = [0];
    stdin.read_exact(&mut go)?;
    if go == [GO] { Ok(()) } else { Err(ErrorKind::InvalidInput.into()) }
}
