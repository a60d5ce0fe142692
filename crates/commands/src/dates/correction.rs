//! A turn or a new date from the gallery, for photos whose albums disagree about them. The page sends it to each of these albums,
//! which then all have what the user meant. The released requests of `turn` and `set-date` have no field for what the user saw.

use super::set_date::SetDate;
use crate::notes::in_sight::InSight;
use crate::notes::turn::Turn;
use crate::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Correction {
    pub(crate) album: Option<String>,
    pub(crate) change: CorrectionOf,
    pub(crate) in_sight: InSight,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum CorrectionOf {
    Turn(Box<Turn>),
    Date(Box<SetDate>),
}

impl Command for Correction {
    const ACCESS: Access = Access::Visitor;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { album, change, in_sight } = self;
        match change {
            CorrectionOf::Turn(turn) => Turn { album, ..*turn }.run_from(in_sight, node).await,
            CorrectionOf::Date(set_date) => SetDate { album, ..*set_date }.run_from(in_sight, node).await,
        }
    }
}
