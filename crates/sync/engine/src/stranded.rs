//! Finds *stranded* photos: all their copies are out of the album, though nobody meant to remove the last one. That happens when
//! two members keep different duplicates while apart (docs/internals/protocol.md §22).
//!
//! Who removes a copy in favour of another says so in a *copy line*, a comment on the one that goes. Files that such lines link are
//! one photo.

use crdt::note::CopyLine;
use std::collections::{BTreeMap, BTreeSet};

use crdt::header::{Header, OpRef};
use crdt::id::{ActorId, BlobHash, HeaderHash, HeaderRef, PublicKey};
use crdt::note::Field;
use crdt::story::GoneView;
use crdt::{Album, ImageView};

/// How many lines of a copy are held against how many removals. Honest members need one for each who wrote apart from the others.
const OPS_WEIGHED_MAX: usize = 8;

/// A stranded photo.
pub struct Photo {
    /// All its files.
    pub files: Vec<BlobHash>,
    /// Its images in the trash that went with a copy line.
    pub copies: Vec<RemovedCopy>,
}

/// An image that was removed in favour of another.
pub struct RemovedCopy {
    /// Its entry.
    pub view: ImageView,
    /// The device that removed it; of several the first.
    pub device: PublicKey,
    /// Whether the program found it to be the worse one.
    pub was_worse: bool,
}

/// The stranded photos of an album. While each photo with a copy line has a copy in the album, this reads only the notes.
pub fn photos(album: &Album) -> Vec<Photo> {
    let mut photos = linked_files(album);
    photos.retain(|files| files.iter().all(|file| album.glances_of(file).next().is_none()));
    if photos.is_empty() {
        return Vec::new();
    }
    let removals = Removals::of(album);
    let mut sight = Sight { album, known: BTreeMap::new() };
    photos.into_iter().filter_map(|files| removals.stranded(files, &mut sight)).collect()
}

fn linked_files(album: &Album) -> Vec<Vec<BlobHash>> {
    let mut links: BTreeMap<BlobHash, Vec<BlobHash>> = BTreeMap::new();
    for (file, _, text) in album.words_in(&[Field::Comment]) {
        if let Some(CopyLine { kept, .. }) = CopyLine::read(text) {
            links.entry(file).or_default().push(kept);
            links.entry(kept).or_default().push(file);
        }
    }
    let mut photos = Vec::new();
    while let Some((first, mut waiting)) = links.pop_first() {
        let mut files = vec![first];
        while let Some(file) = waiting.pop() {
            if let Some(others) = links.remove(&file) {
                files.push(file);
                waiting.extend(others);
            }
        }
        photos.push(files);
    }
    photos
}

/// What was removed from an album, by files.
struct Removals<'a> {
    album: &'a Album,
    removing_ops: BTreeMap<BlobHash, Vec<HeaderHash>>,
    purging_ops: BTreeMap<BlobHash, HeaderHash>,
    trash: BTreeMap<BlobHash, Vec<GoneView>>,
    lamports: BTreeMap<HeaderHash, u64>,
    devices: BTreeMap<ActorId, PublicKey>,
}

