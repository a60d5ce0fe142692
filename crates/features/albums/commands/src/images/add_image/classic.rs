//! The form `/addImage NAME HASH SIZE`, which the code calls classic. It adds an entry to the album without a file; another
//! member may bring the bytes later.
//!
//! [`AddClassic`] is the request for one such line. A script may have thousands of them in a row, so its reader bundles them into
//! one [`AddClassics`], and splits the reply again to print one for each line.
//!
//! Effects of `AddClassic`, `AddClassics`: part of `add-image`.

use node::photos::PhotoCount;
use std::ffi::OsStr;
use std::sync::Arc;

use crdt::fact::Image;

use super::{AddedImages, KnownImage, again};
use crate::images::adding::{
    AddOutcome, IfKnown, check_image_name, entries_of, require_right_to_add, start_adding_images,
};
use commands_core::admission::{AlbumChoice, Way, admit};
use commands_core::arrivals::{Admitted, Arrival};
use commands_core::prelude::*;

/// Entries that one turn of the node's loop adds.
const ENTRIES_PER_TURN: usize = 64;
/// Least time of a turn while members listen: each entry is a message, and they drop those that come too fast.
const LINKED_TURN: Duration = Duration::from_millis(
    (ENTRIES_PER_TURN as u64 * 1000).div_ceil(net::limits::GOSSIP_MESSAGES_PER_S as u64),
);

/// An entry without a file, as `/addImage NAME HASH SIZE` adds it. Another member may bring the bytes later.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddClassic {
    pub name: String,
    pub hash: Hex<BlobHash>,
    pub size: u64,
}

/// Several `AddClassic` lines of a script, sent as one request so that many share a sync of the disk. They are carried out
/// up to the first that fails. The reply, which a failure carries too, has the results in order;
/// [`AddClassics::split_reply`] separates them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddClassics {
    pub entries: Vec<AddClassic>,
}

/// Reads the classic form: exactly three words, the second 64 hex digits, the third a number.
fn parse_classic(words: &[impl AsRef<OsStr>]) -> Option<AddClassic> {
    let [name, hash, size] = words else { return None };
    let (name, hash, size) = (name.as_ref().to_str()?, hash.as_ref().to_str()?, size.as_ref().to_str()?);
    if !size.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    Some(AddClassic { name: name.to_owned(), hash: hash.parse().ok()?, size: size.parse().ok()? })
}

/// Reads `NAME WORD SIZE`, where any word stands for the hash. The same word gives the same hash on all peers. Returns `None` if
/// the words are rather paths.
/// Errors: `not_found` for a real hash with a wrong size. That is the code for a missing file, which scripts may rely on.
pub(super) fn with_any_word(
    words: &[impl AsRef<OsStr>],
    context: &Context<'_>,
) -> Result<Option<AddClassic>> {
    let [name, hash, size] = words else { return Ok(None) };
    let name = name.as_ref().to_string_lossy();
    let hash = hash.as_ref().to_string_lossy();
    let size = size.as_ref().to_string_lossy();

    if are_paths(&name, &hash, &size, context) {
        return Ok(None);
    }

    let is_hash = hash.len() == 64 && hash.bytes().all(|byte| byte.is_ascii_hexdigit());
    if is_hash {
        let message = format!("{:?} is not a size", shorten(&size, 40));
        return Err(Failure::new(
            Code::NotFound,
            message,
            "write it in bytes, as a whole number: \0/addImage NAME HASH SIZE",
        ));
    }

    let derived = BlobHash(blake3::derive_key("calotype 1 word for a hash", hash.as_bytes())).hex();
    AddClassic::of_words(&[&*name, &derived, &size])
}

/// Whether three words name several files, and not one entry.
fn are_paths(name: &str, hash: &str, size: &str, context: &Context<'_>) -> bool {
    let exists = |word: &str| paths::make_absolute(word.as_ref(), context).exists();
    let is_second_path = hash.contains(['.', '/', '\\']) && exists(name);
    is_second_path || hash.contains(['*', '?']) || exists(hash) || exists(size)
}

