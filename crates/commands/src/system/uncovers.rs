//! Finds out, before a request is carried out, whether it would show what a crop or a `hide` leaves out.
//!
//! [`Uncovers::before`] is the list of the requests that can; the page has the same in `core/uncovering.js`. Each says here which
//! picture would be seen afterwards, and `outsiders/uncovering.rs` judges that. A door with a person asks them. Any other door
//! goes on, because these requests uncover only what was named, and the reply then says what was uncovered.

use crdt::ImageView;
use crdt::note::Field;
use node::loading::{AlbumUse, OneAlbum};
use node::stacks::{self, Reach, Stacks};

use crate::editing::filter::EditKind;
use crate::editing::versions::read_open_recipe;
use crate::editing::versions::sizing::recipe_for;
use crate::history::undo::Undo;
use crate::images::remove_image::Removal;
use crate::outsiders::cuts::Edits;
use crate::outsiders::uncovering::{UncoveredKeys, UncoveredPhoto};
use crate::prelude::*;
use crate::selection::image_choice::ImageChoice;
use crate::selection::page_image::PageImage;
use crate::selection::select::SelectFlags;
use crate::web::gallery_acts::{GalleryAct, GalleryChange, entries_with_hashes};

/// Asks what a request would uncover. The request is not carried out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct Uncovers {
    pub(crate) request: Box<Request>,
}

impl Uncovers {
    /// What has to be asked before this typed request, if it can uncover something.
    pub fn before(request: &Request) -> Option<Uncovers> {
        let can_uncover = match request {
            // Flags alone skip each photo that would lose a cut.
            Request::SetTop(request) => !request.names.is_empty(),
            Request::Purge(request) => request.which.is_some(),
            Request::Undo(_)
            | Request::RemoveImage(_)
            | Request::RemoveImages(_)
            | Request::CopyImage(_)
            | Request::MoveImage(_) => true,
            _ => false,
        };
        can_uncover.then(|| Uncovers { request: Box::new(request.clone()) })
    }

    /// What a person has to agree to, given the reply to this request; `None` if nothing would be uncovered.
    pub fn question(reply: &Reply) -> Option<String> {
        let keys: UncoveredKeys = reply.keys().ok()?;
        (!keys.uncovered.is_empty()).then(|| keys.lines("would show"))
    }

    /// What is wrong with the request is for the request itself to say, so here that counts as uncovering nothing.
    pub(crate) async fn find(self, node: &Handle) -> Result<UncoveredKeys> {
        let uncovered = match *self.request {
            Request::GalleryAct(GalleryAct {
                album,
                deed: GalleryChange::Filter { images, recipe, show: true },
            }) => Box::pin(by_editor(node, album, images, recipe)).await?,
            Request::GalleryEdit(edit) if edit.kind == EditKind::Separate => {
                // Whoever crops the next print out of a scan wants another part of it.
                let mut uncovered = Box::pin(by_editor(node, edit.album, edit.images, edit.recipe)).await?;
                uncovered.retain(|photo| photo.hides);
                uncovered
            }
            request => node.read_snapshot(move |node| by_request(node, &request).unwrap_or_default()).await?,
        };
        Ok(UncoveredKeys { uncovered })
    }
}

impl Command for Uncovers {
    const ACCESS: Access = Access::Visitor;
    const ONLY_LOOKS: bool = true;
    const GIVES_KEYS_TO_GALLERY: bool = true;

    fn one_album(&self) -> Option<OneAlbum> {
        // A single command has loaded only this album. The other requests load all albums themselves.
        let label = match &*self.request {
            Request::RemoveImage(request) => request.album.clone(),
            Request::RemoveImages(request) => request.album.clone(),
            _ => return None,
        };
        Some(OneAlbum { label, usage: AlbumUse::ReadsFacts })
    }

    fn names_to_complete(&mut self) -> Option<TypedNames<'_>> {
        self.request.names_to_complete()
    }

    fn selection(&mut self) -> Option<(Option<&str>, &mut SelectFlags)> {
        self.request.selection()
    }

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let keys = self.find(node).await?;
        Ok(reply_done("nothing was changed")?.with_keys(&keys))
    }
}

