//! Sine and cosine in integers, for [rotating a picture](crate::angle). Those of the C library could differ from one machine to
//! the next, and with them the pixels.

/// Bits after the point of sine and cosine.
pub(crate) const BITS: u32 = 40;
/// The number 1 with [`BITS`] bits after the point.
pub(crate) const UNIT: i64 = 1 << BITS;
/// Sine and cosine of an angle in thousandths of a degree, with [`BITS`] bits after the point.
///
/// The Taylor series are summed with 60 bits after the point. For a right angle, the terms after the twelfth sum to
/// less than 2⁻⁶⁰, so both results are rounded correctly.
pub(crate) fn sine_cosine(thousandths: i32) -> (i64, i64) {
    const ONE: i128 = 1 << 60;
    /// ⌊2⁶⁰ · π⌋.
    const PI: i128 = 3_622_009_729_038_561_421;
    // The angle within its quarter of the circle, in radians.
    let x = (i128::from(thousandths.rem_euclid(90_000)) * PI + 90_000) / 180_000;
    let square = (x * x) >> 60;
    // Horner's rule from the last term: 1 − x²/(n(n + 1))·(1 − …), for n = first, first + 2, …. With `first` = 1 that is cos x,
    // with 2 it is sin x / x.
    let series = |first: i128| {
        (0..12).rev().fold(ONE, |rest, i| {
            let n = first + 2 * i;
            ONE - ((square * rest) >> 60) / (n * (n + 1))
        })
    };
    let round = |value: i128| ((value + (1 << (59 - BITS))) >> (60 - BITS)) as i64;
    let (sine, cosine) = (round((x * series(2)) >> 60), round(series(1)));
    // Turns the result on by the whole quarters.
    match thousandths.div_euclid(90_000).rem_euclid(4) {
        0 => (sine, cosine),
        1 => (cosine, -sine),
        2 => (-sine, -cosine),
        _ => (-cosine, sine),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sines_are_right_to_forty_bits() {
        for thousandths in (-360_000..=360_000).step_by(11) {
            let (sine, cosine) = sine_cosine(thousandths);
            let angle = f64::from(thousandths).to_radians() / 1000.0;
            let near = |found: i64, expected: f64| (found as f64 / UNIT as f64 - expected).abs() < 1e-12;
            assert!(near(sine, angle.sin()) && near(cosine, angle.cos()), "{thousandths}");
        }
        assert_eq!(sine_cosine(0), (0, UNIT));
        assert_eq!(sine_cosine(30_000).0, UNIT / 2);
        assert_eq!(sine_cosine(-90_000), (-UNIT, 0));
    }
}
