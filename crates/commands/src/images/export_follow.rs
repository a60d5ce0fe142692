//! `export --follow`: keeps a folder current. The process where it was typed sends an [`ExportRound`] and an [`AwaitChange`] by turns.

use crdt::story::Undos;

use crate::common::transfers::is_within_reach;
use crate::images::export::{Export, ExportReport, chosen_images};
use crate::images::writing::{Cleared, FollowedFolder, ImageToWrite, Leftover, write_and_fetch};
use crate::prelude::*;

const LOOK_INTERVAL: Duration = Duration::from_millis(500);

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
    pub album_id: String,
    /// How many ops the album had.
    pub ops: u64,
    #[serde(flatten)]
    pub cleared: Cleared,
}

/// Is answered when an album has another number of ops, or after some seconds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AwaitChange {
    pub album_id: String,
    pub ops: u64,
    pub seconds_max: u16,
}

impl Command for ExportRound {
    const ACCESS: Access = Access::Terminal;

    fn selection(&mut self) -> Option<(Option<&str>, &mut crate::selection::select::SelectFlags)> {
        self.export.selection()
    }

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { export: Export { album, dir, select, layout }, run, is_first } = self;
        let choose = move |node: &Snapshot| {
            let album = node.album(album.as_deref())?;
            let images = chosen_images(node, album, &select, layout)?;
            Ok::<_, Failure>((album.id(), album.name().to_owned(), album.received(), images))
        };
        let (id, album, ops, images) = node.read_snapshot(choose).await??;
        let report = ExportReport { album, dir: dir.display().to_string(), ..ExportReport::default() };
        let folder = blocking(move || FollowedFolder::open(dir, id, run, is_first)).await?;

        let RoundOutcome { mut report, cleared, .. } =
            bring_up_to_date(node, id, folder, images, report, progress_sender).await?;
        report.follow = Some(Box::new(Followed { album_id: id.hex(), ops, cleared }));
        Ok(Reply::Exported(report))
    }
}

pub(super) struct RoundOutcome {
    pub report: ExportReport,
    pub cleared: Cleared,
    /// What to do about the images that are missing.
    pub hint: Option<String>,
}

/// Deletes from a folder what is no longer wanted, and writes these images. What is missing or clashes is in the report, and is no error.
pub(super) async fn bring_up_to_date(
    node: &Handle,
    album: AlbumId,
    folder: FollowedFolder,
    mut images: Vec<ImageToWrite>,
    report: ExportReport,
    progress_sender: &ProgressSender,
) -> Result<RoundOutcome> {
    images.iter_mut().for_each(|image| folder.adopt(image));

    let (leftovers, mut folder, images) = blocking(move || (folder.leftovers(&images), folder, images)).await;
    let (spare, leftovers) =
        node.read_snapshot(move |node| (spare_among(node, album, &leftovers), leftovers)).await?;

    let find_coming = move |node: &Snapshot| {
        let absent = images.iter().map(|image| image.hash).filter(|file| !node.engine.is_here(file));
        let coming: BTreeSet<BlobHash> = absent.filter(|file| is_within_reach(node, file)).collect();
        (coming, images)
    };
    let (coming, images) = node.read_snapshot(find_coming).await?;

    let (spare, blobs) = (spare?, node.blobs.clone());
    let clear = move || {
        let cleared = folder.clear(&blobs, leftovers, &spare);
        folder.announce(&blobs, &images, &coming).map(|()| (cleared, folder, images))
    };
    let (cleared, folder, images) = blocking(clear).await?;

    let (report, hint) = write_and_fetch(node, progress_sender, images, || Ok(folder), report).await?;
    Ok(RoundOutcome { report, cleared, hint })
}

/// The images that were purged, or that the album or its trash can give again. After a restored backup the album may not know an
/// image at all, and the folder has its last copy.
fn spare_among(node: &Snapshot, album: AlbumId, leftovers: &[Leftover]) -> Result<BTreeSet<BlobHash>> {
    if leftovers.is_empty() {
        return Ok(BTreeSet::new());
    }
    let album = album_here(node, album)?;
    let removed = album.removed_files(Undos::Count);
    let purged: BTreeSet<BlobHash> =
        album.purged_by(&album.purges()).iter().map(|entry| entry.image.hash).collect();
    let is_spare = |file: &BlobHash| {
        let can_be_had = node.engine.is_here(file) || node::keep::is_holder_near(node, file);
        match album.glances_of(file).next() {
            Some(_) => can_be_had,
            None => purged.contains(file) || removed.contains(file) && can_be_had,
        }
    };
    Ok(leftovers.iter().map(|leftover| leftover.hash).filter(is_spare).collect())
}

impl Command for AwaitChange {
    const ACCESS: Access = Access::Terminal;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let id = node.with(move |node| node.album_id(Some(&self.album_id))).await??;
        let deadline = std::time::Instant::now() + Duration::from_secs(self.seconds_max.into());
        while std::time::Instant::now() < deadline
            && !progress_sender.is_closed()
            && node.with(move |node| album_here(node, id).map(Album::received)).await?? == self.ops
        {
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
        reply_done("the wait is over")
    }
}
