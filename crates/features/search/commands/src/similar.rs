//! `similar`: finds the images that look like a given one.
//!
//! Effects of `similar`: none.

use crate::found;
use crate::found::FoundImages;
use crate::ranking;
use commands_core::prelude::*;
use commands_core::selection::all_albums::Meant;
use commands_core::selection::select::{SelectFlags, StackFlags};

/// Find images that are similar to a given image
///
/// The most similar images come first. The image's own versions, RAW file and Live Photo video are not listed. You or
/// another member must have run /index first. To find copies of the same photo, use /duplicates.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype similar sunset.jpg --json
  /similar sunset.jpg --more --taken 2024")]
pub struct Similar {
    /// Name of the image
    #[arg(value_name = "NAME")]
    pub image: String,
    /// Also list less similar images
    #[arg(long)]
    pub more: bool,
    #[command(flatten)]
    pub select: SelectFlags,
    /// The request has what these mean in `select`.
    #[command(flatten)]
    #[serde(skip)]
    pub stacks: StackFlags,
}

impl Typed for Similar {
    arguments_are!([One(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(self.in_album(context.album()).into()))
    }
}

impl Command for Similar {
    const NAME: &str = "similar";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    completes_names_in!(image);

    selects_by!(select);

    type Scope = OfAlbum;
    type Reply = FoundImages;

    fn lay_out(&mut self, layout: Layout) {
        self.select.lay_out(self.stacks, layout);
    }

    fn next_page(&self, reply: &FoundImages) -> Option<Self> {
        Some(Self { select: found::next_page(&self.select, reply)?, ..self.clone() })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { image, more, select, .. } = self;
        let album = call.album;
        let find_image = move |node: &Snapshot| {
            let album = node.album(album.as_deref())?;
            Ok::<_, Failure>((Meant::from(album.id()), image_named(album, &image)?))
        };
        let (meant, view) = call.node.read_snapshot(find_image).await??;
        let ranking = ranking::similar(call.node, &meant, view.image.hash, more, call.progress).await?;
        let page = found::select_page(call.node, &meant, ranking, select).await?;
        Ok(FoundImages { like: Some(view.name), ..page })
    }
}
