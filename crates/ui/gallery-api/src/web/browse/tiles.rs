//! A page of an album's timeline. A *tile* is what the gallery shows of one stack, or of a single file.
//!
//! Effects of `Tiles`: none.

use std::time::Instant;

use albums_commands::albums::only_here::photos_only_in;
use node::custody::Custody;
use node::stacks::{Part, Reach, ShownVersion};
use node::timeline::{self, Timeline};

use super::TimelineView;
use albums_commands::images::remove_image::may_remove;
use commands_core::common::recoverable::Recoverable;
use commands_core::outsiders::{OutgoingPhoto, Outside};
use commands_core::prelude::*;
use commands_core::selection::all_albums::{Meant, Shelf};

/// Most tiles that a page gets for files that it names.
const NAMED_TILES_MAX: usize = 500;

/// How long a page may read the lengths of its films. Those that are left are read for a later page.
const FILM_READING_TIME: Duration = Duration::from_millis(100);

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Tiles {
    pub album: Option<AlbumLabel>,
    pub view: TimelineView,
    pub from: TilesFrom,
    pub limit: usize,
}

/// Where a page begins.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TilesFrom {
    Offset(usize),
    /// At the tile of the file with this hash, or of its stack.
    File(Hex<BlobHash>),
    /// Not in the timeline's order: the page has the tiles of these files, as far as the album still has them.
    Files(Vec<Hex<BlobHash>>),
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TilePage {
    pub total: u64,
    /// How many tiles come before these.
    pub offset: u64,
    pub tiles: Vec<Tile>,
    /// The hashes of the tiles that have the user's heart. Guests are not told.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub favourites: Vec<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Tile {
    pub hash: Hex<BlobHash>,
    pub name: String,
    pub author: String,
    /// Among all photos: the ids of the albums that have it. The tile has the picture of the first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub album_ids: Vec<Hex<AlbumId>>,
    /// In pixels, as it is shown: after the turn.
    pub width: Option<u32>,
    pub height: Option<u32>,
    pub turn: u16,
    pub taken: Option<String>,
    pub kind: TileKind,
    /// Known for an MP4 or MOV whose file is here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duration_ms: Option<u64>,
    /// Of a Live Photo: the hash of its film.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub live: Option<String>,
    /// How many files lie beneath it, and how many of these are versions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub beneath: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub versions: Option<u32>,
    /// The version whose picture it has. Width and height are then that one's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shows: Option<ShownVersion>,
    /// The mean of its ratings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stars: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comments: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caption: Option<String>,
    pub local: bool,
    /// Number of computers and vaults that count as a place of the original.
    pub copies: u32,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lost: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_new: bool,
    /// Whether the user may remove it from none of its albums. Guests are not told.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_protected: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TileKind {
    Photo,
    Film,
    /// A GIF. An album does not state whether a WebP moves, so that is a photo.
    Clip,
    /// An entry that was added without a file.
    #[default]
    Other,
}

impl Command for Tiles {
    const NAME: &str = "tiles";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[
        PageRule::anywhere("only-here", |page| {
            let photos = photos_only_in(page.node, page.album_itself()?);
            let from = TilesFrom::Files(photos.iter().map(|view| view.image.hash.into()).collect());

            Ok(Tiles { album: page.album()?, view: TimelineView::default(), from, limit: 0 }.into())
        })
        .with_details(),
        PageRule::anywhere("tiles", |page| {
            let from = TilesFrom::Files(page.get("files")?);
            Ok(Tiles { album: page.album()?, view: TimelineView::default(), from, limit: NAMED_TILES_MAX }
                .into())
        })
        .with_details(),
    ];

    type Scope = OfHome;
    type Reply = TilePage;

    fn access(&self) -> Access {
        self.view.access(self.album.as_deref())
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let meant = Meant::by(call.node, self.album.clone()).await?;
        let read = move |shelf: &Shelf<'_>| {
            let mut page = self.read(shelf)?;
            page.favourites = self.favourites_in(shelf, &page);
            Ok((page, timeline::film_lengths(shelf.node)))
        };
        let (mut page, lengths) = meant.read(call.node, read).await?;
        let blobs = call.node.blobs.clone();
        let add_lengths = move || {
            let deadline = Instant::now() + FILM_READING_TIME;
            for tile in page.tiles.iter_mut().filter(|tile| tile.kind == TileKind::Film) {
                tile.duration_ms = lengths.get(&blobs, tile.hash.0, deadline);
            }
            page
        };
        Ok(blocking(add_lengths).await)
    }
}

impl Tiles {
    fn read(&self, shelf: &Shelf<'_>) -> Result<TilePage> {
        let order = self.view.album_order(shelf).filter(|_| !matches!(self.from, TilesFrom::Files(_)));
        let by_date = self.view.select(shelf)?;
        let tops = match &order {
            Some(order) => TimelineView::arranged(order, &by_date),
            None => by_date,
        };
        let offset = match &self.from {
            TilesFrom::Offset(offset) => *offset,
            TilesFrom::Files(hashes) => {
                let tiles = self.tiles(shelf, &mut hashes.iter().map(|hash| hash.0));
                return Ok(TilePage { total: hashes.len() as u64, offset: 0, tiles, favourites: Vec::new() });
            }
            TilesFrom::File(hash) => {
                let file = Some(shelf.top_of(hash.0));
                file.and_then(|file| tops.iter().position(|top| top.file == file)).ok_or_else(|| {
                    Failure::new(Code::NotFound, "this image is not here any more", "it may be in the trash")
                })?
            }
        };
        let tiles = self.tiles(shelf, &mut tops.iter().skip(offset).map(|top| top.file));
        Ok(TilePage { total: tops.len() as u64, offset: offset as u64, tiles, favourites: Vec::new() })
    }

