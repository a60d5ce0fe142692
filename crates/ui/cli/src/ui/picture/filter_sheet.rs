//! The sheet of `filters NAME`: a photo, and what the everyday filters make of it. Below each picture is the recipe to type.

use std::io;
use std::ops::ControlFlow;

use decoder::Decoder;
use decoder::explain::ExplainedError as _;
use filters::vocabulary::PhotoSize;
use filters::{Raster, Recipe, RecipeError};
use terminal_images::{Cells, InlineRoom, Pixels, draw_with_captions};

use super::decode::read_pixels;
use super::{DEFAULT_COLUMNS, display};
use crate::api::{Code, Failure, PictureFile, Result};
use crate::host::run_blocking;
use crate::ui::Ui;
use commands_core::printing::terminal_size::terminal_size;
use editing_commands::editing::apply::recipe_for_editor;
use editing_commands::viewing::filters::SHEET_RECIPES;

const PICTURES_IN_ROW: usize = 4;
/// Height to draw at if there is no terminal.
const DEFAULT_LINES: usize = 24;
/// The line that was typed, the remark below the sheet, and the next prompt.
const OTHER_LINES: usize = 3;
/// Fewest lines for a row of pictures with their captions, however low the terminal is.
const ROW_LINES_MIN: usize = 5;

/// The photo, and then its result for each of [`SHEET_RECIPES`].
pub struct FilterSheet(Vec<Pixels>);

impl FilterSheet {
    /// Errors: `damaged`, `not_an_image` or `too_large` if the file cannot be decoded.
    pub async fn of(photo: &PictureFile, decoder: &Decoder) -> Result<Self> {
        let wants_detail = false;
        let photo = read_pixels(photo, wants_detail, decoder).await?;

        let filter_all = move || -> Result<Self> {
            let mut pictures = vec![photo.clone()];
            for recipe in SHEET_RECIPES {
                pictures.push(filtered(photo.raster(), recipe)?);
            }
            Ok(FilterSheet(pictures))
        };
        run_blocking(filter_all).await?
    }

    /// Each row is printed before the next one is drawn, because in tmux a drawing depends on where the cursor is.
    pub fn print(&self, ui: &Ui) -> io::Result<()> {
        let window = terminal_size().map(|(columns, rows)| Cells { columns, rows });
        let screen = window.unwrap_or(Cells { columns: DEFAULT_COLUMNS, rows: DEFAULT_LINES });

        let row_count = self.0.len().div_ceil(PICTURES_IN_ROW);
        let row_lines = (screen.rows.saturating_sub(OTHER_LINES) / row_count).max(ROW_LINES_MIN);
        // The last line of a row has the captions.
        let room = InlineRoom { frame: Cells { columns: screen.columns, rows: row_lines - 1 }, window };

        let display = display(ui);
        let captions: Vec<&str> = std::iter::once("(no filter)").chain(SHEET_RECIPES).collect();
        for (pictures, captions) in self.0.chunks(PICTURES_IN_ROW).zip(captions.chunks(PICTURES_IN_ROW)) {
            // An encoder refuses only sizes that no screen has. Characters need no encoder.
            let drawing = draw_with_captions(pictures, captions, room, &display)
                .or_else(|_| draw_with_captions(pictures, captions, room, &display.without_real_pixels()));
            ui.print_drawing(&drawing.unwrap_or_default())?;
        }

        ui.print_remark("\0/filter NAME sepia applies one");
        Ok(())
    }
}

/// `typed` is a recipe in everyday words.
fn filtered(photo: &Raster, typed: &str) -> Result<Pixels> {
    let steps = recipe_for_editor(typed, PhotoSize::new(photo.width, photo.height))?;
    let recipe: Recipe = steps.parse().map_err(|error: RecipeError| error.failure())?;
    let result = recipe.apply(photo, &mut |_| ControlFlow::Continue(())).map_err(|error| error.failure())?;

    let has_no_pixels = || Failure::new(Code::Internal, "a filter has left no pixels", "please report this");
    Pixels::from_raster(result).ok_or_else(has_no_pixels)
}
