//! Finds how a command has changed who sees an album, by comparing the [`AlbumAudience`] before and after it. So no command has to
//! say that it may widen or narrow one.

use super::announcements::Publication;
use super::{AlbumAudience, folder_of};
use crate::prelude::*;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AudienceChange {
    pub album: String,
    pub gained: AlbumAudience,
    /// A link that `is_ending` works until its computer hears of that.
    pub lost: AlbumAudience,
    /// The names of the connections whose files wait, now that others see the album.
    pub held: Vec<String>,
}

impl AudienceChange {
    /// Pure. A link that has to end counts as lost at once.
    fn between(album: &str, before: &AlbumAudience, now: &AlbumAudience) -> Option<Self> {
        let gained = only_in(now, before);
        let mut lost = only_in(before, now);
        for link in &mut lost.links {
            link.is_ending = now.links.iter().any(|ending| ending.id == link.id);
        }

        let has_changed = !gained.is_empty() || !lost.is_empty();
        has_changed.then(|| AudienceChange { album: album.to_owned(), gained, lost, held: Vec::new() })
    }

    /// Whole lines about what is outstanding. The command's own page names the member or the link that it was about.
    pub(crate) fn notes(&self) -> String {
        let album = shorten(&self.album, IMAGE_NAME_COLUMNS);
        let mut notes = String::new();

        for link in self.lost.links.iter().filter(|link| link.is_ending) {
            let link = Publication { is_ending: false, ..link.clone() }.short_text();
            notes += &format!("in {album}, {link} has to end; it works until its computer hears of that\n");
        }
        for name in &self.held {
            let name = shorten(name, IMAGE_NAME_COLUMNS);
            notes += &format!("others see {album} now, so the files of {name} wait; see \0/connections\n");
        }
        notes
    }
}

/// The members and open links that one audience has, and the other lacks.
fn only_in(audience: &AlbumAudience, other: &AlbumAudience) -> AlbumAudience {
    let is_open_in_other = |id: &str| other.links.iter().any(|link| link.id == id && !link.is_ending);

    let mut rest = audience.clone();
    rest.others.retain(|name| !other.others.contains(name));
    rest.links.retain(|link| !link.is_ending && !is_open_in_other(&link.id));
    rest
}

/// The audience of each loaded album before a command, with the number of its ops.
pub struct AudiencesBefore(Vec<(AlbumId, usize, AlbumAudience)>);

impl AudiencesBefore {
    pub async fn read(node: &Handle) -> Result<Self> {
        let read = |node: &mut Node| {
            let of_album = |album: &Album| (album.id(), album.op_count(), AlbumAudience::of(node, album));
            AudiencesBefore(node.engine.albums().map(of_album).collect())
        };
        node.with(read).await
    }

    pub async fn changes(self, node: &Handle) -> Result<Vec<AudienceChange>> {
        let compare = move |node: &mut Node| {
            let mut changes = Vec::new();
            for (id, op_count, before) in self.0 {
                // What other members did while the command ran is not its doing.
                let Some(album) = node.engine.album(&id).filter(|album| album.op_count() > op_count) else {
                    continue;
                };
                if let Some(change) =
                    AudienceChange::between(album.name(), &before, &AlbumAudience::of(node, album))
                    && album.op_views().skip(op_count).any(|op| node.engine.is_own_actor(&op.actor))
                {
                    let holds_back =
                        !change.gained.is_empty() && AlbumAudience::holds_back(node, album, false);
                    changes.push((change, holds_back.then(|| id.hex())));
                }
            }
            changes
        };

        let mut changes = Vec::new();
        for (mut change, holding_album) in node.with(compare).await? {
            if holding_album.is_some() {
                let folder = folder_of(node).await?;
                let record = blocking(move || folder.read()).await.unwrap_or_default();
                let held = record.live_connections().filter(|it| it.album == holding_album && !it.is_agreed);
                change.held = held.map(|connection| connection.name().to_owned()).collect();
            }
            changes.push(change);
        }
        Ok(changes)
    }
}
