//! Finds the published links that go on showing a picture after an edit has taken it off them.
//!
//! A link is behind until its update has succeeded, and only its own computer can update it. What a link selects before a command is
//! compared with what it selects afterwards. So no command has to say that it may take photos off a link.

use crdt::note::Field;
use publish_format::Site;
use tokio::time::{Instant, timeout_at};

use crate::keeper::update_unwatched;
use crate::link::{Link, LinkFiles};
use crate::list_published::LinkState;
use crate::space::WebSpace;
use crate::wanted::Sifted;
use commands_core::changes::link_notes::id_in;
use commands_core::command::StillShown;
use commands_core::entrances::announcements::Publication;
use commands_core::entrances::{AlbumAudience, folder_of};
use commands_core::outsiders::{Grant, Outside};
use commands_core::prelude::*;
use commands_core::selection::select::SelectFlags;

/// The files that the visitors of a link see, each with the photo for which it is shown.
type ShownFiles = BTreeMap<BlobHash, BlobHash>;

/// How long a reply waits for the updates that take photos off this computer's links. They go on after that.
const UPDATE_WAIT: Duration = Duration::from_secs(3);

/// The albums with links, as they were before a command ran. A command may edit others than the one that it names.
pub struct ShownBefore {
    albums: Vec<AlbumBefore>,
}

struct AlbumBefore {
    /// A clone is cheap. It is read only if the command edits this album.
    album: Album,
    links_elsewhere: Vec<StillShown>,
    own_links: Vec<OwnLink>,
}

struct OwnLink {
    warning: StillShown,
    files: LinkFiles,
    link: Link,
    /// Its flags, with the files that were at their `--place` before the command.
    flags_before: Result<SelectFlags>,
}

impl ShownBefore {
    /// `None` if no album has a published link. Then this reads no photo and no file.
    pub async fn read(node: &Handle, progress_sender: &ProgressSender) -> Option<Self> {
        let published = node.with(|node| published_albums(node)).await.ok()?;
        if published.is_empty() {
            return None;
        }

        let all_files = LinkFiles::all(&folder_of(node).await.ok()?).await;
        let mut albums = Vec::new();
        for (album, links) in published {
            let mut links_elsewhere = Vec::new();
            let mut own_links = Vec::new();
            for link in links {
                match all_files.iter().find(|files| files.id == link.link).cloned() {
                    Some(files) => own_links.extend(OwnLink::read(node, files, link, progress_sender).await),
                    None => links_elsewhere.push(link),
                }
            }
            albums.push(AlbumBefore { album, links_elsewhere, own_links });
        }
        Some(ShownBefore { albums })
    }

    /// The links that still show what the command has taken off them. The command has succeeded, so this does not
    /// fail.
    pub async fn links_behind(self, node: &Handle, progress_sender: &ProgressSender) -> Vec<StillShown> {
        let mut links = Vec::new();
        for album in self.albums {
            let behind = album.links_behind(node, progress_sender).await;
            links.extend(behind.unwrap_or_default());
        }
        links
    }
}

impl AlbumBefore {
    async fn links_behind(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Vec<StillShown>> {
        let AlbumBefore { album: before, links_elsewhere, own_links } = self;

        let compare = move |node: &Snapshot| {
            let now = album_here(node, before.id())?;
            let find_lost = || lost_photos(&shown_of_album(node, &before), &shown_of_album(node, now));
            let lost = may_have_lost_pictures(node, &before, now).then(find_lost);
            Ok::<_, Failure>((before, lost))
        };
        let (before, Some(lost_by_album)) = node.read_snapshot(compare).await?? else {
            return Ok(Vec::new());
        };

        // Only a link's own computer knows its selection, so for the others the whole album stands in.
        let mut behind = if lost_by_album.is_empty() { Vec::new() } else { links_elsewhere };

        let mut updates = Vec::new();
        for own in own_links {
            // A link that is behind also shows what its selection lost earlier, such as a photo that was untagged and is now removed.
            let mut lost = lost_by_album.clone();

            // A selection that cannot be read must not cost the other links their warnings.
            lost.extend(own.lost_by_selection(node, &before, progress_sender).await.unwrap_or_default());
            if !lost.is_empty() {
                let update = platform::tasks::spawn(is_updated(node.clone(), own.files.clone()));
                updates.push((own, lost, update));
            }
        }

        let deadline = Instant::now() + UPDATE_WAIT;
        for (own, lost, update) in updates {
            let has_succeeded = matches!(timeout_at(deadline, update).await, Ok(Ok(true)));

            // A photo that was added while the link could not be updated has never been uploaded.
            if !has_succeeded && shows_any(&own.files, &lost).await.unwrap_or(true) {
                behind.push(own.warning);
            }
        }
        Ok(behind)
    }
}

impl OwnLink {
    async fn read(
        node: &Handle,
        files: LinkFiles,
        described: StillShown,
        progress_sender: &ProgressSender,
    ) -> Option<Self> {
        let link = files.link().await.ok().flatten()?;
        let flags_before = look_up_flags(node, &link, progress_sender).await;
        let warning = StillShown { is_here: true, is_certain: true, computer: None, ..described };
        Some(OwnLink { warning, files, link, flags_before })
    }

