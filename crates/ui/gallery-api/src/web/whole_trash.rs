//! What the gallery's Trash and `trash --all-albums` show: the removed photos of all of them, and the deleted albums. `set_aside.rs` has the rest.
//!
//! It lists photos, and not entries. A photo counts once, in however many trashes it is and however many files went with it. It is shown
//! with its last removal, and Restore takes back only that: whoever has removed it from a shared album, and later from a private one,
//! does not want it shared again.
//!
//! Effects of `WholeTrash`: none.

use crdt::history::Deed;
use crdt::id::HeaderHash;
use crdt::note::Field;
use crdt::story::GoneView;
use node::photos::PhotoCount;
use node::photos::trash::{self, TrashedPhotos};

use albums_commands::copying::undoing::removals_by_moves;
use commands_core::changes::arrivals::arrival_times;
use commands_core::changes::overruled::OverruledWork;
use commands_core::changes::removers::Removers;
use commands_core::prelude::*;

/// How far a chain of edits is followed to find its photo. A member could write one without an end.
const EDIT_CHAIN_MAX: usize = 16;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct WholeTrash {
    /// The id of the only album whose photos are wanted. `None` means all albums here.
    pub only: Option<String>,
    /// Lists the photos that were moved to another album, instead of the deleted ones.
    pub moved: bool,
    pub offset: usize,
    pub limit: usize,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct TrashContents {
    /// The wanted part of the list, the last removed first.
    pub photos: Vec<TrashedPhoto>,
    /// How many deleted photos the wanted albums have together, and how many moved ones.
    pub removed: PhotoCount,
    pub moved: PhotoCount,
    /// All albums here, by name.
    pub albums: Vec<TrashOfAlbum>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrashOfAlbum {
    pub id: Hex<AlbumId>,
    pub name: String,
    /// How many deleted photos its trash has, and how many moved ones.
    pub removed: PhotoCount,
    pub moved: PhotoCount,
    /// How many edits it has that newer ones have replaced. They are not listed, since they would bury the photos.
    pub earlier_edits: u64,
    /// After how many seconds in the trash a photo is purged.
    pub expires_after: Option<u64>,
    pub last_purge: Option<String>,
    /// For the owner of a deleted album: the id of the command whose undo restores it.
    pub deletion: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrashedPhoto {
    /// The ids of the albums that it has left by its last removal. The other keys tell of the first.
    pub album_ids: Vec<Hex<AlbumId>>,
    /// The ids of its removals, the last one first. `restore` and `purge` take them.
    pub removals: Vec<String>,
    pub hash: Hex<BlobHash>,
    pub name: String,
    pub is_edit: bool,
    /// For an edit: the name of the photo that it was made of, if the album or its trash has that.
    pub edit_of: Option<String>,
    pub removed_by: String,
    /// When the removal arrived here.
    pub removed: Option<String>,
    /// The name of another album that shows the same file.
    pub shown_in: Option<String>,
    /// A member who has worked on it without knowing of the removal.
    pub work_by: Option<String>,
    pub may_restore: bool,
}

impl Command for WholeTrash {
    const NAME: &str = "whole-trash";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("whole-trash", |page| {
        let (only, moved, offset) = (page.get("only")?, page.get("moved")?, page.get("offset")?);
        Ok(WholeTrash { only, moved, offset, limit: page.limit(60)?.unwrap_or_default() }.into())
    })];

    type Scope = OfHome;
    type Reply = TrashContents;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        call.node.read_snapshot(move |node| self.read(node)).await
    }
}

impl WholeTrash {
    pub(crate) fn read(&self, node: &Snapshot) -> TrashContents {
        let albums = albums_here(node);
        let trashes: Vec<AlbumTrash<'_>> =
            albums.iter().map(|album| AlbumTrash::read(node, album, &albums)).collect();

        let is_wanted = |trash: &&AlbumTrash<'_>| match &self.only {
            Some(id) => *id == trash.album.id().hex(),
            // The photos of a deleted album come back only with the album.
            None => !trash.album.is_deleted(),
        };
        let wanted: Vec<&AlbumTrash<'_>> = trashes.iter().filter(is_wanted).collect();

        let mut lines: Vec<Line<'_>> =
            wanted.iter().flat_map(|trash| trash.lines(node, self.moved)).collect();
        // The sort is stable, so photos that were removed together stay in their album's order.
        lines.sort_by(|one, other| other.removed.cmp(&one.removed));

        // Describing a photo takes further passes over its album, so only the wanted part is described.
        let mut by_album: BTreeMap<AlbumId, Vec<(usize, Vec<Line<'_>>)>> = BTreeMap::new();
        for (position, lines) in by_photo(lines).into_iter().enumerate().skip(self.offset).take(self.limit) {
            by_album.entry(lines[0].album).or_default().push((position, lines));
        }
        let mut photos = BTreeMap::new();
        for trash in &wanted {
            if let Some(listed) = by_album.remove(&trash.album.id()) {
                photos.extend(trash.describe(node, &albums, listed));
            }
        }

        TrashContents {
            photos: photos.into_values().collect(),
            removed: trash::count(wanted.iter().flat_map(|trash| &trash.removed)),
            moved: trash::count(wanted.iter().flat_map(|trash| &trash.moved)),
            albums: trashes.iter().map(|trash| trash.summary(node)).collect(),
        }
    }
}

/// One entry of a trash, as far as it is needed for sorting.
struct Line<'a> {
    album: AlbumId,
    view: &'a GoneView,
    removal: String,
    removed: Option<String>,
    /// The number of the removal, if it was given on this computer.
    number: Option<u64>,
    /// How many people would get the photo again.
    member_count: usize,
}

