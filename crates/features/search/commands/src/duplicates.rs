//! `duplicates`: lists the photos that an album has more than once. `search_index::duplicates` finds them.
//!
//! Effects of `duplicates`: none.

use std::collections::{HashMap, HashSet};

use crdt::ImageView;
use search_index::duplicates;
use search_index::duplicates::Compared;

use crate::undecided;
use crate::undecided::UndecidedPair;
use commands_core::prelude::*;
use commands_core::selection::all_albums::{AllAlbumsFlag, Meant, Shelf, Shelved};
use commands_core::selection::entries::{day_text, heads, rating_text, remarks};
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{SelectFlags, stack_remark};

/// List duplicate photos
///
/// This includes copies that were shrunk by a messenger, encoded again, rotated or mirrored. Each pair is confirmed by
/// comparing the pixels of the originals. A photo's versions, its RAW file and its Live Photo video do not count as
/// duplicates. This command removes nothing. To remove duplicates, use /keepBest.
///
/// The best copy is listed first. This is the camera's file, or otherwise the copy that shows the most. If each of two
/// copies has something that the other lacks, they are only mentioned in the output, and form no group.
///
/// Names and flags select the groups in which at least one copy matches. --limit and --offset count groups.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype duplicates
  calotype duplicates --by bob --since 3d
  calotype duplicates --all-albums
  /duplicates sunset.jpg")]
pub struct Duplicates {
    #[command(flatten)]
    #[serde(skip)]
    pub all: AllAlbumsFlag,
    /// Names of images, or patterns; only their duplicates are listed
    #[arg(id = "names", value_name = "NAME")]
    pub names: Vec<String>,
    #[command(flatten)]
    pub select: SelectFlags,
}

/// A group takes about this many lines of a page.
const LINES_PER_GROUP: usize = 3;

