//! The list of keys, for `?`.

use terminal_images::Cells;

use crate::layout::split;
use crate::screen::Frame;
use crate::text::{Line, Style};

/// Each key, what it does, and the command that it runs. The most needed come first, as a low window cuts the list.
const KEYS: [(&str, &str, &str); 20] = [
    ("←↓↑→ hjkl", "move", ""),
    ("Enter", "one picture, and back to the grid", "/show"),
    ("0 to 5", "rate, and go to the next", "/rateImage"),
    ("x", "remove, to the trash", "/removeImage"),
    ("u", "undo", "/undo"),
    ("Space", "select, to rate or remove several", ""),
    ("a", "select all", ""),
    ("z", "zoom to 100 %; arrows move around", ""),
    ("/", "search by words, place or date", "/search"),
    ("f", "try filters; Enter keeps one", "/filter"),
    ("i", "details and versions", "/info"),
    ("q  Esc", "go back; q in the grid quits", ""),
    ("v", "look at the versions", ""),
    ("r  R", "turn right, or left", "/turn"),
    ("o", "open in the system's viewer", "/open"),
    ("c", "chat, until Esc", "/say"),
    ("PgUp PgDn", "a screen up or down", ""),
    ("n  p", "at 100 %: next or previous photo", ""),
    ("g  G", "to the first, or the last", ""),
    ("+  -", "larger or smaller tiles", ""),
];

const KEY_COLUMNS: usize = 11;
const ACTION_COLUMNS: usize = 36;
const COMMAND_COLUMNS: usize = 12;

pub(super) fn draw(window: Cells, frame: &mut Frame) {
    let (area, _) = split(window, 0);
    let has_room_for_commands = window.columns >= KEY_COLUMNS + ACTION_COLUMNS + COMMAND_COLUMNS;

    let lines = KEYS.iter().map(|(key, action, command)| {
        let mut line = Line::of(Style::Accent, key).fitted(KEY_COLUMNS);
        line.append(Line::of(Style::Plain, action).fitted(ACTION_COLUMNS));
        if has_room_for_commands {
            line.append(Line::of(Style::Dim, command).fitted(COMMAND_COLUMNS));
        }
        line
    });
    frame.put_centered(area, lines.collect());
}
