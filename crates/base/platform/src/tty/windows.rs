//! The console of Windows: its size, its keys and its modes.

#![allow(unsafe_code)]

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, Read, Write};
/// A stream that may lead to a terminal, such as standard output.
pub use std::os::windows::io::AsHandle as Stream;
use std::os::windows::io::AsRawHandle as _;
use std::ptr::null;
use std::time::{Duration, Instant};

use windows_sys::Win32::Foundation::WAIT_TIMEOUT;
use windows_sys::Win32::System::Console::{
    CONSOLE_SCREEN_BUFFER_INFO, ENABLE_ECHO_INPUT, ENABLE_LINE_INPUT, ENABLE_PROCESSED_INPUT,
    ENABLE_PROCESSED_OUTPUT, ENABLE_VIRTUAL_TERMINAL_INPUT, ENABLE_VIRTUAL_TERMINAL_PROCESSING,
    FlushConsoleInputBuffer, GetConsoleMode, GetConsoleScreenBufferInfo, INPUT_RECORD, KEY_EVENT,
    PeekConsoleInputW, ReadConsoleInputW, ReadConsoleW, SetConsoleMode, WriteConsoleW,
};
use windows_sys::Win32::System::Threading::WaitForSingleObject;

use crate::windows::check;

/// Whether Ctrl-Z can suspend a process.
pub const CAN_SUSPEND: bool = false;

/// The modes in which the console collects keys into lines and shows them.
const LINES: u32 = ENABLE_LINE_INPUT | ENABLE_ECHO_INPUT;
/// How long [`read_unbuffered`] waits for a key.
const KEY_WAIT: Duration = Duration::from_millis(100);

fn mode(stream: impl Stream) -> io::Result<u32> {
    let mut mode = 0;
    // SAFETY: the handle is open.
    check(unsafe { GetConsoleMode(stream.as_handle().as_raw_handle(), &mut mode) }).map(|()| mode)
}

fn set_mode(stream: impl Stream, mode: u32) -> io::Result<()> {
    // SAFETY: the handle is open.
    check(unsafe { SetConsoleMode(stream.as_handle().as_raw_handle(), mode) })
}

/// Has the console understand escape codes, and says what it can do in the variables in which other terminals say it.
pub(crate) fn prepare() {
    let Ok(terminal) = open() else { return };
    let escape_codes = ENABLE_PROCESSED_OUTPUT | ENABLE_VIRTUAL_TERMINAL_PROCESSING;
    let result = mode(&terminal.output).and_then(|mode| set_mode(&terminal.output, mode | escape_codes));
    if std::env::var_os("TERM").is_none() {
        // SAFETY: on Windows the environment may be changed at any time.
        unsafe {
            std::env::set_var("TERM", if result.is_ok() { "xterm-256color" } else { "dumb" });
            std::env::set_var("COLORTERM", "truecolor");
        }
    }
}

/// Columns and rows of the terminal behind a stream. `None` if the stream is no terminal.
pub fn size(stream: impl Stream) -> Option<(usize, usize)> {
    let mut about = CONSOLE_SCREEN_BUFFER_INFO::default();
    // SAFETY: the handle is open.
    check(unsafe { GetConsoleScreenBufferInfo(stream.as_handle().as_raw_handle(), &mut about) }).ok()?;
    let count = |first: i16, last: i16| usize::from(last.abs_diff(first)) + 1;
    Some((count(about.srWindow.Left, about.srWindow.Right), count(about.srWindow.Top, about.srWindow.Bottom)))
}

/// This process's terminal. It is read and written in UTF-8, whatever the console's code page is.
pub struct Terminal {
    input: File,
    output: File,
    /// The bytes of the last character that were not read yet.
    unread: RefCell<VecDeque<u8>>,
    /// How many typed characters are shown; `None` if they are not to be shown.
    shown: Cell<Option<usize>>,
}

/// Opens this process's terminal, also if its standard streams lead elsewhere.
pub fn open() -> io::Result<Terminal> {
    let open = |name| File::options().read(true).write(true).open(name);
    Ok(Terminal {
        input: open("CONIN$")?,
        output: open("CONOUT$")?,
        unread: RefCell::default(),
        shown: Cell::default(),
    })
}

impl Terminal {
    /// Waits for one unit of UTF-16.
    fn read_unit(&self) -> io::Result<u16> {
        let (mut unit, mut count) = (0_u16, 0);
        // SAFETY: there is room for one unit.
        check(unsafe {
            ReadConsoleW(self.input.as_raw_handle(), (&raw mut unit).cast(), 1, &mut count, null())
        })?;
        // A read that Ctrl-C or Ctrl-Break interrupts succeeds with nothing.
        Ok(if count == 0 { super::CTRL_C.into() } else { unit })
    }

    fn read_character(&self) -> io::Result<char> {
        let first = self.read_unit()?;
        let second = if char::from_u32(first.into()).is_none() { self.read_unit()? } else { 0 };
        Ok(char::decode_utf16([first, second])
            .next()
            .and_then(Result::ok)
            .unwrap_or(char::REPLACEMENT_CHARACTER))
    }

    /// The console shows keys only in a mode in which Ctrl-C is no key, so they are shown from here.
    fn echo(mut self: &Self, key: char) -> io::Result<()> {
        const ERASE: &str = "\x08 \x08";
        let Some(shown) = self.shown.get() else { return Ok(()) };
        let (text, shown) = match key {
            '\r' | '\n' => ("\n".to_owned(), 0),
            '\x08' | '\x7f' if shown > 0 => (ERASE.to_owned(), shown - 1),
            // Ctrl-U.
            '\x15' => (ERASE.repeat(shown), 0),
            _ if key.is_control() => return Ok(()),
            _ => (key.to_string(), shown + 1),
        };
        self.shown.set(Some(shown));
        self.write_all(text.as_bytes())
    }
}

