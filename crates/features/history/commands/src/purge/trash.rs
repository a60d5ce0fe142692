//! `trash`: lists the removed images, which can be brought back.
//!
//! Effects of `trash`: ends a file.

use crate::purge::expiry::ExpireTrash;
use commands_core::arguments::period;
use commands_core::changes::arrivals::{fill_arrival_times, time_text};
use commands_core::changes::effects;
use commands_core::changes::overruled::OverruledWork;
use commands_core::changes::removers::{Removers, is_inherited_removal};
use commands_core::prelude::*;
use commands_core::selection::all_albums::AllAlbumsFlag;
use commands_core::selection::select::parse_count;
use node::photos::trash::{self, TrashedPhotos};

/// List the images in the trash, which you can restore
///
/// The most recently removed image comes first. Nothing is deleted from the trash automatically, unless the album's owner
/// has set --expire. /emptyTrash and /purge delete images permanently.
///
/// In a terminal, each photo has one line, and edits that were replaced or undone are only counted. What a member has
/// added and then undone is listed only for that member.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype trash --json
  /trash --limit 20
  /trash --expire 30d")]
pub struct Arguments {
    #[command(flatten)]
    pub list: Trash,
    #[command(flatten)]
    pub albums: AllAlbumsFlag,
    /// From now on, purge images that have been in the trash for TIME, such as 30d; never turns this off (only for the
    /// owner)
    #[arg(long, value_name = "TIME", conflicts_with_all = ["limit", "offset", "all_albums"])]
    pub expire: Option<String>,
}

impl Typed for Arguments {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = self.albums.label(context);
        if let Some(time) = self.expire {
            return Ok(DoorTask::Ask(ExpireTrash::new(album, &time)?.into()));
        }

        Ok(DoorTask::Ask(self.list.in_album(album).into()))
    }
}

#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
pub struct Trash {
    /// Show at most N images (default: all; at the prompt: a page)
    #[arg(long, short = 'n', value_name = "N", value_parser = parse_count, allow_negative_numbers = true)]
    pub limit: Option<usize>,
    /// Skip the first N images
    #[arg(long, value_name = "N", default_value = "0", hide_default_value = true)]
    pub offset: usize,
    /// Whether it lists photos, and not each of their files.
    #[arg(skip)]
    pub lists_photos: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrashList {
    pub album: String,
    pub images: Vec<TrashEntry>,
    pub offset: u64,
    pub total: u64,
    /// After how many seconds in the trash an image is purged; `null`: never.
    pub expires_after: Option<u64>,
    /// Changes that do not show because they lost a conflict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overruled: Vec<OverruledWork>,
    /// The ids of the removals that only repeat what was done in an old album.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub inherited: BTreeSet<String>,
    /// How many replaced edits are left out of the list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earlier_edits: Option<u64>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrashEntry {
    /// With `~` and 6 hex digits if several images in the trash have this name.
    pub name: String,
    pub hash: Hex<BlobHash>,
    pub size: u64,
    pub author: String,
    pub added: String,
    pub removed_by: String,
    /// When the removal arrived here, RFC 3339 UTC; `null` if it came before this was noted.
    pub removed: Option<String>,
    /// Id of the edit that removed it (the hash of its header), hex.
    pub removal: String,
    /// For a filtered version: the hash of the image that it was made of.
    pub version_of: Option<String>,
    pub recipe: Option<String>,
    /// Whether its file is on this machine.
    pub local: bool,
}

impl Command for Trash {
    const NAME: &str = "trash";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfAlbum;
    type Reply = TrashList;

    fn lay_out(&mut self, layout: Layout) {
        self.limit = self.limit.or(layout.lines_per_page);
        self.lists_photos = layout.is_for_person;
    }

