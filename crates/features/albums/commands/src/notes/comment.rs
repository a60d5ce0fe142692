//! `comment`: says something about an image.
//!
//! Effects of `comment`: none.

use crdt::note::Field;

use super::writing::{NotedImages, images_and_text, write_notes};
use commands_core::arguments::note_texts::checked_words;
use commands_core::entrances::answering;
use commands_core::prelude::*;
use commands_core::selection::select::SelectFlags;

/// Add a comment to an image
///
/// Every member can comment, including viewers. A comment can have up to 2,000 bytes, and stays with its image. /comments
/// NAME shows the comments on an image.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(override_usage = "calotype comment [OPTIONS] <NAME> <TEXT>...")]
#[command(after_help = "Example:
  calotype comment sunset.jpg \"Who took this?\"
  /comment sunset.jpg That's my favourite")]
pub struct Comment {
    /// Name of an image, or a pattern; then the comment
    #[arg(id = "words", value_names = ["NAME", "TEXT"], num_args = 1.., required = true)]
    pub words: Vec<String>,
    #[command(flatten)]
    pub select: SelectFlags,
    /// The id of the guest link whose guests read it too.
    #[arg(skip)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_link: Option<String>,
}

impl Typed for Comment {
    arguments_are!([One(Image), One(Text)]);
    asks_as_typed!();
}

impl Command for Comment {
    const NAME: &str = "comment";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(select, harmless);
    needs_one_album!(Edits);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("comment", |page| {
        let comment = Comment { words: page.words()?, select: page.select()?, to_link: page.get("to_link")? };
        Ok(comment.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        Some(TypedNames::before_text(&mut self.words))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { words, select, to_link } = self;
        let album = call.album;
        write_notes(call.node, album, Field::Comment, move |node, album, plan| {
            let example = "\0/comment sunset.jpg What a sky";
            let (views, text) = images_and_text(node, album, words, select, example)?;
            let comment = checked_words("comment", &text)?;
            for view in &views {
                match &to_link {
                    Some(link) => {
                        plan.add(album, answering::answer(node, album, view.image.hash, link, &comment)?)
                    }
                    None => plan.write(view, "", Some(comment.clone())),
                }
            }
            Ok(())
        })
        .await
    }
}
