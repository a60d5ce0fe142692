//! The files of one link on its web space, and the order in which they may change.
//!
//! Pieces come first, then the parts that name them, the ledger, the root, and last the deletions. So the root names only what is
//! there, wherever this is cut off. From [`Site::open`] to [`Site::close`] the ledger says that the web space may differ from it;
//! whoever finds it so lists the files, and mends both.
//!
//! A folder that had a root and now has no file at all is away, not empty: a disk that is not mounted looks just so. Nothing is
//! written there, and nothing counts as deleted.

mod layout;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use futures_util::stream::{self, StreamExt as _, TryStreamExt as _};
use messages::{Code, Failure};
use serde::{Deserialize, Serialize};

use self::layout::Layout;
use crate::format::{
    self, About, Heading, Keys, PIECE_BYTES, Piece, Purpose, ROOT, Root, RootPart, SPARE_ROOT, Sealed,
};
use crate::{PageFiles, Result, Space, Step, to_json};

/// How many replaced parts stay, for hosts that serve an old root from their cache.
const RETIRED_PARTS_MAX: usize = 16;
const DELETIONS_AT_ONCE: usize = 8;

/// Says what a file is made of, and how. Files with the same source are alike.
pub type Source = String;
type Digest = u64;
/// What a ledger has for the root's digest until the first root is written.
const NO_ROOT: Digest = 0;

/// What a site is to show.
#[derive(Default)]
pub struct Contents {
    /// What the root says of the album.
    pub heading: Heading,
    /// The newest first, or in the album's own order.
    pub wishes: Vec<Wish>,
    /// For that order: how many of the wishes each chapter has. Empty otherwise.
    pub chapters: Vec<crdt::order::Section>,
}

/// A photo or film that a site is to show.
pub struct Wish {
    /// What visitors learn of it.
    pub about: About,
    /// Of several for one purpose, the first that was sent counts.
    pub sources: Vec<(Purpose, Source)>,
}

/// What became of a source.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Made {
    /// It is on the web space.
    Sent {
        /// Where its pieces are.
        file: Sealed,
        /// The length of a film.
        duration_ms: Option<u64>,
    },
    /// It cannot be made, for this reason.
    Unfit(String),
}

impl Made {
    fn file(&self) -> Option<&Sealed> {
        if let Made::Sent { file, .. } = self { Some(file) } else { None }
    }
}

/// What this machine knows of the web space. Without it, everything is sent anew.
#[derive(Default, Serialize, Deserialize)]
pub struct Ledger {
    is_closed: bool,
    serial: u64,
    /// Of the root's bytes.
    root: Digest,
    /// Of heading and parts; `None` if the root has to be written anyway.
    shown: Option<Digest>,
    page: BTreeMap<String, Digest>,
    made: BTreeMap<Source, Made>,
    /// By id: the serial with which an item came, and its digest.
    items: BTreeMap<String, (u64, Digest)>,
    parts: Vec<Part>,
    retired: Vec<Sealed>,
}

#[derive(Serialize, Deserialize)]
struct Part {
    first_id: String,
    digest: Digest,
    file: Sealed,
}

impl Ledger {
    /// Whether these bytes are the last root that it knows of.
    pub fn knows_root(&self, root: &[u8]) -> bool {
        self.root == digest(root)
    }

    fn files(&self) -> impl Iterator<Item = &Sealed> {
        self.made
            .values()
            .filter_map(Made::file)
            .chain(self.parts.iter().map(|it| &it.file))
            .chain(&self.retired)
    }
}

fn digest(bytes: &[u8]) -> Digest {
    blake3::hash(bytes).as_bytes().first_chunk().copied().map_or(0, u64::from_le_bytes)
}

fn names_of<'a>(files: impl IntoIterator<Item = &'a Sealed>) -> Vec<String> {
    files.into_iter().flat_map(Sealed::pieces).map(|piece| piece.name).collect()
}

/// Seals and sends one piece. Its plain bytes are freed before the upload begins.
pub async fn send_piece(space: &impl Space, keys: &Keys, piece: &Piece, plain: Vec<u8>) -> Result<()> {
    let sealed = keys.seal(piece.name.as_bytes(), &plain, &mut space.random());
    drop(plain);

    space.put(&piece.name, sealed).await
}

/// Seals and sends content that is in memory, in pieces of `piece_bytes`.
async fn send(space: &impl Space, keys: &Keys, content: &[u8], piece_bytes: u64) -> Result<Sealed> {
    let file = Sealed::new(content.len() as u64, piece_bytes, &mut space.random());

    for (piece, plain) in file.pieces().iter().zip(content.chunks(piece_bytes as usize)) {
        send_piece(space, keys, piece, plain.to_vec()).await?;
    }
    Ok(file)
}

/// The files of one link on its web space. After a failure it is of no further use.
pub struct Site<S> {
    space: S,
    keys: Keys,
    ledger: Ledger,
    /// Files to delete once a new root is up. The old one may name them.
    strays: Vec<String>,
}

