//! `filter --show` and `filter --separate`. Unlike plain `filter` they change what people see of the album, so neither may bring
//! back what an edit has left out.
//!
//! `plan.rs` makes a job for each photo (`recipe.rs`), `catching_up.rs` merges it with what others have changed meanwhile, `job.rs` makes its
//! picture, and `adding.rs` writes all of them as one command. The editor's Save takes the same way, and so does the winner of a vote
//! (`winner.rs`). `merging/` uses the same jobs for edits that members have made apart.
//!
//! Effects of `EditPhotos`: part of `filter`.

mod adding;
mod catching_up;
mod job;
pub mod merging;
mod plan;
pub(super) mod recipe;
pub(crate) mod winner;

use std::sync::Arc;

use crdt::fact::Image;
use decoder::explain::ExplainedError as _;

pub use self::catching_up::Overruling;
use self::catching_up::catch_up;
use self::job::Job;
pub(super) use self::job::Jobs;
use self::plan::{EditWish, Planner};
use self::recipe::replacing_for;

use super::making::{NamedImages, VersionMaker, filter_images};
use super::named::images_to_filter;

use super::{FailedVersion, FilterReply, FilteredImage, FilteredImages};

use crate::editing::nobody::{names_with_more_frames, sources_without_person};
use crate::editing::versions::read_open_recipe;
use crate::editing::versions::upright::Wording;
use albums_commands::images::adding::{check_image_name, entries_of, require_right_to_add};
use albums_commands::notes::in_sight::InSight;
use commands_core::outsiders::cuts::{Edits, Lineage};
use commands_core::prelude::*;
use commands_core::selection::image_choice::{ImageChoice, means_one_image};

/// How often the pictures of a command are made, if others keep changing their photos meanwhile.
const ROUNDS_MAX: usize = 3;

/// What becomes of a filtered picture, if it is not just added as a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum EditKind {
    /// The steps are added to the edit that the photo shows, and it shows the result.
    Show,
    /// The result is a photo of its own.
    Separate,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EditPhotos {
    pub which: ImageChoice,
    pub recipe: String,
    pub new_name: Option<String>,
    pub kind: EditKind,
    /// Whether each step replaces the earlier one of its kind. Otherwise, as for `brighter`, only a recipe with a look does that.
    pub replaces: bool,
    pub wording: Wording,
    /// Whether it is one image, whose result the user has seen in the gallery's editor. The recipe then runs on that very image.
    pub is_previewed: bool,
    /// The picture that the photo showed when the editor was opened. Without it, the edit begins from what the photo shows now.
    pub began_from: Option<BlobHash>,
    pub overruling: Overruling,
    /// A separate photo gets the turn and the date that its source had in the user's list.
    pub in_sight: InSight,
}

/// How the jobs of one command are carried out.
struct Editing {
    album: AlbumId,
    kind: EditKind,
    attention: Attention,
    overruling: Overruling,
    new_name: Option<String>,
    /// A version that need not be made again, if a job wants it.
    made_before: Option<Image>,
    in_sight: InSight,
}

