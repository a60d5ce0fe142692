//! What replies say about the other homes of a household.

use node::integrity::fsck::HomeReport;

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
    pub missing_originals: Vec<node::integrity::missing::MissingOriginal>,
    /// Of `fsck`: what was done about lost edits.
    #[serde(skip_serializing_if = "node::integrity::rescue::Rescue::is_empty")]
    pub rescue: node::integrity::rescue::Rescue,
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

impl PersonsReport {
    /// The command that tells more. The commands that fix something have to be typed in the person's home.
    pub fn advice(&self) -> String {
        if self.error.is_some() {
            return "`calotype household` shows more".to_owned();
        }
        let home = shorten(&self.home, 2 * REASON_COLUMNS);
        format!("`calotype --home {} status` says what to do", quote_if_needed(&home))
    }

    /// Whether all photos are safe, and nothing needs attention.
    pub fn is_well(&self) -> bool {
        let is_safe = self.safety.as_ref().is_some_and(|safety| safety.risks.is_empty());

        is_safe
            && self.error.is_none()
            && self.problems.is_empty()
            && self.cautions.is_empty()
            && self.missing_albums.is_empty()
    }

    /// The rows of `status`, each with its label.
    pub fn rows(&self) -> Vec<(&'static str, String)> {
        let name = shorten(&self.name, USER_NAME_COLUMNS);
        let row = |label: &'static str, text: &str| {
            (label, format!("{name}: {}", shorten_advice(text, 4 * REASON_COLUMNS)))
        };

        let mut rows = Vec::new();
        rows.extend(self.safety.iter().map(|safety| {
            row("household", &safety.line(&self.cautions, &self.missing_albums, &self.further_copies))
        }));
        rows.extend(
            self.error
                .iter()
                .map(|error| row("PROBLEM", &format!("nothing is known of the photos: {error}"))),
        );
        rows.extend(self.problems.iter().map(|problem| row("PROBLEM", problem)));
        rows.extend(self.cautions.iter().map(|caution| row("warning", &caution.text())));
        rows.extend(self.missing_albums.iter().map(|absent| row("warning", &absent.text)));

        if !self.is_well() {
            rows.push(("to fix", self.advice()));
        }
        rows
    }
}
