//! The *close-up*: a part of a photo at 100 %, where each pixel of the original is one dot of the terminal.

use std::sync::Arc;

use terminal_images::{Cells, Display, Pixels, Sprite};

/// Asks for a part of an original.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CloseUpRequest {
    /// The hash of the image's file.
    pub hash: String,
    /// Degrees, clockwise.
    pub turn: u16,
    /// How it is drawn.
    pub display: Display,
    pub(crate) frame: Cells,
    /// How many pixels the part lies to the right of the photo's middle, and below it.
    pub(crate) shift: [isize; 2],
}

/// The answer to a [`CloseUpRequest`].
#[derive(Debug)]
pub struct CloseUpPicture {
    /// The part.
    pub sprite: Arc<Sprite>,
    /// Width and height of the whole photo, as it is turned.
    pub photo_size: [usize; 2],
}

impl CloseUpRequest {
    /// Cuts the wanted part out of the turned photo.
    pub fn cut_out(&self, photo: &Pixels) -> Pixels {
        let photo_size = [photo.raster().width as usize, photo.raster().height as usize];
        let [left, top] = self.corner(photo_size);
        let [width, height] = self.part_size();
        photo.crop(left, top, width, height)
    }

    fn part_size(&self) -> [usize; 2] {
        let (cell_width, cell_height) = self.display.cell_pixels();
        [self.frame.columns.max(1) * cell_width, self.frame.rows.max(1) * cell_height]
    }

    /// How many pixels of the photo do not fit, across and down.
    fn hidden_size(&self, photo_size: [usize; 2]) -> [usize; 2] {
        [0, 1].map(|axis| photo_size[axis].saturating_sub(self.part_size()[axis]))
    }

    /// The upper left corner of the part, which stops at the photo's edges.
    fn corner(&self, photo_size: [usize; 2]) -> [usize; 2] {
        let hidden = self.hidden_size(photo_size);
        [0, 1].map(|axis| (hidden[axis] / 2).saturating_add_signed(self.shift[axis]).min(hidden[axis]))
    }

    fn differs_only_in_shift(&self, other: &CloseUpRequest) -> bool {
        *self == CloseUpRequest { shift: self.shift, ..other.clone() }
    }
}

/// Where the person looks, and what has been made for that.
#[derive(Debug, Default)]
pub(crate) struct CloseUp {
    /// It stays from one photo to the next, so that the same spot of a series can be compared.
    pub shift: [isize; 2],
    awaited: Option<CloseUpRequest>,
    made: Option<(CloseUpRequest, Result<CloseUpPicture, String>)>,
}

impl CloseUp {
    /// Returns `wanted` if work on it has to start. While an arrow is held down, each part is finished before the next begins.
    pub(crate) fn request(&mut self, wanted: CloseUpRequest) -> Option<CloseUpRequest> {
        let is_made = self.made.as_ref().is_some_and(|(made, _)| *made == wanted);
        let is_busy = self.awaited.as_ref().is_some_and(|awaited| awaited.differs_only_in_shift(&wanted));
        if is_made || is_busy {
            return None;
        }
        self.awaited = Some(wanted.clone());
        Some(wanted)
    }

    pub(crate) fn take(&mut self, request: CloseUpRequest, picture: Result<CloseUpPicture, String>) {
        if self.awaited.as_ref() == Some(&request) {
            self.awaited = None;
            self.made = Some((request, picture));
        }
    }

    /// Has a close-up that failed tried again, as its original may have come.
    pub(crate) fn forget_failure(&mut self) {
        self.made.take_if(|(_, picture)| picture.is_err());
    }

    /// What to show, or why there is nothing. The last part of the same photo stands in until the wanted one is made.
    pub(crate) fn picture(&self, wanted: &CloseUpRequest) -> Option<&Result<CloseUpPicture, String>> {
        let (made, picture) = self.made.as_ref()?;
        made.differs_only_in_shift(wanted).then_some(picture)
    }

    fn photo_size(&self, wanted: &CloseUpRequest) -> Option<[usize; 2]> {
        Some(self.picture(wanted)?.as_ref().ok()?.photo_size)
    }

    /// Moves by half a frame. `direction` has -1, 0 or 1 for across and for down.
    pub(crate) fn pan(&mut self, present: &CloseUpRequest, direction: [isize; 2]) {
        let moved = |shift: [isize; 2]| {
            [0, 1].map(|axis| shift[axis] + direction[axis] * (present.part_size()[axis] / 2) as isize)
        };
        let Some(photo_size) = self.photo_size(present) else {
            self.shift = moved(self.shift);
            return;
        };

        // Keys against an edge must not pile up, or the way back would begin with keys that do nothing.
        let shift_max = present.hidden_size(photo_size).map(|hidden| hidden.div_ceil(2) as isize);
        let within_photo =
            |shift: [isize; 2]| [0, 1].map(|axis| shift[axis].clamp(-shift_max[axis], shift_max[axis]));
        self.shift = within_photo(moved(within_photo(self.shift)));
    }

    /// Arrows to the sides on which the photo goes on, and dots for the others. `None` while no part is shown.
    pub(crate) fn open_sides(&self, wanted: &CloseUpRequest) -> Option<String> {
        let photo_size = self.photo_size(wanted)?;
        let [left, top] = wanted.corner(photo_size);
        let [left_max, top_max] = wanted.hidden_size(photo_size);

        let sides = [('←', left > 0), ('↓', top < top_max), ('↑', top > 0), ('→', left < left_max)];
        Some(sides.into_iter().map(|(arrow, is_open)| if is_open { arrow } else { '·' }).collect())
    }
}
