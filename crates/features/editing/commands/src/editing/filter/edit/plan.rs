//! Decides for each chosen photo which recipe runs on which file.

use std::sync::Arc;

use codec::UndecodedMedia;
use crdt::ImageView;
use filters::Recipe;
use filters::Step;
use filters::edit::Replacing;
use filters::vocabulary::OpenRecipe;
use node::stacks::{self, Stacks};

use super::Attention;
use super::catching_up::choices_of;
use super::job::Job;
use super::recipe::one_recipe;
use crate::editing::filter::EditKind;
use crate::editing::filter::{FailedVersion, FilteredImages, KnownVersion};
use crate::editing::versions::sizing::{
    advise_stronger, offer_stronger, recipe_for, size_of_photo, text_for_report,
};
use crate::editing::versions::upright::{Wording, upright};
use commands_core::arguments::offered_line::offered_line;
use commands_core::common::transfers::{is_within_reach, not_here};
use commands_core::outsiders::cuts::{Edits, Lineage, has_hide};
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::outsiders::left_out::undecoded_kind;
use commands_core::outsiders::{Grant, Outside, Withheld};
use commands_core::prelude::*;

/// What a command is to do with each of its photos.
pub(super) struct EditWish {
    /// What the user has typed.
    pub steps: OpenRecipe,
    pub kind: EditKind,
    pub replacing: Replacing,
    pub attention: Attention,
    pub wording: Wording,
}

pub(super) struct Planner<'a> {
    node: &'a Snapshot,
    album: &'a Album,
    stacks: Arc<Stacks>,
    edits: Edits<'a>,
    wish: EditWish,
}

impl<'a> Planner<'a> {
    pub(super) fn new(node: &'a Snapshot, album: &'a Album, wish: EditWish) -> Self {
        Planner { node, album, stacks: stacks::current(node, album), edits: Edits::of(album), wish }
    }

    /// The report has the photos that get no job. The hint offers a better recipe, if this one will hardly show.
    pub(crate) fn plan(&self, views: Vec<ImageView>) -> (FilteredImages, Vec<Job>, Option<String>) {
        let mut report = FilteredImages { album: self.album.name().to_owned(), ..FilteredImages::default() };
        let is_of_many = self.wish.attention == Attention::Many;
        let mut seen = BTreeSet::new();
        let mut jobs = Vec::new();
        let mut bases = Vec::new();

        for view in views {
            let photo = self.stacks.top_above(&view.image.hash).and_then(|top| self.entry(&top));
            let photo = photo.unwrap_or_else(|| view.clone());
            let base = self.base_of(view, &photo);

            let is_film = undecoded_kind(&photo).is_some_and(UndecodedMedia::is_film);
            // Whoever hides something has to learn that a video still shows it.
            let hides = has_hide(&self.wish.steps.to_string());
            if !seen.insert(base.image.hash) || (is_film && is_of_many && !hides) {
                continue;
            }
            report.total += 1;
            bases.push(base.clone());

            if is_film && self.wish.kind == EditKind::Show {
                report.failed.push(FailedVersion::new(photo.name.clone(), video_refusal(&photo.name, hides)));
            } else if is_of_many && self.wish.kind == EditKind::Show && self.has_steps(&base) {
                report.already.push(KnownVersion {
                    source: photo.name,
                    name: base.name,
                    hash: base.image.hash.into(),
                });
            } else {
                match self.job(&photo, base) {
                    Ok(job) => jobs.push(job),
                    Err(failure) => report.failed.push(FailedVersion::new(photo.name, failure)),
                }
            }
        }

        report.recipe = text_for_report(
            self.album,
            bases.iter().map(|base| &base.image),
            &self.wish.steps,
            self.wish.wording,
        );
        let hint = jobs
            .first()
            .filter(|_| self.wish.wording == Wording::Typed)
            .and_then(|job| self.hint(job, &bases));
        (report, jobs, hint)
    }

    fn hint(&self, first_job: &Job, bases: &[ImageView]) -> Option<String> {
        let text = self.wish.steps.to_string();
        let size_of_base = |base: &ImageView| size_of_photo(self.album, &base.image, self.wish.wording);

        let [base] = bases else { return advise_stronger(&text, bases.iter().map(size_of_base)) };
        let (command, name, flag) = match self.wish.kind {
            EditKind::Show => ("\0/undo and then \0/filter", &first_job.name, "--show"),
            EditKind::Separate => ("\0/filter", &base.name, "--separate"),
        };
        offer_stronger(&text, size_of_base(base), command, &[name.as_str()], &[flag.to_owned()])
    }

    fn entry(&self, file: &BlobHash) -> Option<ImageView> {
        self.album.images_of_blob(file).into_iter().next()
    }

    /// The picture to which the steps are added.
    fn base_of(&self, chosen: ImageView, photo: &ImageView) -> ImageView {
        let is_version_beneath = chosen.image.version.is_some() && chosen.image.hash != photo.image.hash;
        let is_one = self.wish.attention != Attention::Many;
        let is_meant_itself = match self.wish.kind {
            // The editor sends the whole recipe, and the file that it runs on.
            EditKind::Show if self.wish.attention == Attention::Previewed => true,
            EditKind::Show => is_one && is_version_beneath,
            EditKind::Separate => is_one || is_version_beneath,
        };

        if is_meant_itself {
            return chosen;
        }
        self.stacks.shown(self.album, &photo.image.hash).unwrap_or_else(|| photo.clone())
    }

