//! Where a JPEG, a PNG and a WebP have their metadata.

use std::ops::Range;

use super::{Block, Reach, Search};
use crate::jpeg::{
    self, APP1, APP13, PHOTOSHOP_HEAD, Segment, XMP_EXTENSION_HEAD, XMP_EXTENSION_HEAD_LEN, XMP_HEAD,
};
use crate::png::{self, HEX_KEYWORD_HEAD, TextChunk, XMP_KEYWORD};
use crate::{Part, Section, Source, tiff, webp};

/// How much of the end of a PNG is searched in few pieces, in bytes. To step over its pixels would read them all, as they come in
/// small chunks.
const PNG_END_BYTES: u64 = 128 << 10;
/// Longest extended XMP that is read, in bytes. Longer ones are the depth maps and second pictures of phones.
const XMP_EXTENSION_BYTES_MAX: u64 = 1 << 20;

impl Search<'_> {
    pub(super) fn jpeg(&mut self, file: &dyn Source, start: u64) {
        let mut extension = Vec::new();
        let headers = jpeg::headers(file, start);
        for Segment { marker, body } in headers.filter(|segment| matches!(segment.marker, APP1 | APP13)) {
            let content = Section::new(file, body.clone());
            let Some(head) = content.up_to(0, XMP_EXTENSION_HEAD_LEN as u64) else { break };
            let behind = |len: usize| body.start + len as u64..body.end;
            match marker {
                APP1 if head.starts_with(b"Exif\0") => {
                    self.found(Block::Exif, file, behind(tiff::PREFIX.len()))
                }
                APP1 if head.starts_with(XMP_HEAD) => self.found(Block::Xmp, file, behind(XMP_HEAD.len())),
                APP1 if head.starts_with(XMP_EXTENSION_HEAD) && self.reach == Reach::Whole => {
                    if let Some(position) = head.number_at(XMP_EXTENSION_HEAD_LEN as u64 - 4, 4) {
                        extension.push((position, behind(XMP_EXTENSION_HEAD_LEN)));
                    }
                }
                APP13 if head.starts_with(PHOTOSHOP_HEAD) => {
                    self.found(Block::Resources, file, behind(PHOTOSHOP_HEAD.len()))
                }
                _ => {}
            }
        }
        self.xmp_extension(file, extension);
    }

    /// Each piece has its position in the text, and its range in the file.
    fn xmp_extension(&mut self, file: &dyn Source, mut pieces: Vec<(u64, Range<u64>)>) -> Option<()> {
        let len: u64 = pieces.iter().map(|(_, range)| range.end - range.start).sum();
        if (1..=XMP_EXTENSION_BYTES_MAX).contains(&len) {
            pieces.sort_by_key(|(position, _)| *position);
            let texts: Option<Vec<_>> = pieces.into_iter().map(|(_, range)| file.bytes_at(range)).collect();
            self.found_bytes(Block::MoreXmp, &texts?.concat());
        }
        Some(())
    }

    pub(super) fn png(&mut self, file: &dyn Source) -> Option<()> {
        let pixels = self.png_chunks(file, png::CHUNKS_START)?;
        let start = file.size().saturating_sub(PNG_END_BYTES).max(pixels);
        let is_metadata = |bytes: &[u8]| match bytes.split_at(4) {
            (b"eXIf", rest) => [&b"II"[..], b"MM", tiff::PREFIX].iter().any(|head| rest.starts_with(head)),
            (b"iTXt" | b"zTXt" | b"tEXt", rest) => rest == XMP_KEYWORD || rest.starts_with(HEX_KEYWORD_HEAD),
            _ => false,
        };
        let first = file.up_to(start, PNG_END_BYTES)?.windows(4 + XMP_KEYWORD.len()).position(is_metadata)?;
        self.png_chunks(file, start + first as u64 - 4).map(drop)
    }

    /// Returns where the pixels begin, if it stops there.
    fn png_chunks(&mut self, file: &dyn Source, start: u64) -> Option<u64> {
        for chunk in png::chunks(file, start) {
            match &chunk.kind {
                b"IDAT" if self.reach == Reach::FewPieces => return Some(chunk.start),
                b"eXIf" => self.found(Block::Exif, file, chunk.body),
                b"iTXt" | b"zTXt" | b"tEXt" => _ = self.png_text(file, chunk),
                _ => {}
            }
        }
        None
    }

    fn png_text(&mut self, file: &dyn Source, chunk: Part) -> Option<()> {
        let content = Section::new(file, chunk.body);
        let head = content.up_to(0, 32)?;
        let keyword = head.split(|byte| *byte == 0).next()?;
        let block = match (keyword, keyword.strip_prefix(HEX_KEYWORD_HEAD)) {
            (XMP_KEYWORD, _) | (_, Some(b"xmp")) => Block::Xmp,
            (_, Some(b"exif" | b"APP1")) => Block::Exif,
            (_, Some(b"iptc" | b"8bim")) => Block::Iptc,
            _ => return None,
        };
        let data = content.whole()?;
        let mut bytes = self.unpack(|bytes_max| Ok(TextChunk::read(&chunk.kind, &data, bytes_max)?.text))?;
        if keyword != XMP_KEYWORD {
            bytes = png::hex_bytes(&bytes).map(|(byte, _)| byte).collect();
        }
        self.found_bytes(if bytes.starts_with(b"8BIM") { Block::Resources } else { block }, &bytes);
        Some(())
    }

    pub(super) fn webp(&mut self, file: &dyn Source) {
        for chunk in webp::chunks(file, webp::CHUNKS_START) {
            match &chunk.kind {
                b"EXIF" => self.found(Block::Exif, file, chunk.body),
                b"XMP " => self.found(Block::Xmp, file, chunk.body),
                _ => {}
            }
        }
    }
}
