//! `move-image`: copies images to another album, and then removes them from this one.
//!
//! Effects of `move-image`: moves a file.

use super::transfer::{Transfer, WhoseComments};
use super::{CopiedImages, ImagesAndAlbum};
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;

/// Move images to another album
///
/// The images are copied as with /copyImage, and then moved to this album's trash. You therefore need permission to remove
/// them. /undo in either album reverts the whole move.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype move-image 'IMG_00*' --to family
  /moveImage sunset.jpg --to Summer in Rome")]
pub struct Arguments {
    #[command(flatten)]
    pub images: ImagesAndAlbum,
}

impl Typed for Arguments {
    arguments_are!([Many(Image)].deleting().with_destination(Thing::Album));

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let (which, to, comments) = self.images.into_parts("\0/moveImage sunset.jpg --to family")?;
        Ok(DoorTask::Ask(
            MoveImage { which, to, comments, among_all: false }.in_album(context.album()).into(),
        ))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MoveImage {
    pub which: ImageChoice,
    pub to: String,
    pub comments: Option<WhoseComments>,
    /// Whether the photos were chosen among all albums.
    pub among_all: bool,
}

impl Command for MoveImage {
    const NAME: &str = "move-image";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::CutParts(|request, label, node| {
        Transfer::of_move(label.map(AlbumLabel::from), request.clone()).uncovered(node)
    });
    deletes_by_names_in!(which.names);
    selects_by!(which.select);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("move-image", |page| {
        let which = super::photos_to_transfer(page)?;
        Ok(MoveImage {
            which,
            to: page.get("to")?,
            comments: page.get("comments")?,
            among_all: page.get("among_all")?,
        }
        .in_album(page.album()?)
        .into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = CopiedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        super::copy(call.node, Transfer::of_move(call.album, self), call.progress).await
    }
}
