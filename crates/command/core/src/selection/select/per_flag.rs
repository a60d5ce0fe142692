//! The flag `--per`, which applies `--limit` to each day, month, year or member.

use crdt::ImageView;
use crdt::note::RoughDate;

use super::SelectFlags;
use super::report::Outcome;
use crate::prelude::*;

/// What `--per` groups the images by.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Per {
    /// The day on which it was taken
    Day,
    /// The month in which it was taken
    Month,
    /// The year in which it was taken
    Year,
    /// Who added it
    Member,
}

impl Per {
    /// A text that sorts as the groups do. `None` if the image's date is missing or too rough: a scan of 1965 is in no month.
    fn group_of(self, node: &Snapshot, view: &ImageView) -> Option<String> {
        let length = match self {
            Self::Day => "YYYY-MM-DD".len(),
            Self::Month => "YYYY-MM".len(),
            Self::Year => "YYYY".len(),
            Self::Member => return Some(node.name_of(&view.added_by).to_lowercase()),
        };

        let taken = view.image.taken.as_deref()?;
        if matches!(RoughDate::of(taken), Some(RoughDate::Decade(_))) {
            return None;
        }
        RoughDate::told(taken).get(..length).map(str::to_owned)
    }
}

impl SelectFlags {
    /// Of these sorted positions of images, keeps the first ones of each group. The groups follow each other, so that the best of
    /// each month come in the order of a calendar.
    pub(super) fn limit_groups(&self, node: &Snapshot, views: &[ImageView], order: Vec<usize>) -> Vec<usize> {
        let (Some(per), Some(limit)) = (self.per, self.limit) else { return order };

        let mut groups: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        let mut ungrouped = 0;
        for position in order {
            match per.group_of(node, &views[position]) {
                Some(group) => groups.entry(group).or_default().push(position),
                None => ungrouped += 1,
            }
        }
        if groups.is_empty() && !views.is_empty() {
            self.report.note(Outcome::Undated);
        } else if ungrouped > 0 {
            self.report.note_ungrouped(ungrouped);
        }
        groups.into_values().flat_map(|group| group.into_iter().take(limit)).collect()
    }
}
