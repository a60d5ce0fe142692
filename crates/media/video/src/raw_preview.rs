//! ffmpeg cannot open a RAW. So it gets the preview in JPEG XL that some have as a file of its own.

use std::io::{self, Write as _};
use std::path::Path;

use codec::JpegXlPreview;
use tempfile::NamedTempFile;

use crate::track::turning_filter;

/// The preview of a RAW, in a temporary file.
pub struct RawPreview {
    file: NamedTempFile,
    orientation: u8,
}

impl RawPreview {
    /// `preview` was found in `raw`.
    pub fn write(raw: &[u8], preview: &JpegXlPreview) -> io::Result<RawPreview> {
        let mut file = NamedTempFile::new()?;
        file.write_all(raw.get(preview.range.clone()).unwrap_or_default())?;
        Ok(RawPreview { file, orientation: preview.orientation })
    }

    pub fn path(&self) -> &Path {
        self.file.path()
    }

    /// The filter that makes the picture upright.
    pub fn filter(&self) -> &'static str {
        turning_filter(self.orientation)
    }
}
