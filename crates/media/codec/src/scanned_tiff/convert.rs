//! Turns the samples that some TIFFs store into ordinary gray or RGB: values of fewer than 8 bits, pixels with extra samples,
//! and YCbCr. [`super`] chooses among these functions.

/// Unpacks values of fewer than 8 bits. The first value is in the highest bits of a byte, and each row begins with a new byte.
pub(super) fn unpack_bits(rows: &[u8], bits: u8, width: usize) -> impl Iterator<Item = u8> {
    let values_per_byte = 8 / usize::from(bits);
    let mask = u8::MAX >> (8 - bits);
    rows.chunks(width.div_ceil(values_per_byte)).flat_map(move |row| {
        (0..width.min(row.len() * values_per_byte)).map(move |x| {
            let lower_bits = 8 - usize::from(bits) * (x % values_per_byte + 1);
            row[x / values_per_byte] >> lower_bits & mask
        })
    })
}

/// Keeps the first `count` of the `stored_count` samples of each pixel. `shade` converts the gray one.
pub(super) fn first_samples<T: Copy>(
    samples: &[T],
    stored_count: usize,
    count: usize,
    shade: impl Fn(T) -> T,
) -> Vec<T> {
    let mut out = Vec::with_capacity(samples.len() / stored_count * count);
    for pixel in samples.chunks_exact(stored_count) {
        out.push(shade(pixel[0]));
        out.extend_from_slice(&pixel[1..count]);
    }
    out
}

/// Converts YCbCr to RGB. The pixels of a *block* of `across` × `down` share their colour. A block has the brightness of each
/// pixel row by row, then the two colour samples; with 2 × 2 pixels that is
///
/// ```text
/// top left, top right, bottom left, bottom right, blue, red
/// ```
///
/// If `blocks` ends early, so does the result.
pub(super) fn blocks_to_rgb(
    blocks: &[u8],
    (width, height): (usize, usize),
    (across, down): (usize, usize),
) -> Vec<u8> {
    let block_len = across * down + 2;
    let row_len = width.div_ceil(across) * block_len;
    let mut out = Vec::with_capacity(width * height * 3);
    for y in 0..height {
        let row_start = y / down * row_len;
        let Some(row) = blocks.get(row_start..row_start + row_len) else { break };
        for x in 0..width {
            let block = &row[x / across * block_len..][..block_len];
            let [.., blue, red] = *block else { break };
            let light = block[y % down * across + x % across];
            out.extend(ycbcr_to_rgb(light, blue, red));
        }
    }
    out
}

/// Converts YCbCr to RGB by ITU-R BT.601 at full range, as JFIF does. The factors have 16 bits after the point.
fn ycbcr_to_rgb(light: u8, blue: u8, red: u8) -> [u8; 3] {
    let (light, blue, red) = (i32::from(light) << 16, i32::from(blue) - 128, i32::from(red) - 128);
    let sums = [light + 91_881 * red, light - 22_554 * blue - 46_802 * red, light + 116_130 * blue];
    sums.map(|sum| ((sum + (1 << 15)) >> 16).clamp(0, 255) as u8)
}