impl<'a> Removals<'a> {
    fn of(album: &'a Album) -> Self {
        let ops: BTreeMap<_, _> = album.op_views().map(|op| ((op.actor, op.last), op.hash)).collect();
        let (mut removing_ops, mut trash) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, Vec<_>>::new());
        for tombstone in album.tombstones() {
            if let Some(image) = album.entry_now(&tombstone.id) {
                removing_ops
                    .entry(image.hash)
                    .or_default()
                    .extend(tombstone.by.iter().filter_map(|op| ops.get(op).copied()));
            }
        }
        album.gone().into_iter().for_each(|gone| trash.entry(gone.image.hash).or_default().push(gone));
        let purges = album.purges().into_iter().filter(|purge| !purge.is_expiry);
        Self {
            album,
            removing_ops,
            purging_ops: purges.map(|purge| (purge.file, purge.id.header)).collect(),
            trash,
            lamports: album.op_views().map(|op| (op.hash, op.lamport)).collect(),
            devices: album.actor_views().into_iter().map(|it| (it.actor, it.device)).collect(),
        }
    }

    /// `None` if no copy is left in the trash, or if somebody removed one plainly who knew that the others had gone.
    fn stranded(&self, files: Vec<BlobHash>, sight: &mut Sight<'_>) -> Option<Photo> {
        let (mut copies, mut lines_of_copies, mut plain_ops) = (Vec::new(), Vec::new(), BTreeSet::new());
        for file in &files {
            let removing = || self.removing_ops.get(file).into_iter().flatten().copied();
            let comments = self.album.copy_lines(file).into_iter();
            let mut lines =
                Vec::from_iter(comments.filter_map(|it| Some((it.id, CopyLine::read(&it.note.value?)?))));
            // Anybody can type such a comment.
            let commands = BTreeSet::from_iter(removing().map(|op| self.command_of(op)));
            lines.retain(|(id, _)| commands.contains(&self.command_of(id.header)));
            let commands = BTreeSet::from_iter(lines.iter().map(|(id, _)| self.command_of(id.header)));
            plain_ops.extend(removing().filter(|op| !commands.contains(&self.command_of(*op))));
            plain_ops.extend(self.purging_ops.get(file).filter(|_| lines.is_empty()).copied());
            for GoneView { id, name, image, user, added_by, lamport, .. } in
                self.trash.get(file).into_iter().flatten().cloned()
            {
                // A line says nothing of an entry that was restored after it.
                let later =
                    lines.iter().filter(|it| self.lamports.get(&it.0.header) > self.lamports.get(&id.header));
                let Some((first, line)) = later.clone().next() else { continue };
                lines_of_copies.push(Vec::from_iter(later.take(OPS_WEIGHED_MAX).map(|it| it.0.header)));
                let view = ImageView { id, name, image, user, added_by, lamport };
                copies.push(RemovedCopy {
                    view,
                    device: *self.devices.get(&first.actor)?,
                    was_worse: line.is_better,
                });
            }
        }
        let mut plain_ops = Vec::from_iter(plain_ops);
        plain_ops.sort_by_key(|op| self.lamports.get(op));
        let knew_all = |op: &HeaderHash| {
            lines_of_copies.iter().all(|lines| lines.iter().any(|line| sight.sees(*op, *line)))
        };
        let was_meant = plain_ops.iter().rev().take(OPS_WEIGHED_MAX).any(knew_all);
        (!copies.is_empty() && !was_meant).then_some(Photo { files, copies })
    }

    fn command_of(&self, op: HeaderHash) -> HeaderRef {
        self.album.op(&op).and_then(|op| op.header.batch).unwrap_or(op.short())
    }
}

/// Tells whether the author of one op knew another.
struct Sight<'a> {
    album: &'a Album,
    known: BTreeMap<(HeaderHash, HeaderHash), bool>,
}

impl Sight<'_> {
    fn sees(&mut self, later: HeaderHash, earlier: HeaderHash) -> bool {
        let album = self.album;
        *self.known.entry((later, earlier)).or_insert_with(|| {
            let ops = album.op(&later).zip(album.op(&earlier));
            ops.is_some_and(|(later, earlier)| builds_on(album, later.reference(), &earlier.header))
        })
    }
}

fn builds_on(album: &Album, later: OpRef, earlier: &Header) -> bool {
    let (mut ops, mut seen) = (vec![later], BTreeSet::new());
    while !ops.is_empty() {
        if ops.iter().any(|op| op.actor == earlier.actor && op.seq >= earlier.first) {
            return true;
        }
        for op in album
            .ops_by_refs(&std::mem::take(&mut ops))
            .iter()
            .filter(|op| op.header.lamport > earlier.lamport)
        {
            let Header { actor, first, prev, deps, .. } = &op.header;
            let prev =
                prev.map(|prev| OpRef { actor: *actor, seq: first.saturating_sub(1), header: prev.short() });
            ops.extend(deps.iter().copied().chain(prev).filter(|op| seen.insert(*op)));
        }
    }
    false
}
