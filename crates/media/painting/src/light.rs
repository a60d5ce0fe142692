//! The last step of painting: turns any number into a brightness, with the logistic function 1 / (1 + e⁻ˣ) in integers.

use std::sync::LazyLock;

/// Entries of the table from x to x + 1.
const STEPS: i32 = 64;
/// The table ends at x = ±12, where the result is less than half a 16-bit step away from black or from full brightness.
const X_MAX: i32 = 12;
/// The integer that stands for x = 1.
pub(crate) const ONE: i32 = 4096;
/// e^(−1/64) · 2⁶⁴: the factor by which e⁻ˣ falls from one entry to the next.
const DECAY: u128 = 18_160_753_814_917_686_420;

/// Samples of 16 bits at −12, −12 + 1/64 … 12.
static TABLE: LazyLock<Vec<i32>> = LazyLock::new(|| {
    // 1 and e⁻ˣ, both times 2⁶⁴.
    let whole = 1_u128 << 64;
    let mut power = whole;
    // The half for x ≥ 0: 65535 / (1 + e⁻ˣ), rounded.
    let mut upper = Vec::new();
    for _ in 0..=X_MAX * STEPS {
        upper.push(((65_535 * whole + (whole + power) / 2) / (whole + power)) as i32);
        power = (power * DECAY) >> 64;
    }
    // The function is symmetric: f(−x) = 1 − f(x).
    let lower = upper[1..].iter().rev().map(|sample| 65_535 - sample);
    lower.chain(upper.iter().copied()).collect()
});

/// The 16-bit sample for x, where [`ONE`] stands for 1. Interpolates linearly between the entries of the table.
pub(crate) fn logistic(x: i32) -> u16 {
    let x = x.clamp(-X_MAX * ONE, X_MAX * ONE - 1) + X_MAX * ONE;
    let (step, rest) = ((x / (ONE / STEPS)) as usize, x % (ONE / STEPS));
    let (low, high) = (TABLE[step], TABLE[step + 1]);
    (low + (high - low) * rest / (ONE / STEPS)) as u16
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_the_logistic_function_to_a_step_of_16_bits() {
        assert_eq!(logistic(0), 32_768);
        assert_eq!((logistic(i32::MIN), logistic(i32::MAX)), (0, 65_535));
        for x in (-60_000..60_000).step_by(37) {
            let exact = 65_535.0 / (1.0 + (-f64::from(x) / 4096.0).exp());
            assert!((f64::from(logistic(x)) - exact).abs() < 1.5, "{x}: {} {exact}", logistic(x));
        }
    }
}
