//! The list of what a picture for other people says, beside its pixels and its colour profile. Its EXIF, XMP and IPTC are written from
//! this list alone, so nothing else of the original can go along: no keyword, no name of a person, no serial number, no preview.

use super::Origin;
use super::exif_block::{Directory, ExifBlock, Value};
use super::exif_fields::with_exif;
use crate::credits::{ARTIST, COPYRIGHT};
use crate::{Credits, Sphere, iptc, xmp};

/// A tag of EXIF (CIPA DC-008, §4.6).
const DESCRIPTION: u16 = 0x010e;

/// All that a picture for others says.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ForOthers {
    /// The date, and the place if the user has asked for that.
    pub origin: Origin,
    /// That of the album, and never the one in the original.
    pub caption: Option<String>,
    /// Who took the photo, and who has the rights to it.
    pub credits: Credits,
    /// Present for a photo sphere.
    pub sphere: Option<Sphere>,
}

impl ForOthers {
    /// The EXIF block, without its prefix. Texts are UTF-8, as the Metadata Working Group recommends.
    pub fn to_exif(&self) -> Option<Vec<u8>> {
        let origin = self.origin.to_exif();
        if self.caption.is_none() && self.credits == Credits::default() {
            return origin;
        }

        let block = with_texts(ExifBlock::new(origin.as_deref()), self.caption.as_deref(), &self.credits)?;
        Some(block.into_bytes())
    }

    /// The XMP packet. `None` if it would be empty.
    pub fn to_xmp(&self) -> Option<Vec<u8>> {
        xmp::write_for_others(self).map(String::into_bytes)
    }

    /// The data sets of IPTC, which is all that some newsrooms read. `None` if there would be none.
    pub fn to_iptc(&self) -> Option<Vec<u8>> {
        iptc::write_for_others(self)
    }
}

/// A JPEG, PNG or WebP that has got those of these credits which it lacked.
pub fn with_credits(file: Vec<u8>, credits: &Credits) -> Vec<u8> {
    if *credits == Credits::default() {
        return file;
    }

    let own = Credits::of_bytes(&file);
    let all = own.clone().or(credits.clone());
    if all == own {
        return file;
    }
    with_exif(&file, &|block| with_texts(block, None, &all)).unwrap_or(file)
}

fn with_texts(mut block: ExifBlock, caption: Option<&str>, credits: &Credits) -> Option<ExifBlock> {
    let artist = credits.artist();
    let texts = [(DESCRIPTION, caption), (ARTIST, artist.as_deref()), (COPYRIGHT, credits.rights.as_deref())];
    let fields: Vec<_> =
        texts.into_iter().filter_map(|(tag, text)| Some((tag, Value::Text(text?)))).collect();

    block.set(Directory::First, &fields)?;
    Some(block)
}
