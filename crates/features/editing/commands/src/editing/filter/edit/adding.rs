//! Adds the finished pictures of an edit to the album, with their notes, as one command.

use crdt::fact::Image;
use crdt::note::{Field, Note};
use node::photos::photo::turn_with_photo;
use node::stacks::Stacks;

use super::catching_up::{changed_meanwhile, choices_of};
use super::job::Job;
use super::{Attention, Editing};
use crate::editing::filter::EditKind;
use crate::editing::filter::making::NamedImages;
use crate::editing::filter::report::FilterRemarks;
use crate::editing::filter::{FailedVersion, FilteredImages, KnownVersion};
use albums_commands::images::adding::{
    IfKnown, admit_made_images, entries_of, note_stored, read_stacks, start_adding_and_removing, stored_files,
};
use albums_commands::images::replaced_edits;
use albums_commands::images::replaced_edits::choices_in;
use albums_commands::notes::in_sight::InSight;
use albums_commands::notes::set_top::notes_to_show;
use commands_core::entrances::announcements::{HideWarning, Publication};
use commands_core::outsiders::cuts::{Edits, Lineage, has_hide};
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::prelude::*;
use commands_core::selection::twins::photo_of_edit;

pub(super) async fn add(
    node: &Handle,
    editing: &Editing,
    jobs: Vec<Job>,
    pictures: NamedImages,
    mut report: FilteredImages,
) -> Result<FilteredImages> {
    let Editing { album: id, kind, attention, .. } = *editing;
    // Whoever names a picture means to keep it after the next edit.
    let has_own_name = editing.new_name.is_some();
    let in_sight = editing.in_sight.clone();
    let stacks = read_stacks(node, id).await?;
    let admitted = admit_made_images(node, id, &pictures).await?;
    let jobs: BTreeMap<BlobHash, Job> = jobs.into_iter().map(|job| (job.source.hash, job)).collect();

    let start_adding = move |node: &mut Node| {
        let album = album_here(node, id)?;
        let mut addition = Addition::new(album, &stacks, has_own_name);
        for (name, picture) in pictures {
            if let Err(failure) = addition.take(kind, &jobs, picture, &in_sight) {
                report.failed.push(FailedVersion::new(name, failure));
            }
        }
        for job in jobs.values().filter(|job| job.shows_original) {
            if attention == Attention::Many && job.known_choices == [job.photo] {
                addition.remarks.unchanged.push(job.name.clone());
                continue;
            }

            // The user's choice of the original would let outsiders see what another album hides, and nobody was asked.
            let outcome = match HiddenParts::in_other_albums(node, album).withheld_by(job.photo, job.photo) {
                Some(uncovered) => Err(uncovered.withholding()),
                None => addition.show_original(job),
            };
            if let Err(failure) = outcome {
                report.failed.push(FailedVersion::new(job.name.clone(), failure));
            }
        }

        let Addition { mut images, notes, mut remarks, shown, .. } = addition;
        if has_own_name {
            replaced_edits::mark_as_made_to_keep(&mut images, &notes);
        } else {
            replaced_edits::mark_as_made_to_show(album, &mut images, &notes);
        }
        let mut replaced = replaced_edits::find_replaced(node, album, &stacks, &images, &notes);

        // The members on the stage go on looking at its picture.
        let on_stage = node.stages.of(&id).and_then(|stage| stage.show()).map(|show| show.image);
        let entries_on_stage = on_stage.map(|picture| album.images_of_blob(&picture)).unwrap_or_default();
        replaced.retain(|entry| entries_on_stage.iter().all(|view| view.id != *entry));

        let again = if has_own_name {
            Default::default()
        } else {
            ShownAgain::take_from(&mut images, node, album, &notes)
        };
        if attention == Attention::Previewed && kind == EditKind::Show && !notes.is_empty() {
            // The editor's picture may show what the one on a link has cropped away.
            report.replacement_seen_by =
                Publication::showing_edits_of(node, album, jobs.values().map(|job| job.photo));
        }
        remarks.replaced = replaced.iter().filter_map(|entry| album.shown_name(entry)).collect();

        match kind {
            _ if images.is_empty() && again.entries.is_empty() => {}
            EditKind::Show if has_hide(&report.recipe) => remarks.hide = HideWarning::of(node, album, &shown),
            EditKind::Show => {}
            EditKind::Separate => {
                remarks.public_links =
                    Publication::following(node, album).iter().map(Publication::short_text).collect()
            }
        }

        let ShownAgain { entries, earlier_entries, known, files } = again;
        report.already.extend(known);
        note_stored(node, files)?;
        let (notes, replaced) = ([entries, notes].concat(), [replaced, earlier_entries].concat());

        let (outcome, durable) =
            start_adding_and_removing(node, id, images, IfKnown::LeaveOut, notes, replaced, &admitted)?;
        Ok::<_, Failure>((report, remarks, outcome, durable))
    };
    let (mut report, remarks, outcome, durable) = node.with(start_adding).await??;
    wait_until_stored(durable).await?;

    let describe = move |node: &Snapshot| {
        report.already.extend(outcome.known.into_iter().map(KnownVersion::from));
        report.made = entries_of(node, album_here(node, id)?, &outcome.added);
        report.remarks = remarks;
        report.command = outcome.command.map(|command| command.hex());
        Ok(report)
    };
    node.read_snapshot(describe).await?
}

