//! `get-images`: lists the images of an album with their ratings.
//!
//! Effects of `get-images`: none.

use commands_core::changes::moment::{Moment, read_album_at};
use commands_core::common::recoverable::Recoverable;
use commands_core::prelude::*;
use commands_core::printing::terminal_size::terminal_size;
use commands_core::selection::all_albums::{ALL_ALBUMS, AllAlbumsFlag, Meant, Shelf, Shelved};
use commands_core::selection::entries::taken_text;
use commands_core::selection::entries::{
    ListPart, day_text, heads, hold_note, rating_text, remarks, remarks_with, word_lines,
};
use commands_core::selection::select::{SelectFlags, SelectedImages, Sort, StackFlags, stack_remark};
use node::photos::{PhotoCount, Photos};
use terminal::table::Cell;

/// List the images with their date and average rating
///
/// The oldest images come first, unless the album has chapters or was arranged. Images that have the same name are shown as NAME~1a2b3c. You can type that, or
/// NAME~MEMBER for the one that this member added.
///
/// The prompt shows one page at a time, and /more shows the next page. In a terminal, a photo shares one line with its RAW
/// file, its Live Photo video and its versions, and only -v or --sort size shows the sizes.
///
/// --sort lists the best rating or the largest file first, names and members from A to Z, and dates from oldest to newest.
/// Images without a rating or without a date come last, even with --reverse. A list that is sorted by time shows the time of day.
///
/// The pattern of --name must match the whole name. In a pattern, * stands for any characters, ? for one character, and
/// [ab] for one of the characters in the brackets.
#[allow(rustdoc::broken_intra_doc_links, reason = "the help is plain text")]
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype get-images
  calotype get-images --sort rating --min-rating 4 --limit 20
  calotype get-images --all-albums --taken 2024
  /getImages --taken 2024-07..2024-08 --tag beach
  /getImages --by bob --name 'IMG*' --since 2026-01-01")]
pub struct GetImages {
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
    /// Show the album as it was at a change's ID, a dot or a time, or as a member has it (see /diff)
    #[arg(long, value_name = "MOMENT")]
    pub at: Option<Moment>,
    /// The request has what these mean in `select`.
    #[command(flatten)]
    #[serde(skip)]
    pub stacks: StackFlags,
}

