//! Makes the filtered *versions* of images for the command `filter`, several at the same time. It adds nothing to the album.
//!
//! [`filter_images`] has a [`VersionMaker`] make each version (`make_versions`). If members have helped and one of them was caught
//! with wrong pixels, it makes their versions again (`remake_doubted`). The user stops the work with Ctrl-C, which closes the channel
//! for progress; versions that are ready by then are kept.

use std::collections::HashMap;

use crdt::fact::Image;
use filters::Recipe;
use node::together::SharedWork;
use tokio::task::JoinSet;
use tokio::time::interval;

use super::FailedVersion;
use super::progress::{ImageProgress, RunProgress};
use crate::editing::lab::{self, Lab};
use crate::editing::together;
use crate::editing::versions::make_version;
use commands_core::common::transfers;
use commands_core::prelude::*;

/// Images that are filtered at the same time on this machine: two decoded images, as in an import.
const IMAGES_AT_ONCE: usize = 2;
/// Time between two reports of what each helper does.
const HELPERS_REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// Images to filter, each with its name; or finished versions, each with the name of its source.
pub(super) type NamedImages = Vec<(String, Image)>;

/// Who makes the versions.
#[derive(Clone)]
pub(super) enum VersionMaker {
    ThisMachine(Recipe),
    /// A job service.
    Lab(Lab),
    /// Members who share work, and this machine.
    Together(Box<SharedWork>),
    /// This machine, with another recipe for each image.
    Edits(std::sync::Arc<super::edit::Jobs>),
}

/// What came of all images.
pub(super) struct MadeVersions {
    pub versions: NamedImages,
    pub failed: Vec<FailedVersion>,
    /// How many images were not filtered because the work was stopped.
    pub left: u64,
}

/// Makes the version of one image. Returns `None` if the work was stopped.
pub(super) async fn filter_one(
    node: &Handle,
    image: (String, Image),
    progress_sender: &ProgressSender,
    maker: &VersionMaker,
) -> Result<Option<Image>> {
    let mut made = filter_images(node, vec![image], progress_sender, maker).await;
    match made.failed.pop() {
        Some(failed) => Err(Failure::new(failed.code, failed.message, failed.hint)),
        None => Ok(made.versions.pop().map(|(_, image)| image)),
    }
}

/// Filters the images in their order, until all are done or the user stops the work.
pub(super) async fn filter_images(
    node: &Handle,
    images: NamedImages,
    progress_sender: &ProgressSender,
    maker: &VersionMaker,
) -> MadeVersions {
    let progress = RunProgress::new(&images, progress_sender, maker);
    let image_count = images.len();
    // Only `remake_doubted` needs the sources again.
    let sources: Vec<Image> = match maker {
        VersionMaker::Together(_) => images.iter().map(|(_, image)| image.clone()).collect(),
        _ => Vec::new(),
    };
    let mut outcomes = make_versions(node, images, maker, &progress).await;
    if let VersionMaker::Together(shared_work) = maker {
        // Boxed, since its state is large, and without optimisation each caller would keep copies of it on the stack.
        Box::pin(remake_doubted(node, shared_work, &sources, &mut outcomes, &progress)).await;
    }
    let not_begun = (image_count - outcomes.len()) as u64;
    let mut made = MadeVersions { versions: Vec::new(), failed: Vec::new(), left: not_begun };
    for Outcome { source_name, version } in outcomes.into_values() {
        match version {
            Ok(Some(image)) => made.versions.push((source_name, image)),
            Ok(None) => made.left += 1,
            Err(failure) => made.failed.push(FailedVersion::new(source_name, failure)),
        }
    }
    made
}

/// Makes the versions, several at the same time, until all are done or the user stops the work. Returns what came of each
/// image that was begun, by its position in `images`.
async fn make_versions(
    node: &Handle,
    images: NamedImages,
    maker: &VersionMaker,
    progress: &RunProgress,
) -> BTreeMap<usize, Outcome> {
    let mut outcomes = BTreeMap::new();
    let mut queue = images.into_iter().enumerate();
    let (mut tasks, mut images_by_task) = (JoinSet::new(), HashMap::new());
    let mut report_timer = interval(HELPERS_REPORT_INTERVAL);
    loop {
        while tasks.len() < maker.images_at_once() && !progress.sender.is_closed() {
            let Some((position, (source_name, source))) = queue.next() else { break };
            let (node, maker) = (node.clone(), maker.clone());
            let image_progress = progress.begin_image(&source);
            let task = tasks.spawn(async move {
                let progress_sender = &image_progress.run.sender;
                let version =
                    match transfers::require(&node, source.hash, &source.name, progress_sender).await {
                        Ok(()) => maker.make(&node, &source, image_progress.clone()).await,
                        Err(_) if progress_sender.is_closed() => Ok(None),
                        Err(failure) => Err(failure),
                    };
                transfers::end_use(&node, vec![source.hash]);
                image_progress.report_finished();
                version
            });
            images_by_task.insert(task.id(), (position, source_name));
        }
        // While members help, the timer keeps the lines about them up to date.
        let ended_task = tokio::select! {
            ended_task = tasks.join_next_with_id() => ended_task,
            _ = report_timer.tick(), if matches!(maker, VersionMaker::Together(_)) => {
                let _ = progress.report();
                continue;
            }
        };
        let Some(ended_task) = ended_task else { return outcomes };
        // A task that has panicked counts as a failure of its image.
        let (task_id, version) = ended_task.unwrap_or_else(|error| {
            let failure = Failure::new(Code::Internal, "the filter failed", "please report this");
            (error.id(), Err(failure))
        });
        if let Some((position, source_name)) = images_by_task.remove(&task_id) {
            outcomes.insert(position, Outcome { source_name, version });
        }
    }
}