    fn next_page(&self, page: &TrashList) -> Option<Self> {
        let offset = self.offset + page.images.len();
        (!page.images.is_empty() && (offset as u64) < page.total).then(|| Self { offset, ..self.clone() })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (album_id, mut trash) =
            call.node.read_snapshot(move |node| self.read_trash(call.album.as_deref(), node)).await??;

        let removals = trash.images.iter_mut().map(|image| (&image.removal, &mut image.removed)).collect();
        fill_arrival_times(call.node, album_id, removals).await?;
        Ok(trash)
    }
}

impl Trash {
    /// Reads the list, still without the times at which the images were removed.
    fn read_trash(self, album_label: Option<&str>, node: &Snapshot) -> Result<(AlbumId, TrashList)> {
        let album = node.album(album_label)?;
        let (removed_images, edit_count) = match self.lists_photos {
            true => {
                let TrashedPhotos { tops, earlier_edits } = TrashedPhotos::of(node, album);
                (tops, earlier_edits)
            }
            false => (trash::entries(node, album), 0),
        };
        let earlier_edits = (edit_count > 0).then_some(edit_count);
        let total = removed_images.len() as u64;
        let removers = Removers::new(node, album);

        // The first image of such a name has no digits, but commands refuse that name.
        let with_digits = removed_images.iter().filter(|view| view.name != view.image.name);
        let shared_names: BTreeSet<String> = with_digits.map(|view| view.image.name.clone()).collect();

        let mut inherited = BTreeSet::new();
        let limit = self.limit.unwrap_or(usize::MAX);
        let images = removed_images.into_iter().skip(self.offset).take(limit).map(|view| {
            let removed_by = removers.name(&view);
            if is_inherited_removal(&view) {
                inherited.insert(view.removal.hex());
            }

            let mut name = commands_core::selection::image_choice::shown_name_of_removed(album, &view);
            if shared_names.contains(&name) {
                name = crdt::name_with_digits(&name, &view.image.hash);
            }
            let (version_of, recipe) =
                view.image.version.map(|version| (version.source.hex(), version.recipe)).unzip();
            TrashEntry {
                name,
                hash: view.image.hash.into(),
                size: view.image.size,
                author: node.name_of(&view.added_by),
                added: rfc3339(view.image.at),
                removed_by,
                removed: None,
                removal: view.removal.hex(),
                version_of,
                recipe,
                local: node.engine.is_here(&view.image.hash),
            }
        });
        let images: Vec<TrashEntry> = images.collect();
        let hashes = images.iter().map(|image| image.hash.0).collect();
        let overruled = OverruledWork::in_trash(node, album, &hashes);

        let trash = TrashList {
            album: album.name().to_owned(),
            images,
            offset: self.offset as u64,
            total,
            expires_after: album.expiries().pop().map(|(_, after_ms)| after_ms / 1000),
            overruled,
            inherited,
            earlier_edits,
        };
        Ok((album.id(), trash))
    }
}

impl Show for TrashList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("album images offset total expires_after")
                .full_details("overruled inherited earlier_edits"),
        )
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let overruled: BTreeMap<_, _> =
            self.overruled.iter().filter_map(|work| Some((work.hash?, work))).collect();
        let row = |image: &TrashEntry| {
            let work = overruled.get(&image.hash).map(|work| work.remark());
            let recipe = image.recipe.as_deref().map(effects::short_name);
            let missing = (!image.local).then(|| "not downloaded yet".to_owned());
            let remarks: Vec<String> = recipe.into_iter().chain(missing).chain(work).collect();
            // A removal does not state its time, so the list shows when it arrived here.
            let stated_time = None;
            vec![
                left(shorten(&image.name, IMAGE_NAME_COLUMNS)),
                right(human::bytes(image.size)),
                left(format!("added by {}", shorten(&image.author, USER_NAME_COLUMNS)))
                    .paint(|t| paint.dim(t)),
                left(format!("removed by {}", shorten(&image.removed_by, USER_NAME_COLUMNS))),
                left(time_text(stated_time, image.removed.as_ref())).paint(|t| paint.dim(t)),
                left(remarks.join(", ")).paint(|t| paint.dim(t)),
            ]
        };
        let (offset, total) = (self.offset, self.total);
        let next_offset = offset.saturating_add(self.images.len() as u64);
        let notes = match self.images.is_empty() {
            true if total > 0 => {
                format!("nothing after --offset {offset}: the list ends at {}\n", human::group_digits(total))
            }
            true if self.earlier_edits.is_some() => String::new(),
            true => format!("the trash of {} is empty\n", clean(&self.album)),
            false if next_offset < total => {
                let first = human::group_digits(offset.saturating_add(1));
                let (last, total) = (human::group_digits(next_offset), human::group_digits(total));
                format!("lines {first} to {last} of {total}; --offset {next_offset} shows the next ones\n")
            }
            false => String::new(),
        };
        let expiry = self.expires_after.map(|seconds| {
            let exception =
                if overruled.is_empty() { "" } else { ", but not those that were worked on meanwhile" };
            let inherited = if self.inherited.is_empty() { "" } else { "; the old album's trash stays" };
            format!(
                "photos are purged after {} in the trash{exception}{inherited}\n",
                period::text(Duration::from_secs(seconds))
            )
        });
        let notes = notes + &expiry.unwrap_or_default();
        let first_image =
            self.images.iter().find(|image| overruled.contains_key(&image.hash)).or(self.images.first());

        let mut out = lay_out_rows("", &self.images.iter().map(row).collect::<Vec<_>>());
        if let Some(count) = self.earlier_edits.filter(|_| offset == 0) {
            let edits = human::count(count, "earlier edit", "earlier edits");
            out += &format!("{edits} of photos in the album; --json lists all\n");
        }
        Page {
            out,
            notes,
            next: first_image.map(|image| format!("\0/restore {}", terminal::as_argument(&image.name))),
        }
    }
}
