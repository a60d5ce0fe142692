//! What a link is to show now, and whether it may show anything.

use std::sync::Arc;

use codec::UndecodedMedia;
use publish::{About, Contents, Heading, Step, Wish};

use super::link::Link;
use crate::export_web::entry::{Entry, undecoded_kind};
use crate::prelude::*;
use crate::sharing::admit_guest::shared_album;

/// An entry is large, and the node waits while it is read.
const ENTRIES_AT_ONCE: usize = 500;

pub(super) struct Wanted {
    pub contents: Contents,
    /// For each wish.
    pub steps: Vec<Vec<Step>>,
    /// How many ops the album had.
    pub ops: u64,
}

/// The album of a link, and its number of ops. `None` if the link has to go: its time is over, its maker has lost the right, or the
/// album no longer tells its members of it. Errors say that this cannot be told now.
pub(super) async fn standing(node: &Handle, link: &Link) -> Result<Option<(AlbumId, u64)>> {
    if link.is_over() {
        return Ok(None);
    }
    let (id, album, maker) = (link.id.clone(), link.album.clone(), link.maker.clone());
    node.with(move |node| match shared_album(node, &album, &maker) {
        Ok(album) => {
            let is_told = album.publications().iter().any(|it| it.note.key == id && it.user.hex() == maker);
            Ok(is_told.then(|| (album.id(), album.received())))
        }
        Err(failure) if failure.code == Code::Denied => Ok(None),
        Err(failure) => Err(failure),
    })
    .await?
}

impl Wanted {
    /// `None` as for [`standing`].
    pub async fn read(
        node: &Handle,
        link: &Arc<Link>,
        progress_sender: &ProgressSender,
    ) -> Result<Option<Self>> {
        let Some((id, ops)) = standing(node, link).await? else { return Ok(None) };
        let (mut select, link) = (link.select.clone(), link.clone());
        let placed = select.look_up_place(node, Some(id.hex()), progress_sender).await;
        let (originals, names, until) = (link.originals, link.names, link.until.map(rfc3339));
        let read = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            let mut views = match placed.and_then(|()| select.find(node, album)) {
                // The last photo of a place or a person has left the album.
                Err(failure) if matches!(failure.code, Code::NotFound | Code::Ambiguous) => Vec::new(),
                found => found?.views,
            };
            let mut seen = BTreeSet::new();
            views.retain(|view| seen.insert(view.image.hash));
            let description = album.description().map(str::to_owned);
            let heading = Heading { album: album.name().to_owned(), description, originals, until };
            Ok::<_, Failure>((heading, views, node::stacks::current(node, album)))
        };
        let (heading, mut views, stacks) = node.read_snapshot(read).await??;
        views.sort_unstable_by(|a, b| {
            (&a.image.taken, &a.name, a.image.hash).cmp(&(&b.image.taken, &b.name, b.image.hash))
        });
        let mut lists = (Vec::with_capacity(views.len()), Vec::with_capacity(views.len()));
        while !views.is_empty() {
            let newest = views.split_off(views.len().saturating_sub(ENTRIES_AT_ONCE));
            views.shrink_to_fit();
            let stacks = stacks.clone();
            let read = move |node: &mut Node| {
                let album = album_here(node, id)?;
                let people = |file: &BlobHash| if names { album.names_in(file) } else { Vec::new() };
                let entries = newest.into_iter().map(|view| {
                    (view.image.hash, people(&view.image.hash), Entry::new(album, &stacks, view))
                });
                Ok::<_, Failure>(entries.rev().collect::<Vec<_>>())
            };
            let entries = node.with(read).await??.into_iter();
            lists.extend(entries.map(|(photo, people, entry)| wish_for(&link, &photo, people, entry)));
        }
        let (wishes, steps) = lists;
        Ok(Some(Wanted { contents: Contents { heading, wishes }, steps, ops }))
    }
}

fn wish_for(link: &Link, photo: &BlobHash, people: Vec<String>, entry: Entry) -> (Wish, Vec<Step>) {
    let (image, turn, kind) = (&entry.view.image, entry.turn, undecoded_kind(&entry.view));
    let (media, width, height) =
        image.shape.clone().map(|it| (it.media, it.width, it.height)).unwrap_or_default();
    let film = entry.film.as_ref().and_then(|film| Some((film.image.hash, undecoded_kind(film)?)));
    let steps = [
        kind.is_none().then_some(Step::Pictures {
            file: image.hash,
            turn,
            pixels: u64::from(width) * u64::from(height),
        }),
        image.preview.map(|preview| Step::Preview { file: preview.hash, turn }),
        film.map(|(file, kind)| Step::Film { file, format: video::format_name(kind) }),
        link.originals.then_some(Step::Original { file: image.hash, with_names: link.names }),
    ];
    let mut steps: Vec<Step> = steps.into_iter().flatten().collect();
    steps.shrink_to_fit();
    let (width, height) = if turn % 180 == 90 { (height, width) } else { (width, height) };
    let about = About {
        id: link.keys.item_id(photo),
        kind: if kind.is_some_and(UndecodedMedia::is_film) { "film" } else { "photo" },
        media,
        width,
        height,
        turn,
        taken: image.taken.clone(),
        name: entry.view.name,
        caption: entry.caption,
        people,
    };
    (Wish { about, sources: steps.iter().flat_map(|step| step.sources()).collect() }, steps)
}
