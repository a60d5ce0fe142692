//! The network that paints in the style of any picture, which a [`StyleDescription`](crate::StyleDescription) gives as 100 numbers.
//!
//! To a painting network, a style is the mean and the standard deviation to which it normalises each channel of each layer
//! ([`StyleNumbers`]). For the named styles these are stored. Here each of them is a weighted sum of the 100 numbers.
//! [`weights`](crate::weights) describes the file.

use std::sync::LazyLock;

use crate::described::NUMBERS;
use crate::network::{Network, NetworkShape, StyleNumbers};
use crate::weights::NumberReader;

/// The network that paints in a described style.
pub(crate) fn network() -> &'static Network {
    &ANY_STYLE.network
}

/// What that network needs to know of the style that these numbers describe.
pub(crate) fn style_numbers(description: &[i8; NUMBERS]) -> StyleNumbers {
    let of_layer = |layer: &LayerSums| {
        let deviations = layer.deviations.compute(description).into_iter();
        deviations.zip(layer.means.compute(description)).map(|(deviation, mean)| [deviation, mean]).collect()
    };
    ANY_STYLE.layers.iter().map(of_layer).collect()
}

/// The network that paints in any style.
struct AnyStyle {
    network: Network,
    /// One for each layer that is normalised for each picture.
    layers: Vec<LayerSums>,
}

static ANY_STYLE: LazyLock<AnyStyle> = LazyLock::new(|| {
    let shape = NetworkShape { first: [8, 16, 32], blocks: 5, last: [16, 8], first_normalised: false };
    let mut layers = Vec::new();
    let mut file = NumberReader::new(include_bytes!("../weights/any.bin"));
    let network = Network::read(&shape, &mut file, |file, channels| {
        let deviations = ChannelSums::read(file, channels);
        layers.push(LayerSums { deviations, means: ChannelSums::read(file, channels) });
    });
    AnyStyle { network, layers }
});

/// How a layer's deviations and means follow from a description.
struct LayerSums {
    deviations: ChannelSums,
    means: ChannelSums,
}

/// Turns the 100 numbers into one number for each channel of a layer: a sum of all, weighted, and a bias.
struct ChannelSums {
    /// 100 for each channel.
    weights: Vec<i32>,
    /// One for each channel.
    bias: Vec<i32>,
}

impl ChannelSums {
    fn read(file: &mut NumberReader<'_>, channels: usize) -> ChannelSums {
        let weights = file.take(channels * NUMBERS, i32::from_le_bytes);
        ChannelSums { weights, bias: file.take(channels, i32::from_le_bytes) }
    }

    fn compute(&self, numbers: &[i8; NUMBERS]) -> Vec<i32> {
        let channels = self.weights.as_chunks::<NUMBERS>().0.iter().zip(&self.bias);
        let sum = |(weights, bias): (&[i32; NUMBERS], &i32)| {
            let products = weights.iter().zip(numbers);
            let products = products.map(|(weight, number)| i64::from(*weight) * i64::from(*number));
            let sum = products.sum::<i64>() + i64::from(*bias);
            sum.clamp(i64::from(i32::MIN), i64::from(i32::MAX)) as i32
        };
        channels.map(sum).collect()
    }
}
