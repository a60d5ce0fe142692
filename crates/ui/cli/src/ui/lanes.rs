//! Folds a line of the causal graph (`log --graph`). A lane that stopped would say that a change has seen nothing, so the lanes go
//! on beside each further row of the text.
//!
//! This works on the finished drawing, because a story prints replies that were drawn without a terminal.

use terminal::fold::fold;
use unicode_width::UnicodeWidthChar as _;

const CHANGES: &str = "○◌×";
const LEADING_DOWN: &str = "│├┤┬┼╭╮";
const LEADING_UP: &str = "│├┤┴┼╰╯";

/// `None` if the line is no part of a graph, or if the lanes leave no space for text.
pub(super) fn fold_beside_lanes(line: &str, next_line: Option<&str>, columns: usize) -> Option<String> {
    let is_drawing = |c: char| [CHANGES, LEADING_DOWN, LEADING_UP, "─ "].iter().any(|set| set.contains(c));
    let text = line.trim_start_matches(is_drawing);
    let drawing = &line[..line.len() - text.len()];

    let text_columns = columns.saturating_sub(drawing.chars().count());
    if drawing.trim().is_empty() || text_columns == 0 {
        return None;
    }

    // Only the line below tells whether a lane begins at a change. The album's first change has none.
    let mut below = next_line.unwrap_or_default().chars();
    let continue_lane = |c: char| {
        let is_joined_below = below.next().is_some_and(|below| LEADING_UP.contains(below));
        if LEADING_DOWN.contains(c) || CHANGES.contains(c) && is_joined_below { '│' } else { ' ' }
    };
    let lanes: String = drawing.chars().map(continue_lane).collect();

    let (text, line_end) = text.strip_suffix('\n').map_or((text, ""), |text| (text, "\n"));
    let rows = break_long_words(&fold(text, text_columns), text_columns);
    Some(format!("{drawing}{}{line_end}", rows.replace('\n', &format!("\n{lanes}"))))
}

/// The terminal would go on with such a word in its first column, where the lanes are.
fn break_long_words(text: &str, columns: usize) -> String {
    let mut broken = String::new();
    let mut row_width = 0;
    let mut is_in_colour = false;

    for c in text.chars() {
        if c == '\n' {
            row_width = 0;
        } else if c == '\x1b' || is_in_colour {
            // A colour takes no space, and ends with the letter `m`.
            is_in_colour = c != 'm';
        } else {
            let width = c.width().unwrap_or(0);
            if row_width + width > columns {
                broken.push('\n');
                row_width = 0;
            }
            row_width += width;
        }
        broken.push(c);
    }
    broken
}
