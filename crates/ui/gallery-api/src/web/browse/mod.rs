//! What the gallery reads to show albums: the list of them (`home`), and the timeline of one or all, first as counts by month and then in
//! pages of tiles (`tiles`). No reply grows with the number of images.
//!
//! Effects of `Months`: none.

mod home;
mod tiles;

use crdt::order::Section;
use node::timeline::AlbumOrder;
use std::borrow::Cow;
use std::collections::HashSet;
use std::sync::Arc;

use crdt::DatedFile;
use crdt::note::{RoughDate, is_same_tag};
use node::images::pattern::Pattern;
use node::stacks::{PhotoPeople, Reach};
use node::timeline::Timeline;

pub use self::home::{
    AlbumCard, AlbumCards, AlbumCover, CardMember, HomeAlbums, InvitedAlbum, MemberMachine,
};
pub use self::tiles::{Tile, TileKind, TilePage, Tiles, TilesFrom};
use commands_core::outsiders::{Grant, Outside};
use commands_core::prelude::*;
use commands_core::selection::all_albums::{ALL_ALBUMS, Meant, Shelf};

/// Which part of the timeline is meant; without any of these, all of it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TimelineView {
    /// What others have added since [`MonthCounts::mark`] was this.
    pub new_since: Option<String>,
    /// What the user has given five stars.
    pub favourites: bool,
    pub films: bool,
    /// This day of earlier years, as `12-27`.
    pub day: Option<String>,
    pub tag: Option<String>,
    /// The names of people who are all in it, one on each line.
    pub person: Option<String>,
    /// For a guest: what the link grants. What is withheld is left out, and no withheld name or tag selects anything.
    pub guest: Option<Grant>,
    /// A part of a name, or a pattern.
    pub name: Option<String>,
    /// A mark. It leaves nothing out, and only says what counts as new.
    pub seen: Option<String>,
    /// The day where the page is, as `2026-12-27`; without it, the day here.
    pub today: Option<String>,
    /// Without it, an album that is arranged has its own order, and any other list is by date.
    pub order: Option<ViewOrder>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ViewOrder {
    Date,
    Album,
}

impl TimelineView {
    /// This view, limited to what a link grants.
    pub fn for_guest(self, grant: Grant) -> Self {
        TimelineView { guest: Some(grant), ..self }
    }

    /// The album's own order, if the page is to show that.
    fn album_order(&self, shelf: &Shelf<'_>) -> Option<Arc<AlbumOrder>> {
        let album = shelf.single()?;
        match self.order {
            Some(ViewOrder::Date) => None,
            Some(ViewOrder::Album) => Some(AlbumOrder::of(shelf.node, album)),
            None => AlbumOrder::if_arranged(shelf.node, album),
        }
    }

