//! The changes that the gallery, an album's page in a browser, can make: rate, remove, restore, filter, add and undo. The
//! page can ask for nothing but a [`GalleryChange`], and names images by the hash of their bytes.
//!
//! [`GalleryAct`] carries out a change in three steps:
//! 1. It finds the album's entries for the images that the page names.
//! 2. It runs the request that the typed command would send, such as `RateImages`.
//! 3. It finds what that request wrote in the album's history, where it is called a command. With that command's id the page can
//!    undo just this change.
//!
//! Two more requests of the page are in `gallery_acts/`: the files for a download, and what the user may do.

mod originals;
mod standing;

use crdt::ImageView;
use crdt::history::Deed;

pub use self::originals::{OriginalFile, OriginalFiles, Originals};
pub use self::standing::{MyStanding, Standing};
use crate::add_image::{AddImage, FoundBy};
use crate::filter::FilterMany;
use crate::image_choice::{ImageChoice, view_of_removed};
use crate::prelude::*;
use crate::rate_image::{RateImages, Stars};
use crate::remove_image::RemoveImages;
use crate::restore::RestoreImages;
use crate::select::SelectFlags;
use crate::shared::effects::{Effect, effects_text};
use crate::shared::history_reader::HistoryReader;
use crate::undo::Undo;

/// An image as the page shows it. The name is needed only to tell entries with the same bytes apart.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PageImage {
    pub hash: String,
    pub name: String,
}

/// Asks for a change in the name of the user.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GalleryAct {
    pub album: Option<String>,
    pub deed: GalleryChange,
}

/// What the page can ask for. Each change becomes one command of the user, except `Undo`, which takes back several.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GalleryChange {
    /// `None` takes the user's rating back.
    Rate {
        images: Vec<PageImage>,
        stars: Option<u8>,
    },
    Remove {
        images: Vec<PageImage>,
    },
    Restore {
        images: Vec<PageImage>,
    },
    Filter {
        images: Vec<PageImage>,
        recipe: String,
    },
    Add {
        paths: Vec<PathBuf>,
        strip_gps: bool,
        /// Whether the files are of a folder that was dropped on the page. Then removed images are left out.
        #[serde(default)]
        from_folder: bool,
    },
    /// Ids of commands, the last one first.
    Undo {
        commands: Vec<String>,
    },
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ChangeReport {
    pub album: String,
    /// How many images were changed, added or brought back.
    pub done: u64,
    /// What was done, in words: `removed sunset.jpg and moon.jpg`.
    pub did: String,
    /// Ids of the commands to undo if the user wants this back. Empty if nothing had to be written.
    pub commands: Vec<String>,
    /// Names of images that were as wanted already.
    pub already: Vec<String>,
    pub failed: Vec<FailedImage>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedImage {
    pub name: String,
    pub message: String,
    pub hint: String,
}

impl Command for GalleryAct {
    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let label = self.album;
        // The history is ordered by Lamport time, a counter. What this request writes will come after the newest time so far.
        let read_album = move |node: &mut Node| {
            let album = node.album(label.as_deref())?;
            Ok::<_, Failure>((album.id(), album.history().next().map_or(0, |newest| newest.lamport)))
        };
        let (id, lamport_before) = node.with(read_album).await??;
        let album = Some(id.hex());
        let mut report = ChangeReport::default();
        let result = match self.deed {
            GalleryChange::Undo { commands } => {
                return report.undo(node, progress_sender, id, commands).await;
            }
            GalleryChange::Add { paths, strip_gps, from_folder } => {
                let found_by = if from_folder { FoundBy::FolderSearch } else { FoundBy::User };
                AddImage { album, paths, name: None, strip_gps }
                    .add_files(found_by, node, progress_sender)
                    .await
            }
            GalleryChange::Restore { images } => {
                let which = report.find_images(node, id, images, Section::Trash).await?;
                RestoreImages { album, which }.run(node, progress_sender).await
            }
            GalleryChange::Remove { images } => {
                let which = report.find_images(node, id, images, Section::Album).await?;
                RemoveImages { album, which }.run(node, progress_sender).await
            }
            GalleryChange::Rate { images, stars } => {
                let which = report.find_images(node, id, images, Section::Album).await?;
                RateImages { album, which, stars: Stars(stars) }.run(node, progress_sender).await
            }
            GalleryChange::Filter { images, recipe } => {
                let select = report.find_images(node, id, images, Section::Album).await?.select;
                let filter = FilterMany { album, recipe, select, lab: None, together: false };
                filter.run(node, progress_sender).await
            }
        };
        // A failure may carry the reply about the part that was done.
        let reply = result.or_else(|failure| Reply::from_failure(&failure).ok_or(failure))?;
        let files = report.take_reply(reply)?;
        let describe = move |node: &mut Node| {
            let album = album_here(node, id)?;
            report.album = album.name().to_owned();
            report.find_command(node, album, lamport_before, &files);
            Ok::<_, Failure>(Reply::Acted(report))
        };
        node.with(describe).await?
    }
}

