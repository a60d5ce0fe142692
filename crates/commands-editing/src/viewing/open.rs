//! `open`: shows an image in the system's viewer. The node only makes a copy for the viewer and says where it is, so its
//! request is called `Locate`. The process of the shell or the prompt starts the viewer.
//!
//! Effects of `open`: none.

use codec::Media;

use crate::editing::versions::{open_clip, read_image_bytes};
use commands_albums::images::cut_warning::CutWarning;
use commands_albums::images::files::{
    LocalImage, find_local_image, lend_copy, with_fitting_ending, write_failure,
};
use commands_albums::images::save::SavedFile;
use commands_albums::images::turning::turned;
use commands_core::prelude::*;

/// Show an image in the system's viewer
///
/// The viewer gets a copy, so nothing that you do there changes the album. The copy is deleted after a day. To edit a
/// picture, save it with /save, edit the saved file, and add that file with /addImage.
///
/// For a rotated photo, the viewer gets a rotated JPEG or PNG file. Videos and animations open as they were added.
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

impl Typed for Locate {
    arguments_are!([One(Image)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        self.album = context.album();
        Ok(DoorTask::Open(self.into()))
    }
}

impl Command for Locate {
    const NAME: &str = "locate";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    needs_one_album!(ReadsFiles);
    completes_names_in!(name);

    type Reply = SavedFile;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Self::Reply> {
        let image = find_local_image(node, self.album, self.name, progress_sender).await?;
        let turned_copy = match image.turn {
            0 => None,
            _ => Box::pin(turned_file(node, &image, progress_sender)).await,
        };
        let lacks_turn = image.turn != 0 && turned_copy.is_none();
        let path = match turned_copy {
            Some((name, bytes)) => {
                let (blobs, hash) = (node.blobs.clone(), image.hash);
                blocking(move || blobs.lend_made(&hash.0, &name, &bytes))
                    .await
                    .map_err(|error| write_failure(&error))?
            }
            None => lend_copy(node, &image.file_name, image.hash, Some(progress_sender)).await?,
        };
        Ok(SavedFile {
            name: image.name,
            path: path.display().to_string(),
            size: path.metadata().map_or(0, |about| about.len()),
            lacks_turn,
            left: Vec::new(),
            cuts: CutWarning::default(),
        })
    }
}

/// Name and bytes of a new file with the turned picture; `None` if it moves or cannot be decoded.
async fn turned_file(
    node: &Handle,
    image: &LocalImage,
    progress_sender: &ProgressSender,
) -> Option<(String, Vec<u8>)> {
    let bytes = read_image_bytes(node, image.hash).await.ok()?;
    if open_clip(node, &bytes, progress_sender).await.ok()?.is_some() {
        return None;
    }
    let (picture, turn) = (node.decoder.decode(&bytes).await.ok()?, image.turn);
    let media = if picture.decoded.raster.channels.has_alpha() { Media::Png } else { Media::Jpeg };
    let encode = move || {
        let raster = turned(&picture.decoded.raster, turn).ok()?;
        codec::encode_file(media, &raster, &picture.decoded.metadata.without_face_boxes()).ok()
    };
    let stem = image.file_name.rsplit_once('.').map_or(&*image.file_name, |(stem, _)| stem);
    let name = with_fitting_ending(&format!("{stem}.turned-{turn}"), &[media.extension()]);
    Some((name, blocking(encode).await?.bytes))
}
