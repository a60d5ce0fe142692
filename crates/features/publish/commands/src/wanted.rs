//! What a link is to show now, and whether it may show anything.
//!
//! After any op, a link reads all that it shows. That grows with the album.

use crdt::order::Section;
use node::timeline::AlbumOrder;
use std::sync::Arc;

use super::update::LEFT_OUT_NAMED_MAX;
use codec::UndecodedMedia;
use crdt::ImageView;
use crdt::note::Field;
use publish_format::{About, Contents, Heading, Step, Wish};

use crate::edition::Edition;
use crate::link::Link;
use crate::selection::Selection;
use crate::view_link::WithheldPhoto;
use albums_commands::images::finished::Finishing;
use commands_core::entrances::announcements::has_permit;
use commands_core::entrances::shared_album::shared_album;
use commands_core::outsiders::left_out::{LeftOut, has_large_picture, undecoded_kind};
use commands_core::outsiders::{Grant, OutgoingPhoto, Outside, Withheld};
use commands_core::prelude::*;
use commands_core::selection::select::SelectFlags;
use node::photos::library_with;

/// An entry is large.
const ENTRIES_AT_ONCE: usize = 500;

pub(super) struct Wanted {
    pub contents: Contents,
    /// For each wish.
    pub steps: Vec<Vec<Step>>,
    /// As [`standing`] has counted them.
    pub ops: u64,
    /// How often the link had been changed.
    pub link_changes: u64,
    /// What the link chooses, but outsiders do not get.
    pub withheld: Vec<LeftOut>,
    /// The names of those among the listed ones of which another album hides a part.
    pub hidden_elsewhere: Vec<String>,
    /// Why its selection no longer chooses anything.
    pub problem: Option<Failure>,
}

/// The album of a link, and a number that changes with each op of the album, each change of the link, and each op of another
/// album that may hide a part of its photos.
///
/// `None` if the link has to go: its time is over, its maker has lost the right, or the
/// album no longer tells its members of it. Errors say that this cannot be told now.
pub(super) async fn standing(node: &Handle, link: &Link) -> Result<Option<(AlbumId, u64)>> {
    if link.is_over() {
        return Ok(None);
    }
    let (id, album, maker) = (link.id.clone(), link.album, link.maker);
    let link_changes = link.changes.made;
    node.with(move |node| match shared_album(node, album, maker) {
        Ok(album) => {
            let albums = library_with(node, album).into_iter();
            let relevant = albums.filter(|it| it.id() == album.id() || it.has_notes_in(Field::Top));
            let ops: u64 = relevant.map(Album::received).sum();

            Ok(has_permit(album, &id, maker).then(|| (album.id(), ops + link_changes)))
        }
        Err(failure) if failure.code == Code::Denied => Ok(None),
        Err(failure) => Err(failure),
    })
    .await?
}

impl Wanted {
    /// `None` as for [`standing`].
    pub(crate) async fn read(
        node: &Handle,
        link: &Arc<Link>,
        progress_sender: &ProgressSender,
    ) -> Result<Option<Self>> {
        let Some((id, ops)) = standing(node, link).await? else { return Ok(None) };

        let mut wishes = Vec::new();
        let mut steps = Vec::new();
        let take = |photo: OutgoingPhoto| {
            let (wish, its_steps) = wish_for(node, link, &photo);
            wishes.push(wish);
            steps.push(its_steps);
        };
        let Outgoing { heading, chapters, withheld, problem } =
            Outgoing::read(node, id, Some(link), progress_sender, take).await?;

        let listed = withheld.iter().take(LEFT_OUT_NAMED_MAX);
        let hidden = listed.filter(|photo| photo.why == Withheld::HiddenElsewhere);
        let hidden_elsewhere = hidden.map(|photo| photo.name.clone()).collect();

        wishes.shrink_to_fit();

        Ok(Some(Wanted {
            contents: Contents { heading, wishes, chapters },
            steps,
            ops,
            link_changes: link.changes.made,
            hidden_elsewhere,
            withheld: withheld.into_iter().map(|photo| photo.why.left_out(photo.name)).collect(),
            problem,
        }))
    }
}

/// The entries that a link chooses, divided into those that its visitors get and those that are withheld.
pub(super) struct Sifted {
    pub selection: Selection,
    withheld: Vec<(ImageView, Withheld)>,
    /// The link's grant, which also covers the answers that it shows.
    pub grant: Grant,
}

impl Sifted {
    /// `looked_up` has the link's flags after the look-up of their place.
    pub(crate) fn find(
        node: &Snapshot,
        album: &Album,
        link: Option<&Link>,
        looked_up: Result<SelectFlags>,
    ) -> Result<Self> {
        let mut selection = match link {
            Some(link) => Selection::find(node, album, link, looked_up)?,
            None => Selection { views: looked_up?.find(node, album)?.views, problem: None },
        };

        let answers = link.map(|link| link.own_answers(node, album)).unwrap_or_default();
        let mut grant = link.map(Link::grant).unwrap_or_default();
        grant.chosen = grant.chosen.map(|chosen| chosen.with(answers.iter().map(|view| view.image.hash)));
        selection.views.extend(answers);

        let withheld = Outside::of(node, album, grant.clone()).sift_with_reasons(&mut selection.views);
        Ok(Sifted { selection, withheld, grant })
    }
}

/// What a link gives beside its photos, and what it does not give.
pub(super) struct Outgoing {
    pub heading: Heading,
    /// Empty unless the photos come in the album's own order. It has only the chapters of these photos.
    pub chapters: Vec<Section>,
    pub withheld: Vec<WithheldPhoto>,
    /// Why its selection no longer chooses anything.
    pub problem: Option<Failure>,
}