impl Typed for GetImages {
    arguments_are!([Any(Image)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        self.select.typed_names = std::mem::take(&mut self.names);
        let album = self.all.label(context);
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Images<Entry = ImageEntry> {
    pub album: String,
    /// Oldest first, or as asked.
    pub images: Vec<Entry>,
    /// Number of images that match the flags.
    pub total: u64,
    /// How many matching images were left out before the first one here.
    pub offset: u64,
    pub in_album: u64,
    /// If stacks count as one: the number of photos that the album has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stacked: Option<PhotoCount>,
    /// What the images are sorted by, if that was asked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sort: Option<Sort>,
    /// Number of images on hold: their authors had no right to add them.
    pub held: u64,
    /// The originals that no member has, but a backup, an export or another computer's vault.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recoverable: Vec<Recoverable>,
    /// For a list in the album's own order: how many of `images` each chapter has, one after the other.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub chapters: Vec<crdt::order::Section>,
}

impl Images {
    pub fn of(node: &Snapshot, album: &Album, mut selected: SelectedImages, select: &SelectFlags) -> Self {
        let hidden = select.hidden_twins(album);
        let order = select.album_order(node, album).filter(|order| !order.chapters().is_empty());
        Images {
            chapters: order
                .map(|order| order.sections(selected.views.iter().map(|view| view.image.hash)))
                .unwrap_or_default(),
            album: album.name().to_owned(),
            images: selected.take_entries(node, album),
            total: selected.total,
            offset: selected.offset,
            in_album: (album.image_count() - hidden.count()) as u64,
            stacked: select.stacks.then(|| Photos::of_album(node, album).count()),
            sort: select.sort,
            held: album.held_images(),
            recoverable: Vec::new(),
        }
    }

    /// The list of what [`SelectFlags::find_across`] has found.
    pub fn across(shelf: &Shelf<'_>, (page, total): (Vec<Shelved>, u64), select: &SelectFlags) -> Self {
        Images {
            album: shelf.name(),
            chapters: Vec::new(),
            images: shelf.entries(page),
            total,
            offset: select.offset as u64,
            in_album: shelf.file_count() as u64,
            stacked: select.stacks.then(|| shelf.count()),
            sort: select.sort,
            held: shelf.albums.iter().map(|album| album.held_images()).sum(),
            recoverable: Vec::new(),
        }
    }

    /// The same list, with other entries.
    pub fn map<Entry>(self, make_entry: impl FnMut(ImageEntry) -> Entry) -> Images<Entry> {
        let Images { album, images, total, offset, in_album, stacked, sort, held, recoverable, chapters } =
            self;
        let images = images.into_iter().map(make_entry).collect();
        Images { album, images, total, offset, in_album, stacked, sort, held, recoverable, chapters }
    }
}

impl Command for GetImages {
    const NAME: &str = "get-images";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFacts);

    selects_by!(select);
    completes_names_in!(select.typed_names);

    type Scope = OfAlbum;
    type Reply = Images;

    fn lay_out(&mut self, layout: Layout) {
        self.select.lay_out(self.stacks, layout);
    }

    fn next_page(&self, page: &Images) -> Option<Self> {
        let select = self.select.next_page(page.images.len(), page.total)?;

        Some(Self { select, ..self.clone() })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { select, at, .. } = self;
        let album = call.album;
        if at.is_some() {
            refuse_for_the_past(album.as_deref(), &select)?;
            let read_images = move |node: &Snapshot, album: &Album| {
                Ok(Images::of(node, album, select.find(node, album)?, &select))
            };
            return read_album_at(call.node, album, at, read_images).await;
        }

        let read_images = move |shelf: &Shelf<'_>| {
            let list = match shelf.single() {
                Some(album) => Images::of(shelf.node, album, select.find(shelf.node, album)?, &select),
                None => Images::across(shelf, select.find_across(shelf, None)?, &select),
            };

            let recoverable = Recoverable::among(shelf.node, &list.images);
            Ok(Images { recoverable, ..list })
        };
        Meant::by(call.node, album).await?.read(call.node, read_images).await
    }
}

/// Each album has a past of its own, and the indices of words and places know only the present.
pub(super) fn refuse_for_the_past(album: Option<&str>, select: &SelectFlags) -> Result<()> {
    let flag = match album {
        Some(ALL_ALBUMS) => "--all-albums",
        _ if select.matching.is_some() => "--match",
        _ if select.place.is_some() => "--place",
        _ => return Ok(()),
    };
    Err(Failure::new(Code::Usage, format!("--at cannot be combined with {flag}"), "leave one of them out"))
}

impl Show for Images {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album images total offset in_album stacked sort held"))
    }

    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        self.page_of(&self.rows(paint, columns), paint, columns)
    }

    fn brief_page(&self, paint: Paint) -> Option<Page> {
        let (columns, _) = terminal_size()?;
        let mut rows = self.rows(paint, Some(columns));
        thin_out(&mut rows, self.sort);

        Some(self.page_of(&rows, paint, Some(columns)))
    }
}

impl Images {
    fn rows(&self, paint: Paint, columns: Option<usize>) -> Vec<Vec<Cell>> {
        let images = self.images.iter().map(|image| (image, None));
        let remarks_of =
            |image: &ImageEntry| remarks_with(image, || Recoverable::remark(&self.recoverable, &image.hash));

        table_rows(None, images, &remarks_of, self.stacked.is_some(), self.sort, paint, columns)
    }

    fn page_of(&self, rows: &[Vec<Cell>], paint: Paint, columns: Option<usize>) -> Page {
        let Self { offset, total, in_album, .. } = *self;
        let shown_count = self.images.len() as u64;
        let part =
            ListPart { album: &self.album, shown_count, offset, total, in_album, photos: self.stacked };
        let (note, next) = part.note_and_next();

        let mut out = lay_out_rows("", rows);
        // Scripts that read the lines through a pipe take each for an image.
        if let Some(columns) = columns.filter(|_| !self.chapters.is_empty()) {
            out = with_headings(&out, &self.chapters, paint, columns);
        }
        Page { out, notes: note + &hold_note(self.held) + &Recoverable::notes(&self.recoverable), next }
    }
}

