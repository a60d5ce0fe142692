//! `browse`: shows an album in the full terminal. The process of the shell or the prompt does that (`peer/src/doors/browse`), and
//! its keys send the requests of other commands. This file has the arguments, and [`ContactSheet`], by which it reads the list.
//!
//! Effects of `browse`: part of `remove-image`.

use std::collections::HashSet;

use crdt::ImageView;
use node::stacks::{self, Reach};
use node::timeline;

use commands_core::prelude::*;
use commands_core::selection::all_albums::{Meant, Shelf};
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{NoStacksFlag, SelectFlags, Sort, placed_entries};
use search_commands::ranking;
use search_commands::ranking::Query;

/// Most images on each side of the middle of a page.
const REACH_MAX: usize = 500;

/// Browse, rate, remove and filter photos in the terminal
///
/// Fills the terminal with a grid of photos, grouped by day, with the newest first. Move with the arrow keys or hjkl, and
/// press Enter to view one photo. The keys 0 to 5 rate the photo and move to the next one.
///
/// Press x to remove, u to undo, Space to select several photos, and a to select all. Press z to zoom to 100 %, / to
/// search, f to try filters, i for details, ? for a list of all keys, and q to go back.
///
/// Other members' new photos, ratings and messages appear immediately. Without names, patterns or flags, the command shows
/// the whole album.
#[derive(Debug, Default, Args)]
#[command(after_help = "Example:
  calotype browse
  calotype browse --album trip --taken 2024-07
  /browse 'IMG_00*' --by bob
  /browse --sort rating")]
pub struct Arguments {
    /// Names of images, or patterns
    #[arg(id = "names", value_name = "NAME")]
    pub names: Vec<String>,
    /// Which images.
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: NoStacksFlag,
}

impl Typed for Arguments {
    arguments_are!([Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        context.require_screen(|| {
            let why = "browse needs a person at a terminal that can move its cursor, and prints no JSON";
            Failure::new(Code::Usage, why, "\0/getImages lists the images, and \0/show NAME draws one")
        })?;

        let select = SelectFlags { twins: true, ..self.stacks.apply(self.select) };
        let which = ImageChoice { names: self.names, select };
        Ok(DoorTask::Browse(
            ContactSheet { which, ..ContactSheet::default() }.in_album(context.album()).into(),
        ))
    }
}

/// Asks for the part of a list of images that lies around one of them.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ContactSheet {
    pub which: ImageChoice,
    /// Whether a name in `which` may match nothing, as it does once its image is removed.
    pub allows_missing: bool,
    /// Only those of them that `search` finds by these words.
    pub words: Option<String>,
    /// Instead of them: the files of the stack of the file with this hash.
    pub stack_of: Option<Hex<BlobHash>>,
    /// The hash of the image in the middle.
    pub around: Option<String>,
    /// The middle if the list does not have that image.
    pub position: usize,
    /// How many images are wanted on each side of the middle.
    pub reach: usize,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SheetPage {
    pub album: String,
    /// By this the next request means the same album, also if that is renamed or another one is entered.
    pub album_id: Hex<AlbumId>,
    /// Who is logged in.
    pub user: Option<String>,
    /// How many images the whole list has. A file counts once, whatever its names.
    pub total: usize,
    /// How many of them come before these.
    pub offset: usize,
    pub images: Vec<ImageEntry>,
}

impl Command for ContactSheet {
    const NAME: &str = "contact-sheet";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    completes_names_in!(which.names);

    selects_by!(which.select);

    type Scope = OfAlbum;
    type Reply = SheetPage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let meant = Meant::by(call.node, call.album.clone()).await?;

        let mut hits: Option<Vec<BlobHash>> = None;
        if let Some(words) = &self.words {
            let query = Query { text: words.clone(), ..Query::default() };
            let ranking = ranking::search(call.node, &meant, &query, call.progress).await?;
            hits = Some(ranking.hits.iter().map(|hit| hit.file).collect());
        }

        let read_page = move |shelf: &Shelf<'_>| {
            let not_one = || Failure::new(Code::Usage, "browse shows one album", "name it with --album");
            self.read_page(shelf.node, shelf.single().ok_or_else(not_one)?, hits.as_deref())
        };
        meant.read(call.node, read_page).await
    }
}