/// Whether the words are `NAME HASH SIZE` with the name of a file that is here. Then that file is meant, whose name an empty entry
/// would take away.
/// Errors: `ambiguous` unless HASH is the file's. The members must not get a file that was not meant, or was meant for another
/// album, as in `/addImage cat.jpg Summer 2026`.
pub(super) fn is_about_file(words: &[impl AsRef<OsStr>], context: &Context<'_>) -> Result<bool> {
    let [name, hash, size] = words else { return Ok(false) };
    let name = name.as_ref().to_string_lossy();
    let hash = hash.as_ref().to_string_lossy();
    let size = size.as_ref().to_string_lossy();

    let path = paths::make_absolute(std::path::Path::new(&*name), context);
    if size.parse::<u64>().is_err() || !path.is_file() || are_paths(&name, &hash, &size, context) {
        return Ok(false);
    }

    let hash_of_file = || {
        let mut hasher = blake3::Hasher::new();
        hasher.update_reader(std::fs::File::open(&path).ok()?).ok()?;
        Some(BlobHash(*hasher.finalize().as_bytes()))
    };
    if parse_classic(words).is_some_and(|entry| hash_of_file() == Some(entry.hash.0)) {
        return Ok(true);
    }

    let message = format!("{name:?} is a file, and {:?} is not its hash", shorten(&hash, 64));
    let line = format!("\0/addImage {}", as_argument(&name));
    let hint = format!("{line} adds the file; an entry without it needs another name");
    Err(Failure::new(Code::Ambiguous, message, hint).caused_by(Cause::Correction { line }))
}

/// If this computer has the file of such an entry, the members get it from here.
async fn admit_entries(node: &Handle, id: AlbumId, entries: &[AddClassic]) -> Result<Admitted> {
    let images = entries.iter().filter_map(|entry| entry.checked_image().ok());
    let mut arrivals: Vec<Arrival> = images.map(|(_, image)| Arrival::of(&image)).collect();

    let blobs = node.blobs.clone();
    let mark_own_files = move || {
        arrivals.iter_mut().for_each(|arrival| arrival.is_own_original = blobs.has(&arrival.image.hash.0));
        arrivals
    };
    let arrivals = blocking(mark_own_files).await;
    Ok(admit(node, id, &Way::Unchanged(AlbumChoice::User), arrivals).await?.admitted)
}

/// Starts the edit for one entry. If the album has it under this name, it gets a new dot.
fn start_adding(
    node: &mut Node,
    id: AlbumId,
    (name, image): (String, Image),
    admitted: &Admitted,
) -> Result<StartedEdit> {
    let album = album_here(node, id)?;
    let mut known = album.images_of_blob(&image.hash);
    known.retain(|view| view.image.name == name);

    // The user must not sign another member's recipe, so beside such a version the entry is written as it was typed.
    let repeatable = known.iter().find(|view| view.image.version.is_none() || Some(view.user) == node.user());
    if repeatable.is_none() && !known.is_empty() {
        return start_adding_images(node, id, vec![(name, image)], IfKnown::AddAgain, admitted);
    }
    let draft = repeatable.map(|entry| again::draft(node, album, entry));

    let (outcome, durable) = start_adding_images(node, id, vec![(name, image)], IfKnown::LeaveOut, admitted)?;
    match draft {
        Some(draft) => Ok((outcome, edit_by(node, Origin::Person, id, draft.facts, draft.removes)?)),
        None => Ok((outcome, durable)),
    }
}

impl AddClassic {
    /// `None` if the words after the command are not of this form.
    pub fn of_words(words: &[impl AsRef<OsStr>]) -> Result<Option<AddClassic>> {
        let Some(classic) = parse_classic(words) else { return Ok(None) };
        Ok(Some(AddClassic { name: check::image_name(&classic.name)?, ..classic }))
    }

