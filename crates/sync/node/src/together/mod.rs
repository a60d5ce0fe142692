//! Members share work: this machine and those of members who allow it (the setting `share_work`) each make some rows of a filtered
//! image. The crate `shared-work`, which does no input or output, decides who makes which rows. This module does the rest:
//!
//! | module | job |
//! |---|---|
//! | `asker` | asks other machines for rows, and joins them |
//! | `background` | finds the image that a recipe puts behind a person |
//! | `helper` | makes rows for other machines |
//! | `known_helpers` | remembers who offers help, and who has sent wrong pixels |
//! | `prepared_picture`, `result_rows` | make rows on this machine, and turn them into bytes and back |
//! | `stage_result`, `stage_results` | make the picture that members have voted for on a live stage |

mod asker;
mod background;
mod helper;
mod known_helpers;
pub mod limits;
mod prepared_picture;
mod result_rows;
mod stage_result;
mod stage_results;

pub use asker::{Helper, MadePart, SharedWork};
pub use background::load_background;
pub use helper::HelperService;
pub use known_helpers::KnownHelpers;
pub use stage_result::{ResultProgress, StageResult, Strip};
pub use stage_results::StageResults;
