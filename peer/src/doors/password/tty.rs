//! Asks a person for one line at the terminal, such as a password, which is not shown while it is typed.
//!
//! [`ask_line`] changes the terminal's modes, reads the keys, and restores the modes.

use std::io::{Read as _, Write as _};

use platform::tty::{self, CTRL_C, Question, Terminal};

use super::{BYTES_MAX, NoPassword};
use cli::api::{Code, Failure, Secret};

/// Whether the terminal shows what is typed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Echo {
    On,
    Off,
}

/// Shows a line on the terminal, also if the program's output goes elsewhere.
pub(crate) fn print_line(line: &str) {
    if let Ok(mut tty) = tty::open().as_ref() {
        let _ = tty.write_all(format!("{}\n", cli::ui::clean(line)).as_bytes());
    }
}

/// Reads one line from the terminal, also if standard input comes from elsewhere. Afterwards the terminal has its old settings,
/// also after Ctrl-C.
pub(crate) fn ask_line(prompt: &str, echo: Echo) -> Result<Secret, NoPassword> {
    let mut tty = &tty::open().map_err(terminal_failure)?;
    // Switch off the echo before the question appears, as people may type at once.
    let question = Question::begin(tty, echo == Echo::On).map_err(terminal_failure)?;
    let typed = tty.write_all(prompt.as_bytes()).and_then(|()| read_keys(tty, Echo::Off));
    drop(question);
    // The terminal itself shows the end of a line only for Enter, and only with echo.
    if echo == Echo::Off || matches!(typed, Ok(None)) {
        let _ = tty.write_all(b"\n");
    }
    let typed = typed.map_err(terminal_failure)?.ok_or(NoPassword::Cancelled)?;
    String::from_utf8(typed).map(Secret).map_err(|_| {
        Failure::new(Code::Auth, "the password is not UTF-8", "check the terminal's encoding").into()
    })
}

/// Asks for lines that may be pasted together, and shows what is typed. `converse` gets the function that asks for one line.
///
/// [`ask_line`] throws away what waits before and after each line. Here that happens only before the first and after the last.
pub(crate) fn ask_lines<T>(
    converse: impl FnOnce(&dyn Fn(&str) -> Result<Secret, NoPassword>) -> Result<T, NoPassword>,
) -> Result<T, NoPassword> {
    let tty = &tty::open().map_err(terminal_failure)?;
    // The terminal would show a whole paste at once. Keys that are shown from here stand each after their own question.
    let is_shown_by_terminal = false;
    let _question = Question::begin(tty, is_shown_by_terminal).map_err(terminal_failure)?;

    converse(&|prompt| {
        let mut tty = tty;
        let typed = tty.write_all(prompt.as_bytes()).and_then(|()| read_keys(tty, Echo::On));
        let _ = tty.write_all(b"\n");

        let typed = typed.map_err(terminal_failure)?.ok_or(NoPassword::Cancelled)?;
        Ok(Secret(String::from_utf8_lossy(&typed).into_owned()))
    })
}

fn terminal_failure(error: std::io::Error) -> Failure {
    let why = format!("the terminal cannot be asked for a password: {error}");
    Failure::new(Code::Auth, why, "give it with --password-file FILE")
}

// The bytes that a terminal sends for these keys.
const CTRL_D: u8 = 4;
const CTRL_U: u8 = 21;
const BACKSPACE: u8 = 127;
/// Some terminals send this for the backspace key.
const OTHER_BACKSPACE: u8 = 8;

/// Reads keys until Enter. Ctrl-D ends the line too, if something was typed. Returns `None` if the person cancels, by Ctrl-C or by
/// Ctrl-D in an empty line. Backspace removes a character, with all its bytes in UTF-8, and Ctrl-U removes everything. A
/// terminal that shows keys handles these itself, except Ctrl-C, and gives whole lines. `own_echo` has them shown from here.
fn read_keys(mut tty: &Terminal, own_echo: Echo) -> std::io::Result<Option<Vec<u8>>> {
    let mut typed: Vec<u8> = Vec::new();
    let mut key = [0u8];
    loop {
        if tty.read(&mut key)? == 0 {
            return Ok(None);
        }

        let count_before = character_count(&typed);
        match key[0] {
            b'\r' | b'\n' => return Ok(Some(typed)),
            CTRL_C => return Ok(None),
            CTRL_D if typed.is_empty() => return Ok(None),
            CTRL_D => return Ok(Some(typed)),
            BACKSPACE | OTHER_BACKSPACE => remove_last_character(&mut typed),
            CTRL_U => typed.clear(),
            // Words that were kept in a table have tabs between them.
            b'\t' if own_echo == Echo::On && (typed.len() as u64) < BYTES_MAX => {
                typed.push(b' ');
                tty.write_all(b" ")?;
            }
            // The other bytes below 32 are control characters.
            byte if byte >= 32 && (typed.len() as u64) < BYTES_MAX => {
                typed.push(byte);
                if own_echo == Echo::On {
                    tty.write_all(&key)?;
                }
            }
            _ => {}
        }

        if own_echo == Echo::On {
            let removed_count = count_before.saturating_sub(character_count(&typed));
            tty.write_all("\x08 \x08".repeat(removed_count).as_bytes())?;
        }
    }
}

fn character_count(utf_8: &[u8]) -> usize {
    String::from_utf8_lossy(utf_8).chars().count()
}

fn remove_last_character(utf_8: &mut Vec<u8>) {
    // All bytes of a character but the first have the form 10xxxxxx.
    while utf_8.pop().is_some_and(|byte| byte & 0xc0 == 0x80) {}
}
