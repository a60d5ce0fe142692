//! The one form in which the page learns what rating, removing, restoring, filtering, adding or undoing has done.

use platform::names::Style;

use albums_commands::images::add_image::AddedImages;
use albums_commands::images::rate_image::RatedImages;
use albums_commands::images::remove_image::RemovedImages;
use commands_core::changes::effects::effects_text;
use commands_core::changes::overruled::later_work::TouchedWork;
use commands_core::entrances::announcements::Publication;
use commands_core::prelude::*;
use commands_core::selection::page_image::PageImage;
use editing_commands::editing::filter::{FilterRemarks, FilteredImages};
use history_commands::history::undo::{UndoEffect, effects_of};
use history_commands::purge::restore::RestoredImages;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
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
    /// Those that were restored, but of which no copy is known.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_copy: Vec<ImageEntry>,
    /// After an undo: the later work that it has touched.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub later_work: Vec<TouchedWork>,
    /// After an undo: what it has come to, and whether photos have come back whose originals no computer is known to have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effect: Option<UndoEffect>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_originals: bool,
    #[serde(flatten)]
    pub remarks: FilterRemarks,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedImage {
    pub name: String,
    pub message: String,
    pub hint: String,
}

reply_forms! {
    /// The replies that a report is made of.
    pub(crate) enum Changed {
        Rated(RatedImages),
        Removed(RemovedImages),
        Restored(RestoredImages),
        Filtered(FilteredImages),
        Added(AddedImages),
    }
}

impl ChangeReport {
    /// Adds what a request has done in this album. If it has done a part of its work, the rest is listed as failed.
    pub(crate) async fn complete(
        mut self,
        node: &Handle,
        id: AlbumId,
        result: Result<Reply>,
    ) -> Result<Self> {
        let reply = result.or_else(|failure| failure.any_reply().cloned().ok_or(failure))?;
        let command = reply.as_show().undo_id().and_then(CommandId::from_hex);
        self.done = self.take_over(reply.take()?) as u64;

        let describe = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            self.album = album.name().to_owned();

            // There is none if nothing had to be written, as when a rating was taken back that nobody had given.
            if let Some(command) = command {
                self.did = effects_text(&effects_of(node, album, command));
                self.commands = vec![command.hex()];
            }
            Ok(self)
        };
        node.read_snapshot(describe).await?
    }

    /// Takes over the lists of a reply. Returns how many images were changed.
    fn take_over(&mut self, reply: Changed) -> usize {
        match reply {
            Changed::Rated(reply) => reply.rated.len(),
            Changed::Removed(reply) => {
                let (message, hint) = ("it is another member's", "they and curators can remove it");
                let left = |name| FailedImage { name, message: message.into(), hint: hint.into() };
                self.failed.extend(reply.left.into_iter().map(left));
                reply.removed.len()
            }
            Changed::Restored(reply) => {
                self.without_copy =
                    reply.restored.iter().filter(|image| image.lacks_copy()).cloned().collect();
                reply.restored.len()
            }
            Changed::Filtered(reply) => {
                let new = reply.made.iter().map(|it| (&it.hash, &it.name));
                self.images = page_images(new.chain(reply.already.iter().map(|it| (&it.hash, &it.name))));
                self.already = reply.already.into_iter().map(|image| image.name).collect();

                self.failed.extend(reply.failed.into_iter().map(|version| FailedImage {
                    name: version.source,
                    message: version.message,
                    hint: version.hint,
                }));
                self.replacement_seen_by = reply.replacement_seen_by;
                self.remarks = reply.remarks;
                reply.made.len()
            }
            Changed::Added(reply) => {
                let new = reply.added.iter().map(|it| (&it.hash, &it.name));
                self.images = page_images(new.chain(reply.already.iter().map(|it| (&it.hash, &it.name))));
                self.already = reply.already.into_iter().map(|image| image.name).collect();

                self.failed.extend(reply.failed.into_iter().map(|file| FailedImage {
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
        }
    }
}

fn page_images<'a>(images: impl Iterator<Item = (&'a Hex<BlobHash>, &'a String)>) -> Vec<PageImage> {
    images.map(|(hash, name)| PageImage { hash: *hash, name: name.clone() }).collect()
}

impl Show for ChangeReport {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
        "album done did commands already failed images replacement_seen_by effect lacks_originals without_copy",
    )
    .visitor_details(
        "later_work nobody_found same_file_as edited links_of_others public_links unchanged hint",
    )
    .full_details("unedited replaced lab_notes first_frame_only"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let note = |image: &FailedImage| {
            commands_core::printing::page::item_line(&image.name, &image.message, &image.hint)
        };
        let notes = self.failed.iter().map(note).collect();
        Page { out: format!("{}\n", clean(&self.did)), notes, next: None }
    }
}
