//! A simulated person at a terminal. The binary runs on a pseudo-terminal, and tests type keys and read the screen. They always
//! wait for a text or a state of the terminal, with a deadline.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::process::{Child, Command};
use std::sync::mpsc::{self, Receiver};
use std::time::Instant;

use rustix::termios::{LocalModes, Winsize, tcgetattr, tcsetwinsize};

use crate::{PATIENCE, World, pty, wait_for};

/// The content of the terminal's screen. It understands those control sequences of ECMA-48 that the prompt uses.
pub struct Screen {
    rows: Vec<Vec<char>>,
    columns: usize,
    /// Row of the cursor.
    pub row: usize,
    column: usize,
    /// Rows and cursor of the normal screen, while the alternate screen is shown.
    first: Option<(Vec<Vec<char>>, usize, usize)>,
    /// Bytes at the end of the output that may be the start of an incomplete character or control sequence.
    rest: Vec<u8>,
    /// The control strings so far, in which pictures come, each from its second byte (`P`, `]` or `_`) up to its terminator.
    pub strings: Vec<Vec<u8>>,
    /// The control string that has begun and not ended.
    open_string: Option<Vec<u8>>,
    /// How often the program has asked for the terminal's attributes, which ends each round of its questions.
    pub question_count: usize,
}

impl Screen {
    fn new(columns: usize, rows: usize) -> Self {
        Self {
            rows: vec![vec![' '; columns]; rows],
            columns,
            row: 0,
            column: 0,
            first: None,
            rest: Vec::new(),
            strings: Vec::new(),
            open_string: None,
            question_count: 0,
        }
    }

    /// Text of a row, without the spaces at its end.
    pub fn text(&self, row: usize) -> String {
        self.rows[row].iter().collect::<String>().trim_end().to_owned()
    }

    /// Whether any row contains this text.
    pub fn has(&self, text: &str) -> bool {
        (0..self.rows.len()).any(|row| self.text(row).contains(text))
    }

    /// Whether any row has this word, with nothing but spaces beside it.
    pub fn has_word(&self, word: &str) -> bool {
        (0..self.rows.len()).any(|row| self.text(row).split(' ').any(|found| found == word))
    }

    /// Whether the alternate screen is shown.
    pub fn is_alternate(&self) -> bool {
        self.first.is_some()
    }

    /// Moves the cursor down and scrolls if it is in the last row.
    fn down(&mut self) {
        if self.row + 1 == self.rows.len() {
            self.rows.remove(0);
            self.rows.push(vec![' '; self.columns]);
        } else {
            self.row += 1;
        }
    }

    /// Shows a character, or does what a control character asks for.
    fn put(&mut self, c: char) {
        match c {
            '\r' => self.column = 0,
            '\n' => self.down(),
            '\x08' => self.column = self.column.saturating_sub(1),
            c if c.is_control() => {}
            c => {
                if self.column == self.columns {
                    self.column = 0;
                    self.down();
                }
                self.rows[self.row][self.column] = c;
                self.column += 1;
            }
        }
    }

    /// Carries out a control sequence, given by its parameters and final byte.
    fn control(&mut self, parameters: &[u8], last: u8) {
        let n = std::str::from_utf8(parameters).unwrap().parse().ok();
        let by = n.unwrap_or(1).max(1);
        match last {
            b'h' if parameters == b"?1049" => {
                let blank = vec![vec![' '; self.columns]; self.rows.len()];
                let rows = std::mem::replace(&mut self.rows, blank);
                self.first = Some((rows, self.row, self.column));
            }
            b'l' if parameters == b"?1049" => {
                if let Some(first) = self.first.take() {
                    (self.rows, self.row, self.column) = first;
                }
            }
            b'A' => self.row = self.row.saturating_sub(by),
            b'B' => self.row = (self.row + by).min(self.rows.len() - 1),
            b'C' => self.column = (self.column + by).min(self.columns - 1),
            b'D' => self.column = self.column.saturating_sub(by),
            b'H' if parameters.is_empty() => (self.row, self.column) = (0, 0),
            b'H' => {
                let (row, column) = std::str::from_utf8(parameters).unwrap().split_once(';').unwrap();
                self.row = row.parse::<usize>().unwrap().min(self.rows.len()) - 1;
                self.column = column.parse::<usize>().unwrap().min(self.columns) - 1;
            }
            b'X' => self.rows[self.row].iter_mut().skip(self.column).take(by).for_each(|cell| *cell = ' '),
            b'c' => self.question_count += 1,
            b'G' => self.column = by - 1,
            b'K' if n == Some(2) => self.rows[self.row].fill(' '),
            b'K' => self.rows[self.row][self.column.min(self.columns)..].fill(' '),
            b'J' => {
                self.rows[self.row][self.column.min(self.columns)..].fill(' ');
                self.rows[self.row + 1..].iter_mut().for_each(|row| row.fill(' '));
            }
            _ => {}
        }
    }