    /// Those of the album's photos that are among `tops`, in its own order.
    fn arranged<'a>(order: &'a AlbumOrder, tops: &[DatedFile]) -> Cow<'a, [DatedFile]> {
        if tops.len() == order.photos().len() {
            return Cow::Borrowed(order.photos());
        }
        let mut tops = tops.to_vec();
        tops.sort_by_cached_key(|top| order.place_of(top.file));
        Cow::Owned(tops)
    }

    /// The tops that are meant, in the timeline's order.
    pub(super) fn select<'a>(&self, shelf: &'a Shelf<'_>) -> Result<Cow<'a, [DatedFile]>> {
        let tops = self.select_in_albums(shelf)?;
        let Some(day) = &self.day else { return Ok(tops) };

        // The day is that of the merged timeline, since a photo's albums may disagree about it. A leap year has all days.
        let day = day_number(&format!("2000-{day}"))? % DAYS_OF_YEAR;
        let is_of_day = earlier_years(self.today()? / DAYS_OF_YEAR * DAYS_OF_YEAR + day);
        Ok(tops.iter().copied().filter(is_of_day).collect())
    }

    /// The tops that are meant, whatever their day. Each condition may be met in another album.
    fn select_in_albums<'a>(&self, shelf: &'a Shelf<'_>) -> Result<Cow<'a, [DatedFile]>> {
        let mut tops = match shelf.timelines() {
            [timeline] => self.select_in(shelf.node, shelf.albums[0], timeline)?,
            _ => Cow::Borrowed(shelf.tops()),
        };

        for condition in self.conditions().iter().filter(|_| shelf.albums.len() > 1) {
            let mut files = HashSet::new();
            for (album, timeline) in shelf.albums.iter().zip(shelf.timelines()) {
                files.extend(condition.select_in(shelf.node, album, timeline)?.iter().map(|top| top.file));
            }
            tops = tops.iter().filter(|top| files.contains(&top.file)).copied().collect();
        }

        if self.favourites {
            let hearts = shelf.hearts();
            tops = tops.iter().filter(|top| hearts.contains(&top.file)).copied().collect();
        }
        Ok(tops)
    }

    /// A view for each thing that this one asks of a photo in an album. Guests see only one album.
    fn conditions(&self) -> Vec<Self> {
        let people = self.person.iter().flat_map(|names| names.lines());
        let mut conditions: Vec<Self> =
            people.map(|name| Self { person: Some(name.to_owned()), ..Self::default() }).collect();

        conditions.push(Self { tag: self.tag.clone(), ..Self::default() });
        conditions.push(Self {
            new_since: self.new_since.clone(),
            films: self.films,
            name: self.name.clone(),
            ..Self::default()
        });
        conditions.retain(|condition| *condition != Self::default());
        conditions
    }

    fn select_in<'a>(
        &self,
        node: &Snapshot,
        album: &Album,
        timeline: &'a Timeline,
    ) -> Result<Cow<'a, [DatedFile]>> {
        let outside = self.guest.clone().map(|grant| Outside::of(node, album, grant));
        let mut tops = Cow::Borrowed(timeline.tops());
        let mut keep = |is_wanted: &dyn Fn(&DatedFile) -> bool| {
            tops = tops.iter().filter(|top| is_wanted(top)).copied().collect();
        };
        if let Some(outside) = &outside {
            keep(&|top| outside.withholds(&top.file).is_none());
        }
        if self.new_since.is_some() {
            keep(&new_since(self.new_since.as_deref(), album));
        }

        if self.films {
            keep(&|top| timeline.films(album).contains(&top.file));
        }
        let stacks = timeline.stacks();
        let is_in_stack = |top: BlobHash, matches: &dyn Fn(&BlobHash) -> bool| {
            let beneath = || stacks.place(&top).map(|_| stacks.others([top], Reach::Beneath));
            matches(&top) || beneath().is_some_and(|all| all.iter().any(matches))
        };
        if let Some(tag) = self.tag.as_deref().filter(|tag| !tag.trim().is_empty()) {
            let wanted = commands_core::arguments::note_texts::checked_tag(tag)?;
            let matches = |file: &BlobHash| {
                album.tags(file).any(|tag| is_same_tag(tag, &wanted))
                    && outside.as_ref().is_none_or(|outside| outside.tells_tag(file, &wanted))
            };
            keep(&|top| is_in_stack(top.file, &matches));
        }
        for name in self.person.iter().flat_map(|names| names.lines()) {
            let person = album.people().named(name);
            let files =
                person.map(|person| PhotoPeople::of(node, album).files_with(person)).unwrap_or_default();
            let is_told = |file: &BlobHash| outside.as_ref().is_none_or(|outside| outside.tells_names(file));
            keep(&|top| files.contains(&top.file) && is_told(&top.file));
        }
        if let Some(name) = self.name.as_deref().map(str::trim).filter(|name| !name.is_empty()) {
            let pattern = name_pattern(name)?;
            let matches = |file: &BlobHash| album.has_name_where(file, &|name| pattern.matches(name));
            keep(&|top| is_in_stack(top.file, &matches));
        }
        Ok(tops)
    }

    /// A guest sees one album, and not who has given which stars.
    fn access(&self, album: Option<&str>) -> Access {
        let is_for_guests = self.guest.is_some() && !self.favourites && album != Some(ALL_ALBUMS);
        if is_for_guests { Access::Guest } else { Access::PairedTemporarily }
    }

    /// Whether this is a guest's view, who does not get that top.
    fn withholds(&self, shelf: &Shelf<'_>, top: &BlobHash) -> bool {
        let Some(grant) = &self.guest else { return false };
        shelf
            .albums
            .iter()
            .any(|album| Outside::of(shelf.node, album, grant.clone()).withholds(top).is_some())
    }

    /// The tops that are new since `seen`.
    fn new_files(&self, shelf: &Shelf<'_>) -> HashSet<BlobHash> {
        let mut files = HashSet::new();
        for (album, timeline) in shelf.albums.iter().zip(shelf.timelines()) {
            let is_new = new_since(self.seen.as_deref(), album);
            files.extend(timeline.tops().iter().filter(|top| is_new(top)).map(|top| top.file));
        }
        files.retain(|file| !self.withholds(shelf, file));
        files
    }

    fn today(&self) -> Result<u32> {
        day_number(&self.today.clone().unwrap_or_else(|| terminal::time::date(&rfc3339(clock_ms()))))
    }
}

/// What month and day take of the number `YYYYMMDD`.
const DAYS_OF_YEAR: u32 = 10_000;

/// `2026-12-27` as `20261227`.
fn day_number(text: &str) -> Result<u32> {
    let day = text.parse::<jiff::civil::Date>().ok().filter(|day| day.year() > 0).ok_or_else(|| {
        Failure::new(Code::Usage, "the day cannot be read", "write day=12-27 or today=2026-12-27")
    })?;
    Ok(day.year() as u32 * DAYS_OF_YEAR + day.month() as u32 * 100 + day.day() as u32)
}

