//! Checks that the user still has an album, and may let others into it.

use crate::prelude::*;

/// The album of a guest link.
/// Errors: `denied` if its maker has lost it; `auth` while nobody is logged in, when that cannot be told.
pub fn shared_album(node: &Node, album: Hex<AlbumId>, maker: Hex<UserId>) -> Result<&Album> {
    let user = node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?.author.user();
    let id = Some(album.0).filter(|id| user == maker.0 && node.entered_albums.contains(id));
    // After a failed write an album is away for a moment, which must not end its links.
    if id.is_some_and(|id| node.engine.album(&id).is_none()) {
        return Err(Failure::new(Code::Busy, "the album is being read again", "try again"));
    }
    // Its links are about to move, and must not end before that.
    let successor = id
        .map(|id| node.followed(id))
        .filter(|followed| Some(*followed) != id && node.entered_albums.contains(followed));
    if successor
        .is_some_and(|id| node.engine.album(&id).is_none_or(|album| require_right(node, album).is_ok()))
    {
        return Err(Failure::new(Code::Busy, "the album has just been continued", "try again"));
    }
    let album = id.and_then(|id| node.engine.album(&id)).filter(|album| require_right(node, album).is_ok());
    album.ok_or_else(link_has_ended)
}

/// What a guest is told, whatever has ended the link.
pub fn link_has_ended() -> Failure {
    Failure::new(Code::Denied, "this link has ended", "ask for a new one")
}

/// Checks that the user may show an album to guests. Who may only look at it may not pass it on.
pub fn require_right(node: &Snapshot, album: &Album) -> Result<()> {
    if node.is_revoked() {
        return Err(edit_failure(EditError::Author(crdt::AuthorError::Revoked)));
    }
    rights::require_role(node, album, Role::Contributor)
}

/// How many bytes the guests of a link may send, unless its maker says otherwise.
pub const GUEST_BYTES_DEFAULT: u64 = 10_000_000_000;

/// How many comments and hearts they may give. Each stays in the album's history for ever.
pub const GUEST_COMMENTS_MAX: u32 = 10_000;

/// An album that the user may show to outsiders.
pub struct AlbumToShow {
    pub id: Hex<AlbumId>,
    pub name: String,
    pub user: Hex<UserId>,
}

impl AlbumToShow {
    pub fn find(node: &Snapshot, label: Option<&str>) -> Result<Self> {
        let user = node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?.author.user();
        let album = node.album(label)?;
        require_right(node, album)?;
        Ok(AlbumToShow { id: album.id().into(), name: album.name().to_owned(), user: user.into() })
    }

    pub async fn resolve(node: &Handle, label: Option<AlbumLabel>) -> Result<Self> {
        node.with(move |node| Self::find(node, label.as_deref())).await?
    }
}

/// `trip (grandma)`
pub fn album_with_label(album: &str, label: Option<&str>) -> String {
    let label = label.map(|label| format!(" ({})", shorten(label, IMAGE_NAME_COLUMNS)));
    shorten(album, IMAGE_NAME_COLUMNS) + &label.unwrap_or_default()
}
