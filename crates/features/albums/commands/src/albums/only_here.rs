//! The photos that are in no other album of the user. They leave the user's library together with their album, so `delete-album` and
//! `quit-album` count them.

use crdt::ImageView;
use node::photos::{PhotoCount, Photos};

use commands_core::prelude::*;

/// One entry for each such photo. The other files of its stack are not listed.
pub fn photos_only_in(node: &Snapshot, album: &Album) -> Vec<ImageView> {
    // An archive does not count, because it is quit together with the album that continues it.
    let is_in_library = |other: &&Album| {
        let id = other.id();
        id != album.id()
            && node.entered_albums.contains(&id)
            && !other.is_deleted()
            && node.followed(id) == id
    };
    let others: Vec<&Album> = node.engine.albums().filter(is_in_library).collect();
    let stacks = node::stacks::current(node, album);

    let mut seen = BTreeSet::new();
    let is_only_here = |view: &ImageView| {
        let file = view.image.hash;
        let is_elsewhere = others.iter().any(|other| other.glances_of(&file).next().is_some());
        !is_elsewhere && !stacks.is_beneath(&file) && seen.insert(file)
    };
    album.images().filter(is_only_here).collect()
}

/// A part of the reply of `delete-album`, and of the question of `quit-album`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct OnlyHere {
    /// How many of the album's photos are in no other album.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_no_other_album: Option<PhotoCount>,
}

impl OnlyHere {
    pub async fn read(node: &Handle, id: AlbumId) -> Result<Self> {
        let count_photos = move |node: &Snapshot| {
            let album = node.engine.album(&id)?;
            let files = photos_only_in(node, album).into_iter().map(|view| view.image.hash);
            Some(Photos::of_album(node, album).count_tops(files))
        };
        let count = node.read_snapshot(count_photos).await?;

        Ok(Self { in_no_other_album: count.filter(|count| !count.is_zero()) })
    }

    /// Empty if other albums have all photos of this one.
    pub fn offer(&self, album: &str) -> String {
        let Some(count) = self.in_no_other_album else { return String::new() };
        let are = if count.get() == 1 { "is" } else { "are" };

        format!(
            "{count} {are} in no other album of yours; to keep the whole album in a private one: \0/createAlbum kept, then \0/copyImage '*' --to kept \
             --album {}\n",
            quote_if_needed(album)
        )
    }
}
