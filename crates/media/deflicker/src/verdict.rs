//! Decides for each cell whether it is carried over from the last steady frame, or renewed from the camera's next frame.
//!
//! The next frame is compared with the last *steady* frame. So a change that is too slow to show between two frames adds up
//! until it is noticed.

use filters::Shape;

use crate::cells::{self, Difference, Shift, UNIT};

/// The weight of a cell that is renewed completely.
pub(crate) const FULL_WEIGHT: i16 = 16;

/// These differences are tolerated in every film. Compression makes weak noise change slowly, so that successive frames hardly
/// show it. Over ten frames it still adds up to this much.
const ALWAYS_TOLERATED: Difference = Difference { detail: 7 * 7 * UNIT, tone: 6 * UNIT };
/// So many times the measured noise is tolerated in addition. The noise is that of the calmest cells, and the others have more.
const DETAIL_NOISE_FACTOR: u32 = 2;
/// The same for the tone. That is a single random number and not a mean of many, so it scatters much more.
const TONE_NOISE_FACTOR: u32 = 8;
/// A kept cell follows the light only beyond this shift, half a level. Otherwise it would follow the noise too.
const SHIFT_IGNORED: i32 = UNIT as i32 / 2;
/// If more than so many percent of the cells have changed, there was a cut or the camera moves. Then no cell is kept.
const CHANGED_PERCENT_MAX: usize = 75;

/// What becomes of a cell.
#[derive(Clone, Copy)]
pub(crate) enum Verdict {
    /// It differs only by noise or by a slow change of light. It keeps its pixels, and these levels are added to its channels.
    /// That changes the painting far less than new pixels with new noise would.
    Keep { added_levels: [i16; 4] },
    /// It has changed. Its pixels move towards the new ones, by a weight from 1 to [`FULL_WEIGHT`].
    Renew { weight: i16 },
}

/// The verdict for each cell, band by band, with the shift around the cell.
pub(crate) fn judge_cells(
    shape: Shape,
    steady: &[u8],
    new: &[u8],
    noise: Difference,
) -> Vec<(Verdict, Shift)> {
    let tolerated_detail = ALWAYS_TOLERATED.detail + noise.detail * DETAIL_NOISE_FACTOR;
    let tolerated_tone = ALWAYS_TOLERATED.tone + noise.tone * TONE_NOISE_FACTOR;

    let mut weights = Vec::new();
    let mut shifts = Vec::new();
    for (steady_band, new_band) in cells::bands(shape, steady).zip(cells::bands(shape, new)) {
        for (difference, shift) in cells::compare_band(shape, steady_band, new_band) {
            let by_detail = weight(difference.detail, tolerated_detail);
            let by_tone = weight(difference.tone, tolerated_tone);
            weights.push(by_detail.max(by_tone));
            shifts.push(shift);
        }
    }

    let changed_count = weights.iter().filter(|weight| **weight == FULL_WEIGHT).count();
    if changed_count * 100 > weights.len() * CHANGED_PERCENT_MAX {
        weights.fill(FULL_WEIGHT);
    }

    // The edge of a moving thing may reach too little into a cell to be noticed there, and would stay behind as a trail. So the
    // neighbours of a changed cell are renewed with it.
    let weights = cells::combine_neighbours(shape, &weights, |[a, b, c]| a.max(b).max(c));
    // Light changes over larger areas, and the mean of nine cells has less noise.
    let shifts = cells::combine_neighbours(shape, &shifts, weighted_mean);

    let verdict = |(weight, shift): (i16, Shift)| match weight {
        0 => (Verdict::Keep { added_levels: shift.map(levels_to_add) }, shift),
        _ => (Verdict::Renew { weight }, shift),
    };
    weights.into_iter().zip(shifts).map(verdict).collect()
}

/// 0 up to the tolerated difference, and full from twice that. Between them it rises evenly, so that a cell near the limit does
/// not jump.
fn weight(difference: u32, tolerated: u32) -> i16 {
    if difference <= tolerated {
        return 0;
    }

    let excess = tolerated.min(difference - tolerated);
    (excess * FULL_WEIGHT as u32 / tolerated) as i16
}

/// The middle one counts twice. With equal weights, neighbouring cells could push each other ever further apart.
fn weighted_mean([before, middle, after]: [Shift; 3]) -> Shift {
    std::array::from_fn(|channel| (before[channel] + 2 * middle[channel] + after[channel]) / 4)
}

fn levels_to_add(shift: i32) -> i16 {
    let excess = shift - shift.clamp(-SHIFT_IGNORED, SHIFT_IGNORED);
    (excess / UNIT as i32) as i16
}
