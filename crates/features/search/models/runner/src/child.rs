//! A process of a model: this program started once more. It answers questions until its standard input is closed, which also
//! happens when its parent dies.

use std::convert::Infallible;
use std::ffi::CStr;
use std::io::{self, Write as _};
use std::process::ExitCode;

use messages::Failure;
use serde::Serialize;

use crate::wire;

const PROCESS_NAME: &CStr = c"calotype-model";

/// Loads a model, gives up the rights of this process, and answers. A failure of `load` is the answer to every question.
pub fn serve<M, T: Serialize>(
    threads_max: usize,
    load: impl FnOnce() -> Result<M, Failure>,
    answer: impl Fn(&M, &[u8]) -> io::Result<T>,
) -> ExitCode {
    let Err(end) = start_threads(threads_max).and_then(|()| answer_all(&load(), answer));
    if end.kind() == io::ErrorKind::UnexpectedEof { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn start_threads(threads_max: usize) -> io::Result<()> {
    // Two processors often share one core, where a second thread only costs power.
    let threads = std::thread::available_parallelism()?.get().div_ceil(2).min(threads_max);
    rayon::ThreadPoolBuilder::new()
        .num_threads(threads)
        .use_current_thread()
        .build_global()
        .map_err(io::Error::other)
}

fn answer_all<M, T: Serialize>(
    model: &Result<M, Failure>,
    answer: impl Fn(&M, &[u8]) -> io::Result<T>,
) -> io::Result<Infallible> {
    platform::process::confine(PROCESS_NAME, u32::MAX.into())?;
    let (mut stdin, mut stdout) = (io::stdin().lock(), io::stdout().lock());
    loop {
        let question = wire::read_question(&mut stdin)?;
        let answer = match model {
            Ok(model) => Ok(answer(model, &question)?),
            Err(failure) => Err(failure),
        };
        writeln!(stdout, "{}", serde_json::to_string(&answer)?)?;
    }
}
