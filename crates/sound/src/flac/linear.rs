//! Linear prediction for FLAC (RFC 9639, §9.2.6): guesses each sample of a channel as a weighted sum of the few before it.
//!
//! [`Predictor::fit`] finds the weights for some thousand samples, in three steps:
//! 1. It measures how alike the wave is to itself 0 to 8 samples earlier (its autocorrelation).
//! 2. From that, the Levinson–Durbin recursion gives the best weights for 1, 2 … 8 earlier samples, and it takes the cheapest set.
//! 3. It rounds the weights to integers, which the file stores.
//!
//! Floats only choose the weights. The prediction itself, in [`Predictor::errors`], is in integers, as the decoder repeats it
//! exactly.

/// How many earlier samples a linear predictor uses, at most.
const ORDER_MAX: usize = 8;
/// Bits of each weight of a linear predictor.
pub(super) const PRECISION: u32 = 13;

/// Predicts a sample as the sum of the samples before it, each times its weight, divided by 2^`shift`.
pub(super) struct Predictor {
    /// The first one is for the sample just before.
    pub(super) weights: Vec<i32>,
    pub(super) shift: u32,
}

impl Predictor {
    /// The predictor that fits these samples best. `None` if there are too few samples, or if none fits.
    pub(super) fn fit(samples: &[i32]) -> Option<Predictor> {
        if samples.len() <= 4 * ORDER_MAX {
            return None;
        }
        let wave = fade_ends(samples);
        let autocorrelation = std::array::from_fn(|lag| autocorrelation(&wave, lag));
        Predictor::round(&cheapest_weights(&autocorrelation, samples.len()))
    }

    /// Rounds weights to integers of [`PRECISION`] bits. `None` if all are about 0, or one is infinite.
    fn round(weights: &[f64]) -> Option<Predictor> {
        let largest = weights.iter().fold(0.0f64, |largest, weight| largest.max(weight.abs()));
        if largest < 1e-6 || !largest.is_finite() {
            return None;
        }
        // The integers are 2^`shift` times as large, so that the largest one just fits, with its sign.
        let shift = (PRECISION as i32 - 2 - largest.log2().floor() as i32).clamp(0, 15) as u32;
        let integer_max = (1 << (PRECISION - 1)) - 1;
        // The rounding error of each weight is added to the next one.
        let mut rounding_error = 0.0;
        let integers = weights.iter().map(|weight| {
            let exact = weight * f64::from(1 << shift) + rounding_error;
            let integer = (exact.round() as i32).clamp(-integer_max - 1, integer_max);
            rounding_error = exact - f64::from(integer);
            integer
        });
        Some(Predictor { weights: integers.collect(), shift })
    }

    /// The differences between the samples and what the predictor says. The first samples have none, as they have too few
    /// before them.
    pub(super) fn errors(&self, samples: &[i32]) -> Vec<i32> {
        let (weights, shift) = (&self.weights[..], self.shift);
        // The weights in the order of their samples, oldest first. Zeros before them fill the array, so that the main loop below
        // has a fixed length.
        let mut reversed_weights = [0i64; ORDER_MAX];
        let unused = ORDER_MAX - weights.len();
        for (index, &weight) in weights.iter().rev().enumerate() {
            reversed_weights[unused + index] = weight.into();
        }
        let difference = |earlier: &[i32], sample: i32| {
            let sum: i64 = earlier
                .iter()
                .zip(&reversed_weights[ORDER_MAX - earlier.len()..])
                .map(|(&sample, weight)| i64::from(sample) * weight)
                .sum();
            sample - (sum >> shift) as i32
        };
        // Samples with fewer than `ORDER_MAX` before them need a shorter slice than all others.
        let first_samples = weights.len()..ORDER_MAX.min(samples.len());
        let mut differences: Vec<i32> = first_samples
            .map(|index| difference(&samples[index - weights.len()..index], samples[index]))
            .collect();
        let windows = samples.windows(ORDER_MAX + 1);
        differences.extend(windows.map(|window| difference(&window[..ORDER_MAX], window[ORDER_MAX])));
        differences
    }
}

/// Fades both ends by Welch's window, so that the cuts there do not count as part of the wave.
fn fade_ends(samples: &[i32]) -> Vec<f32> {
    let half = (samples.len() - 1) as f32 / 2.0;
    let fade = |index: usize| 1.0 - ((index as f32 - half) / (half + 1.0)).powi(2);
    samples.iter().enumerate().map(|(index, &sample)| sample as f32 * fade(index)).collect()
}

/// How alike a wave is to itself `lag` samples earlier.
fn autocorrelation(wave: &[f32], lag: usize) -> f64 {
    let (later, earlier) = (&wave[lag..], &wave[..wave.len() - lag]);
    // 16 separate sums, which the compiler can vectorise.
    let mut lanes = [0.0f32; 16];
    for (later, earlier) in later.as_chunks::<16>().0.iter().zip(earlier.as_chunks::<16>().0) {
        (0..16).for_each(|lane| lanes[lane] += later[lane] * earlier[lane]);
    }
    let rest = later.len() / 16 * 16;
    lanes.iter().map(|&sum| f64::from(sum)).sum::<f64>()
        + later[rest..].iter().zip(&earlier[rest..]).map(|(a, b)| f64::from(a * b)).sum::<f64>()
}

/// The Levinson–Durbin recursion. Each turn extends the best predictor by one weight, and so lowers its `error`, the sum of the
/// squared differences. Returns the weights with which `sample_count` samples probably take the fewest bits.
fn cheapest_weights(autocorrelation: &[f64; ORDER_MAX + 1], sample_count: usize) -> Vec<f64> {
    let mut error = autocorrelation[0];
    let mut weights = [0.0f64; ORDER_MAX];
    let (mut best_cost, mut best_weights) = (f64::MAX, Vec::new());
    for order in 0..ORDER_MAX {
        if error <= autocorrelation[0] * 1e-9 {
            break;
        }
        // The new weight makes up for what the old ones leave unexplained of the next autocorrelation. The old ones are then
        // corrected for it.
        let predicted: f64 = (0..order).map(|index| weights[index] * autocorrelation[order - index]).sum();
        let new_weight = (autocorrelation[order + 1] - predicted) / error;
        let old_weights = weights;
        for index in 0..order {
            weights[index] = old_weights[index] - new_weight * old_weights[order - 1 - index];
        }
        weights[order] = new_weight;
        error *= 1.0 - new_weight * new_weight;
        // An estimate: each time the error is halved, every sample takes half a bit less. Each weight costs its own bits, and
        // 16 for one more sample that is written as it is.
        let cost = (sample_count as f64) * 0.5 * error.max(1.0).log2()
            + (order + 1) as f64 * f64::from(PRECISION + 16);
        if cost < best_cost {
            (best_cost, best_weights) = (cost, weights[..=order].to_vec());
        }
    }
    best_weights
}