impl Editing {
    /// Makes the pictures and adds them. The picture of a photo that somebody has edited meanwhile is made again, with both changes.
    async fn carry_out(
        self,
        node: &Handle,
        mut jobs: Vec<Job>,
        mut report: FilteredImages,
        progress_sender: &ProgressSender,
    ) -> Result<FilteredImages> {
        let mut pictures = NamedImages::new();
        let mut unchanged = Vec::new();
        // The recipe that was last run for each photo, by its name.
        let mut tried: BTreeMap<String, filters::Recipe> = BTreeMap::new();

        for _ in 0..ROUNDS_MAX {
            if self.kind == EditKind::Show {
                jobs = self.catch_up(node, jobs, &mut report).await?;
            }
            let is_done = |job: &&Job| tried.get(&job.name) == Some(&job.recipe);
            let (done, due): (Vec<&Job>, Vec<&Job>) =
                jobs.iter().filter(|job| !job.shows_original).partition(is_done);

            let done: BTreeSet<&String> = done.iter().map(|job| &job.name).collect();
            pictures.retain(|(name, _)| done.contains(name));
            unchanged.retain(|name| done.contains(name));
            if due.is_empty() {
                break;
            }

            tried.extend(due.iter().map(|job| (job.name.clone(), job.recipe.clone())));
            let sources = due.iter().map(|job| (job.name.clone(), job.source.clone())).collect();
            let due = due.into_iter().cloned().collect();
            let due =
                Arc::new(Jobs::new(self.album, self.kind, self.attention, due, self.made_before.clone()));
            let made = filter_images(node, sources, progress_sender, &VersionMaker::Edits(due.clone())).await;

            // A photo that needs no change gives no picture, like one whose work was stopped.
            let newly_unchanged = due.unchanged_names();
            report.left += made.left.saturating_sub(newly_unchanged.len() as u64);
            report.failed.extend(made.failed);
            unchanged.extend(newly_unchanged);
            pictures.extend(made.versions);

            if self.kind == EditKind::Separate || progress_sender.is_closed() {
                break;
            }
        }

        if let (Some(name), [(_, image)]) = (&self.new_name, &mut pictures[..]) {
            image.name = name.clone();
        }

        let filtered: BTreeSet<&String> = pictures.iter().map(|(name, _)| name).collect();
        let sources =
            jobs.iter().filter(|job| filtered.contains(&job.name)).map(|job| job.source.clone()).collect();
        let first_frame_only = Box::pin(names_with_more_frames(node, sources)).await;

        let mut edited = adding::add(node, &self, jobs, pictures, report).await?;

        edited.remarks.first_frame_only = first_frame_only;
        edited.remarks.unchanged.extend(unchanged);
        edited.remarks.unchanged.sort();
        Ok(edited)
    }

    /// Among many photos, one that cannot catch up is listed in the report. A single one fails, so that its user can be asked.
    async fn catch_up(&self, node: &Handle, jobs: Vec<Job>, report: &mut FilteredImages) -> Result<Vec<Job>> {
        let (id, overruling) = (self.album, self.overruling);
        let catch_up_all = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            let stacks = node::stacks::current(node, album);
            let outcomes =
                jobs.into_iter().map(|job| (job.name.clone(), catch_up(album, &stacks, job, overruling)));
            Ok::<_, Failure>(outcomes.collect::<Vec<_>>())
        };

        let mut current = Vec::new();
        for (name, outcome) in node.read_snapshot(catch_up_all).await?? {
            match outcome {
                Ok(job) => current.push(job),
                Err(failure) if self.attention == Attention::Many => {
                    report.failed.push(FailedVersion::new(name, failure))
                }
                Err(failure) => return Err(failure),
            }
        }
        Ok(current)
    }
}

/// How closely the user has looked at what is edited.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Attention {
    /// A selection, which may be given again after it was stopped.
    Many,
    /// One image, by its name.
    One,
    /// One image, whose result the user has seen in the editor.
    Previewed,
}

impl EditPhotos {
    /// Whoever edits one of several rival edits by its name chooses its crop. The result has the boxes of all, and this says if it
    /// shows what another has cropped away.
    fn uncovered_by_rival(&self, album_label: Option<&str>, node: &Snapshot) -> Option<UncoveredPhoto> {
        let [name] = &self.which.names[..] else { return None };
        let album = node.album(album_label).ok().filter(|_| self.kind == EditKind::Show)?;
        let rival = image_named(album, name).ok()?.image.hash;

        let (stacks, edits) = (node::stacks::current(node, album), Edits::of(album));
        let photo = stacks.top_above(&rival).filter(|photo| edits.choices(photo).contains(&rival))?;
        let edit = edits.with_chosen_boxes(&photo, photo, edits.value_of_file(photo, rival)?);
        let picture = Lineage::new(photo, &edit.to_string());
        edits.uncovered_by(&stacks, photo, Some(&picture)).filter(|uncovered| !uncovered.hides)
    }

