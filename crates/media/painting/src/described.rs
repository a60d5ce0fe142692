//! Describes the style of any picture in 100 numbers, so that other pictures can be painted in that style.
//!
//! A neural network reads a small copy of the picture (a [`Sketch`]) and gives the numbers. Each is rounded to one of 64 values and
//! written as one letter, so the description fits into the text of a recipe, and whoever has the recipe needs no picture.
//! [`any_style`](crate::any_style) has the network that paints by such a description.
//!
//! The method is that of Ghiasi and others, "Exploring the structure of a real-time, arbitrary neural artistic stylization
//! network" (2017).

use std::fmt;
use std::sync::LazyLock;

use crate::graph::Graph;
use crate::sketch::Sketch;
use crate::tensor::{INPUT_SIDE, network_input};
use crate::weights::NumberReader;

/// How many numbers describe a style.
pub(crate) const NUMBERS: usize = 100;
/// Each number is rounded to a whole number of steps. From 0 to 1 there are this many.
const STEPS: f32 = 12.0;
/// The letters that stand for −32 to 31 steps.
const LETTERS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/// The style of a picture, in 100 numbers, each in steps of 1/12. As text it has 100 letters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StyleDescription(pub(crate) [i8; NUMBERS]);

impl StyleDescription {
    /// Reads the text form; `None` if the text is not one.
    pub fn parse(text: &str) -> Option<StyleDescription> {
        let letters: &[u8; NUMBERS] = text.as_bytes().try_into().ok()?;
        let mut numbers = [0; NUMBERS];
        for (number, letter) in numbers.iter_mut().zip(letters) {
            *number = LETTERS.iter().position(|known| known == letter)? as i8 - 32;
        }
        Some(StyleDescription(numbers))
    }

    /// Describes a picture. `sketch` comes from [`StyleDescription::new_sketch`] and has all rows of the picture.
    pub fn of(sketch: &Sketch) -> StyleDescription {
        static NETWORK: LazyLock<Graph> = LazyLock::new(|| {
            let mut file = NumberReader::new(include_bytes!("../weights/describe.bin"));
            Graph::read(&mut file, |bytes| f32::from(i8::from_le_bytes(bytes)))
        });
        let numbers = NETWORK.run(network_input(sketch)).data;
        StyleDescription(std::array::from_fn(|i| (numbers[i] * STEPS).round().clamp(-32.0, 31.0) as i8))
    }

    /// An empty sketch for a picture of this width and height that will be described.
    pub fn new_sketch(source: [u32; 2]) -> Sketch {
        Sketch::with_size(source, source.map(|side| side.min(INPUT_SIDE)))
    }
}

impl fmt::Display for StyleDescription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let letter = |number: &i8| char::from(LETTERS[(number + 32) as usize & 63]);
        f.write_str(&self.0.iter().map(letter).collect::<String>())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn its_text_is_read_again() {
        let numbers = std::array::from_fn(|i| (i as i8 % 64) - 32);
        let text = StyleDescription(numbers).to_string();
        assert!(text.starts_with("ABC") && text.len() == NUMBERS);
        assert_eq!(StyleDescription::parse(&text), Some(StyleDescription(numbers)));
        for other in ["", "starry", &text[1..], &text.replace('A', "."), &text.replace("AB", "ä")] {
            assert_eq!(StyleDescription::parse(other), None, "{other}");
        }
    }
}