/// Where the page shows an image.
#[derive(Clone, Copy)]
enum Section {
    Album,
    Trash,
}

impl ChangeReport {
    /// Finds the entries that the page means, in the album or in the trash. Images that are no longer there count as failed.
    async fn find_images(
        &mut self,
        node: &Handle,
        id: AlbumId,
        images: Vec<PageImage>,
        section: Section,
    ) -> Result<ImageChoice> {
        let find_entries = move |node: &mut Node| {
            let album = album_here(node, id)?;
            Ok::<_, Failure>(match section {
                Section::Album => entries_with_hashes(images, |hash| album.images_of_blob(hash)),
                Section::Trash => {
                    let mut removed: BTreeMap<BlobHash, Vec<ImageView>> = BTreeMap::new();
                    for view in album.gone() {
                        removed.entry(view.image.hash).or_default().push(view_of_removed(&view));
                    }
                    entries_with_hashes(images, |hash| removed.get(hash).cloned().unwrap_or_default())
                }
            })
        };
        let (views, missing) = node.with(find_entries).await??;
        let message = match section {
            Section::Album => "not in the album any more",
            Section::Trash => "not in the trash any more",
        };
        let hint = "somebody else was quicker; /log tells who";
        if views.is_empty() {
            let name = missing.first().map_or("the image", String::as_str);
            return Err(Failure::new(Code::NotFound, format!("{name} is {message}"), hint));
        }
        let missing_image = |name| FailedImage { name, message: message.into(), hint: hint.into() };
        self.failed.extend(missing.into_iter().map(missing_image));
        let ids = views.into_iter().map(|view| (view.image.hash, view.id)).collect();
        Ok(ImageChoice {
            names: Vec::new(),
            select: SelectFlags { ids: Some(ids), ..SelectFlags::default() },
        })
    }

    /// Takes over what a command has reported. Returns the hashes of the images that it changed.
    fn take_reply(&mut self, reply: Reply) -> Result<BTreeSet<String>> {
        let hashes: Vec<String> = match reply {
            Reply::RatedMany(reply) => reply.rated.into_iter().map(|image| image.hash).collect(),
            Reply::RemovedMany(reply) => reply.removed.into_iter().map(|image| image.hash).collect(),
            Reply::Restored(reply) => reply.restored.into_iter().map(|image| image.hash).collect(),
            Reply::FilteredMany(reply) => {
                self.already = reply.already.into_iter().map(|image| image.name).collect();
                let failed = reply.failed.into_iter();
                self.failed.extend(failed.map(|version| FailedImage {
                    name: version.source,
                    message: version.message,
                    hint: version.hint,
                }));
                reply.made.into_iter().map(|image| image.hash).collect()
            }
            Reply::Added(reply) => {
                self.already = reply.already.into_iter().map(|image| image.name).collect();
                let failed = reply.failed.into_iter();
                self.failed.extend(failed.map(|file| FailedImage {
                    name: file.path.rsplit('/').next().unwrap_or_default().to_owned(),
                    message: file.message,
                    hint: file.hint,
                }));
                self.failed.extend(reply.removed.into_iter().map(|file| FailedImage {
                    name: file.path.rsplit('/').next().unwrap_or_default().to_owned(),
                    message: format!("{} removed it from the album", file.removed_by),
                    hint: "it is in the trash; the file by itself is added anew".to_owned(),
                }));
                reply.added.into_iter().map(|image| image.hash).collect()
            }
            _ => return Err(crate::control::unexpected_reply()),
        };
        self.done = hashes.len() as u64;
        Ok(hashes.into_iter().collect())
    }

