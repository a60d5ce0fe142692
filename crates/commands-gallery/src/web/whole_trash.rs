//! What the gallery's Trash shows of albums: the removed photos of all of them, and the deleted albums. `set_aside.rs` has the rest.
//!
//! Effects of `WholeTrash`: none.

use crdt::id::HeaderHash;
use crdt::story::GoneView;

use commands_albums::copying::undoing::removals_by_moves;
use commands_core::changes::arrivals::arrival_times;
use commands_core::changes::overruled::OverruledWork;
use commands_core::changes::removers::Removers;
use commands_core::prelude::*;
use commands_upkeep::history::undo::Undo;

/// How far a chain of edits is followed to find its photo. A member could write one without an end.
const EDIT_CHAIN_MAX: usize = 16;
/// Among so many of the owner's last commands the deletion is looked for. Nothing can be written to a deleted album, so only what
/// the owner's other computers did meanwhile comes after it.
const COMMANDS_AFTER_DELETION_MAX: usize = 64;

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
    /// All albums here, by name.
    pub albums: Vec<TrashOfAlbum>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrashOfAlbum {
    pub id: String,
    pub name: String,
    /// How many deleted photos its trash has, and how many moved ones.
    pub removed: u64,
    pub moved: u64,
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
    pub album_id: String,
    pub hash: String,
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
    const ACCESS: Access = Access::Visitor;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Reply = TrashContents;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Self::Reply> {
        node.read_snapshot(move |node| self.read(node)).await
    }
}

impl WholeTrash {
    fn read(&self, node: &Snapshot) -> TrashContents {
        let albums = albums_here(node);
        let trashes: Vec<AlbumTrash<'_>> =
            albums.iter().map(|album| AlbumTrash::read(node, album, &albums)).collect();

        let mut lines = Vec::new();
        for (trash_number, trash) in trashes.iter().enumerate() {
            let is_wanted = match &self.only {
                Some(id) => *id == trash.album.id().hex(),
                // The photos of a deleted album come back only with the album.
                None => !trash.album.is_deleted(),
            };
            if is_wanted {
                lines.extend(trash.lines(node, trash_number, self.moved));
            }
        }
        // The sort is stable, so photos that were removed together stay in their album's order.
        lines.sort_by(|one, other| other.removed.cmp(&one.removed));

        // Describing a photo takes further passes over its album, so only the wanted part is described.
        let mut by_trash: BTreeMap<usize, Vec<(usize, Line<'_>)>> = BTreeMap::new();
        for (position, line) in lines.into_iter().enumerate().skip(self.offset).take(self.limit) {
            by_trash.entry(line.trash_number).or_default().push((position, line));
        }
        let mut photos = BTreeMap::new();
        for (trash_number, lines) in by_trash {
            photos.extend(trashes[trash_number].describe(node, &albums, lines));
        }

        TrashContents {
            photos: photos.into_values().collect(),
            albums: trashes.iter().map(|trash| trash.summary(node)).collect(),
        }
    }
}

/// One photo of the list, as far as it is needed for sorting.
struct Line<'a> {
    trash_number: usize,
    view: &'a GoneView,
    removed: Option<String>,
}

/// The trash of one album.
struct AlbumTrash<'a> {
    album: &'a Album,
    removed: Vec<GoneView>,
    moved: Vec<GoneView>,
    earlier_edit_count: usize,
}

impl<'a> AlbumTrash<'a> {
    fn read(node: &Snapshot, album: &'a Album, albums: &[&Album]) -> Self {
        let mut gone = album.gone();
        let earlier_edit_count = gone.extract_if(.., |view| album.is_earlier_edit(&view.image)).count();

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
        AlbumTrash { album, removed, moved, earlier_edit_count }
    }

    fn lines(&self, node: &Snapshot, trash_number: usize, wants_moved: bool) -> Vec<Line<'_>> {
        let views = if wants_moved { &self.moved } else { &self.removed };
        let removals: BTreeSet<HeaderHash> = views.iter().map(|view| view.removal).collect();
        let times = arrival_times(node.db(), self.album.id(), removals.iter().map(|op| op.hex()).collect());

        let mut lines = Vec::new();
        for view in views {
            lines.push(Line { trash_number, view, removed: times.get(&view.removal.hex()).cloned() });
        }
        lines
    }

    /// Each photo keeps its position in the list.
    fn describe(
        &self,
        node: &Snapshot,
        albums: &[&Album],
        lines: Vec<(usize, Line<'_>)>,
    ) -> Vec<(usize, TrashedPhoto)> {
        let album = self.album;
        let removers = Removers::new(node, album);
        let may_write = rights::require_role(node, album, Role::Contributor).is_ok();
        let in_trash: BTreeMap<BlobHash, &GoneView> =
            self.removed.iter().chain(&self.moved).map(|view| (view.image.hash, view)).collect();

        let hashes: Vec<String> = lines.iter().map(|(_, line)| line.view.image.hash.hex()).collect();
        let wanted: BTreeSet<&str> = hashes.iter().map(String::as_str).collect();
        let overruled = OverruledWork::in_trash(node, album, &wanted);

        let mut photos = Vec::new();
        for ((position, Line { view, removed, .. }), hash) in lines.into_iter().zip(hashes) {
            let source = view.image.version.as_ref().map(|version| version.source);
            let photo = TrashedPhoto {
                album_id: album.id().hex(),
                name: commands_core::selection::image_choice::shown_name_of_removed(album, view),
                is_edit: source.is_some(),
                edit_of: source.and_then(|source| name_of_original(album, &in_trash, source)),
                removed_by: removers.name(view),
                removed,
                shown_in: other_album_with(albums, album, &view.image.hash),
                work_by: overruled.iter().find(|work| work.hash == hash).map(|work| work.user.clone()),
                may_restore: may_write && rights::may_restore(node, album, view),
                hash,
            };
            photos.push((position, photo));
        }
        photos
    }

    fn summary(&self, node: &Snapshot) -> TrashOfAlbum {
        let album = self.album;
        TrashOfAlbum {
            id: album.id().hex(),
            name: album.name().to_owned(),
            removed: self.removed.len() as u64,
            moved: self.moved.len() as u64,
            earlier_edits: self.earlier_edit_count as u64,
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

    // In a deleted album, `undo` accepts nothing but the deletion.
    let can_be_undone = |id: &String| {
        let undo = Undo { album: Some(album.id().hex()), command: Some(id.clone()) };
        undo.plan(node).is_ok()
    };
    let own_commands = album.history().filter(|command| Some(command.user) == node.user());
    own_commands.take(COMMANDS_AFTER_DELETION_MAX).map(|command| command.id.hex()).find(can_be_undone)
}

impl Show for TrashContents {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let line = |photo: &TrashedPhoto| format!("{}\n", shorten(&photo.name, IMAGE_NAME_COLUMNS));
        self.photos.iter().map(line).collect::<String>().into()
    }
}
