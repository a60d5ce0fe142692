//! Adds images to an album: imported files, and filtered versions. A command calls [`require_right_to_add`] first, and then
//! stores the bytes (blobs). [`add_images`] writes an entry (a `Fact::Image`) for each image, and [`entries_of`] reads them
//! back for the reply.

use crdt::fact::Image;

use commands_core::admission::{Way, admit};
use commands_core::arrivals::{Admitted, Arrival};
use commands_core::edits::write_admitted_by;
use commands_core::prelude::*;

/// Checks before any work is done that the user may add images, and returns the album's id.
pub async fn require_right_to_add(node: &Handle, album_label: Option<AlbumLabel>) -> Result<AlbumId> {
    let check_role = move |node: &mut Node| {
        let album = node.album(album_label.as_deref()).map_err(|failure| offer_first_album(node, failure))?;
        rights::require_role(node, album, Role::Contributor)?;
        Ok(album.id())
    };
    node.with(check_role).await?
}

/// Replaces the hint to enter an album if there is none to enter.
fn offer_first_album(node: &Node, failure: Failure) -> Failure {
    let has_album = node.engine.albums().next().is_some() || !node.central.listed_albums.is_empty();
    if has_album || failure.code != Code::Usage {
        return failure;
    }

    Failure { hint: "you have no album yet; \0/createAlbum NAME makes one".to_owned(), ..failure }
}

/// Checks a name for an image, and brings it into normal form.
pub fn check_image_name(name: &str) -> Result<String> {
    crdt::name::image_name(name).map_err(|error| {
        let message = format!("{name:?} cannot be an image's name: {error}");
        let hint = "names have 1 to 255 bytes and no / or \\, for example sunset.jpg";
        Failure::new(Code::Usage, message, hint)
    })
}

/// What to do with an image that the album has already.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IfKnown {
    LeaveOut,
    /// Add it once more, as it has another name now.
    AddAgain,
}

/// What became of images that were to be added.
pub struct AddOutcome {
    /// Hashes of the images that were added.
    pub added: Vec<BlobHash>,
    pub known: Vec<KnownEntry>,
    /// `None` if nothing was written.
    pub command: Option<CommandId>,
}

/// An image that was left out because the album has it already.
pub struct KnownEntry {
    /// What it was to be added from: the path of a file, or the name of another image.
    pub source: String,
    /// The name that the album shows.
    pub name: String,
    pub hash: Hex<BlobHash>,
}

/// Adds images that were made of the album's own, as one command, which one `/undo` takes back. Each comes with the name of the
/// image that it was made from.
pub async fn add_images(
    node: &Handle,
    album: AlbumId,
    images: Vec<(String, Image)>,
    if_known: IfKnown,
) -> Result<AddOutcome> {
    let admitted = admit_made_images(node, album, &images).await?;
    let start_adding = move |node: &mut Node| start_adding_images(node, album, images, if_known, &admitted);
    let (outcome, durable) = node.with(start_adding).await??;
    wait_until_stored(durable).await?;
    Ok(outcome)
}

/// For images that were made of the album's own.
pub async fn admit_made_images(
    node: &Handle,
    album: AlbumId,
    images: &[(String, Image)],
) -> Result<Admitted> {
    let arrivals = images.iter().map(|(_, image)| Arrival::of(image)).collect();
    Ok(Box::pin(admit(node, album, &Way::Within, arrivals)).await?.admitted)
}

/// For an edit on the loop. After each new image they take a pass over the album.
pub async fn read_stacks(node: &Handle, id: AlbumId) -> Result<std::sync::Arc<node::stacks::Stacks>> {
    node.read_snapshot(move |node| Ok(node::stacks::current(node, album_here(node, id)?))).await?
}

/// Like [`add_images`], but does not wait until the entries are stored. The caller has to.
pub(crate) fn start_adding_images(
    node: &mut Node,
    album_id: AlbumId,
    images: Vec<(String, Image)>,
    if_known: IfKnown,
    admitted: &Admitted,
) -> Result<(AddOutcome, Option<Durable>)> {
    let turns = turns_of_sources(album_here(node, album_id)?, &images);
    start_adding_and_removing(node, album_id, images, if_known, turns, Vec::new(), admitted)
}

/// Like `start_adding_images`. The same command writes further facts, and removes some entries.
pub fn start_adding_and_removing(
    node: &mut Node,
    album_id: AlbumId,
    images: Vec<(String, Image)>,
    if_known: IfKnown,
    words: Vec<Fact>,
    mut removes: Vec<crdt::FactId>,
    admitted: &Admitted,
) -> Result<(AddOutcome, Option<Durable>)> {
    let files = stored_files(images.iter().map(|(_, image)| image));
    let renewal = match &images[..] {
        [(_, image)] if if_known == IfKnown::LeaveOut => {
            renewal_of_version(node, album_here(node, album_id)?, image)
        }
        _ => crdt::Draft::default(),
    };

    let (mut outcome, mut facts) = plan_adding(node, album_id, images, if_known)?;
    note_stored(node, files)?;
    facts.extend(renewal.facts);
    facts.extend(words);
    removes.extend(renewal.removes);
    let edit = write_admitted_by(node, Origin::Person, album_id, crdt::Draft { facts, removes }, admitted)?;
    outcome.command = edit.as_ref().map(|edit| edit.command);
    Ok((outcome, edit.map(|edit| edit.durable)))
}

