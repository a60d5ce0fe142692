//! The node's part in letting a guest in: whether the link's maker still has the album, and whether the link gives an image.
//!
//! Effects of `AdmitGuest`: part of `guest-link`.

use commands_core::entrances::announcements::has_permit;
use commands_core::entrances::shared_album::{link_has_ended, shared_album};
use commands_core::outsiders::{Grant, Outside};
use commands_core::prelude::*;

/// Asks whether a guest may have an answer. The gallery sends it for each request of a guest.
/// Errors: `denied` if the link is dead; `not_found` for an image that is not in the album, or is withheld; `auth`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AdmitGuest {
    /// Ids of the album and of the link's maker.
    pub album: Hex<AlbumId>,
    pub maker: Hex<UserId>,
    /// The id of the link, if the members were told of it. It is then open only while the album has its permit.
    pub announced_as: Option<String>,
    pub grant: Grant,
    /// The image that the guest asks for.
    pub hash: Option<Hex<BlobHash>>,
    /// Whether the guest asks only for its details or comments. An edited photo has those under the hash of its original.
    pub asks_only_words: bool,
}

impl Command for AdmitGuest {
    const NAME: &str = "admit-guest";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let AdmitGuest { album, maker, announced_as, grant, hash, asks_only_words } = self;
        let find_album = move |node: &mut Node| {
            let album = shared_album(node, album, maker)?;

            // The keeper ends such a link only at its next look. Until then, a higher role or an undo must not open it again.
            if announced_as.is_some_and(|link| !has_permit(album, &link, maker)) {
                return Err(link_has_ended());
            }
            Ok(album.id())
        };
        let id = call.node.with(find_album).await??;

        if let Some(hash) = hash {
            let file = hash.0;
            let check = move |node: &Snapshot| {
                let outside = Outside::of(node, album_here(node, id)?, grant);
                let photo = outside.photo_with(&file).ok_or_else(not_given)?;

                let is_given = photo.gives(&file) || (asks_only_words && photo.file() == file);
                if is_given { Ok(()) } else { Err(not_given()) }
            };
            call.node.read_snapshot(check).await??;
        }
        reply_done("the guest may come in")
    }
}

/// It is the same for an image that is withheld and for one that the album does not have.
fn not_given() -> Failure {
    Failure::new(Code::NotFound, "the album does not have this image", "load the page again")
}
