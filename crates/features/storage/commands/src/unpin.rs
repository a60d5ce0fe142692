//! `unpin`: takes back what `pin` did.
//!
//! Effects of `unpin`: ends a file.

use crate::pin::Pin;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::SelectFlags;

/// Allow pinned originals to be deleted to free disk space
///
/// The originals are then treated like those of the album's other images.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype unpin '*'
  /unpin sunset.jpg")]
pub struct Unpin {
    /// Names of images, or patterns
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for Unpin {
    arguments_are!([Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let which =
            ImageChoice { names: self.names, select: self.select }.refuse_if_empty("\0/unpin sunset.jpg")?;
        Ok(DoorTask::Ask(Pin { which, pinned: false }.in_album(context.album()).into()))
    }
}
