//! Powers with fractional exponents, logarithms and the exponential function, in integers: floats could give other bytes on
//! another machine. They fill the tables of `gamma` and `levels`, the sRGB curve, and the weights of a Gaussian blur.
//!
//! Numbers are in fixed point, with 60 bits after the point. A power x^p with x ≤ 1 is computed as exp(−p·ln(1/x)), and both
//! functions by their series. The error is below 2⁻⁵⁰, so after rounding to the nearest sample the result is that of the exact
//! power.

/// Bits after the point in the fixed-point numbers of this file.
pub(crate) const FRACTION_BITS: u32 = 60;
/// The number 1 in fixed point.
const ONE: u128 = 1 << FRACTION_BITS;
/// ln 2 in fixed point.
const LN_2: u128 = 799_144_290_325_165_978;
/// `RECIPROCALS[n]` is 1/n in fixed point, rounded down, for the terms of the series. Entry 0 is not used.
const RECIPROCALS: [u128; 41] = {
    let mut table = [0; 41];
    let mut n = 1;
    while n < table.len() {
        table[n] = ONE / n as u128;
        n += 1;
    }
    table
};

/// max · (value / range)^(1/G) rounded to the nearest, for `0 < value ≤ range ≤ 65535`, with G = `gamma` / 1000.
/// For G = 1 that is the plain proportion, rounded half up.
pub(crate) fn power(value: u32, range: u32, gamma: u32, max: u32) -> u16 {
    let (value, range) = (u64::from(value), u64::from(range));
    if gamma == 1000 {
        let max = u64::from(max);
        return ((2 * value * max + range) / (2 * range)) as u16;
    }
    power_of_ratio(value, range, (1000, gamma), max)
}

/// max · (value / range)^(numerator/denominator) rounded to the nearest, for `0 < value ≤ range < 2³²`.
pub(crate) fn power_of_ratio(value: u64, range: u64, (numerator, denominator): (u32, u32), max: u32) -> u16 {
    let exponent = (ln(range) - ln(value)) * u128::from(numerator) / u128::from(denominator);
    ((exp_of_minus(exponent) * u128::from(max) + ONE / 2) >> FRACTION_BITS) as u16
}

/// ln `value` in fixed point, for `value ≥ 1`.
///
/// `value` is 2ᵏ·m with m between 1 and 2. So its logarithm is k·ln 2 + 2·artanh(z) with z = (m − 1)/(m + 1) ≤ ⅓. The
/// terms after the 20th sum to less than 2⁻⁶⁴.
fn ln(value: u64) -> u128 {
    let k = value.ilog2();
    let m = (u128::from(value) << FRACTION_BITS) >> k;
    let z = ((m - ONE) << FRACTION_BITS) / (m + ONE);
    let square = multiply(z, z);
    // Horner from the last term: z·(1 + z²·(1/3 + z²·(1/5 + …))).
    let series = RECIPROCALS
        .iter()
        .skip(1)
        .step_by(2)
        .rev()
        .fold(0, |rest, reciprocal| reciprocal + multiply(rest, square));
    u128::from(k) * LN_2 + 2 * multiply(z, series)
}

/// exp(−x) in fixed point. With x = n·ln 2 + f, that is exp(−f) halved n times. exp(−f) is summed as a Taylor series,
/// whose terms after the 18th sum to less than 2⁻⁶⁰.
pub(crate) fn exp_of_minus(x: u128) -> u128 {
    let (halvings, fraction) = (x / LN_2, x % LN_2);
    // Horner from the last term: 1 − f/1·(1 − f/2·(1 − …)); each bracket stays within 0..=1.
    let value = RECIPROCALS[1..=18]
        .iter()
        .rev()
        .fold(ONE, |rest, reciprocal| ONE - multiply(multiply(fraction, rest), *reciprocal));
    value >> halvings.min(64)
}

/// The product of two fixed-point numbers of at most 63 bits, rounded down.
fn multiply(a: u128, b: u128) -> u128 {
    (u128::from(a as u64) * u128::from(b as u64)) >> FRACTION_BITS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_logarithm_is_right_to_fifty_bits() {
        for value in (1..70_000_u64).step_by(17) {
            let found = ln(value) as f64 / ONE as f64;
            assert!((found - (value as f64).ln()).abs() < 1e-14, "{value}: {found}");
        }
        assert_eq!(ln(1), 0);
        assert_eq!(ln(8), 3 * LN_2);
    }

    #[test]
    fn the_exponential_is_right_to_fifty_bits() {
        for thousandths in (0..40_000_u128).step_by(37) {
            let found = exp_of_minus((thousandths << FRACTION_BITS) / 1000) as f64 / ONE as f64;
            let expected = (-(thousandths as f64) / 1000.0).exp();
            assert!((found - expected).abs() < 1e-15, "{thousandths}: {found} {expected}");
        }
        assert_eq!(
            (exp_of_minus(0), exp_of_minus(LN_2), exp_of_minus(111 << FRACTION_BITS)),
            (ONE, ONE / 2, 0)
        );
    }

    #[test]
    fn the_power_is_that_of_floating_point() {
        for gamma in [100, 333, 454, 999, 1000, 1001, 1800, 2200, 4500, 10_000] {
            for max in [255, 65_535] {
                for value in (1..=max).step_by(if max == 255 { 1 } else { 13 }) {
                    let real = (f64::from(value) / f64::from(max)).powf(1000.0 / f64::from(gamma));
                    let expected = (real * f64::from(max)).round() as u16;
                    assert_eq!(power(value, max, gamma, max), expected, "{value} of {max} ^1/{gamma}");
                }
            }
        }
    }
}