impl ContactSheet {
    fn read_page(&self, node: &Snapshot, album: &Album, hits: Option<&[BlobHash]>) -> Result<SheetPage> {
        let ImageChoice { names, select } = &self.which;
        let whole_album = SelectFlags { stacks: true, twins: true, ..SelectFlags::default() };

        // The node keeps the timeline, so a page of the whole album takes no view of the other images.
        let is_timeline =
            names.is_empty() && *select == whole_album && hits.is_none() && self.stack_of.is_none();
        let order = timeline::AlbumOrder::if_arranged(node, album);
        let (total, offset, views) = if is_timeline {
            let timeline = timeline::current(node, album);
            let tops = order.as_ref().map_or(timeline.tops(), |order| order.photos());
            let page = self.page_range(tops.len(), &|position| &tops[position].file);
            let first_entries = tops[page.clone()]
                .iter()
                .filter_map(|top| album.images_of_blob(&top.file).into_iter().next());
            (tops.len(), page.start, first_entries.collect())
        } else {
            let mut views = self.find_views(node, album, hits)?;
            let mut seen_files = HashSet::new();
            views.retain(|view| seen_files.insert(view.image.hash));

            let page = self.page_range(views.len(), &|position| &views[position].image.hash);
            (views.len(), page.start, views[page].to_vec())
        };

        // The sheet has no headings, so the line beneath it tells of a photo's chapter.
        let mut images = placed_entries(node, album, views);
        for title in images.iter_mut().filter_map(|image| image.chapter.as_mut()) {
            let chapter =
                order.iter().flat_map(|order| order.chapters()).find(|chapter| chapter.title == *title);
            if let Some(text) = chapter.and_then(|chapter| chapter.text.as_deref()) {
                *title = format!("{title}: {}", text.replace('\n', " "));
            }
        }

        Ok(SheetPage {
            album: album.name().to_owned(),
            album_id: album.id().into(),
            user: node.user().map(|user| node.name_of(&user)),
            total,
            offset,
            images,
        })
    }

    /// The positions of the page in a list of `total` files.
    fn page_range<'a>(
        &self,
        total: usize,
        file_at: &dyn Fn(usize) -> &'a BlobHash,
    ) -> std::ops::Range<usize> {
        let expected = self.position.min(total.saturating_sub(1));
        let around = self.around.as_deref().and_then(BlobHash::from_hex);

        // Mostly the image is where it was, or a little further on.
        let found =
            around.and_then(|file| (expected..total).chain(0..expected).find(|at| *file_at(*at) == file));
        let middle = found.unwrap_or(expected);

        let reach = self.reach.min(REACH_MAX);
        middle.saturating_sub(reach)..total.min(middle + reach + 1)
    }

    fn find_views(
        &self,
        node: &Snapshot,
        album: &Album,
        hits: Option<&[BlobHash]>,
    ) -> Result<Vec<ImageView>> {
        if let Some(hash) = &self.stack_of {
            let stacks = stacks::current(node, album);
            let top = stacks.top_above(hash).unwrap_or(hash.0);
            let top_views = album.images_of_blob(&top);
            return Ok(stacks.extend(album, top_views, Reach::Beneath));
        }

        let ImageChoice { names, select } = &self.which;
        if let Some(hits) = hits.filter(|_| names.is_empty()) {
            return Ok(select.find_ranked(node, album, hits)?.views);
        }

        // Without `--sort` the order is that of the gallery: the album's own, or else the last taken first.
        let select = match select.sort {
            Some(_) => select.clone(),
            None if select.album_order(node, album).is_some() => select.clone(),
            None => SelectFlags { sort: Some(Sort::Taken), reverse: !select.reverse, ..select.clone() },
        };
        if names.is_empty() {
            return Ok(select.find(node, album)?.views);
        }

        let mut views = self.named_views(node, album)?;
        if let Some(hits) = hits {
            let hits: HashSet<&BlobHash> = hits.iter().collect();
            views.retain(|view| hits.contains(&view.image.hash));
        }
        Ok(select.select_from(node, album, views)?.views)
    }

    /// The images that the names and patterns mean.
    fn named_views(&self, node: &Snapshot, album: &Album) -> Result<Vec<ImageView>> {
        let mut views = Vec::new();
        for name in &self.which.names {
            match ImageChoice::from_names(vec![name.clone()]).find(node, album) {
                Ok(found) => views.extend(found),
                Err(failure) if failure.code == Code::NotFound && self.allows_missing => {}
                Err(failure) => return Err(failure),
            }
        }
        Ok(views)
    }
}

impl Show for SheetPage {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let count = human::count(self.total as u64, "photo", "photos");
        format!("{count} in {}\n", shorten(&self.album, IMAGE_NAME_COLUMNS)).into()
    }
}
