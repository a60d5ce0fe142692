//! Decides how large a picture is made for looking at. A limit on the long side alone would leave a panorama or a long screenshot
//! with a short side of a few pixels, so for these the area is limited instead.

/// No side gets longer than this, since browsers refuse pictures with a side of 32,768 pixels.
const LONG_SIDE_MAX: u32 = 32_000;

/// The most pixels for the long side of a picture of this size, if an ordinary photo gets `usual_side`.
///
/// A picture that is up to twice as long as it is wide gets `usual_side`. A longer one keeps half of that on its short side, as
/// long as it has no more pixels than a square of `usual_side`.
pub fn long_side_for((width, height): (u32, u32), usual_side: u32) -> u32 {
    let ratio = f64::from(width.max(height)) / f64::from(width.min(height).max(1));
    let factor = (ratio / 2.0).min(ratio.sqrt());

    let long_side = (f64::from(usual_side) * factor) as u32;
    long_side.min(LONG_SIDE_MAX).max(usual_side)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_long_pictures_get_a_longer_side() {
        for (size, expected) in [
            ((4000, 3000), 2048),
            ((3000, 3000), 2048),
            ((2160, 3840), 2048),
            ((4000, 2000), 2048),
            ((6000, 2000), 3072),
            ((10_800, 2400), 4344),
            ((1080, 18_000), 8360),
            ((1, u32::MAX), LONG_SIDE_MAX),
            ((0, 0), 2048),
        ] {
            assert_eq!(long_side_for(size, 2048), expected, "{size:?}");
        }
    }
}
