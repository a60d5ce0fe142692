//! `caption`: gives images a caption, or clears it.
//!
//! Effects of `caption`: none.

use super::own_captions::OwnCaptions;
use commands_core::rights;
use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use crdt::fact::Role;
use crdt::note::Field;
use crdt::{Album, ImageView};
use node::photos::Photos;
use node::photos::library_with;
use node::stacks::Reach;
use serde_json::json;

use super::writing::{NotedImages, images_and_text, write_notes};
use commands_core::arguments::note_texts::checked_words;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{NoStacksFlag, SelectFlags};

/// Set the caption of images
///
/// An image has one caption of up to 2,000 bytes, which every contributor can change. If two members write a caption
/// concurrently, all computers show the same one of the two, and /info also shows the other. NAME can be a pattern such as
/// 'IMG*'.
///
/// If a caption for several photos would replace captions of their own, you are asked first. --match 'no caption' selects
/// only the photos without one. With --all-albums, put the caption in quotes.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(override_usage = "calotype caption [OPTIONS] <NAME> <TEXT>...")]
#[command(after_help = "Example:
  calotype caption sunset.jpg \"The last evening\"
  calotype caption 'IMG_00*' --clear
  /caption sunset.jpg Anna's last evening")]
pub struct Caption {
    /// Name of an image, or a pattern; then the caption
    #[arg(id = "words", value_names = ["NAME", "TEXT"], num_args = 1.., required_unless_present = "clear")]
    pub words: Vec<String>,
    /// Remove the captions
    #[arg(long)]
    pub clear: bool,
    #[command(flatten)]
    pub albums: AllAlbumsFlag,
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: NoStacksFlag,
    /// Whether the user has seen the captions that it replaces.
    #[arg(skip)]
    pub replaces_unasked: bool,
}

impl Typed for Caption {
    arguments_are!([One(Image), One(Text)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = self.albums.label(context);
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

impl Command for Caption {
    const NAME: &str = "caption";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);

    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("caption", |page| {
        Ok(Caption {
            words: page.words()?,
            clear: page.get("clear")?,
            albums: AllAlbumsFlag::default(),
            select: page.select()?,
            stacks: Default::default(),
            replaces_unasked: true,
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        if self.clear {
            Some(TypedNames::new(&mut self.words))
        } else {
            Some(TypedNames::before_text(&mut self.words))
        }
    }

    fn for_photos(&self) -> Option<ForPhotos> {
        // Without an album, nothing tells names from the words of a text. So the text is the last word.
        let mut names = self.words.clone();
        let text = names.pop_if(|_| !self.clear);

        let which = ImageChoice { names, select: self.stacks.apply(self.select.clone()) };
        Some(ForPhotos {
            command: "caption",
            fields: json!({"words": Vec::from_iter(text), "clear": self.clear}),
            which,
        })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if !self.replaces_unasked && !self.clear {
            let (request, label) = (self.clone(), call.album.clone());
            let read_captions = move |node: &Snapshot| {
                let album = node.album(label.as_deref())?;
                rights::require_role(node, album, Role::Contributor)?;

                let (views, caption) = request.images_and_caption(node, album)?;
                let photos = Photos::of_album(node, album);
                Ok::<_, Failure>(OwnCaptions::among(&photos, views.iter(), &caption.unwrap_or_default()))
            };
            call.node.read_snapshot(read_captions).await??.ask()?;
        }

        write_notes(call.node, call.album, Field::Caption, move |node, album, plan| {
            let (views, caption) = self.images_and_caption(node, album)?;

            // A version may show something else, and keeps its own caption.
            let stacked = self.stacks.apply(SelectFlags::default());
            let library = library_with(node, album);
            for view in stacked.add_stacked(node, album, views, Reach::PairBeneath) {
                plan.set_detail(&library, album, &view, caption.clone());
            }
            Ok(())
        })
        .await
    }
}

impl Caption {
    fn images_and_caption(&self, node: &Snapshot, album: &Album) -> Result<(Vec<ImageView>, Option<String>)> {
        let (words, select) = (self.words.clone(), self.select.clone());
        if self.clear {
            let which =
                ImageChoice { names: words, select }.refuse_if_empty("\0/caption sunset.jpg --clear")?;
            return Ok((which.find(node, album)?, None));
        }

        let (views, text) =
            images_and_text(node, album, words, select, "\0/caption sunset.jpg The last evening")?;
        let caption = checked_words("caption", &text).map_err(|failure| match text.trim() {
            "" => Failure { hint: "--clear takes a caption away".into(), ..failure },
            _ => failure,
        })?;
        Ok((views, Some(caption)))
    }
}