/// Tells what was taken on this day of an earlier year.
fn earlier_years(day: u32) -> impl Fn(&DatedFile) -> bool {
    move |top| {
        let is_exact = || RoughDate::of_numbers(top.day, top.time_of_day).is_none();
        top.day % DAYS_OF_YEAR == day % DAYS_OF_YEAR && top.day < day && is_exact()
    }
}

/// The number of ops that an album has received; for all albums `1a2b3c-12.4d5e6f-7`, with the first digits of each id.
fn mark_of(shelf: &Shelf<'_>) -> String {
    let part = |album: &&Album| format!("{}{}", mark_prefix(album), album.received());
    match shelf.single() {
        Some(album) => album.received().to_string(),
        None => shelf.albums.iter().map(part).collect::<Vec<_>>().join("."),
    }
}

fn mark_prefix(album: &Album) -> String {
    format!("{}-", &album.id().hex()[..DIGITS_MIN])
}

/// Tells what others have added since a mark. A browser may keep anything as its mark; then nothing is new.
fn new_since(mark: Option<&str>, album: &Album) -> impl Fn(&DatedFile) -> bool + use<> {
    let prefix = mark_prefix(album);
    let mark = mark.map(|mark| mark.split('.').find_map(|part| part.strip_prefix(&prefix)).unwrap_or(mark));
    let received = mark.and_then(|mark| mark.parse().ok()).unwrap_or(u32::MAX);
    move |top| top.arrival >= received && !top.is_own
}

/// Text without `*` and `?` may stand anywhere in a name. Letter case never matters.
fn name_pattern(text: &str) -> Result<Pattern> {
    let text = text.to_lowercase();
    let pattern =
        if text.contains(['*', '?']) { text } else { format!("*{}*", glob::Pattern::escape(&text)) };
    Pattern::new(&pattern).map_err(|hint| Failure::new(Code::Usage, "this is not a pattern for names", hint))
}

/// Asks how many tiles each month of the timeline has.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Months {
    pub album: Option<AlbumLabel>,
    pub view: TimelineView,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MonthCounts {
    pub total: u64,
    /// The newest first.
    pub months: Vec<MonthCount>,
    /// Empty unless the tiles are in the album's own order. It has only the chapters of these tiles.
    pub chapters: Vec<Section>,
    /// Stands for the album as it is now on this machine.
    pub mark: String,
    /// How many tiles of the whole timeline are new since `seen`.
    pub new_count: u64,
    /// How many tiles of the whole timeline are of today's day in earlier years.
    pub on_this_day: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MonthCount {
    /// `2024-07`; `1965` or `1960s` if no more is known; or `none` for images without a date.
    pub month: String,
    pub count: u64,
}

impl Command for Months {
    const NAME: &str = "months";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfHome;
    type Reply = MonthCounts;

    fn access(&self) -> Access {
        self.view.access(self.album.as_deref())
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { album, view } = self;
        let count = move |shelf: &Shelf<'_>| {
            let (tops, is_of_this_day) = (view.select(shelf)?, earlier_years(view.today()?));
            let is_remembered = |top: &&DatedFile| is_of_this_day(top) && !view.withholds(shelf, &top.file);
            let chapters = view.album_order(shelf).map(|order| match tops.len() == order.photos().len() {
                true => order.all_sections(),
                false => order.sections(TimelineView::arranged(&order, &tops).iter().map(|top| top.file)),
            });
            Ok(MonthCounts {
                total: tops.len() as u64,
                chapters: chapters.unwrap_or_default(),
                months: count_by_month(&tops),
                mark: mark_of(shelf),
                new_count: view.new_files(shelf).len() as u64,
                on_this_day: shelf.tops().iter().filter(is_remembered).count() as u64,
            })
        };
        Meant::by(call.node, album).await?.read(call.node, count).await
    }
}

/// `tops` are in the order of their days, forwards or backwards.
pub(super) fn count_by_month(tops: &[DatedFile]) -> Vec<MonthCount> {
    let month_of = |top: &DatedFile| {
        let rough = RoughDate::of_numbers(top.day, top.time_of_day);
        (top.day / 100, rough.filter(|rough| !matches!(rough, RoughDate::Month(..))))
    };
    let months = tops.chunk_by(|one, other| month_of(one) == month_of(other)).map(|tops| {
        let month =
            if tops[0].day > 0 { day_text(&tops[0]).chars().take(7).collect() } else { "none".to_owned() };
        MonthCount { month, count: tops.len() as u64 }
    });
    months.collect()
}

/// `2024-07-14`, or as much of that as is known. The photo has a date.
fn day_text(top: &DatedFile) -> String {
    match RoughDate::of_numbers(top.day, top.time_of_day) {
        Some(rough) => rough.to_string(),
        None => format!("{:04}-{:02}-{:02}", top.day / DAYS_OF_YEAR, top.day / 100 % 100, top.day % 100),
    }
}

impl Show for MonthCounts {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("total months chapters mark new_count on_this_day"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let line = |it: &MonthCount| format!("{} {}\n", shorten(&it.month, 7), it.count);
        self.months.iter().map(line).collect::<String>().into()
    }
}
