//! The photos that the gallery shows for a search, for a photo that others shall be like, for a place or for a mark of the map.
//! The reply only names them. The page then asks for the tiles of those in sight, and its list stays as it was found.
//!
//! Effects of `FindHits`: none.

use std::collections::HashMap;

use crdt::DatedFile;
use search_index::content;
use search_index::content::Indexed;
use search_index::places::Atlas;
use search_index::words::Explanation;

use super::clusters::{MapBox, Point, clusters};
use super::map::{PlaceNames, full_atlas, photo_points, places_of, title_of};
use crate::web::browse::{MonthCount, TimelineView, count_by_month};
use commands_core::prelude::*;
use commands_core::selection::all_albums::{Meant, Shelf};
use commands_core::selection::select::{SelectFlags, Sort};
use search_commands::ranking;
use search_commands::ranking::{Query, Ranking};

/// Most photos that a reply names. As many can be chosen at once in the page.
const HITS_MAX: usize = 10_000;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct FindHits {
    /// `None`: all that the view has.
    pub wanted: Option<WantedPhotos>,
    /// Whether weaker matches count too.
    pub more: bool,
    pub view: TimelineView,
    pub order: HitOrder,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum WantedPhotos {
    Words(String),
    /// The hash of a file.
    Similar(String),
    Place(String),
    /// Those under the same mark as this file, at this level of the map.
    Cluster {
        hash: String,
        level: u8,
    },
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum HitOrder {
    #[default]
    Best,
    Newest,
    Oldest,
    /// The last added first.
    Added,
    Name,
    Rating,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct HitList {
    /// A stack counts once.
    pub total: u64,
    /// The hashes of the first ones.
    pub files: Vec<Hex<BlobHash>>,
    /// Of `files`, if they are in the order of their days.
    pub months: Option<Vec<MonthCount>>,
    /// The name of the photo or the place that was asked for.
    pub title: Option<String>,
    /// Those of a mark.
    pub places: Option<PlaceNames>,
    /// Around the photos of a place or a mark.
    pub bounds: Option<MapBox>,
    /// How many further photos `more` would give.
    pub weaker: u64,
    /// Set if the search is one for the model.
    pub indexed: Option<Indexed>,
    /// What is to be downloaded for the model.
    pub model_bytes: u64,
    pub content_failure: Option<String>,
    /// What the words leave out. The page says that in its own language.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unwanted: Vec<String>,
    #[serde(flatten)]
    pub explanation: Explanation,
    /// The words that the model cannot read. The page says that in its own language.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreadable_words: Vec<String>,
}

struct Found {
    /// The best first.
    files: Vec<BlobHash>,
    weaker_files: Vec<BlobHash>,
    /// What the reply says about the search.
    list: HitList,
}

impl Command for FindHits {
    const NAME: &str = "find-hits";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("find", |page| {
        Ok(FindHits {
            wanted: page.get("wanted")?,
            more: page.get("more")?,
            view: page.get("view")?,
            order: page.get("order")?,
        }
        .in_album(page.album()?)
        .into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = HitList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let meant = Meant::by(call.node, call.album.clone()).await?;
        let found = match self.wanted.clone() {
            None => None,
            Some(WantedPhotos::Words(text)) => {
                let query = Query { text, more: self.more, ..Query::default() };
                Some(ranked(call.node, ranking::search(call.node, &meant, &query, call.progress).await?))
            }
            Some(WantedPhotos::Similar(hash)) => {
                Some(similar(call.node, &meant, file_of(&hash)?, self.more, call.progress).await?)
            }
            Some(WantedPhotos::Place(name)) => {
                let (atlas, _) = full_atlas(call.node, &meant, call.progress).await?;
                Some(blocking(move || at_place(&atlas, name)).await?)
            }
            Some(WantedPhotos::Cluster { hash, level }) => {
                let (atlas, _) = full_atlas(call.node, &meant, call.progress).await?;
                Some(blocking(move || under_mark(&atlas, file_of(&hash)?, level)).await?)
            }
        };

        meant.read(call.node, move |shelf| self.list(shelf, found)).await
    }
}

impl FindHits {
    /// Folds the files into their stacks, leaves out what the view does not have, and sorts the rest.
    fn list(&self, shelf: &Shelf<'_>, found: Option<Found>) -> Result<HitList> {
        let mut tops = self.view.select(shelf)?.into_owned();
        let mut list = HitList::default();
        if let Some(found) = found {
            // A stack has the rank of its best file.
            let mut ranks = HashMap::new();
            for (rank, file) in found.files.iter().chain(&found.weaker_files).enumerate() {
                ranks.entry(shelf.top_of(*file)).or_insert(rank);
            }
            tops.retain(|top| ranks.contains_key(&top.file));
            let weaker = tops.extract_if(.., |top| ranks[&top.file] >= found.files.len()).count();
            list = HitList { weaker: weaker as u64, ..found.list };
            if self.order == HitOrder::Best {
                tops.sort_by_cached_key(|top| ranks[&top.file]);
            }
        }
        if self.order == HitOrder::Oldest {
            // It is the timeline read backwards. Photos without a date stay at its end.
            let dated = tops.partition_point(|top| top.day > 0);
            tops[..dated].reverse();
        }

        list.total = tops.len() as u64;
        list.files = match self.order {
            HitOrder::Best | HitOrder::Newest | HitOrder::Oldest => {
                tops.iter().take(HITS_MAX).map(|top| top.file.into()).collect()
            }
            HitOrder::Added => sorted(shelf, &tops, Sort::Date)?,
            HitOrder::Name => sorted(shelf, &tops, Sort::Name)?,
            HitOrder::Rating => sorted(shelf, &tops, Sort::Rating)?,
        };
        let is_by_day = matches!(self.order, HitOrder::Newest | HitOrder::Oldest);
        list.months = is_by_day.then(|| count_by_month(&tops[..list.files.len()]));
        Ok(list)
    }
}

fn sorted(shelf: &Shelf<'_>, tops: &[DatedFile], sort: Sort) -> Result<Vec<Hex<BlobHash>>> {
    let (reverse, limit) = (sort == Sort::Date, Some(HITS_MAX));
    let flags = SelectFlags { sort: Some(sort), reverse, limit, ..SelectFlags::default() };
    let (node, Some(album)) = (shelf.node, shelf.single()) else {
        let files: Vec<BlobHash> = tops.iter().map(|top| top.file).collect();
        let (entries, _) = flags.find_across(shelf, Some(&files))?;
        return Ok(entries.iter().map(|(_, view)| view.image.hash.into()).collect());
    };
    let views = tops.iter().filter_map(|top| album.images_of_blob(&top.file).into_iter().next());
    Ok(flags.select_from(node, album, views)?.views.iter().map(|view| view.image.hash.into()).collect())
}

fn ranked(node: &Handle, ranking: Ranking) -> Found {
    let Ranking { hits, indexed, weaker_files, content_failure, unreadable, explanation, unwanted } = ranking;
    let model_bytes = content::download_bytes(node);
    let list = HitList {
        indexed,
        model_bytes,
        content_failure,
        explanation,
        unwanted,
        unreadable_words: unreadable,
        ..HitList::default()
    };
    Found { files: hits.into_iter().map(|hit| hit.file).collect(), weaker_files, list }
}

async fn similar(
    node: &Handle,
    meant: &Meant,
    file: BlobHash,
    more: bool,
    progress_sender: &ProgressSender,
) -> Result<Found> {
    let title = Some(meant.read(node, move |shelf| shelf.entry_of(&file).ok_or_else(gone)).await?.1.name);
    let ranking = match ranking::similar(node, meant, file, more, progress_sender).await {
        // The page then offers the model.
        Err(failure) if failure.code == Code::NotFound && !content::has_model(node) => {
            Ranking { indexed: Some(Indexed::default()), ..Ranking::default() }
        }
        ranking => ranking?,
    };
    let mut found = ranked(node, ranking);
    found.list.title = title;
    Ok(found)
}

fn at_place(atlas: &Atlas, name: String) -> Result<Found> {
    let files = atlas.files_at(&name)?;
    let there = atlas.photos().filter(|(file, _)| files.contains(file));
    let points: Vec<Point> = there.map(|(_, position)| position.into()).collect();
    Ok(on_map(Vec::from_iter(files), &points, name))
}

fn under_mark(atlas: &Atlas, file: BlobHash, level: u8) -> Result<Found> {
    let (files, points) = photo_points(atlas);
    let index = files.iter().position(|other| *other == file).ok_or_else(gone)?;
    let cluster = clusters(&points, level).into_iter().filter(|it| it.members.contains(&index));
    let (files, points): (Vec<_>, Vec<_>) =
        cluster.flat_map(|it| it.members).map(|index| (files[index], points[index])).unzip();
    let places = places_of(atlas, files.iter().copied());
    let mut found = on_map(files, &points, title_of(&places));
    found.list.places = Some(PlaceNames::of(&places));
    Ok(found)
}

fn on_map(files: Vec<BlobHash>, points: &[Point], title: String) -> Found {
    let list = HitList { title: Some(title), bounds: MapBox::around(points), ..HitList::default() };
    Found { files, weaker_files: Vec::new(), list }
}

fn file_of(hash: &str) -> Result<BlobHash> {
    BlobHash::from_hex(hash).ok_or_else(gone)
}

fn gone() -> Failure {
    Failure::new(Code::NotFound, "this image is not here any more", "it may be in the trash")
}

impl Show for HitList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
        "total files months title places bounds weaker indexed model_bytes content_failure unwanted read \
         unmatched",
    )
    .full_details("unreadable_words"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!(
            "{} found
",
            self.total
        )
        .into()
    }
}