/// The entry of a picture that a note of this time shows. The same time marks it as made to be shown, so that it merges with other
/// edits. A known file keeps its name, since entries of one name show as one.
pub(super) fn entry_to_show(album: &Album, picture: &Image, at: u64) -> Fact {
    let known = album.entries_from(&picture.hash).next().filter(|(_, known, _)| known.hash == picture.hash);
    let name = known.map_or_else(|| picture.name.clone(), |(_, known, _)| known.name);
    Fact::Image(Image { name, at, ..picture.clone() })
}

/// The pictures that the album has already, and that a command shows. Each gets a new entry in place of the user's earlier one, or it
/// would count as picked, and not merge.
#[derive(Default)]
struct ShownAgain {
    entries: Vec<Fact>,
    earlier_entries: Vec<crdt::FactId>,
    known: Vec<KnownVersion>,
    files: BTreeSet<BlobHash>,
}

impl ShownAgain {
    fn take_from(pictures: &mut NamedImages, node: &Snapshot, album: &Album, notes: &[Fact]) -> Self {
        let known = choices_in(notes).filter(|choice| album.has_file(&choice.picture));
        let times: BTreeMap<BlobHash, u64> = known.map(|choice| (choice.picture, choice.at)).collect();

        let mut again = ShownAgain::default();
        for (source, picture) in pictures.extract_if(.., |(_, picture)| times.contains_key(&picture.hash)) {
            let views = album.images_of_blob(&picture.hash);
            let is_own_edit = |view: &&crdt::ImageView| {
                Some(view.user) == node.user() && photo_of_edit(album, &view.image).is_some()
            };
            again.earlier_entries.extend(views.iter().filter(is_own_edit).map(|view| view.id));
            again.entries.push(entry_to_show(album, &picture, times[&picture.hash]));

            let name = views.into_iter().next().map_or_else(|| picture.name.clone(), |view| view.name);
            again.known.push(KnownVersion { source, name, hash: picture.hash.into() });
            again.files.extend(stored_files([&picture].into_iter()));
        }
        again
    }
}

/// What the command is about to write.
struct Addition<'a> {
    album: &'a Album,
    stacks: &'a Stacks,
    /// Whether the user has named the picture.
    has_own_name: bool,
    edits: Edits<'a>,
    images: NamedImages,
    files: BTreeSet<BlobHash>,
    notes: Vec<Fact>,
    /// The edits that photos show afterwards.
    shown: Vec<Lineage>,
    remarks: FilterRemarks,
}

