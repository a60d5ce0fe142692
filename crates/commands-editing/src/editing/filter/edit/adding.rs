//! Adds the finished pictures of an edit to the album, with their notes, as one command.

use std::sync::Arc;

use crdt::fact::Image;
use crdt::note::{Field, Note};
use node::stacks::Stacks;

use super::failed;
use super::job::{Job, Jobs};
use crate::editing::filter::EditKind;
use crate::editing::filter::making::NamedImages;
use crate::editing::filter::report::FilterRemarks;
use crate::editing::filter::{FilteredImages, KnownVersion};
use commands_albums::images::adding::{
    IfKnown, KnownEntry, entries_of, read_stacks, start_adding_and_removing,
};
use commands_albums::images::replaced_edits;
use commands_albums::notes::set_top::notes_to_show;
use commands_core::entrances::announcements::{HideWarning, Publication};
use commands_core::outsiders::cuts::{Edits, Lineage, has_hide};
use commands_core::prelude::*;

/// `has_own_name` says that the user has named the picture, and so means to keep it after the next edit.
pub(super) async fn add(
    node: &Handle,
    jobs: Arc<Jobs>,
    pictures: NamedImages,
    has_own_name: bool,
    mut report: FilteredImages,
) -> Result<FilteredImages> {
    let id = jobs.album;
    let stacks = read_stacks(node, id).await?;

    let start_adding = move |node: &mut Node| {
        let album = album_here(node, id)?;
        let mut addition = Addition::new(album, &stacks);
        for (name, picture) in pictures {
            if let Err(failure) = addition.take(&jobs, picture) {
                report.failed.push(failed(name, failure));
            }
        }
        for job in jobs.by_source.values().filter(|job| job.shows_original) {
            if let Err(failure) = addition.show_original(job) {
                report.failed.push(failed(job.name.clone(), failure));
            }
        }

        let Addition { mut images, notes, mut remarks, shown, .. } = addition;
        if has_own_name {
            replaced_edits::mark_as_made_to_keep(&mut images, &notes);
        } else {
            replaced_edits::mark_as_made_to_show(album, &mut images, &notes);
        }
        let replaced = replaced_edits::find_replaced(node, album, &stacks, &images, &notes);
        remarks.replaced = replaced.iter().filter_map(|entry| album.shown_name(entry)).collect();

        match jobs.kind {
            _ if images.is_empty() => {}
            EditKind::Show if has_hide(&report.recipe) => remarks.hide = HideWarning::of(node, album, &shown),
            EditKind::Show => {}
            EditKind::Separate => {
                remarks.public_links =
                    Publication::following(node, album).iter().map(Publication::short_text).collect()
            }
        }

        let (outcome, durable) =
            start_adding_and_removing(node, id, images, IfKnown::LeaveOut, notes, replaced)?;
        Ok::<_, Failure>((report, remarks, outcome, durable))
    };
    let (mut report, remarks, outcome, durable) = node.with(start_adding).await??;
    wait_until_stored(durable).await?;

    let describe = move |node: &Snapshot| {
        let known = outcome.known.into_iter();
        report.already.extend(known.map(|KnownEntry { source, name, hash }| KnownVersion {
            source,
            name,
            hash,
        }));
        report.made = entries_of(node, album_here(node, id)?, &outcome.added);
        report.remarks = remarks;
        report.command = outcome.command.map(|command| command.hex());
        Ok(report)
    };
    node.read_snapshot(describe).await?
}

/// What the command is about to write.
struct Addition<'a> {
    album: &'a Album,
    stacks: &'a Stacks,
    edits: Edits<'a>,
    images: NamedImages,
    files: BTreeSet<BlobHash>,
    notes: Vec<Fact>,
    /// The edits that photos show afterwards.
    shown: Vec<Lineage>,
    remarks: FilterRemarks,
}

impl<'a> Addition<'a> {
    fn new(album: &'a Album, stacks: &'a Stacks) -> Self {
        Addition {
            album,
            stacks,
            edits: Edits::of(album),
            images: Vec::new(),
            files: BTreeSet::new(),
            notes: Vec::new(),
            shown: Vec::new(),
            remarks: FilterRemarks::default(),
        }
    }

    fn take(&mut self, jobs: &Jobs, mut picture: Image) -> Result<()> {
        let job = picture.version.as_ref().and_then(|version| jobs.by_source.get(&version.source));
        let job = job
            .ok_or_else(|| Failure::new(Code::Internal, "the picture has no source", "please report this"))?;

        let file = picture.hash;
        let is_new = self.album.images_of_blob(&file).is_empty() && self.files.insert(file);
        let top = self.stacks.top_above(&file).unwrap_or(file);
        let wanted_top = if jobs.kind == EditKind::Show { job.photo } else { file };
        if !is_new && top != wanted_top {
            let why = "the result is the same file as another image of the album";
            return Err(Failure::new(Code::Exists, why, "change the recipe a little"));
        }

        match jobs.kind {
            EditKind::Show => {
                self.edits.check_hide_counts(&picture)?;
                self.show(job, file)?;
            }
            EditKind::Separate => {
                picture.version = None;
                if is_new {
                    self.copy_note(Field::Turn, &job.base, file);
                    self.copy_note(Field::Place, &job.photo, file);
                }
            }
        }
        self.images.push((job.name.clone(), picture));
        Ok(())
    }

    fn show(&mut self, job: &Job, file: BlobHash) -> Result<()> {
        if self.choose(job, file)? {
            self.remarks.edited.push(job.name.clone());
        }
        self.shown.extend(job.lineage.clone());
        self.copy_note(Field::Turn, &job.base, file);
        Ok(())
    }

    fn show_original(&mut self, job: &Job) -> Result<()> {
        self.choose(job, job.photo)?;
        self.remarks.unedited.push(job.name.clone());
        Ok(())
    }

    /// Returns whether that takes a note.
    fn choose(&mut self, job: &Job, file: BlobHash) -> Result<bool> {
        // Somebody may have cropped the photo while the pictures were made.
        if let Some(edit) = self.edits.undone_by(self.stacks, job.photo, job.lineage.as_ref()) {
            return Err(self.edits.refusal(&job.name, edit));
        }

        let choice = notes_to_show(self.album, self.stacks, vec![(job.photo, file)]);
        let is_new_choice = !choice.is_empty();
        self.notes.extend(choice);
        Ok(is_new_choice)
    }

    fn copy_note(&mut self, field: Field, from: &BlobHash, to: BlobHash) {
        let value = self.album.noted(from, field);
        if value != self.album.noted(&to, field) {
            self.notes.push(Note::of_file(to, field, value.map(str::to_owned), clock_ms()).into());
        }
    }
}
