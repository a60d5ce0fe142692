//! Adds the answers of a link to its album, by the rules for the uploads and comments of guests.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use album_import::library::SentFolders;
use crdt::note::Guest;
use futures_util::future::BoxFuture;
use messages::Progress;
use node::keep::aside;
use parking_lot::Mutex;
use tokio::sync::{OnceCell, mpsc};
use visitor_uploads::{Outcome, Recipient, Sender, Words};

use super::intake::LEDGER;
use crate::link::{Link, LinkFiles};
use albums_commands::images::add_image::stated::Stated;
use albums_commands::images::add_image::{AddImage, AddedImages, FoundBy};
use albums_commands::images::watch_folder::is_fault_of_file;
use commands_core::arguments::note_texts::checked_words;
use commands_core::entrances::secret_hash;
use commands_core::entrances::shared_album::shared_album;
use commands_core::outsiders::talk::{GuestDeed, Speaker, checked_name};
use commands_core::prelude::*;

/// In the album's notes, the browser of a visitor begins so. That of a guest is only hex digits, or empty.
pub(super) const VISITOR_PREFIX: &str = "visitor-";
const SENDER_DIGITS: usize = 12;
/// The file that has the comments and hearts which are set aside.
const WORDS_FILE: &str = "comments.txt";

/// Whether something came as an answer to a published link, and not by a guest link.
pub fn is_visitor(guest: Guest<'_>) -> bool {
    guest.browser.starts_with(VISITOR_PREFIX)
}

/// A photo that a visitor may have seen.
enum Item {
    InAlbum(BlobHash),
    /// It has this name in the trash.
    Removed(String),
}

pub(super) struct AlbumOfLink {
    node: Handle,
    files: LinkFiles,
    link: Arc<Link>,
    temp_folder: PathBuf,
    /// Whether the link's maker may still add to the album. If not, all answers are set aside.
    has_right: bool,
    /// Whether the user was told that answers are set aside.
    has_told: AtomicBool,
    /// The photos of the album and of its trash, by the ids that visitors know. It is read for the first comment.
    items: OnceCell<BTreeMap<String, Item>>,
    /// What senders have said of the files that are added next.
    stated: Mutex<BTreeMap<PathBuf, Stated>>,
    progress_sender: ProgressSender,
    /// Nobody watches, but an import stops when nobody could.
    _progress_receiver: mpsc::Receiver<Progress>,
}

impl AlbumOfLink {
    pub(crate) async fn new(node: &Handle, files: &LinkFiles, link: &Link) -> Result<Self> {
        let (progress_sender, progress_receiver) = mpsc::channel(1);
        Ok(AlbumOfLink {
            node: node.clone(),
            files: files.clone(),
            link: Arc::new(link.clone()),
            temp_folder: node.with(|node| node.home.path().join("tmp")).await?,
            has_right: true,
            has_told: AtomicBool::new(false),
            items: OnceCell::new(),
            stated: Mutex::default(),
            progress_sender,
            _progress_receiver: progress_receiver,
        })
    }

    pub(crate) fn without_right(self) -> Self {
        AlbumOfLink { has_right: false, ..self }
    }

    /// Has `write` put something into the set-aside folder for this album's answers, and tells the user.
    async fn write_aside(
        &self,
        write: impl FnOnce(store::Aside, &str) -> std::io::Result<()> + Send + 'static,
    ) -> Result<()> {
        // After a quit the album may be gone.
        let id = self.link.album;
        let album = self.node.with(move |node| Some(node.engine.album(&id)?.name().to_owned())).await?;
        let folder = format!("{}-answers", album.as_ref().unwrap_or(&self.link.id));

        let files = self.node.blobs.aside();
        blocking(move || write(files, &folder)).await.map_err(aside::failure)?;

        if !self.has_told.swap(true, Ordering::Relaxed) {
            let why = if self.has_right {
                "its album did not take them"
            } else {
                "you may no longer add to its album"
            };
            let text = format!("answers to the link {} are set aside, because {why}", self.link.id);
            self.node.with(move |node| aside::tell(node, text)).await?;
        }
        Ok(())
    }

    /// Members learn this, and it does not let them write in the sender's name.
    fn browser_of(&self, sender: &Sender) -> String {
        let hash = secret_hash(&format!("{} {}", self.link.id, sender.secret));
        format!("{VISITOR_PREFIX}{}", &hash[..SENDER_DIGITS])
    }

