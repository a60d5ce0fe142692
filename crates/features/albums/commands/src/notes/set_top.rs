//! `set-top`: chooses which picture a stack shows.
//!
//! Effects of `set-top`: none.

use crdt::note::{Field, Note};
use node::stacks::{self, Stacks};

use super::writing::{NotedImages, write_notes};
use commands_core::entrances::announcements::HideWarning;
use commands_core::outsiders::cuts::Edits;
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::SelectFlags;

/// Show a version in place of its original, or the original again
///
/// All members and guests then see the chosen picture in the gallery. No file changes, and the ratings, comments and
/// caption stay with the photo. If the version is removed, members see the original again. Guests and links get the
/// original only after somebody has chosen it. That includes a photo of which another of your albums hides a part.
///
/// If the picture that you name shows something that the current edit crops or hides, the command asks you first. If you
/// select photos with a pattern or with flags, such photos are skipped and listed in the output.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype set-top --filter enhance
  /setTop dusk.jpg")]
pub struct SetTop {
    /// Names of versions or originals, or patterns; one image of each stack
    #[arg(value_name = "NAME")]
    pub names: Vec<String>,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Command for SetTop {
    const NAME: &str = "set-top";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::CutParts(|request, label, node| {
        let album = node.album(label)?;
        let stacks = stacks::current(node, album);
        let edits = Edits::of(album);

        let pictures = request.picked_pictures(node, album)?.into_iter();
        let elsewhere = HiddenParts::in_other_albums(node, album);
        let released = |file| (!stacks.is_beneath(&file)).then(|| elsewhere.withheld_by(file, file))?;

        // The yes lifts the boxes of other albums too, so a mere crop must not stand in their place in the question.
        let uncovered_by = |file| {
            UncoveredPhoto::gravest(edits.uncovered_by_file(&stacks, file).into_iter().chain(released(file)))
        };
        Ok(pictures.filter_map(uncovered_by).collect())
    });
    selects_by!(select, harmless);
    completes_names_in!(names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("set-top", |page| {
        Ok(SetTop { names: Vec::new(), select: page.select()? }.in_album(page.album()?).into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let which =
            ImageChoice { names: self.names, select: self.select }.refuse_if_empty("\0/setTop dusk.jpg")?;

        write_notes(call.node, call.album, Field::Top, move |node, album, plan| {
            let stacks = stacks::current(node, album);
            let edits = Edits::of(album);
            let elsewhere = HiddenParts::in_other_albums(node, album);
            let picked = picked_files(album, &which);
            let mut skipped = BTreeSet::new();
            let mut chosen = BTreeMap::new();
            for view in which.find(node, album)? {
                let file = view.image.hash;
                let top = top_for(album, &stacks, &view)?;
                let is_released = file == top && elsewhere.withheld_by(file, top).is_some();
                let undoes_cut = || edits.undone_by(&stacks, top, edits.lineage(file).as_ref()).is_some();
                if !picked.contains(&file) && (is_released || undoes_cut()) {
                    skipped.insert(top);
                    continue;
                }

                if let Some((other, name)) = chosen.insert(top, (file, view.name.clone()))
                    && other != file
                {
                    let message = format!("{name} and {} are of one stack", view.name);
                    return Err(Failure::new(
                        Code::Usage,
                        message,
                        "name the one that is to be shown; \0/filter NAME classic 0% --show takes a look off",
                    ));
                }
                if let Some(photo) = album.images_of_blob(&top).first() {
                    let has_alternative = || !stacks.others([top], stacks::Reach::Beneath).is_empty();
                    if is_released {
                        // The time of this note lets outsiders see the photo, although another album hides a part of it.
                        plan.write(photo, "", None);
                    } else if file == top && picked.contains(&file) && has_alternative() {
                        plan.choose_none(album, photo);
                    } else {
                        plan.set(album, photo, (file != top).then(|| file.hex()));
                    }
                }

                // This choice also replaces one that was made for the RAW before its photo came.
                for other in stacks.others([top], stacks::Reach::PairBeneath) {
                    let was_chosen = album.noted(&other, Field::Top).is_some();
                    if was_chosen && let Some(entry) = album.images_of_blob(&other).first() {
                        plan.set(album, entry, None);
                    }
                }
            }

            let unchanged = skipped.iter().filter(|top| !chosen.contains_key(*top));
            plan.reply.kept_edits =
                unchanged.filter_map(|top| Some(album.images_of_blob(top).pop()?.name)).collect();
            let with_box = chosen.iter().filter(|(top, (file, _))| file != *top && edits.hides(*file));
            let covered: Vec<_> = with_box.filter_map(|(_, (file, _))| edits.lineage(*file)).collect();
            plan.reply.hide = HideWarning::of(node, album, &covered);
            Ok(())
        })
        .await
    }
}

impl Typed for SetTop {
    arguments_are!([Many(Image)]);
    asks_as_typed!();
}

impl SetTop {
    /// The pictures that will be shown even if they undo a cut.
    pub(crate) fn picked_pictures(&self, node: &Snapshot, album: &Album) -> Result<BTreeSet<BlobHash>> {
        let which = ImageChoice { names: self.names.clone(), select: self.select.clone() };
        let picked = picked_files(album, &which);
        let stacks = stacks::current(node, album);

        let mut pictures = BTreeSet::new();
        for view in which.find(node, album)?.iter().filter(|view| picked.contains(&view.image.hash)) {
            top_for(album, &stacks, view)?;
            pictures.insert(view.image.hash);
        }
        Ok(pictures)
    }
}

/// The files that the user has named, or clicked on. Only these may undo a crop.
fn picked_files(album: &Album, which: &ImageChoice) -> BTreeSet<BlobHash> {
    // `--rating` chooses by the ids of entries too, but nobody has clicked on those.
    match &which.select.ids {
        Some(ids) if which.names.is_empty() && which.select.rating.is_none() => {
            ids.iter().map(|(file, _)| *file).collect()
        }
        _ => which.names.iter().filter_map(|name| Some(image_named(album, name).ok()?.image.hash)).collect(),
    }
}

fn top_for(album: &Album, stacks: &Stacks, view: &crdt::ImageView) -> Result<BlobHash> {
    let file = view.image.hash;
    let top = if stacks.is_beneath(&file) { stacks.top_to_stand_for(album, &file) } else { Some(file) };
    top.ok_or_else(|| {
        let message = format!("{} is neither a photo nor a version of one", view.name);
        Failure::new(Code::Usage, message, "\0/info lists the files of a stack")
    })
}

/// The notes by which versions are shown as they are added. Each comes after a file of its stack that is in the album already.
pub fn notes_to_show(album: &Album, stacks: &Stacks, versions: Vec<(BlobHash, BlobHash)>) -> Vec<Fact> {
    let notes = versions.into_iter().filter_map(|(of_stack, version)| {
        let top = stacks.top_above(&of_stack).unwrap_or(of_stack);
        let value = (version != top).then(|| version.hex());

        // The same choice again settles choices that were made apart.
        let has_rival = album.unreplaced_values(&top, Field::Top).len() > 1;
        (has_rival || album.noted(&top, Field::Top) != value.as_deref())
            .then(|| Note::of_file(top, Field::Top, value, clock_ms()).into())
    });
    notes.collect()
}
