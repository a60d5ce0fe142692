//! Converts sound to bytes and back, so that one process can pass it to another. A *frame* is the left and the right sample of one
//! moment.

/// Frames as they travel between processes: the left and the right sample, each a float of 32 bits with the low byte first.
pub fn frames_to_bytes(frames: &[[f32; 2]]) -> Vec<u8> {
    frames.as_flattened().iter().map(|sample| sample.to_le_bytes()).collect::<Vec<_>>().into_flattened()
}

/// Reads what [`frames_to_bytes`] wrote.
pub fn frames_from_bytes(bytes: &[u8]) -> Vec<[f32; 2]> {
    let parse_frame = |&[a, b, c, d, e, f, g, h]: &[u8; 8]| {
        [f32::from_le_bytes([a, b, c, d]), f32::from_le_bytes([e, f, g, h])]
    };
    bytes.as_chunks().0.iter().map(parse_frame).collect()
}