/// If a helper was caught with wrong pixels later, the versions that it helped with are made again on this machine. If the user has
/// stopped the work, they are left out instead.
async fn remake_doubted(
    node: &Handle,
    shared_work: &SharedWork,
    sources: &[Image],
    outcomes: &mut BTreeMap<usize, Outcome>,
    progress: &RunProgress,
) {
    for (position, outcome) in outcomes {
        let was_made = matches!(outcome.version, Ok(Some(_)));
        let Some(source) = sources.get(*position).filter(|_| was_made) else { continue };
        if shared_work.is_in_doubt(&source.hash).await {
            let image_progress = progress.begin_image(source);
            let new_version =
                VersionMaker::ThisMachine(shared_work.recipe().clone()).make(node, source, image_progress);
            outcome.replace_version(progress.sender.is_closed(), new_version).await;
        }
    }
}

impl VersionMaker {
    /// How many images are worked on at the same time.
    fn images_at_once(&self) -> usize {
        match self {
            VersionMaker::ThisMachine(_) | VersionMaker::Edits(_) => IMAGES_AT_ONCE,
            VersionMaker::Lab(_) => lab::IMAGES_AT_ONCE,
            VersionMaker::Together(shared_work) => shared_work.pictures_at_once(),
        }
    }

    /// Clears up at a job service, and returns what that has said about its results.
    pub(super) async fn leave(self) -> Vec<String> {
        let VersionMaker::Lab(lab) = self else { return Vec::new() };
        let notes = lab.notes();
        lab.leave().await;
        notes
    }

    /// Makes the version of one image; `None` if the work was stopped.
    async fn make(self, node: &Handle, source: &Image, progress: ImageProgress) -> Result<Option<Image>> {
        let progress_sender = progress.run.sender.clone();
        let report_filtered = move |done, total| progress.report_filtered(done, total);
        match self {
            VersionMaker::ThisMachine(recipe) => {
                make_version(node, source, recipe, &progress_sender, report_filtered).await
            }
            VersionMaker::Edits(jobs) => {
                Box::pin(jobs.make(node, source, &progress_sender, report_filtered)).await
            }
            VersionMaker::Lab(lab) => lab.make(node, source, &progress_sender).await,
            VersionMaker::Together(shared_work) => {
                let report_rows = |done, total| {
                    // `together::make_version` notices by itself if the user stops the work.
                    let _ = report_filtered(done, total);
                };
                together::make_version(&shared_work, node, source, &progress_sender, report_rows).await
            }
        }
    }
}

/// What came of an image.
struct Outcome {
    source_name: String,
    /// `None` if the work was stopped.
    version: Result<Option<Image>>,
}

impl Outcome {
    /// Replaces a version that may be wrong. If the user has stopped the work, none takes its place.
    async fn replace_version(
        &mut self,
        is_stopped: bool,
        new_version: impl Future<Output = Result<Option<Image>>>,
    ) {
        self.version = if is_stopped { Ok(None) } else { new_version.await };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A false helper has worked on the version, so it must not get into the album.
    #[tokio::test]
    async fn a_doubted_version_is_left_out_if_the_work_was_stopped() {
        let image = || Image {
            name: "sunset.sepia.jpg".to_owned(),
            hash: BlobHash([0; 32]),
            size: 1,
            at: 1,
            shape: None,
            taken: None,
            damaged: false,
            preview: None,
            version: None,
        };
        for is_stopped in [true, false] {
            let mut outcome = Outcome { source_name: "sunset.jpg".to_owned(), version: Ok(Some(image())) };
            let new_version = async { Ok(Some(Image { size: 2, ..image() })) };
            outcome.replace_version(is_stopped, new_version).await;
            let size = outcome.version.unwrap().map(|image| image.size);
            assert_eq!(size, (!is_stopped).then_some(2));
        }
    }
}