impl<S: Space> Site<S> {
    /// The web space is not asked yet.
    pub fn new(space: S, keys: Keys, ledger: Ledger) -> Self {
        Site { space, keys, ledger, strays: Vec::new() }
    }

    /// What became of a source. `None` if it is still to be made.
    pub fn made(&self, source: &Source) -> Option<&Made> {
        self.ledger.made.get(source)
    }

    /// Those of the steps of one item that would give a file that is still to be made.
    pub fn lacking(&self, steps: &[Step]) -> Vec<Step> {
        let mut has_small = false;
        let is_lacking = |step: &Step| {
            let mut is_lacking = false;
            for (purpose, source) in step.sources() {
                let (made, is_small) = (self.made(&source), purpose == Purpose::Small);
                is_lacking |= made.is_none() && !(is_small && has_small);
                has_small |= is_small && matches!(made, Some(Made::Sent { .. }));
            }
            is_lacking
        };
        steps.iter().copied().filter(is_lacking).collect()
    }

    /// Records what became of a source. A file that it had before is deleted after the next root.
    pub fn note(&mut self, source: Source, made: Made) {
        let replaced = self.ledger.made.insert(source, made);
        self.strays.extend(names_of(replaced.as_ref().and_then(Made::file)));
    }

    /// Whether visitors see the item with this id.
    pub fn has_item(&self, id: &str) -> bool {
        self.ledger.items.contains_key(id)
    }

    /// How many items visitors see, and the size of all pieces.
    pub fn items_and_bytes(&self) -> (u64, u64) {
        (self.ledger.items.len() as u64, self.ledger.files().map(Sealed::stored_bytes).sum())
    }

    /// How many files it has on the web space: pieces, the page, and the two roots.
    pub fn file_count(&self) -> u64 {
        let pieces: u64 = self.ledger.files().map(|file| file.size.div_ceil(file.piece)).sum();
        pieces + self.ledger.page.len() as u64 + 2
    }

    /// Has the next opening look at all files, and forgets what could not be made.
    pub fn doubt(&mut self) {
        self.ledger.is_closed = false;
        self.ledger.made.retain(|_, made| made.file().is_some());
    }

    /// Has the next opening take a folder without any file for one that has lost them, and not for one that is away.
    pub fn accept_loss(&mut self) {
        self.doubt();
        self.ledger.root = NO_ROOT;
    }

    /// Whether [`Site::show`] would change nothing. The web space is not asked.
    pub fn shows(&self, contents: &Contents) -> bool {
        self.ledger.is_closed && self.ledger.shown == Some(Layout::of(contents, &self.ledger).digest)
    }

    /// Comes before anything is sent. The link's age keeps serials growing if the ledger was lost or is an old copy.
    pub async fn open(&mut self, page: PageFiles, age_seconds: u64) -> Result<()> {
        let root = self.space.get(ROOT).await?.map(|root| digest(&root));
        if !std::mem::take(&mut self.ledger.is_closed) || root != Some(self.ledger.root) {
            self.ledger.serial = self.ledger.serial.max(age_seconds);
            let listed = self.list_unless_away().await?;
            self.compare_with(listed, &page);
        }
        self.keep_ledger().await?;
        self.put_page(page).await
    }

    /// Sends the files of the page that have changed, and deletes those that it no longer has. The site has to be open.
    pub async fn put_page(&mut self, page: PageFiles) -> Result<()> {
        let mut before = std::mem::take(&mut self.ledger.page);
        for (name, bytes) in page {
            let digest = digest(&bytes);
            if before.remove(&name) != Some(digest) {
                self.space.put(&name, bytes).await?;
            }
            self.ledger.page.insert(name, digest);
        }
        self.delete(before.into_keys().collect()).await
    }

    async fn list_unless_away(&self) -> Result<BTreeMap<String, Option<u64>>> {
        let listed = self.space.list().await?;
        if listed.is_empty() && self.ledger.root != NO_ROOT {
            let hint =
                "is its disk mounted? If its files are lost, \0/published --resend ID sends them again";
            return Err(Failure::new(Code::Unreachable, "the link's folder is not there", hint));
        }
        Ok(listed)
    }

    fn compare_with(&mut self, mut listed: BTreeMap<String, Option<u64>>, page: &PageFiles) {
        let has = |name: &str, bytes| listed.get(name).is_some_and(|it| it.is_none_or(|it| it == bytes));
        let is_whole = |file: &Sealed| {
            file.pieces().iter().all(|it| has(&it.name, format::stored_bytes(it.plain_bytes)))
        };
        let ledger = &mut self.ledger;
        ledger.made.retain(|_, made| made.file().is_none_or(is_whole));
        ledger.parts.retain(|part| is_whole(&part.file));
        (ledger.retired, ledger.shown) = (Vec::new(), None);
        for (name, _) in page.iter().filter(|(name, bytes)| !has(name, bytes.len() as u64)) {
            ledger.page.insert(name.clone(), 0);
        }
        for name in names_of(ledger.files()) {
            listed.remove(&name);
        }
        self.strays = listed.into_keys().filter(|name| format::is_piece(name)).collect();
    }

