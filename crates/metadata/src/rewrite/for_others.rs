//! The list of what a picture for other people says, beside its pixels and its colour profile. Its EXIF and XMP are written from
//! this list alone, so nothing else of the original can go along: no keyword, no name of a person, no serial number, no preview.

use containers::blocks::{Block, Container, Reach};
use containers::tiff::Tiff;
use containers::{Source, photoshop};

use super::Origin;
use super::exif_block::{Directory, ExifBlock, Value};
use crate::{decode_text, xmp};

// Tags of EXIF (CIPA DC-008, §4.6).
const DESCRIPTION: u16 = 0x010e;
const ARTIST: u16 = 0x013b;
const COPYRIGHT: u16 = 0x8298;
// Data sets of IPTC (IIM 4.2, chapter 6).
const BY_LINE: [u8; 2] = [2, 80];
const COPYRIGHT_NOTICE: [u8; 2] = [2, 116];

/// A longer creator or copyright is left out. All of the metadata has to fit two segments of a JPEG.
const CREDIT_BYTES_MAX: usize = 2000;

/// All that a picture for others says.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ForOthers {
    /// The date, and the place if the user has asked for that.
    pub origin: Origin,
    /// That of the album, and never the one in the original.
    pub caption: Option<String>,
    /// Who took the photo.
    pub creator: Option<String>,
    /// Who has the rights to it.
    pub copyright: Option<String>,
}

impl ForOthers {
    /// Only the creator and the copyright that the photographer has put into a file. XMP counts before IPTC, and that before EXIF.
    pub fn credits_in(file: &[u8]) -> ForOthers {
        let (mut of_xmp, mut of_iptc, mut of_exif) = (Vec::new(), Vec::new(), Vec::new());
        let mut read = |block: Block, content: &dyn Source| {
            match block {
                Block::Xmp => of_xmp.push(xmp::read_credits(&content.whole()?)?),
                Block::Iptc => of_iptc.push(credits_in_iptc(&content.whole()?)),
                Block::Resources => {
                    of_iptc.push(credits_in_iptc(photoshop::resource(&content.whole()?, photoshop::IPTC)?));
                }
                Block::Exif => of_exif.push(credits_in_exif(content)?),
                _ => {}
            }
            Some(())
        };

        // A block that cannot be unpacked states nothing.
        if let Some(container) = Container::of(file) {
            let _ = container.blocks(file, Reach::Whole, |block, content| _ = read(block, content));
        }

        let (creators, copyrights): (Vec<_>, Vec<_>) =
            [of_xmp, of_iptc, of_exif].concat().into_iter().unzip();
        let first = |texts: Vec<String>| {
            let mut texts = texts.iter().map(|text| text.trim());
            texts.find(|text| (1..=CREDIT_BYTES_MAX).contains(&text.len())).map(str::to_owned)
        };
        ForOthers { creator: first(creators), copyright: first(copyrights), ..ForOthers::default() }
    }

    /// The EXIF block, without its prefix. Texts are UTF-8, as the Metadata Working Group recommends.
    pub fn to_exif(&self) -> Option<Vec<u8>> {
        let texts = [(DESCRIPTION, &self.caption), (ARTIST, &self.creator), (COPYRIGHT, &self.copyright)];
        let fields: Vec<_> =
            texts.iter().filter_map(|(tag, text)| Some((*tag, Value::Text(text.as_deref()?)))).collect();

        let origin = self.origin.to_exif();
        if fields.is_empty() {
            return origin;
        }

        let mut block = ExifBlock::new(origin.as_deref());
        block.set(Directory::First, &fields)?;
        Some(block.into_bytes())
    }

    /// The XMP packet. `None` if there are no words.
    pub fn to_xmp(&self) -> Option<Vec<u8>> {
        xmp::write_for_others(self).map(String::into_bytes)
    }
}

/// The creator and the copyright. What is not stated is empty.
fn credits_in_iptc(sets: &[u8]) -> (String, String) {
    let text = |kind| {
        let set = photoshop::data_sets(sets).find(|set| set.kind == kind);
        set.map(|set| decode_text(set.value).into_owned()).unwrap_or_default()
    };
    (text(BY_LINE), text(COPYRIGHT_NOTICE))
}

/// The same for EXIF, where a text ends at its first 0.
fn credits_in_exif(block: &dyn Source) -> Option<(String, String)> {
    let exif = Tiff::with_any_header(block)?;
    let text = |tag| {
        let value = exif.value(&exif.find_first(tag)?, CREDIT_BYTES_MAX + 1)?;
        Some(decode_text(value.split(|byte| *byte == 0).next()?).into_owned())
    };
    Some((text(ARTIST).unwrap_or_default(), text(COPYRIGHT).unwrap_or_default()))
}
