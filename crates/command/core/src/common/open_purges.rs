//! Finds the purges that can still be cancelled. They are one of the ways back that `recoverable.rs` lists.

use crdt::purge::Purge;

use crate::arguments::offered_line::flag_with_value;
use crate::arguments::period;
use crate::prelude::*;

/// Most purges that a page shows. `--json` has all.
const SHOWN_MAX: usize = 5;

/// A purge from another computer that this user can still cancel.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct OpenPurge {
    pub album: String,
    /// The id of its command.
    pub id: String,
    pub user: String,
    /// How many files it has named.
    pub photos: u64,
    pub seconds_left: u64,
}

impl OpenPurge {
    /// All of them, for a computer that has just got its albums back.
    pub fn all(node: &Snapshot) -> Vec<Self> {
        Self::find(node, |_, _| true)
    }

    /// Those that may be a thief's: they come from a revoked computer, or have left their album without a photo.
    pub fn suspicious(node: &Snapshot) -> Vec<Self> {
        Self::find(node, |album, purge| {
            album.image_count() == 0 || node.is_device_revoked(&purge.user, &purge.device)
        })
    }

    fn find(node: &Snapshot, is_wanted: impl Fn(&Album, &Purge) -> bool) -> Vec<Self> {
        let Some(me) = node.user() else { return Vec::new() };

        let mut found: BTreeMap<CommandId, OpenPurge> = BTreeMap::new();
        for album in node::albums::Inventory::of(node).albums().filter(|album| album.knows_purges()) {
            for purge in album.purges() {
                let seconds_left = node::purge::time_left(node, &purge.id.header).as_secs();
                let may_cancel =
                    seconds_left > 0 && (purge.user == me || node.my_role(album) >= Role::Curator);
                let is_from_elsewhere = Some(purge.device) != node.device() && !purge.is_expiry;
                if !may_cancel || !is_from_elsewhere || !is_wanted(album, &purge) {
                    continue;
                }

                let entry = found.entry(purge.command).or_insert_with(|| OpenPurge {
                    album: album.name().to_owned(),
                    id: purge.command.hex(),
                    user: node.name_of(&purge.user),
                    photos: 0,
                    seconds_left,
                });
                entry.photos += 1;
                entry.seconds_left = entry.seconds_left.min(seconds_left);
            }
        }

        let mut purges: Vec<Self> = found.into_values().collect();
        purges.sort_by_key(|purge| std::cmp::Reverse(purge.photos));
        purges
    }

    /// A sentence for each of the largest purges, with the command that cancels it.
    pub fn lines(purges: &[Self]) -> Vec<String> {
        let mut lines: Vec<String> = purges.iter().take(SHOWN_MAX).map(Self::line).collect();
        if purges.len() > SHOWN_MAX {
            lines.push(format!(
                "{} more purges can be cancelled; \0/purges lists them",
                purges.len() - SHOWN_MAX
            ));
        }
        lines
    }

    fn line(&self) -> String {
        format!(
            "{} purged {} in {} on another computer; for {} you can cancel that with \0/purges --call-back {} {}",
            shorten(&self.user, USER_NAME_COLUMNS),
            human::files(self.photos),
            shorten(&self.album, CHOSEN_NAME_COLUMNS),
            period::rough_text(self.seconds_left),
            human::short_id(&self.id),
            flag_with_value("album", &self.album)
        )
    }
}
