//! The limits for a clip (an animation). They are checked against what its file claims, before any frame is decoded.

use super::{ClipInfo, RGBA};
use crate::CodecError;

/// How much a clip may claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClipLimits {
    /// Most frames.
    pub frames_max: u64,
    /// Most pixels of one frame.
    pub frame_pixels_max: u64,
    /// Most pixels of all frames together.
    pub pixels_max: u64,
    /// Longest time that it plays once, in milliseconds.
    pub length_ms_max: u64,
}

/// 10,000 frames, 25 megapixels each and 5,000 together, 10 minutes.
impl Default for ClipLimits {
    fn default() -> ClipLimits {
        ClipLimits {
            frames_max: 10_000,
            frame_pixels_max: 25_000_000,
            pixels_max: 5_000_000_000,
            length_ms_max: 600_000,
        }
    }
}

impl ClipLimits {
    /// Checks a clip whose frames have this width and height.
    ///
    /// # Errors
    /// [`CodecError::ClipTooLong`] or [`CodecError::TooLarge`], which name the limit.
    pub fn check(&self, (width, height): (u32, u32), info: &ClipInfo) -> Result<(), CodecError> {
        let pixels = u64::from(width) * u64::from(height);
        if pixels > self.frame_pixels_max {
            let (bytes, limit) = (pixels * RGBA as u64, format!("{} pixels a frame", self.frame_pixels_max));
            return Err(CodecError::TooLarge { width, height, bytes, limit });
        }
        let all = pixels.saturating_mul(info.frames);
        let too_long = |found, limit| Err(CodecError::ClipTooLong { found, limit });
        if info.frames > self.frames_max {
            return too_long(format!("{} frames", info.frames), format!("{} frames", self.frames_max));
        }
        if all > self.pixels_max {
            let found = format!("{} frames of {width}x{height}, {all} pixels", info.frames);
            return too_long(found, format!("{} pixels", self.pixels_max));
        }
        if info.length_ms > self.length_ms_max {
            let seconds = |ms: u64| format!("{} seconds", ms.div_ceil(1000));
            return too_long(seconds(info.length_ms), seconds(self.length_ms_max));
        }
        Ok(())
    }
}
