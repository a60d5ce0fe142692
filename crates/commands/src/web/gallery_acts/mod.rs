//! Rates, removes, restores, filters, adds and undoes for the gallery, an album's page in a browser. Unlike the typed commands, these
//! name images by the hash of their bytes, and have one form of reply.
//!
//! [`GalleryAct`] carries out a change in three steps:
//! 1. It finds the album's entries for the images that the page names.
//! 2. It does what the typed command would do, such as `rate_images`.
//! 3. It reports what was written: a command in the album's history, by whose id the page can undo just this change.
//!
//! More requests of the page are in `gallery_acts/`: edits, the files for a download, and what the user may do.

mod edit;
mod finished;
mod originals;
mod standing;

use crdt::ImageView;
use crdt::note::Field;
use platform::names::Style;

pub use self::edit::GalleryEdit;
pub use self::finished::{FileRecipient, FinishedFile, FinishedList, Finishing, JpegWish, ListFinished};
pub use self::originals::{OriginalFile, OriginalFiles, Originals};
pub use self::standing::{MyStanding, Standing};
use crate::changes::effects::{Effect, effects_text};
use crate::editing::filter::EditKind;
use crate::editing::filter::FilterMany;
use crate::editing::versions::upright::Wording;
use crate::entrances::announcements::HideWarning;
use crate::entrances::announcements::Publication;
use crate::history::undo::UndoKeys;
use crate::history::undo::{Undo, effects_of, outcome_text};
use crate::images::add_image::{AddImage, FoundBy};
use crate::images::rate_image::{Stars, rate_images};
use crate::images::remove_image::remove_images;
use crate::outsiders::cuts::has_hide;
use crate::prelude::*;
use crate::purge::restore::RestoreImages;
use crate::selection::image_choice::{ImageChoice, view_of_removed};
use crate::selection::page_image::PageImage;
use crate::selection::select::SelectFlags;

/// Asks for a change in the name of the user.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GalleryAct {
    pub album: Option<String>,
    pub deed: GalleryChange,
}

/// Each change becomes one command of the user, except `Undo`, which takes back several.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GalleryChange {
    /// `None` takes the user's rating back.
    Rate { images: Vec<PageImage>, stars: Option<u8> },
    /// With `stacks`, what lies beneath them goes too.
    Remove {
        images: Vec<PageImage>,
        #[serde(default)]
        stacks: bool,
    },
    Restore {
        images: Vec<PageImage>,
        #[serde(default)]
        stacks: bool,
    },
    Filter {
        images: Vec<PageImage>,
        recipe: String,
        /// Whether their stacks show the versions from now on.
        #[serde(default)]
        show: bool,
    },
    Add {
        paths: Vec<PathBuf>,
        /// Whether the files are of a folder that was dropped on the page. Then removed images are left out.
        #[serde(default)]
        from_folder: bool,
    },
    /// Ids of commands, the last one first.
    Undo {
        commands: Vec<String>,
        /// Refuses commands that [`Access::Visitor`] could not have given.
        #[serde(default)]
        by_visitor: bool,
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
    /// What was made or added, and then what was there already.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub images: Vec<PageImage>,
    /// After an undo or a new edit: the links that showed an edit, and now show what has replaced it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replacement_seen_by: Vec<Publication>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedImage {
    pub name: String,
    pub message: String,
    pub hint: String,
}

impl Command for GalleryAct {
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::WhatThePageAsksAbout;
    const GIVES_KEYS_TO_GALLERY: bool = true;

