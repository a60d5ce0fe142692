//! [`Stems`] is the output of a block: its vocals, drums, bass and the rest. [`Joiner`] joins the blocks' stems to those of the song.

use crate::grid::{block_count, fade_factor, output_range};
use crate::{Error, Frame, Result, STEMS};

/// The four stems of a block. Where a neighbouring block covers the same frames, they are faded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stems([Vec<Frame>; 4]);

impl Stems {
    /// Makes the stems of a block from the first three and from `song`, the whole sound of the block's output. The fourth stem is the
    /// rest, so the four add up to the song.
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
fn clamp_keeping_sum(samples: [i32; 4]) -> [i16; 4] {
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

/// Joins blocks to a song, one after the other.
pub struct Joiner {
    /// The length of the song.
    frames: u64,
    /// The number of the next block.
    block: u64,
    /// The end of the last block's stems, which the next block covers too.
    overlap: [Vec<Frame>; 4],
}

impl Joiner {
    /// Begins a song of this many frames.
    pub fn new(frames: u64) -> Joiner {
        Joiner { frames, block: 0, overlap: [(); 4].map(|()| Vec::new()) }
    }

    /// Takes the next block and returns the frames that are finished now, for each stem. The last block finishes all.
    pub fn add(&mut self, stems: Stems) -> Result<[Vec<Frame>; 4]> {
        let output = output_range(self.block, self.frames);
        let Stems(mut stems) = stems;
        let lengths = stems.each_ref().map(|stem| stem.len() as u64);
        if self.block >= block_count(self.frames) || lengths != [output.end - output.start; 4] {
            return Err(Error::Mismatch(format!(
                "these parts do not have the length of block {}",
                self.block
            )));
        }
        // The beginning overlaps with the block before.
        let overlap_frames = self.overlap[0].len();
        for (position, channel) in (0..overlap_frames).flat_map(|position| [(position, 0), (position, 1)]) {
            let sum = |stem: usize| {
                i32::from(stems[stem][position][channel]) + i32::from(self.overlap[stem][position][channel])
            };
            let sums = clamp_keeping_sum([sum(0), sum(1), sum(2), sum(3)]);
            stems.iter_mut().zip(sums).for_each(|(stem, sum)| stem[position][channel] = sum);
        }
        // The end overlaps with the next block, and is not finished yet.
        self.block += 1;
        let is_last = self.block == block_count(self.frames);
        let finished_until = if is_last { output.end } else { output_range(self.block, self.frames).start };
        for (stem, overlap) in stems.iter_mut().zip(&mut self.overlap) {
            *overlap = stem.split_off((finished_until - output.start) as usize);
        }
        Ok(stems)
    }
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

    #[test]
    fn a_joined_song_is_the_sum_of_its_stems() {
        let frames = 900 * 1024;
        let song: Vec<[f32; 2]> =
            (0..frames).map(|at| [(at as f32 * 0.01).sin() * 0.9, (at as f32 * 0.003).cos() * 0.9]).collect();
        let mut joiner = Joiner::new(frames);
        let mut position = 0;
        for block in 0..block_count(frames) {
            let output = output_range(block, frames);
            let song_here = &song[output.start as usize..output.end as usize];
            let loud: Vec<_> = song_here.iter().map(|frame| frame.map(|sample| sample * 1.3)).collect();
            let low: Vec<_> = song_here.iter().map(|frame| frame.map(|sample| sample * -0.4)).collect();
            let stems = Stems::new(block, frames, song_here, [&loud, &low, &low]);
            assert_eq!(Stems::from_bytes(&stems.to_bytes()).unwrap(), stems);
            let joined = joiner.add(stems).unwrap();
            for frame in 0..joined[0].len() {
                for channel in 0..2 {
                    let sum: i32 = joined.iter().map(|stem| i32::from(stem[frame][channel])).sum();
                    let error = sum as f32 / 32_768.0 - song[position][channel];
                    assert!(error.abs() < 3.2e-5, "{error} at {position}");
                }
                position += 1;
            }
        }
        assert_eq!(position as u64, frames);
        let empty = Stems::from_bytes(&[]).unwrap();
        assert!(joiner.add(empty).is_err(), "there is no block after the last");
        assert!(Stems::from_bytes(&[0; 17]).is_err());
    }
}
