//! Lets people leave out the ending of an image's name: `/show sunset` for `sunset.jpg`.
//!
//! Commands themselves know only whole names. Before a request runs, [`complete_names`] puts them in, but only for the requests
//! that [`Request::names_to_complete`] lists. Those that delete images or files are not listed: `remove-image`, `move-image`,
//! `purge`, `keep-best` and `free-space`.

use crdt::{Found, ImageView, ShownNames};
use node::view::ambiguous_name_failure;
use unicode_normalization::UnicodeNormalization as _;

use crate::api::StageAct;
use crate::prelude::*;
use crate::selection::image_choice::{looks_like_pattern, removed_image_named};
use crate::selection::select::SelectFlags;

/// Where a command looks for the images that it is given.
#[derive(Clone, Copy)]
enum Among {
    Album,
    Trash,
    AlbumAndTrash,
}

/// The names of images in a request.
struct TypedNames<'a> {
    album: &'a Option<String>,
    names: Vec<&'a mut String>,
    among: Among,
    /// Whether the names after the first may also be the beginning of a text.
    may_be_text: bool,
}

impl<'a> TypedNames<'a> {
    fn new(album: &'a Option<String>, names: impl IntoIterator<Item = &'a mut String>) -> Self {
        Self { album, names: names.into_iter().collect(), among: Among::Album, may_be_text: false }
    }

    /// Of `NAME TEXT…` only the first word is sure to be a name, and a single word is the text. If the last word was quoted, the
    /// others are probably all names.
    fn before_text(album: &'a Option<String>, words: &'a mut [String]) -> Self {
        let is_text_quoted = words.last().is_some_and(|text| text.contains(' '));
        let most = words.len().saturating_sub(1);
        let count = if is_text_quoted { most } else { most.min(1) };
        Self { may_be_text: true, ..Self::new(album, &mut words[..count]) }
    }

    fn among(self, among: Among) -> Self {
        Self { among, ..self }
    }
}

impl Request {
    /// The names in this request whose ending may be left out. A request that is not listed needs whole names.
    fn names_to_complete(&mut self) -> Option<TypedNames<'_>> {
        let names = match self {
            // Looking and saving.
            Self::Picture(request) => {
                TypedNames::new(&request.album, std::iter::once(&mut request.name).chain(&mut request.beside))
            }
            Self::ContactSheet(request) => TypedNames::new(&request.album, &mut request.which.names),
            Self::Locate(request) => TypedNames::new(&request.album, [&mut request.name]),
            Self::Info(request) => TypedNames::new(&request.album, [&mut request.name]),
            Self::Verify(request) => TypedNames::new(&request.album, [&mut request.name]),
            Self::Comments(request) if request.remove.is_none() => {
                TypedNames::new(&request.album, [&mut request.name])
            }
            Self::People(request) => TypedNames::new(&request.album, &mut request.image),
            Self::Similar(request) => TypedNames::new(&request.album, [&mut request.image]),
            Self::Duplicates(request) => TypedNames::new(&request.album, &mut request.names),
            Self::Holders(request) => TypedNames::new(&request.album, &mut request.names),
            Self::Save(request) => TypedNames::new(&request.album, [&mut request.name]),
            Self::SaveImages(request) => TypedNames::new(&request.album, &mut request.which.names),
            Self::Why(request) => {
                TypedNames::new(&request.album, [&mut request.name]).among(Among::AlbumAndTrash)
            }
            Self::Log(request) => {
                TypedNames::new(&request.album, &mut request.image).among(Among::AlbumAndTrash)
            }

            // Changes that lose no image.
            Self::RateImage(request) => TypedNames::new(&request.album, [&mut request.name]),
            Self::RateImages(request) => TypedNames::new(&request.album, &mut request.which.names),
            Self::Filter(request) => TypedNames::new(&request.album, [&mut request.name]),
            Self::FilterAtLab(request) => TypedNames::new(&request.album, [&mut request.name]),
            Self::FilterNamed(request) => TypedNames::new(&request.filter.album, &mut request.names),
            Self::EditPhotos(request) => TypedNames::new(&request.album, &mut request.which.names),
            Self::CopyImage(request) => TypedNames::new(&request.album, &mut request.which.names),
            Self::RenameImage(request) => TypedNames::new(&request.album, &mut request.which.names),
            Self::Turn(request) => TypedNames::new(&request.album, &mut request.which.names),
            Self::Pin(request) => TypedNames::new(&request.album, &mut request.which.names),
            Self::SetCover(request) => TypedNames::new(&request.album, &mut request.name),
            Self::SetTop(request) => TypedNames::new(&request.album, &mut request.names),
            Self::SetDate(request) => TypedNames::new(&request.album, &mut request.names),
            Self::SetPlace(request) => TypedNames::new(&request.album, &mut request.names),
            Self::Tag(request) => TypedNames::new(&request.album, &mut request.names),
            Self::Untag(request) => TypedNames::new(&request.album, &mut request.names),
            Self::NamePerson(request) => TypedNames::new(&request.album, &mut request.names),
            Self::UnnamePerson(request) => TypedNames::new(&request.album, &mut request.names),
            Self::SplitPerson(request) => TypedNames::new(&request.album, &mut request.names),
            Self::Caption(request) => {
                if request.clear {
                    TypedNames::new(&request.album, &mut request.words)
                } else {
                    TypedNames::before_text(&request.album, &mut request.words)
                }
            }
            Self::Comment(request) => TypedNames::before_text(&request.album, &mut request.words),
            Self::Stage(request) => {
                let StageAct::Open { name } = &mut request.act else { return None };
                TypedNames::new(&request.album, [name])
            }
            Self::Restore(request) => TypedNames::new(&request.album, &mut request.names).among(Among::Trash),
            Self::RestoreImages(request) => {
                TypedNames::new(&request.album, &mut request.which.names).among(Among::Trash)
            }

            _ => return None,
        };
        Some(names).filter(|typed| !typed.names.is_empty())
    }
}

/// Adds the endings to the names in a request. A name that fits no image stays, and the command says so.
/// Errors: `ambiguous` if a name fits several images.
pub(crate) async fn complete_names(request: &mut Request, node: &Handle) -> Result<()> {
    let Some(TypedNames { album, names, among, may_be_text }) = request.names_to_complete() else {
        return Ok(());
    };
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
