//! `open`: shows an image in the system's viewer. The node only makes a copy for the viewer and says where it is, so its
//! request is called `Locate`. The process of the shell or the prompt starts the viewer.

use crate::images::files::{find_local_image, lend_copy};
use crate::prelude::*;
use crate::save::SavedFile;

/// Show an image in the system's viewer
///
/// The viewer gets a read-only copy, so nothing that is done there changes the album. To edit a picture, /save it, edit
/// the saved file and add that with /addImage. The copy is deleted after a day.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype open sunset.jpg
  /open sunset.jpg")]
pub struct Locate {
    #[arg(skip)]
    pub album: Option<String>,
    /// Name of the image
    pub name: String,
}

impl Locate {
    pub(crate) fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        self.album = context.album();
        Ok(DoorTask::Open(self.into()))
    }
}

impl Command for Locate {
    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let image = find_local_image(node, self.album, self.name, progress_sender).await?;
        let path = lend_copy(node, &image.file_name, image.hash, Some(progress_sender)).await?;
        Ok(Reply::Saved(SavedFile {
            name: image.name,
            path: path.display().to_string(),
            size: node.blobs.size(&image.hash.0).unwrap_or(0),
        }))
    }
}