/// The lines of each photo, first those of the removal that Restore takes back. The photos keep the order in which they first come.
fn by_photo(lines: Vec<Line<'_>>) -> Vec<Vec<Line<'_>>> {
    let mut positions = BTreeMap::new();
    let mut photos: Vec<Vec<Line<'_>>> = Vec::new();
    for line in lines {
        let position = *positions.entry(line.view.image.hash).or_insert(photos.len());
        match photos.get_mut(position) {
            Some(lines) => lines.push(line),
            None => photos.push(vec![line]),
        }
    }

    // Only this computer's own commands are known to have seen each other. Of other removals, neither a clock nor the order of their
    // arrival tells the last. Then the one goes first whose album shares least.
    for lines in &mut photos {
        match lines.iter().all(|line| line.number.is_some()) {
            true => lines.sort_by_key(|line| std::cmp::Reverse(line.number)),
            false => lines.sort_by_key(|line| (line.member_count, line.album)),
        }
    }
    photos
}

/// For each op that has removed one of these entries, the id of its removal: that of the change, if several albums have a part in it,
/// and else that of the command.
pub(crate) fn removal_ids(node: &Snapshot, album: &Album, gone: &[GoneView]) -> BTreeMap<HeaderHash, String> {
    let id_of = |op: HeaderHash| {
        let command = album.command_of(&op).unwrap_or(op);
        node.change_of(album.id(), command).map_or_else(|| command.hex(), |change| change.hex())
    };
    let ops: BTreeSet<HeaderHash> = gone.iter().map(|view| view.removal).collect();
    ops.into_iter().map(|op| (op, id_of(op))).collect()
}

/// The trash of one album.
struct AlbumTrash<'a> {
    album: &'a Album,
    removed: Vec<GoneView>,
    moved: Vec<GoneView>,
    removal_ids: BTreeMap<HeaderHash, String>,
    earlier_edits: u64,
}

impl<'a> AlbumTrash<'a> {
    fn read(node: &Snapshot, album: &'a Album, albums: &[&Album]) -> Self {
        let TrashedPhotos { tops: gone, earlier_edits } = TrashedPhotos::of(node, album);
        let removal_ids = removal_ids(node, album, &gone);

        let moves = if gone.is_empty() { BTreeSet::new() } else { removals_by_moves(node, album.id()) };

        let mut moving_ops: BTreeSet<HeaderHash> = BTreeSet::new();
        if !moves.is_empty() {
            moving_ops.extend(gone.iter().map(|view| view.removal));
            moving_ops.retain(|op| album.command_of(op).is_some_and(|command| moves.contains(&command)));
        }

        // If no album shows a moved photo any more, this entry may be the only way to get it back.
        let is_moved = |view: &GoneView| {
            moving_ops.contains(&view.removal) && other_album_with(albums, album, &view.image.hash).is_some()
        };
        let (moved, removed) = gone.into_iter().partition(is_moved);
        AlbumTrash { album, removed, moved, removal_ids, earlier_edits }
    }

    fn lines(&self, node: &Snapshot, wants_moved: bool) -> Vec<Line<'_>> {
        let views = if wants_moved { &self.moved } else { &self.removed };
        let removals: BTreeSet<HeaderHash> = views.iter().map(|view| view.removal).collect();
        let times = arrival_times(node.db(), self.album.id(), removals.iter().map(|op| op.hex()).collect());

        let numbers = if views.is_empty() { BTreeMap::new() } else { node.command_numbers(self.album.id()) };
        let member_count = self.album.listed_users().len();

