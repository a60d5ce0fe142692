//! The *chunks* of a PNG (3rd edition, §5.3), and the texts in them (§11.3.3):
//!
//! ```text
//! chunk  length (4 bytes) | kind (4) | content | checksum (4)
//! tEXt   keyword | 0 | text
//! zTXt   keyword | 0 | method | packed text
//! iTXt   keyword | 0 | is packed | method | language | 0 | translated keyword | 0 | text, packed or not
//! ```

use fdeflate::{BoundedDecompressionError, decompress_to_vec_bounded};

use crate::UnpackError;
use crate::source::{Part, Source, array};

/// Where the first chunk begins: behind the signature.
pub const CHUNKS_START: u64 = 8;
/// The keyword of a text that is XMP.
pub const XMP_KEYWORD: &[u8] = b"XML:com.adobe.xmp";
/// The beginning of ImageMagick's keywords for metadata. The type of the metadata follows; the text has its bytes as hex digits.
pub const HEX_KEYWORD_HEAD: &[u8] = b"Raw profile type ";

/// The chunks from `start` on, up to and with `IEND`.
pub fn chunks<S: Source + ?Sized>(file: &S, start: u64) -> impl Iterator<Item = Part> {
    let mut next = Some(start);
    std::iter::from_fn(move || {
        let start = next?;
        let [a, b, c, d, kind @ ..] = array::<8>(file, start)?;
        let end = start + 8 + u64::from(u32::from_be_bytes([a, b, c, d]));
        next = (kind != *b"IEND").then_some(end + 4);
        Some(Part::new(kind, start, start + 8..end, file.size()))
    })
}

/// The chunks that stand before the pixels.
pub fn headers<S: Source + ?Sized>(file: &S) -> impl Iterator<Item = Part> {
    chunks(file, CHUNKS_START).take_while(|chunk| chunk.kind != *b"IDAT")
}

/// A text chunk of any of the three kinds.
pub struct TextChunk<'a> {
    /// Says what the text is, such as `Author`.
    pub keyword: &'a [u8],
    /// What must stand before the text if the chunk is written again without compression.
    pub plain_head: Vec<u8>,
    /// The text, unpacked.
    pub text: Vec<u8>,
}

impl<'a> TextChunk<'a> {
    /// Reads the content of a chunk whose text has at most `bytes_max` bytes.
    pub fn read(kind: &[u8], data: &'a [u8], bytes_max: usize) -> Result<TextChunk<'a>, UnpackError> {
        let (keyword, rest) = split_at_zero(data)?;
        // 0 is the only method of compression.
        let (is_packed, between, text) = match (kind, rest) {
            (b"tEXt", text) => (false, Vec::new(), text),
            (b"zTXt", [0, packed @ ..]) => (true, Vec::new(), packed),
            (b"iTXt", [is_packed @ (0 | 1), 0, rest @ ..]) => {
                let text = split_at_zero(split_at_zero(rest)?.1)?.1;
                (*is_packed == 1, [&[0, 0], &rest[..rest.len() - text.len()]].concat(), text)
            }
            _ => return Err(UnpackError::Damaged),
        };
        let text = match is_packed {
            true => decompress_to_vec_bounded(text, bytes_max).map_err(|error| match error {
                BoundedDecompressionError::OutputTooLarge { .. } => UnpackError::TooLarge,
                BoundedDecompressionError::DecompressionError { .. } => UnpackError::Damaged,
            })?,
            false => text.to_vec(),
        };
        if text.len() > bytes_max {
            return Err(UnpackError::TooLarge);
        }
        Ok(TextChunk { keyword, plain_head: [keyword, &[0], &between].concat(), text })
    }
}

/// Splits data at the first zero byte, which is in neither half.
fn split_at_zero(data: &[u8]) -> Result<(&[u8], &[u8]), UnpackError> {
    let zero = data.iter().position(|byte| *byte == 0).ok_or(UnpackError::Damaged)?;
    Ok((&data[..zero], &data[zero + 1..]))
}

/// The bytes in a text of ImageMagick's, each with the positions of its two hex digits. These follow an empty line, a line with
/// the type, and one with the length.
pub fn hex_bytes(text: &[u8]) -> impl Iterator<Item = (u8, [usize; 2])> {
    let hex = text.splitn(4, |byte| *byte == b'\n').nth(3).unwrap_or_default();
    let digit = |position: usize| Some((char::from(text[position]).to_digit(16)? as u8, position));
    let mut digits = (text.len() - hex.len()..text.len()).filter_map(digit);
    std::iter::from_fn(move || {
        let ((high, first), (low, second)) = (digits.next()?, digits.next()?);
        Some((high << 4 | low, [first, second]))
    })
}
