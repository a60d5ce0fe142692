//! Lets people leave out the ending of an image's name: `/show sunset` for `sunset.jpg`.
//!
//! Commands themselves know only whole names. Before a request runs, [`complete_names`] puts them in, if the command
//! has declared its names (`Command::typed_names`). That is never done for commands that delete images or files.
//! All commands get the image that `NAME~MEMBER` means (`name_suffixes.rs`).

use crdt::{Found, ImageView, ShownNames};
use node::images::view::ambiguous_name_failure;
use unicode_normalization::UnicodeNormalization as _;

use crate::arguments::spaced_names::{
    NAME_WORDS_MAX, find_spaced_name, joined_beginnings, spaced_name_failure,
};
use crate::prelude::*;
use crate::selection::image_choice::{looks_like_pattern, removed_image_named};
use crate::selection::name_suffixes::name_by_member;
use crate::selection::select::SelectFlags;

/// Where a command looks for the images that it is given.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Among {
    Album,
    Trash,
    AlbumAndTrash,
}

/// The names of images in a request.
pub struct TypedNames<'a> {
    pub(super) names: Vec<&'a mut String>,
    pub(super) among: Among,
    /// If so, they are never completed.
    pub(super) are_for_deletion: bool,
    /// Whether a name that several images have is refused, although the command changes no album.
    pub(super) must_be_unique: bool,
    /// For `NAME TEXT…`: the first words of the whole line. The names after the first may then also be the beginning of the text.
    words_with_text: Option<Vec<String>>,
}

impl<'a> TypedNames<'a> {
    pub fn new(names: impl IntoIterator<Item = &'a mut String>) -> Self {
        let names = names.into_iter().collect();
        Self {
            names,
            among: Among::Album,
            are_for_deletion: false,
            must_be_unique: false,
            words_with_text: None,
        }
    }

    /// Of `NAME TEXT…` only the first word is sure to be a name, and a single word is the text. If the last word was quoted, the
    /// others are probably all names.
    pub fn before_text(words: &'a mut [String]) -> Self {
        let is_text_quoted = words.last().is_some_and(|text| text.contains(' '));
        let most = words.len().saturating_sub(1);
        let count = if is_text_quoted { most } else { most.min(1) };

        let text = words.iter().skip(1).flat_map(|text| text.split(' '));
        let first_words = words.first().map(String::as_str).into_iter().chain(text).take(NAME_WORDS_MAX);
        let words_with_text = Some(first_words.map(str::to_owned).collect());

        Self { words_with_text, ..Self::new(&mut words[..count]) }
    }

    pub fn among(self, among: Among) -> Self {
        Self { among, ..self }
    }

    pub fn for_deletion(self) -> Self {
        Self { are_for_deletion: true, ..self }
    }

    pub fn unique(self) -> Self {
        Self { must_be_unique: true, ..self }
    }
}

/// A field of a request with one name, several or none.
pub trait NameField {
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
/// Errors: `ambiguous` if a name fits several images; `not_found` if a word may be only a part of a name.
pub async fn complete_names(request: &mut Request, node: &Handle) -> Result<()> {
    let label = request.album.clone();
    let Some(TypedNames { names, among, are_for_deletion, words_with_text, .. }) = request.typed_names()
    else {
        return Ok(());
    };
    if names.is_empty() || (are_for_deletion && !names.iter().any(|name| name.contains('~'))) {
        return Ok(());
    }

    let typed_names: Vec<String> = names.iter().map(|name| name.to_string()).collect();

    let look_up = move |node: &Snapshot| -> Result<Vec<Option<String>>> {
        // What is wrong with the album is for the command to say.
        let Ok(album) = node.album(label.as_deref()) else { return Ok(Vec::new()) };

        if are_for_deletion {
            let by_member =
                |typed: &String| name_by_member(node, album, &typed.nfc().collect::<String>(), among);
            return typed_names.iter().map(by_member).collect();
        }

        let spaced_name = match &words_with_text {
            Some(words) => spaced_name_before_text(node, album, words),
            None => spaced_name_in_list(album, &typed_names, among),
        };
        if let Some(name) = spaced_name {
            return Err(spaced_name_failure(&name));
        }

        let is_name = |typed: &String| {
            let is_whole = matches!(album.image_named(typed), Found::One(_));
            is_whole || !matches!(whole_name(node, album, typed, among), Ok(None))
        };
        let is_text = words_with_text.is_some() && !typed_names.iter().skip(1).all(is_name);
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

/// The name of an image that stands among these names without its quotes. With an added extension, its first word might mean
/// another image: `photo (1).jpg` begins like `photo.jpg`.
fn spaced_name_in_list(album: &Album, names: &[String], among: Among) -> Option<String> {
    if names.len() < 2 {
        return None;
    }

    let trash = if matches!(among, Among::Album) { Vec::new() } else { album.gone() };
    let removed_names: BTreeSet<&str> = trash.iter().map(|image| image.name.as_str()).collect();

    find_spaced_name(names, |text| {
        let text: String = text.nfc().collect();
        removed_names.contains(text.as_str()) || !matches!(album.image_named(&text), Found::None)
    })
}

/// As [`spaced_name_in_list`], at the beginning of `NAME TEXT…`. A text accepts any words, so here the rest of a short or a removed
/// name would not make the command fail either.
fn spaced_name_before_text(node: &Snapshot, album: &Album, words: &[String]) -> Option<String> {
    let is_in_album = |text: &str| !matches!(album.image_named(text), Found::None);
    if is_in_album(&words.first()?.nfc().collect::<String>()) {
        return None;
    }

    let trash = album.gone();
    joined_beginnings(words).find(|text| {
        let text: String = text.nfc().collect();
        let is_in_trash = trash.iter().any(|image| image.name == text || is_short_for(&text, &image.name));
        is_in_album(&text) || is_in_trash || !names_in_album(node, album, &text).is_empty()
    })
}

/// The name that `typed` is short for; `None` if it means something as it is, or nothing.
pub fn whole_name(node: &Snapshot, album: &Album, typed: &str, among: Among) -> Result<Option<String>> {
    let typed: String = typed.nfc().collect();
    if let Some(name) = name_by_member(node, album, &typed, among)? {
        return Ok(Some(name));
    }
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
