//! Removes the location from files that consist of chunks: PNG, WebP and GIF.

use super::{Stripper, find, names, readable, wipe_if_location};
use crate::frames::{gif_colour_table_len, gif_data_end};

/// Chunks of a PNG without a location: those of the standard and its extensions, and those of ImageMagick and Apple.
const PNG_PLAIN: [&[u8]; 36] = [
    b"IHDR", b"PLTE", b"IDAT", b"IEND", b"tRNS", b"cHRM", b"gAMA", b"iCCP", b"sBIT", b"sRGB", b"cICP",
    b"mDCV", b"mDCv", b"cLLI", b"cLLi", b"bKGD", b"hIST", b"pHYs", b"sPLT", b"tIME", b"acTL", b"fcTL",
    b"fdAT", b"oFFs", b"pCAL", b"sCAL", b"gIFg", b"gIFt", b"gIFx", b"sTER", b"vpAg", b"caNv", b"orNT",
    b"iDOT", b"CgBI", b"gdAT",
];
/// The same for a WebP.
const WEBP_PLAIN: [&[u8]; 8] = [b"VP8 ", b"VP8L", b"VP8X", b"ALPH", b"ANIM", b"ANMF", b"ICCP", b"C2PA"];
/// Application extensions of a GIF without a location.
const GIF_PLAIN: [&[u8]; 3] = [b"NETSCAPE2.0", b"ANIMEXTS1.0", b"ICCRGBG1012"];
/// The id of content credentials (C2PA); see `credentials` in [`super::jpeg`].
const GIF_CREDENTIALS: &[u8] = b"C2PA_GIF\x01\0\0";
/// The keyword of a PNG's text that is XMP.
const XMP_KEYWORD: &[u8] = b"XML:com.adobe.xmp";
/// Keywords of texts that do not tell where a picture was taken (PNG, 3rd edition, §11.3.3): who made it, when, and with what.
const PLAIN_KEYWORDS: [&[u8]; 7] =
    [b"Author", b"Copyright", b"Creation Time", b"Disclaimer", b"Software", b"Source", b"Warning"];
/// The beginning of ImageMagick's keywords for metadata. The type of the metadata follows; the text has its bytes as hex digits.
const HEX_KEYWORD_HEAD: &[u8] = b"Raw profile type ";

