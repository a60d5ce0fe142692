//! `set-top`: chooses which picture a stack shows.

use crdt::note::{Field, Note};
use node::stacks::{self, Stacks};

use super::writing::write_notes;
use crate::prelude::*;
use crate::selection::image_choice::ImageChoice;
use crate::selection::select::SelectFlags;

/// Show a version in the place of its original, or the original again
///
/// All members and guests then see it in the gallery. No file changes, and stars, comments and the caption stay with the
/// photo. If the version is removed, members see the original; guests and links only once it is chosen.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype set-top --filter auto
  /setTop dusk.jpg")]
pub struct SetTop {
    #[arg(skip)]
    pub album: Option<String>,
    /// Names of versions or originals, or patterns; one of each stack
    #[arg(value_name = "NAME")]
    pub names: Vec<String>,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Command for SetTop {
    const ACCESS: Access = Access::Visitor;
    selects_by!(select);

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let which =
            ImageChoice { names: self.names, select: self.select }.refuse_if_empty("/setTop dusk.jpg")?;
        write_notes(node, self.album, Field::Top, move |node, album, plan| {
            let stacks = stacks::current(node, album);
            let mut chosen = BTreeMap::new();
            for view in which.find(node, album)? {
                let file = view.image.hash;
                let top = top_for(album, &stacks, &view)?;
                if let Some((other, name)) = chosen.insert(top, (file, view.name.clone()))
                    && other != file
                {
                    let message = format!("{name} and {} are of one stack", view.name);
                    return Err(Failure::new(Code::Usage, message, "name the one that is to be shown"));
                }
                if let Some(photo) = album.images_of_blob(&top).first() {
                    plan.set(album, photo, (file != top).then(|| file.hex()));
                }

                // This choice also replaces one that was made for the RAW before its photo came.
                for other in stacks.others([top], stacks::Reach::PairBeneath) {
                    let was_chosen = album.noted(&other, Field::Top).is_some();
                    if was_chosen && let Some(entry) = album.images_of_blob(&other).first() {
                        plan.set(album, entry, None);
                    }
                }
            }
            Ok(())
        })
        .await
    }
}

fn top_for(album: &Album, stacks: &Stacks, view: &crdt::ImageView) -> Result<BlobHash> {
    let file = view.image.hash;
    let top = if stacks.is_beneath(&file) { stacks.top_to_stand_for(album, &file) } else { Some(file) };
    top.ok_or_else(|| {
        let message = format!("{} is neither a photo nor a version of one", view.name);
        Failure::new(Code::Usage, message, "/info lists the files of a stack")
    })
}

/// The notes by which versions are shown as they are added. Each comes after a file of its stack that is in the album already.
pub(crate) fn notes_to_show(
    album: &Album,
    stacks: &Stacks,
    versions: Vec<(BlobHash, BlobHash)>,
) -> Vec<Fact> {
    let notes = versions.into_iter().filter_map(|(of_stack, version)| {
        let top = stacks.top_above(&of_stack).unwrap_or(of_stack);
        let value = (version != top).then(|| version.hex());
        (album.noted(&top, Field::Top) != value.as_deref())
            .then(|| Note::of_file(top, Field::Top, value, clock_ms()).into())
    });
    notes.collect()
}
