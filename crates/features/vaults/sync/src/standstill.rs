//! Two ways in which a vault stops protecting photos although no request fails: it lacks originals that nobody sends, or the user
//! was removed from its album.

use engine::Engine;
use messages::{Code, Failure};
use terminal::human;
use vault_format::DAY_MS;

use crate::Vault;
use crate::visiting::State;

/// For so long a vault may wait for originals that other computers have. A first upload over a slow line can take weeks.
pub(super) const WAIT_MS: u64 = 30 * DAY_MS;
const NAMED_MAX: usize = 3;

impl State {
    /// The failure of a vault that lacks originals of the album which this computer cannot send.
    pub(super) fn unsent_originals_failure(&self, engine: &Engine, album: &crdt::Album) -> Option<Failure> {
        let cannot_be_sent = |file: &&vault_format::AlbumFile| {
            let is_readable = engine.is_here(&file.blob) && !self.progress.unsendable.contains(&file.blob);
            !file.is_preview && !is_readable && !self.survey.has_lost(file.blob)
        };

        // An entry without a shape was added without a file.
        let entries = self.lacking.iter().filter(cannot_be_sent);
        let photos = entries.filter_map(|file| album.images_of_blob(&file.blob).pop());
        let photos = photos.filter(|view| view.image.shape.is_some());
        let mut names: Vec<String> = photos.take(NAMED_MAX + 1).map(|view| view.name).collect();
        if names.is_empty() {
            return None;
        }

        let more = if names.len() > NAMED_MAX { " and more" } else { "" };
        names.truncate(NAMED_MAX);
        Some(Failure::new(
            Code::Partial,
            format!("nobody sends it the original of {}{more}", human::list_names(&names, NAMED_MAX)),
            "\0/holders shows who has an original; \0/pin NAME fetches it to this computer, which then sends it",
        ))
    }

    /// The failure of a vault in which a member says that this user was removed.
    pub(super) fn removal_failure(&self) -> Option<Failure> {
        self.tells_of_removal.then(|| {
            Failure::new(
                Code::Denied,
                "you were removed from this album, so its members do not see what you add",
                "ask a curator to let you in again; \0/export DIR saves your photos, and \0/quitAlbum ends this message",
            )
        })
    }
}

impl Vault {
    /// Whether a member says in it that this user was removed from the album.
    pub(crate) fn tells_of_removal(&self) -> bool {
        self.state().tells_of_removal
    }
}
