//! Counts the photos that visitors have sent and that no member has let out yet, for `status`.

use commands_core::arguments::offered_line::flag_with_value;
use commands_core::entrances::AlbumAudience;
use commands_core::outsiders::WAITING_TAG;
use commands_core::prelude::*;

/// The files of an album that wait.
pub(crate) fn waiting_files(album: &Album) -> BTreeSet<BlobHash> {
    let entries = album.entries_tagged(&|tag| tag.eq_ignore_ascii_case(WAITING_TAG));
    entries.into_iter().map(|entry| entry.file()).collect()
}

/// The photos of one album that visitors have sent, and that no member has let out yet.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WaitingPhotos {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    /// Whether another album has the same name, so that commands need the id.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_namesake: bool,
    pub photos: u64,
}

impl WaitingPhotos {
    /// Its row in `status`.
    pub fn text(&self) -> String {
        let count = human::count(self.photos, "photo waits", "photos wait");
        let album = shorten(&self.album, IMAGE_NAME_COLUMNS);
        let label = if self.has_namesake { self.album_id.hex() } else { self.album.clone() };
        let flag = flag_with_value("album", &label);

        format!("{count} in {album} to be approved; see the gallery, or \0/answers {flag}")
    }
}

/// How many photos wait in the albums in which the user may let them out.
pub fn count_in_all_albums(node: &Snapshot) -> Vec<WaitingPhotos> {
    let mut counts = Vec::new();

    for album in node.engine.albums() {
        let may_let_out = rights::require_role(node, album, Role::Contributor).is_ok();
        if !may_let_out || node::albums::is_hidden(node, &album.id()) {
            continue;
        }

        // The search reads all tags, and without a link there is nothing to let photos out to.
        if AlbumAudience::of(node, album).links.is_empty() {
            continue;
        }
        let files = waiting_files(album);
        if files.is_empty() {
            continue;
        }

        // A Live Photo counts once, as in the gallery.
        let stacks = node::stacks::current(node, album);
        let tops: BTreeSet<BlobHash> =
            files.iter().map(|file| stacks.top_above(file).unwrap_or(*file)).collect();

        let has_namesake = node.engine.albums().filter(|other| other.name() == album.name()).count() > 1;
        counts.push(WaitingPhotos {
            album: album.name().to_owned(),
            album_id: album.id().into(),
            has_namesake,
            photos: tops.len() as u64,
        });
    }
    counts
}
