//! `caption`: gives images a caption, or clears it.
//!
//! Effects of `caption`: none.

use crdt::note::Field;
use node::stacks::Reach;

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
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: NoStacksFlag,
}

impl Typed for Caption {
    arguments_are!([One(Image), One(Text)]);
    asks_as_typed!();
}

impl Command for Caption {
    const NAME: &str = "caption";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);
    needs_one_album!(Edits);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("caption", |page| {
        Ok(Caption {
            words: page.words()?,
            clear: page.get("clear")?,
            select: page.select()?,
            stacks: Default::default(),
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

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { words, clear, select, stacks } = self;
        let album = call.album;
        write_notes(call.node, album, Field::Caption, move |node, album, plan| {
            let stacked = stacks.apply(SelectFlags::default());
            let (views, caption) = if clear {
                let which =
                    ImageChoice { names: words, select }.refuse_if_empty("\0/caption sunset.jpg --clear")?;
                (which.find(node, album)?, None)
            } else {
                let example = "\0/caption sunset.jpg The last evening";
                let (views, text) = images_and_text(node, album, words, select, example)?;
                let with_hint = |failure| Failure { hint: "--clear takes a caption away".into(), ..failure };
                let caption = checked_words("caption", &text);
                (views, Some(if text.trim().is_empty() { caption.map_err(with_hint)? } else { caption? }))
            };
            // A version may show something else, and keeps its own caption.
            let views = stacked.add_stacked(node, album, views, Reach::PairBeneath);
            views.iter().for_each(|view| plan.set(album, view, caption.clone()));
            Ok(())
        })
        .await
    }
}
