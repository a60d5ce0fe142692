//! Finds EXIF and XMP behind the pixels of a PNG. Some programs write them there, but the decoder reads only what stands before
//! the pixels.

use crate::boxes::read_number;
use crate::jpeg_metadata::XMP_BYTES_MAX;
use crate::png_text::png_text;

/// The EXIF block and the XMP packet behind the pixels. An XMP packet that is too long for a filtered picture to keep is left out.
pub(crate) fn exif_and_xmp_behind_pixels(png: &[u8]) -> (Option<Vec<u8>>, Option<Vec<u8>>) {
    let (mut exif, mut xmp, mut is_behind_pixels) = (None, None, false);
    // The chunks follow the signature of 8 bytes. Each has its length (4 bytes), its kind (4), its data, and a checksum (4).
    let mut chunk_start = 8_usize;
    while let Some(len) = read_number(png, chunk_start, 4).and_then(|len| usize::try_from(len).ok()) {
        let kind_and_data = png.get(chunk_start + 4..).and_then(|rest| rest.get(..len.checked_add(4)?));
        let Some((kind, data)) = kind_and_data.and_then(|bytes| bytes.split_at_checked(4)) else { break };
        match kind {
            b"IDAT" => is_behind_pixels = true,
            b"IEND" => break,
            b"eXIf" if is_behind_pixels && exif.is_none() => exif = Some(data.to_vec()),
            b"tEXt" | b"zTXt" | b"iTXt" if is_behind_pixels && xmp.is_none() => {
                xmp = png_text(kind, data, b"XML:com.adobe.xmp", XMP_BYTES_MAX);
            }
            _ => {}
        }
        chunk_start += 12 + len;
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
