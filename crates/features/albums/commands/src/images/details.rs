//! The ratings and versions of one image, for `info` and the gallery.

use crdt::ImageView;
use crdt::note::Field;
use node::images::view::describe;
use node::stacks::{self, Reach};

use super::get_images::image_table_with;
use commands_core::outsiders::{Grant, Outside};
use commands_core::prelude::*;
use commands_core::selection::all_albums::Shelf;
use commands_core::selection::select::placed_entries;
use commands_core::selection::twins;

/// Largest number of versions that an image's details list, and of other files of its stack.
const VERSIONS_MAX: usize = 100;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ImageDetails {
    pub album: String,
    pub image: ImageEntry,
    /// The original of a version, if it is in the album.
    pub source: Option<ImageEntry>,
    /// The versions made from it, the oldest first; at most a hundred.
    pub versions: Vec<ImageEntry>,
    pub ratings: Vec<UserRating>,
    /// The rest of its stack, without `source` and `versions`.
    #[serde(default)]
    pub others: Vec<ImageEntry>,
    /// All names under which the album has this file.
    #[serde(default)]
    pub names: Vec<String>,
    /// Whether a member has set when it was taken.
    #[serde(default)]
    pub is_date_mended: bool,
    /// The guest who has added it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guest: Option<String>,
    /// Among all photos: what the photo's other albums know.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub elsewhere: Option<Elsewhere>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Elsewhere {
    /// Whether the date is that of another album.
    pub is_date: bool,
    /// The id of the album whose place counts, if that is another one.
    pub place_album_id: Option<Hex<AlbumId>>,
    /// The names of the other albums whose picture of it has a box.
    pub hidden_in: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UserRating {
    pub user: String,
    /// 0 to 5.
    pub stars: u8,
}

impl ImageDetails {
    fn entries_mut(&mut self) -> impl Iterator<Item = &mut ImageEntry> {
        let others = self.source.iter_mut().chain(&mut self.versions).chain(&mut self.others);
        others.chain([&mut self.image])
    }

    /// Takes out the files, people and tags that a guest does not get.
    pub fn limit_to(&mut self, outside: &Outside<'_>, grant: &Grant) {
        if !grant.originals {
            self.source = None;
            self.versions.clear();
            self.others.clear();
        }

        // Even with originals, nothing beneath a `hide` is given.
        let photo = outside.photo_with(&self.image.hash);
        let is_given = |entry: &ImageEntry| photo.as_ref().is_some_and(|photo| photo.gives(&entry.hash));
        self.source = self.source.take().filter(is_given);
        self.versions.retain(is_given);
        self.others.retain(is_given);

        for entry in self.entries_mut() {
            if !outside.tells_names(&entry.hash) {
                entry.people.clear();
            }

            entry.tags.take_if(|_| !grant.names);
            if let Some(tags) = &mut entry.tags {
                tags.retain(|tag| outside.tells_tag(&entry.hash, tag));
            }
        }
    }
}

pub fn details_of(node: &Snapshot, album: &Album, view: &ImageView) -> ImageDetails {
    let source_of = |view: &ImageView| view.image.version.as_ref().map(|version| version.source);
    let source = source_of(view).and_then(|source| album.images_of_blob(&source).into_iter().next());
    let is_version_of_this = |other: &ImageView| source_of(other) == Some(view.image.hash);
    let mut stack = stacks::current(node, album).extend(album, vec![view.clone()], Reach::Whole);
    twins::keep_one(&mut stack);
    let (mut versions, mut others): (Vec<_>, Vec<_>) =
        stack.into_iter().skip(1).partition(is_version_of_this);
    others.retain(|other| Some(other.image.hash) != source_of(view));
    others.truncate(VERSIONS_MAX);
    let mut image = placed_entries(node, album, vec![view.clone()]).swap_remove(0);
    describe(node, album, &mut image);
    // The oldest first: by Lamport time, and then by id, so that every device has the same order.
    versions.sort_by_key(|view| (view.lamport, view.id.actor, view.id.header, view.id.seq));
    versions.truncate(VERSIONS_MAX);
    ImageDetails {
        album: album.name().to_owned(),
        image,
        source: placed_entries(node, album, Vec::from_iter(source)).pop(),
        versions: placed_entries(node, album, versions),
        ratings: by_name(node, album.ratings(&view.image.hash)),
        elsewhere: None,
        others: placed_entries(node, album, others),
        names: album.images_of_blob(&view.image.hash).into_iter().map(|view| view.name).collect(),
        guest: album
            .guest_behind(&view.image.hash, view.image.at, view.added_by)
            .map(node::guests::guest_name),
        is_date_mended: album.noted(&view.image.hash, Field::Taken).is_some(),
    }
}

fn by_name(node: &Snapshot, votes: impl Iterator<Item = (UserId, u8)>) -> Vec<UserRating> {
    let mut ratings: Vec<UserRating> =
        votes.map(|(user, stars)| UserRating { user: node.name_of(&user), stars }).collect();
    ratings.sort_by(|a, b| a.user.cmp(&b.user));
    ratings
}

/// The details that a file has in its photo's own album, with what the other albums know. `None` if no album has it.
pub fn details_among(shelf: &Shelf<'_>, file: BlobHash) -> Option<ImageDetails> {
    let (node, top) = (shelf.node, shelf.top_of(file));
    let of_top = shelf.entry_of(&top).map(|(at, _)| at);
    let beneath_top =
        of_top.and_then(|at| Some((at, shelf.albums[at].images_of_blob(&file).into_iter().next()?)));
    let (at, view) = beneath_top.or_else(|| shelf.entry_of(&file))?;
    let album = shelf.albums[at];

    let own = details_of(node, album, &view);
    let image = shelf.with_newest_facts(at, own.image);
    let is_other = |other: &&Album| other.id() != album.id();
    let has_box = |other: &&Album| {
        stacks::current(node, other).shown_version(other, &top).is_some_and(|edit| edit.has_box)
    };
    let hiding = shelf.photo(top).holders().filter(is_other).filter(has_box);
    let elsewhere = Elsewhere {
        is_date: image.taken != view.image.taken,
        place_album_id: shelf.photo(file).album_of_place().filter(is_other).map(|other| other.id().into()),
        hidden_in: hiding.map(|other| other.name().to_owned()).collect(),
    };

    Some(ImageDetails {
        image,
        source: own.source.map(|source| shelf.with_newest_facts(at, source)),
        ratings: by_name(node, shelf.photo(file).ratings().into_iter()),
        elsewhere: Some(elsewhere),
        ..own
    })
}

impl Show for ImageDetails {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "album image source versions ratings others names is_date_mended guest elsewhere",
        ))
    }

    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let images = self.source.iter().chain([&self.image]).chain(&self.versions);
        let mut out = image_table_with(None, images.map(|image| (image, None)), false, None, paint, columns);
        for rating in &self.ratings {
            out.push_str(&format!("{} {}\n", rating.stars, shorten(&rating.user, USER_NAME_COLUMNS)));
        }
        out.into()
    }
}
