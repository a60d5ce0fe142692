//! An album's images as commands show them. The album itself knows an image as an [`ImageView`]. An [`ImageEntry`] adds what only
//! this node knows: the name by which the author is shown, whether the bytes are here, and whether the image was checked. Entries
//! are the JSON of replies. `lookup` finds albums and images by what the user typed.

mod lookup;
mod words;

use crdt::note::RoughDate;
use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::ids::Hex;
use crdt::fact::Role;
use crdt::id::AlbumId;
use crdt::id::{BlobHash, UserId};
use crdt::{Album, ImageView};
use serde::{Deserialize, Serialize};

use crate::custody::Custody;
use crate::run::{Snapshot, rfc3339};
use crate::stacks::StackPlace;

#[doc(inline)]
pub use crate::custody::Losses;
pub use lookup::{
    LAST_CHANGED_ALBUM, NO_ALBUM, NamedAlbum, ambiguous_name_failure, image_named, pick_album,
    pick_album_here,
};
pub use lookup::{similar_image_hint, unique_name};
pub use words::{CommentEntry, comment_entries, describe};

/// An image in a reply. A *version* is an image that was made from another one, its original, by a recipe of filters.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ImageEntry {
    /// The name, with `~` and 6 hex digits if several images have it.
    pub name: String,
    /// BLAKE3 hash of the bytes, hex.
    pub hash: Hex<BlobHash>,
    /// Size in bytes.
    pub size: u64,
    /// In a list of all albums: those that have it. The other keys tell of the first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub albums: Vec<HoldingAlbum>,
    /// Width in pixels; `null` for entries that were added without a file.
    pub width: Option<u32>,
    pub height: Option<u32>,
    /// Media type; `null` for entries that were added without a file.
    pub media: Option<String>,
    /// Name of the member who first added it.
    pub author: String,
    /// Name of the member who brought it back, if that is not the author. They can remove it in the author's place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored_by: Option<String>,
    /// When it was added, RFC 3339 UTC, by the author's clock.
    pub added: String,
    /// When the photo was taken, by the camera's clock or as a member mended it, without a time zone.
    pub taken: Option<String>,
    /// If only the decade, the year or the month is known: `1960s`, `1965` or `1965-07`. Then `taken` is a time on its first day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taken_roughly: Option<String>,
    pub rating: Rating,
    /// For a version: hash of its original, hex.
    pub version_of: Option<String>,
    /// Its place among the files that belong with it. Only lists and details tell it, since it takes a look at the whole album.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stack: Option<Box<StackPlace>>,
    /// For a version: name of its original, if that is in the album.
    pub source: Option<String>,
    /// In a list, for a version whose original has left the album: the name that this had.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removed_source: Option<String>,
    /// For a version: its recipe in normal form.
    pub recipe: Option<String>,
    /// For a version: whether its recipe gives this file; `null` if that was not checked here.
    pub verified: Option<bool>,
    /// Whether only a part of the file can be decoded.
    pub damaged: bool,
    /// Whether its bytes are here.
    pub local: bool,
    /// Number of machines that are known to have its bytes, this one included.
    #[serde(default)]
    pub copies: u32,
    /// Whether no machine of a member has the original.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lost: bool,
    /// Whether its bytes are fetched only when they are needed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub preview_only: bool,
    /// `ready`, `fetching` or `missing`.
    pub state: Cow<'static, str>,
    /// By how many degrees it is shown turned, clockwise. `width` and `height` are those of the file.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub turn: u16,
    /// The title of its photo's chapter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chapter: Option<String>,
    /// Lists have this key and the next only where there is something; see [`describe`].
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "words::present")]
    pub caption: Option<Option<String>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tags: Option<Vec<String>>,
    /// Who is in it. Plain lists leave them out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub people: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub comments: Option<Vec<CommentEntry>>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HoldingAlbum {
    pub name: String,
    pub id: Hex<AlbumId>,
}

impl ImageEntry {
    /// Whether it was added with a file of which no copy is known. It need not be lost.
    pub fn lacks_copy(&self) -> bool {
        !self.local && self.copies == 0 && self.media.is_some()
    }
}

fn is_zero(degrees: &u16) -> bool {
    *degrees == 0
}

