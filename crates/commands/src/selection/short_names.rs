//! Lets people leave out the ending of an image's name: `/show sunset` for `sunset.jpg`.
//!
//! Commands themselves know only whole names. Before a request runs, [`complete_names`] puts them in, but only if the command
//! asks for that with `Command::names_to_complete`. Commands that delete images or files do not.

use crdt::{Found, ImageView, ShownNames};
use node::view::ambiguous_name_failure;
use unicode_normalization::UnicodeNormalization as _;

use crate::prelude::*;
use crate::selection::image_choice::{looks_like_pattern, removed_image_named};
use crate::selection::select::SelectFlags;

/// Where a command looks for the images that it is given.
#[derive(Clone, Copy)]
pub(crate) enum Among {
    Album,
    Trash,
    AlbumAndTrash,
}

/// The names of images in a request.
pub struct TypedNames<'a> {
    album: &'a Option<String>,
    names: Vec<&'a mut String>,
    among: Among,
    /// Whether the names after the first may also be the beginning of a text.
    may_be_text: bool,
}

impl<'a> TypedNames<'a> {
    pub(crate) fn new(album: &'a Option<String>, names: impl IntoIterator<Item = &'a mut String>) -> Self {
        Self { album, names: names.into_iter().collect(), among: Among::Album, may_be_text: false }
    }

    /// Of `NAME TEXT…` only the first word is sure to be a name, and a single word is the text. If the last word was quoted, the
    /// others are probably all names.
    pub(crate) fn before_text(album: &'a Option<String>, words: &'a mut [String]) -> Self {
        let is_text_quoted = words.last().is_some_and(|text| text.contains(' '));
        let most = words.len().saturating_sub(1);
        let count = if is_text_quoted { most } else { most.min(1) };
        Self { may_be_text: true, ..Self::new(album, &mut words[..count]) }
    }

    pub(crate) fn among(self, among: Among) -> Self {
        Self { among, ..self }
    }
}

/// A field of a request with one name, several or none.
pub(crate) trait NameField {
    fn names(&mut self) -> Vec<&mut String>;
}

impl NameField for String {
    fn names(&mut self) -> Vec<&mut String> {
        vec![self]
    }
}

impl NameField for Option<String> {
    fn names(&mut self) -> Vec<&mut String> {
        self.iter_mut().collect()
    }
}

impl NameField for Vec<String> {
    fn names(&mut self) -> Vec<&mut String> {
        self.iter_mut().collect()
    }
}

/// Adds the endings to the names in a request. A name that fits no image stays, and the command says so.
/// Errors: `ambiguous` if a name fits several images.
pub(crate) async fn complete_names(request: &mut Request, node: &Handle) -> Result<()> {
    let Some(TypedNames { album, names, among, may_be_text }) = request.names_to_complete() else {
        return Ok(());
    };
    if names.is_empty() {
        return Ok(());
    }

    let label = album.clone();
    let typed_names: Vec<String> = names.iter().map(|name| name.to_string()).collect();

    let look_up = move |node: &Snapshot| -> Result<Vec<Option<String>>> {
        // What is wrong with the album is for the command to say.
        let Ok(album) = node.album(label.as_deref()) else { return Ok(Vec::new()) };

        let is_name = |typed: &String| {
            let is_whole = matches!(album.image_named(typed), Found::One(_));
            is_whole || !matches!(whole_name(node, album, typed, among), Ok(None))
        };
        let is_text = may_be_text && !typed_names.iter().skip(1).all(is_name);
        let count = if is_text { 1 } else { typed_names.len() };
        typed_names[..count].iter().map(|typed| whole_name(node, album, typed, among)).collect()
    };
    let whole_names = node.read_snapshot(look_up).await??;

    for (name, whole_name) in names.into_iter().zip(whole_names) {
        if let Some(whole_name) = whole_name {
            *name = whole_name;
        }
    }
    Ok(())
}

/// The name that `typed` is short for; `None` if it means something as it is, or nothing.
fn whole_name(node: &Snapshot, album: &Album, typed: &str, among: Among) -> Result<Option<String>> {
    let typed: String = typed.nfc().collect();
    if looks_like_pattern(&typed) || !matches!(album.image_named(&typed), Found::None) {
        return Ok(None);
    }

    let mut names = match among {
        Among::Album | Among::AlbumAndTrash => names_in_album(node, album, &typed),
        Among::Trash => Vec::new(),
    };
    if matches!(among, Among::Trash | Among::AlbumAndTrash) {
        let trash = album.gone();
        if !matches!(removed_image_named(&trash, &typed), Found::None) {
            return Ok(None);
        }
        if names.is_empty() {
            let fitting = trash.iter().filter(|view| is_short_for(&typed, &view.name));
            names = fitting.map(|view| view.name.clone()).collect();
        }
    }

    names.sort();
    names.dedup();
    if names.len() > 1 {
        return Err(ambiguous_name_failure(&typed, names));
    }
    Ok(names.pop())
}

fn names_in_album(node: &Snapshot, album: &Album, typed: &str) -> Vec<String> {
    let entries: Vec<_> = album.entry_refs().filter(|entry| is_short_for(typed, entry.name())).collect();
    if entries.is_empty() {
        return Vec::new();
    }
    let shown_names = ShownNames::of(album);
    let mut views: Vec<ImageView> = entries.into_iter().filter_map(|entry| shown_names.view(entry)).collect();

    // People see one photo in a JPEG with its RAW or its film, and in a file that two members added under one name.
    SelectFlags::keep_tops(node, album, &mut views);
    views.sort_by_key(|view| view.name.len());
    crate::selection::twins::keep_one(&mut views);

    views.into_iter().map(|view| view.name).collect()
}

fn is_short_for(typed: &str, name: &str) -> bool {
    !typed.is_empty() && name.rsplit_once('.').is_some_and(|(without_ending, _)| without_ending == typed)
}