    /// Checks the entry, and makes an image of it. Returns it with its name, which stands here for the path of a file.
    fn checked_image(&self) -> Result<(String, Image)> {
        let name = check_image_name(&self.name)?;
        let hash = self.hash.0;
        let (size, size_max) = (self.size, store::FILM_BYTES_MAX);
        if size > size_max {
            let message = format!("{size} bytes are more than the limit of {size_max}");
            return Err(Failure::new(Code::TooLarge, message, "add a smaller file"));
        }
        let image = Image {
            name: name.clone(),
            hash,
            size,
            at: clock_ms(),
            shape: None,
            taken: None,
            damaged: false,
            preview: None,
            version: None,
        };
        Ok((name, image))
    }
}

impl Command for AddClassic {
    const NAME: &str = "add-classic";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    needs_one_album!(Edits);
    changes_album!();

    type Scope = OfAlbum;
    type Reply = AddedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // A wrong entry is named before a missing album or right.
        self.checked_image()?;

        let group = AddClassics { entries: vec![self] }.in_album(call.album);
        match group.run(call.node, call.progress).await {
            Ok(report) => Ok(report.into_reply_for_entry()),
            Err(failure) => Err(Failure { reply: None, ..failure }),
        }
    }
}

impl AddedImages {
    /// The reply to one `NAME HASH SIZE`. An entry that the album had under that name has got a new dot.
    pub fn into_reply_for_entry(self) -> Self {
        let known = self.already.first().filter(|known| known.path == known.name);
        let added_again = known.map(|known| known.name.clone());

        Self { added_again, ..self }
    }
}

impl Command for AddClassics {
    const NAME: &str = "add-classics";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    type Scope = OfAlbum;
    type Reply = AddedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let id = require_right_to_add(call.node, call.album).await?;
        let admitted = Arc::new(Box::pin(admit_entries(call.node, id, &self.entries)).await?);

        let mut edits = Edits { entries: self.entries.into_iter(), ..Edits::default() };
        while edits.entries.len() > 0 && edits.failure.is_none() {
            let (began, is_linked) =
                (tokio::time::Instant::now(), call.node.with(|node| node.engine.linked().count() > 0).await?);
            let admitted = Arc::clone(&admitted);
            let turn = move |node: &mut Node| {
                edits.start_some(|image| start_adding(node, id, image, &admitted));
                edits
            };
            edits = call.node.with(turn).await?;
            if is_linked && edits.entries.len() > 0 {
                tokio::time::sleep_until(began + LINKED_TURN).await;
            }
        }
        let (outcomes, failure) = edits.finish().await;
        let read_entries = move |node: &mut Node| {
            let album = album_here(node, id)?;
            let added: Vec<_> = outcomes.iter().flat_map(|it| entries_of(node, album, &it.added)).collect();
            let already = outcomes.into_iter().flat_map(|it| it.known).map(KnownImage::from).collect();
            let seen_by = if added.is_empty() {
                Vec::new()
            } else {
                commands_core::entrances::announcements::Publication::following(node, album)
            };
            let (album, photos) = (
                album.name().to_owned(),
                PhotoCount::of_originals(added.iter().map(|entry| entry.version_of.is_some())),
            );
            Ok::<_, Failure>(AddedImages { album, added, photos, already, seen_by, ..AddedImages::default() })
        };
        let reply = call.node.with(read_entries).await??;
        match failure {
            None => Ok(reply),
            Some(failure) => Err(failure.with_reply(reply)),
        }
    }
}

/// An edit that the album has taken, with the handle to wait on until it is on disk.
type StartedEdit = (AddOutcome, Option<Durable>);

/// One edit for each entry, up to the first that fails. None waits for the disk before the next starts.
#[derive(Default)]
struct Edits {
    entries: std::vec::IntoIter<AddClassic>,
    started: Vec<StartedEdit>,
    /// Of the entry after those.
    failure: Option<Failure>,
}

impl Edits {
    /// To be called on the node's loop.
    fn start_some(&mut self, mut start: impl FnMut((String, Image)) -> Result<StartedEdit>) {
        // After a failed write the album is read again, and would take further edits.
        for (index, (_, durable)) in self.started.iter_mut().enumerate() {
            let ended = durable.take_if(|durable| !durable.is_empty());
            if let Some(Ok(Err(failure))) = ended.map(|mut durable| durable.try_recv()) {
                self.failure = Some(failure);
                return self.started.truncate(index);
            }
        }
        let mut some = self.entries.by_ref().take(ENTRIES_PER_TURN);
        self.failure = some
            .try_for_each(|entry| start(entry.checked_image()?).map(|edit| self.started.push(edit)))
            .err();
    }

