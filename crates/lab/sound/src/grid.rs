//! Says where a song is cut into *blocks*, which are taken apart one at a time. That depends only on the song's length, so
//! every machine cuts alike.
//!
//! A *frame* is the left and the right sample of one moment. Lengths are counted in *hops* of 1,024 frames, the distance from one
//! spectrum to the next. The output of a block is 508 hops long (11.8 s). The next block begins 384 hops later (8.9 s). In the 124
//! hops that both cover, the first is faded out while the second is faded in.
//!
//! ```text
//! hops      0             384    508           768    892
//! block 0   ━━━━━━━━━━━━━━╲╲╲╲╲╲╲
//! block 1                 ╱╱╱╱╱╱╱━━━━━━━━━━━━━━╲╲╲╲╲╲╲
//! ```
//!
//! A block's input is a little longer than its output at both ends, because each moment of output needs the four spectra that
//! cover it.

use std::ops::Range;

/// Frames from one spectrum to the next.
pub(crate) const HOP: usize = 1024;
/// The same number, for positions in a song.
const HOP_FRAMES: u64 = HOP as u64;
/// Frames that a spectrum is computed from.
pub(crate) const WINDOW: usize = 4 * HOP;
/// How many spectra a block has. The network for vocals was trained on this number.
pub(crate) const SPECTRA: usize = 512;
/// Length of a block's output, in hops.
const OUTPUT_HOPS: u64 = 508;
/// Distance from the start of one block to that of the next, in hops.
const BLOCK_DISTANCE_HOPS: u64 = 384;
/// How many frames two neighbouring blocks have in common. There one is faded into the other.
pub(crate) const FADE_FRAMES: u64 = (OUTPUT_HOPS - BLOCK_DISTANCE_HOPS) * HOP_FRAMES;
/// How many frames before its output a block also needs as input, as its first spectra begin there. The first block has silence
/// there.
pub(crate) const LEAD_FRAMES: u64 = (WINDOW - HOP) as u64;

/// How many blocks a song of this many frames has.
pub fn block_count(frames: u64) -> u64 {
    match frames.div_ceil(HOP_FRAMES) {
        0 => 0,
        // n blocks cover n distances and one overlap.
        hops => hops.saturating_sub(OUTPUT_HOPS - BLOCK_DISTANCE_HOPS).div_ceil(BLOCK_DISTANCE_HOPS).max(1),
    }
}

/// The frames of the song that a block needs as input.
pub fn input_range(block: u64, frames: u64) -> Range<u64> {
    let start = block_start(block);
    start.saturating_sub(LEAD_FRAMES).min(frames)
        ..start.saturating_add(SPECTRA as u64 * HOP_FRAMES).min(frames)
}

/// The frames of the song that a block's output covers. Where a neighbour covers them too, both are faded.
pub fn output_range(block: u64, frames: u64) -> Range<u64> {
    let start = block_start(block);
    start.min(frames)..start.saturating_add(OUTPUT_HOPS * HOP_FRAMES).min(frames)
}

fn block_start(block: u64) -> u64 {
    block.saturating_mul(BLOCK_DISTANCE_HOPS * HOP_FRAMES)
}

/// By how much the frame at this position in a block's output is multiplied, to fade it: 0 to 1. The factors of neighbouring
/// blocks add up to 1.
pub(crate) fn fade_factor(block: u64, frames: u64, position: u64) -> f32 {
    let next_block_start = BLOCK_DISTANCE_HOPS * HOP_FRAMES;
    let rising_factor = |position: u64| (position as f32 + 0.5) / FADE_FRAMES as f32;
    if block > 0 && position < FADE_FRAMES {
        rising_factor(position)
    } else if block + 1 < block_count(frames) && position >= next_block_start {
        1.0 - rising_factor(position - next_block_start)
    } else {
        1.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_blocks_cover_a_song_and_their_fade_factors_add_up() {
        for frames in [1, 1023, 1024, 508 * 1024, 508 * 1024 + 1, 892 * 1024, 892 * 1024 + 1, 10_000_000] {
            let count = block_count(frames);
            let mut end = 0;
            for block in 0..count {
                let (input, output) = (input_range(block, frames), output_range(block, frames));
                assert!(input.start <= output.start && output.end <= input.end, "{block} of {frames}");
                assert!(output.start <= end && output.end > end, "{block} of {frames} gives something new");
                for frame in (output.start..end).step_by(997) {
                    let previous_start = output_range(block - 1, frames).start;
                    let sum = fade_factor(block - 1, frames, frame - previous_start)
                        + fade_factor(block, frames, frame - output.start);
                    assert!((sum - 1.0).abs() < 1e-6, "{frame} of {frames}: {sum}");
                }
                end = output.end;
            }
            assert_eq!(end, frames);
        }
        assert_eq!(block_count(0), 0);
    }
}
