//! What the albums know of files that a connection sent earlier: of those that it keeps outside its album, and of those that
//! were moved to another.
//!
//! Effects of `ReviewKept`: part of `connect`.
//! Effects of `FindMoved`: none.

use crdt::story::Undos;
use dav::{Fate, KeptFile};
use platform::deleting::{Permit, Reason};

use crate::add_received::ReceivedFates;
use crate::album_folder::FolderEntries;
use crate::received::identity;
use commands_core::entrances::folder_of;
use commands_core::entrances::shared_album::shared_album;
use commands_core::prelude::*;

/// Asks which kept files the connection's album has, or had. The reply has a fate for those, and they then give up their bytes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReviewKept {
    /// Ids of the album and of the connection's maker.
    pub album: Hex<AlbumId>,
    pub maker: Hex<UserId>,
    /// Ids of the albums whose place the album has taken. What was removed from them counts too.
    pub former_albums: Vec<Hex<AlbumId>>,
    pub files: Vec<KeptFile>,
}

/// Asks which album has a file now that a connection has sent. The reply has that album's id, and no entries.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FindMoved {
    /// Id of the connection's maker.
    pub maker: Hex<UserId>,
    pub hash: Hex<BlobHash>,
    /// Whether any album counts, also one from which the file was removed.
    pub or_removed: bool,
}

impl Command for ReviewKept {
    const NAME: &str = "review-kept";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfHome;
    type Reply = ReceivedFates;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let ReviewKept { album, maker, former_albums, files } = self;
        let strip_gps = call.node.strip_gps.is_on().await;
        let id = call.node.with(move |node| shared_album(node, album, maker).map(Album::id)).await??;

        let handle = call.node.clone();
        let hashes_of = move |file: &KeptFile| {
            let mut hashes: Vec<BlobHash> =
                file.hashes.iter().filter_map(|hash| BlobHash::from_hex(hash)).collect();
            if hashes.is_empty() {
                hashes.extend(identity::own_hash(&file.path));
            }
            if strip_gps {
                hashes.extend(identity::stripped_hash(&file.path, &handle));
            }
            hashes
        };
        let hashes: Vec<Vec<BlobHash>> = blocking(move || files.iter().map(hashes_of).collect()).await;

        let mut removed = Vec::new();
        for album in former_albums.iter().map(|former| former.0).chain([id]) {
            removed.push(node::purge::removed_files(call.node, album, Undos::Count).await?);
        }
        let judge = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            let fate_of = |hash: &BlobHash| {
                let views = album.images_of_blob(hash);
                // An entry that was typed as NAME HASH SIZE may have no file anywhere.
                if views.iter().any(|view| view.image.shape.is_some()) && node.engine.is_here(hash) {
                    return Some(Fate::Added(hash.hex()));
                }
                (views.is_empty() && removed.iter().any(|files| files.contains(hash)))
                    .then_some(Fate::Removed)
            };
            Ok::<Vec<_>, Failure>(hashes.iter().map(|hashes| hashes.iter().find_map(fate_of)).collect())
        };
        let fates = call.node.read_snapshot(judge).await??;
        Ok(ReceivedFates { fates, problem: None, have_places: Vec::new() })
    }
}

/// An album that has this file, and to which the maker of a connection may add.
pub(super) fn album_with(node: &Node, maker: Hex<UserId>, file: &BlobHash) -> Option<AlbumId> {
    let mut albums = node.engine.albums().filter(|album| !album.images_of_blob(file).is_empty());
    albums.find(|album| shared_album(node, album.id().into(), maker).is_ok()).map(Album::id)
}

/// An album that has this file or had it, if the maker of a connection is logged in.
async fn album_that_has_or_had(node: &Handle, maker: Hex<UserId>, file: BlobHash) -> Result<Option<AlbumId>> {
    let look = move |node: &mut Node| {
        let is_maker = node.user().is_some_and(|user| user == maker.0);
        let albums = node.engine.albums().filter(|_| is_maker);
        albums.map(|album| (album.id(), !album.images_of_blob(&file).is_empty())).collect::<Vec<_>>()
    };

    for (album, has_it) in node.with(look).await? {
        if has_it || node::purge::removed_files(node, album, Undos::Count).await?.contains(&file) {
            return Ok(Some(album));
        }
    }
    Ok(None)
}

impl Command for FindMoved {
    const NAME: &str = "find-moved";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfHome;
    type Reply = FolderEntries;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let FindMoved { maker, hash, or_removed } = self;
        let file = hash.0;
        let found = match or_removed {
            true => album_that_has_or_had(call.node, maker, file).await?,
            false => call.node.with(move |node| album_with(node, maker, &file)).await?,
        };

        let Some(album) = found else {
            return Err(Failure::new(
                Code::NotFound,
                "no album has this file any more",
                "somebody has removed it",
            ));
        };
        Ok(FolderEntries { album_id: album.into(), entries: Vec::new() })
    }
}

/// Deletes the copies of purged files that the connections of an album still have. `purged` has the size of each file.
/// A tree notices by itself that a file is gone, so this works whichever process has it open.
pub async fn delete_purged(node: &Handle, album: AlbumId, purged: BTreeMap<BlobHash, u64>) -> Result<()> {
    let folder = folder_of(node).await?;
    let handle = node.clone();
    let is_purged = move |path: &std::path::Path| {
        let size = path.metadata().map_or(0, |metadata| metadata.len());
        let is_among = |hash: Option<BlobHash>| hash.is_some_and(|hash| purged.contains_key(&hash));
        let has_same_size = purged.values().any(|other| *other == size);
        (has_same_size && is_among(identity::own_hash(path)))
            || is_among(identity::stripped_hash(path, &handle))
    };

    let delete = move || {
        let connections = folder.read().unwrap_or_default().connections;
        for connection in connections.iter().filter(|connection| connection.album == Some(album.into())) {
            let files = std::fs::read_dir(dav::TreeFolder(folder.connection(&connection.id)).files());
            for path in files.into_iter().flatten().flatten().map(|entry| entry.path()) {
                // What cannot be deleted now goes at the next review of the kept files.
                if is_purged(&path) {
                    let _ = Permit::because(Reason::Chosen).remove_file(&path);
                }
            }
        }
    };
    blocking(delete).await;
    Ok(())
}