impl Stripper {
    /// Strips the chunks of a PNG (3rd edition, §5). A PNG has no offsets, so a chunk may become shorter.
    pub(super) fn strip_png(&mut self, bytes: &[u8]) -> Option<Vec<u8>> {
        let mut out = bytes.get(..8)?.to_vec();
        // Where `out` has content credentials, and whether they mention a location.
        let (mut credentials, mut credentials_tell) = (Vec::new(), false);
        let mut start = 8;
        loop {
            // A chunk has the length of its data (4 bytes), its kind (4), the data, and a checksum (4).
            let len = u32::from_be_bytes(bytes.get(start..start + 4)?.try_into().ok()?) as usize;
            let kind = bytes.get(start + 4..start + 8)?;
            let data = bytes.get(start + 8..(start + 8).checked_add(len)?)?;
            let chunk = bytes.get(start..start + 12 + len)?;
            start += chunk.len();
            // Content credentials (C2PA).
            if kind == b"caBX" {
                credentials.push(out.len()..out.len() + chunk.len());
                credentials_tell |= names::mentions_location(data);
                out.extend(chunk);
                continue;
            }
            match self.strip_png_chunk(kind, data) {
                Some((_, new_data)) if new_data == data => out.extend(chunk),
                Some((new_kind, new_data)) => {
                    out.extend((new_data.len() as u32).to_be_bytes());
                    let kind_start = out.len();
                    out.extend(new_kind);
                    out.extend(new_data);
                    out.extend(crc(&out[kind_start..]).to_be_bytes());
                }
                None => {}
            }
            if kind == b"IEND" {
                break;
            }
        }
        // Content credentials sign the bytes of the file, so they are no longer valid in a changed one.
        if credentials_tell || out != bytes {
            credentials.into_iter().rev().for_each(|chunk| drop(out.drain(chunk)));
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
                let has_content = out.iter().any(|byte| *byte != 0);
                has_content.then_some((same_kind, out))
            }
            b"tEXt" | b"zTXt" | b"iTXt" => {
                let Some(text_chunk) = TextChunk::read(kind, data, self.text_bytes_max) else {
                    let is_wiped = wipe_if_location(data, &mut out);
                    return (!is_wiped).then_some((same_kind, out));
                };
                let TextChunk { keyword, plain_head, text } = text_chunk;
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
                    self.report_text(&format!("the text {}", readable(keyword)), &text);
                }
                if new_text == text {
                    return Some((same_kind, out));
                }
                // A changed text is written without compression.
                let plain_kind = if kind == b"iTXt" { *b"iTXt" } else { *b"tEXt" };
                Some((plain_kind, [plain_head, new_text].concat()))
            }
            _ => {
                let name = format!("the chunk {}", readable(kind));
                self.strip_unknown(data, &mut out, (!PNG_PLAIN.contains(&kind)).then_some(name));
                (out == data).then_some((same_kind, out))
            }
        }
    }

    /// Strips metadata that ImageMagick wrote as hex digits. `kind` is its type.
    fn strip_hex_metadata(&mut self, kind: &[u8], text: &mut [u8]) {
        // An empty line, a line with the type, one with the length; then the digits.
        let line_ends = text.iter().enumerate().filter(|(_, byte)| **byte == b'\n');
        let digits_start = line_ends.map(|(position, _)| position + 1).nth(2).unwrap_or(text.len());
        let is_digit = |position: &usize| text[*position].is_ascii_hexdigit();
        let digit_positions: Vec<usize> = (digits_start..text.len()).filter(is_digit).collect();
        let digit = |position: usize| char::from(text[position]).to_digit(16).unwrap_or(0) as u8;
        let byte_positions = digit_positions.chunks_exact(2);
        let data: Vec<u8> = byte_positions.map(|pair| digit(pair[0]) << 4 | digit(pair[1])).collect();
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
            for (pair, byte) in digit_positions.chunks_exact(2).zip(out) {
                text[pair[0]] = b"0123456789abcdef"[usize::from(byte >> 4)];
                text[pair[1]] = b"0123456789abcdef"[usize::from(byte & 15)];
            }
        }
    }

    /// Strips the chunks of a WebP (WebP container specification), as far as the size in its header goes.
    pub(super) fn strip_webp(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Option<()> {
        let size = u32::from_le_bytes(bytes.get(4..8)?.try_into().ok()?) as usize;
        // Some writers give too large a size; decoders read such files, too.
        let end = size.checked_add(8)?.min(bytes.len());
        let mut credentials = Vec::new();
        // The header of the file has 12 bytes. A chunk has its kind (4 bytes), the length of its data (4), and the data.
        let mut start = 12;
        while start + 8 <= end {
            let kind = &bytes[start..start + 4];
            let len = u32::from_le_bytes(bytes[start + 4..start + 8].try_into().ok()?) as usize;
            let range = start + 8..(start + 8).checked_add(len)?;
            let (data, data_out) = (bytes.get(range.clone())?, &mut out[range.clone()]);
            match kind {
                b"EXIF" => self.strip_exif(data, data_out),
                b"XMP " => self.strip_xmp(data, data_out),
                kind => {
                    let name = format!("the chunk {}", readable(kind));
                    self.strip_unknown(data, data_out, (!WEBP_PLAIN.contains(&kind)).then_some(name));
                }
            }
            if kind == b"C2PA" {
                credentials.push(range);
            }
            // Data is padded to an even length.
            start += 8 + len.next_multiple_of(2);
        }
        // Data behind the chunks is cut off, as it could be anything. Zeros stay.
        if bytes[end..].iter().any(|byte| *byte != 0) {
            out.truncate(end);
        }
        if out != bytes {
            credentials.into_iter().for_each(|range| out[range].fill(0));
        }
        Some(())
    }

    /// Strips the blocks of a GIF (GIF89a, appendix B), up to its trailer or the end of the file. A GIF has no offsets, so
    /// blocks may be removed.
    pub(super) fn strip_gif(&mut self, bytes: &[u8]) -> Option<Vec<u8>> {
        // The header, and the colour table that may follow it.
        let mut start = 13 + gif_colour_table_len(*bytes.get(10)?);
        let mut out = bytes.get(..start)?.to_vec();
        // Where `out` has content credentials, and whether they mention a location.
        let mut credentials = None;
        while let Some(kind) = bytes.get(start) {
            let end = match (kind, bytes.get(start + 9)) {
                // An extension.
                (0x21, _) => gif_data_end(bytes, start + 2),
                // A frame, with its flags.
                (0x2c, Some(flags)) => gif_data_end(bytes, start + 11 + gif_colour_table_len(*flags)),
                // The trailer.
                (0x3b, _) => start + 1,
                _ => break,
            };
            let block = &bytes[start..end];
            // An application extension begins with an id of 11 bytes.
            let application_id = block.get(3..14).filter(|_| block.starts_with(&[0x21, 0xff, 11]));
            match application_id {
                Some(b"XMP DataXMP") => {
                    // The XMP packet is not split into blocks. The bytes behind it lead a reader of blocks to the end, whichever
                    // byte it takes for a length.
                    if let Some(len) = find(&block[14..], b"\x01\xff\xfe") {
                        let mut block = block.to_vec();
                        self.strip_xmp(&bytes[start + 14..][..len], &mut block[14..][..len]);
                        out.extend(block);
                    }
                }
                Some(id) if names::mentions_location(block) && id != GIF_CREDENTIALS => {}
                Some(id) => {
                    if id == GIF_CREDENTIALS {
                        let range = out.len()..out.len() + block.len();
                        credentials = Some((range, names::mentions_location(block)));
                    } else if !GIF_PLAIN.contains(&id) {
                        self.unread.insert(format!("the extension {}", readable(id)));
                    }
                    out.extend(block);
                }
                // A comment.
                None if block.starts_with(&[0x21, 0xfe]) => {
                    let text = gif_text(&block[2..]);
                    if !names::mentions_location(&text) {
                        self.report_text("the comment", &text);
                        out.extend(block);
                    }
                }
                None => out.extend(block),
            }
            start = end;
            if *kind == 0x3b {
                break;
            }
        }
        if let Some((range, mention_location)) = credentials
            && (mention_location || !bytes.starts_with(&out))
        {
            out.drain(range);
        }
        // Zeros behind the end stay, so that a file without a location is not changed.
        out.extend(bytes[start..].iter().take_while(|byte| **byte == 0));
        Some(out)
    }
}

