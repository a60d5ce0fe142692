//! Finds EXIF and XMP behind the pixels of a PNG. Some programs write them there, but the decoder reads only what stands before
//! the pixels.

use containers::in_memory;
use containers::png::{CHUNKS_START, TextChunk, XMP_KEYWORD, chunks};

use crate::jpeg_metadata::XMP_BYTES_MAX;

/// The EXIF block and the XMP packet behind the pixels. An XMP packet that is too long for a filtered picture to keep is left out.
pub(crate) fn exif_and_xmp_behind_pixels(png: &[u8]) -> (Option<Vec<u8>>, Option<Vec<u8>>) {
    let (mut exif, mut xmp) = (None, None);
    for chunk in chunks(png, CHUNKS_START).skip_while(|it| it.kind != *b"IDAT").filter(|it| it.is_whole) {
        let data = &png[in_memory(&chunk.body)];
        let is_xmp = matches!(data.strip_prefix(XMP_KEYWORD), Some([0, ..]));
        match &chunk.kind {
            b"eXIf" if exif.is_none() => exif = Some(data.to_vec()),
            kind if is_xmp && xmp.is_none() => {
                xmp = TextChunk::read(kind, data, XMP_BYTES_MAX).ok().map(|it| it.text)
            }
            _ => {}
        }
    }
    (exif, xmp)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn png(chunks: &[(&[u8; 4], &[u8])]) -> Vec<u8> {
        let chunk = |(kind, data): &(&[u8; 4], &[u8])| {
            [&(data.len() as u32).to_be_bytes()[..], *kind, data, &[0; 4]].concat()
        };
        [b"\x89PNG\r\n\x1a\n".to_vec(), chunks.iter().flat_map(chunk).collect()].concat()
    }

    #[test]
    fn what_stands_behind_the_pixels_is_found() {
        let xmp = b"XML:com.adobe.xmp\0\0\0\0\0<x/>";
        let file = png(&[
            (b"eXIf", b"before"),
            (b"IDAT", b"1"),
            (b"IDAT", b"2"),
            (b"eXIf", b"II"),
            (b"iTXt", xmp),
            (b"IEND", b""),
        ]);
        assert_eq!(exif_and_xmp_behind_pixels(&file), (Some(b"II".to_vec()), Some(b"<x/>".to_vec())));
        assert_eq!(exif_and_xmp_behind_pixels(&png(&[(b"eXIf", b"before"), (b"IDAT", b"1")])), (None, None));
        // Chunks behind the end of the picture are ignored.
        assert_eq!(
            exif_and_xmp_behind_pixels(&png(&[(b"IDAT", b"1"), (b"IEND", b""), (b"eXIf", b"II")])),
            (None, None)
        );
        for cut in 0..file.len() {
            exif_and_xmp_behind_pixels(&file[..cut]);
        }
        let long = [&b"XML:com.adobe.xmp\0"[..], &vec![b' '; XMP_BYTES_MAX + 1]].concat();
        assert_eq!(exif_and_xmp_behind_pixels(&png(&[(b"IDAT", b"1"), (b"tEXt", &long)])), (None, None));
    }
}