    async fn edit(
        self,
        node: &Handle,
        id: AlbumId,
        attention: Attention,
        progress_sender: &ProgressSender,
    ) -> Result<FilteredImages> {
        let EditPhotos { which, recipe, kind, replaces, wording, began_from, overruling, in_sight, .. } =
            self;
        let new_name = self.new_name.as_deref().map(check_image_name).transpose()?;
        let steps = read_open_recipe(node, Some(&id.hex()), &recipe).await?;
        let replacing = replacing_for(&recipe, replaces)?;
        let wish = EditWish { steps, kind, replacing, attention, wording };

        let make_plan = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            let views = if which.names.is_empty() {
                which.select.find(node, album)?.views
            } else {
                images_to_filter(node, album, &which)?
            };
            Ok::<_, Failure>(Planner::new(node, album, wish).plan(views))
        };
        let (report, mut jobs, hint) = node.read_snapshot(make_plan).await??;
        if let (Some(picture), [job]) = (began_from, &mut jobs[..]) {
            (job.began_from, job.known_choices) = (picture, vec![picture]);
        }

        let editing =
            Editing { album: id, kind, attention, overruling, new_name, made_before: None, in_sight };
        let mut edited = editing.carry_out(node, jobs, report, progress_sender).await?;
        edited.remarks.hint = hint;
        Ok(edited)
    }
}

impl Command for EditPhotos {
    const NAME: &str = "edit-photos";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> =
        Reveals::CutParts(|request, label, node| Ok(Vec::from_iter(request.uncovered_by_rival(label, node))));
    const IS_AWAITED_AFTER_STOP: bool = true;
    selects_by!(which.select, harmless);
    completes_names_in!(which.names);
    changes_album!();

    type Scope = OfAlbum;
    type Reply = FilterReply;

    fn typed_file(&self) -> Option<TypedFile> {
        TypedFile::entry(self.new_name.as_ref())
    }

    async fn run(mut self, mut call: Call<'_>) -> Result<Self::Reply> {
        let id = require_right_to_add(call.node, call.album.clone()).await?;
        // The current album may change while this command runs.
        call.album = Some(id.into());

        let single_name = match &self.which.names[..] {
            [name] if means_one_image(call.node, call.album.as_deref(), name).await? => Some(name.clone()),
            _ => None,
        };
        let attention = match single_name {
            _ if self.is_previewed => Attention::Previewed,
            Some(_) => Attention::One,
            None => Attention::Many,
        };

        if attention == Attention::One {
            let request = self.clone();
            if call
                .node
                .read_snapshot(move |node| request.uncovered_by_rival(call.album.as_deref(), node))
                .await?
                .is_some()
            {
                self.overruling = Overruling::Rivals;
            }
        }

        let wording = self.wording;
        let looks_for_person = ["background", "backdrop"].iter().any(|filter| self.recipe.contains(filter));
        let mut report = Box::pin(self.edit(call.node, id, attention, call.progress)).await?;
        if looks_for_person && wording == Wording::Typed {
            report.remarks.nobody = sources_without_person(call.node, id, &report.made, call.progress).await;
        }

        // Only the list can say that the work was stopped.
        let was_stopped = report.left > 0 && call.progress.is_closed();
        let Some(name) = single_name.filter(|_| !was_stopped) else {
            return report.into_result(wording).map(FilterReply::Many);
        };

        reply_for_one(call.node, id, name, report).await.map(FilterReply::One)
    }
}

/// The reply for the one image of this name.
async fn reply_for_one(
    node: &Handle,
    id: AlbumId,
    name: String,
    mut report: FilteredImages,
) -> Result<FilteredImage> {
    if let Some(failed) = report.failed.pop() {
        return Err(report.remarks.add_to_hint(Failure::new(failed.code, failed.message, failed.hint)));
    }

    let read_entry = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        let new = !report.made.is_empty();

        // If no step is left, the photo shows itself.
        let unedited = report.remarks.unedited.iter().filter_map(|photo| image_named(album, photo).ok());
        let known = report.already.iter().map(|known| known.hash.0);
        let shown: Vec<BlobHash> = known.chain(unedited.map(|photo| photo.image.hash)).collect();

        let image = report.made.pop().or_else(|| entries_of(node, album, &shown).pop());
        let image = image.ok_or_else(|| filters::FilterError::Cancelled.failure())?;

        // The recipe starts from the original, also if a version was named.
        let entry = album.images_of_blob(&image.hash).pop();
        let source = entry.and_then(|view| album.images_of_blob(&view.image.version?.source).pop());
        let source =
            source.map(|view| view.name).or(report.remarks.unedited.first().cloned()).unwrap_or(name);
        Ok(FilteredImage { album: report.album, image, source, new, remarks: report.remarks })
    };
    node.read_snapshot(read_entry).await?
}
