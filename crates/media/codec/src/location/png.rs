//! Removes the location from a PNG (3rd edition, §5).
//!
//! A PNG is a sequence of *chunks*, each named by four letters. It has no offsets, so the chunks are copied to a new file, where
//! they may be shorter or missing. The location may be in the chunk with EXIF, or in a text chunk: as XMP, as other metadata in
//! hex digits, or in words. Texts and chunks that are not known to be harmless are left out.

use containers::in_memory;
use containers::png::{CHUNKS_START, HEX_KEYWORD_HEAD, TextChunk, XMP_KEYWORD, chunks, hex_bytes};

use super::{Stripper, find, names, readable};

/// Chunks of a PNG without a location: those of the standard and its extensions, and those of ImageMagick and Apple.
const PNG_PLAIN: [&[u8]; 36] = [
    b"IHDR", b"PLTE", b"IDAT", b"IEND", b"tRNS", b"cHRM", b"gAMA", b"iCCP", b"sBIT", b"sRGB", b"cICP",
    b"mDCV", b"mDCv", b"cLLI", b"cLLi", b"bKGD", b"hIST", b"pHYs", b"sPLT", b"tIME", b"acTL", b"fcTL",
    b"fdAT", b"oFFs", b"pCAL", b"sCAL", b"gIFg", b"gIFt", b"gIFx", b"sTER", b"vpAg", b"caNv", b"orNT",
    b"iDOT", b"CgBI", b"gdAT",
];
/// Keywords of texts that stay (PNG, 3rd edition, §11.3.3): the caption, and who made the picture, when, and with what.
const PLAIN_KEYWORDS: [&[u8]; 9] = [
    b"Title", b"Description", b"Author", b"Copyright", b"Creation Time", b"Disclaimer", b"Software",
    b"Source", b"Warning",
];

impl Stripper {
    /// Returns the file without the location. `None` if it ends before its last chunk.
    pub(super) fn strip_png(&mut self, bytes: &[u8]) -> Option<Vec<u8>> {
        // The signature of the format.
        let mut out = bytes.get(..8)?.to_vec();
        let mut chunks = chunks(bytes, CHUNKS_START);
        loop {
            let part = chunks.next()?;
            let (kind, data) = (&part.kind[..], &bytes[in_memory(&part.body)]);
            // With its head and its checksum.
            let chunk = bytes.get(in_memory(&(part.start..part.body.end + 4)))?;
            match self.strip_png_chunk(kind, data) {
                Some((_, new_data)) if new_data == data => out.extend(chunk),
                Some((new_kind, new_data)) => {
                    out.extend((new_data.len() as u32).to_be_bytes());
                    let kind_start = out.len();
                    out.extend(new_kind);
                    out.extend(new_data);
                    out.extend(crc(&out[kind_start..]).to_be_bytes());
                }
                // The chunk is left out.
                None => {}
            }
            if kind == b"IEND" {
                break;
            }
        }
        Some(out)
    }

    /// Removes the location from a chunk. Returns its type, which may change, and its content. `None` if the whole chunk is removed.
    fn strip_png_chunk(&mut self, kind: &[u8], data: &[u8]) -> Option<([u8; 4], Vec<u8>)> {
        let same_kind: [u8; 4] = kind.try_into().ok()?;
        let mut out = data.to_vec();
        match kind {
            b"eXIf" => {
                self.strip_exif(data, &mut out);
                // A block that cannot be read has become all zeros.
                let has_content = out.iter().any(|byte| *byte != 0);
                has_content.then_some((same_kind, out))
            }
            b"tEXt" | b"zTXt" | b"iTXt" => self.strip_png_text(same_kind, data),
            _ => {
                let name = format!("the chunk {}", readable(kind));
                self.strip_unknown(data, &mut out, (!PNG_PLAIN.contains(&kind)).then_some(name));
                (out == data).then_some((same_kind, out))
            }
        }
    }

    /// The same for a text chunk.
    fn strip_png_text(&mut self, kind: [u8; 4], data: &[u8]) -> Option<([u8; 4], Vec<u8>)> {
        let TextChunk { keyword, plain_head, text } =
            TextChunk::read(&kind, data, self.text_bytes_max).ok()?;
        let mut new_text = text.clone();
        if keyword == XMP_KEYWORD {
            self.strip_xmp(&text, &mut new_text);
        } else if let Some(metadata_kind) = keyword.strip_prefix(HEX_KEYWORD_HEAD) {
            self.strip_hex_metadata(metadata_kind, &mut new_text);
        } else if names::is_location_property(&String::from_utf8_lossy(keyword))
            || find(keyword, b"GPS").is_some()
            || names::mentions_location(&text)
        {
            return None;
        } else if !PLAIN_KEYWORDS.contains(&keyword) && !keyword.contains(&b':') {
            // Keywords with a colon are properties that programs write, as in `date:create`.
            return None;
        }
        if new_text == text {
            return Some((kind, data.to_vec()));
        }
        // A changed text is written without compression.
        let plain_kind = if kind == *b"iTXt" { *b"iTXt" } else { *b"tEXt" };
        Some((plain_kind, [plain_head, new_text].concat()))
    }

    /// Removes the location from metadata that ImageMagick wrote as hex digits: decodes them, strips the bytes, and writes them
    /// back into the same places of `text`. `kind` is the type of the metadata.
    fn strip_hex_metadata(&mut self, kind: &[u8], text: &mut [u8]) {
        let (data, digit_positions): (Vec<u8>, Vec<[usize; 2]>) = hex_bytes(text).unzip();
        let mut out = data.clone();
        match kind {
            // XMP with the address that stands before it in a JPEG.
            b"exif" | b"APP1" if data.starts_with(b"http") => {
                let xml_start = data.iter().position(|byte| *byte == b'<').unwrap_or(data.len());
                self.strip_xmp(&data[xml_start..], &mut out[xml_start..]);
            }
            b"exif" | b"APP1" => self.strip_exif(&data, &mut out),
            b"xmp" => self.strip_xmp(&data, &mut out),
            b"iptc" | b"8bim" if data.starts_with(b"8BIM") => self.strip_resources(&data, &mut out),
            b"iptc" => super::photoshop::strip_data_sets(&data, &mut out),
            b"icc" | b"icm" => {}
            _ => self.strip_unknown(&data, &mut out, Some(format!("the profile {}", readable(kind)))),
        }
        if out != data {
            for (pair, byte) in digit_positions.into_iter().zip(out) {
                text[pair[0]] = b"0123456789abcdef"[usize::from(byte >> 4)];
                text[pair[1]] = b"0123456789abcdef"[usize::from(byte & 15)];
            }
        }
    }
}

/// CRC-32 as PNG has it (ISO 3309).
pub(super) fn crc(bytes: &[u8]) -> u32 {
    let add_bit = |crc: u32| (crc >> 1) ^ (0xedb8_8320 & (crc & 1).wrapping_neg());
    let add_byte = |crc: u32, byte: &u8| (0..8).fold(crc ^ u32::from(*byte), |crc, _| add_bit(crc));
    !bytes.iter().fold(!0, add_byte)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checksums_are_those_of_every_png() {
        assert_eq!(crc(b"IEND"), 0xae42_6082);
    }
}
