//! A closer look at a large photo with small faces, such as that of a class. The model sees a whole photo only shrunk. So the photo is
//! cut into *tiles* that overlap, and the model looks at each of them in the photo's own pixels.

use crate::{Area, FACES_MAX, Face, Found};

/// The side of a tile. In the detector's copy of it, a face of 40 pixels still has 19.
pub(crate) const SIDE: u32 = 1344;
/// How many pixels two tiles share. A face that is no larger lies in one of them as a whole.
const OVERLAP: u32 = 192;
/// Narrower faces are taken from the tiles. Faces are higher than wide, so this is less than the overlap.
const LARGE_WIDTH_MIN: f32 = 128.0;
/// Two faces are one if they share this much of the smaller.
const COMMON_MIN: f32 = 0.5;

/// In pixels of the photo.
#[derive(Clone, Copy)]
pub(crate) struct Tile {
    pub x: u32,
    pub y: u32,
    pub width: u32,
    pub height: u32,
}

pub(crate) fn cut(width: u32, height: u32) -> Vec<Tile> {
    let starts = |side: u32| (0..side.saturating_sub(OVERLAP).max(1)).step_by((SIDE - OVERLAP) as usize);
    let mut tiles = Vec::new();
    for y in starts(height) {
        tiles.extend(starts(width).map(|x| Tile {
            x,
            y,
            width: SIDE.min(width - x),
            height: SIDE.min(height - y),
        }));
    }
    tiles
}

/// Puts the faces of a photo together.
pub(crate) struct Mosaic {
    width: u32,
    height: u32,
    found: Found,
}

impl Mosaic {
    /// Begins with the large faces that were found in the whole photo.
    pub(crate) fn new(width: u32, height: u32, mut whole: Found) -> Mosaic {
        whole.faces.retain(|face| face.area.width * width as f32 >= LARGE_WIDTH_MIN);
        Mosaic { width, height, found: Found { faces: whole.faces, is_crowd: false } }
    }

    pub(crate) fn add(&mut self, tile: Tile, found: Found) {
        self.found.is_crowd |= found.is_crowd;
        let photo_width = self.width as f32;
        let photo_height = self.height as f32;

        for face in found.faces {
            let Area { x, y, width, height } = face.area;
            let is_own = is_in_middle(x + width / 2.0, tile.x, tile.width, self.width)
                && is_in_middle(y + height / 2.0, tile.y, tile.height, self.height);
            let area = Area {
                x: (tile.x as f32 + x * tile.width as f32) / photo_width,
                y: (tile.y as f32 + y * tile.height as f32) / photo_height,
                width: width * tile.width as f32 / photo_width,
                height: height * tile.height as f32 / photo_height,
            };

            let is_same = |known: &Face| {
                known.area.common(area).size() >= COMMON_MIN * known.area.size().min(area.size())
            };
            if is_own && !self.found.faces.iter().any(is_same) {
                self.found.faces.push(Face { area, ..face });
            }
        }
    }

    pub(crate) fn finish(mut self) -> Found {
        self.found.faces.sort_by(|a, b| b.area.width.total_cmp(&a.area.width));
        self.found.is_crowd |= self.found.faces.len() > FACES_MAX;
        self.found.faces.truncate(FACES_MAX);
        self.found
    }
}

/// Whether the centre of a face, given as a part of a tile's side, is far enough from the edges that cut through the photo. A face
/// near such an edge may be cut, and is left to the next tile. The middles of two tiles overlap a little, since each puts the
/// centre some pixels elsewhere.
fn is_in_middle(centre: f32, start: u32, length: u32, photo_length: u32) -> bool {
    const MARGIN: f32 = 0.4 * OVERLAP as f32;
    let centre = centre * length as f32;
    (start == 0 || centre >= MARGIN) && (start + length == photo_length || centre <= length as f32 - MARGIN)
}