/// Takes out of [`table_rows`] with a head what a person does not look for: the dashes for missing values, the column of dates if
/// no image has one, and the sizes unless the list is sorted by them.
fn thin_out(rows: &mut [Vec<Cell>], sort: Option<Sort>) {
    const STARS: usize = 1;
    const SIZE: usize = 2;
    const TIME: usize = 4;

    let has_dates = rows.iter().skip(1).any(|row| row[TIME].plain != "-");
    for row in rows {
        for column in [STARS, TIME] {
            if row[column].plain == "-" {
                row[column] = left("");
            }
        }

        if !has_dates {
            row.remove(TIME);
        }
        if sort != Some(Sort::Size) {
            row.remove(SIZE);
        }
    }
}

/// Puts the titles and texts of chapters between the lines of a table, which has a head and then a line for each image.
fn with_headings(table: &str, chapters: &[crdt::order::Section], paint: Paint, columns: usize) -> String {
    let mut lines = table.split_inclusive('\n');
    let mut out = lines.next().unwrap_or_default().to_owned();

    for chapter in chapters {
        out += &paint.bold(&shorten(chapter.title.as_deref().unwrap_or("In no chapter"), columns));
        out.push('\n');
        for line in chapter.text.iter().flat_map(|text| word_lines(text)) {
            out += &format!("{}\n", paint.dim(&line));
        }
        out.extend(lines.by_ref().take(chapter.count as usize));
    }
    out
}

/// A table of images with their ratings, and perhaps a further column before the remarks. `is_stacked`: what lies beneath a top has
/// no line of its own.
pub fn image_table_with<'a>(
    further_head: Option<&str>,
    images: impl Iterator<Item = (&'a ImageEntry, Option<String>)>,
    is_stacked: bool,
    sort: Option<Sort>,
    paint: Paint,
    columns: Option<usize>,
) -> String {
    lay_out_rows("", &table_rows(further_head, images, &remarks, is_stacked, sort, paint, columns))
}

/// The day on which an image was taken. In a list that is sorted by a time, it is that time to the second.
fn time_text(image: &ImageEntry, sort: Option<Sort>) -> String {
    match (sort, &image.taken) {
        (Some(Sort::Date), _) => {
            format!("{} {}", terminal::time::date(&image.added), terminal::time::time_of_day(&image.added))
        }
        (Some(Sort::Taken), Some(taken)) => shorten(&taken_text(taken), "YYYY-MM-DD HH:MM:SS".len()),
        (_, taken) => day_text(taken.as_deref()),
    }
}

/// The cells of each row: name, stars, size, author, time, perhaps a further one, and remarks.
fn table_rows<'a>(
    further_head: Option<&str>,
    images: impl Iterator<Item = (&'a ImageEntry, Option<String>)>,
    remarks_of: &dyn Fn(&ImageEntry) -> String,
    is_stacked: bool,
    sort: Option<Sort>,
    paint: Paint,
    columns: Option<usize>,
) -> Vec<Vec<Cell>> {
    let row = |(image, further): (&ImageEntry, Option<String>)| {
        let caption = image.caption.iter().flatten().map(|caption| format!("\"{}\"", shorten(caption, 40)));
        let beneath = stack_remark(image).filter(|_| is_stacked);
        let remarks: Vec<String> = beneath
            .into_iter()
            .chain(caption)
            .chain(Some(remarks_of(image)).filter(|it| !it.is_empty()))
            .collect();
        let mut cells = vec![
            left(shorten(&image.name, IMAGE_NAME_COLUMNS)),
            left(rating_text(&image.rating)).paint(|t| paint.good(t)),
            right(human::bytes(image.size)),
            left(shorten(&image.author, USER_NAME_COLUMNS)).paint(|t| paint.dim(t)),
            left(time_text(image, sort)),
        ];
        cells.extend(further.map(left));
        cells.push(left(remarks.join(", ")).paint(|t| paint.dim(t)));
        cells
    };
    let mut rows: Vec<_> = images.map(row).collect();
    // Scripts that read the lines through a pipe take each for an image.
    if !rows.is_empty() && columns.is_some() {
        let time_head = if sort == Some(Sort::Date) { "added" } else { "taken" };
        let usual_heads = [left("name"), left("stars"), right("size"), left("by"), left(time_head)];
        rows.insert(0, heads(paint, usual_heads.into_iter().chain(further_head.map(left))));
    }
    rows
}
