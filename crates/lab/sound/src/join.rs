//! Joins the *blocks* of a song, stretches of some twelve seconds that were taken apart one by one, to four whole *stems*: vocals,
//! drums, bass and the rest.
//!
//! Neighbouring blocks overlap. There the first is faded out and the second faded in already, so joining is adding:
//!
//! ```text
//! block 0   ━━━━━━━━━━╲╲╲
//! block 1             ╱╱╱━━━━━━━╲╲╲
//! block 2                       ╱╱╱━━━━━━
//! ```
//!
//! [`Joiner`] holds back the end of each block until the next one comes. A *frame* is the left and the right sample of one moment.

use crate::grid::{block_count, output_range};
use crate::stems::{Stems, clamp_keeping_sum};
use crate::{Error, Frame, Result};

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
            // A sum that exceeds 16 bits passes its excess to the other stems.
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