    fn favourites_in(&self, shelf: &Shelf<'_>, page: &TilePage) -> Vec<String> {
        let has_heart = |file: &BlobHash| self.view.guest.is_none() && shelf.has_heart(*file);

        let files = page.tiles.iter().map(|tile| tile.hash.0);
        files.filter(has_heart).map(|file| file.hex()).collect()
    }

    fn tiles(&self, shelf: &Shelf<'_>, files: &mut dyn Iterator<Item = BlobHash>) -> Vec<Tile> {
        let (albums, timelines, new_files) = (&shelf.albums, shelf.timelines(), self.view.new_files(shelf));
        let shelved: Vec<_> = files.take(self.limit).filter_map(|file| shelf.entry_of(&file)).collect();
        let places: Vec<_> = shelved.iter().map(|(at, view)| (*at, view.image.hash)).collect();
        let mut custodies = BTreeMap::new();
        let further = node::custody::further::FurtherCopies::of(shelf.node);
        let entries = shelf.entries(shelved);

        // Guests are told of no copies, so their requests read no backup.
        let without_original = entries.iter().filter(|entry| entry.lost && self.view.guest.is_none());
        let files = without_original.map(|entry| entry.hash.0).collect();
        let recoverable = Recoverable::expected_files(shelf.node, files);

        let tiles = places.into_iter().zip(entries).filter_map(|((at, file), entry)| {
            let custody = custodies.entry(at).or_insert_with(|| Custody::of(shelf.node, albums[at]));
            let copies = match further.places(&file, &custody.verdict(&file)) {
                // The tile of a photo that no member has then says that it is not lost for good.
                0 if entry.lost => u32::from(recoverable.contains(&file)),
                places => places,
            };

            // Among all photos a tile counts the comments of every album that has its photo.
            let holders: Vec<&Album> = shelf.photo(file).holders().collect();
            let comments: usize = holders.iter().map(|album| album.comments(&file).len()).sum();

            let is_removable_from = |album: &Album| {
                album.images_of_blob(&file).iter().any(|view| may_remove(shelf.node, album, view))
            };

            let tile = Tile {
                is_protected: self.view.guest.is_none() && !holders.into_iter().any(is_removable_from),
                comments: (comments > 0).then_some(comments as u32),
                is_new: new_files.contains(&file),
                copies,
                ..tile(&timelines[at], file, entry, shelf.shown_version(at, file))
            };
            let Some(grant) = self.view.guest.clone() else { return Some(tile) };

            let photo = Outside::of(shelf.node, albums[at], grant).photo_with(&file)?;
            Some(tile.limited_to(&photo))
        });
        tiles.collect()
    }
}

impl Tile {
    /// It offers a guest nothing that would be refused.
    fn limited_to(mut self, photo: &OutgoingPhoto) -> Self {
        self.live = photo.live_film().map(|film| film.hex());
        if photo.original().is_none() || !photo.gives(&photo.file()) {
            self.beneath = None;
            self.versions = None;
        }
        self
    }
}

fn tile(timeline: &Timeline, file: BlobHash, entry: ImageEntry, shows: Option<ShownVersion>) -> Tile {
    let stacks = timeline.stacks();
    let beneath = stacks.place(&file).map(|place| place.beneath).unwrap_or_default();
    let is_film = |other: &BlobHash| stacks.place(other).is_some_and(|place| place.part == Part::Film);
    // The film of a Live Photo shows what a box covers, so it plays only from the list of the photo's files.
    let is_covered = shows.as_ref().is_some_and(|edit| edit.has_box);
    let live = (beneath.films > 0 && !is_covered)
        .then(|| stacks.others([file], Reach::Pair).into_iter().find(is_film));
    let (width, height) = match (&shows, entry.turn) {
        (Some(version), _) => (Some(version.width), Some(version.height)),
        (_, 90 | 270) => (entry.height, entry.width),
        _ => (entry.width, entry.height),
    };
    let if_any = |count: u32| (count > 0).then_some(count);
    Tile {
        hash: entry.hash,
        name: entry.name,
        author: entry.author,
        album_ids: entry.albums.into_iter().map(|album| album.id).collect(),
        width,
        height,
        turn: entry.turn,
        taken: entry.taken,
        kind: match entry.media.as_deref() {
            Some("image/gif") => TileKind::Clip,
            Some(media) if media.starts_with("image/") => TileKind::Photo,
            Some(media) if media.starts_with("video/") => TileKind::Film,
            _ => TileKind::Other,
        },
        live: live.flatten().map(|film| film.hex()),
        beneath: if_any(beneath.raws + beneath.films + beneath.versions),
        versions: if_any(beneath.versions),
        shows,
        stars: entry.rating.mean,
        caption: entry.caption.flatten(),
        local: entry.local,
        lost: entry.lost,
        ..Tile::default()
    }
}

impl Show for TilePage {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("total offset tiles").visitor_details("favourites"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let line = |tile: &Tile| format!("{}\n", shorten(&tile.name, IMAGE_NAME_COLUMNS));
        self.tiles.iter().map(line).collect::<String>().into()
    }
}
