//! The added keys that are about published links, and how people read them.

use crate::prelude::*;

/// The photos of one album that visitors have sent, and that no member has let out yet.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WaitingPhotos {
    pub album: String,
    pub album_id: String,
    /// Whether another album has the same name, so that commands need the id.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_namesake: bool,
    pub photos: u64,
}

impl WaitingPhotos {
    /// Its row in `status`.
    pub(crate) fn text(&self) -> String {
        let count = human::count(self.photos, "photo waits", "photos wait");
        let album = shorten(&self.album, IMAGE_NAME_COLUMNS);
        let label = as_argument(if self.has_namesake { &self.album_id } else { &self.album });

        format!("{count} in {album} to be let out; see the gallery, or /answers --album {label}")
    }
}

/// A published link that goes on showing what a command has removed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StillShown {
    /// The link's id, its maker and its host.
    pub link: String,
    pub by: String,
    pub host: String,
    /// Whether this computer keeps the link, and cannot update it now.
    pub is_here: bool,
    /// The name of the other computer that keeps it, if that is known.
    pub computer: Option<String>,
    /// False for another computer's link to a part of the album, since only that computer knows which part.
    pub is_certain: bool,
}

impl StillShown {
    pub(super) fn line(&self) -> String {
        let by = shorten(&self.by, USER_NAME_COLUMNS);
        let host = shorten(&self.host, IMAGE_NAME_COLUMNS);
        let shows = if self.is_certain { "still shows" } else { "may still show" };

        let until = match &self.computer {
            _ if self.is_here => "this computer reaches its web space".to_owned(),
            Some(name) => {
                format!("the computer \"{}\" is on and has synced", shorten(name, IMAGE_NAME_COLUMNS))
            }
            None => format!("{by}'s computer is on and has synced"),
        };
        format!("{by}'s link at {host} {shows} what was removed, until {until}\n")
    }
}

/// How it went when a piece was sent to a web space as a visitor sends it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SendingResult {
    /// `None` if visitors can send, and can do no harm.
    pub problem: Option<Failure>,
}

impl SendingResult {
    pub(super) fn amend(&self, page: &mut Page) {
        let Some(problem) = &self.problem else {
            page.out.push_str("visitors can send photos there\n");
            return;
        };

        page.out = page.out.replace("\nit works: ", "\nlinks open: ");
        page.out.push_str(&format!("visitors cannot send photos there: {}\n", clean(&problem.message)));
        page.notes.push_str(&format!("{}\n", clean(&problem.hint)));
        page.next = None;
    }
}
