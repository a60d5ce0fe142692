//! Changes the EXIF or the XMP of a JPEG, PNG or WebP, and gives the file such a block if it has none.

use containers::blocks::Container;
use containers::tiff::{self, Tiff};
use containers::{in_memory, jpeg, png, webp, xmp};

use super::exif_block::{Directory, ExifBlock, Value};
use super::{PNG_HEADER_END, png_chunk, with_png_chunk};
use crate::Orientation;

const IMAGE_ID: u16 = 0x800d;
pub(super) const JPEG_PREFIX: &[u8] = b"Exif\0\0";
const JPEG_APP0: u8 = 0xe0;
/// Flags in a WebP's chunk `VP8X` (RFC 9649, §2.7).
const WEBP_HAS_XMP: u8 = 0x04;
const WEBP_HAS_EXIF: u8 = 0x08;
const WEBP_HAS_ALPHA: u8 = 0x10;

/// Makes the new block of the old one.
type Change<'a> = &'a dyn Fn(ExifBlock) -> Option<ExifBlock>;

/// A JPEG that programs show turned clockwise by so many more degrees. `None` if it is no JPEG, or its EXIF has no room.
pub fn turned_jpeg(file: &[u8], degrees: u16) -> Option<Vec<u8>> {
    if Container::of(file)? != Container::Jpeg(0) {
        return None;
    }

    let exif = jpeg_segment(file, JPEG_PREFIX).and_then(|body| Tiff::new(&file[body]));
    let stored = Orientation::new(exif.map_or(1, |exif| exif.orientation()).into())?;
    let orientation = Value::Short(stored.turned(degrees).number().into());
    let mut turned = with_fields(file, &[(tiff::ORIENTATION, orientation)])?;

    // Some programs prefer the orientation in XMP.
    if let Some(body) = jpeg_segment(&turned, jpeg::XMP_HEAD) {
        let packet = &mut turned[body.start + jpeg::XMP_HEAD.len()..body.end];
        if let Some(mut rest) = xmp::without_properties(packet, |name| name == "tiff:Orientation") {
            rest.resize(packet.len(), b' ');
            packet.copy_from_slice(&rest);
        }
    }
    Some(turned)
}

/// The file with this text as its `ImageID`. `None` if it has no place for that.
pub fn with_image_id(file: &[u8], id: &str) -> Option<Vec<u8>> {
    with_fields(file, &[(IMAGE_ID, Value::Text(id))])
}

/// The file with these fields in the first directory.
pub(super) fn with_fields(file: &[u8], fields: &[(u16, Value<'_>)]) -> Option<Vec<u8>> {
    with_exif(file, &|mut block| block.set(Directory::First, fields).map(|()| block))
}

/// The file with changed EXIF. `None` if it has another format, or no room for the new block.
pub(super) fn with_exif(file: &[u8], change: Change<'_>) -> Option<Vec<u8>> {
    match Container::of(file)? {
        Container::Jpeg(0) => jpeg_with_exif(file, change),
        Container::Webp => {
            let block = change(ExifBlock::new(webp_chunk(file, b"EXIF")))?.into_bytes();
            webp_with_metadata(file, Some(&block), webp_chunk(file, b"XMP "))
        }
        Container::Png => {
            let old = png::chunks(file, png::CHUNKS_START).find(|chunk| chunk.kind == *b"eXIf");
            let old_block = old.and_then(|chunk| file.get(in_memory(&chunk.body)));
            with_png_chunk(file, b"eXIf", &change(ExifBlock::new(old_block))?.into_bytes())
        }
        _ => None,
    }
}

/// The file with this XMP packet. A PNG must have none yet. `None` if it has another format, or no room for the packet.
pub(super) fn with_xmp(file: &[u8], packet: &[u8]) -> Option<Vec<u8>> {
    match Container::of(file)? {
        Container::Jpeg(0) => jpeg_with_segment(file, jpeg::XMP_HEAD, packet),
        Container::Webp => webp_with_metadata(file, webp_chunk(file, b"EXIF"), Some(packet)),
        Container::Png => {
            // Five zeros follow the keyword of a text that is not compressed and names no language.
            let chunk = png_chunk(b"iTXt", &[png::XMP_KEYWORD, &[0; 5], packet].concat());
            let (header, rest) = file.split_at_checked(PNG_HEADER_END)?;
            Some([header, &chunk, rest].concat())
        }
        _ => None,
    }
}

/// The content of the first segment of EXIF or XMP that begins so.
fn jpeg_segment(file: &[u8], head: &[u8]) -> Option<std::ops::Range<usize>> {
    let segments = jpeg::headers(file, 0).filter(|segment| segment.marker == jpeg::APP1);
    segments.map(|segment| in_memory(&segment.body)).find(|body| file[body.clone()].starts_with(head))
}

fn jpeg_with_exif(file: &[u8], change: Change<'_>) -> Option<Vec<u8>> {
    let old = jpeg_segment(file, JPEG_PREFIX).map(|body| &file[body]);
    jpeg_with_segment(file, JPEG_PREFIX, &change(ExifBlock::new(old))?.into_bytes())
}

/// A JPEG with this content in the segment that begins with `head`.
fn jpeg_with_segment(file: &[u8], head: &[u8], content: &[u8]) -> Option<Vec<u8>> {
    let length = u16::try_from(2 + head.len() + content.len()).ok()?;

    // JFIF has to stay the first segment, and EXIF the next.
    let jfif = jpeg::segment_at(file, 2).filter(|segment| segment.marker == JPEG_APP0);
    let behind_jfif = jfif.map_or(2, |segment| segment.body.end as usize);
    let behind_exif = jpeg_segment(file, JPEG_PREFIX).map_or(behind_jfif, |body| body.end);
    let old = jpeg_segment(file, head);
    let (start, end) = old.map_or((behind_exif, behind_exif), |body| (body.start - 4, body.end));

    Some([&file[..start], &[0xff, jpeg::APP1], &length.to_be_bytes(), head, content, &file[end..]].concat())
}

fn webp_chunk<'a>(file: &'a [u8], kind: &[u8; 4]) -> Option<&'a [u8]> {
    let chunk = webp::chunks(file, webp::CHUNKS_START).find(|chunk| chunk.kind == *kind)?;
    file.get(in_memory(&chunk.body))
}

