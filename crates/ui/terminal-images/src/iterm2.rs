//! Draws pictures by the protocol of the terminal iTerm2: a whole file in base64, in one escape sequence.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use codec::{EncodeError, Media, Metadata};

use crate::pixels::Pixels;
use crate::sprite::Cells;

/// The sequence that shows a picture at the cursor, within these cells. If it would be longer than `bytes_max`, the picture gets
/// fewer pixels, and the terminal enlarges it.
pub(crate) fn encode(picture: &Pixels, cells: Cells, bytes_max: usize) -> Result<String, EncodeError> {
    // The terminal keeps no picture for later, so each is sent again when it moves. A JPEG is a fraction of a PNG.
    let jpeg = codec::encode_file(Media::Jpeg, picture.raster(), &Metadata::default())?.bytes;

    // The size is given in cells, because a pixel of the protocol is not always one of the screen.
    let Cells { columns, rows } = cells;
    let arguments = format!("inline=1;size={};width={columns};height={rows};doNotMoveCursor=1", jpeg.len());
    let sequence = format!("\x1b]1337;File={arguments}:{}\x07", STANDARD.encode(&jpeg));

    if sequence.len() <= bytes_max || picture.width().max(picture.height()) == 1 {
        return Ok(sequence);
    }
    encode(&picture.scaled_within(picture.width() * 3 / 4, picture.height() * 3 / 4), cells, bytes_max)
}