    async fn album_id(&self) -> Result<AlbumId> {
        let link = self.link.clone();
        self.node.with(move |node| shared_album(node, link.album, link.maker).map(Album::id)).await?
    }

    async fn import(&self, sender: Sender, paths: Vec<PathBuf>) -> Result<Vec<Result<Outcome>>> {
        if !self.has_right {
            return Ok(vec![Ok(Outcome::NotAllowed); paths.len()]);
        }

        let Ok(name) = checked_name(&sender.name) else {
            return Ok(vec![Ok(Outcome::BadText); paths.len()]);
        };

        // A long visit must not go on showing photos at once after the publisher has turned that off.
        let terms = self.files.link().await?.and_then(|link| link.answers);
        let is_held = !terms.is_some_and(|terms| terms.show);
        let stated = std::mem::take(&mut *self.stated.lock());
        let found_by = FoundBy::Visitor {
            link: self.link.id.clone(),
            browser: self.browser_of(&sender),
            name,
            is_held,
            stated,
        };

        let add = AddImage { paths: paths.clone(), ..AddImage::default() };
        let album = Some(self.album_id().await?.into());
        let mut hashes = BTreeMap::new();
        let sent = Some(SentFolders::default());
        let adding =
            add.add_noting_hashes(album, found_by, sent, &self.node, &self.progress_sender, &mut hashes);
        let (report, _) = Box::pin(adding).await?;

        Ok(paths.iter().map(|path| outcome_of(&path.display().to_string(), &report, &hashes)).collect())
    }

    /// A comment may have waited for weeks, so its photo need not be one that the link shows now.
    async fn read_items(&self) -> Result<BTreeMap<String, Item>> {
        let album = self.album_id().await?;
        let link = self.link.clone();

        let read = move |node: &Snapshot| -> Result<BTreeMap<String, Item>> {
            let album = album_here(node, album)?;
            let mut items = BTreeMap::new();
            for gone in album.gone() {
                items.insert(link.keys.item_id(&gone.image.hash), Item::Removed(gone.name));
            }
            for file in album.entry_refs().map(|entry| entry.file()) {
                items.insert(link.keys.item_id(&file), Item::InAlbum(file));
            }
            Ok(items)
        };
        self.node.read_snapshot(read).await?
    }

    /// `photo` is the name of the photo that they are about, if that is known.
    async fn set_words_aside(&self, sender: &Sender, words: &Words, photo: Option<&str>) -> Result<()> {
        let about = photo.map(|name| format!(" on {}", clean(name))).unwrap_or_default();
        let verb = if words.take_back { " takes back" } else { "" };
        let text = clean(words.text.as_deref().unwrap_or("a heart"));
        let line = format!("{}{about}{verb}: {text}", clean(&sender.name));

        self.write_aside(move |files, folder| files.keep_line(folder, WORDS_FILE, &line)).await
    }

    async fn write_words(&self, sender: Sender, words: Words, stored_ms: Option<u64>) -> Result<Outcome> {
        if !self.has_right {
            self.set_words_aside(&sender, &words, None).await?;
            return Ok(Outcome::NotAllowed);
        }

        let items = self.items.get_or_try_init(|| self.read_items()).await?;
        let file = match items.get(&words.item) {
            Some(Item::InAlbum(file)) => *file,
            // It counts as arrived, so that the link's limit on comments bounds the file too. Taking back costs nothing.
            Some(Item::Removed(name)) if !words.take_back => {
                self.set_words_aside(&sender, &words, Some(name)).await?;
                return Ok(Outcome::Arrived);
            }
            Some(Item::Removed(_)) | None => return Ok(Outcome::Removed),
        };

        let speaker = Speaker {
            link: self.link.id.clone(),
            maker: self.link.maker,
            browser: self.browser_of(&sender),
            now: stored_ms.unwrap_or(u64::MAX).min(clock_ms()),
        };
        let link = self.link.clone();
        let write = move |node: &mut Node| -> Result<(Outcome, Option<Durable>)> {
            let album = shared_album(node, link.album, link.maker)?;
            let id = album.id();

            let deed = deed_of(words, sender.name, &speaker, album, file);
            match speaker.draft(album, file, deed.as_ref()) {
                Ok((facts, removes)) => {
                    Ok((Outcome::Arrived, edit_by(node, Origin::Background, id, facts, removes)?))
                }
                Err(failure) if failure.code == Code::TooLarge => Ok((Outcome::TooLarge, None)),
                Err(_) => Ok((Outcome::BadText, None)),
            }
        };

        let (outcome, durable) = self.node.with(write).await??;
        wait_until_stored(durable).await?;
        Ok(outcome)
    }
}

