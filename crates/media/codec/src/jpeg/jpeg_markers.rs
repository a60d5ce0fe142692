//! The markers of a JPEG (ITU-T T.81, table B.1).
//!
//! A JPEG is a sequence of *segments*. Each begins with the byte 0xff and a *marker*, a byte that says what the segment is:
//!
//! ```text
//! 0xff | marker | length (2 bytes, big-endian, counting themselves) | content
//! ```
//!
//! The markers 0x01 and 0xd0 to 0xd9 stand alone, without length and content. The coded pixels follow the segment [`SCAN`], up
//! to the next marker. Within them a byte 0xff is followed by a zero, so that it begins no marker.

pub(crate) use containers::jpeg::{APP1, APP13, END_OF_PICTURE, SCAN};

/// The header of the picture (*frame*) in the simplest kind of JPEG.
pub(crate) const BASELINE_FRAME: u8 = 0xc0;
/// The same for a kind that is coded alike, but may have more tables.
pub(crate) const EXTENDED_FRAME: u8 = 0xc1;
pub(crate) const HUFFMAN_TABLES: u8 = 0xc4;
pub(crate) const START_OF_PICTURE: u8 = 0xd8;
pub(crate) const QUANTIZATION_STEPS: u8 = 0xdb;
/// Says how often restart markers (0xd0 to 0xd7) stand within the coded pixels.
pub(crate) const RESTART_INTERVAL: u8 = 0xdd;
/// The first of 16 markers for data of applications, such as metadata.
pub(crate) const APP0: u8 = 0xe0;
pub(crate) const APP2: u8 = 0xe2;
pub(crate) const APP3: u8 = 0xe3;
pub(crate) const APP14: u8 = 0xee;
pub(crate) const APP15: u8 = 0xef;
pub(crate) const COMMENT: u8 = 0xfe;
