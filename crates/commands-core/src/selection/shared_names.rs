//! Names that several images have, as when two cameras both write `IMG_0001.JPG`.
//!
//! To the album such a name means the first of these images, and which that is can change with any sync. So the node refuses it in a
//! request that changes something, and lists the images.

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
    album: Option<String>,
    names: Vec<String>,
    among: Among,
    are_for_deletion: bool,
}

struct Namesake {
    /// A name that means only this image.
    name: String,
    author: String,
    /// When it was taken, or else when it was added.
    date: String,
    in_trash: bool,
}

impl SharedNames {
    /// What has to be checked before this request, if it changes images that it names.
    pub fn before(request: &mut Request) -> Option<SharedNames> {
        let changes = request.changes();
        let typed = request.typed_names().filter(|typed| changes || typed.are_for_deletion)?;
        let names: Vec<String> = typed.names.iter().map(|name| name.nfc().collect()).collect();

        let TypedNames { album, among, are_for_deletion, .. } = typed;
        (!names.is_empty()).then(|| SharedNames { album: album.clone(), names, among, are_for_deletion })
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

                let describe = |view| Namesake::of(node, album, view);
                (views.len() > 1).then(|| (name, views.iter().map(describe).collect::<Vec<_>>()))
            })
        };
        let Some((name, images)) = node.read_snapshot(read_names).await? else { return Ok(()) };

        let message = format!("{} images are named {name:?}, so nothing was done", images.len());
        Err(Failure::new(Code::Ambiguous, message, format!("give one of: {}", list(&images))))
    }
}

impl Namesake {
    fn of(node: &Snapshot, album: &Album, view: &ImageView) -> Self {
        let date = view.image.taken.clone().unwrap_or_else(|| rfc3339(view.image.at));
        Namesake {
            name: unique_name(album, view),
            author: node.name_of(&view.added_by),
            date,
            in_trash: album.image(&view.id).is_none(),
        }
    }

    /// `IMG_0001.JPG~7922d7 (bob, 2026-07-14)`
    fn text(&self) -> String {
        let day = self.date.split('T').next().unwrap_or_default();
        let (author, day) = (shorten(&self.author, USER_NAME_COLUMNS), clean(day));
        let place = if self.in_trash { ", in the trash" } else { "" };
        format!("{} ({author}, {day}{place})", clean(&quote_if_needed(&self.name)))
    }
}

fn list(images: &[Namesake]) -> String {
    let mut texts: Vec<String> = images.iter().take(LISTED_MAX).map(Namesake::text).collect();
    if images.len() > LISTED_MAX {
        texts.push(format!("and {} more", images.len() - LISTED_MAX));
    }
    texts.join(", ")
}