fn webp_with_metadata(file: &[u8], exif: Option<&[u8]>, xmp: Option<&[u8]>) -> Option<Vec<u8>> {
    let mut header = match webp_chunk(file, b"VP8X") {
        Some(header) => header.to_vec(),
        None => match webp_chunk(file, b"VP8L") {
            Some(lossless) => extended_webp_header(lossless)?,
            None => extended_header_of_lossy(webp_chunk(file, b"VP8 ")?)?,
        },
    };
    *header.first_mut()? |= exif.map_or(0, |_| WEBP_HAS_EXIF) | xmp.map_or(0, |_| WEBP_HAS_XMP);

    let mut out = b"RIFF\0\0\0\0WEBP".to_vec();
    let mut push = |kind: &[u8; 4], body: &[u8]| {
        out.extend(kind);
        out.extend((body.len() as u32).to_le_bytes());
        out.extend(body);
        out.resize(out.len().next_multiple_of(2), 0);
    };

    push(b"VP8X", &header);
    for chunk in webp::chunks(file, webp::CHUNKS_START)
        .filter(|chunk| !matches!(&chunk.kind, b"VP8X" | b"EXIF" | b"XMP "))
    {
        push(&chunk.kind, file.get(in_memory(&chunk.body))?);
    }
    if let Some(block) = exif {
        push(b"EXIF", block);
    }
    if let Some(packet) = xmp {
        push(b"XMP ", packet);
    }

    let length = u32::try_from(out.len() - 8).ok()?;
    out[4..8].copy_from_slice(&length.to_le_bytes());
    Some(out)
}

/// The header that a WebP needs to have metadata. A lossless picture begins with a signature, its sides less one in 14 bits each,
/// and a bit for alpha.
fn extended_webp_header(lossless: &[u8]) -> Option<Vec<u8>> {
    let bits = u32::from_le_bytes(*lossless.get(1..)?.first_chunk()?);
    let width = (bits & 0x3fff).to_le_bytes();
    let height = ((bits >> 14) & 0x3fff).to_le_bytes();
    let flags = if (bits >> 28) & 1 == 1 { WEBP_HAS_ALPHA } else { 0 };

    Some([&[flags, 0, 0, 0][..], &width[..3], &height[..3]].concat())
}

/// The same for a lossy picture, which is never transparent without that header. Its width and height have 14 bits each (RFC 6386, §9.1).
fn extended_header_of_lossy(frame: &[u8]) -> Option<Vec<u8>> {
    let mut header = vec![0; 4];
    for start in [6, 8] {
        let side = u16::from_le_bytes(*frame.get(start..)?.first_chunk()?) & 0x3fff;
        header.extend(&u32::from(side.checked_sub(1)?).to_le_bytes()[..3]);
    }
    Some(header)
}
