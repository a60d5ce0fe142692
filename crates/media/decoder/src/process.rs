//! Starts and ends decoder processes, and limits how long this process waits for one.
//!
//! A decoder is this program started once more, with a hidden argument and two pipes. What it does then is in [`crate::child`].

use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use codec::CodecError;
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::time::{MissedTickBehavior, interval};

use crate::Decoder;
use crate::error::{AnswerFailure, DecodeError};
use crate::wire::{self, ARGUMENT, ARGUMENT_SERIES};

/// The unit in which waiting time is counted.
const TICK: Duration = Duration::from_millis(100);
/// Bytes that a pipe to or from a decoder can hold. Linux gives 64 KiB unless it is asked for more.
const PIPE_BYTES: usize = 512 << 10;

/// A running decoder process and its pipes.
#[derive(Debug)]
pub(crate) struct DecoderProcess {
    pub child: platform::process::Tied<Child>,
    pub stdin: ChildStdin,
    pub stdout: ChildStdout,
}

impl DecoderProcess {
    /// Ends the decoder after a failure, which its exit status may explain.
    pub(crate) async fn end_after(&mut self, failure: AnswerFailure) -> DecodeError {
        failure.into_error(end_process(&mut self.child).await)
    }
}

/// How long a decoder process lives.
#[derive(Clone, Copy)]
pub(crate) enum Lifetime {
    OneFile,
    ManyFiles,
}

impl Decoder {
    /// Starts a decoder for a file as soon as few enough run, has the `conversation` with it, and ends it.
    pub(crate) async fn with_new_process<T>(
        &self,
        file: &[u8],
        conversation: impl AsyncFnOnce(&mut DecoderProcess) -> Result<T, AnswerFailure>,
    ) -> Result<T, DecodeError> {
        self.check_file_size(file)?;
        let _permit = self.process_permits.acquire().await.expect("never closed");
        self.with_extra_process(file, conversation).await
    }

    /// The same at once, however many decoders run.
    pub(crate) async fn with_extra_process<T>(
        &self,
        file: &[u8],
        conversation: impl AsyncFnOnce(&mut DecoderProcess) -> Result<T, AnswerFailure>,
    ) -> Result<T, DecodeError> {
        self.check_file_size(file)?;
        let mut decoder = self.start(Lifetime::OneFile)?;
        let answer = conversation(&mut decoder).await;
        let DecoderProcess { mut child, stdin, stdout } = decoder;
        // The decoder ends when its pipes are closed.
        drop((stdin, stdout));
        // The exit status only matters if the answer is not complete.
        let status = end_process(&mut child).await;
        answer.map_err(|failure| failure.into_error(status))
    }

    pub(crate) fn check_file_size(&self, file: &[u8]) -> Result<(), CodecError> {
        let (bytes, limit) = (file.len() as u64, self.limits.codec.file_bytes_max);
        if bytes > limit { Err(CodecError::FileTooLarge { bytes, limit }) } else { Ok(()) }
    }

    /// Starts a decoder process.
    pub(crate) fn start(&self, lifetime: Lifetime) -> Result<DecoderProcess, DecodeError> {
        let argument = match lifetime {
            Lifetime::OneFile => ARGUMENT,
            Lifetime::ManyFiles => ARGUMENT_SERIES,
        };
        let mut command = Command::from(platform::process::own_child(&self.program));
        command
            .arg(argument)
            .args(wire::arguments(&self.limits))
            .current_dir("/")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .kill_on_drop(true);
        let mut child = platform::process::start_tied_async(&mut command)
            .map_err(|error| DecodeError::NotStarted(error.to_string()))?;
        match (child.stdin.take(), child.stdout.take()) {
            (Some(stdin), Some(stdout)) => {
                // With fewer bytes the processes would wait for each other more often.
                platform::process::enlarge_pipe(&stdin, PIPE_BYTES);
                platform::process::enlarge_pipe(&stdout, PIPE_BYTES);
                Ok(DecoderProcess { child, stdin, stdout })
            }
            _ => Err(DecodeError::NotStarted("it has no pipes".to_owned())),
        }
    }
}

/// Ends a decoder and returns its exit status.
pub(crate) async fn end_process(child: &mut Child) -> Option<ExitStatus> {
    // A decoder that is about to end by itself gets a moment for that, so that its status says why. One that is stuck is killed.
    if let Ok(Ok(status)) = within(TICK, child.wait()).await {
        return Some(status);
    }
    let _ = child.start_kill();
    child.wait().await.ok()
}

/// Waits for `work` at most as long as `patience`.
///
/// It counts ticks instead of setting a deadline. While this process is stopped (Ctrl-Z) no ticks pass, so that time does not
/// count against the decoder.
pub(crate) async fn within<T>(patience: Duration, work: impl Future<Output = T>) -> Result<T, AnswerFailure> {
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

#[cfg(test)]
mod tests {
    use super::*;

    /// A result that is ready counts, even if there is no time left. Only work that is not ready runs out of time.
    #[tokio::test]
    async fn patience_ends() {
        assert!(within(Duration::ZERO, std::future::ready(())).await.is_ok());
        let never = std::future::pending::<()>();
        assert!(matches!(within(TICK, never).await, Err(AnswerFailure::TimedOut)));
    }
}
