//! The watched folders, as `connections` lists them beside the phones.

use commands_core::entrances::{Feed, FolderFeed, upload_audience_text};
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WatchedFolderEntry {
    pub id: String,
    pub folder: String,
    /// The album that gets its files.
    pub album: String,
    pub album_id: Hex<AlbumId>,
    /// Who else sees them there, in words; `null` if nobody does.
    pub seen_by: Option<String>,
    /// Whether its files wait until the user agrees to that.
    pub is_held: bool,
}

impl WatchedFolderEntry {
    /// Those in use whose albums are here.
    pub(super) async fn all(node: &Handle) -> Result<Vec<Self>> {
        let feeds = FolderFeed::in_use(node).await?;
        node.with(move |node| feeds.into_iter().filter_map(|feed| Self::of(node, feed)).collect()).await
    }

    fn of(node: &Node, feed: FolderFeed) -> Option<Self> {
        let album = node.album(Some(&feed.album.hex())).ok()?;
        Some(WatchedFolderEntry {
            album: album.name().to_owned(),
            seen_by: upload_audience_text(Feed::Automatic, node, album),
            is_held: !feed.agreement.covers(Feed::Automatic, node, album),
            id: feed.id,
            folder: feed.folder,
            album_id: feed.album,
        })
    }

    pub(super) fn text(&self, paint: Paint) -> String {
        let id = shorten(&self.id, USER_NAME_COLUMNS);
        let (folder, album) =
            (shorten(&self.folder, REASON_COLUMNS), shorten(&self.album, IMAGE_NAME_COLUMNS));
        let who = self
            .seen_by
            .as_ref()
            .map_or("only you".to_owned(), |others| format!("seen by {}", clean(others)));

        let mut text = format!("{}  watched folder {folder}: adds to {album} ({who})\n", paint.bold(&id));
        if self.is_held {
            let warning = format!("new files wait until you agree to that: \0/connections --agree {id}");
            text += &format!("  {}\n", paint.bold(&warning));
        }
        text
    }
}
