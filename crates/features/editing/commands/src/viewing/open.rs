//! `open`: shows an image in the system's viewer. The node only makes a copy for the viewer and says where it is, so its
//! request is called `Locate`. The process of the shell or the prompt starts the viewer.
//!
//! Effects of `open`: none.

use albums_commands::images::files::{lend_copy, write_failure};
use albums_commands::images::own_picture::OnePicture;
use albums_commands::images::purpose::ExportPurpose;
use albums_commands::images::save::SavedFile;
use commands_core::prelude::*;

/// Show an image in the system's viewer
///
/// The viewer gets a copy, so nothing that you do there changes the album. The copy is deleted after a day. To edit a
/// picture, save it with /save, edit the saved file, and add that file with /addImage.
///
/// The photo opens as the album shows it, with its edit and upright. Videos and animations open as they were added.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype open sunset.jpg
  /open sunset.jpg")]
pub struct Locate {
    /// Name of the image
    pub name: String,
    /// Open the file exactly as it is stored, without its edit and rotation
    #[arg(long)]
    pub original: bool,
}

impl Typed for Locate {
    arguments_are!([One(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Open(self.in_album(context.album()).into()))
    }
}

impl Command for Locate {
    const NAME: &str = "locate";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    needs_one_album!(ReadsFiles);
    completes_names_in!(name);

    type Scope = OfAlbum;
    type Reply = SavedFile;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let purpose = if self.original { ExportPurpose::Archive } else { ExportPurpose::OWN_PICTURE };
        let picture =
            OnePicture::find(call.node, (call.album, self.name), purpose, None, call.progress).await?;
        let (lacks_turn, fitting_name) = (picture.lacks_turn(), picture.fitting_name());
        let first_frame_only = picture.first_frame_only();
        let OnePicture { image, finished, .. } = picture;

        let path = match finished.zip(fitting_name) {
            Some((file, name)) => {
                let (blobs, hash) = (call.node.blobs.clone(), image.hash);
                let lend = move || blobs.lend_made(&hash.0, &name, &file.bytes);
                blocking(lend).await.map_err(|error| write_failure(&error))?
            }
            None => lend_copy(call.node, &image.file_name, image.hash, Some(call.progress)).await?,
        };
        Ok(SavedFile {
            name: image.name,
            path: path.display().to_string(),
            size: path.metadata().map_or(0, |about| about.len()),
            lacks_turn,
            is_uncorrected: false,
            first_frame_only,
            left: Vec::new(),
        })
    }
}
