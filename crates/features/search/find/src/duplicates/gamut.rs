//! What the conversion to sRGB does to the colours of a picture. Phones take photos in Display P3 and cameras in Adobe RGB, and a
//! copy that is shared is often converted. It looks the same, but its strong colours have other numbers.

use super::plane::Plane;

/// A space of colours that is wider than sRGB.
pub(super) struct WideGamut {
    /// From light in its primaries to light in those of sRGB.
    matrix: [[f32; 3]; 3],
}

/// Display P3 and Adobe RGB.
pub(super) const WIDE_GAMUTS: [WideGamut; 2] = [
    WideGamut { matrix: [[1.2249, -0.2249, 0.0], [-0.0421, 1.0421, 0.0], [-0.0196, -0.0786, 1.0982]] },
    WideGamut { matrix: [[1.3982, -0.3982, 0.0], [0.0, 1.0, 0.0], [0.0, -0.0429, 1.0429]] },
];
/// Light is a sample to this power, nearly enough in all three spaces.
const GAMMA: f32 = 2.2;

impl WideGamut {
    /// Converts planes of Y, Cb and Cr, each around 0.
    pub(super) fn to_srgb(&self, colours: &[Plane; 3]) -> [Plane; 3] {
        let mut converted = colours.clone();
        for position in 0..colours[0].values.len() {
            let pixel = self.convert_pixel(colours.each_ref().map(|plane| plane.values[position]));
            for (plane, value) in converted.iter_mut().zip(pixel) {
                plane.values[position] = value;
            }
        }
        converted
    }

    /// The numbers between RGB and Y, Cb and Cr are those of ITU-R BT.601, as in a JPEG.
    fn convert_pixel(&self, [luma, cb, cr]: [f32; 3]) -> [f32; 3] {
        let luma = luma + 128.0;
        let samples = [luma + 1.402 * cr, luma - 0.344 * cb - 0.714 * cr, luma + 1.772 * cb];
        let light = samples.map(|sample| (sample / 255.0).max(0.0).powf(GAMMA));

        let in_srgb = self.matrix.map(|row| row[0] * light[0] + row[1] * light[1] + row[2] * light[2]);
        let [red, green, blue] = in_srgb.map(|light| 255.0 * light.clamp(0.0, 1.0).powf(1.0 / GAMMA));

        let luma = 0.299 * red + 0.587 * green + 0.114 * blue;
        [luma - 128.0, (blue - luma) / 1.772, (red - luma) / 1.402]
    }
}