impl<'a> Addition<'a> {
    fn new(album: &'a Album, stacks: &'a Stacks, has_own_name: bool) -> Self {
        Addition {
            album,
            stacks,
            has_own_name,
            edits: Edits::of(album),
            images: Vec::new(),
            files: BTreeSet::new(),
            notes: Vec::new(),
            shown: Vec::new(),
            remarks: FilterRemarks::default(),
        }
    }

    fn take(
        &mut self,
        kind: EditKind,
        jobs: &BTreeMap<BlobHash, Job>,
        mut picture: Image,
        in_sight: &InSight,
    ) -> Result<()> {
        let job = picture.version.as_ref().and_then(|version| jobs.get(&version.source));
        let job = job
            .ok_or_else(|| Failure::new(Code::Internal, "the picture has no source", "please report this"))?;

        let file = picture.hash;
        let is_new = self.album.images_of_blob(&file).is_empty() && self.files.insert(file);
        let top = self.stacks.top_above(&file).unwrap_or(file);
        let wanted_top = if kind == EditKind::Show { job.photo } else { file };
        if !is_new && top != wanted_top {
            let why = "the result is the same file as another image of the album";
            return Err(Failure::new(Code::Exists, why, "change the recipe a little"));
        }

        match kind {
            EditKind::Show => {
                self.edits.check_hide_counts(&picture)?;
                self.show(job, file)?;
            }
            EditKind::Separate => {
                picture.version = None;
                if is_new && !self.has_own_name {
                    picture.name = self.free_name(&job.name, &picture.name);
                }
                if is_new {
                    self.copy_turn_and_date(job, &picture, in_sight);
                    self.copy_note(Field::Place, &job.photo, file);
                }
            }
        }
        self.images.push((job.name.clone(), picture));
        Ok(())
    }

    /// `lake-2.jpg` for a new photo that is made of `lake.heic`. It gets the ending of `file_name`, which tells its recipe.
    fn free_name(&self, photo_name: &str, file_name: &str) -> String {
        let stem = photo_name.rsplit_once('.').map_or(photo_name, |(stem, _)| stem);
        let ending = file_name.rsplit('.').next().unwrap_or_default();

        let is_taken = |name: &String| {
            !matches!(self.album.image_named(name), crdt::Found::None)
                || self.images.iter().any(|(_, new)| new.name == *name)
        };
        let free =
            (2..u32::MAX).map(|number| format!("{stem}-{number}.{ending}")).find(|name| !is_taken(name));
        free.filter(|name| crdt::name::image_name(name).is_ok()).unwrap_or_else(|| file_name.to_owned())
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
        if choices_of(&self.edits, job.photo) != job.known_choices {
            return Err(changed_meanwhile(&job.name));
        }

        let choice = notes_to_show(self.album, self.stacks, vec![(job.photo, file)]);
        let is_new_choice = !choice.is_empty();
        self.notes.extend(choice);
        Ok(is_new_choice)
    }

    fn copy_turn_and_date(&mut self, job: &Job, picture: &Image, in_sight: &InSight) {
        let Some((photo, seen)) = in_sight.photo_of(self.stacks, job.photo) else {
            return self.copy_note(Field::Turn, &job.base, picture.hash);
        };

        let turn = turn_with_photo(self.album, &job.base, &photo, seen.turn());
        self.note(picture.hash, Field::Turn, (turn > 0).then(|| turn.to_string()).as_deref());
        if seen.taken != picture.taken {
            self.note(picture.hash, Field::Taken, seen.taken.as_deref());
        }
    }

    fn copy_note(&mut self, field: Field, from: &BlobHash, to: BlobHash) {
        self.note(to, field, self.album.noted(from, field));
    }

    fn note(&mut self, file: BlobHash, field: Field, value: Option<&str>) {
        if value != self.album.noted(&file, field) {
            self.notes.push(Note::of_file(file, field, value.map(str::to_owned), clock_ms()).into());
        }
    }
}