/// The text of a GIF's comment, which is cut into blocks. Each begins with its length.
fn gif_text(mut blocks: &[u8]) -> Vec<u8> {
    let mut text = Vec::new();
    while let [len @ 1..=u8::MAX, rest @ ..] = blocks {
        let (block, next_blocks) = rest.split_at(rest.len().min(usize::from(*len)));
        text.extend(block);
        blocks = next_blocks;
    }
    text
}

/// The text of a PNG's text chunk, if the chunk has this keyword and the text has at most `text_bytes_max` bytes.
pub(crate) fn png_text(kind: &[u8], data: &[u8], keyword: &[u8], text_bytes_max: usize) -> Option<Vec<u8>> {
    // Not all texts are unpacked, only the wanted one.
    let has_keyword = data.strip_prefix(keyword).is_some_and(|rest| rest.first() == Some(&0));
    if !has_keyword {
        return None;
    }
    let text = TextChunk::read(kind, data, text_bytes_max)?.text;
    (text.len() <= text_bytes_max).then_some(text)
}

/// A text chunk of any of the three types: plain (`tEXt`), packed (`zTXt`), and international (`iTXt`), which may be either.
struct TextChunk<'a> {
    keyword: &'a [u8],
    /// The bytes before the text if it is not packed.
    plain_head: Vec<u8>,
    text: Vec<u8>,
}

impl<'a> TextChunk<'a> {
    fn read(kind: &[u8], data: &'a [u8], text_bytes_max: usize) -> Option<TextChunk<'a>> {
        let (keyword, rest) = split_at_zero(data)?;
        let unpack = |packed: &[u8]| fdeflate::decompress_to_vec_bounded(packed, text_bytes_max).ok();
        match (kind, rest) {
            (b"tEXt", text) => {
                Some(TextChunk { keyword, plain_head: [keyword, &[0]].concat(), text: text.to_vec() })
            }
            // 0 is the only method of compression.
            (b"zTXt", [0, packed @ ..]) => {
                Some(TextChunk { keyword, plain_head: [keyword, &[0]].concat(), text: unpack(packed)? })
            }
            // Whether the text is packed, and by which method.
            (b"iTXt", [is_packed @ (0 | 1), 0, rest @ ..]) => {
                // Before the text stand its language, and the keyword in that language.
                let text = split_at_zero(split_at_zero(rest)?.1)?.1;
                let language_and_keyword = &rest[..rest.len() - text.len()];
                let plain_head = [keyword, &[0, 0, 0], language_and_keyword].concat();
                let text = if *is_packed == 1 { unpack(text)? } else { text.to_vec() };
                Some(TextChunk { keyword, plain_head, text })
            }
            _ => None,
        }
    }
}

/// Splits data at the first zero byte, which is in neither half.
fn split_at_zero(data: &[u8]) -> Option<(&[u8], &[u8])> {
    let zero = data.iter().position(|byte| *byte == 0)?;
    Some((&data[..zero], &data[zero + 1..]))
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