fn by_request(node: &Snapshot, request: &Request) -> Result<Vec<UncoveredPhoto>> {
    let album_of = |label: &Option<String>| node.album(label.as_deref());

    match request {
        Request::SetTop(request) => {
            let album = album_of(&request.album)?;
            let stacks = stacks::current(node, album);
            let edits = Edits::of(album);

            let pictures = request.picked_pictures(node, album)?.into_iter();
            Ok(pictures.filter_map(|file| edits.uncovered_by_file(&stacks, file)).collect())
        }
        Request::Undo(undo) => by_undo(node, undo),
        Request::RemoveImage(request) => {
            let select = SelectFlags { stacks: request.stacks, twins: request.twins, ..Default::default() };
            let which = ImageChoice { names: vec![request.name.clone()], select };
            by_removal(node, album_of(&request.album)?, &which)
        }
        Request::RemoveImages(request) => by_removal(node, album_of(&request.album)?, &request.which),
        Request::Purge(request) => match &request.which {
            Some(which) => by_removal(node, album_of(&request.album)?, which),
            None => Ok(Vec::new()),
        },
        Request::CopyImage(request) => by_copy(node, album_of(&request.album)?, &request.which),
        Request::MoveImage(request) => {
            let album = album_of(&request.album)?;
            let mut uncovered = by_copy(node, album, &request.which)?;
            uncovered.extend(by_removal(node, album, &request.which)?);
            Ok(uncovered)
        }
        Request::GalleryAct(act) => by_gallery(node, act),
        _ => Ok(Vec::new()),
    }
}

fn by_gallery(node: &Snapshot, act: &GalleryAct) -> Result<Vec<UncoveredPhoto>> {
    match &act.deed {
        GalleryChange::Remove { images, stacks } => {
            let album = node.album(act.album.as_deref())?;
            let (views, _) = entries_with_hashes(images.clone(), |file| album.images_of_blob(file));
            let which = ImageChoice { names: Vec::new(), select: SelectFlags::of_entries(views) };
            by_removal(node, album, &which.with_stacks(*stacks))
        }
        GalleryChange::Undo { commands, .. } => {
            let mut uncovered = Vec::new();
            for command in commands {
                let album = node.engine.albums().find(|album| !album.ops_named(command).is_empty());
                let undo =
                    Undo { album: album.map(|album| album.id().hex()), command: Some(command.clone()) };
                uncovered.extend(by_undo(node, &undo).unwrap_or_default());
            }
            Ok(uncovered)
        }
        _ => Ok(Vec::new()),
    }
}

/// The editor sends the whole recipe for one image, so its result replaces the edit. Several images get their steps added.
async fn by_editor(
    node: &Handle,
    album_label: Option<String>,
    images: Vec<PageImage>,
    recipe: String,
) -> Result<Vec<UncoveredPhoto>> {
    let [image] = &images[..] else { return Ok(Vec::new()) };
    let Some(source) = BlobHash::from_hex(&image.hash) else { return Ok(Vec::new()) };

    // Reading a recipe may decode other photos. No further step uncovers what the source itself does not.
    let label = album_label.clone();
    let find_source = move |node: &Snapshot| {
        let album = node.album(label.as_deref()).ok()?;
        Edits::of(album).uncovered_by_file(&stacks::current(node, album), source)
    };
    if node.read_snapshot(find_source).await?.is_none() {
        return Ok(Vec::new());
    }

    let Ok(recipe) = read_open_recipe(node, album_label.as_deref(), &recipe).await else {
        return Ok(Vec::new());
    };
    let judge = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref()).ok()?;
        let steps = recipe_for(album, &album.images_of_blob(&source).pop()?.image, &recipe).ok()?;
        let stacks = stacks::current(node, album);
        let edits = Edits::of(album);

        let picture = edits.lineage(source).map(|lineage| lineage.followed_by(&steps.to_string()));
        edits.uncovered_by(&stacks, stacks.top_above(&source).unwrap_or(source), picture.as_ref())
    };
    Ok(Vec::from_iter(node.read_snapshot(judge).await?))
}