    /// Takes output of the program.
    fn take(&mut self, bytes: &[u8]) {
        self.rest.extend(bytes);
        let all = std::mem::take(&mut self.rest);
        let mut at = 0;
        while at < all.len() {
            let here = &all[at..];
            if let Some(string) = &mut self.open_string {
                let length = here.iter().position(|byte| [0x1b, 0x07].contains(byte)).unwrap_or(here.len());
                string.extend(&here[..length]);
                if length < here.len() {
                    self.strings.extend(self.open_string.take());
                }
                at += length;
                continue;
            }
            at += match here {
                [0x1b, b'P' | b']' | b'_', ..] => {
                    self.open_string = Some(Vec::new());
                    1
                }
                [0x1b, b'[', tail @ ..] => match tail.iter().position(|byte| (0x40..=0x7e).contains(byte)) {
                    Some(end) => {
                        self.control(&tail[..end], tail[end]);
                        end + 3
                    }
                    None => break,
                },
                [0x1b] => break,
                [0x1b, ..] => 2,
                [first, ..] => {
                    let wide = match first {
                        0xf0.. => 4,
                        0xe0.. => 3,
                        0xc0.. => 2,
                        _ => 1,
                    };
                    let Some(text) = here.get(..wide) else { break };
                    String::from_utf8_lossy(text).chars().for_each(|c| self.put(c));
                    wide
                }
                [] => break,
            };
        }
        self.rest = all[at..].to_vec();
    }
}

fn size(columns: u16, rows: u16) -> Winsize {
    Winsize { ws_row: rows, ws_col: columns, ws_xpixel: 0, ws_ypixel: 0 }
}

/// A program on a terminal, and the person who uses it. The program is killed when this is dropped.
pub struct Person {
    pub child: Child,
    /// The person's side of the pseudo-terminal.
    keys: File,
    /// Output that the thread has read.
    pieces: Receiver<Vec<u8>>,
    pub screen: Screen,
    /// All output from the first escape character on.
    pub escaped: String,
    /// All output.
    pub bytes: Vec<u8>,
}

impl Person {
    /// Opens the prompt of a home, in a terminal with 120 columns and 40 rows.
    pub fn sit(world: &World, home: &str) -> Self {
        let inner = world.home(home).command(&["--color", "never"]);
        Self::start(&inner, 120, 40)
    }

    /// Starts a program in a terminal of this size.
    pub fn start(inner: &Command, columns: u16, rows: u16) -> Self {
        let (keys, tty) = pty::open();
        tcsetwinsize(&tty, size(columns, rows)).unwrap();
        let mut command = Command::new(inner.get_program());
        command.args(inner.get_args());
        command.env_clear().current_dir(inner.get_current_dir().unwrap());
        command.env("PATH", std::env::var_os("PATH").unwrap());
        command.envs(inner.get_envs().filter_map(|(name, value)| Some((name, value?))));
        // A test may set `TERM` itself.
        if inner.get_envs().all(|(name, _)| name != "TERM") {
            command.env("TERM", "xterm");
        }
        let child = pty::spawn_in_session(command, tty);
        let (tell, pieces) = mpsc::channel();
        let mut eyes = keys.try_clone().unwrap();
        std::thread::spawn(move || {
            let mut piece = [0; 4096];
            // Reading fails when the program has closed its side.
            while let Ok(n @ 1..) = eyes.read(&mut piece) {
                if tell.send(piece[..n].to_vec()).is_err() {
                    return;
                }
            }
        });
        Self {
            child,
            keys,
            pieces,
            screen: Screen::new(columns.into(), rows.into()),
            escaped: String::new(),
            bytes: Vec::new(),
        }
    }

    /// Changes the terminal's width and clears the screen.
    pub fn resize(&mut self, columns: u16) {
        let rows = self.screen.rows.len();
        tcsetwinsize(&self.keys, size(columns, rows as u16)).unwrap();
        self.screen = Screen::new(columns.into(), rows);
    }