impl Outgoing {
    /// Calls `take` with each photo that a link shows, the newest first unless the album is arranged. Updates, changes and the view as a visitor all read a link
    /// by this, so they cannot disagree. No link stands for one to the whole album that grants nothing.
    pub(crate) async fn read(
        node: &Handle,
        id: AlbumId,
        link: Option<&Arc<Link>>,
        progress_sender: &ProgressSender,
        mut take: impl FnMut(OutgoingPhoto) + Send,
    ) -> Result<Self> {
        let link = link.cloned();

        let mut select = match &link {
            Some(link) => link.select.clone(),
            None => SelectFlags { stacks: true, ..SelectFlags::default() },
        };
        let looked_up = select.look_up(node, Some(id.into()), progress_sender).await.map(|()| select);

        let read = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            let Sifted { selection, withheld, grant } =
                Sifted::find(node, album, link.as_deref(), looked_up)?;

            let heading = Heading {
                album: album.name().to_owned(),
                // It is about the whole album, which the visitors of chosen photos were not given.
                description: album.description().filter(|_| grant.chosen.is_none()).map(str::to_owned),
                originals: grant.originals,
                answers: link.as_ref().map(|link| link.answer_kinds()).unwrap_or_default(),
                until: link.and_then(|link| link.until).map(rfc3339),
            };
            Ok::<_, Failure>((heading, selection, AlbumOrder::if_arranged(node, album), withheld, grant))
        };
        let (heading, Selection { mut views, problem }, order, withheld, grant) =
            node.read_snapshot(read).await??;
        views.sort_unstable_by(|a, b| {
            (&a.image.taken, &a.name, a.image.hash).cmp(&(&b.image.taken, &b.name, b.image.hash))
        });

        // They are taken from the end.
        if let Some(order) = &order {
            views.sort_by_cached_key(|view| std::cmp::Reverse(order.place_of(view.image.hash)));
        }

        let mut places = Vec::new();
        while !views.is_empty() {
            let newest = views.split_off(views.len().saturating_sub(ENTRIES_AT_ONCE));
            views.shrink_to_fit();
            let grant = grant.clone();
            let read = move |node: &Snapshot| {
                let outside = Outside::of(node, album_here(node, id)?, grant);
                let photos = newest.into_iter().rev().filter_map(|view| outside.photo(view).ok());
                Ok::<_, Failure>(photos.collect::<Vec<_>>())
            };
            for photo in node.read_snapshot(read).await?? {
                places.extend(order.as_ref().map(|order| order.place_of(photo.file())));
                take(photo);
            }
        }

        let withheld = withheld
            .into_iter()
            .map(|(view, why)| WithheldPhoto { hash: view.image.hash.into(), name: view.name, why })
            .collect();
        let chapters = order.map(|order| order.sections_of(places)).unwrap_or_default();
        Ok(Outgoing { heading, chapters, withheld, problem })
    }
}

fn wish_for(node: &Handle, link: &Link, photo: &OutgoingPhoto) -> (Wish, Vec<Step>) {
    let mut about = about(photo, link.keys.item_id(&photo.file()));
    let image = &photo.view.image;
    let turn = photo.turn;
    let pixels = u64::from(about.width) * u64::from(about.height);

    let is_decoded = has_large_picture(&photo.view);
    let is_renewed = !is_decoded && search_index::index::renewed_preview(node, &image.hash).is_some();
    let film = photo.film.as_ref().and_then(|film| Some((film.image.hash, undecoded_kind(film)?)));

    let turned_media = Finishing::turned_media(image).filter(|_| turn != 0 && photo.original().is_some());
    if let Some(media) = turned_media {
        // The page takes the ending of a download from this.
        media.mime().clone_into(&mut about.media);
    }
    let states_turn = undecoded_kind(&photo.view).is_some_and(|kind| kind.is_film() && !kind.is_stream());
    let turn_of_file = if turned_media.is_some() || states_turn { turn } else { 0 };
    let edition = Edition::new(link.changes.of_names, image.version.is_some(), turn_of_file);
    let Edition(edition) = if photo.tells_names { edition } else { edition.without_names() };

    let steps = [
        is_decoded.then_some(Step::Pictures { file: image.hash, turn, pixels }),
        is_renewed.then_some(Step::RenewedPreview { file: image.hash, turn }),
        image.preview.map(|preview| Step::Preview { file: preview.hash, turn }),
        film.map(|(file, kind)| Step::Film { file, format: video::format_name(kind) }),
        photo.original().map(|file| Step::Original { file, with_names: photo.tells_names, edition }),
    ];
    let mut steps: Vec<Step> = steps.into_iter().flatten().collect();
    steps.shrink_to_fit();

    (Wish { about, sources: steps.iter().flat_map(|step| step.sources()).collect() }, steps)
}

/// All that visitors learn of a photo.
pub(super) fn about(photo: &OutgoingPhoto, id: String) -> About {
    let image = &photo.view.image;
    let (media, width, height) =
        image.shape.clone().map(|shape| (shape.media, shape.width, shape.height)).unwrap_or_default();
    let (width, height) = if photo.turn % 180 == 90 { (height, width) } else { (width, height) };

    About {
        id,
        kind: if undecoded_kind(&photo.view).is_some_and(UndecodedMedia::is_film) { "film" } else { "photo" },
        media,
        width,
        height,
        turn: photo.turn,
        taken: image.taken.clone(),
        name: photo.view.name.clone(),
        caption: photo.caption.clone(),
        people: photo.people.clone(),
    }
}
