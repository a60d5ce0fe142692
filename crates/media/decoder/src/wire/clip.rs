//! The protocol for a clip (an animation). "Frame" means one of its pictures here.
//!
//! 1. The decoder process answers the question with a [`ClipHeader`].
//! 2. The process that started it reserves memory, and tells it to go on.
//! 3. The decoder sends the blocks of metadata.
//! 4. For each frame it sends a [`FrameHeader::Frame`] and the pixels of the rows that changed; in the end a
//!    [`FrameHeader::End`].

use std::ops::Range;

use codec::Probe;
use codec::clip::RGBA;
use serde::{Deserialize, Serialize};

use super::SentHeader;

/// What the decoder says about the clip before the first frame. `frames`, `length_ms` and `plays` are those of
/// [`codec::clip::ClipInfo`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ClipHeader {
    pub head: SentHeader,
    pub frames: u64,
    pub length_ms: u64,
    pub plays: Option<u32>,
    /// Lengths of the EXIF block, colour profile, XMP and IPTC in bytes; `None` for those that are missing.
    pub blocks: [Option<u64>; 4],
}

/// What the decoder says before the pixels of each frame, and after the last one.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum FrameHeader {
    /// How long the frame is shown in milliseconds, and the rows that changed, whose pixels follow.
    Frame { ms: u32, rows: Range<u32> },
    /// There are no more frames. `damaged` says how many are missing, if some are.
    End { damaged: Option<String> },
}

/// Where some rows are in the pixels of a frame of this width.
pub(crate) fn bytes_of_rows(rows: &Range<u32>, width: u32) -> Range<usize> {
    let row_len = width as usize * RGBA;
    rows.start as usize * row_len..rows.end as usize * row_len
}

pub(crate) fn frame_bytes(probe: &Probe) -> u64 {
    u64::from(probe.width) * u64::from(probe.height) * RGBA as u64
}
