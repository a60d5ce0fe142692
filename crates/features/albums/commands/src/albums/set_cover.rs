//! `set-cover`: chooses the image that stands for an album.
//!
//! Effects of `set-cover`: none.

use crdt::note::Field;

use super::about::{AlbumPart, ChangedAlbum, change_album, set_note};
use commands_core::prelude::*;

/// Choose the album's cover image
///
/// Only the album's owner can choose the cover. /list and /getMetadata show which image it is, as long as that image is in
/// the album.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype set-cover --clear
  /setCover sunset.jpg")]
pub struct Arguments {
    /// Name of the image
    #[arg(required_unless_present = "clear", value_name = "NAME")]
    pub name: Option<String>,
    /// Remove the cover
    #[arg(long, conflicts_with = "name")]
    pub clear: bool,
}

impl Typed for Arguments {
    arguments_are!([One(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(SetCover { name: self.name }.in_album(context.album()).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SetCover {
    /// `None` clears it.
    pub name: Option<String>,
}

impl Command for SetCover {
    const NAME: &str = "set-cover";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    needs_one_album!(Edits);
    completes_names_in!(name);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("set-cover", |page| {
        Ok(SetCover { name: page.if_chosen(PageInput::one_image)? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = ChangedAlbum;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { name } = self;
        let album = call.album;
        let plan = |node: &Node, album: &Album| {
            let view = name.map(|name| image_named(album, &name)).transpose()?;
            let present = album.cover().map(|file| file.hex());
            Ok(set_note(
                node,
                album,
                Field::Cover,
                present.as_deref(),
                view.map(|view| view.image.hash.hex()),
            ))
        };
        change_album(call.node, album, AlbumPart::Cover, plan).await
    }
}
