//! `tag`: puts a tag on images.
//!
//! Effects of `tag`: none.

use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use crdt::note::{Field, YES, is_same_tag};
use node::stacks::Reach;
use serde_json::json;

use super::writing::{NotedImages, write_notes};
use commands_core::arguments::note_texts::checked_tag;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{NoStacksFlag, SelectFlags};

/// Add a tag to images
///
/// A tag can have up to 200 bytes, and needs quotes if it contains spaces. Tags are not case-sensitive. /tags lists the
/// tags, --tag TAG selects the images that have a tag, and /untag removes a tag.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype tag \"Summer in Rome\" --taken 2024-07
  /tag beach sunset.jpg 'IMG_00*'")]
pub struct Tag {
    /// The tag
    #[arg(value_name = "TAG")]
    pub word: String,
    /// Names of images, or patterns
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    #[command(flatten)]
    pub albums: AllAlbumsFlag,
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: NoStacksFlag,
}

impl Typed for Tag {
    arguments_are!([One(NewTag), Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = self.albums.label(context);
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

impl Command for Tag {
    const NAME: &str = "tag";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);
    needs_one_album!(Edits);
    completes_names_in!(names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("tag", |page| {
        Ok(Tag {
            word: page.get("word")?,
            names: Vec::new(),
            albums: AllAlbumsFlag::default(),
            select: page.select()?,
            stacks: Default::default(),
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    fn for_photos(&self) -> Option<ForPhotos> {
        let which = ImageChoice { names: self.names.clone(), select: self.stacks.apply(self.select.clone()) };
        Some(ForPhotos { command: "tag", fields: json!({"word": self.word}), which })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let typed = checked_tag(&self.word)?;
        let which = ImageChoice { names: self.names, select: self.stacks.apply(self.select) }
            .refuse_if_empty("\0/tag beach sunset.jpg")?;
        write_notes(call.node, call.album, Field::Tag, move |node, album, plan| {
            let views = which.find_stacked(node, album, Reach::Beneath)?;

            // In `/tag lake.jpg dog` the last word is the tag, even if the album has a `dog.jpg`.
            if matches!(album.image_named(&typed), crdt::Found::One(view) if view.name == typed) {
                let hint = "the tag comes first: \0/tag beach sunset.jpg";
                return Err(Failure::new(Code::Usage, format!("{typed} is an image"), hint));
            }

            // The album keeps one spelling.
            let mut known = album.entry_refs().flat_map(|entry| album.tags(&entry.file()));
            let tag = known.find(|tag| is_same_tag(tag, &typed)).unwrap_or(&typed);
            for view in views {
                // Also an image that has the tag gets it again, so that it stays if somebody takes it off meanwhile.
                plan.write(&view, tag, Some(YES.to_owned()));
            }
            Ok(())
        })
        .await
    }
}
