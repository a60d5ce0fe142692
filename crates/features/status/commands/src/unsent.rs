//! Counts the user's images that nobody else is known to have. A door asks before it ends its own node, since files leave
//! only while one runs.
//!
//! Effects of `Unsent`: none.

use crdt::ImageView;
use node::storage::delivery::{Delivery, ImageFilter, is_new};
use tokio::time::{Instant, sleep};

use commands_core::prelude::*;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Unsent {
    /// Whether only images count that were added since the node started.
    pub only_new: bool,
    /// How long to wait for members who are online to get the images, and to say so.
    pub timeout_ms: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct UnsentImages {
    /// The albums that have such images.
    pub albums: Vec<UnsentInAlbum>,
    /// Whether `offline` has cut all syncing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub offline: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UnsentInAlbum {
    pub album: String,
    pub images: u64,
}

impl Command for Unsent {
    const NAME: &str = "unsent";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfHome;
    type Reply = UnsentImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let deadline = Instant::now() + Duration::from_millis(self.timeout_ms);
        let filter: ImageFilter = if self.only_new {
            |node, view| is_new(node, view) && may_be_unsent(node, view)
        } else {
            may_be_unsent
        };
        let shared = call.node.with(|node| shared_albums(node)).await?;
        let mut deliveries: Vec<_> =
            shared.into_iter().map(|(id, name)| (name, Delivery::new(call.node, id, filter))).collect();
        loop {
            let (mut albums, mut may_change) = (Vec::new(), false);
            for (album, delivery) in &mut deliveries {
                delivery.update().await?;
                let images = delivery.unconfirmed();
                let is_unanswered = delivery.awaited().len() > delivery.behind().len();
                may_change |= is_unanswered || (images > 0 && delivery.is_anybody_linked());
                albums.extend((images > 0).then(|| UnsentInAlbum { album: album.clone(), images }));
            }
            if !may_change || Instant::now() >= deadline {
                return Ok(UnsentImages { albums, offline: call.node.is_offline() });
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// The albums in which somebody waits for images: another member, or another linked device of this user.
fn shared_albums(node: &Node) -> Vec<(AlbumId, String)> {
    let is_shared = |album: &&Album| {
        commands_core::common::transfers::has_other_members(node, album)
            || !node.engine.standing(&album.id()).is_empty()
    };
    node.engine.albums().filter(is_shared).map(|album| (album.id(), album.name().to_owned())).collect()
}

/// Devices that are still linked are asked. One that has left counts for the files that it has confirmed.
fn may_be_unsent(node: &Snapshot, view: &ImageView) -> bool {
    let is_linked = |device| node.engine.linked().any(|(linked, _)| linked == device);
    Some(view.user) == node.user()
        && node.engine.copies(&view.image.hash).all(is_linked)
        && !node::custody::is_in_any_vault(node, &view.image.hash)
}

impl Show for UnsentImages {
    /// A line for each album, and then the advice. Empty if all is sent.
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let advice = if self.offline {
            "no file leaves while this computer is offline: calotype online\n"
        } else {
            "files leave only while calotype runs here: calotype up, or calotype sync --timeout 1h\n"
        };
        let line = |UnsentInAlbum { album, images }: &UnsentInAlbum| {
            let images = human::files(*images);
            format!("{}: nobody else is known to have {images} of yours yet\n", clean(album))
        };

        let mut notes: String = self.albums.iter().map(line).collect();
        if !notes.is_empty() {
            notes.push_str(advice);
        }
        Page { notes, ..Page::default() }
    }
}
