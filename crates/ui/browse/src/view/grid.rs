//! The grid: tiles under the days on which they were taken, each with its name and stars.

use terminal_images::Fit;

use super::{put_picture, put_remark, want};
use crate::browser::Browser;
use crate::layout::{Area, Grid};
use crate::photo::{Kind, Photo};
use crate::pictures::Pictures;
use crate::screen::Frame;
use crate::text::{Line, Style, shorten_name, width_of};

/// From this width of a tile on, stars are drawn one by one.
const WIDE_TILE_COLUMNS: usize = 20;

pub(super) fn draw(browser: &Browser, pictures: &Pictures, frame: &mut Frame) {
    let grid = browser.grid();
    let list = &browser.list;
    let first = list.top_row * grid.columns;
    let end = (first + grid.tile_count()).min(list.total());

    for row_start in (first..end).step_by(grid.columns) {
        draw_days(browser, &grid, first, row_start, frame);
    }

    for position in first..end {
        let area = grid.picture_area(position - first);
        let Some(photo) = list.photo(position) else {
            put_remark(frame, area, "·");
            continue;
        };

        let wish = browser.wish(photo, grid.picture, Fit::Fill);
        if !put_picture(frame, area, photo, &wish, pictures) {
            put_remark(frame, area, "·");
        }
        want(frame, photo, wish);

        draw_border(browser, frame, area, photo, position == list.cursor);
    }

    // Once the screen is complete, the rows that scrolling would show next are made ready.
    if frame.wanted.iter().any(|wish| pictures.get(wish).is_none()) {
        return;
    }
    let neighbours = (end..end + grid.columns).chain(first.saturating_sub(grid.columns)..first);
    for photo in neighbours.filter_map(|position| list.photo(position)) {
        want(frame, photo, browser.wish(photo, grid.picture, Fit::Fill));
    }
}

/// Above a row of tiles: each day that begins in it, with a line over its photos. The day of the first tile on the screen is named
/// even if it has begun earlier.
fn draw_days(browser: &Browser, grid: &Grid, first: usize, row_start: usize, frame: &mut Frame) {
    let list = &browser.list;
    let row =
        (row_start..row_start + grid.columns).filter_map(|position| Some((position, list.photo(position)?)));
    let row: Vec<(usize, &Photo)> = row.collect();

    for day in row.chunk_by(|(_, one), (_, other)| one.day() == other.day()) {
        let (position, photo) = day[0];
        let has_begun_above =
            position > first && list.photo(position - 1).is_some_and(|before| before.day() == photo.day());
        if has_begun_above {
            continue;
        }

        let area = grid.picture_area(position - first);
        let last_area = grid.picture_area(position - first + day.len() - 1);
        let width = last_area.column + last_area.cells.columns - area.column;

        let mut name = photo.day_text();
        if width_of(&name) > width {
            name = photo.day().unwrap_or(&name).to_owned();
        }
        let rule = "─".repeat(width.saturating_sub(width_of(&name) + 1));
        let line = Line::of(Style::Bold, &name).with(Style::Plain, " ").with(Style::Dim, &rule);
        frame.put_text(area.column, area.row - 1, width, line);
    }
}

/// The name and the stars below a picture, and bars at its sides if it is under the cursor or selected.
fn draw_border(browser: &Browser, frame: &mut Frame, area: Area, photo: &Photo, is_cursor: bool) {
    let is_selected = browser.selection.contains(&photo.target());
    let width = area.cells.columns;
    let name_row = area.row + area.cells.rows;

    let mut name = Line::default();
    if is_selected {
        name.push(Style::Selected, "✓ ");
    }
    if photo.kind == Kind::Film {
        name.push(Style::Plain, "► ");
    }
    let marks = marks(photo, width);
    let name_columns = width.saturating_sub(name.width() + marks.width());
    name.push(
        if is_selected { Style::Selected } else { Style::Dim },
        &shorten_name(&photo.name, name_columns),
    );

    let mut line = name.beside(marks, width);
    if is_cursor {
        line = match browser.departure_text() {
            Some(text) => Line::of(Style::Error, &text),
            None => line.all_in(Style::Cursor),
        };
    }
    frame.put_text(area.column, name_row, width, line);

    if is_cursor || is_selected {
        let style = if is_cursor { Style::Accent } else { Style::Selected };
        for row in area.row..=name_row {
            frame.put_text(area.column - 1, row, 1, Line::of(style, "▐"));
            frame.put_text(area.column + width, row, 1, Line::of(style, "▌"));
        }
    }
}

/// How many files lie beneath a photo, and its average rating.
fn marks(photo: &Photo, width: usize) -> Line {
    let mut line = Line::default();
    if photo.stacked_count > 0 {
        line.push(Style::Dim, &format!(" +{}", photo.stacked_count));
    }

    if let Some(mean) = photo.stars.mean {
        let whole_stars = mean.round().clamp(0.0, 5.0) as usize;
        let text = if (mean - whole_stars as f64).abs() >= 0.05 {
            format!(" {mean:.1}★")
        } else if whole_stars == 0 || width < WIDE_TILE_COLUMNS {
            format!(" {whole_stars}★")
        } else {
            format!(" {}", "★".repeat(whole_stars))
        };
        line.push(Style::Star, &text);
    }
    line
}
