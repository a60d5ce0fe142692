//! Merges a new edit with what others have done to its photo since it began: while the editor was open, during a vote, or while its
//! picture was made. It is the merge that follows a partition, but here a person can be asked about a clash.

use crdt::fact::Image;
use node::stacks::Stacks;

use super::job::Job;
use commands_core::outsiders::cuts::{Edits, Lineage};
use commands_core::prelude::*;

/// What a new edit may do away with, besides the values that it began from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Overruling {
    #[default]
    Nothing,
    /// The cuts that it began from. The editor has asked about these.
    OwnCuts,
    /// The crops of the rivals, for an edit that begins from one of them. The node has asked about these.
    Rivals,
    /// Also what others have changed meanwhile, but never their boxes. The user was asked about the clash.
    Clashes,
}

/// The choices of a photo. If it has none, it shows itself.
pub(super) fn choices_of(edits: &Edits<'_>, photo: BlobHash) -> Vec<BlobHash> {
    let choices = edits.choices(&photo);
    if choices.is_empty() { vec![photo] } else { choices }
}

/// The job that has the changes of this one, and all that the photo has got since.
pub(super) fn catch_up(album: &Album, stacks: &Stacks, mut job: Job, overruling: Overruling) -> Result<Job> {
    let edits = Edits::of(album);
    let choices = choices_of(&edits, job.photo);

    if choices != job.known_choices {
        job = merge(album, stacks, job, overruling)?;
    }

    // The merge has judged the shown picture already. A rival of it is one that the editor has not shown.
    let lacks_cut_of = |choice: &BlobHash| edits.shows_more(job.lineage.as_ref(), *choice);
    let undone = match overruling {
        Overruling::Nothing => edits.undone_by(stacks, job.photo, job.lineage.as_ref()),
        Overruling::OwnCuts => {
            choices.iter().copied().filter(|choice| *choice != job.began_from).find(lacks_cut_of)
        }
        Overruling::Rivals | Overruling::Clashes => None,
    };
    match undone {
        Some(edit) => Err(edits.refusal(&job.name, edit).because(Reason::EditClash)),
        None => Ok(Job { known_choices: choices, ..job }),
    }
}

fn merge(album: &Album, stacks: &Stacks, job: Job, overruling: Overruling) -> Result<Job> {
    let edits = Edits::of(album);
    let outdated = || changed_meanwhile(&job.name);

    let lineage = job.lineage.as_ref().ok_or_else(outdated)?;
    let merged = edits.merge_with_shown(stacks, job.photo, job.began_from, lineage).ok_or_else(outdated)?;
    if merged.has_clash && overruling != Overruling::Clashes {
        let message = format!("somebody has changed the same value of {} meanwhile", job.name);
        return Err(Failure::new(Code::Exists, message, outdated().hint).because(Reason::EditClash));
    }

    let shown: Option<Image> = stacks.shown(album, &job.photo).map(|view| view.image);
    let began_from = shown.as_ref().map_or(job.photo, |edit| edit.hash);
    if edits.value_of(lineage).as_ref() == Some(&merged.edit) {
        return Ok(Job { began_from, ..job });
    }

    let source = album.images_of_blob(&lineage.original).pop().ok_or_else(outdated)?.image;
    let recipe = merged.edit.recipe().map_err(|_| outdated())?;
    if recipe.is_none() && source.hash != job.photo {
        return Err(outdated());
    }
    Ok(Job {
        began_from,
        base_pixels: shown.and_then(|edit| edit.version).map(|version| version.pixels.0),
        lineage: Some(Lineage::new(source.hash, &merged.edit.to_string())),
        shows_original: recipe.is_none(),
        recipe: recipe.unwrap_or_else(|| job.recipe.clone()),
        source,
        ..job
    })
}

/// The failure of an edit that cannot be merged with what has come since.
pub(super) fn changed_meanwhile(photo: &str) -> Failure {
    Failure::new(
        Code::Exists,
        format!("somebody has edited {photo} meanwhile"),
        "look at the photo, and edit it again",
    )
}
