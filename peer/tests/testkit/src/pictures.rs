//! Small pictures whose bytes are always the same.

/// A BMP picture of 4 × 2 pixels. Each seed gives a different one.
pub fn bmp(seed: u8) -> Vec<u8> {
    let mut out = b"BM".to_vec();
    out.extend(78u32.to_le_bytes());
    out.extend([0; 4]);
    for field in [54u32, 40, 4, 2] {
        out.extend(field.to_le_bytes());
    }
    out.extend([1, 0, 24, 0]);
    for field in [0u32, 24, 2835, 2835, 0, 0] {
        out.extend(field.to_le_bytes());
    }
    out.extend((0..24u8).map(|i| seed.wrapping_mul(37).wrapping_add(i)));
    out
}

/// A BMP picture of this size, with random pixels that are always the same.
pub fn bitmap(width: u32, height: u32) -> Vec<u8> {
    let row = (width * 3).next_multiple_of(4);
    let mut out = b"BM".to_vec();
    out.extend((54 + row * height).to_le_bytes());
    out.extend([0; 4]);
    for field in [54, 40, width, height] {
        out.extend(field.to_le_bytes());
    }
    out.extend([1, 0, 24, 0]);
    for field in [0, row * height, 2835, 2835, 0, 0] {
        out.extend(field.to_le_bytes());
    }
    let mut state = 1u32;
    out.extend((0..row * height).map(|_| {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (state >> 24) as u8
    }));
    out
}
