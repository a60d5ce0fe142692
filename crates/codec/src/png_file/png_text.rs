//! Reads the text chunks of a PNG. Each has a keyword that says what the text is, such as `Author` or `XML:com.adobe.xmp`, and a
//! text that may be compressed (PNG, 3rd edition, §11.3.3):
//!
//! ```text
//! tEXt   keyword | 0 | text
//! zTXt   keyword | 0 | method | packed text
//! iTXt   keyword | 0 | is packed | method | language | 0 | translated keyword | 0 | text, packed or not
//! ```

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
pub(crate) struct TextChunk<'a> {
    pub keyword: &'a [u8],
    /// What must stand before the text if the chunk is written again without compression.
    pub plain_head: Vec<u8>,
    pub text: Vec<u8>,
}

impl<'a> TextChunk<'a> {
    /// `None` if the chunk is damaged, or if its text unpacks to more than `text_bytes_max` bytes.
    pub fn read(kind: &[u8], data: &'a [u8], text_bytes_max: usize) -> Option<TextChunk<'a>> {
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
