//! Gets pictures past tmux, to the terminal in which it runs.
//!
//! With its option `allow-passthrough`, tmux hands on a wrapped text without reading it. It does not move the outer terminal's cursor
//! to the pane for that, so each wrapped text has to do it itself.

use std::fs::File;
use std::io::Write as _;
use std::process::{Command, Stdio};
use std::time::Duration;

/// How long tmux may take to draw what it was sent. It draws late, and would erase a picture that has overtaken the text.
pub const SETTLE_TIME: Duration = Duration::from_millis(60);
/// Most bytes of one wrapped text. tmux drops one of a megabyte.
pub(crate) const PIECE_BYTES_MAX: usize = 900_000;
/// How a wrapped text begins.
pub(crate) const PASS_THROUGH_START: &str = "\x1bPtmux;";

/// What tmux is asked about the pane; see FORMATS in its manual.
const FORMAT: &str = "#{allow-passthrough}|#{pane_active}#{window_active}|#{session_attached}|#{pane_left}|#{pane_at_right}|#{pane_top}|\
    #{cursor_y}|#{status}|#{status-position}|#{client_termfeatures}";

/// The pane of tmux in which this process runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Pane {
    pub lets_through: bool,
    /// Whether it gets the keys of the only terminal that shows it.
    pub is_active: bool,
    /// Whether its window is the one that its session shows.
    pub is_visible: bool,
    /// Whether tmux knows that its terminal draws sixel.
    pub has_sixel_terminal: bool,
    /// Column and row of its first cell in the outer terminal, from 0.
    pub origin: (usize, usize),
    /// Whether no other pane stands beside it.
    pub has_full_width: bool,
    pub cursor_row: usize,
}

impl Pane {
    /// `None` outside of tmux, and if tmux runs on another computer.
    pub(crate) fn read() -> Option<Self> {
        Self::parse(&ask_tmux(FORMAT)?)
    }

    fn parse(line: &str) -> Option<Self> {
        let fields: Vec<&str> = line.split('|').collect();
        let [
            passthrough,
            active,
            clients,
            left,
            at_right,
            top,
            cursor_row,
            status,
            status_position,
            features,
        ] = fields[..]
        else {
            return None;
        };

        let status_rows_above = match status {
            _ if status_position != "top" => 0,
            "on" => 1,
            rows => rows.parse().unwrap_or(0),
        };
        Some(Pane {
            // Before tmux 3.3 there was no such option, and everything went through.
            lets_through: !matches!(passthrough, "0" | "off"),
            is_active: active == "11" && clients == "1",
            is_visible: active.ends_with('1'),
            has_sixel_terminal: features.split(',').any(|feature| feature == "sixel"),
            origin: (left.parse().ok()?, top.parse::<usize>().ok()? + status_rows_above),
            has_full_width: left == "0" && at_right == "1",
            cursor_row: cursor_row.parse().ok()?,
        })
    }
}

/// Has tmux fill in a format for the pane of this process.
fn ask_tmux(format: &str) -> Option<String> {
    let pane = std::env::var_os("TMUX_PANE")?;
    let mut command = Command::new("tmux");
    command.args(["display-message", "-p", "-t"]).arg(pane).arg(format);

    let output = command.stdin(Stdio::null()).stderr(Stdio::null()).output().ok()?;
    Some(String::from_utf8_lossy(&output.stdout).trim_end().to_owned())
}

/// Writes straight to the terminal in which tmux runs, if there is one. That works also while our window is hidden. The text has to
/// be short, so that it does not mix with tmux's own output.
pub fn write_around_tmux(text: &str) {
    if !text.is_empty()
        && let Some(path) = ask_tmux("#{client_tty}")
        && let Ok(mut terminal) = File::options().write(true).open(path)
    {
        let _ = terminal.write_all(text.as_bytes());
    }
}

/// Wraps a text, so that tmux hands it on.
pub(crate) fn pass_through(text: &str) -> String {
    format!("{PASS_THROUGH_START}{}\x1b\\", text.replace('\x1b', "\x1b\x1b"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pane_knows_where_it_is_in_the_outer_terminal() {
        let pane = Pane::parse("1|11|1|41|1|3|7|2|top|RGB,sixel").unwrap();
        assert_eq!((pane.origin, pane.cursor_row), ((41, 5), 7));
        assert!(pane.lets_through && pane.is_active && pane.has_sixel_terminal);

        let pane = Pane::parse("off|01|1|0|1|3|7|on|bottom|").unwrap();
        assert_eq!((pane.origin, pane.has_full_width), ((0, 3), true));
        assert!(pane.is_visible && !pane.lets_through && !pane.is_active && !pane.has_sixel_terminal);

        assert_eq!(Pane::parse("no server running"), None);
    }
}
