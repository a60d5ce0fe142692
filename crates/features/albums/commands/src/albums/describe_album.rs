//! `describe-album`: sets or clears the text about an album.
//!
//! Effects of `describe-album`: none.

use crdt::name::NameError;
use crdt::note::{self, Field};

use super::about::{AlbumPart, ChangedAlbum, change_album, set_note};
use commands_core::prelude::*;

/// Set the album's description
///
/// Only the album's owner can set the description, which can have up to 2,000 bytes. /list and /getMetadata show it.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype describe-album --clear
  /describeAlbum Two weeks in July, by train")]
pub struct Arguments {
    /// The description
    #[arg(required_unless_present = "clear", value_name = "TEXT")]
    pub text: Vec<String>,
    /// Remove the description
    #[arg(long, conflicts_with = "text")]
    pub clear: bool,
}

impl Typed for Arguments {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let text = (!self.clear).then(|| self.text.join(" "));
        Ok(DoorTask::Ask(DescribeAlbum { text }.in_album(context.album()).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DescribeAlbum {
    /// `None` clears it.
    pub text: Option<String>,
}

impl Command for DescribeAlbum {
    const NAME: &str = "describe-album";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    needs_one_album!(Edits);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("describe-album", |page| {
        Ok(DescribeAlbum { text: page.get("text")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = ChangedAlbum;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let text = self.text.map(|text| note::words(&text)).transpose().map_err(text_failure)?;
        let plan = |node: &Node, album: &Album| {
            Ok(set_note(node, album, Field::Description, album.description(), text))
        };
        change_album(call.node, call.album, AlbumPart::Description, plan).await
    }
}

fn text_failure(error: NameError) -> Failure {
    match error {
        NameError::TooLong { bytes, limit } => {
            let message = format!("the description is too long: {bytes} bytes, at most {limit} are allowed");
            Failure::new(Code::TooLarge, message, "write less").because(Reason::TextTooLong)
        }
        NameError::Character(character) => {
            let message =
                format!("a description cannot contain the character {}", character.escape_unicode());
            Failure::new(Code::Usage, message, "leave it out")
        }
        _ => Failure::new(Code::Usage, "the description is empty", "\0/describeAlbum --clear removes it"),
    }
}