/// Finding the name of a removed file may read the whole album, so all are found at once.
fn name_removed_sources(album: &Album, entries: &mut [ImageEntry]) {
    let removed_source = |entry: &ImageEntry| {
        BlobHash::from_hex(entry.version_of.as_ref().filter(|_| entry.source.is_none())?)
    };

    let files: std::collections::BTreeSet<BlobHash> = entries.iter().filter_map(removed_source).collect();
    if files.is_empty() {
        return;
    }

    let names = album.names_of(&files);
    for entry in entries {
        entry.removed_source = removed_source(entry).and_then(|file| names.get(&file).cloned());
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Rating {
    /// The average; `null` if nobody has rated the image.
    pub mean: Option<f64>,
    pub count: u64,
    /// The stars that this user gave.
    pub mine: Option<u8>,
}

/// What is looked up once for all entries of a list.
struct Holdings<'a> {
    custody: Custody<'a>,
    losses: Losses<'a>,
    leaves_out_any: bool,
}

impl<'a> Holdings<'a> {
    fn of(node: &'a Snapshot, album: &'a Album) -> Self {
        let (engine, policy) = (&node.engine, node.engine.policy());
        let keeps_all = !policy.previews_only.contains(&album.id()) && policy.freed.is_empty();
        Holdings {
            custody: Custody::of(node, album),
            losses: Losses::new(engine, &node.known_devices, album),
            leaves_out_any: !keeps_all || engine.lacks_room_for_any(),
        }
    }
}

impl Snapshot {
    /// This home's user; `None` without an account.
    pub fn user(&self) -> Option<UserId> {
        self.account.as_ref().map(|account| account.certificate.user())
    }

    pub fn image_entry(&self, album: &Album, view: &ImageView) -> ImageEntry {
        self.image_entry_by(album, view.clone(), self.name_of(&view.added_by), &Holdings::of(self, album))
    }

    /// Like [`Self::image_entry`] for many images. Each author's name is looked up only once, since that takes longer than all
    /// the rest.
    pub fn image_entries(&self, album: &Album, views: Vec<ImageView>) -> Vec<ImageEntry> {
        let (mut authors, holdings) = (BTreeMap::new(), Holdings::of(self, album));
        let entry = |view: ImageView| {
            let author = authors.entry(view.added_by).or_insert_with(|| self.name_of(&view.added_by));
            self.image_entry_by(album, view, author.clone(), &holdings)
        };
        let mut entries: Vec<ImageEntry> = views.into_iter().map(entry).collect();
        name_removed_sources(album, &mut entries);
        entries
    }

    fn image_entry_by(
        &self,
        album: &Album,
        view: ImageView,
        author: String,
        holdings: &Holdings<'_>,
    ) -> ImageEntry {
        let image = &view.image;
        let local = self.engine.is_here(&image.hash);
        let state = match (local, self.engine.is_fetching(&image.hash)) {
            (true, _) => "ready",
            (false, true) => "fetching",
            (false, false) => "missing",
        };
        let (shape, version) = (image.shape.as_ref(), image.version.as_deref());
        let source = version.and_then(|version| album.images_of_blob(&version.source).into_iter().next());
        let restorer =
            (view.user != view.added_by && album.carried_by(&view.id).is_none()).then_some(view.user);
        let tags: Vec<String> = album.tags(&image.hash).map(str::to_owned).collect();
        let copies = holdings.custody.verdict_of_homes(&image.hash).homes;
        let lost = copies == 0 && self.whole_home().is_some() && holdings.losses.is_lost(&view);
        ImageEntry {
            name: view.name,
            hash: image.hash.into(),
            size: image.size,
            albums: Vec::new(),
            // A film whose size could not be read has zeros.
            width: shape.map(|shape| shape.width).filter(|width| *width > 0),
            height: shape.map(|shape| shape.height).filter(|height| *height > 0),
            media: shape.map(|shape| shape.media.clone()),
            author,
            restored_by: restorer.map(|user| self.name_of(&user)),
            added: rfc3339(image.at),
            taken: image.taken.clone(),
            taken_roughly: image.taken.as_deref().and_then(RoughDate::of).map(|date| date.to_string()),
            rating: self.rating(album, &image.hash),
            version_of: version.map(|version| version.source.hex()),
            stack: None,
            source: source.map(|source| source.name),
            removed_source: None,
            recipe: version.map(|version| version.recipe.clone()),
            verified: version.and_then(|version| self.findings.get(version, &image.hash)),
            damaged: image.damaged,
            local,
            copies,
            lost,
            preview_only: !local && holdings.leaves_out_any && self.engine.is_left_out(&image.hash),
            state: state.into(),
            turn: album.turn(&image.hash),
            chapter: album.chapter_of(&image.hash).map(str::to_owned),
            caption: album.caption(&image.hash).map(|caption| Some(caption.to_owned())),
            people: Vec::new(),
            tags: Some(tags).filter(|tags| !tags.is_empty()),
            comments: None,
        }
    }

    pub fn rating(&self, album: &Album, blob: &BlobHash) -> Rating {
        if album.ratings(blob).next().is_none() {
            return Rating { mean: None, count: 0, mine: None };
        }
        let rating = album.rating(blob).unwrap_or_default();
        let mine = album.ratings(blob).find(|(user, _)| Some(*user) == self.user()).map(|(_, stars)| stars);
        Rating { mean: rating.mean(), count: rating.count, mine }
    }

    /// The user's role by all that this computer has heard.
    pub fn my_role(&self, album: &Album) -> Role {
        self.user().map_or(Role::None, |user| self.engine.members(album).role_of(&user))
    }

    /// Whether this copy of an album lists the user. It goes on doing so if a removal never arrives.
    pub fn is_listed_in(&self, album: &Album) -> bool {
        self.user().is_some_and(|user| album.lists(&user))
    }
}