    /// The photos that the link selected in the album as it was, and selects no longer.
    async fn lost_by_selection(
        &self,
        node: &Handle,
        before: &Album,
        progress_sender: &ProgressSender,
    ) -> Result<Vec<BlobHash>> {
        if !self.link.is_selection() {
            return Ok(Vec::new());
        }

        let flags_now = look_up_flags(node, &self.link, progress_sender).await;
        let (before, link, flags_before) = (before.clone(), self.link.clone(), self.flags_before.clone());
        let compare = move |node: &Snapshot| {
            let shown_before = shown_by_link(node, &before, &link, flags_before)?;
            let shown_now = shown_by_link(node, album_here(node, before.id())?, &link, flags_now)?;
            Ok(lost_photos(&shown_before, &shown_now))
        };
        node.read_snapshot(compare).await?
    }
}

/// Updates a link now. One whose last update has failed is left to its keeper, which keeps the pauses that a server asks for.
async fn is_updated(node: Handle, files: LinkFiles) -> bool {
    let is_stuck = node.is_offline() || files.status().await.state == LinkState::Failed;
    !is_stuck && update_unwatched(&node, &files).await.is_ok()
}

/// A link's flags, with the files that their `--place` and `--match` find now.
async fn look_up_flags(node: &Handle, link: &Link, progress_sender: &ProgressSender) -> Result<SelectFlags> {
    let mut flags = link.select.clone();
    flags.look_up(node, Some(link.album.into()), progress_sender).await?;
    Ok(flags)
}

/// Whether the two states of an album need to be compared, which takes a pass over all of its photos.
fn may_have_lost_pictures(node: &Snapshot, before: &Album, now: &Album) -> bool {
    // What other members did while the command ran is not its doing.
    let mut new_ops = now.op_views().skip(before.op_count());
    if !new_ops.any(|op| node.engine.is_own_actor(&op.actor)) {
        return false;
    }

    // Adding photos takes nothing off a link, and a phone or a watched folder adds them one by one.
    let mut added_images = 0;
    for (_, element) in now.live_after(before.received()) {
        match element.fact {
            Fact::Image(_) if node.engine.is_own_actor(&element.id.actor) => added_images += 1,
            Fact::Note(note) if note.field == Field::Top => return true,
            _ => {}
        }
    }
    let has_only_added = added_images > 0 && now.image_count() >= before.image_count() + added_images;
    !has_only_added
}

/// The photos of which a file was shown before, and is not shown now.
fn lost_photos(before: &ShownFiles, now: &ShownFiles) -> Vec<BlobHash> {
    before.iter().filter(|(file, _)| !now.contains_key(*file)).map(|(_, photo)| *photo).collect()
}

/// What a link of this computer shows of an album, by the same rule as its updates.
fn shown_by_link(
    node: &Snapshot,
    album: &Album,
    link: &Link,
    flags: Result<SelectFlags>,
) -> Result<ShownFiles> {
    let Sifted { selection, grant, .. } = Sifted::find(node, album, Some(link), flags)?;
    let outside = Outside::of(node, album, grant);

    let mut shown = ShownFiles::new();
    for photo in selection.views.into_iter().filter_map(|view| outside.photo(view).ok()) {
        shown.insert(photo.view.image.hash, photo.file());
        if let Some(film) = photo.live_film() {
            shown.insert(film, photo.file());
        }
    }
    Ok(shown)
}

/// What a link to the whole album shows. This reads no entry of a photo that stands alone, as it runs for everyday edits.
fn shown_of_album(node: &Snapshot, album: &Album) -> ShownFiles {
    let stacks = node::stacks::current(node, album);
    let outside = Outside::of(node, album, Grant::default());

    let mut shown = ShownFiles::new();
    for file in album.entry_refs().map(|entry| entry.file()) {
        let top = stacks.top_above(&file);
        let is_shown = match top {
            None => outside.withholds(&file).is_none() && stacks.shown(album, &file).is_none(),
            Some(_) => outside.photo_with(&file).is_some_and(|photo| photo.gives(&file)),
        };
        if is_shown {
            shown.insert(file, top.unwrap_or(file));
        }
    }
    shown
}

/// The loaded albums that have published links, each with its links.
fn published_albums(node: &Snapshot) -> Vec<(Album, Vec<StillShown>)> {
    let mut published = Vec::new();
    for album in node.engine.albums().filter(|album| !album.publications().is_empty()) {
        let links = published_links(node, album);
        if !links.is_empty() {
            published.push((album.clone(), links));
        }
    }
    published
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
    let links = AlbumAudience::of(node, album).links;
    links.into_iter().filter(|link| !link.is_guest_link).map(describe).collect()
}

/// By the link's ledger. The web space is not asked.
async fn shows_any(files: &LinkFiles, photos: &[BlobHash]) -> Result<bool> {
    let Some(link) = files.link().await? else { return Ok(false) };
    let site = Site::new(WebSpace::open(&link, files)?, link.keys.clone(), files.ledger().await?);

    Ok(photos.iter().any(|photo| site.has_item(&link.keys.item_id(photo))))
}