    /// Whether this picture has got the steps already.
    fn has_steps(&self, base: &ImageView) -> bool {
        let edit = self.edits.lineage(base.image.hash).and_then(|lineage| self.edits.value_of(&lineage));
        let is_edited = base.image.version.is_some();

        is_edited
            && edit
                .zip(self.steps_for(base).ok())
                .is_some_and(|(edit, steps)| edit.has_had(&steps, self.wish.replacing))
    }

    fn steps_for(&self, base: &ImageView) -> Result<Recipe> {
        let steps = recipe_for(self.album, &base.image, &self.wish.steps, self.wish.wording)?;
        upright(self.album, &base.image.hash, &steps, self.wish.wording)
    }

    /// A job that shows its picture has yet to catch up (`catching_up.rs`), which also checks that it uncovers nothing.
    pub(super) fn job(&self, photo: &ImageView, base: ImageView) -> Result<Job> {
        let (photo_file, base_file) = (photo.image.hash, base.image.hash);
        let base_pixels = base.image.version.as_ref().map(|version| version.pixels.0);
        let steps = self.steps_for(&base)?;
        let (source, recipe) = match (self.wish.kind, self.wish.attention) {
            (_, Attention::Previewed) => one_recipe(self.album, base, &steps, self.wish.replacing, None),
            (EditKind::Show, _) => {
                one_recipe(self.album, base, &steps, self.wish.replacing, Some(photo_file))
            }
            // A typed recipe keeps its order.
            (EditKind::Separate, _) => (base, None),
        };
        let source = source.image;

        let shows_original =
            self.wish.kind == EditKind::Show && recipe.is_none() && source.hash == photo_file;
        let recipe = recipe.unwrap_or(steps);
        let lineage = self.edits.lineage(source.hash).map(|lineage| lineage.followed_by(&recipe.to_string()));
        if self.wish.kind == EditKind::Separate {
            let undone = self.edits.undone_by(&self.stacks, photo_file, lineage.as_ref());
            self.check_separate(photo, undone, &recipe)?;
            self.check_other_albums(source.hash, lineage.as_ref())?;
        }

        if !shows_original && !is_within_reach(self.node, &source.hash) {
            return Err(not_here(self.node, &source.hash, &source.name));
        }
        Ok(Job {
            name: photo.name.clone(),
            photo: photo_file,
            base: base_file,
            began_from: self.stacks.shown(self.album, &photo_file).map_or(photo_file, |edit| edit.image.hash),
            known_choices: choices_of(&self.edits, photo_file),
            base_pixels: base_pixels.filter(|_| source.hash != base_file),
            hides: has_hide(&self.wish.steps.to_string()),
            shows_original,
            source,
            recipe,
            lineage,
        })
    }

    /// A photo of its own goes out on links, whatever holds for the photo that it was made of.
    fn check_separate(&self, photo: &ImageView, undone: Option<BlobHash>, recipe: &Recipe) -> Result<()> {
        let outside = Outside::with_stacks(self.album, self.stacks.clone(), Grant::default());
        if outside.withholds(&photo.image.hash) == Some(Withheld::Waiting) {
            let why = format!("a visitor has sent {}, and no member has approved it yet", photo.name);
            return Err(Failure::new(Code::Usage, why, "see \0/answers"));
        }

        let Some(edit) = undone else { return Ok(()) };
        let is_intended = match self.wish.attention {
            Attention::Previewed => true,
            // Whoever crops the next print out of a scan wants another part of it.
            Attention::One => !self.edits.hides(edit) && recipe.steps().iter().any(is_new_frame),
            Attention::Many => false,
        };
        if is_intended {
            return Ok(());
        }

        let mut refusal = self.edits.refusal(&photo.name, edit);
        if let Some(edit) = self.entry(&edit).filter(|_| self.edits.lost_cut(&photo.image.hash).is_none()) {
            let offer = offered_line("\0/filter", &[&edit.name, "RECIPE"], &["--separate".to_owned()]);
            refusal.hint = format!("start from the edit: {offer}");
        }
        Err(refusal)
    }

    /// The gallery's editor has asked the user about what other albums hide.
    fn check_other_albums(&self, source: BlobHash, picture: Option<&Lineage>) -> Result<()> {
        if self.wish.attention == Attention::Previewed {
            return Ok(());
        }

        match HiddenParts::in_other_albums(self.node, self.album).shown_by(source, picture) {
            Some(uncovered) => Err(uncovered.refusal()),
            None => Ok(()),
        }
    }
}

/// A video cannot show an edit, so a box would hide nothing in it.
pub(crate) fn video_refusal(video: &str, hides: bool) -> Failure {
    let hint = match hides {
        true => {
            "nothing is hidden; calotype apply FILE NEW.mp4 RECIPE makes a covered copy, which you can add in its place"
        }
        false => "without --show, \0/filter adds a filtered copy beneath the video",
    };
    Failure::new(Code::Usage, format!("{video} is a video, and only photos can show an edit"), hint)
}

fn is_new_frame(step: &Step) -> bool {
    matches!(step, Step::Crop(_) | Step::Unskew(_))
}