/// Gives a version that was made once more a new entry, so that it stays even if somebody has removed it meanwhile.
fn renewal_of_version(node: &Snapshot, album: &Album, made: &Image) -> crdt::Draft {
    if made.version.is_none() || !commands_core::common::apart::others_can_edit(node, album) {
        return crdt::Draft::default();
    }

    let known =
        album.images_of_blob(&made.hash).into_iter().find(|entry| entry.image.version == made.version);
    known.map(|entry| super::add_image::again::draft(node, album, &entry)).unwrap_or_default()
}

/// The files and previews of images. An entry that was typed as NAME HASH SIZE has no shape (media type, width and height), and
/// its file need not be here.
pub fn stored_files<'a>(images: impl Iterator<Item = &'a Image>) -> BTreeSet<BlobHash> {
    let with_files = images.filter(|image| image.shape.is_some());
    with_files.flat_map(|image| image.preview.map(|it| it.hash).into_iter().chain([image.hash])).collect()
}

/// Tells the node that these files are here, so that it need not download them.
pub fn note_stored(node: &mut Node, files: BTreeSet<BlobHash>) -> Result<()> {
    refuse_if_taken(node, &files)?;
    node.feed(engine::Event::BlobsHere { blobs: files.into_iter().collect() });
    Ok(())
}

pub(crate) fn refuse_if_taken(node: &Node, files: &BTreeSet<BlobHash>) -> Result<()> {
    if files.iter().any(|file| node::purge::has_taken(node, file)) {
        let message =
            "a purge or a quit deleted one of these files while it was being added; nothing was added";
        return Err(Failure::new(Code::Busy, message, "add them again"));
    }
    Ok(())
}

/// The entries for those of the images that are new.
pub(crate) fn plan_adding(
    node: &Snapshot,
    album_id: AlbumId,
    images: Vec<(String, Image)>,
    if_known: IfKnown,
) -> Result<(AddOutcome, Vec<Fact>)> {
    let album = album_here(node, album_id)?;
    rights::refuse_if_deleted(node, album)?;
    let mut outcome = AddOutcome { added: Vec::new(), known: Vec::new(), command: None };
    let mut facts = Vec::new();
    // The names of the images that are new. The same image may be among them twice.
    let mut new_names: BTreeMap<BlobHash, String> = BTreeMap::new();
    for (source, image) in images {
        let hash = image.hash;
        let known_name = match if_known {
            IfKnown::LeaveOut => album.images_of_blob(&hash).into_iter().next().map(|view| view.name),
            IfKnown::AddAgain => None,
        };
        match known_name.or_else(|| new_names.get(&hash).cloned()) {
            Some(name) => outcome.known.push(KnownEntry { source, name, hash: hash.into() }),
            None => {
                new_names.insert(hash, image.name.clone());
                outcome.added.push(hash);
                facts.push(Fact::Image(image));
            }
        }
    }
    Ok((outcome, facts))
}

fn turns_of_sources(album: &Album, images: &[(String, Image)]) -> Vec<Fact> {
    let new_images =
        images.iter().map(|(_, image)| image).filter(|image| album.images_of_blob(&image.hash).is_empty());
    new_images.filter_map(|image| turn_of_source(album, image)).collect()
}

/// For a version, the note by which it is seen turned as its source is. A version that was here before may have a turn of its own.
/// An algorithm is given the photo upright, so its result needs no turn.
fn turn_of_source(album: &Album, image: &Image) -> Option<Fact> {
    use crdt::note::{Field, Note};
    let version = image.version.as_ref()?;
    let turn = album
        .noted(&version.source, Field::Turn)
        .filter(|_| !lab_client::AlgorithmCall::is_in(&version.recipe));
    let note = || Note::of_file(image.hash, Field::Turn, turn.map(str::to_owned), image.at).into();
    (turn != album.noted(&image.hash, Field::Turn)).then(note)
}

/// The entries of images that this user has just added.
pub fn entries_of(node: &Snapshot, album: &Album, added: &[BlobHash]) -> Vec<ImageEntry> {
    let me = node.user();
    let entry = |hash| {
        let views = album.images_of_blob(hash);
        let own_view = views.iter().rfind(|view| Some(view.user) == me);
        // The own entry may have been removed meanwhile, and one of another member with the same bytes have stayed.
        own_view.or(views.last()).map(|view| node.image_entry(album, view))
    };
    added.iter().filter_map(entry).collect()
}