impl Typed for Duplicates {
    arguments_are!([Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = self.all.label(context);
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct DuplicateGroups {
    pub album: String,
    /// The names of each photo's copies, the best first.
    pub groups: Vec<Vec<String>>,
    /// The images of all these names, in the same order.
    pub images: Vec<ImageEntry>,
    /// Number of groups that match the names and flags.
    pub total: u64,
    /// How many of them were left out before the first one here.
    pub offset: u64,
    /// Number of groups that the album has.
    pub in_album: u64,
    /// The size of the matching groups' files but the best ones.
    pub spare_bytes: u64,
    pub compared: Compared,
    /// The album's pairs that look like copies, and are in no group.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub undecided: Vec<UndecidedPair>,
}

impl Command for Duplicates {
    const NAME: &str = "duplicates";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    completes_names_in!(names);

    selects_by!(select);

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("duplicates", |page| {
        let select = SelectFlags { limit: page.limit(50)?, twins: true, ..SelectFlags::default() };
        Ok(Duplicates { select, ..Duplicates::default() }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = DuplicateGroups;

    fn lay_out(&mut self, layout: Layout) {
        let groups_per_page = layout.lines_per_page.map(|lines| lines.div_ceil(LINES_PER_GROUP));
        self.select.limit_to_page(groups_per_page);
    }

    fn next_page(&self, page: &DuplicateGroups) -> Option<Self> {
        Some(Self { select: self.select.next_page(page.groups.len(), page.total)?, ..self.clone() })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let meant = Meant::by(call.node, call.album).await?;
        let which = ImageChoice { names: self.names, select: self.select };
        let choice = meant.read(call.node, move |shelf| GroupChoice::on_shelf(shelf, which)).await?;
        let found = duplicates::find(call.node, meant.scope.clone(), call.progress).await?;
        let read_groups = move |shelf: &Shelf<'_>| {
            let mut matching = choice.matching_on_shelf(shelf, &found.groups)?;
            let only_twins = matching.extract_if(.., |group| group.len() < 2).count();
            let (total, offset) = (matching.len() as u64, choice.select.offset as u64);
            let spare_bytes = matching.iter().map(|group| spare_bytes(group)).fold(0, u64::saturating_add);
            let groups = choice.page(matching);
            let names = |group: &Vec<Shelved>| group.iter().map(|(_, view)| view.name.clone()).collect();
            Ok(DuplicateGroups {
                album: shelf.name(),
                groups: groups.iter().map(names).collect(),
                images: shelf.entries(groups.into_iter().flatten().collect()),
                total,
                offset,
                in_album: (found.groups.len() - only_twins) as u64,
                spare_bytes,
                compared: found.compared,
                undecided: undecided::pairs(&shelf.albums, &found),
            })
        };
        meant.read(call.node, read_groups).await
    }
}

/// Several entries of one file take its room once.
fn spare_bytes(group: &[Shelved]) -> u64 {
    let files = group.chunk_by(|(_, one), (_, other)| one.image.hash == other.image.hash);
    files.skip(1).map(|entries| entries[0].1.image.size).fold(0, u64::saturating_add)
}

/// Which groups names and flags mean: those in which one copy fits both.
pub(super) struct GroupChoice {
    /// The files that were named, if any were.
    named: Option<HashSet<BlobHash>>,
    select: SelectFlags,
}

impl GroupChoice {
    /// Looks the names up at once, so that a typo is told before the photos are compared.
    /// Errors: `not_found`; `ambiguous`.
    pub(super) fn new(
        node: &Snapshot,
        album: &Album,
        ImageChoice { names, select }: ImageChoice,
    ) -> Result<Self> {
        refuse_per(&select)?;
        let named =
            (!names.is_empty()).then(|| ImageChoice::from_names(names).find(node, album)).transpose()?;
        Ok(Self { named: named.map(|views| views.iter().map(|view| view.image.hash).collect()), select })
    }

    /// The entries of the groups that are meant, whatever `--limit` and `--offset` say. A group stands where a list would show the
    /// first of its copies.
    pub(super) fn matching(
        &self,
        node: &Snapshot,
        album: &Album,
        groups: &[Vec<BlobHash>],
    ) -> Result<Vec<Vec<ImageView>>> {
        let mut groups: Vec<_> = groups.iter().map(|group| duplicates::entries(album, group)).collect();
        let mut group_of = HashMap::new();
        for (position, group) in groups.iter().enumerate() {
            group_of.extend(group.iter().map(|view| (view.image.hash, position)));
        }
        let is_named = |view: &&ImageView| self.named.as_ref().is_none_or(|it| it.contains(&view.image.hash));
        let copies = groups.iter().flatten().filter(is_named).cloned();
        let all_pages = SelectFlags { limit: None, offset: 0, ..self.select.clone() };
        let selected = all_pages.select_from(node, album, copies)?.views;
        let taken = selected.iter().map(|view| std::mem::take(&mut groups[group_of[&view.image.hash]]));
        Ok(taken.filter(|group| group.len() > 1).collect())
    }

    /// As `new`. Each name may be of another album.
    fn on_shelf(shelf: &Shelf<'_>, ImageChoice { names, select }: ImageChoice) -> Result<Self> {
        refuse_per(&select)?;
        let files = commands_core::selection::select::files_named(shelf, &names)?;
        Ok(Self { named: (!names.is_empty()).then(|| files.into_iter().collect()), select })
    }

    /// As `matching`, with twins folded, and over all albums with each file once. So a group may be left with one entry.
    fn matching_on_shelf(&self, shelf: &Shelf<'_>, groups: &[Vec<BlobHash>]) -> Result<Vec<Vec<Shelved>>> {
        if let Some(album) = shelf.single() {
            let shelve = |mut group: Vec<ImageView>| {
                self.select.fold_twins(album, &mut group);
                group.into_iter().map(|view| (0, view)).collect()
            };
            return Ok(self.matching(shelf.node, album, groups)?.into_iter().map(shelve).collect());
        }
        let group_of: HashMap<_, _> =
            groups.iter().flat_map(|group| group.iter().map(move |file| (file, group))).collect();
        let is_named = |file: &BlobHash| self.named.as_ref().is_none_or(|named| named.contains(file));
        let copies: Vec<BlobHash> = groups.iter().flatten().copied().filter(is_named).collect();
        let all_pages = SelectFlags { limit: None, offset: 0, ..self.select.clone() };
        let (selected, _) = all_pages.find_across(shelf, Some(&copies))?;
        let mut seen = HashSet::new();
        let groups =
            selected.iter().map(|(_, view)| group_of[&view.image.hash]).filter(|group| seen.insert(group[0]));
        Ok(groups.map(|group| group.iter().filter_map(|file| shelf.entry_of(file)).collect()).collect())
    }

    pub(super) fn page<Group>(&self, groups: Vec<Group>) -> Vec<Group> {
        self.select.page_of(groups).collect()
    }
}

/// Here `--limit` counts groups of copies, which have no one date or member.
fn refuse_per(select: &SelectFlags) -> Result<()> {
    match select.per {
        Some(_) => Err(Failure::new(Code::Usage, "duplicates cannot be selected with --per", "leave it out")),
        None => Ok(()),
    }
}

impl Show for DuplicateGroups {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album groups images total offset in_album spare_bytes compared undecided"))
    }

    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let next = match self.images.iter().any(|image| !image.albums.is_empty()) {
            true => {
                "\0/keepBest works within one album; \0/copyImage NAME --to ALBUM brings the best copy there"
            }
            false => "\0/keepBest NAME keeps the best of one group, \0/keepBest --all of each",
        };
        Page {
            out: self.table(paint, columns),
            notes: self.summary() + &unseen_note(&self.compared, &self.undecided),
            next: (!self.groups.is_empty()).then(|| next.to_owned()),
        }
    }
}

impl DuplicateGroups {
    fn table(&self, paint: Paint, columns: Option<usize>) -> String {
        let row = |image: &ImageEntry, is_best: bool| {
            let pixels = image.width.zip(image.height).map(|(width, height)| format!("{width}x{height}"));
            let remarks = stack_remark(image).into_iter().chain([remarks(image)]).filter(|it| !it.is_empty());
            vec![
                if is_best {
                    left("best").paint(|t| paint.good(t))
                } else {
                    left("copy").paint(|t| paint.dim(t))
                },
                left(shorten(&image.name, IMAGE_NAME_COLUMNS)),
                right(pixels.as_deref().unwrap_or("-")),
                right(human::bytes(image.size)),
                left(rating_text(&image.rating)).paint(|t| paint.good(t)),
                left(shorten(&image.author, USER_NAME_COLUMNS)).paint(|t| paint.dim(t)),
                left(day_text(image.taken.as_deref())),
                left(remarks.collect::<Vec<_>>().join(", ")).paint(|t| paint.dim(t)),
            ]
        };
        let places = self.groups.iter().flat_map(|group| 0..group.len());
        let mut rows: Vec<_> =
            self.images.iter().zip(places).map(|(it, place)| row(it, place == 0)).collect();
        // Scripts that read the lines through a pipe take each for an image.
        if !rows.is_empty() && columns.is_some() {
            let titles = [
                left(""),
                left("name"),
                right("pixels"),
                right("size"),
                left("stars"),
                left("by"),
                left("taken"),
            ];
            rows.insert(0, heads(paint, titles));
        }
        lay_out_rows("", &rows)
    }

    fn summary(&self) -> String {
        let (album, among) = (clean(&self.album), human::count(self.compared.images, "photo", "photos"));
        if self.in_album == 0 {
            return format!("no duplicates among {among} in {album}\n");
        }
        if self.total == 0 {
            let all = human::count(self.in_album, "group", "groups");
            return format!("none of {all} of duplicates in {album} matches\n");
        }
        let (groups, spare) = (human::count(self.total, "group", "groups"), human::bytes(self.spare_bytes));
        let end = self.offset.saturating_add(self.groups.len() as u64);
        let rest = match self.groups.is_empty() {
            true => format!("; nothing is left after --offset {end}"),
            false if end < self.total => format!("; --offset {end} shows the next ones"),
            false => String::new(),
        };
        format!("{groups} among {among} in {album}; the copies take {spare}{rest}\n")
    }
}

/// Says what was not looked at, or not decided.
pub(super) fn unseen_note(compared: &Compared, pairs: &[UndecidedPair]) -> String {
    let why_waiting = if compared.stopped { "the search was stopped" } else { "no preview is here yet" };
    let line = |(count, why): (u64, &str)| {
        format!("{} not compared: {why}\n", human::count(count, "photo", "photos"))
    };
    let reasons = [(compared.waiting, why_waiting), (compared.blank, "too plain, or not decodable")];
    let mut note: String = reasons.into_iter().filter(|(count, _)| *count > 0).map(line).collect();
    if compared.stopped && compared.waiting == 0 {
        note += "not all photos were compared: the search was stopped\n";
    }
    note + &undecided::note(pairs, compared)
}
