//! The suffixes that tell apart images with one name, as when two cameras both write `IMG_0003.JPG`.
//!
//! Lists give each of these images the digits of its hash: `IMG_0003.JPG~3f0ee2`. People may type a member instead:
//! `IMG_0003.JPG~cleo` is the one that Cleo added.

use std::collections::HashSet;

use crdt::story::GoneView;
use crdt::{Found, ImageView, ShownNames};
use node::images::view::{ambiguous_name_failure, unique_name};

use super::image_choice::removed_image_named;
use super::select::{SHORT_PAGE, users_named};
use super::short_names::Among;
use crate::prelude::*;

/// The album shows the first image of a name without digits. Commands refuse that name, so a list has to add them.
pub(crate) fn add_to_namesakes(album: &Album, views: &mut [ImageView]) {
    // For a long list, one pass over the album is quicker than a search for each name.
    let shown_names = (views.len() > SHORT_PAGE).then(|| ShownNames::of(album));
    let repeated: Option<HashSet<&str>> = shown_names.as_ref().map(|names| names.repeated(album).collect());

    for view in views {
        let may_be_shared = repeated.as_ref().is_none_or(|names| names.contains(view.name.as_str()));
        if may_be_shared && album.namesakes(&view.name).len() > 1 {
            view.name = unique_name(album, view);
        }
    }
}

/// For `NAME~MEMBER`, the name with digits of the image that this member added. `None` for any other text, also for one that is the
/// name of an image as it is.
/// Errors: `ambiguous` if the member added several images with that name; `not_found` if only others added one.
pub(super) fn name_by_member(
    node: &Snapshot,
    album: &Album,
    typed: &str,
    among: Among,
) -> Result<Option<String>> {
    // Both the name and the member may have a `~` of their own.
    let split_at = |(position, _): (usize, &str)| {
        let users = users_named(node, album, &typed[position + 1..], String::new(), "").ok()?;
        Some((&typed[..position], &typed[position + 1..], users))
    };
    let Some((name, member, users)) = typed.match_indices('~').find_map(split_at) else {
        return Ok(None);
    };

    let trash = if among == Among::Album { Vec::new() } else { album.gone() };
    let is_in_album = among != Among::Trash && !matches!(album.image_named(typed), Found::None);
    if is_in_album || !matches!(removed_image_named(&trash, typed), Found::None) {
        return Ok(None);
    }

    let live = if among == Among::Trash { Vec::new() } else { album.namesakes(name) };
    let removed: Vec<&GoneView> = trash.iter().filter(|gone| gone.image.name == name).collect();
    if live.is_empty() && removed.is_empty() {
        return Ok(None);
    }

    // `namesakes` has only the first entry of each file, and the member may have added the same file later.
    let entry_of_member = |first: &ImageView| {
        let mut entries = album.images_of_blob(&first.image.hash).into_iter();
        entries.find(|entry| entry.image.name == name && users.contains(&entry.added_by))
    };
    let mut names: Vec<String> =
        live.iter().filter_map(entry_of_member).map(|entry| unique_name(album, &entry)).collect();
    if names.is_empty() {
        let of_member = removed.into_iter().filter(|gone| users.contains(&gone.added_by));
        names.extend(of_member.map(|gone| crdt::name_with_digits(name, &gone.image.hash)));
    }

    match names.len() {
        0 => {
            let hint = format!("\0/getImages --name {} shows who did", quote_if_needed(name));
            Err(Failure::new(Code::NotFound, format!("{member} added no image {name:?}"), hint))
        }
        1 => Ok(names.pop()),
        _ => Err(ambiguous_name_failure(typed, names)),
    }
}
