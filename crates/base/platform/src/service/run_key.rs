//! A value of the user's key `Run` in the registry: a command line that Windows runs at each login. It needs no administrator.

#![allow(unsafe_code)]

use std::ffi::OsStr;
use std::io;
use std::os::windows::io::AsRawHandle as _;
use std::os::windows::process::CommandExt as _;
use std::process::{Command, Stdio};
use std::ptr::null_mut;

use windows_sys::Win32::Foundation::{
    ERROR_FILE_NOT_FOUND, ERROR_MORE_DATA, HANDLE_FLAG_INHERIT, SetHandleInformation,
};
use windows_sys::Win32::System::Registry::{
    HKEY_CURRENT_USER, REG_SZ, RRF_RT_ANY, RegDeleteKeyValueW, RegGetValueW, RegSetKeyValueW,
};
use windows_sys::Win32::System::Threading::{CREATE_BREAKAWAY_FROM_JOB, CREATE_NO_WINDOW};

use super::{Installed, Service, Starts};
use crate::windows::{check_code, wide};

const RUN: &str = r"Software\Microsoft\Windows\CurrentVersion\Run";
/// The switches of "Startup apps" in the settings. The first byte of a value is odd if its program is switched off.
const SWITCHES: &str = r"Software\Microsoft\Windows\CurrentVersion\Explorer\StartupApproved\Run";
/// The longest command line that Windows runs from there, in units of UTF-16.
const LINE_MAX: usize = 260;
/// Set for a process that was started without a window.
const WINDOWLESS: &str = "CALOTYPE_WINDOWLESS";

pub(super) struct RunKey {
    name: String,
    run: &'static str,
    switches: &'static str,
}

impl RunKey {
    pub(crate) fn new(name: &str) -> Self {
        RunKey { name: name.to_owned(), run: RUN, switches: SWITCHES }
    }

    /// The first bytes of our value in a key.
    fn read(&self, key: &str) -> io::Result<Option<[u8; 16]>> {
        let (key, name, mut data, mut len) = (wide(key), wide(&self.name), [0; 16], 16);
        // SAFETY: the names end with a zero, and `data` has `len` bytes.
        let code = unsafe {
            let data = data.as_mut_ptr().cast();
            RegGetValueW(
                HKEY_CURRENT_USER,
                key.as_ptr(),
                name.as_ptr(),
                RRF_RT_ANY,
                null_mut(),
                data,
                &mut len,
            )
        };
        match code {
            ERROR_FILE_NOT_FOUND => Ok(None),
            ERROR_MORE_DATA => Ok(Some([0; 16])),
            code => check_code(code).map(|()| Some(data)),
        }
    }

    fn write(&self, key: &str, text: &str) -> io::Result<()> {
        let (key, name, text) = (wide(key), wide(&self.name), wide(text));
        let (data, len) = (text.as_ptr().cast(), size_of_val(&text[..]) as u32);
        // SAFETY: all three end with a zero, and `data` has `len` bytes.
        check_code(unsafe {
            RegSetKeyValueW(HKEY_CURRENT_USER, key.as_ptr(), name.as_ptr(), REG_SZ, data, len)
        })
    }

    fn delete(&self, key: &str) -> io::Result<()> {
        // SAFETY: the names end with a zero.
        match unsafe { RegDeleteKeyValueW(HKEY_CURRENT_USER, wide(key).as_ptr(), wide(&self.name).as_ptr()) }
        {
            ERROR_FILE_NOT_FOUND => Ok(()),
            code => check_code(code),
        }
    }
}

