//! `holders`: lists which machines have each image.
//!
//! Effects of `holders`: none.

use node::custody::further::{CopyKind, FurtherCopies};
use node::custody::{Archives, Custody};
use node::images::view::Losses;
use vault_sync::HasVaults as _;

use commands_core::common::holders::{GoneOn, Holder, holders_in, list};
use commands_core::common::recoverable::Recoverable;
use commands_core::prelude::*;
use commands_core::selection::entries::{ListPart, heads};
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::SelectFlags;

/// List which computers have a copy of each image
///
/// A computer that is online reports when it gets or loses a file. For a computer that is offline, you see when it last
/// confirmed its copies.
///
/// A computer does not count if it was revoked, or if its user is no longer a member. A computer or vault with which there
/// has been no contact for 180 days does not count either. Several homes on one computer count as one copy. A vault on
/// another disk also counts as one copy.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype holders --copies 1
  /holders sunset.jpg")]
pub struct Holders {
    /// Names of images, or patterns (default: all images)
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for Holders {
    arguments_are!([Many(Image)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        self.select.by_computer = self.select.copies.is_some();
        Ok(DoorTask::Ask(self.in_album(context.album()).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HolderList {
    pub album: String,
    pub images: Vec<ImageHolders>,
    /// Number of images that are chosen, and how many of them were left out before the first one here.
    pub total: u64,
    pub offset: u64,
    pub in_album: u64,
    /// One for each of its images, in their order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub verdicts: Vec<ImageSafety>,
    /// The members who use a successor that the user does not follow.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gone_on: Vec<GoneOn>,
    /// Whether a backup, a tree or another computer's vault may be among the places that are counted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub counts_further_copies: bool,
    /// The originals that no member has, but a backup, an export or another computer's vault.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recoverable: Vec<Recoverable>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ImageHolders {
    pub name: String,
    pub hash: Hex<BlobHash>,
    pub size: u64,
    /// Number of machines that have it, this one included.
    pub copies: u32,
    /// The same, with the homes on one computer counted as one.
    pub computers: Option<u32>,
    /// Whether no machine of a member has the original.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lost: bool,
    pub local: bool,
    pub pinned: bool,
    /// The other machines, the one that confirmed last first.
    pub holders: Vec<Holder>,
    /// The vaults whose logs say that they have it. They are not among the `copies`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub vaults: Vec<HoldingVault>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HoldingVault {
    pub name: String,
    /// When this machine last checked it, RFC 3339 UTC.
    pub checked: Option<String>,
    pub trusted: bool,
}

impl HoldingVault {
    fn text(&self) -> String {
        let when = self.checked.as_ref().map_or("never checked".to_owned(), |it| {
            format!("checked {}", terminal::time::date_and_time(it))
        });
        format!("vault {} ({when})", shorten(&self.name, USER_NAME_COLUMNS))
    }
}

/// The albums that `status` counts besides this one.
fn other_albums(node: &Snapshot, id: AlbumId) -> Vec<(&Album, Custody<'_>)> {
    let others =
        node.engine.albums().filter(|album| album.id() != id && !node::albums::is_hidden(node, &album.id()));
    others.map(|album| (album, Custody::of(node, album))).collect()
}

/// The verdict about one image.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct ImageSafety {
    /// Number of computers and vaults that count.
    places: u32,
    safe: bool,
    /// Whether it is not safe, and has more places in an album that this one continues.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    in_old_album: bool,
    /// Whether it is not safe in this album, but in another one of this home. `status` then counts it as safe.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    safe_in_other_album: bool,
    /// The kind of further copy that is its second place, or its only one if no member has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    further_copy: Option<CopyKind>,
}

impl Command for Holders {
    const NAME: &str = "holders";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    completes_names_in!(names);

    selects_by!(select);

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("holders", |page| {
        let mut flags = page.within("select")?;
        let (copies, limit, offset) = (flags.get("copies")?, flags.limit(200)?, flags.get("offset")?);
        flags.finish()?;
        let by_computer = Option::is_some(&copies);
        let chosen = page.if_chosen(PageInput::select)?.unwrap_or_default();
        Ok(Holders {
            names: Vec::new(),
            select: SelectFlags { copies, limit, offset, twins: true, by_computer, ..chosen },
        }
        .in_album(page.album()?)
        .into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = HolderList;

    fn lay_out(&mut self, layout: Layout) {
        self.select.limit_to_page(layout.lines_per_page);
    }

    fn next_page(&self, page: &HolderList) -> Option<Self> {
        Some(Self { select: self.select.next_page(page.images.len(), page.total)?, ..self.clone() })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        call.node.vaults().loaded().await?;
        let read = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let selected = match self.names.is_empty() {
                true => self.select.find(node, album)?,
                false => self.select.select_from(
                    node,
                    album,
                    ImageChoice::from_names(self.names).find(node, album)?,
                )?,
            };
            let losses = Losses::new(&node.engine, &node.known_devices, album);
            let statuses = node.handle.vaults().statuses(&node.engine, album);
            let custody = Custody::of(node, album);
            let archives = Archives::of(node, album.id());
            let others = other_albums(node, album.id());
            let further = FurtherCopies::of(node);
            let without_original = selected.views.iter().filter(|view| losses.is_lost(view));
            let recoverable = Recoverable::find(node, without_original.map(|view| view.image.hash));
            let mut verdicts = Vec::new();
            let describe = |view: crdt::ImageView| {
                let blob = view.image.hash;
                let verdict = custody.verdict(&blob);
                let in_old_album = archives.with_more_places(&blob, &verdict).is_some();
                let is_safe = further.is_safe(&blob, &verdict);
                let found = Recoverable::with(&recoverable, &blob.into());
                let further_copy =
                    further.second_place(&blob, &verdict).or(found.map(|found| found.place.kind));
                let safe_in_other_album = !is_safe
                    && others
                        .iter()
                        .any(|(other, custody)| other.names_blob(&blob) && custody.verdict(&blob).is_safe());
                verdicts.push(ImageSafety {
                    places: further.places(&blob, &verdict),
                    safe: is_safe,
                    in_old_album,
                    safe_in_other_album,
                    further_copy,
                });

                let holders = holders_in(node, &custody, &blob);
                let local = node.engine.is_here(&blob);
                let holding =
                    statuses.iter().filter(|(id, _)| custody.vaults_with(&blob).any(|vault| vault.id == *id));
                ImageHolders {
                    vaults: holding
                        .map(|(_, it)| HoldingVault {
                            name: it.name.clone(),
                            checked: it.checked.clone(),
                            trusted: it.trusted,
                        })
                        .collect(),
                    lost: losses.is_lost(&view),
                    name: view.name,
                    hash: blob.into(),
                    size: view.image.size,
                    copies: verdict.homes,
                    computers: Some(verdict.computers),
                    local,
                    pinned: node.engine.policy().pinned.contains(&blob),
                    holders,
                }
            };
            let images = selected.views.into_iter().map(describe).collect();
            Ok(HolderList {
                album: album.name().to_owned(),
                images,
                total: selected.total,
                offset: selected.offset,
                in_album: self.select.count_in(album),
                verdicts,
                gone_on: Vec::from_iter(commands_core::common::holders::gone_on_from(node, album)),
                counts_further_copies: further.records().any(|record| record.counts(clock_ms())),
                recoverable,
            })
        };
        call.node.read_snapshot(read).await?
    }
}

impl Show for HolderList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("album images total offset in_album")
                .visitor_details("verdicts gone_on counts_further_copies")
                .full_details("recoverable"),
        )
    }

    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        // The reply is about one album.
        let gone_on = self.gone_on.first();
        let row = |(position, image): (usize, &ImageHolders)| {
            let verdict = self.verdicts.get(position);
            let is_in_old_album = verdict.is_some_and(|verdict| verdict.in_old_album);
            let is_safe_elsewhere = verdict.is_some_and(|verdict| verdict.safe_in_other_album);
            let further_copy = verdict.and_then(|verdict| verdict.further_copy).map(|kind| match kind {
                CopyKind::Backup => "a backup",
                CopyKind::Tree => "an export",
                _ => "a vault of another computer of yours",
            });
            let here = image.local.then(|| if image.pinned { "here (pinned)" } else { "here" }.to_owned());
            let places = list(
                here.into_iter()
                    .chain(image.vaults.iter().map(HoldingVault::text))
                    .chain(image.holders.iter().map(Holder::text))
                    .chain(further_copy.map(str::to_owned))
                    .chain(is_in_old_album.then(|| "the old album (not counted)".to_owned())),
            );
            let copies = verdict.map(|verdict| verdict.places).or(image.computers).unwrap_or(image.copies);
            let is_safe = verdict.map_or(copies > 1, |verdict| verdict.safe);
            vec![
                left(shorten(&image.name, IMAGE_NAME_COLUMNS)),
                left(human::count(copies.into(), "copy", "copies"))
                    .paint(|t| if is_safe { paint.dim(t) } else { paint.warn(t) }),
                left(if let Some(gone) = gone_on.filter(|_| !image.lost && places.is_empty()) {
                    gone.advice()
                } else if image.lost {
                    Recoverable::remark(&self.recoverable, &image.hash)
                } else if places.is_empty() {
                    "nobody is known to have it".to_owned()
                } else if is_safe_elsewhere {
                    format!("{places}; safe in another album")
                } else {
                    places
                }),
            ]
        };
        let Self { offset, total, in_album, .. } = *self;
        let shown_count = self.images.len() as u64;
        let (notes, next) =
            ListPart { album: &self.album, shown_count, offset, total, in_album, photos: None }
                .note_and_next();
        let head = (!self.images.is_empty() && columns.is_some())
            .then(|| heads(paint, [left("name"), left("copies"), left("where")]));
        let rows: Vec<_> = head.into_iter().chain(self.images.iter().enumerate().map(row)).collect();
        Page { out: lay_out_rows("", &rows), notes: notes + &Recoverable::notes(&self.recoverable), next }
    }
}
