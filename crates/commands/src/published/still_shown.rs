//! Finds the published links that go on showing a photo after it has left the album. Only a link's own computer can take it off.

use publish::Site;

use super::link::LinkFiles;
use super::list_published::LinkState;
use super::space::WebSpace;
use crate::changes::link_notes::id_in;
use crate::entrances::announcements::Publication;
use crate::entrances::folder_of;
use crate::outsiders::{Grant, Outside};
use crate::prelude::*;

/// What an album's published links may show before a command runs.
pub(crate) struct ShownBefore {
    album: AlbumId,
    /// Each file, with the top of its stack.
    files: Vec<(BlobHash, BlobHash)>,
}

impl ShownBefore {
    /// `None` if the album has no published link.
    pub async fn read(node: &Handle, label: Option<String>) -> Option<Self> {
        let read = move |node: &Snapshot| {
            let album = node.album(label.as_deref()).ok()?;
            if published_links(node, album).is_empty() {
                return None;
            }

            let stacks = node::stacks::current(node, album);
            let outside = Outside::of(node, album, Grant::default());
            let mut files = Vec::new();
            for file in album.entry_refs().map(|entry| entry.file()) {
                let top = stacks.top_above(&file);
                let goes_out = match top {
                    None => outside.withholds(&file).is_none(),
                    Some(_) => outside.photo_with(&file).is_some_and(|photo| photo.gives(&file)),
                };
                if goes_out {
                    files.push((file, top.unwrap_or(file)));
                }
            }
            Some(ShownBefore { album: album.id(), files })
        };
        node.read_snapshot(read).await.ok().flatten()
    }

    /// Adds to the command's reply which links still show what it has removed. The command has succeeded, so this does not fail.
    pub async fn add_to(self, reply: Reply, node: &Handle) -> Reply {
        let links = self.links_behind(node).await.unwrap_or_default();
        reply.with_keys(&StillShownKeys { still_shown: links })
    }

    async fn links_behind(self, node: &Handle) -> Result<Vec<StillShown>> {
        let read = move |node: &Snapshot| {
            let album = album_here(node, self.album)?;
            let gone = self.files.iter().filter(|(file, _)| !album.has_file(file));
            let photos: Vec<BlobHash> = gone.map(|(_, top)| *top).collect();
            Ok::<_, Failure>((photos, published_links(node, album)))
        };
        let (photos, links) = node.read_snapshot(read).await??;
        if photos.is_empty() {
            return Ok(Vec::new());
        }

        let own_links = LinkFiles::all(&folder_of(node).await?).await;
        let mut behind = Vec::new();
        for link in links {
            let Some(files) = own_links.iter().find(|files| files.id == link.link) else {
                behind.push(link);
                continue;
            };

            // A link of this computer is updated at once, and a new failure of that is reported when it happens.
            let is_stuck = node.is_offline() || files.status().await.state == LinkState::Failed;
            if is_stuck && shows_any(files, &photos).await.unwrap_or(true) {
                behind.push(StillShown { is_here: true, is_certain: true, computer: None, ..link });
            }
        }
        Ok(behind)
    }
}

/// Each is described as a link of another computer.
fn published_links(node: &Snapshot, album: &Album) -> Vec<StillShown> {
    let notes = album.publications();
    let computer_of = |id: &str| {
        let note = notes.iter().find(|view| id_in(&view.note.key) == id)?;
        let device = album.actor_views().into_iter().find(|view| view.actor == note.id.actor)?.device;
        node.known_devices.get(&device)?.label.clone()
    };

    let describe = |link: Publication| StillShown {
        computer: computer_of(&link.id),
        link: link.id,
        by: link.by,
        host: link.host,
        is_here: false,
        is_certain: !link.is_selection,
    };
    let links = Publication::all_of(album, |user| node.name_of(user));
    links.into_iter().filter(|link| !link.is_guest_link).map(describe).collect()
}

/// By the link's ledger. The web space is not asked.
async fn shows_any(files: &LinkFiles, photos: &[BlobHash]) -> Result<bool> {
    let Some(link) = files.link().await? else { return Ok(false) };
    let site = Site::new(WebSpace::open(&link, files)?, link.keys.clone(), files.ledger().await?);

    Ok(photos.iter().any(|photo| site.has_item(&link.keys.item_id(photo))))
}

/// A published link that goes on showing what a command has removed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct StillShown {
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
    fn line(&self) -> String {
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

/// The added key of any command that edits an album.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct StillShownKeys {
    /// The published links that still show what the command has taken away.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub still_shown: Vec<StillShown>,
}

impl ReplyKeys for StillShownKeys {}

impl StillShownKeys {
    pub(crate) fn notes(&self) -> String {
        self.still_shown.iter().map(StillShown::line).collect()
    }
}
