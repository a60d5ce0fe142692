//! Writes what is left of a channel after prediction: the differences between its samples and what was predicted (RFC 9639,
//! §9.2.7).
//!
//! They are mostly small, and are written as *Rice codes*. With the parameter k, the low k bits of a number are written as they
//! are. The rest is written before them as that many zeros and a one: for k = 2, 13 = 3·4 + 1 is `0001 01`. A good k depends on
//! how large the differences are, which changes over time. So they are divided into 1, 2, 4 … 64 *partitions*, each with a k of
//! its own.
//!
//! [`Partitions::choose`] finds the cheapest division, and [`Partitions::write`] writes by it. Both also get the number of
//! `samples`, which is larger than that of the differences: the first samples are not predicted.

use super::bits::BitWriter;

/// The differences are written in up to 2^6 partitions.
const PARTITION_ORDER_MAX: u32 = 6;
/// The largest Rice parameter: it has 4 bits, and the format gives 15 another meaning.
const RICE_PARAMETER_MAX: u32 = 14;

/// How the differences are divided, and the Rice parameter of each partition.
#[derive(Default)]
pub(super) struct Partitions {
    /// There are 2^`order` partitions.
    order: u32,
    rice_parameters: Vec<u32>,
}

impl Partitions {
    /// Finds the cheapest division of the differences into partitions, and returns it with the bits that it takes.
    pub(super) fn choose(differences: &[i32], samples: usize) -> (Partitions, u64) {
        let plain_samples = samples - differences.len();
        // Partitions must be equal, and the first one must have some differences.
        let is_possible =
            |&order: &u32| samples.is_multiple_of(1 << order) && samples >> order > plain_samples;
        let order_max = (0..=PARTITION_ORDER_MAX).rev().find(is_possible).unwrap_or(0);
        let mut sums: Vec<DifferenceSum> =
            partitions_of(differences, samples, order_max).map(DifferenceSum::new).collect();
        let (mut best, mut best_cost) = (Partitions::default(), u64::MAX);
        // From the finest division to the coarsest.
        for order in (0..=order_max).rev() {
            let rice_parameters: Vec<u32> = sums.iter().map(|sum| sum.best_rice_parameter()).collect();
            // Each partition begins with 4 bits for its parameter. Before them all are 6 bits: the zeros and the number of
            // partitions.
            let costs = sums
                .iter()
                .zip(&rice_parameters)
                .map(|(sum, &rice_parameter)| 4 + sum.rice_cost(rice_parameter));
            let cost = 6 + costs.sum::<u64>();
            if cost < best_cost {
                (best, best_cost) = (Partitions { order, rice_parameters }, cost);
            }
            // The next lower order has half as many partitions.
            sums = sums
                .chunks(2)
                .map(|two| two.iter().copied().fold(DifferenceSum::default(), DifferenceSum::plus))
                .collect();
        }
        (best, best_cost)
    }

    /// Writes the differences that these partitions were chosen for.
    pub(super) fn write(&self, differences: &[i32], samples: usize, bits: &mut BitWriter) {
        // 0: the Rice parameters have 4 bits each.
        bits.put(0, 2);
        bits.put(u64::from(self.order), 4);
        let partitions = partitions_of(differences, samples, self.order);
        for (partition, &rice_parameter) in partitions.zip(&self.rice_parameters) {
            bits.put(u64::from(rice_parameter), 4);
            partition.iter().for_each(|&difference| bits.put_rice_code(zigzag(difference), rice_parameter));
        }
    }
}

/// Divides the differences into 2^`order` partitions. All partitions have equally many samples. But the first samples have no
/// differences, so the first partition has fewer of these.
fn partitions_of(differences: &[i32], samples: usize, order: u32) -> impl Iterator<Item = &[i32]> {
    let size = samples >> order;
    let plain_samples = samples - differences.len();
    (0..1 << order).map(move |index: usize| {
        let start = (index * size).saturating_sub(plain_samples);
        &differences[start..(index + 1) * size - plain_samples]
    })
}

/// Maps 0, -1, 1, -2 … to 0, 1, 2, 3 …, as Rice codes have no sign.
fn zigzag(difference: i32) -> u32 {
    (difference << 1 ^ difference >> 31) as u32
}

/// The sum of some differences, from which their cost can be estimated. They are added up after [`zigzag`].
#[derive(Clone, Copy, Default)]
struct DifferenceSum {
    count: u64,
    sum: u64,
}

impl DifferenceSum {
    fn new(differences: &[i32]) -> DifferenceSum {
        let sum = differences.iter().map(|&difference| u64::from(zigzag(difference))).sum();
        DifferenceSum { count: differences.len() as u64, sum }
    }

    fn plus(self, other: DifferenceSum) -> DifferenceSum {
        DifferenceSum { count: self.count + other.count, sum: self.sum + other.sum }
    }

    /// The cheapest Rice parameter for these differences: about the logarithm of their mean.
    fn best_rice_parameter(self) -> u32 {
        let estimate = (self.sum / self.count.max(1)).max(1).ilog2().min(RICE_PARAMETER_MAX);
        (estimate.saturating_sub(1)..=estimate)
            .min_by_key(|&rice_parameter| self.rice_cost(rice_parameter))
            .unwrap_or(estimate)
    }

    /// Estimates the bits that the differences take: for each the low bits and the one, and then all zeros. Each number's count
    /// of zeros is rounded down, by a half on average.
    fn rice_cost(self, rice_parameter: u32) -> u64 {
        let DifferenceSum { count, sum } = self;
        count * u64::from(rice_parameter + 1)
            + (sum >> rice_parameter).saturating_sub(if rice_parameter > 0 { count / 2 } else { 0 })
    }
}
