//! `untag`: takes a tag off images.
//!
//! Effects of `untag`: none.

use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use crdt::note::{Field, is_same_tag};
use node::stacks::Reach;
use serde_json::json;

use super::tags::count_tags;
use super::writing::{NotedImages, write_notes};
use commands_core::arguments::note_texts::checked_tag;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{NoStacksFlag, SelectFlags};

/// Remove a tag from images
///
/// If another member adds the tag concurrently, the tag stays.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype untag beach '*'
  /untag beach sunset.jpg")]
pub struct Untag {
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

impl Typed for Untag {
    arguments_are!([One(Tag), Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = self.albums.label(context);
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

impl Command for Untag {
    const NAME: &str = "untag";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);
    needs_one_album!(Edits);
    completes_names_in!(names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("untag", |page| {
        Ok(Untag {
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
        Some(ForPhotos { command: "untag", fields: json!({"word": self.word}), which })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let typed = checked_tag(&self.word)?;
        let which = ImageChoice { names: self.names, select: self.stacks.apply(self.select) }
            .refuse_if_empty("\0/untag beach sunset.jpg")?;
        write_notes(call.node, call.album, Field::Tag, move |node, album, plan| {
            let known: Vec<String> = count_tags(&node::photos::Photos::of_album(node, album))
                .into_iter()
                .map(|tag| tag.tag)
                .collect();
            if !known.iter().any(|tag| is_same_tag(tag, &typed)) {
                let message = format!("no image in {} has the tag {typed:?}", album.name());
                return Err(Failure::new(
                    Code::NotFound,
                    message,
                    did_you_mean(&typed, &known, "\0/tags lists them"),
                ));
            }
            for view in which.find_stacked(node, album, Reach::Beneath)? {
                let mut spellings =
                    album.tags(&view.image.hash).filter(|tag| is_same_tag(tag, &typed)).peekable();
                if spellings.peek().is_none() {
                    plan.leave(&view);
                }
                spellings.for_each(|tag| plan.write(&view, tag, None));
            }
            Ok(())
        })
        .await
    }
}
