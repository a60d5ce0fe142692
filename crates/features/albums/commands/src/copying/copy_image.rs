//! `copy-image`: puts images into another album too.
//!
//! Effects of `copy-image`: adds a file.

use super::transfer::{Transfer, WhoseComments};
use super::{CopiedImages, ImagesAndAlbum};
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;

/// Copy images to another album
///
/// The copies keep their authors, names, captions, tags, dates and rotation. They also keep the ratings of people who are
/// members of both albums, and your own comments. Other people's comments stay in their album, unless `--comments all` copies
/// them as quotations.
///
/// If others see the other album, the comments of a private album stay behind, and the setting strip_gps removes the location
/// from the copies.
///
/// The copies use no additional disk space. If an original is not on this computer, it is downloaded first.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype copy-image --min-rating 4 --to best
  /copyImage sunset.jpg moon.jpg --to Summer in Rome")]
pub struct Arguments {
    #[command(flatten)]
    pub images: ImagesAndAlbum,
}

impl Typed for Arguments {
    arguments_are!([Many(Image)].with_destination(Thing::Album));

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let (which, to, comments) = self.images.into_parts("\0/copyImage sunset.jpg --to best")?;
        Ok(DoorTask::Ask(
            CopyImage { which, to, comments, among_all: false }.in_album(context.album()).into(),
        ))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CopyImage {
    pub which: ImageChoice,
    pub to: String,
    pub comments: Option<WhoseComments>,
    /// Whether the photos were chosen among all albums.
    pub among_all: bool,
}

impl Command for CopyImage {
    const NAME: &str = "copy-image";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::CutParts(|request, label, node| {
        Transfer::of_copy(label.map(AlbumLabel::from), request.clone()).uncovered(node)
    });
    selects_by!(which.select);
    completes_names_in!(which.names);

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("copy-image", |page| {
        let which = super::photos_to_transfer(page)?;
        Ok(CopyImage {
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

    fn changes(&self) -> bool {
        true
    }

    fn album_in_arguments(&self) -> Option<&str> {
        Some(&self.to)
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        super::copy(call.node, Transfer::of_copy(call.album, self), call.progress).await
    }
}