        let mut lines = Vec::new();
        for view in views {
            let (removal, removed) =
                (self.removal_ids[&view.removal].clone(), times.get(&view.removal.hex()).cloned());
            let number =
                self.album.command_of(&view.removal).and_then(|command| numbers.get(&command).copied());
            lines.push(Line { album: self.album.id(), view, removal, removed, number, member_count });
        }
        lines
    }

    /// Each photo keeps its position in the list.
    fn describe(
        &self,
        node: &Snapshot,
        albums: &[&Album],
        listed: Vec<(usize, Vec<Line<'_>>)>,
    ) -> Vec<(usize, TrashedPhoto)> {
        let album = self.album;
        let removers = Removers::new(node, album);
        let may_write = rights::require_role(node, album, Role::Contributor).is_ok();
        let in_trash: BTreeMap<BlobHash, &GoneView> =
            self.removed.iter().chain(&self.moved).map(|view| (view.image.hash, view)).collect();

        let hashes: Vec<BlobHash> = listed.iter().map(|(_, lines)| lines[0].view.image.hash).collect();
        let wanted: BTreeSet<BlobHash> = hashes.iter().copied().collect();
        let overruled = OverruledWork::in_trash(node, album, &wanted);

        let mut photos = Vec::new();
        for ((position, lines), hash) in listed.into_iter().zip(hashes) {
            let Line { view, removal, removed, .. } = &lines[0];
            let together = lines.iter().filter(|line| line.removal == *removal);
            let mut album_ids: Vec<Hex<AlbumId>> = together.map(|line| line.album.into()).collect();
            album_ids.dedup();

            let source = view.image.version.as_ref().map(|version| version.source);
            let photo = TrashedPhoto {
                album_ids,
                removals: lines.iter().map(|line| line.removal.clone()).collect(),
                name: commands_core::selection::image_choice::shown_name_of_removed(album, view),
                is_edit: source.is_some(),
                edit_of: source.and_then(|source| name_of_original(album, &in_trash, source)),
                removed_by: removers.name(view),
                removed: removed.clone(),
                shown_in: other_album_with(albums, album, &view.image.hash),
                work_by: overruled
                    .iter()
                    .find(|work| work.hash == Some(Hex(hash)))
                    .map(|work| work.user.clone()),
                may_restore: may_write && rights::may_restore(node, album, view),
                hash: hash.into(),
            };
            photos.push((position, photo));
        }
        photos
    }

    fn summary(&self, node: &Snapshot) -> TrashOfAlbum {
        let album = self.album;
        TrashOfAlbum {
            id: album.id().into(),
            name: album.name().to_owned(),
            removed: trash::count(&self.removed),
            moved: trash::count(&self.moved),
            earlier_edits: self.earlier_edits,
            expires_after: album.expiries().pop().map(|(_, after_ms)| after_ms / 1000),
            last_purge: album.purges().iter().map(|purge| purge.at).max().map(rfc3339),
            deletion: own_deletion(node, album),
        }
    }
}

fn albums_here(node: &Snapshot) -> Vec<&Album> {
    let is_here = |album: &&Album| {
        album.has_genesis()
            && node.entered_albums.contains(&album.id())
            && !node::albums::has_quit(node, &album.id())
    };
    let mut albums: Vec<&Album> = node.engine.albums().filter(is_here).collect();
    albums.sort_by_key(|album| album.name());
    albums
}

/// The name of an album besides `own` that shows the file.
fn other_album_with(albums: &[&Album], own: &Album, file: &BlobHash) -> Option<String> {
    let mut others = albums.iter().filter(|album| album.id() != own.id());
    let showing = others.find(|album| album.glances_of(file).next().is_some() && !album.is_deleted())?;
    Some(showing.name().to_owned())
}

/// The name of the photo at the beginning of a chain of edits.
fn name_of_original(
    album: &Album,
    in_trash: &BTreeMap<BlobHash, &GoneView>,
    mut file: BlobHash,
) -> Option<String> {
    for _ in 0..EDIT_CHAIN_MAX {
        let image = match album.images_of_blob(&file).pop() {
            Some(view) => view.image,
            None => in_trash.get(&file)?.image.clone(),
        };
        match image.version {
            Some(version) => file = version.source,
            None => return Some(image.name),
        }
    }
    None
}

/// The id of the command by which this user has deleted the album, if they can undo it.
fn own_deletion(node: &Snapshot, album: &Album) -> Option<String> {
    if !album.is_deleted() || album.owner() != node.user() {
        return None;
    }

    let deletes =
        |deed: &Deed| matches!(deed, Deed::Noted { field: Field::Deleted, is_taken_back: false, .. });
    let mut in_effect =
        album.history().filter(|command| Some(command.user) == node.user() && command.undone_by.is_none());
    let deletion = in_effect.find(|command| album.deeds_in_brief(command).iter().any(deletes))?;
    Some(deletion.id.hex())
}

impl Show for TrashContents {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("photos removed moved albums"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let row = |photo: &TrashedPhoto| {
            let albums = self.albums.iter().filter(|album| photo.album_ids.contains(&album.id));
            let names: Vec<String> = albums.map(|album| album.name.clone()).collect();
            vec![
                left(shorten(&photo.name, IMAGE_NAME_COLUMNS)),
                left(format!("removed by {}", shorten(&photo.removed_by, USER_NAME_COLUMNS))),
                left(shorten(&names.join(", "), IMAGE_NAME_COLUMNS)),
            ]
        };
        let out = lay_out_rows("", &self.photos.iter().map(row).collect::<Vec<_>>());
        let notes = if self.removed.is_zero() { "the trash is empty\n" } else { "" };
        Page { out, notes: notes.to_owned(), next: None }
    }
}