impl Read for &Terminal {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let mut unread = self.unread.borrow_mut();
        if unread.is_empty() {
            let key = self.read_character()?;
            self.echo(key)?;
            unread.extend(key.to_string().bytes());
        }
        unread.read(bytes)
    }
}

impl Write for &Terminal {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let units: Vec<u16> = String::from_utf8_lossy(bytes).encode_utf16().collect();
        let count = u32::try_from(units.len()).map_err(io::Error::other)?;
        // SAFETY: there are as many units as is said.
        check(unsafe {
            WriteConsoleW(self.output.as_raw_handle(), units.as_ptr().cast(), count, &mut 0, null())
        })?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Reads one key from standard input, for [`SingleKeys`]. Keys outside of ASCII are passed over.
pub fn read_unbuffered(bytes: &mut [u8]) -> io::Result<usize> {
    let (input, deadline) = (io::stdin().as_raw_handle(), Instant::now() + KEY_WAIT);
    loop {
        let wait_ms = deadline.saturating_duration_since(Instant::now()).as_millis() as u32;
        let mut record = INPUT_RECORD::default();
        // SAFETY: there is room for one record.
        unsafe {
            if WaitForSingleObject(input, wait_ms) == WAIT_TIMEOUT {
                return Ok(0);
            }
            check(ReadConsoleInputW(input, &mut record, 1, &mut 0))?;
        }
        if let Ok(key @ 1..=127) = u8::try_from(typed_unit(&record)) {
            return [key].as_slice().read(bytes);
        }
    }
}

/// The unit of UTF-16 that an event has typed; 0 if it is none, such as the release of a key.
fn typed_unit(record: &INPUT_RECORD) -> u16 {
    // SAFETY: any bytes are a valid event of a key.
    let (key, unit) = unsafe { (record.Event.KeyEvent, record.Event.KeyEvent.uChar.UnicodeChar) };
    if u32::from(record.EventType) == KEY_EVENT && key.bKeyDown != 0 { unit } else { 0 }
}

/// Whether something was typed at standard input that nobody has read yet.
pub fn has_unread_keys() -> bool {
    let mut records = [INPUT_RECORD::default(); 64];
    // SAFETY: there is room for as many records as is said. If the call fails, they stay empty.
    unsafe {
        PeekConsoleInputW(io::stdin().as_raw_handle(), records.as_mut_ptr(), records.len() as u32, &mut 0)
    };
    records.iter().any(|record| typed_unit(record) != 0)
}

/// Windows cannot suspend a process for its shell.
pub fn suspend() -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// The terminal's modes at some time, to restore them later. Without a terminal this does nothing.
pub struct SavedModes(Option<u32>);

impl SavedModes {
    /// Those of the terminal on standard input.
    pub fn save() -> Self {
        SavedModes(mode(io::stdin()).ok())
    }

    /// Sets the saved modes again.
    pub fn restore(&self) {
        let _ = self.set_without(0);
    }

    fn set_without(&self, modes: u32) -> Option<()> {
        set_mode(io::stdin(), self.0? & !modes).ok()
    }
}

/// Raw mode: the terminal gives single keys instead of lines, until this is dropped.
pub struct RawMode(SavedModes);

impl RawMode {
    /// Starts raw mode, in which Ctrl-C is a key.
    pub fn begin() -> Self {
        let saved = SavedModes::save();
        let _ = saved.set_without(LINES | ENABLE_PROCESSED_INPUT);
        RawMode(saved)
    }
}

impl Drop for RawMode {
    fn drop(&mut self) {
        self.0.restore();
    }
}

/// Until this is dropped, keys are not shown, and arrive at once instead of with the next Enter. A read waits for a tenth of a
/// second at most.
pub struct SingleKeys(SavedModes);

impl SingleKeys {
    /// `None` if standard input is no terminal.
    pub fn begin() -> Option<Self> {
        let saved = SavedModes::save();
        saved.set_without(LINES).map(|()| SingleKeys(saved))
    }
}

impl Drop for SingleKeys {
    fn drop(&mut self) {
        self.0.restore();
    }
}

/// Until this is dropped, the terminal gives single keys, and Ctrl-C is one of them. What was typed before is thrown away.
pub struct Question<'a> {
    tty: &'a Terminal,
    saved: u32,
}

impl<'a> Question<'a> {
    /// With `echo` the terminal shows what is typed.
    pub fn begin(tty: &'a Terminal, echo: bool) -> io::Result<Self> {
        let saved = mode(&tty.input)?;
        // SAFETY: the handle is open.
        check(unsafe { FlushConsoleInputBuffer(tty.input.as_raw_handle()) })?;
        set_mode(&tty.input, saved & !(LINES | ENABLE_PROCESSED_INPUT | ENABLE_VIRTUAL_TERMINAL_INPUT))?;
        tty.shown.set(echo.then_some(0));
        Ok(Question { tty, saved })
    }
}

impl Drop for Question<'_> {
    fn drop(&mut self) {
        // The rest of a password must not reach the next reader.
        // SAFETY: the handle is open.
        unsafe { FlushConsoleInputBuffer(self.tty.input.as_raw_handle()) };
        let _ = set_mode(&self.tty.input, self.saved);
    }
}
