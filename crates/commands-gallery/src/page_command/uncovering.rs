//! The page's command `uncovers`: finds out whether another command would show what a crop or a `hide` leaves out, without carrying
//! it out. The page then asks its user (`core/uncovering.js`).

use node::stacks;

use super::change::{FilterPurpose, FilterWish};
use super::input::{Input, refusal};
use super::list::rule_for;
use super::rule::Work;
use crate::web::downloads::Originals;
use commands_core::outsiders::cuts::{Edits, Lineage};
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::outsiders::uncovering::uncovered_by_request;
use commands_core::prelude::*;
use commands_editing::editing::versions::read_open_recipe;
use commands_editing::editing::versions::sizing::recipe_for;

pub(super) enum Uncovering {
    Found(Vec<UncoveredPhoto>),
    /// The recipe has to be read first, which may take long.
    ByFilter {
        album: Option<String>,
        wish: FilterWish,
    },
}

/// The field `of` names the other command. That gets the other fields and the images.
pub(super) fn uncovers(page: &mut Input<'_>) -> Result<Work> {
    let command: String = page.required("of")?;

    // The picture that is shared has a route of its own, and no command.
    let photos = match command.as_str() {
        "download" => {
            let files = Originals { album: page.album()?, images: page.images()?, stacks: false };
            files.uncovered(page.node).unwrap_or_default()
        }
        "filter" => {
            let uncovering = Uncovering::ByFilter { album: page.album()?, wish: FilterWish::read(page)? };
            return Ok(Work::Uncovering(uncovering));
        }
        _ => {
            let rule = rule_for(&command).ok_or_else(|| refusal("there is no such command".into()))?;
            match rule.read_work(page)? {
                Work::Request(request) => uncovered_by_request(&request, page.node),
                Work::Change(change) => uncovered_by_request(&change.request, page.node),
                Work::Undo(undoing) => undoing.uncovered(page.node),
                Work::Uncovering(_) => Vec::new(),
            }
        }
    };
    Ok(Work::Uncovering(Uncovering::Found(photos)))
}

impl Uncovering {
    pub(crate) async fn run(self, node: &Handle) -> Result<Reply> {
        let uncovered = match self {
            Uncovering::Found(photos) => photos,
            Uncovering::ByFilter { album, wish } => by_editor(node, album, wish).await?,
        };

        let mut reply = Reply::new(reply_done("nothing was changed")?);
        reply.warnings.uncovered = uncovered;
        Ok(reply)
    }
}

/// Only the editor's whole recipe for one image can uncover something. Added steps never do.
async fn by_editor(
    node: &Handle,
    album_label: Option<String>,
    wish: FilterWish,
) -> Result<Vec<UncoveredPhoto>> {
    let FilterWish { images, recipe, purpose, began_from, .. } = wish;
    let is_separate = match purpose {
        FilterPurpose::ReplaceEdit => false,
        FilterPurpose::Separate => true,
        FilterPurpose::AddVersion | FilterPurpose::AddSteps => return Ok(Vec::new()),
    };
    let [image] = &images[..] else { return Ok(Vec::new()) };
    let Some(source) = BlobHash::from_hex(&image.hash) else { return Ok(Vec::new()) };

    // Reading a recipe may decode other photos. No further step uncovers what the source itself does not.
    let label = album_label.clone();
    let find_source = move |node: &Snapshot| {
        let album = node.album(label.as_deref()).ok()?;
        let own = Edits::of(album).uncovered_by_file(&stacks::current(node, album), source);
        // No album knows later what a separate photo was made of, so this is the last chance to ask the other albums.
        own.or_else(|| {
            HiddenParts::in_other_albums(node, album).shown_by_file(source).filter(|_| is_separate)
        })
    };
    if node.read_snapshot(find_source).await?.is_none() {
        return Ok(Vec::new());
    }

    let Ok(recipe) = read_open_recipe(node, album_label.as_deref(), &recipe).await else {
        return Ok(Vec::new());
    };
    let judge = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref()).ok()?;
        let steps = recipe_for(album, &album.images_of_blob(&source).pop()?.image, &recipe).ok()?;
        let stacks = stacks::current(node, album);
        let edits = Edits::of(album);

        let picture = edits.lineage(source).map(|lineage| lineage.followed_by(&steps.to_string()));
        let photo = stacks.top_above(&source).unwrap_or(source);

        // What others have cropped or hidden since the editor was opened stays.
        let merged = began_from.zip(picture.as_ref()).and_then(|(base, new)| {
            let merged = edits.merge_with_shown(&stacks, photo, base, new)?;
            Some(Lineage::new(new.original, &merged.edit.to_string()))
        });
        let picture = merged.or(picture);
        let own = edits.uncovered_by(&stacks, photo, picture.as_ref());
        if !is_separate {
            return own;
        }

        // Only boxes count, because whoever crops the next print out of a scan wants another part of it.
        let own_box = own.filter(|photo| photo.hides);
        own_box.or_else(|| HiddenParts::in_other_albums(node, album).shown_by(source, picture.as_ref()))
    };
    Ok(Vec::from_iter(node.read_snapshot(judge).await?))
}
