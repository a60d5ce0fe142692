//! A copy or a move together with the choice of whose comments go along. The released requests of the two commands have no field for
//! that choice.

use clap::ValueEnum;

use super::copy_image::CopyImage;
use super::move_image::MoveImage;
use crate::command::run_boxed;
use crate::prelude::*;
use crate::selection::image_choice::ImageChoice;

/// Whose comments go along into the other album.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub(crate) enum WhoseComments {
    /// Nobody's
    None,
    /// Only your own
    Own,
    /// Also those of other people, as quotations
    #[default]
    All,
}

// The flag as it is typed and sent.
#[derive(Default, Args, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CommentsFlag {
    /// Whose comments go along (default: own at the interactive prompt, and all elsewhere)
    #[arg(long, value_name = "WHOSE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    comments: Option<WhoseComments>,
}

impl CommentsFlag {
    fn typed(line: &ParsedLine, command: &str) -> Option<Self> {
        let CommentsFlag { comments } = line.read(command)?;
        let at_prompt = line.is_interactive().then_some(WhoseComments::Own);

        Some(CommentsFlag { comments: comments.or(at_prompt) })
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Transfer {
    pub(crate) album: Option<String>,
    pub(crate) which: ImageChoice,
    pub(crate) to: String,
    pub(crate) is_move: bool,
    pub(crate) comments: WhoseComments,
}

impl Transfer {
    pub(super) fn of_copy(CopyImage { album, which, to }: CopyImage) -> Self {
        Transfer { album, which, to, is_move: false, comments: WhoseComments::All }
    }

    pub(super) fn of_move(MoveImage { album, which, to }: MoveImage) -> Self {
        Transfer { album, which, to, is_move: true, comments: WhoseComments::All }
    }
}

impl Command for Transfer {
    const ACCESS: Access = Access::Visitor;
    const REVEALS: Reveals<Self> = Reveals::CutParts(|request, node| request.uncovered(node));
    const GIVES_KEYS_TO_GALLERY: bool = true;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        super::copy(node, self, progress_sender).await
    }
}

impl TakesFlags for CopyImage {
    type Flags = CommentsFlag;

    fn typed_flags(line: &ParsedLine) -> Option<CommentsFlag> {
        CommentsFlag::typed(line, "copy-image")
    }

    async fn run_with_flags(
        self,
        flag: CommentsFlag,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<Reply> {
        let transfer = Transfer { comments: flag.comments.unwrap_or_default(), ..Transfer::of_copy(self) };
        run_boxed(transfer, node, progress_sender).await
    }
}

impl TakesFlags for MoveImage {
    type Flags = CommentsFlag;

    fn typed_flags(line: &ParsedLine) -> Option<CommentsFlag> {
        CommentsFlag::typed(line, "move-image")
    }

    async fn run_with_flags(
        self,
        flag: CommentsFlag,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<Reply> {
        let transfer = Transfer { comments: flag.comments.unwrap_or_default(), ..Transfer::of_move(self) };
        run_boxed(transfer, node, progress_sender).await
    }
}