/// `None` if there is nothing to take back.
fn deed_of(
    words: Words,
    name: String,
    speaker: &Speaker,
    album: &Album,
    file: BlobHash,
) -> Option<GuestDeed> {
    if !words.take_back {
        return Some(match words.text {
            Some(text) => GuestDeed::Comment { name, text },
            None => GuestDeed::Heart { name },
        });
    }

    let text = words.text.map(|text| checked_words("comment", &text)).transpose().ok()?;
    let mut lines = speaker.lines(album, file).into_iter();
    lines
        .find(|(_, line)| line.mine && line.text == text)
        .map(|(_, line)| GuestDeed::TakeBack { at: line.at })
}

/// A file of which the report says nothing was not looked at, and is tried again.
fn outcome_of(path: &str, report: &AddedImages, hashes: &BTreeMap<String, Hex<BlobHash>>) -> Result<Outcome> {
    if let Some(failed) = report.failed.iter().find(|failed| failed.path == path) {
        return match failed.code {
            // A visitor can send a file that always takes too long. Only with this code do the tries get rarer, and end with the
            // file being set aside.
            _ if failed.cause.as_deref() == Some(&Cause::OutOfTime) => {
                Err(Failure::new(Code::Internal, failed.message.clone(), failed.hint.clone()))
            }
            _ if !is_fault_of_file(failed) => {
                Err(Failure::new(failed.code, failed.message.clone(), failed.hint.clone()))
            }
            Code::TooLarge => Ok(Outcome::TooLarge),
            _ => Ok(Outcome::NoPicture),
        };
    }

    let mut left_out =
        report.left_out.iter().flat_map(|files| &files.paths).chain(report.passed_over.values().flatten());
    if hashes.contains_key(path) {
        Ok(Outcome::Arrived)
    } else if report.removed.iter().any(|file| file.path == path) {
        Ok(Outcome::Removed)
    } else if left_out.any(|other| other == path) {
        Ok(Outcome::NoPicture)
    } else {
        Err(Failure::new(Code::Busy, "a file was not added", "it is tried again"))
    }
}

impl Recipient for AlbumOfLink {
    fn keep_ledger(&self, json: Vec<u8>) -> BoxFuture<'_, Result<()>> {
        Box::pin(self.files.with(move |files| files.write(LEDGER, &json)))
    }

    fn temp_folder(&self) -> PathBuf {
        self.temp_folder.clone()
    }

    fn add_files(&self, sender: Sender, paths: Vec<PathBuf>) -> BoxFuture<'_, Result<Vec<Result<Outcome>>>> {
        Box::pin(self.import(sender, paths))
    }

    fn note_modified_time(&self, path: PathBuf, seconds: u64) {
        let mut stated = self.stated.lock();
        stated.insert(path, Stated::made_at(Some(seconds)));
    }

    fn set_aside(&self, sender: Sender, path: PathBuf) -> BoxFuture<'_, Result<()>> {
        let caption = checked_name(&sender.name).ok().map(|name| format!("Sent by {name}"));
        let sidecar = metadata::write_xmp(&metadata::Words { caption, ..metadata::Words::default() });

        Box::pin(self.write_aside(move |files, folder| {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            files.keep(&store::Aside::hash_of(&path)?, Some(&path), folder, &name, Some(&sidecar))
        }))
    }

    fn add_words(
        &self,
        sender: Sender,
        words: Words,
        stored_ms: Option<u64>,
    ) -> BoxFuture<'_, Result<Outcome>> {
        Box::pin(self.write_words(sender, words, stored_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_takes_too_long_gets_the_code_whose_tries_are_limited() {
        use decoder::explain::ExplainedError as _;

        let outcome_with = |failure: Failure| {
            let failed = album_import::file_failure(std::path::Path::new("a.jpg"), failure);
            let report = AddedImages { failed: vec![failed], ..AddedImages::default() };
            outcome_of("a.jpg", &report, &BTreeMap::new()).map_err(|failure| failure.code)
        };

        assert_eq!(outcome_with(decoder::DecodeError::Time.failure()), Err(Code::Internal));
        assert_eq!(
            outcome_with(Failure::new(Code::TooLarge, "it has too many pixels", "")),
            Ok(Outcome::TooLarge)
        );
    }
}