/// Members see the original of a photo whose edit has left the album.
fn by_removal(node: &Snapshot, album: &Album, which: &ImageChoice) -> Result<Vec<UncoveredPhoto>> {
    let chosen = which.find_chosen(node, album)?;
    if chosen.iter().all(|view| view.image.version.is_none()) {
        return Ok(Vec::new());
    }

    // A file stays as long as one of its entries does.
    let removed = Removal::plan(node, album, &which.select, chosen)?.views;
    let ids: BTreeSet<_> = removed.iter().map(|view| view.id).collect();
    let is_leaving = |file: &BlobHash| album.images_of_blob(file).iter().all(|view| ids.contains(&view.id));
    let mut leaving = files_of(&removed);
    leaving.retain(is_leaving);

    let stacks = stacks::current(node, album);
    let mut photos: BTreeSet<BlobHash> = leaving.iter().filter_map(|file| stacks.top_above(file)).collect();
    photos.retain(|photo| !leaving.contains(photo));

    // An edit also leaves its stack together with a version that it was made of.
    let beneath = stacks.others(leaving.iter().copied(), Reach::Beneath);
    leaving.extend(beneath);
    photos.retain(|photo| stacks.shown(album, photo).is_some_and(|edit| leaving.contains(&edit.image.hash)));

    let edits = Edits::of(album);
    Ok(photos.into_iter().filter_map(|photo| edits.uncovered_by_file(&stacks, photo)).collect())
}

/// The other album shows a photo that comes without its edit, and a file that comes without its photo, as they are.
fn by_copy(node: &Snapshot, album: &Album, which: &ImageChoice) -> Result<Vec<UncoveredPhoto>> {
    let copied = files_of(&which.find_stacked(node, album, Reach::Beneath)?);
    let stacks = stacks::current(node, album);
    let edits = Edits::of(album);

    let is_seen_itself = |file: &&BlobHash| match stacks.top_above(file) {
        Some(photo) => !copied.contains(&photo),
        None => stacks.shown(album, file).is_some_and(|edit| !copied.contains(&edit.image.hash)),
    };
    let pictures = copied.iter().filter(is_seen_itself);
    let mut uncovered: Vec<_> = pictures.filter_map(|file| edits.uncovered_by_file(&stacks, *file)).collect();

    uncovered.sort_by(|one, other| one.photo.cmp(&other.photo));
    uncovered.dedup();
    Ok(uncovered)
}

fn by_undo(node: &Snapshot, undo: &Undo) -> Result<Vec<UncoveredPhoto>> {
    let (album, plan) = undo.plan(node)?;
    let revision = plan.revision;

    let facts = revision.removes.iter().chain(&revision.again).filter_map(|id| album.fact(id));
    let touched_files: BTreeSet<BlobHash> = facts
        .filter_map(|element| match element.fact {
            Fact::Note(note) if note.field == Field::Top => note.image,
            Fact::Image(image) if image.version.is_some() => Some(image.hash),
            _ => None,
        })
        .collect();
    if touched_files.is_empty() {
        return Ok(Vec::new());
    }

    let stacks = stacks::current(node, album);
    let edits = Edits::of(album);
    let mut photos: BTreeSet<BlobHash> =
        touched_files.into_iter().map(|file| stacks.top_above(&file).unwrap_or(file)).collect();
    photos.retain(|photo| edits.uncovered_by_file(&stacks, *photo).is_some());
    if photos.is_empty() {
        return Ok(Vec::new());
    }

    // Which earlier choice counts again is for the album to say, so the undo is tried on a copy that is then dropped.
    let me = node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?;
    let mut after = album.clone();
    after.author_revision(&me.author, &revision).map_err(|error| edit_failure(EditError::Author(error)))?;
    let stacks_after = Stacks::of(&after);

    let uncovered_in = |photo: BlobHash| {
        let shown_before = stacks.shown(album, &photo).map_or(photo, |edit| edit.image.hash);
        let shown = stacks_after.shown(&after, &photo).map_or(photo, |edit| edit.image.hash);
        let is_unchanged =
            shown == shown_before && Edits::of(&after).choices(&photo) == edits.choices(&photo);
        if is_unchanged || after.images_of_blob(&photo).is_empty() {
            return None;
        }
        edits.uncovered_by(&stacks, photo, edits.lineage(shown).as_ref())
    };
    Ok(photos.into_iter().filter_map(uncovered_in).collect())
}

fn files_of(views: &[ImageView]) -> BTreeSet<BlobHash> {
    views.iter().map(|view| view.image.hash).collect()
}
