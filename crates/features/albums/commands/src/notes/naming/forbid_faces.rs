//! `forbid-faces`: the owner's ban on grouping the faces of an album.
//!
//! Effects of `forbid-faces`: none.

use crdt::note::people::NO;
use crdt::note::{Field, Note};

use crate::notes::writing::{NotedImages, write_notes};
use commands_core::prelude::*;

/// Forbid members' computers to group this album's photos by face
///
/// Only the album's owner can forbid this. A modified version of calotype could ignore the rule. Existing names are kept,
/// and members can still name people by hand.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype forbid-faces --off
  /forbidFaces")]
pub struct ForbidFaces {
    /// Allow grouping by face again
    #[arg(long)]
    pub off: bool,
}

impl Typed for ForbidFaces {
    asks_as_typed!();
}

impl Command for ForbidFaces {
    const NAME: &str = "forbid-faces";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("forbid-faces", |page| {
        Ok(ForbidFaces { off: page.get("off")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let reply = write_notes(call.node, call.album, Field::Faces, move |node, album, plan| {
            rights::require_role(node, album, Role::Owner)?;

            let notes = vec![Note::of_album(Field::Faces, (!self.off).then(|| NO.to_owned()), clock_ms())];
            if album.forbids_faces() == self.off {
                plan.add(album, notes);
            } else {
                plan.repeat(album, notes);
            }
            Ok(())
        })
        .await?;
        search_index::faces::tidy(call.node).await;
        Ok(reply)
    }
}
