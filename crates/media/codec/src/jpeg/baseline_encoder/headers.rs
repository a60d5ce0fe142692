//! Writes the headers of a JPEG: all that stands before its coded pixels (ITU-T T.81, annex B).
//!
//! The headers are *segments*, each a marker with its content. They come in this order: JFIF, the caller's metadata, the frame
//! header (size and components), the quantization steps, the Huffman tables, and the scan header. A *component* is one of the
//! picture's channels: brightness (luma), or one of two for colour (chroma).

use super::Colors;
use crate::jpeg_markers as markers;
use crate::jpeg_tables::{CHROMA_AC, CHROMA_DC, LUMA_AC, LUMA_DC, ZIGZAG};

/// `steps` are the quantization steps for luma and for chroma. `app_segments` have the metadata, each with its number (1 for
/// APP1) and its content.
pub(super) fn headers(
    (width, height): (u16, u16),
    colors: Colors,
    steps: &[[u8; 64]; 2],
    app_segments: &[(u8, Vec<u8>)],
) -> Vec<u8> {
    let mut out = vec![0xff, markers::START_OF_PICTURE];
    // JFIF 1.02, square pixels, no thumbnail.
    push_segment(&mut out, markers::APP0, b"JFIF\0\x01\x02\0\0\x01\0\x01\0\0");
    for (number, body) in app_segments {
        push_segment(&mut out, markers::APP0 | number, body);
    }
    let components: &[u8] = if colors == Colors::Gray { &[0] } else { &[0, 1, 2] };
    // The frame header (T.81, B.2.2): 8 bits a sample, the size, then each component with its sampling and its quantization
    // table.
    let mut frame = vec![8];
    frame.extend(height.to_be_bytes());
    frame.extend(width.to_be_bytes());
    frame.push(components.len() as u8);
    // The scan header (B.2.3): each component with its Huffman tables, then the range of coefficients, which is all 64.
    let mut scan = vec![components.len() as u8];
    for id in components {
        // Table 0 is for luma, 1 for both chroma components. 0x11 stands for no subsampling, across and down.
        let table = u8::from(*id > 0);
        frame.extend([*id, 0x11, table]);
        scan.extend([*id, table << 4 | table]);
    }
    scan.extend([0, 63, 0]);
    push_segment(&mut out, markers::BASELINE_FRAME, &frame);
    for (number, steps) in (0..).zip(steps) {
        let ordered_steps = ZIGZAG.iter().map(|position| steps[usize::from(*position)]);
        push_segment(
            &mut out,
            markers::QUANTIZATION_STEPS,
            &[number].into_iter().chain(ordered_steps).collect::<Vec<u8>>(),
        );
    }
    // The number of a Huffman table has its class in the high digit: 0 for the means of blocks, 1 for the other coefficients.
    let tables = [(0x00, LUMA_DC), (0x10, LUMA_AC), (0x01, CHROMA_DC), (0x11, CHROMA_AC)];
    let tables_written = if colors == Colors::Gray { 2 } else { 4 };
    for (number, codes) in &tables[..tables_written] {
        push_segment(
            &mut out,
            markers::HUFFMAN_TABLES,
            &[&[*number][..], &codes.counts, codes.symbols].concat(),
        );
    }
    push_segment(&mut out, markers::SCAN, &scan);
    out
}

/// Appends a segment: marker, length, content. The caller must see to it that the content fits a segment.
fn push_segment(out: &mut Vec<u8>, marker: u8, body: &[u8]) {
    out.extend([0xff, marker]);
    out.extend(((body.len() + 2) as u16).to_be_bytes());
    out.extend(body);
}