    fn access(&self) -> Access {
        use GalleryChange::{Add, Filter, Rate, Remove, Restore, Undo};
        match self.deed {
            Undo { by_visitor: false, .. } => Self::ACCESS,
            Undo { .. } | Rate { .. } | Remove { .. } | Restore { .. } | Filter { .. } | Add { .. } => {
                Access::Visitor
            }
        }
    }

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let label = self.album;
        let id = node.with(move |node| node.album(label.as_deref()).map(Album::id)).await??;
        let album = Some(id.hex());
        let mut report = ChangeReport::default();
        let mut links_of_others = None;
        let (result, command) = match self.deed {
            GalleryChange::Undo { commands, by_visitor } => {
                return report.undo(node, progress_sender, id, commands, by_visitor).await;
            }
            GalleryChange::Add { paths, from_folder } => {
                let found_by = if from_folder { FoundBy::FolderSearch } else { FoundBy::User };
                let add = AddImage { album, paths, ..AddImage::default() };
                let (added, command) = add.add_files(found_by, node, progress_sender).await?;
                (added.into_result(), command)
            }
            GalleryChange::Restore { images, stacks } => {
                let which = report.find_images(node, id, images, Section::Trash).await?.with_stacks(stacks);
                let (_, restored, command) = RestoreImages { album, which }.restore(node).await?;
                (Ok(Reply::Restored(restored)), command)
            }
            GalleryChange::Remove { images, stacks } => {
                let which = report.find_images(node, id, images, Section::Album).await?.with_stacks(stacks);
                let (removed, command) = remove_images(node, album, which).await?;
                (Ok(Reply::RemovedMany(removed)), command)
            }
            GalleryChange::Rate { images, stars } => {
                let which = report.find_images(node, id, images, Section::Album).await?;
                let (rated, command) = rate_images(node, album, which, Stars(stars)).await?;
                (Ok(Reply::RatedMany(rated)), command)
            }
            // Nobody has looked at each result, so the edits that the photos show have to stay.
            GalleryChange::Filter { images, recipe, show: true } if images.len() > 1 => {
                let edit = GalleryEdit { album, images, recipe, kind: EditKind::Show };
                return Box::pin(edit.run(node, progress_sender)).await;
            }
            GalleryChange::Filter { images, recipe, show } => {
                if show {
                    report.replacement_seen_by = links_that_show_edits(node, id, &images).await?;
                }

                let select = report.find_images(node, id, images, Section::Album).await?.select;
                let filter = FilterMany { album, recipe, select, lab: None, together: false };
                let added = filter.add_versions(node, progress_sender, Wording::Editor, show).await?;
                let (filtered, command) = (added.report, added.command);
                if show && command.is_some() && has_hide(&filtered.recipe) {
                    let find_links = move |node: &Snapshot| {
                        album_here(node, id).map(|album| Publication::names_of_others(node, album))
                    };
                    links_of_others = Some(node.read_snapshot(find_links).await??);
                }
                (filtered.into_result(), command)
            }
        };
        let reply = report.finish(node, id, result, command).await?;
        Ok(reply.with_keys(&HideWarning { links_of_others, ..HideWarning::default() }))
    }
}

/// Where the page shows an image.
#[derive(Clone, Copy)]
enum Section {
    Album,
    Trash,
}

impl ChangeReport {
    /// The reply for what a command has returned and written.
    async fn finish(
        mut self,
        node: &Handle,
        id: AlbumId,
        result: Result<Reply>,
        command: Option<CommandId>,
    ) -> Result<Reply> {
        // A failure may carry the reply about the part that was done.
        let reply = result.or_else(|failure| Reply::from_failure(&failure).ok_or(failure))?;
        self.take_reply(reply)?;
        let describe = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            self.album = album.name().to_owned();
            // There is none if nothing had to be written, as when a rating was taken back that nobody had given.
            if let Some(command) = command {
                self.did = effects_text(&effects_of(node, album, command));
                self.commands = vec![command.hex()];
            } else {
                // Nothing was saved, so the links show the same edit as before.
                self.replacement_seen_by.clear();
            }
            Ok::<_, Failure>(Reply::Acted(self))
        };
        node.read_snapshot(describe).await?
    }

    /// Finds the entries that the page means, in the album or in the trash. Images that are no longer there count as failed.
    async fn find_images(
        &mut self,
        node: &Handle,
        id: AlbumId,
        images: Vec<PageImage>,
        section: Section,
    ) -> Result<ImageChoice> {
        let find_entries = move |node: &Snapshot| {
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
        let (views, missing) = node.read_snapshot(find_entries).await??;
        let message = match section {
            Section::Album => "not in the album any more",
            Section::Trash => "not in the trash any more",
        };
        let hint = "somebody else was quicker; /log tells who";
        if views.is_empty() {
            let name = missing.first().map_or("the image", String::as_str);
            let failure = Failure::new(Code::NotFound, format!("{name} is {message}"), hint);
            return Err(match section {
                Section::Album => failure.because(Reason::ImageRemoved),
                Section::Trash => failure,
            });
        }
        let missing_image = |name| FailedImage { name, message: message.into(), hint: hint.into() };
        self.failed.extend(missing.into_iter().map(missing_image));
        Ok(ImageChoice { names: Vec::new(), select: SelectFlags::of_entries(views) })
    }

    /// Takes over what a command has reported.
    fn take_reply(&mut self, reply: Reply) -> Result<()> {
        let changed_count = match reply {
            Reply::RatedMany(reply) => reply.rated.len(),
            Reply::RemovedMany(reply) => {
                let (message, hint) = ("it is another member's", "they and curators can remove it");
                let left = |name| FailedImage { name, message: message.into(), hint: hint.into() };
                self.failed.extend(reply.left.into_iter().map(left));
                reply.removed.len()
            }
            Reply::Restored(reply) => reply.restored.len(),
            Reply::FilteredMany(reply) => {
                let new = reply.made.iter().map(|it| (&it.hash, &it.name));
                self.images = page_images(new.chain(reply.already.iter().map(|it| (&it.hash, &it.name))));
                self.already = reply.already.into_iter().map(|image| image.name).collect();
                let failed = reply.failed.into_iter();
                self.failed.extend(failed.map(|version| FailedImage {
                    name: version.source,
                    message: version.message,
                    hint: version.hint,
                }));
                reply.made.len()
            }
            Reply::Added(reply) => {
                let new = reply.added.iter().map(|it| (&it.hash, &it.name));
                self.images = page_images(new.chain(reply.already.iter().map(|it| (&it.hash, &it.name))));
                self.already = reply.already.into_iter().map(|image| image.name).collect();
                let failed = reply.failed.into_iter();
                self.failed.extend(failed.map(|file| FailedImage {
                    name: Style::HERE.last_part(&file.path).to_owned(),
                    message: file.message,
                    hint: file.hint,
                }));
                self.failed.extend(reply.removed.into_iter().map(|file| FailedImage {
                    name: Style::HERE.last_part(&file.path).to_owned(),
                    message: format!("{} removed it from the album", file.removed_by),
                    hint: "it is in the trash; choose only this file to add it again".to_owned(),
                }));
                reply.added.len()
            }
            _ => return Err(crate::control::unexpected_reply()),
        };
        self.done = changed_count as u64;
        Ok(())
    }

    /// Takes back these commands, the last one first. It stops at the first that cannot be undone.
    async fn undo(
        mut self,
        node: &Handle,
        progress_sender: &ProgressSender,
        id: AlbumId,
        commands: Vec<String>,
        by_visitor: bool,
    ) -> Result<Reply> {
        let mut later_work = Vec::new();
        for command in commands {
            let find = move |node: &Snapshot| {
                let album = Some(album_with_command(node, id, &command).hex());
                let undo = Undo { album, command: Some(command) };
                if by_visitor {
                    Access::Visitor.require(access_to_undo(node, &undo)?)?;
                }
                Ok::<_, Failure>(undo)
            };
            let undo = async { node.read_snapshot(find).await??.run(node, progress_sender).await };
            let (keys, undone) =
                match undo.await.map(|reply| (reply.keys::<UndoKeys>(), reply.without_keys())) {
                    Ok((keys, Reply::Undone(undone))) => (keys?, undone),
                    Ok(_) => return Err(crate::control::unexpected_reply()),
                    Err(failure) if self.commands.is_empty() => return Err(failure),
                    Err(failure) => {
                        let (message, hint) = (failure.message, failure.hint);
                        self.failed.push(FailedImage { name: String::new(), message, hint });
                        break;
                    }
                };
            self.did = outcome_text(&undone, &keys);
            later_work.extend(keys.later_work);
            self.album = undone.album;
            self.done += undone.did.iter().map(changed_images).sum::<u64>();
            self.replacement_seen_by.extend(undone.replacement_seen_by);
            // Undoing these undos, in this order, brings everything back.
            self.commands.insert(0, undone.id);
        }
        Ok(Reply::Acted(self).with_keys(&UndoKeys { later_work, ..UndoKeys::default() }))
    }
}