    /// Finds the command that was just written: by this device, after everything that was there at `lamport_before`,
    /// and about these files. There may be none, as when a rating was taken back that nobody had given.
    fn find_command(&mut self, node: &Node, album: &Album, lamport_before: u64, files: &BTreeSet<String>) {
        let is_own = |command: &crdt::history::Command| {
            Some(command.user) == node.user() && Some(command.device) == node.device()
        };
        let is_about = |command: &crdt::history::Command| {
            album.deeds(command).iter().any(|deed| match deed {
                Deed::Added { images, .. } | Deed::Removed { images, .. } | Deed::Restored { images, .. } => {
                    images.iter().any(|image| files.contains(&image.hash.hex()))
                }
                Deed::Rated { image, .. } => files.contains(&image.hex()),
                _ => false,
            })
        };
        let mut new_commands = album.history().take_while(|command| command.lamport > lamport_before);
        let Some(command) = new_commands.find(|command| is_own(command) && is_about(command)) else {
            return;
        };
        let mut reader = HistoryReader::new(node, album);
        let mut entries = [reader.entry(&command)];
        reader.fill_rated_names(&mut entries);
        self.did = effects_text(&entries[0].did);
        self.commands = vec![command.id.hex()];
    }

    /// Takes back these commands, the last one first. It stops at the first that cannot be undone.
    async fn undo(
        mut self,
        node: &Handle,
        progress_sender: &ProgressSender,
        id: AlbumId,
        commands: Vec<String>,
    ) -> Result<Reply> {
        for command in commands {
            let undo = Undo { album: Some(id.hex()), command: Some(command) };
            let undone = match undo.run(node, progress_sender).await {
                Ok(Reply::Undone(undone)) => undone,
                Ok(_) => return Err(crate::control::unexpected_reply()),
                Err(failure) if self.commands.is_empty() => return Err(failure),
                Err(failure) => {
                    let (message, hint) = (failure.message, failure.hint);
                    self.failed.push(FailedImage { name: String::new(), message, hint });
                    break;
                }
            };
            self.album = undone.album;
            self.done += undone.did.iter().map(changed_images).sum::<u64>();
            self.did = effects_text(&undone.did);
            // Undoing these undos, in this order, brings everything back.
            self.commands.insert(0, undone.id);
        }
        Ok(Reply::Acted(self))
    }
}

/// How many images a command added, removed, restored or rated by this effect.
fn changed_images(effect: &Effect) -> u64 {
    match effect {
        Effect::Added(names) | Effect::Removed(names) | Effect::Restored(names) => names.count,
        Effect::Rated { .. } => 1,
        _ => 0,
    }
}

/// Returns the entries with these bytes, and the names of images that have no entry. If several entries have the same
/// bytes, the name decides.
fn entries_with_hashes(
    images: Vec<PageImage>,
    entries_of_hash: impl Fn(&BlobHash) -> Vec<ImageView>,
) -> (Vec<ImageView>, Vec<String>) {
    let (mut found, mut missing) = (Vec::new(), Vec::new());
    for image in images {
        let mut entries =
            BlobHash::from_hex(&image.hash).map(|hash| entries_of_hash(&hash)).unwrap_or_default();
        if entries.len() > 1 {
            entries.retain(|view| view.name == image.name);
        }
        if entries.is_empty() {
            missing.push(image.name);
        }
        found.append(&mut entries);
    }
    (found, missing)
}

impl Show for ChangeReport {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let note =
            |image: &FailedImage| crate::ui::failure::item_line(&image.name, &image.message, &image.hint);
        let notes = self.failed.iter().map(note).collect();
        Page { out: format!("{}\n", clean(&self.did)), notes, next: None }
    }
}
