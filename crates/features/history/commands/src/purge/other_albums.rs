//! Tells whoever purges a photo which other albums still show it. A purge concerns one album, so the file stays for those.

use crdt::purge::PurgePlan;

use commands_core::prelude::*;

/// Purged images that another album on this computer shows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct AlsoInAlbum {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    /// Their names there.
    pub images: Vec<String>,
}

impl AlsoInAlbum {
    pub(super) fn find(node: &Snapshot, purged_in: AlbumId, plans: &[PurgePlan]) -> Vec<Self> {
        let files: BTreeSet<BlobHash> =
            plans.iter().flat_map(|plan| &plan.entries).map(|entry| entry.image.hash).collect();

        let mut list = Vec::new();
        for album in node.engine.albums() {
            if album.id() == purged_in || node::albums::has_quit(node, &album.id()) {
                continue;
            }

            let entries = files.iter().flat_map(|file| album.images_of_blob(file));
            let mut images: Vec<String> = entries.map(|view| view.name).collect();
            images.sort();
            if !images.is_empty() {
                list.push(AlsoInAlbum {
                    album: album.name().to_owned(),
                    album_id: album.id().into(),
                    images,
                });
            }
        }
        list.sort_by(|one, other| one.album.cmp(&other.album));
        list
    }

    pub(super) fn line(&self) -> String {
        format!(
            "the album {} still shows {}, and its members keep that; \0/purge {} --album {} deletes it there\n",
            shorten(&self.album, CHOSEN_NAME_COLUMNS),
            human::list_names(&self.images, 5),
            as_argument(self.images.first().map_or("NAME", String::as_str)),
            as_argument(&self.album)
        )
    }
}