    /// Waits for the disk. Returns what is on it, and why the next entry is not.
    async fn finish(self) -> (Vec<AddOutcome>, Option<Failure>) {
        let mut outcomes = Vec::new();
        for (outcome, durable) in self.started {
            match wait_until_stored(durable).await {
                Ok(()) => outcomes.push(outcome),
                Err(failure) => return (outcomes, Some(failure)),
            }
        }
        (outcomes, self.failure)
    }
}

impl AddClassics {
    /// Splits the reply into one for each entry, as its own command would have returned it, up to the first that failed.
    pub fn split_reply(entries: &[AddClassic], reply: AddedImages) -> Vec<AddedImages> {
        let AddedImages { album, added, already, .. } = reply;
        let (mut added, mut already) = (added.into_iter().peekable(), already.into_iter());
        let replies = entries.iter().map_while(|entry| {
            // Each hash is added at most once. So if the next added image has the entry's hash, it belongs to the entry.
            let new = added.next_if(|image| image.hash == entry.hash);
            let known = if new.is_none() { Some(already.next()?) } else { None };
            let (added, already) = (Vec::from_iter(new), known.into_iter().collect());
            let photos = PhotoCount::of_originals(added.iter().map(|entry| entry.version_of.is_some()));
            Some(AddedImages { album: album.clone(), added, photos, already, ..AddedImages::default() })
        });
        replies.collect()
    }
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::*;

    #[tokio::test]
    async fn no_entry_is_started_or_acknowledged_after_one_that_the_disk_has_refused() {
        let entry = AddClassic { name: "a.jpg".into(), hash: "ab".repeat(32).parse().unwrap(), size: 1 };
        let mut edits = Edits { entries: vec![entry; 2 * ENTRIES_PER_TURN].into_iter(), ..Edits::default() };
        let mut count = 0;
        let mut start = |_| {
            let (written, durable) = tokio::sync::oneshot::channel();
            count += 1;
            written
                .send(if count == 10 {
                    Err(Failure::new(Code::DiskFull, "full", "free some space"))
                } else {
                    Ok(())
                })
                .unwrap();
            Ok((AddOutcome { added: Vec::new(), known: Vec::new(), command: None }, Some(durable)))
        };
        edits.start_some(&mut start);
        edits.start_some(&mut start);
        let (outcomes, failure) = edits.finish().await;
        assert_eq!((count, outcomes.len(), failure.unwrap().code), (ENTRIES_PER_TURN, 9, Code::DiskFull));
    }

    #[test]
    fn only_three_fitting_words_are_the_classic_form() {
        let hash = "0123456789abcdefABCDEF0123456789abcdef0123456789abcdef0123456789";
        assert_eq!(hash.len(), 64);
        let check = |words: &[&str], expect: bool| {
            let words: Vec<OsString> = words.iter().map(OsString::from).collect();
            assert_eq!(parse_classic(&words).is_some(), expect, "{words:?}");
        };
        check(&["a.jpg", hash, "100"], true);
        check(&["a.jpg", hash, "0"], true);
        check(&["a.jpg", hash], false);
        check(&["a.jpg", hash, "100", "b.jpg"], false);
        check(&["a.jpg", &hash[1..], "100"], false);
        check(&["a.jpg", &hash.replace('0', "g"), "100"], false);
        check(&["a.jpg", hash, "-1"], false);
        check(&["a.jpg", hash, "1e3"], false);
        check(&["a.jpg", hash, "+1"], false);
        check(&["a.jpg", hash, ""], false);
        check(&["a.jpg", hash, "99999999999999999999999"], false);
        let words: Vec<OsString> = ["a.jpg", hash, "7"].iter().map(OsString::from).collect();
        let found = parse_classic(&words).unwrap();
        assert_eq!((found.hash.hex(), found.size), (hash.to_lowercase(), 7));
    }
}
