//! Makes each steady frame from the steady frame before it and the camera's next frame, by the verdicts for their cells.

use filters::{Raster, Samples, Shape};

use crate::cells::{self, CELL_SIDE};
use crate::noise::NoiseMeter;
use crate::settling::CellHistory;
use crate::verdict::{FULL_WEIGHT, Verdict, judge_cells};

/// Steadies the frames of one film.
#[derive(Default)]
pub(crate) struct Steadier {
    /// `None` before the first frame.
    past: Option<Past>,
}

/// What is remembered of the frames so far, which all had the same shape.
struct Past {
    steady_frame: Raster,
    noise_meter: NoiseMeter,
    histories: Vec<CellHistory>,
}

impl Steadier {
    /// Returns the steady frame for the next frame of the film.
    pub(crate) fn steady<'a>(&'a mut self, frame: &'a Raster) -> &'a Raster {
        // Films and clips are always read with 8 bits.
        let Samples::U8(samples) = &frame.samples else { return frame };
        let shape = frame.shape();

        let past = match self.past.take() {
            Some(mut past) if past.steady_frame.shape() == shape => {
                past.follow_frame(samples);
                past
            }
            _ => {
                let cell_count = cells::bands(shape, samples).len() * cells::cells_across(shape);
                Past {
                    steady_frame: frame.clone(),
                    noise_meter: NoiseMeter::new(shape, samples),
                    histories: vec![CellHistory::default(); cell_count],
                }
            }
        };
        &self.past.insert(past).steady_frame
    }
}

impl Past {
    fn follow_frame(&mut self, new: &[u8]) {
        let shape = self.steady_frame.shape();
        let Samples::U8(steady) = &mut self.steady_frame.samples else { return };

        let noise = self.noise_meter.follow_frame(new);
        let judged = judge_cells(shape, steady, new, noise).into_iter().zip(&mut self.histories);
        let verdicts: Vec<Verdict> =
            judged.map(|((verdict, shift), history)| history.settle(verdict, shift)).collect();

        let bands = steady.chunks_mut(shape.row_len() * CELL_SIDE).zip(cells::bands(shape, new));
        for ((steady_band, new_band), verdicts) in bands.zip(verdicts.chunks(cells::cells_across(shape))) {
            update_band(shape, steady_band, new_band, verdicts);
        }
    }
}

fn update_band(shape: Shape, steady_band: &mut [u8], new_band: &[u8], verdicts: &[Verdict]) {
    let row_len = shape.row_len();
    let channels = shape.channels.count();
    let cell_len = CELL_SIDE * channels;

    // Write down what happens to each column first, because the compiler can vectorise a loop over whole rows.
    let mut weights = vec![0; row_len];
    let mut additions = vec![0; row_len];
    let cells = weights.chunks_mut(cell_len).zip(additions.chunks_mut(cell_len));
    for (cell, (weights, additions)) in cells.enumerate() {
        match verdicts[cell] {
            // A flat cell has no noise to remove, and the faintest trace would show in it, for example after a fade to black.
            _ if cells::is_flat(shape, new_band, cell) => weights.fill(FULL_WEIGHT),
            Verdict::Renew { weight } => weights.fill(weight),
            Verdict::Keep { added_levels: [0, 0, 0, 0] } => {}
            Verdict::Keep { added_levels } => {
                for pixel in additions.chunks_exact_mut(channels) {
                    pixel.copy_from_slice(&added_levels[..channels]);
                }
            }
        }
    }

    // Transparency comes from no camera, and stays exact.
    if shape.channels.has_alpha() {
        for alpha in (channels - 1..row_len).step_by(channels) {
            weights[alpha] = FULL_WEIGHT;
            additions[alpha] = 0;
        }
    }

    for (steady_row, new_row) in steady_band.chunks_exact_mut(row_len).zip(new_band.chunks_exact(row_len)) {
        let columns = weights.iter().zip(&additions);
        for ((steady, new), (weight, addition)) in steady_row.iter_mut().zip(new_row).zip(columns) {
            let old = i16::from(*steady);
            let step = (i16::from(*new) - old) * weight / FULL_WEIGHT;
            *steady = (old + step + addition).clamp(0, 255) as u8;
        }
    }
}
