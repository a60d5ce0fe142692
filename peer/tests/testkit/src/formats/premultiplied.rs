//! A TIFF whose colours are multiplied by their alpha.

/// A TIFF of one pixel, in gray or in colour, whose last sample is associated alpha.
pub fn premultiplied_tiff(pixel: &[u8]) -> Vec<u8> {
    let count = pixel.len() as u16;
    let entries = [
        (256, 1),
        (257, 1),
        (258, 8),
        (259, 1),
        (262, count / 2),
        (273, 8),
        (277, count),
        (278, 1),
        (279, count),
        (338, 1),
    ];

    let mut file = [b"II*\0\x0c\0\0\0", pixel].concat();
    file.resize(12, 0);
    file.extend((entries.len() as u16).to_le_bytes());
    for (tag, value) in entries {
        // One number of 16 bits.
        file.extend([tag, 3, 1, 0, value, 0].into_iter().flat_map(u16::to_le_bytes));
    }
    file.extend([0; 4]);
    file
}
