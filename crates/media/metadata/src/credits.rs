//! Who has taken a photo, and who has the rights to it, wherever programs put that.

use std::io::{Cursor, Read, Seek};

use containers::blocks::{Block, Container, Reach};
use containers::png::{self, TextChunk};
use containers::tiff::Tiff;
use containers::{Budget, Pieces, Source, photoshop};
use serde::{Deserialize, Serialize};

use crate::embedded::{plain_text, wide_text};
use crate::{decode_text, iptc, read_xmp};

// Tags of EXIF (CIPA DC-008, §4.6), and one of Windows.
pub(crate) const ARTIST: u16 = 0x013b;
pub(crate) const COPYRIGHT: u16 = 0x8298;
pub(crate) const WINDOWS_AUTHOR: u16 = 0x9c9d;

/// Longer creators or rights are left out. They have to fit a note of an album, and the segments of a JPEG.
const BYTES_MAX: usize = 2000;
/// EXIF has one text for all creators. The Metadata Working Group separates them so.
const SEPARATOR: &str = "; ";

/// The creators and the rights of a photo.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credits {
    /// Its photographers, in the order in which they are named.
    pub creators: Vec<String>,
    /// Its copyright notice.
    pub rights: Option<String>,
}

impl Credits {
    /// Leaves out the blanks with which cameras fill these fields.
    pub fn new(creators: impl IntoIterator<Item: AsRef<str>>, rights: Option<&str>) -> Credits {
        let names = creators.into_iter().map(|name| name.as_ref().trim().to_owned());
        let mut creators: Vec<String> = names.filter(|name| !name.is_empty()).collect();
        if creators.join(SEPARATOR).len() > BYTES_MAX {
            creators = Vec::new();
        }

        let rights = rights.map(str::trim).filter(|text| (1..=BYTES_MAX).contains(&text.len()));
        Credits { creators, rights: rights.map(str::to_owned) }
    }

    /// What a file states. XMP counts first, then IPTC, EXIF, and the texts of a PNG.
    pub fn read(file: impl Read + Seek) -> Credits {
        let Ok(file) = Pieces::of_file(file, Budget::METADATA) else { return Credits::default() };
        let Some(container) = Container::of(&file) else { return Credits::default() };

        let (mut of_xmp, mut of_iptc, mut of_exif) = (Vec::new(), Vec::new(), Vec::new());
        let mut read_block = |block: Block, content: &dyn Source| {
            match block {
                Block::Xmp => of_xmp.push(read_xmp(&content.whole()?).ok()?.credits),
                Block::Iptc => of_iptc.push(iptc::read_credits(&content.whole()?)),
                Block::Resources => {
                    of_iptc
                        .push(iptc::read_credits(photoshop::resource(&content.whole()?, photoshop::IPTC)?));
                }
                Block::Exif => of_exif.push(in_exif(content)?),
                _ => {}
            }
            Some(())
        };
        // A block that cannot be unpacked states nothing.
        let _ = container.blocks(&file, Reach::Whole, |block, content| _ = read_block(block, content));

        let of_texts = Vec::from_iter((container == Container::Png).then(|| in_png_texts(&file)));
        [of_xmp, of_iptc, of_exif, of_texts].into_iter().flatten().fold(Credits::default(), Credits::or)
    }

    /// The same for a file in memory.
    pub fn of_bytes(file: &[u8]) -> Credits {
        Credits::read(Cursor::new(file))
    }

    /// These credits, with their gaps filled from others.
    #[must_use]
    pub fn or(self, others: Credits) -> Credits {
        let creators = if self.creators.is_empty() { others.creators } else { self.creators };
        Credits { creators, rights: self.rights.or(others.rights) }
    }

    /// All creators as one text.
    pub(crate) fn artist(&self) -> Option<String> {
        (!self.creators.is_empty()).then(|| self.creators.join(SEPARATOR))
    }
}

fn in_exif(block: &dyn Source) -> Option<Credits> {
    let exif = Tiff::with_any_header(block)?;
    let value = |tag| exif.value(&exif.find_first(tag)?, 2 * BYTES_MAX + 2);

    let artist = value(ARTIST).map(|bytes| plain_text(&bytes)).unwrap_or_default();
    let rights = value(COPYRIGHT).map(|bytes| plain_text(&bytes));
    let author = value(WINDOWS_AUTHOR).map(|bytes| wide_text(&bytes)).unwrap_or_default();

    Some(Credits::new(artist.split(';'), rights.as_deref()).or(Credits::new(author.split(';'), None)))
}

fn in_png_texts(file: &Pieces<'_>) -> Credits {
    let text_under = |keyword: &str| {
        let mut texts = png::headers(file).filter(|chunk| matches!(&chunk.kind, b"tEXt" | b"zTXt" | b"iTXt"));
        texts.find_map(|chunk| {
            let content = file.bytes_at(chunk.body)?;
            let text = TextChunk::read(&chunk.kind, &content, BYTES_MAX).ok()?;
            (text.keyword == keyword.as_bytes()).then(|| decode_text(&text.text).into_owned())
        })
    };
    Credits::new(text_under("Author"), text_under("Copyright").as_deref())
}
