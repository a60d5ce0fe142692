//! Estimates the noise of a film: how much a cell differs from one frame to the next if nothing in it has changed.
//!
//! A fixed number that is high enough for a film taken at dusk would hide movements in a clean one.

use std::collections::VecDeque;

use filters::Shape;

use crate::cells::{self, Difference, UNIT};

/// The estimate is the median of so many frames, so that a cut or a repeated frame does not disturb it.
const FRAMES_REMEMBERED: usize = 5;
/// About so many bands of a frame are compared. More would take longer and give the same estimate.
const BANDS_COMPARED: usize = 16;
/// If even the calm cells differ by more than this, the whole picture moves, and its noise cannot be measured.
const NOISE_MAX: Difference = Difference { detail: 24 * 24 * UNIT, tone: 4 * 4 * UNIT };

/// Follows the noise through the frames of one film. All frames must have the same shape.
pub(crate) struct NoiseMeter {
    shape: Shape,
    /// The compared bands of the last frame, as the camera took it.
    last_bands: Vec<Vec<u8>>,
    /// What the last frames measured, the oldest first.
    measured: VecDeque<Difference>,
}

impl NoiseMeter {
    pub(crate) fn new(shape: Shape, first_frame: &[u8]) -> NoiseMeter {
        let last_bands = compared_bands(shape, first_frame).map(<[u8]>::to_vec).collect();
        NoiseMeter { shape, last_bands, measured: VecDeque::new() }
    }

    /// Takes the next frame into account, and returns the noise.
    pub(crate) fn follow_frame(&mut self, frame: &[u8]) -> Difference {
        if self.measured.len() == FRAMES_REMEMBERED {
            self.measured.pop_front();
        }
        let noise = self.measure(frame);
        self.measured.push_back(noise);

        ranked(self.measured.make_contiguous(), 2)
    }

    /// Compares a frame with the one before it.
    fn measure(&mut self, frame: &[u8]) -> Difference {
        let shape = self.shape;

        let mut differences = Vec::new();
        for (last_band, band) in self.last_bands.iter_mut().zip(compared_bands(shape, frame)) {
            for (cell, (difference, _)) in cells::compare_band(shape, last_band, band).into_iter().enumerate()
            {
                if !cells::is_flat(shape, band, cell) {
                    differences.push(difference);
                }
            }
            last_band.copy_from_slice(band);
        }

        // Cells in which something moves differ more than the others. So the calmest third shows the noise, even if most of the
        // picture moves.
        let noise = ranked(&differences, 3);
        let is_plausible = noise.detail <= NOISE_MAX.detail && noise.tone <= NOISE_MAX.tone;
        if is_plausible { noise } else { Difference::default() }
    }
}

/// Bands that are spread evenly over the frame.
fn compared_bands(shape: Shape, frame: &[u8]) -> impl Iterator<Item = &[u8]> {
    let bands = cells::bands(shape, frame);
    let step = (bands.len() / BANDS_COMPARED).max(1);
    bands.step_by(step)
}

/// The detail and the tone below which one in `parts` of the differences lie. For 2 that is the median. Zero if there are none.
fn ranked(differences: &[Difference], parts: usize) -> Difference {
    if differences.is_empty() {
        return Difference::default();
    }

    let rank = (differences.len() - 1) / parts;
    let select = |number: fn(&Difference) -> u32| {
        let mut numbers: Vec<u32> = differences.iter().map(number).collect();
        *numbers.select_nth_unstable(rank).1
    };
    Difference { detail: select(|cell| cell.detail), tone: select(|cell| cell.tone) }
}
