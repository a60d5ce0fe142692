//! Reads the lines of a script from standard input. They must be UTF-8, and of a limited length.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Read};
use std::time::Duration;

use tokio::sync::mpsc;

use crate::doors::encoding;
use cli::api::{Code, Failure, Result};

/// Longest line of a script, in bytes.
const LINE_BYTES_MAX: u64 = 1 << 20;
/// Bytes that are read at once.
const READ_BYTES: usize = 64 << 10;
/// How many such reads may wait.
const READS_AHEAD: usize = 4;
/// How long after the last line the input may take to be closed.
const END_WAIT: Duration = Duration::from_millis(500);

/// A line that cannot be read.
#[derive(Debug)]
struct LineError {
    failure: Failure,
    /// Whether the rest of the script cannot be read either.
    ends_script: bool,
}

/// The lines that are still to come. An error stands for a line that could not be read.
pub(crate) struct Lines {
    ready: VecDeque<Result<String>>,
    reads: mpsc::Receiver<VecDeque<Result<String>>>,
}

impl Lines {
    /// Reads standard input on a thread of its own. So the process can end while the thread still waits for input.
    pub(crate) fn of_stdin() -> Lines {
        let (sender, reads) = mpsc::channel(READS_AHEAD);
        std::thread::spawn(move || {
            let input = LineFeeds { input: io::stdin().lock(), is_after_return: false };
            let (mut input, mut lines) = (BufReader::with_capacity(READ_BYTES, input), VecDeque::new());
            while let Some(line) = next_line(&mut input).transpose() {
                let ends_script = line.as_ref().is_err_and(|line_error| line_error.ends_script);
                lines.push_back(line.map_err(|line_error| line_error.failure));
                // No line is held back while the thread waits: whoever writes the script may wait for its answer.
                if input.buffer().contains(&b'\n') && !ends_script {
                    continue;
                }
                if sender.blocking_send(std::mem::take(&mut lines)).is_err() || ends_script {
                    return;
                }
            }
        });
        Lines { ready: VecDeque::new(), reads }
    }

    pub(crate) async fn next(&mut self) -> Option<Result<String>> {
        if self.ready.is_empty() {
            self.ready = self.reads.recv().await?;
        }
        self.ready.pop_front()
    }

    /// Whether the next line has not been written yet, and the input is still open.
    pub(crate) fn is_waiting(&self) -> bool {
        self.ready.is_empty() && self.reads.is_empty() && !self.reads.is_closed()
    }

    /// Whether further lines have come, or still may. The end of the input gets a moment to show.
    pub(crate) async fn may_have_more(&mut self) -> bool {
        let is_open = tokio::time::timeout(END_WAIT, self.wait_for_next()).await.is_err();
        is_open || !self.ready.is_empty()
    }

    /// Waits until the next line has been read, or the input has ended.
    pub(crate) async fn wait_for_next(&mut self) {
        if self.ready.is_empty() {
            self.ready = self.reads.recv().await.unwrap_or_default();
        }
    }

    /// Takes the next line if it has been read already, and `read` makes something of it.
    pub(crate) fn next_as<T>(&mut self, read: impl FnOnce(&str) -> Option<T>) -> Option<T> {
        if self.ready.is_empty() {
            self.ready = self.reads.try_recv().ok()?;
        }
        read(self.ready.front()?.as_ref().ok()?).inspect(|_| drop(self.ready.pop_front()))
    }
}

/// Makes a line feed of each line end: of CR LF, and of CR alone, as old editors write it.
struct LineFeeds<R> {
    input: R,
    is_after_return: bool,
}

impl<R: Read> Read for LineFeeds<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        loop {
            let (read, mut kept) = (self.input.read(out)?, 0);
            for position in 0..read {
                let byte = out[position];
                if byte != b'\n' || !self.is_after_return {
                    out[kept] = if byte == b'\r' { b'\n' } else { byte };
                    kept += 1;
                }
                self.is_after_return = byte == b'\r';
            }
            // No bytes would mean the end of the script.
            if kept > 0 || read == 0 {
                return Ok(kept);
            }
        }
    }
}

/// Reads the next line, without its line end. Returns `None` after the last one. If a line is too long, the rest of it is skipped
/// and not kept in memory.
fn next_line(input: &mut impl BufRead) -> Result<Option<String>, LineError> {
    let unreadable_script = |e| LineError {
        failure: Failure::new(
            Code::Internal,
            format!("cannot read the script: {e}"),
            "check the file it comes from",
        ),
        ends_script: true,
    };
    let unreadable_line = |code, why: String, hint: &str| {
        let failure = Failure::new(code, why, hint);
        Err(LineError { failure, ends_script: false })
    };
    let mut bytes = Vec::new();
    // One byte more, for the line end. A line that has none within this limit is too long.
    let limit = LINE_BYTES_MAX + 1;
    input.by_ref().take(limit).read_until(b'\n', &mut bytes).map_err(unreadable_script)?;
    if bytes.is_empty() {
        return Ok(None);
    }
    // No text has zeros. With them, as in UTF-16, not even the ends of the lines can be trusted.
    if bytes.contains(&0) {
        let failure = encoding::not_utf_8(Code::Usage, "the script");
        return Err(LineError { failure, ends_script: true });
    }
    if bytes.last() == Some(&b'\n') {
        bytes.pop();
    } else if bytes.len() as u64 == limit {
        input.skip_until(b'\n').map_err(unreadable_script)?;
        let why = format!("a line of the script is longer than {}", cli::ui::bytes(LINE_BYTES_MAX));
        return unreadable_line(Code::TooLarge, why, "cut it into several commands");
    }
    String::from_utf8(bytes).map(Some).or_else(|_| {
        let why = "a line of the script is not UTF-8".to_owned();
        unreadable_line(Code::Usage, why, "save the script as UTF-8")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_have_a_limit() {
        let max = LINE_BYTES_MAX as usize;
        let fits = "x".repeat(max);
        let text = format!("{fits}\n{fits}y\nshort\n\n{fits}");
        let mut input = text.as_bytes();
        let mut next = || next_line(&mut input);
        assert_eq!(next().unwrap().unwrap(), fits);
        assert_eq!(next().unwrap_err().failure.code, Code::TooLarge);
        assert_eq!(next().unwrap().as_deref(), Some("short"));
        assert_eq!(next().unwrap().as_deref(), Some(""));
        assert_eq!(next().unwrap().unwrap(), fits);
        assert!(next().unwrap().is_none());
    }

    #[test]
    fn only_utf_8_is_read() {
        let check = |mut bytes: &[u8], ends_script: bool| {
            let line_error = next_line(&mut bytes).unwrap_err();
            assert_eq!((line_error.failure.code, line_error.ends_script), (Code::Usage, ends_script));
            assert!(line_error.failure.hint.ends_with("as UTF-8"), "{line_error:?}");
        };
        check(b"\xff\nfine", false);
        let utf_16 = |order: fn(u16) -> [u8; 2], text: &str| -> Vec<u8> {
            text.encode_utf16().flat_map(order).collect()
        };
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            check(&utf_16(order, "\u{feff}/getImages\n"), true);
            check(&utf_16(order, "/getImages\n"), true);
        }
    }
}