/// The links that show an edit in the place of one of these images. A new edit may show what that one has cropped away.
async fn links_that_show_edits(node: &Handle, id: AlbumId, images: &[PageImage]) -> Result<Vec<Publication>> {
    let files: Vec<BlobHash> = images.iter().filter_map(|image| BlobHash::from_hex(&image.hash)).collect();

    let find_links = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        let stacks = node::stacks::current(node, album);
        let photos = files.into_iter().map(|file| stacks.top_above(&file).unwrap_or(file));
        Ok(Publication::showing_edits_of(node, album, photos))
    };
    node.read_snapshot(find_links).await?
}

/// An undo can call a purge back, and the undo of an undo can delete the album again.
fn access_to_undo(node: &Snapshot, undo: &Undo) -> Result<Access> {
    let (album, plan) = undo.plan(node)?;
    let access_to = |id| match album.fact(id).map(|element| element.fact) {
        Some(Fact::Image(_) | Fact::Rating { .. } | Fact::Chat { .. } | Fact::Album { .. }) => {
            Access::Visitor
        }
        Some(Fact::Note(note)) if note.field != Field::Deleted => Access::Visitor,
        _ => Access::Paired,
    };
    let facts = plan.revision.again.iter().chain(&plan.revision.removes);
    Ok(facts.map(access_to).max().unwrap_or(Access::Visitor))
}

fn page_images<'a>(images: impl Iterator<Item = (&'a String, &'a String)>) -> Vec<PageImage> {
    images.map(|(hash, name)| PageImage { hash: hash.clone(), name: name.clone() }).collect()
}

/// The album that has a command: usually the page's, but a copy is a command of the album that it went to.
fn album_with_command(node: &Snapshot, usual: AlbumId, command: &str) -> AlbumId {
    let has_it = |album: &&Album| !album.ops_named(command).is_empty();
    node.engine.album(&usual).into_iter().chain(node.engine.albums()).find(has_it).map_or(usual, Album::id)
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
pub(crate) fn entries_with_hashes(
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
            |image: &FailedImage| crate::printing::page::item_line(&image.name, &image.message, &image.hint);
        let notes = self.failed.iter().map(note).collect();
        Page { out: format!("{}\n", clean(&self.did)), notes, next: None }
    }
}
