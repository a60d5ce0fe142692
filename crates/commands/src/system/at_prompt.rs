//! Requests of a prompt that concern the current album, but have no field for an album.
//!
//! Each prompt keeps its own album, so that nothing typed in another window changes where a line goes. Most requests simply name
//! that album (`Context::album`). The four here travel inside an [`AtPrompt`] instead. An older node refuses that, and the prompt
//! then follows the current album.

use crate::albums::list::List;
use crate::prelude::*;
use crate::system::prompt::Prompt;
use crate::system::status::Status;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AtPrompt {
    /// The prompt's album. `None` while it has not settled on one: the current album.
    pub album: Option<String>,
    pub request: PromptRequest,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PromptRequest {
    Prompt,
    Status,
    List,
    LeaveAlbum,
}

impl AtPrompt {
    /// The request as a prompt in this album sends it. One that can name an album itself stays as it is.
    pub fn around(request: Request, album: &str) -> Request {
        let request = match request {
            Request::Prompt => PromptRequest::Prompt,
            Request::Status => PromptRequest::Status,
            Request::List => PromptRequest::List,
            Request::LeaveAlbum => PromptRequest::LeaveAlbum,
            other => return other,
        };
        AtPrompt { album: Some(album.to_owned()), request }.into()
    }
}

impl Command for AtPrompt {
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::AsInnerRequest;
    const PAUSES_BACKGROUND_WORK: bool = false;

    fn only_looks(&self) -> bool {
        self.request != PromptRequest::LeaveAlbum
    }

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        // An album that is no longer here, because the user has quit it, counts as none.
        let label = self.album;
        let album =
            node.with(move |node| node.album_id(label.as_deref()).ok().map(|id| node.followed(id))).await?;

        match self.request {
            PromptRequest::Prompt => Prompt::in_album(node, album).await,
            PromptRequest::Status => Status::in_album(node, album).await,
            PromptRequest::List => List::in_album(node, album).await,
            PromptRequest::LeaveAlbum => crate::albums::leave_album::close_album(node, album).await,
        }
    }
}