    /// Whether the terminal shows what is typed and collects it into lines, as a shell leaves it for a command.
    pub fn has_usual_modes(&self) -> bool {
        let modes = tcgetattr(&self.keys).unwrap().local_modes;
        modes.contains(LocalModes::ISIG | LocalModes::ICANON | LocalModes::ECHO)
    }

    /// Makes the window wider, and joins full rows with the next ones, as most terminals do. The cursor must be at the text's end.
    pub fn widen(&mut self, columns: u16) {
        let mut screen = Screen::new(columns.into(), self.screen.rows.len());
        for row in 0..=self.screen.row {
            let text = self.screen.text(row);
            screen.take(text.as_bytes());
            if row < self.screen.row && text.chars().count() < self.screen.columns {
                screen.take(b"\r\n");
            }
        }

        tcsetwinsize(&self.keys, size(columns, screen.rows.len() as u16)).unwrap();
        self.screen = screen;
    }

    /// Forgets what the screen shows.
    pub fn blank(&mut self) {
        self.screen = Screen::new(self.screen.columns, self.screen.rows.len());
    }

    pub fn types(&mut self, keys: &str) {
        self.sends(keys.as_bytes());
    }

    pub fn sends(&mut self, bytes: &[u8]) {
        self.keys.write_all(bytes).unwrap();
    }

    /// Waits until `is_so` is true for the screen.
    pub fn until(&mut self, what: &str, mut is_so: impl FnMut(&Screen) -> bool) {
        let until = Instant::now() + PATIENCE;
        while !is_so(&self.screen) {
            match self.pieces.recv_timeout(until.saturating_duration_since(Instant::now())) {
                Ok(bytes) => {
                    if !self.escaped.is_empty() || bytes.contains(&0x1b) {
                        self.escaped += &String::from_utf8_lossy(&bytes);
                    }
                    self.screen.take(&bytes);
                    self.bytes.extend(bytes);
                }
                Err(why) => {
                    let rows: Vec<String> =
                        (0..self.screen.rows.len()).map(|row| self.screen.text(row)).collect();
                    panic!("waited for {what} ({why}) on\n{}", rows.join("\n").trim_end());
                }
            }
        }
    }

    /// Waits until the cursor's row has alice's prompt with this text typed. A hint may follow the text.
    pub fn line(&mut self, typed: &str) {
        self.until(&format!("the line {typed:?}"), |screen| {
            let line = screen.text(screen.row);
            let rest = line.strip_prefix("alice@trip (").and_then(|line| line.split_once(" >"));
            rest.is_some_and(|(_, rest)| match typed {
                "" => rest.is_empty(),
                typed => rest.trim_start().starts_with(typed),
            })
        });
    }

    /// Waits until a row above the cursor contains this text.
    pub fn above(&mut self, text: &str) {
        self.until(&format!("{text:?} above"), |screen| {
            (0..screen.row).any(|row| screen.text(row).contains(text))
        });
    }

    /// Waits until a command is running instead of the line editor. Only then does Ctrl-C send a signal.
    pub fn is_at_work(&self) {
        wait_for("the command to run", || {
            let modes = tcgetattr(&self.keys).unwrap().local_modes;
            modes.contains(LocalModes::ISIG | LocalModes::ICANON).then_some(())
        });
    }

    /// Types a line at the prompt, and waits for the output `brings` and then for the next prompt.
    pub fn does(&mut self, line: &str, brings: &str) {
        self.types(&format!("{line}\r"));
        self.above(brings);
        self.line("");
    }

    /// Types a text, presses Tab, waits until the line is `makes`, and clears the line.
    pub fn tab(&mut self, typed: &str, makes: &str) {
        self.types(typed);
        self.line(typed);
        self.types("\t");
        self.line(makes);
        self.types("\x15");
        self.line("");
    }

    /// Waits until the program ends. Returns all its output and the exit code.
    pub fn last(mut self) -> (String, i32) {
        while let Ok(bytes) = self.pieces.recv_timeout(PATIENCE) {
            self.bytes.extend(bytes);
        }
        let bytes = std::mem::take(&mut self.bytes);
        (String::from_utf8(bytes).unwrap(), self.ends())
    }

    /// Waits until the program ends. Returns the exit code.
    pub fn ends(mut self) -> i32 {
        wait_for("the end", || self.child.try_wait().unwrap()).code().unwrap_or(-1)
    }
}

impl Drop for Person {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
