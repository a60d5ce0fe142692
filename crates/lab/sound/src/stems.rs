//! [`Stems`]: the vocals, drums, bass and the rest of one *block*, a stretch of some twelve seconds of a song.
//!
//! [`Separator`](crate::Separator) computes the first three as floats. Here they become samples of 16 bits, and the fourth is
//! made as what remains, so that the four add up to the song. Neighbouring blocks overlap, and there each is faded in or out
//! already: [`Joiner`](crate::Joiner) only has to add them. A *frame* is the left and the right sample of one moment.

use crate::grid::{fade_factor, input_range, output_range};
use crate::{Error, Frame, Result, STEMS};

/// The four stems of a block. Where a neighbouring block covers the same frames, they are faded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stems(pub(crate) [Vec<Frame>; 4]);

impl Stems {
    /// Makes the stems of a block from the first three and from `song`, the whole sound of the block's output. `block` is its
    /// number and `frames` the length of the whole song; they say where to fade.
    pub(crate) fn new(block: u64, frames: u64, song: &[[f32; 2]], first_three: [&[[f32; 2]]; 3]) -> Stems {
        let mut stems = [(); 4].map(|()| Vec::with_capacity(song.len()));
        for (position, song_frame) in song.iter().enumerate() {
            let scale = fade_factor(block, frames, position as u64) * 32_768.0;
            let mut stem_frames = [[0; 2]; 4];
            for channel in 0..2 {
                let to_integer = |sample: f32| (sample * scale).round() as i32;
                let [vocals, drums, bass] = first_three.map(|stem| to_integer(stem[position][channel]));
                let rest = to_integer(song_frame[channel]) - (vocals + drums + bass);
                let samples = clamp_keeping_sum([vocals, drums, bass, rest]);
                (0..4).for_each(|stem| stem_frames[stem][channel] = samples[stem]);
            }
            for (stem, frame) in stems.iter_mut().zip(stem_frames) {
                stem.push(frame);
            }
        }
        Stems(stems)
    }

    /// Makes the stems of a block that another program has taken apart. `frames` is the length of the song, and `input` the frames
    /// of it that [`input_range`] names. `first_three` are the vocals, the drums and the bass, each as long as `input`.
    pub fn from_separated(
        block: u64,
        frames: u64,
        input: &[[f32; 2]],
        first_three: [&[[f32; 2]]; 3],
    ) -> Result<Stems> {
        let needed = input_range(block, frames);
        let length = (needed.end - needed.start) as usize;
        if input.len() != length || first_three.iter().any(|stem| stem.len() != length) {
            return Err(Error::Mismatch(format!("these parts do not have the length of block {block}")));
        }

        let output = output_range(block, frames);
        let kept = (output.start - needed.start) as usize..(output.end - needed.start) as usize;
        let first_three = first_three.map(|stem| &stem[kept.clone()]);
        Ok(Stems::new(block, frames, &input[kept], first_three))
    }

    /// The frames of each stem, in the order of [`STEMS`].
    pub fn frames(&self) -> &[Vec<Frame>; 4] {
        &self.0
    }

    /// All samples, little-endian, stem after stem.
    pub fn to_bytes(&self) -> Vec<u8> {
        let stem_bytes = |stem: &Vec<Frame>| {
            stem.as_flattened().iter().map(|sample| sample.to_le_bytes()).collect::<Vec<_>>()
        };
        self.0.each_ref().map(stem_bytes).concat().into_flattened()
    }

    /// Reads what [`Stems::to_bytes`] wrote.
    pub fn from_bytes(bytes: &[u8]) -> Result<Stems> {
        let stem_size = bytes.len() / STEMS.len();
        if !bytes.len().is_multiple_of(STEMS.len() * size_of::<Frame>()) {
            return Err(Error::Mismatch(format!("{} bytes cannot be divided into four parts", bytes.len())));
        }
        let parse_frame = |&[a, b, c, d]: &[u8; 4]| [i16::from_le_bytes([a, b]), i16::from_le_bytes([c, d])];
        let parse_stem = |index: usize| {
            let stem = &bytes[index * stem_size..(index + 1) * stem_size];
            stem.as_chunks().0.iter().map(parse_frame).collect()
        };
        Ok(Stems([parse_stem(0), parse_stem(1), parse_stem(2), parse_stem(3)]))
    }
}

/// Brings the samples of the four stems into the range of 16 bits and keeps their sum: what one has too much is added to those that
/// have room. Without this, a stem that is louder than the whole song would clip.
pub(crate) fn clamp_keeping_sum(samples: [i32; 4]) -> [i16; 4] {
    let mut clamped = samples.map(|sample| sample.clamp(i16::MIN.into(), i16::MAX.into()));
    let mut excess = samples.iter().sum::<i32>() - clamped.iter().sum::<i32>();
    for sample in clamped.iter_mut().rev() {
        if excess == 0 {
            break;
        }
        let fuller = (*sample + excess).clamp(i16::MIN.into(), i16::MAX.into());
        excess -= fuller - *sample;
        *sample = fuller;
    }
    clamped.map(|sample| sample as i16)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stems_that_are_louder_than_the_song_keep_its_sum() {
        assert_eq!(clamp_keeping_sum([1, -2, 3, 4]), [1, -2, 3, 4]);
        assert_eq!(clamp_keeping_sum([40_000, -30_000, 0, 5]), [32_767, -30_000, 0, 7238]);
        assert_eq!(clamp_keeping_sum([0, 0, -50_000, 20_000]), [0, 0, -32_768, 2768]);
        assert_eq!(clamp_keeping_sum([60_000; 4]), [32_767; 4]);
    }
}
