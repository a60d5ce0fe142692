//! Names that several images have, as when two cameras both write `IMG_0001.JPG`.
//!
//! Such a name means the first of these images, and which that is can change with any sync. So before the prompt sends a request that
//! changes something, it asks [`SharedNames`], which refuses the name and lists the images. For a script the name keeps its meaning,
//! and the reply says whose image that was.
//!
//! Effects of `SharedNames`: none.

use std::cell::LazyCell;

use crdt::{Found, ImageView};
use unicode_normalization::UnicodeNormalization as _;

use crate::prelude::*;
use crate::selection::image_choice::view_of_removed;
use crate::selection::short_names::Among;

/// Most images that are listed for one name, and most names that a reply warns of.
const LISTED_MAX: usize = 8;

/// Asks whether one of these names is shared. It fails with `ambiguous` if so.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SharedNames {
    album: Option<String>,
    names: Vec<String>,
    among: Among,
    are_for_deletion: bool,
}

/// A typed name that several images have.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SharedName {
    name: String,
    /// The image that the name means comes first.
    images: Vec<Namesake>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Namesake {
    /// A name that means only this image.
    name: String,
    author: String,
    /// When it was taken, or else when it was added.
    date: String,
    in_trash: bool,
}

impl SharedNames {
    /// What has to be asked before this request, if it changes images that it names.
    pub fn before(request: &mut Request) -> Option<SharedNames> {
        let changes = request.changes();
        let typed = request.typed_names().filter(|typed| changes || typed.are_for_deletion)?;
        let names: Vec<String> = typed.names.iter().map(|name| name.nfc().collect()).collect();

        let TypedNames { album, among, are_for_deletion, .. } = typed;
        (!names.is_empty()).then(|| SharedNames { album: album.clone(), names, among, are_for_deletion })
    }

    /// What is wrong with the album is for the request itself to say.
    pub async fn find(self, node: &Handle) -> Result<Vec<SharedName>> {
        let read_names = move |node: &Snapshot| {
            let album = node.album(self.album.as_deref()).ok()?;
            let trash = LazyCell::new(|| album.gone());
            let removed_as = |name: &str| {
                let named = trash.iter().filter(|gone| gone.image.name == name);
                let mut views: Vec<ImageView> = named.map(view_of_removed).collect();
                views.sort_by_key(|view| view.name != name);
                views
            };

            let shared = self.names.into_iter().filter_map(|name| {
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
                (views.len() > 1).then(|| SharedName { name, images: views.iter().map(describe).collect() })
            });
            Some(shared.collect())
        };

        Ok(node.read_snapshot(read_names).await?.unwrap_or_default())
    }
}

impl Command for SharedNames {
    const NAME: &str = "shared-names";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Reply = DoneMessage;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Self::Reply> {
        let Some(shared) = self.find(node).await?.into_iter().next() else {
            return reply_done("each name means one image");
        };

        let message =
            format!("{} images are named {:?}, so nothing was done", shared.images.len(), shared.name);
        Err(Failure::new(Code::Ambiguous, message, format!("give one of: {}", list(&shared.images))))
    }
}

impl Namesake {
    fn of(node: &Snapshot, album: &Album, view: &ImageView) -> Self {
        let mut name = view.name.clone();
        if name == view.image.name {
            name = crdt::name_with_digits(&name, &view.image.hash);
        }

        // If the album has this very file twice, that name is the second entry's.
        if matches!(album.image_named(&name), Found::One(other) if other.id != view.id) {
            name = human::short_id(&view.image.hash.hex());
        }

        let date = view.image.taken.clone().unwrap_or_else(|| rfc3339(view.image.at));
        Namesake {
            name,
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

/// One warning for each name, as whole lines.
pub fn notes(shared_names: &[SharedName]) -> String {
    let mut notes = String::new();
    for SharedName { name, images } in shared_names.iter().take(LISTED_MAX) {
        if let Some((meant, others)) = images.split_first() {
            let name = shorten(name, IMAGE_NAME_COLUMNS);
            notes += &format!("warning: {name} was taken to mean {}, not {}\n", meant.text(), list(others));
        }
    }
    notes
}
