//! The panel at the right of the photos: a photo's details, the filters to try, or the chat.

use crate::browser::{Browser, Detail, Mode};
use crate::filter_choices::filter_choices;
use crate::layout::Area;
use crate::screen::Frame;
use crate::text::{Line, Style, wrap};

/// The width of the labels of details, with the space after them.
const LABEL_COLUMNS: usize = 9;
/// In a narrower panel, a label stands above its text.
const WIDE_PANEL_COLUMNS: usize = 30;

pub(super) fn draw(browser: &Browser, area: Area, frame: &mut Frame) {
    // The panel has a space, a rule and a space at its left, and a space at its right.
    let Some(width) = area.cells.columns.checked_sub(4) else { return };
    let rows = area.cells.rows;
    let lines = match browser.mode {
        Mode::Filters(position) => filter_lines(position, width, rows),
        Mode::Chat(_) => chat_lines(browser, width, rows),
        _ => detail_lines(browser, width, rows),
    };

    let mut lines = lines.into_iter();
    for row in area.row..area.row + rows {
        let mut line = Line::of(Style::Dim, "│ ");
        line.append(lines.next().unwrap_or_default());
        frame.put_text(area.column + 1, row, width + 2, line);
    }
}

fn filter_lines(position: usize, width: usize, rows: usize) -> Vec<Line> {
    let choices = filter_choices();
    let first = position.saturating_sub(rows / 2).min(choices.len().saturating_sub(rows));

    let lines = choices.iter().enumerate().skip(first).map(|(index, choice)| {
        let line = Line::of(Style::Plain, &choice.recipe).fitted(width);
        if index == position { line.all_in(Style::Cursor) } else { line }
    });
    lines.take(rows).collect()
}

/// The newest at the bottom.
fn chat_lines(browser: &Browser, width: usize, rows: usize) -> Vec<Line> {
    let mut lines = Vec::new();
    for news in browser.news.iter().rev().take(rows) {
        for (index, text) in wrap(news, width.saturating_sub(2)).iter().enumerate().rev() {
            let indent = if index == 0 { "" } else { "  " };
            lines.push(Line::of(Style::Plain, indent).with(Style::Plain, text));
        }
    }
    if lines.is_empty() {
        lines.push(Line::of(Style::Dim, "Chat and news appear here"));
    }

    lines.resize(rows, Line::default());
    lines.reverse();
    lines
}

fn detail_lines(browser: &Browser, width: usize, rows: usize) -> Vec<Line> {
    let Some(photo) = browser.list.current() else { return Vec::new() };
    let mut lines: Vec<Line> =
        wrap(&photo.name, width).iter().map(|text| Line::of(Style::Bold, text)).collect();
    lines.push(Line::default());

    let details = browser.details.iter().filter(|(hash, _)| *hash == photo.hash);
    for Detail { label, text } in details.flat_map(|(_, details)| details).take(rows) {
        if width < WIDE_PANEL_COLUMNS {
            lines.extend((!label.is_empty()).then(|| Line::of(Style::Dim, label)));
            lines.extend(wrap(text, width).iter().map(|text| Line::of(Style::Plain, text)));
            continue;
        }
        for (index, text) in wrap(text, width - LABEL_COLUMNS).iter().enumerate() {
            let label = if index == 0 { label.as_str() } else { "" };
            lines.push(Line::of(Style::Dim, label).fitted(LABEL_COLUMNS).with(Style::Plain, text));
        }
    }

    if lines.len() > rows {
        lines.truncate(rows - 1);
        lines.push(Line::of(Style::Dim, "… /info has the rest"));
    }
    lines
}