impl Service for RunKey {
    fn manager(&self) -> &'static str {
        "windows"
    }

    fn installed(&self) -> io::Result<Option<Installed>> {
        let is_off = self.read(self.switches)?.is_some_and(|switch| switch[0] % 2 == 1);
        Ok(self.read(self.run)?.map(|_| Installed {
            place: format!(r"HKCU\{}\{}", self.run, self.name),
            starts: if is_off { Starts::Never } else { Starts::AtLogin },
            to_start_at_boot: None,
        }))
    }

    fn install(&self, words: &[String]) -> io::Result<()> {
        let line = command_line(words);
        let len = line.encode_utf16().count();
        if len > LINE_MAX {
            let why =
                format!("with these paths the command has {len} characters, and Windows takes {LINE_MAX}");
            return Err(io::Error::new(io::ErrorKind::InvalidInput, why));
        }
        self.write(self.run, &line)?;
        self.delete(self.switches)
    }

    fn start(&self, words: &[String]) -> io::Result<bool> {
        let (program, arguments) = words.split_first().ok_or(io::ErrorKind::InvalidInput)?;
        start_without_window(program, arguments).map(|()| true)
    }

    fn remove(&self) -> io::Result<()> {
        self.delete(self.run).and_then(|()| self.delete(self.switches))
    }
}

/// No path of Windows has a quote in it. Backslashes before the closing quote would escape it, unless they are doubled.
fn command_line(words: &[String]) -> String {
    let quoted = |word: &String| match word.chars().all(|c| c.is_ascii_alphanumeric() || c == '-') {
        true => word.clone(),
        false => format!("\"{word}{}\"", &word[word.trim_end_matches('\\').len()..]),
    };
    words.iter().map(quoted).collect::<Vec<_>>().join(" ")
}

pub(super) fn restart_without_window() -> io::Result<bool> {
    if std::env::var_os(WINDOWLESS).is_some() {
        return Ok(false);
    }
    start_without_window(std::env::current_exe()?, std::env::args_os().skip(1)).map(|()| true)
}

/// Starts a process that outlives this one and its console.
fn start_without_window(
    program: impl AsRef<OsStr>,
    arguments: impl IntoIterator<Item = impl AsRef<OsStr>>,
) -> io::Result<()> {
    // The process would inherit these beside its own, and whoever reads our output would wait for its end.
    for handle in [io::stdin().as_raw_handle(), io::stdout().as_raw_handle(), io::stderr().as_raw_handle()] {
        // SAFETY: the system checks the handle.
        unsafe { SetHandleInformation(handle, HANDLE_FLAG_INHERIT, 0) };
    }
    let mut command = Command::new(program);
    command
        .args(arguments)
        .env(WINDOWLESS, "1")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    // A folder cannot be removed while a process is in it.
    if let Some(folder) = std::env::var_os("SystemRoot") {
        command.current_dir(folder);
    }
    // ssh and some terminals end all processes of their job when they close. Not every job may be left.
    let started = command.creation_flags(CREATE_NO_WINDOW | CREATE_BREAKAWAY_FROM_JOB).spawn();
    started.or_else(|_| command.creation_flags(CREATE_NO_WINDOW).spawn()).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_written_switched_off_and_removed_and_read_back() {
        let name = format!("test-{}", std::process::id());
        let key =
            RunKey { name, run: r"Software\calotype-test\Run", switches: r"Software\calotype-test\Off" };
        let starts = || key.installed().unwrap().map(|installed| installed.starts);
        let reg = |words: &[&str]| {
            String::from_utf8(Command::new("reg").args(words).output().unwrap().stdout).unwrap()
        };
        assert_eq!(starts(), None);
        let words = [r"C:\A & B's 100%\calotype.exe", "--home", r"D:\"].map(str::to_owned);
        key.install(&words).unwrap();
        let said = reg(&["query", &format!(r"HKCU\{}", key.run), "/v", &key.name]);
        assert!(said.contains(r#"REG_SZ    "C:\A & B's 100%\calotype.exe" --home "D:\\""#), "{said}");
        let switches = format!(r"HKCU\{}", key.switches);
        reg(&["add", &switches, "/v", &key.name, "/t", "REG_BINARY", "/d", "030000000000000000000000", "/f"]);
        assert_eq!(starts(), Some(Starts::Never));
        key.install(&["a".repeat(LINE_MAX)]).unwrap();
        assert_eq!(starts(), Some(Starts::AtLogin));
        assert!(key.install(&["a".repeat(LINE_MAX + 1)]).is_err());
        key.remove().unwrap();
        assert_eq!(starts(), None);
        reg(&["delete", r"HKCU\Software\calotype-test", "/f"]);
    }
}
