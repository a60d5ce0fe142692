//! Where HEIC, AVIF, JPEG XL, Canon's CR3, MP4 and MOV have their metadata.

use std::ops::Range;

use super::{Block, Reach, Search};
use crate::boxes::{XMP_UUID, boxes_in, find_in, make_box, unpack_brotli};
use crate::heif;
use crate::source::{Part, Section, Source, array};

/// Most bytes that are read of a box `meta` or `udta`. Only pictures and sensor data make them longer.
const BOX_BYTES_MAX: u64 = 1 << 20;

impl Search<'_> {
    pub(super) fn boxes(&mut self, file: &dyn Source) {
        for Part { kind, body, .. } in boxes_in(file, 0..file.size()) {
            match &kind {
                b"moof" if self.reach == Reach::FewPieces => break,
                b"meta" => _ = self.items(file, body),
                b"moov" => self.index(file, body),
                b"Exif" => _ = self.exif_item(file, body),
                b"xml " => self.found(Block::Xmp, file, body),
                b"uuid" if array(file, body.start) == Some(XMP_UUID) => {
                    self.found(Block::Xmp, file, body.start + 16..body.end)
                }
                b"brob" => _ = self.packed_box(file, body),
                _ => {}
            }
        }
    }

    /// JPEG XL's: the kind of the box that it stands for, and that box's content in Brotli (ISO/IEC 18181-2).
    fn packed_box(&mut self, file: &dyn Source, body: Range<u64>) -> Option<()> {
        let kind = array::<4>(file, body.start).filter(|kind| matches!(kind, b"Exif" | b"xml "))?;
        let packed = file.bytes_at(body.start + 4..body.end)?;
        let content = self.unpack(|bytes_max| unpack_brotli(&packed, bytes_max))?;
        match &kind {
            b"Exif" => self.exif_item(&content[..], 0..content.size())?,
            _ => self.found_bytes(Block::Xmp, &content),
        }
        Some(())
    }

    fn items(&mut self, file: &dyn Source, meta: Range<u64>) -> Option<()> {
        let start = usize::try_from(meta.start).ok()?;
        let [exif, xmp] = heif::metadata_items(&Section::new(file, meta).up_to(0, BOX_BYTES_MAX)?, start);
        if let Some(item) = exif.into_iter().next() {
            self.exif_item(file, item);
        }
        xmp.into_iter().for_each(|item| self.found(Block::Xmp, file, item));
        Some(())
    }

    /// A number of 4 bytes says how many more stand before the EXIF.
    fn exif_item(&mut self, file: &(impl Source + ?Sized), item: Range<u64>) -> Option<()> {
        let skipped = file.number_at(item.start, 4)?;
        self.found(Block::Exif, file, item.start + 4 + skipped..item.end);
        Some(())
    }

    /// Most of a film's index is the tables of its tracks, which are left out.
    fn index(&mut self, file: &dyn Source, index: Range<u64>) {
        let (mut metadata, mut xmp) = (Vec::new(), None);
        for Part { kind, body, .. } in boxes_in(file, index) {
            match &kind {
                b"meta" | b"udta" if metadata.size() < 2 * BOX_BYTES_MAX => {
                    let content = Section::new(file, body.clone());
                    metadata.extend(make_box(&kind, &content.up_to(0, BOX_BYTES_MAX).unwrap_or_default()));
                    xmp = xmp.or_else(|| find_in(file, body, b"XMP_"));
                }
                // Canon has each directory of EXIF in a box of its own, behind an id of 16 bytes.
                b"uuid" => {
                    for directory in boxes_in(file, body.start + 16..body.end) {
                        match &directory.kind {
                            b"CMT1" => self.found(Block::Exif, file, directory.body),
                            b"CMT4" => self.found(Block::Gps, file, directory.body),
                            _ => {}
                        }
                    }
                }
                _ => {}
            }
        }
        self.found_bytes(Block::FilmIndex, &metadata);
        if let Some(xmp) = xmp {
            self.found(Block::Xmp, file, xmp);
        }
    }
}
