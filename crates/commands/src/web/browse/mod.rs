//! What the gallery reads to show albums: the list of them (`home`), and an album's timeline, first as counts by month and then in
//! pages of tiles (`tiles`). No reply grows with the number of images.

mod home;
mod tiles;

use std::borrow::Cow;

use crdt::DatedFile;
use crdt::note::is_same_tag;
use node::pattern::Pattern;
use node::stacks::Reach;
use node::timeline::{self, Timeline};

pub use self::home::{
    AlbumCard, AlbumCards, AlbumCover, CardMember, HomeAlbums, InvitedAlbum, MemberMachine,
};
pub use self::tiles::{Tile, TileKind, TilePage, Tiles, TilesFrom};
use crate::prelude::*;

/// Which part of the timeline is meant; without any of these, all of it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TimelineView {
    /// What others have added since [`MonthCounts::mark`] was this.
    pub new_since: Option<String>,
    /// This day of earlier years, as `12-27`.
    pub day: Option<String>,
    pub tag: Option<String>,
    /// A part of a name, or a pattern.
    pub name: Option<String>,
    /// A mark. It leaves nothing out, and only says what counts as new.
    pub seen: Option<String>,
    /// The day where the page is, as `2026-12-27`; without it, the day here.
    pub today: Option<String>,
}

impl TimelineView {
    /// The tops that are meant, in the timeline's order.
    pub(super) fn select<'a>(&self, album: &Album, timeline: &'a Timeline) -> Result<Cow<'a, [DatedFile]>> {
        let mut tops = Cow::Borrowed(timeline.tops());
        let mut keep = |is_wanted: &dyn Fn(&DatedFile) -> bool| {
            tops = tops.iter().filter(|top| is_wanted(top)).copied().collect();
        };
        if self.new_since.is_some() {
            keep(&new_since(self.new_since.as_deref()));
        }
        if let Some(day) = &self.day {
            // A leap year has all days.
            let day = day_number(&format!("2000-{day}"))? % DAYS_OF_YEAR;
            keep(&earlier_years(self.today()? / DAYS_OF_YEAR * DAYS_OF_YEAR + day));
        }
        let stacks = timeline.stacks();
        let is_in_stack = |top: BlobHash, matches: &dyn Fn(&BlobHash) -> bool| {
            let beneath = || stacks.place(&top).map(|_| stacks.others([top], Reach::Beneath));
            matches(&top) || beneath().is_some_and(|all| all.iter().any(matches))
        };
        if let Some(tag) = self.tag.as_deref().filter(|tag| !tag.trim().is_empty()) {
            let wanted = crate::notes::writing::checked_tag(tag)?;
            let matches = |file: &BlobHash| album.tags(file).any(|tag| is_same_tag(tag, &wanted));
            keep(&|top| is_in_stack(top.file, &matches));
        }
        if let Some(name) = self.name.as_deref().map(str::trim).filter(|name| !name.is_empty()) {
            let pattern = name_pattern(name)?;
            let matches = |file: &BlobHash| album.has_name_where(file, &|name| pattern.matches(name));
            keep(&|top| is_in_stack(top.file, &matches));
        }
        Ok(tops)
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
    move |top| top.day % DAYS_OF_YEAR == day % DAYS_OF_YEAR && top.day < day
}

/// Tells what others have added since a mark. A browser may keep anything as its mark; then nothing is new.
fn new_since(mark: Option<&str>) -> impl Fn(&DatedFile) -> bool + use<> {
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
    pub album: Option<String>,
    pub view: TimelineView,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MonthCounts {
    pub total: u64,
    /// The newest first.
    pub months: Vec<MonthCount>,
    /// Stands for the album as it is now on this machine.
    pub mark: String,
    /// How many tiles of the whole timeline are new since `seen`.
    pub new_count: u64,
    /// How many tiles of the whole timeline are of today's day in earlier years.
    pub on_this_day: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MonthCount {
    /// `2024-07`, or `none` for images without a date.
    pub month: String,
    pub count: u64,
}

impl Command for Months {
    const ACCESS: Access = Access::Guest;
    const ONLY_LOOKS: bool = true;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let count = move |node: &mut Node| {
            let album = node.album(self.album.as_deref())?;
            let timeline = timeline::current(node, album);
            let tops = self.view.select(album, &timeline)?;
            let count_where = |is_counted: &dyn Fn(&DatedFile) -> bool| {
                timeline.tops().iter().filter(|top| is_counted(top)).count() as u64
            };
            Ok(Reply::Months(MonthCounts {
                total: tops.len() as u64,
                months: count_by_month(&tops),
                mark: album.received().to_string(),
                new_count: count_where(&new_since(self.view.seen.as_deref())),
                on_this_day: count_where(&earlier_years(self.view.today()?)),
            }))
        };
        node.with(count).await?
    }
}

/// `tops` are in the timeline's order.
pub(super) fn count_by_month(tops: &[DatedFile]) -> Vec<MonthCount> {
    let months = tops.chunk_by(|one, other| one.day / 100 == other.day / 100).map(|tops| {
        let month = day_text(tops[0].day).map_or("none".to_owned(), |day| day[..7].to_owned());
        MonthCount { month, count: tops.len() as u64 }
    });
    months.collect()
}

/// `20240714` as `2024-07-14`; `None` for 0.
fn day_text(day: u32) -> Option<String> {
    (day > 0).then(|| format!("{:04}-{:02}-{:02}", day / DAYS_OF_YEAR, day / 100 % 100, day % 100))
}

impl Show for MonthCounts {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let line = |it: &MonthCount| format!("{} {}\n", shorten(&it.month, 7), it.count);
        self.months.iter().map(line).collect::<String>().into()
    }
}
