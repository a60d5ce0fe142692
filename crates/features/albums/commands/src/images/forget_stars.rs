//! Takes the user's stars off files that have left an album, or whose album is deleted. Photos still shows such stars
//! (`node::photos::stars`), so a rating there has to reach them.
//!
//! Effects of `ForgetStars`: none.

use crdt::fact::Role;
use crdt::id::BlobHash;
use node::ids::Hex;
use node::photos::PhotoCount;
use node::run::{Origin, Wish};

use super::rate_image::RatedImages;
use commands_core::edits::plan_edit;
use commands_core::prelude::*;
use commands_core::rights;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ForgetStars {
    pub files: Vec<Hex<BlobHash>>,
}

impl Command for ForgetStars {
    const NAME: &str = "forget-stars";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    type Scope = OfAlbum;
    type Reply = RatedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let plan = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            rights::require_role_even_if_deleted(node, album, Role::Viewer)?;

            let own_ratings = |file: &Hex<BlobHash>| node.user().map(|me| album.rating_ids(&me, file));
            let ratings = self.files.iter().filter_map(own_ratings).flatten().collect();
            Ok((album.name().to_owned(), album.id(), Wish::draft(Vec::new(), ratings)))
        };
        let (album, edit) = plan_edit(call.node, Origin::Person, plan).await?;

        let command = edit.write(call.node).await?.map(|command| command.hex());
        Ok(RatedImages { album, stars: None, rated: Vec::new(), photos: PhotoCount::default(), command })
    }
}
