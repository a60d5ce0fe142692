//! Renews a cell once more when a slow change in it has ended.
//!
//! A kept cell follows the light, but keeps its details. After a fade or a dissolve, details that are as faint as the noise would
//! stay for ever, and the painter would make them visible.

use crate::cells::{Shift, UNIT};
use crate::verdict::{FULL_WEIGHT, Verdict};

/// A cell is outdated if a channel has moved by so many levels since the cell was last renewed completely.
const OUTDATED_LEVELS: i32 = 3;
/// A change has ended if the cell has stayed the same for so many frames.
const CALM_FRAMES: u8 = 4;

/// What has happened to one cell since it was last renewed completely.
#[derive(Clone, Copy, Default)]
pub(crate) struct CellHistory {
    moved: Shift,
    calm_frames: u8,
}

impl CellHistory {
    /// Records the verdict for the next frame, which differs from the cell by `shift`. Returns the verdict to carry out.
    pub(crate) fn settle(&mut self, verdict: Verdict, shift: Shift) -> Verdict {
        match verdict {
            Verdict::Renew { weight: FULL_WEIGHT } => *self = CellHistory::default(),
            Verdict::Renew { weight } => {
                self.record_move(shift.map(|mean| mean * i32::from(weight) / i32::from(FULL_WEIGHT)));
            }
            Verdict::Keep { added_levels: [0, 0, 0, 0] } => {
                self.calm_frames = self.calm_frames.saturating_add(1)
            }
            Verdict::Keep { added_levels } => {
                self.record_move(added_levels.map(|levels| i32::from(levels) * UNIT as i32))
            }
        }

        let is_outdated = self.moved.iter().any(|moved| moved.abs() >= OUTDATED_LEVELS * UNIT as i32);
        if is_outdated && self.calm_frames >= CALM_FRAMES {
            *self = CellHistory::default();
            return Verdict::Renew { weight: FULL_WEIGHT };
        }
        verdict
    }

    fn record_move(&mut self, step: Shift) {
        self.calm_frames = 0;
        for (moved, step) in self.moved.iter_mut().zip(step) {
            *moved += step;
        }
    }
}
