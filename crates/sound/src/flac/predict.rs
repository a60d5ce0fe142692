//! Encodes one channel of a *piece* of a FLAC file, which has up to 4,096 samples. RFC 9639 calls the result a subframe (§9.2).
//!
//! Each sample is predicted from those before it, so only the small difference has to be written. [`ChannelPlan::choose`] compares
//! the format's ways to do that ([`Encoding`]), and [`ChannelPlan::write`] writes the cheapest. Every way gives exactly the same
//! samples back, so the choice changes only the size of the file.

use super::bits::BitWriter;
use super::linear::{PRECISION, Predictor};
use super::rice::Partitions;

/// The chosen way to write a channel.
pub(super) struct ChannelPlan {
    encoding: Encoding,
    /// Between the samples and their predictions. The first samples have none, and an encoding without prediction has none at all.
    differences: Vec<i32>,
    /// How the differences are written.
    partitions: Partitions,
}

enum Encoding {
    /// All samples are the same.
    Constant,
    /// The samples as they are.
    Verbatim,
    /// The differences of this order: 0 the samples, 1 the differences between neighbours, 2 the differences between these, and
    /// so on.
    Fixed(usize),
    /// The differences from a weighted sum of the samples before.
    Linear(Predictor),
}

impl ChannelPlan {
    /// Finds the cheapest way to write these samples, which have `depth` bits each: 16, or 17 in the difference of two channels. So
    /// all differences fit an `i32`.
    pub(super) fn choose(samples: &[i32], depth: u32) -> ChannelPlan {
        let without_differences = |encoding: Encoding| ChannelPlan {
            encoding,
            differences: Vec::new(),
            partitions: Partitions::default(),
        };
        if samples.windows(2).all(|two| two[0] == two[1]) {
            return without_differences(Encoding::Constant);
        }
        let mut best_plan = without_differences(Encoding::Verbatim);
        // Costs are in bits.
        let mut best_cost = u64::from(depth) * samples.len() as u64;
        let candidates = [Some(best_fixed_order(samples)), Predictor::fit(samples).map(Encoding::Linear)];
        for encoding in candidates.into_iter().flatten() {
            let (header_cost, differences) = match &encoding {
                Encoding::Linear(predictor) => {
                    let order = predictor.weights.len();
                    // The first samples and the weights, and 9 bits for the precision and the shift.
                    let header_cost = order as u64 * u64::from(depth + PRECISION) + 9;
                    (header_cost, predictor.errors(samples))
                }
                Encoding::Fixed(order) => {
                    (*order as u64 * u64::from(depth), differences_of_order(samples, *order))
                }
                // Neither is among the candidates.
                Encoding::Constant | Encoding::Verbatim => continue,
            };
            let (partitions, differences_cost) = Partitions::choose(&differences, samples.len());
            if header_cost + differences_cost < best_cost {
                best_cost = header_cost + differences_cost;
                best_plan = ChannelPlan { encoding, differences, partitions };
            }
        }
        best_plan
    }

    /// Writes the samples that this plan was chosen for: a header, the samples that are not predicted, the predictor if it has
    /// weights, and the differences.
    pub(super) fn write(&self, samples: &[i32], depth: u32, bits: &mut BitWriter) {
        let code = match &self.encoding {
            Encoding::Constant => 0,
            Encoding::Verbatim => 1,
            Encoding::Fixed(order) => 8 + *order as u64,
            Encoding::Linear(predictor) => 32 + predictor.weights.len() as u64 - 1,
        };
        // The header (§9.2.1): a zero, six bits for the encoding, and a zero for "no wasted bits".
        bits.put(code << 1, 8);
        let plain_samples = match &self.encoding {
            Encoding::Constant => 1,
            Encoding::Verbatim => samples.len(),
            Encoding::Fixed(_) | Encoding::Linear(_) => samples.len() - self.differences.len(),
        };
        samples[..plain_samples].iter().for_each(|&sample| bits.put_signed(sample, depth));
        if let Encoding::Linear(Predictor { weights, shift }) = &self.encoding {
            bits.put(u64::from(PRECISION - 1), 4);
            bits.put(u64::from(*shift), 5);
            weights.iter().for_each(|&weight| bits.put_signed(weight, PRECISION));
        }
        if matches!(self.encoding, Encoding::Fixed(_) | Encoding::Linear(_)) {
            self.partitions.write(&self.differences, samples.len(), bits);
        }
    }
}

/// The differences of [`Encoding::Fixed`].
fn differences_of_order(samples: &[i32], order: usize) -> Vec<i32> {
    let mut differences = samples.to_vec();
    for _ in 0..order {
        differences = differences.windows(2).map(|two| two[1] - two[0]).collect();
    }
    differences
}

/// Chooses the order whose differences are smallest.
fn best_fixed_order(samples: &[i32]) -> Encoding {
    let mut differences = samples.to_vec();
    let (mut smallest_sum, mut best_order) = (u64::MAX, 0);
    for order in 0..=4.min(samples.len() - 1) {
        if order > 0 {
            differences = differences.windows(2).map(|two| two[1] - two[0]).collect();
        }
        let sum = differences.iter().map(|difference| u64::from(difference.unsigned_abs())).sum::<u64>();
        if sum < smallest_sum {
            (smallest_sum, best_order) = (sum, order);
        }
    }
    Encoding::Fixed(best_order)
}

/// The sum of a channel's second differences. The larger it is, the more bits the channel will take.
pub(super) fn roughness(samples: &[i32]) -> u64 {
    samples.windows(3).map(|three| u64::from((three[2] - 2 * three[1] + three[0]).unsigned_abs())).sum()
}
