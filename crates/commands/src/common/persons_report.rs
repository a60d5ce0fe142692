//! What replies say about the other homes of a household.

use node::fsck::HomeReport;

use super::absent_albums::AbsentAlbum;
use super::further_copies::FurtherReport;
use super::safety::{Safety, SafetyCaution};
use crate::prelude::*;

/// What the first home of a household tells of another person's home. Each command fills in its own part.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PersonsReport {
    pub name: String,
    pub home: String,
    /// Why nothing is known of the home; `null` if it has answered.
    pub error: Option<String>,
    /// These three are of `status`. The problems are the jobs that need attention, in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub safety: Option<Safety>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub cautions: Vec<SafetyCaution>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
    /// Of `status`: the person's albums that their home lacks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub missing_albums: Vec<AbsentAlbum>,
    /// Of `status`: the backups and trees of the home.
    #[serde(skip_serializing_if = "FurtherReport::is_empty")]
    pub further_copies: FurtherReport,
    /// Of `fsck`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checked: Option<HomeReport>,
    /// Of `fsck`: the originals that the home is to keep and does not have.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub missing_originals: Vec<node::missing::MissingOriginal>,
    /// Of `fsck`: what was done about lost edits.
    #[serde(skip_serializing_if = "node::rescue::Rescue::is_empty")]
    pub rescue: node::rescue::Rescue,
    /// Of `storage`: the room that the home takes beyond the first home and those before it in the list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes: Option<u64>,
}

impl PersonsReport {
    pub fn about(person: &node::household::PersonsHome) -> Self {
        PersonsReport {
            name: person.name.clone(),
            home: person.path.display().to_string(),
            ..Self::default()
        }
    }
}