    /// Shows visitors, in one step, as much of `contents` as was sent. Deletes all else.
    pub async fn show(&mut self, contents: &Contents) -> Result<()> {
        let layout = Layout::of(contents, &self.ledger);
        let unused = self.ledger.made.extract_if(.., |source, _| !layout.sources.contains(source));
        let unused: Vec<Made> = unused.map(|(_, made)| made).collect();
        self.strays.extend(names_of(unused.iter().filter_map(Made::file)));
        let written = match self.ledger.shown == Some(layout.digest) {
            true => Ok(()),
            false => self.write(&contents.heading, layout).await,
        };
        // A full web space must not keep a removed photo, though its tile is then broken until the next try.
        if written.as_ref().err().is_none_or(|failure| failure.code == Code::DiskFull) {
            let strays = std::mem::take(&mut self.strays);
            self.delete(strays).await?;
        }
        written
    }

    async fn write(&mut self, heading: &Heading, layout: Layout<'_>) -> Result<()> {
        let mut before: BTreeMap<_, _> = self.ledger.parts.drain(..).map(|it| (it.digest, it.file)).collect();
        self.ledger.serial += 1;
        let mut root =
            Root { heading, serial: self.ledger.serial, parts: Vec::new(), chapters: layout.chapters };
        for part in layout.parts {
            let file = match before.remove(&part.digest) {
                Some(file) => file,
                None => send(&self.space, &self.keys, &part.json, PIECE_BYTES).await?,
            };
            self.ledger.parts.push(Part { first_id: part.first_id, digest: part.digest, file: file.clone() });
            root.parts.push(RootPart { file, counts: part.counts });
        }
        let root = self.keys.seal_root(&to_json(&root), &mut self.space.random());
        let ledger = &mut self.ledger;
        // An old part must not outlive a name or a caption in it.
        let only_adds = ledger.items.iter().all(|(id, item)| layout.items.get(id) == Some(item));
        ledger.retired.extend(before.into_values());
        let spent = ledger.retired.len().saturating_sub(if only_adds { RETIRED_PARTS_MAX } else { 0 });
        self.strays.extend(names_of(ledger.retired.drain(..spent).as_slice()));
        (ledger.items, ledger.root) = (layout.items, digest(&root));
        // After a cut, the root that is whole must not be the one that is written first.
        let mut names = [SPARE_ROOT, ROOT];
        if ledger.shown.replace(layout.digest).is_none() && !self.has_whole_root().await? {
            names.reverse();
        }
        self.keep_ledger().await?;
        for name in names {
            self.space.put(name, root.clone()).await?;
        }
        Ok(())
    }

    async fn has_whole_root(&self) -> Result<bool> {
        Ok(self.space.get(ROOT).await?.is_some_and(|root| self.keys.open_root(&root).is_some()))
    }

    /// Says that all that was sent since the opening was noted and shown.
    pub async fn close(&mut self) -> Result<()> {
        self.ledger.is_closed = true;
        self.keep_ledger().await
    }

    /// Ends the link, and deletes all that it had of the album. The page stays, with a root that tells visitors of the end: they
    /// could not tell missing files from a host's bad day. A link that never had a root is deleted whole. Files of others stay.
    pub async fn end(self, page: PageFiles, age_seconds: u64) -> Result<()> {
        let mut names: Vec<String> = self.list_unless_away().await?.into_keys().collect();

        let had_root =
            self.ledger.root != NO_ROOT || names.iter().any(|name| name == ROOT || name == SPARE_ROOT);
        if !had_root {
            let is_of_page = |name: &String| {
                self.ledger.page.contains_key(name) || page.iter().any(|(other, _)| other == name)
            };
            names.retain(|name| format::is_piece(name) || is_of_page(name));
            return self.delete(names).await;
        }

        // The roots come first, which ends it for visitors at once. A web space that takes no file, as when it is full, loses
        // its roots instead, and is tried again when the pieces have made room.
        let is_told = self.write_ended_root(age_seconds).await.is_ok();
        if !is_told {
            self.delete(vec![SPARE_ROOT.to_owned(), ROOT.to_owned()]).await?;
        }

        names.retain(|name| format::is_piece(name));
        self.delete(names).await?;

        if is_told { Ok(()) } else { self.write_ended_root(age_seconds).await }
    }

    async fn write_ended_root(&self, age_seconds: u64) -> Result<()> {
        let json = to_json(&format::ended_root(self.ledger.serial.max(age_seconds) + 1));
        let root = self.keys.seal_root(&json, &mut self.space.random());

        for name in [SPARE_ROOT, ROOT] {
            self.space.put(name, root.clone()).await?;
        }
        Ok(())
    }

    async fn delete(&self, names: Vec<String>) -> Result<()> {
        let deletions = stream::iter(names).map(|name| self.space.delete(name));
        deletions.buffer_unordered(DELETIONS_AT_ONCE).try_collect().await
    }

    async fn keep_ledger(&self) -> Result<()> {
        self.space.keep_ledger(to_json(&self.ledger)).await
    }
}
