//! Finds how a command has changed who sees an album, by comparing the [`AlbumAudience`] before and after it. So no command has to
//! say that it may widen or narrow one.

use super::AlbumAudience;
use crate::command::{AudienceChange, Onlooker};
use crate::prelude::*;

/// The members and open links that one audience has, and the other lacks. So a link that has to end counts as lost at once.
fn only_in(audience: &AlbumAudience, other: &AlbumAudience) -> Vec<Onlooker> {
    let members = audience.others.iter().filter(|name| !other.others.contains(name));
    let member =
        |name: &String| Onlooker { user: name.clone(), text: name.clone(), link: None, is_ending: false };
    let mut found: Vec<Onlooker> = members.map(member).collect();

    for link in audience.links.iter().filter(|link| !link.is_ending) {
        let same = other.links.iter().find(|same| same.id == link.id);
        if same.is_none_or(|same| same.is_ending) {
            let (user, text) = (link.by.clone(), link.short_text());
            found.push(Onlooker { user, text, link: Some(link.id.clone()), is_ending: same.is_some() });
        }
    }
    found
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
                let Some(album) = node.engine.album(&id) else { continue };
                let now = AlbumAudience::of(node, album);

                // What other members did while the command ran is not its doing.
                if now != before
                    && album.op_views().skip(op_count).any(|op| node.engine.is_own_actor(&op.actor))
                {
                    let (gained, lost) = (only_in(&now, &before), only_in(&before, &now));
                    changes.push(AudienceChange { album: album.name().to_owned(), gained, lost });
                }
            }
            changes.retain(|change| !change.gained.is_empty() || !change.lost.is_empty());
            changes
        };
        node.with(compare).await
    }
}
