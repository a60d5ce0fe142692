//! The node's part in letting a guest in: whether the link's maker still has the album, and whether an image is in it.

use crate::prelude::*;

/// Asks whether a guest may have an answer. The gallery sends it for each request of a guest.
/// Errors: `denied` if the link is dead; `not_found` for an image that is not in the album, or is in its trash; `auth`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AdmitGuest {
    /// Ids of the album and of the link's maker.
    pub album: String,
    pub maker: String,
    /// The image that the guest asks for.
    pub hash: Option<String>,
}

impl Command for AdmitGuest {
    const ACCESS: Access = Access::Guest;
    const ONLY_LOOKS: bool = true;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let admit = move |node: &mut Node| {
            let album = shared_album(node, &self.album, &self.maker)?;
            let is_in_album = |hash: &str| {
                BlobHash::from_hex(hash).is_some_and(|hash| !album.images_of_blob(&hash).is_empty())
            };
            if !self.hash.as_deref().is_none_or(is_in_album) {
                return Err(Failure::new(
                    Code::NotFound,
                    "the album does not have this image",
                    "load the page again",
                ));
            }
            reply_done("the guest may come in")
        };
        node.with(admit).await?
    }
}

/// The album of a guest link.
/// Errors: `denied` if its maker has lost it; `auth` while nobody is logged in, when that cannot be told.
pub(super) fn shared_album<'a>(node: &'a Node, album: &str, maker: &str) -> Result<&'a Album> {
    let user = node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?.author.user();
    let id = AlbumId::from_hex(album).filter(|id| user.hex() == maker && node.entered_albums.contains(id));
    // After a failed write an album is away for a moment, which must not end its links.
    if id.is_some_and(|id| node.engine.album(&id).is_none()) {
        return Err(Failure::new(Code::Busy, "the album is being read again", "try again"));
    }
    let album = id.and_then(|id| node.engine.album(&id)).filter(|album| require_right(node, album).is_ok());
    album.ok_or_else(|| Failure::new(Code::Denied, "this link has ended", "ask for a new one"))
}

/// Checks that the user may show an album to guests. Who may only look at it may not pass it on.
pub(super) fn require_right(node: &Snapshot, album: &Album) -> Result<()> {
    if node.is_revoked() {
        return Err(edit_failure(EditError::Author(crdt::AuthorError::Revoked)));
    }
    rights::require_role(node, album, Role::Contributor)
}
