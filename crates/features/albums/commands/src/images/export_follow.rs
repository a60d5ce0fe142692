//! `export --follow`: keeps a folder current. The process where it was typed sends an [`ExportRound`] and an [`AwaitChange`] by turns.
//!
//! Effects of `ExportRound`: part of `export`.
//! Effects of `AwaitChange`: none.

use crdt::story::Undos;

use crate::images::export::{Export, ExportReport, chosen_images};
use crate::images::purpose::ExportPurpose;
use crate::images::watched_output::WatchedForOthers;
use crate::images::writing::{
    Cleared, FollowedFolder, ImageToWrite, Leftover, Standing, lost_originals, recover_originals,
    write_and_fetch,
};
use commands_core::common::transfers::is_within_reach;
use commands_core::prelude::*;

const LOOK_INTERVAL: Duration = Duration::from_millis(500);

/// What reports say before the names in [`Cleared`].
pub(super) const KEPT_REMARK: &str =
    "no longer exported, but somebody changed it or put it there, so it stays";
pub(super) const WAITING_REMARK: &str =
    "no longer exported, but it may be the last copy, or cannot be moved now";
pub(super) const REMOVED_REMARK: &str = "no longer exported, so moved to where you can delete it";
pub(super) const RECOVERED_REMARK: &str =
    "missing or damaged on this computer, and copied back from the export";

/// Brings the folder up to date once.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ExportRound {
    pub export: Export,
    /// A random number that all rounds of one command have.
    pub run: u32,
    pub is_first: bool,
}

/// What a round reports beyond an export.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Followed {
    pub album_id: Hex<AlbumId>,
    /// How many ops the album had.
    pub ops: u64,
    #[serde(flatten)]
    pub cleared: Cleared,
}

/// Is answered when an album has another number of ops or has been continued, or after some seconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AwaitChange {
    pub album_id: Hex<AlbumId>,
    pub ops: u64,
    pub seconds_max: u16,
}

impl Command for ExportRound {
    const NAME: &str = "export-round";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = ExportReport;

    fn selection(&mut self) -> Option<&mut commands_core::selection::select::SelectFlags> {
        self.export.selection()
    }

    fn bears_mistyped_selection(&self) -> bool {
        // The first round has asked, and nobody is there to be asked later.
        !self.is_first
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { export: Export { dir, select, layout, .. }, run, is_first } = self;
        let choose = move |node: &Snapshot| {
            // The album may have been continued since the last round.
            let album = album_here(node, node.followed(node.album(call.album.as_deref())?.id()))?;
            let images = chosen_images(node, album, &select, layout)?;
            Ok::<_, Failure>((album.id(), album.name().to_owned(), album.received(), images))
        };
        let (id, album, ops, images) = call.node.read_snapshot(choose).await??;
        let report = ExportReport { album, dir: dir.display().to_string(), ..ExportReport::default() };

        let former = call.node.with(move |node| former_albums(node, id)).await?;
        let watched = WatchedForOthers::find(call.node, Some(id.into())).await?;
        let open = move || {
            watched.refuse_watched(&dir)?;
            FollowedFolder::open(dir, id, &former, run, is_first)
        };
        let folder = blocking(open).await?;
        let lost = lost_originals(call.node, id).await?;

        let RoundOutcome { mut report, cleared, .. } =
            bring_up_to_date(call.node, id, folder, images, lost, report, call.progress).await?;
        report.follow = Some(Box::new(Followed { album_id: id.into(), ops, cleared }));
        Ok(report)
    }
}

/// The albums whose place an album has taken.
pub(super) fn former_albums(node: &Snapshot, album: AlbumId) -> Vec<AlbumId> {
    node.engine.shelves().map(|(id, _)| id).filter(|id| node.followed(*id) == album).collect()
}

pub(super) struct RoundOutcome {
    pub report: ExportReport,
    pub cleared: Cleared,
    /// What to do about the images that are missing.
    pub hint: Option<String>,
}

/// Brings the `lost` originals back from a folder, moves what is no longer wanted under its name, and writes these images. What is
/// missing or clashes is in the report, and is no error.
pub(super) async fn bring_up_to_date(
    node: &Handle,
    album: AlbumId,
    mut folder: FollowedFolder,
    mut images: Vec<ImageToWrite>,
    lost: BTreeSet<BlobHash>,
    report: ExportReport,
    progress_sender: &ProgressSender,
) -> Result<RoundOutcome> {
    images.iter_mut().for_each(|image| folder.adopt(image));
    let recovered = recover_originals(node, album, &mut folder, &images, &lost, progress_sender).await?;

    let (leftovers, mut folder, images) = blocking(move || (folder.leftovers(&images), folder, images)).await;
    let leftovers = node.read_snapshot(move |node| with_standing(node, album, leftovers)).await??;

    let find_coming = move |node: &Snapshot| {
        let absent = images.iter().map(|image| image.hash).filter(|file| !node.engine.is_here(file));
        let coming: BTreeSet<BlobHash> = absent.filter(|file| is_within_reach(node, file)).collect();
        (coming, images)
    };
    let (coming, images) = node.read_snapshot(find_coming).await?;

    let blobs = node.blobs.clone();
    let rearrange = move || {
        let cleared = folder.rearrange(&blobs, leftovers, &images, coming)?;
        Ok::<_, Failure>((cleared, folder, images))
    };
    let (cleared, folder, images) = blocking(rearrange).await?;

    let (mut report, hint) =
        write_and_fetch(node, progress_sender, images, ExportPurpose::Archive, || Ok(folder), report).await?;
    // The writer has found the moved files in their new places.
    report.already = report.already.saturating_sub(cleared.moved.len() as u64);
    Ok(RoundOutcome { report, cleared: Cleared { recovered, ..cleared }, hint })
}

/// Adds to each leftover what the album knows of its bytes.
fn with_standing(
    node: &Snapshot,
    album: AlbumId,
    leftovers: Vec<Leftover>,
) -> Result<Vec<(Leftover, Standing)>> {
    if leftovers.is_empty() {
        return Ok(Vec::new());
    }
    let album = album_here(node, album)?;
    let removed = album.removed_files(Undos::Count);
    let purged: BTreeSet<BlobHash> =
        album.purged_by(&album.purges()).iter().map(|entry| entry.image.hash).collect();

    let add_standing = |leftover: Leftover| {
        let standing = if album.glances_of(&leftover.hash).next().is_some() {
            Standing::InAlbum
        } else if purged.contains(&leftover.hash) || removed.contains(&leftover.hash) {
            Standing::Left
        } else {
            Standing::Unknown
        };
        (leftover, standing)
    };
    Ok(leftovers.into_iter().map(add_standing).collect())
}

impl Command for AwaitChange {
    const NAME: &str = "await-change";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let id = call.node.with(move |node| node.album_id(Some(&self.album_id.hex()))).await??;
        let deadline = std::time::Instant::now() + Duration::from_secs(self.seconds_max.into());
        let ops = self.ops;
        let is_unchanged = move |node: &mut Node| {
            Ok::<_, Failure>(node.followed(id) == id && album_here(node, id)?.received() == ops)
        };

        while std::time::Instant::now() < deadline
            && !call.progress.is_closed()
            && call.node.with(is_unchanged).await??
        {
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
        reply_done("the wait is over")
    }
}
