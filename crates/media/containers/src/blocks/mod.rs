//! Finds the *blocks* of metadata in a photo or film, stepping over its pictures. Where they lie is in part 3 of the XMP
//! specification, "Storage in Files". Damage ends the search; what was found until then counts.

mod in_boxes;
mod in_pictures;

use std::ops::Range;

use crate::source::{Section, Source, array};
use crate::{UnpackError, tiff};

/// Most blocks of one file that are unpacked.
pub const UNPACKED_MAX: usize = 16;

/// What a block is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Block {
    /// A [`tiff::Tiff`] with EXIF. Of a TIFF or RAW, that is the file itself.
    Exif,
    /// A [`tiff::Tiff`] whose first directory is that of GPS.
    Gps,
    /// An XMP packet. Gain maps and the like have their own, in a HEIC often before that of the picture.
    Xmp,
    /// XMP that only adds to the packet: what did not fit into it, or a copy within EXIF.
    MoreXmp,
    /// The data sets of IPTC.
    Iptc,
    /// Photoshop's resources, or the next piece of them.
    Resources,
    /// The index of a film without its tracks, for [`crate::quicktime`].
    FilmIndex,
}

/// The kinds of containers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Container {
    /// A JPEG that begins at this position: Fujifilm's RAW leaves its metadata to one.
    Jpeg(u64),
    /// A PNG.
    Png,
    /// A WebP.
    Webp,
    /// A TIFF, and most camera RAW.
    Tiff,
    /// A JPEG XL with boxes.
    JpegXl,
    /// HEIC, AVIF, Canon's CR3, MP4 and MOV.
    Boxes,
}

impl Container {
    /// Tells it by the first bytes.
    pub fn of(file: &(impl Source + ?Sized)) -> Option<Container> {
        Some(match &array::<12>(file, 0)? {
            [0xff, 0xd8, ..] => Container::Jpeg(0),
            b"FUJIFILMCCD-" => Container::Jpeg(file.number_at(84, 4)?),
            [0x89, b'P', b'N', b'G', ..] => Container::Png,
            [b'R', b'I', b'F', b'F', .., b'W', b'E', b'B', b'P'] => Container::Webp,
            // Canon's CRW only begins like a TIFF.
            head if head.ends_with(b"HEAPCC") => return None,
            [b'I', b'I', ..] | [b'M', b'M', ..] | [0, b'M', b'R', b'M', ..] => Container::Tiff,
            head => match &head[4..8] {
                b"JXL " => Container::JpegXl,
                b"ftyp" | b"moov" | b"mdat" | b"wide" | b"free" | b"skip" | b"pnot" => Container::Boxes,
                _ => return None,
            },
        })
    }

    /// Calls `visit` with each block of such a file, and with its content, which is mostly not read until `visit` does so. Fails at
    /// the end if a compressed block had to be left out.
    pub fn blocks(
        self,
        file: &(impl Source + ?Sized),
        reach: Reach,
        mut visit: impl FnMut(Block, &dyn Source),
    ) -> Result<(), UnpackError> {
        let file = &Section::new(file, 0..u64::MAX);
        let mut search =
            Search { reach, visit: &mut visit, unpacked_count: 0, unpacked_bytes: 0, outcome: Ok(()) };
        match self {
            Container::Jpeg(start) => search.jpeg(file, start),
            Container::Png => _ = search.png(file),
            Container::Webp => search.webp(file),
            Container::Tiff => {
                let inner =
                    [(tiff::XMP, Block::Xmp), (tiff::IPTC, Block::Iptc), (tiff::PHOTOSHOP, Block::Resources)];
                search.tiff(&Section::new(file, tiff::start_in_raw(file) as u64..u64::MAX), &inner);
            }
            Container::JpegXl | Container::Boxes => search.boxes(file),
        }
        search.outcome
    }
}

/// How far a search goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// Through the whole file.
    Whole,
    /// Where few pieces get to: neither through the pixels of a PNG, nor the fragments of a film, nor extended XMP.
    FewPieces,
}

impl Reach {
    /// Most bytes that the compressed blocks of a file are unpacked to.
    pub const fn unpacked_bytes_max(self) -> usize {
        match self {
            Reach::Whole => 8 << 20,
            Reach::FewPieces => 1 << 20,
        }
    }
}

/// Its methods return `None` where the file ends or makes no sense, which nobody needs to know.
struct Search<'a> {
    reach: Reach,
    visit: &'a mut dyn FnMut(Block, &dyn Source),
    unpacked_count: usize,
    unpacked_bytes: usize,
    outcome: Result<(), UnpackError>,
}

impl Search<'_> {
    fn found(&mut self, block: Block, file: &(impl Source + ?Sized), range: Range<u64>) {
        let content = Section::new(file, range);
        if block == Block::Exif {
            let prefix = content.up_to(0, tiff::PREFIX.size()).filter(|head| **head == *tiff::PREFIX);
            let start = prefix.map_or(0, |prefix| prefix.size());
            self.tiff(&Section::new(&content, start..u64::MAX), &[(tiff::XMP, Block::MoreXmp)]);
        } else {
            (self.visit)(block, &content);
        }
    }

    fn found_bytes(&mut self, block: Block, bytes: &[u8]) {
        self.found(block, bytes, 0..bytes.size());
    }

    /// `inner` has the tags of the entries that are blocks themselves.
    fn tiff(&mut self, content: &dyn Source, inner: &[(u16, Block)]) {
        let Some(tiff) = tiff::Tiff::with_any_header(content) else { return };
        (self.visit)(Block::Exif, content);
        for (tag, block) in inner {
            if let Some(range) = tiff.find_first(*tag).and_then(|entry| tiff.value_range(&entry)) {
                (self.visit)(*block, &Section::new(content, range.start as u64..range.end as u64));
            }
        }
    }

    /// Calls `unpack` with the number of bytes that it may make.
    fn unpack(&mut self, unpack: impl FnOnce(usize) -> Result<Vec<u8>, UnpackError>) -> Option<Vec<u8>> {
        self.unpacked_count += 1;
        let bytes = match self.unpacked_count {
            ..=UNPACKED_MAX => unpack(self.reach.unpacked_bytes_max() - self.unpacked_bytes),
            _ => Err(UnpackError::TooLarge),
        };
        let bytes = bytes.map_err(|error| self.outcome = Err(error)).ok()?;
        self.unpacked_bytes += bytes.len();
        Some(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unpacking_holds_at_its_limits_and_refuses_one_more() {
        let search = |count, len| {
            let text = [&b"XML:com.adobe.xmp\0\0"[..], &fdeflate::compress_to_vec(&vec![0; len])].concat();
            let chunk = [&(text.len() as u32).to_be_bytes()[..], b"zTXt", &text, &[0; 4]].concat();
            let (file, mut found) = ([vec![0; 8], chunk.repeat(count)].concat(), 0);
            (Container::Png.blocks(&file[..], Reach::FewPieces, |_, _| found += 1), found)
        };
        assert_eq!(search(UNPACKED_MAX, 1), (Ok(()), UNPACKED_MAX));
        assert_eq!(search(UNPACKED_MAX + 1, 1), (Err(UnpackError::TooLarge), UNPACKED_MAX));
        let half = Reach::FewPieces.unpacked_bytes_max() / 2;
        assert_eq!(search(2, half), (Ok(()), 2));
        assert_eq!(search(2, half + 1), (Err(UnpackError::TooLarge), 1));
    }
}
