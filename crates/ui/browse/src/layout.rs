//! Divides the window. The first row is the heading, and the last two tell of news and keys. Between them lie the photos, and at
//! their right perhaps a panel.

use terminal_images::{Cells, Display};

/// The smallest window in which photos are shown.
pub(crate) const WINDOW_MIN: Cells = Cells { columns: 24, rows: 8 };
/// The rows that are not for photos.
const BAR_ROWS: usize = 3;
/// A tile has a row for the day above its picture, one for the name below it, and a column for the cursor at each side.
const TILE_BORDER: usize = 2;
/// About the height of a tile, until the person zooms.
const USUAL_TILE_ROWS: usize = 12;
/// The most tiles across and down. They bound the photos and pictures in memory.
const TILES_MAX: Cells = Cells { columns: 20, rows: 8 };

/// A rectangle of the window.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Area {
    pub column: usize,
    pub row: usize,
    pub cells: Cells,
}

pub(crate) fn is_too_small(window: Cells) -> bool {
    window.columns < WINDOW_MIN.columns || window.rows < WINDOW_MIN.rows
}

/// The areas for the photos and for a panel. The panel gets at most half of the width.
pub(crate) fn split(window: Cells, panel_columns: usize) -> (Area, Area) {
    let rows = window.rows.saturating_sub(BAR_ROWS);
    let panel_columns = panel_columns.min(window.columns / 2);
    let photo_columns = window.columns - panel_columns;

    let photos = Area { column: 0, row: 1, cells: Cells { columns: photo_columns, rows } };
    let panel = Area { column: photo_columns, row: 1, cells: Cells { columns: panel_columns, rows } };
    (photos, panel)
}

/// Tiles of one size. Days do not start a new row, so the place of a photo follows from its position alone, and an album of any
/// size needs no layout.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Grid {
    /// Tiles across.
    pub columns: usize,
    /// Tiles down.
    pub rows: usize,
    /// The size of a tile's picture.
    pub picture: Cells,
    left: usize,
    top: usize,
    row_gap: usize,
}

impl Grid {
    /// `zoom` is how many rows of tiles fewer than usual there are.
    pub(crate) fn new(area: Area, display: &Display, zoom: isize) -> Self {
        let Cells { columns: width, rows: height } = area.cells;

        let usual_rows = ((height + USUAL_TILE_ROWS / 2) / USUAL_TILE_ROWS).clamp(1, TILES_MAX.rows);
        let rows_max = (height / (TILE_BORDER + 2)).clamp(1, TILES_MAX.rows);
        let rows = usual_rows.saturating_add_signed(-zoom).clamp(1, rows_max);
        let picture_rows = (height / rows).saturating_sub(TILE_BORDER).max(1);

        // Between the 4:3 of phones and the 3:2 of cameras.
        let (cell_width, cell_height) = display.cell_pixels();
        let best_picture_columns = 1.4 * (picture_rows * cell_height) as f64 / cell_width as f64;
        let columns = (width as f64 / (best_picture_columns + TILE_BORDER as f64)).round() as usize;
        let columns = columns.clamp(1, TILES_MAX.columns);
        let picture_columns = (width / columns).saturating_sub(TILE_BORDER).max(1);

        let picture = Cells { columns: picture_columns, rows: picture_rows };
        let left = area.column + width % columns / 2;

        // Rows that are left over go between the tiles if there are enough, and else above and below them.
        let row_gap = usize::from(height % rows >= rows - 1);
        let top = area.row + (height % rows - row_gap * (rows - 1)).div_ceil(2);
        Grid { columns, rows, picture, left, top, row_gap }
    }

    pub(crate) fn tile_count(&self) -> usize {
        self.columns * self.rows
    }

    /// The area of a picture. `slot` counts the tiles on the screen, from 0.
    pub(crate) fn picture_area(&self, slot: usize) -> Area {
        Area {
            column: self.left + slot % self.columns * (self.picture.columns + TILE_BORDER) + 1,
            row: self.top + slot / self.columns * (self.picture.rows + TILE_BORDER + self.row_gap) + 1,
            cells: self.picture,
        }
    }
}
