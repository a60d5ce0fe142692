//! `timeline`: counts an album's images by the year and the month in which they were taken.
//!
//! Effects of `timeline`: none.

use commands_core::prelude::*;
use commands_core::selection::all_albums::{AllAlbumsFlag, Meant, Shelf};
use commands_core::selection::entries::heads;
use commands_core::selection::select::{SelectFlags, StackFlags};
use commands_core::selection::twins::glances_once;
use crdt::note::RoughDate;

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// Count the images by year and month
///
/// Images are counted by the date on which they were taken. To list the images of one month, use /getImages --taken
/// 2024-07.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype timeline --tag beach
  /timeline")]
pub struct Timeline {
    /// Names or patterns such as 'IMG*' (default: all images)
    #[arg(value_name = "NAME")]
    // The request has them in `select`.
    #[serde(skip)]
    pub names: Vec<String>,
    #[command(flatten)]
    #[serde(skip)]
    pub all: AllAlbumsFlag,
    #[command(flatten)]
    pub select: SelectFlags,
    /// The request has what these mean in `select`.
    #[command(flatten)]
    #[serde(skip)]
    pub stacks: StackFlags,
}

impl Typed for Timeline {
    arguments_are!([Any(Image)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        self.select.typed_names = std::mem::take(&mut self.names);
        let album = self.all.label(context);
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ImageCounts {
    pub album: String,
    pub total: u64,
    /// Number of images without a date.
    pub undated: u64,
    /// The years that have images, the oldest first.
    pub years: Vec<YearCount>,
    /// Numbers of images of which only a decade is known, such as `1960s`. They are in no year.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub decades: BTreeMap<String, u64>,
    /// Whether the numbers are of files, and not of photos.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub counts_files: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct YearCount {
    pub year: u16,
    pub images: u64,
    /// January first.
    pub months: [u64; 12],
}

impl Command for Timeline {
    const NAME: &str = "timeline";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFacts);

    selects_by!(select);
    completes_names_in!(select.typed_names);

    type Scope = OfAlbum;
    type Reply = ImageCounts;

    fn lay_out(&mut self, layout: Layout) {
        self.select.stacks = self.stacks.or(layout.is_for_person);
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let meant = Meant::by(call.node, call.album.clone()).await?;
        let count = move |shelf: &Shelf<'_>| {
            let mut counts = ImageCounts {
                album: shelf.name(),
                total: 0,
                undated: 0,
                years: Vec::new(),
                decades: BTreeMap::new(),
                counts_files: !self.select.stacks,
            };
            if self.select.stacks && !self.select.narrows() {
                shelf.tops().iter().for_each(|top| counts.add_day(top.day, top.time_of_day));
                return Ok(counts);
            }

            let (node, Some(album)) = (shelf.node, shelf.single()) else {
                let (entries, _) = self.select.find_across(shelf, None)?;
                entries.iter().for_each(|(_, view)| counts.add(view.image.taken.as_deref()));
                return Ok(counts);
            };
            if self.select.narrows() {
                self.select
                    .find(node, album)?
                    .views
                    .iter()
                    .for_each(|view| counts.add(view.image.taken.as_deref()));
            } else {
                let glances: &mut dyn Iterator<Item = _> = match self.select.twins {
                    true => &mut glances_once(album),
                    false => &mut album.glances(),
                };
                glances.for_each(|image| counts.add(image.taken.as_deref()));
            }
            Ok(counts)
        };
        meant.read(call.node, count).await
    }
}

impl ImageCounts {
    fn add(&mut self, taken: Option<&str>) {
        let number = |digits: std::ops::Range<usize>| taken?.get(digits)?.parse::<u16>().ok();
        self.add_month(number(0..4), number(5..7), taken.and_then(RoughDate::of));
    }

    /// `day` is the number `YYYYMMDD`, or 0.
    fn add_day(&mut self, day: u32, time_of_day: u32) {
        let year = (day > 0).then_some((day / 10_000) as u16);
        self.add_month(year, Some((day / 100 % 100) as u16), RoughDate::of_numbers(day, time_of_day));
    }

    fn add_month(&mut self, year: Option<u16>, month: Option<u16>, rough: Option<RoughDate>) {
        self.total += 1;
        let month = match rough {
            Some(decade @ RoughDate::Decade(_)) => {
                *self.decades.entry(decade.to_string()).or_default() += 1;
                return;
            }
            Some(RoughDate::Year(_)) => None,
            Some(RoughDate::Month(..)) | None => month,
        };
        let Some(year) = year else {
            self.undated += 1;
            return;
        };
        let index = self.years.binary_search_by_key(&year, |it| it.year).unwrap_or_else(|index| {
            self.years.insert(index, YearCount { year, images: 0, months: [0; 12] });
            index
        });
        let counts = &mut self.years[index];
        counts.images += 1;
        // An album does not check the numbers of a date.
        if let Some(month @ 1..=12) = month {
            counts.months[usize::from(month) - 1] += 1;
        }
    }
}

impl Show for ImageCounts {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        if self.total == 0 {
            return Page {
                notes: format!("no images to count in {}\n", clean(&self.album)),
                ..Page::default()
            };
        }
        let mut rows = vec![heads(paint, [left("year"), right("all")].into_iter().chain(MONTHS.map(right)))];
        let cell = |count: u64| match count {
            0 => right(".").paint(|t| paint.dim(t)),
            count => right(count.to_string()),
        };

        // Sorted by their text, the decades stand among the years.
        let mut dated_rows = BTreeMap::new();
        for (decade, count) in &self.decades {
            dated_rows.insert(decade.clone(), vec![left(decade), cell(*count)]);
        }
        for YearCount { year, images, months } in &self.years {
            let sum = right(images.to_string()).paint(|t| paint.bold(t));
            let row = [left(year.to_string()), sum].into_iter().chain(months.map(cell));
            dated_rows.insert(format!("{year:04}"), row.collect());
        }
        rows.extend(dated_rows.into_values());
        if self.undated > 0 {
            rows.push(vec![left("none"), cell(self.undated)]);
        }
        let last_decade = self.decades.keys().next_back().map_or("none", String::as_str);
        let last = self.years.last().map_or(last_decade.to_owned(), |it| it.year.to_string());
        let notes = if self.counts_files { "these are files; --stacks counts photos\n" } else { "" };
        Page {
            out: lay_out_rows("", &rows),
            notes: notes.to_owned(),
            next: Some(format!("\0/getImages --taken {last}{}", AllAlbumsFlag::for_hint(&self.album))),
        }
    }
}
