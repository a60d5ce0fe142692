//! Reads the lens from EXIF (CIPA DC-008, §4.6.5) or XMP, and the mark that Apple's devices give a screenshot.

use containers::blocks::Block;
use containers::tiff::Tiff;
use containers::{Source, xmp};

use super::fields::{TEXT_BYTES_MAX, text};
use super::{PIECE_BYTES_MAX, Shot};

const LENS_MODEL: u16 = 0xa434;
const USER_COMMENT: u16 = 0x9286;
/// A comment begins with so many bytes that name its encoding.
const ENCODING_BYTES: usize = 8;
const SCREENSHOT: &str = "Screenshot";

/// A [`Shot`], and what else its file says of its making. All is as the file has it, and must be checked before it is used.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ShotDetails {
    /// Where and with which camera it was taken.
    pub shot: Shot,
    /// Such as `iPhone 15 front camera 2.69mm f/1.9`.
    pub lens: Option<String>,
    /// Whether the file calls itself a screenshot. Many screenshots do not.
    pub is_screenshot: bool,
}

impl ShotDetails {
    /// Fills the gaps from a block of metadata, as far as that can be read.
    pub(super) fn add(&mut self, block: Block, content: &dyn Source) {
        self.shot.add(block, content);
        match block {
            Block::Exif => self.add_exif(content),
            Block::Xmp | Block::MoreXmp => self.add_xmp(content),
            _ => None,
        };
    }

    fn add_exif(&mut self, content: &dyn Source) -> Option<()> {
        let exif = Tiff::with_any_header(content)?;

        // CR3 has this directory in a block of its own, where it is the first.
        let directory = exif.exif_ifd().unwrap_or(exif.first_ifd());
        let value = |tag| exif.value(&exif.find(directory, tag)?, TEXT_BYTES_MAX);

        if self.lens.is_none() {
            self.lens = value(LENS_MODEL).as_deref().and_then(text);
        }
        self.is_screenshot |= text(value(USER_COMMENT)?.get(ENCODING_BYTES..)?)? == SCREENSHOT;
        Some(())
    }

    fn add_xmp(&mut self, content: &dyn Source) -> Option<()> {
        let packet = content.up_to(0, PIECE_BYTES_MAX as u64)?;
        let properties = xmp::properties(&packet);
        self.shot.add_xmp(&properties);

        if self.lens.is_none() {
            let lens = properties.iter().find(|(name, _)| matches!(*name, "exifEX:LensModel" | "aux:Lens"));
            self.lens = lens.and_then(|(_, lens)| text(lens.as_bytes()));
        }

        // The comment is a plain text, or a list of its translations.
        let comment = xmp::tags(str::from_utf8(&packet).ok()?)
            .flatten()
            .skip_while(|tag| tag.name() != "exif:UserComment");
        self.is_screenshot |= properties.contains(&("exif:UserComment", SCREENSHOT))
            || comment.take(3).any(|tag| tag.text.trim() == SCREENSHOT);
        Some(())
    }
}
