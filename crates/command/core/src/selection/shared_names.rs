//! Names that several images have, as when two cameras both write `IMG_0001.JPG`.
//!
//! To the album such a name means the first of these images, and which that is can change with any sync. So the node refuses it in a
//! request that changes something or saves a file, and lists the images.

use std::cell::LazyCell;

use crdt::ImageView;
use node::images::view::unique_name;
use unicode_normalization::UnicodeNormalization as _;

use crate::prelude::*;
use crate::selection::image_choice::view_of_removed;
use crate::selection::short_names::Among;

/// Most images that are listed for one name.
const LISTED_MAX: usize = 8;

/// The names by which a request changes images.
pub struct SharedNames {
    album: Option<AlbumLabel>,
    names: Vec<String>,
    among: Among,
    are_for_deletion: bool,
}

impl SharedNames {
    /// What has to be checked before this request, if it changes images that it names.
    pub fn before(request: &mut Request) -> Option<SharedNames> {
        let changes = request.changes();
        let album = request.album.clone();
        let typed = request
            .typed_names()
            .filter(|typed| changes || typed.are_for_deletion || typed.must_be_unique)?;
        let names: Vec<String> = typed.names.iter().map(|name| name.nfc().collect()).collect();

        let TypedNames { among, are_for_deletion, .. } = typed;
        (!names.is_empty()).then_some(SharedNames { album, names, among, are_for_deletion })
    }

    /// Fails with `ambiguous` if several images have one of the names. What is wrong with the album is for the request itself to say.
    pub async fn refuse(self, node: &Handle) -> Result<()> {
        let read_names = move |node: &Snapshot| {
            let album = node.album(self.album.as_deref()).ok()?;
            let trash = LazyCell::new(|| album.gone());
            let removed_as = |name: &str| {
                let named = trash.iter().filter(|gone| gone.image.name == name);
                let mut views: Vec<ImageView> = named.map(view_of_removed).collect();
                views.sort_by_key(|view| view.name != name);
                views
            };

            self.names.into_iter().find_map(|name| {
                let mut views = if self.among == Among::Trash { Vec::new() } else { album.namesakes(&name) };
                match &views[..] {
                    [] if self.among != Among::Album => views = removed_as(&name),
                    // Another member's image may have got the name only when its namesake was removed.
                    [view] if self.are_for_deletion && Some(view.added_by) != node.user() => {
                        let (author, file) = (view.added_by, view.image.hash);
                        let removed = removed_as(&name).into_iter();
                        views.extend(
                            removed.filter(|other| other.added_by != author && other.image.hash != file),
                        );
                    }
                    _ => {}
                }

                (views.len() > 1).then(|| ambiguous(node, album, &name, &views))
            })
        };
        node.read_snapshot(read_names).await?.map_or(Ok(()), Err)
    }
}

fn ambiguous(node: &Snapshot, album: &Album, name: &str, images: &[ImageView]) -> Failure {
    let mut texts: Vec<String> =
        images.iter().take(LISTED_MAX).map(|view| describe(node, album, view)).collect();
    if images.len() > LISTED_MAX {
        texts.push(format!("and {} more", images.len() - LISTED_MAX));
    }

    let message = format!("{} files are named {name:?}, so nothing was done", images.len());
    Failure::new(Code::Ambiguous, message, format!("give one of: {}", texts.join(", ")))
}

/// `IMG_0001.JPG~7922d7 (bob, 2026-07-14)`: a name that means only this image, and when it was taken, or else added.
fn describe(node: &Snapshot, album: &Album, view: &ImageView) -> String {
    let name = quote_if_needed(&unique_name(album, view));
    let author = shorten(&node.name_of(&view.added_by), USER_NAME_COLUMNS);
    let date = view.image.taken.clone().unwrap_or_else(|| rfc3339(view.image.at));
    let day = clean(&super::entries::day_text(Some(&date))).to_string();
    let place = if album.image(&view.id).is_none() { ", in the trash" } else { "" };
    format!("{} ({author}, {day}{place})", clean(&name))
}
