//! The eight orientations of EXIF and TIFF, and the turns between them.

/// In each row, a quarter turn clockwise leads to the next. The second row is mirrored.
const RINGS: [[u8; 4]; 2] = [[1, 6, 3, 8], [2, 7, 4, 5]];

/// What has to be done with stored pixels to show them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Orientation {
    is_mirrored: bool,
    quarters: usize,
}

impl Orientation {
    /// From its number, 1 to 8.
    pub fn new(number: u64) -> Option<Orientation> {
        let position = RINGS.as_flattened().iter().position(|known| u64::from(*known) == number)?;
        Some(Orientation { is_mirrored: position >= 4, quarters: position % 4 })
    }

    /// Its number.
    pub fn number(self) -> u8 {
        RINGS[usize::from(self.is_mirrored)][self.quarters]
    }

    /// The same, and then a turn clockwise.
    #[must_use]
    pub fn turned(self, degrees: u16) -> Orientation {
        Orientation { quarters: (self.quarters + usize::from(degrees / 90)) % 4, ..self }
    }

    /// Where a box of the stored pixels is when they are shown. It is left, top, width and height, as fractions.
    pub fn shown_area(self, area: [f64; 4]) -> [f64; 4] {
        turn_area(self.mirror_area(area), self.quarters)
    }

    /// The way back.
    pub fn stored_area(self, area: [f64; 4]) -> [f64; 4] {
        self.mirror_area(turn_area(area, (4 - self.quarters) % 4))
    }

    /// Width and height of the stored pixels, from those of the shown ones.
    pub fn stored_size(self, (width, height): (u32, u32)) -> (u32, u32) {
        if self.quarters % 2 == 1 { (height, width) } else { (width, height) }
    }

    fn mirror_area(self, [x, y, width, height]: [f64; 4]) -> [f64; 4] {
        [if self.is_mirrored { 1.0 - x - width } else { x }, y, width, height]
    }

    /// The degrees clockwise that lead to another; `None` if that needs a mirror.
    pub fn turn_to(self, other: Orientation) -> Option<u16> {
        [0, 90, 180, 270].into_iter().find(|degrees| self.turned(*degrees) == other)
    }
}

fn turn_area(area: [f64; 4], quarters: usize) -> [f64; 4] {
    (0..quarters).fold(area, |[x, y, width, height], _| [1.0 - y - height, x, height, width])
}
