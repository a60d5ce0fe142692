//! `filter`: makes filtered versions of one image or of many, and adds them to the album as one command. This machine
//! makes them, or a job service, or members who share work.

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crdt::ImageView;
use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use filters::{Draft, FilterError, Recipe};
use messages::Progress;
use node::together::SharedWork;
use tokio::task::JoinSet;
use tokio::time::interval;

use crate::prelude::*;
use crate::select::{FilterChoice, SelectFlags};
use crate::shared::adding::{
    IfKnown, KnownEntry, add_images, check_image_name, entries_of, require_right_to_add,
};
use crate::shared::entries::version_text;
use crate::shared::lab::{self, Lab};
use crate::shared::together;
use crate::shared::versions::{make_version, progress_reporter, read_recipe};
use crate::ui::failure;

pub use crate::shared::together::Share;

/// Images that are filtered at the same time on this machine: two decoded images, as in an import.
const IMAGES_AT_ONCE: usize = 2;
/// Time between two reports of what each helper does.
const HELPERS_REPORT_INTERVAL: Duration = Duration::from_millis(250);
/// Pixels that an image counts for in the progress if its entry does not state its size.
const PIXELS_USUAL: u64 = 1_000_000;

/// Make filtered versions of images; the originals stay as they are
///
/// A recipe is FILTER[:parameters], several joined by +. /filters lists the filters; /preview shows what comes out
/// before anything is added.
///
/// With --all a version is made of every image that matches the flags: of originals, unless --filter says otherwise.
/// Images that have this version already are skipped. If an image cannot be filtered, it is named, and the others are still
/// made (exit code 7). Ctrl-C keeps the versions that are ready. One /undo takes everything back.
///
/// With --lab a job service does the work (docs/lab.md). One version is made here too; if it differs, nothing that the
/// service made is added.
///
/// With --together, members who are online and share work (share_work in their settings) make some of the versions, or
/// parts of one large image. Some of their pixels are made here too and compared.
#[derive(Debug, Args)]
#[command(allow_missing_positional = true)]
#[command(after_help = "Example:
  calotype filter sunset.jpg grayscale+blur:2 --as dusk.jpg
  calotype filter --all sepia --min-rating 4
  calotype filter --all oil:6 --lab http://studio:8480
  calotype filter --all style:starry --together
  /filter sunset.jpg sepia
  /filter --all resize:1024 --by bob --name 'IMG*'")]
pub struct Arguments {
    /// Name of the image; none with --all
    #[arg(value_name = "NAME")]
    pub image: Option<String>,
    /// What to do with it
    pub recipe: String,
    /// Name of the new version
    #[arg(long = "as", value_name = "NAME2", conflicts_with = "all")]
    pub new_name: Option<String>,
    /// Make one of every image that matches the flags below
    #[arg(long)]
    pub all: bool,
    /// Have the job service at this address make them
    #[arg(long, value_name = "URL", requires = "all")]
    pub lab: Option<String>,
    /// Have members who share work help
    #[arg(long, conflicts_with = "lab")]
    pub together: bool,
    /// Which of them.
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Arguments {
    pub(super) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let usage = |message: &str, hint: &str| Failure::new(Code::Usage, message, hint);
        let (album, recipe, mut select) = (context.album(), self.recipe, self.select);
        recipe.parse::<Draft>().map_err(|wrong| usage(&wrong.to_string(), &wrong.hint()))?;
        match (self.image, self.all) {
            (None, true) => {
                select.filter = select.filter.or(Some(FilterChoice::None));
                let request = FilterMany { album, recipe, select, lab: self.lab, together: self.together };
                Ok(DoorTask::Ask(request.into()))
            }
            (Some(_), true) => Err(usage(
                "--all takes a recipe and no name",
                "for names that fit a pattern: --all --name 'IMG*'",
            )),
            (None, false) => Err(usage(
                "which image is to be filtered?",
                "/filter NAME RECIPE, or /filter --all RECIPE for every image",
            )),
            (Some(_), false) if select != SelectFlags::default() => Err(usage(
                "these flags choose among all images, but one is named",
                "/filter --all RECIPE with them, or /filter NAME RECIPE without",
            )),
            (Some(name), false) => {
                let new_name = self.new_name.map(|name| check::image_name(&name)).transpose()?;
                let request = Filter { album, name, recipe, new_name, together: self.together };
                Ok(DoorTask::Ask(request.into()))
            }
        }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Filter {
    pub album: Option<String>,
    pub name: String,
    pub recipe: String,
    pub new_name: Option<String>,
    /// Whether members who share work help.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub together: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FilterMany {
    pub album: Option<String>,
    pub recipe: String,
    pub select: SelectFlags,
    /// Address of a job service that makes them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lab: Option<String>,
    /// Whether members who share work help.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub together: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FilteredImage {
    pub album: String,
    /// The new entry, or the known one where it was made before.
    pub image: ImageEntry,
    pub source: String,
    /// `false`: this very version was here already.
    pub new: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FilteredImages {
    pub album: String,
    pub recipe: String,
    pub made: Vec<ImageEntry>,
    /// Images that have this version already.
    pub already: Vec<KnownVersion>,
    pub failed: Vec<FailedVersion>,
    /// Number of images that were to be filtered.
    pub total: u64,
    /// How many images were not filtered because the work was stopped.
    pub left: u64,
    /// Who made how much, where members helped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shares: Vec<Share>,
}

/// A version that was in the album before.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct KnownVersion {
    /// Name of the image that it was made of.
    pub source: String,
    pub name: String,
    pub hash: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedVersion {
    pub source: String,
    pub code: Code,
    pub message: String,
    pub hint: String,
}

impl Command for Filter {
    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let id = require_right_to_add(node, self.album.clone()).await?;
        let recipe = read_recipe(node, self.album.as_deref(), &self.recipe).await?;
        let new_name = self.new_name.as_deref().map(check_image_name).transpose()?;
        let find_source = move |node: &mut Node| {
            let view = image_named(album_here(node, id)?, &self.name)?;
            if node.engine.is_here(&view.image.hash) {
                return Ok((view.name, view.image));
            }
            let message = format!("{} is not downloaded yet", view.name);
            let hint = "/sync fetches what online members have";
            Err(Failure::new(Code::NotFound, message, hint))
        };
        let (source_name, source) = node.with(find_source).await??;
        let version = match self.together {
            true => {
                let image_count = 1;
                let shared_work = SharedWork::begin(node, id, recipe.clone(), image_count).await;
                let (image, maker) = ((source_name.clone(), source), VersionMaker::Together(shared_work));
                FilteredImages::default().filter_one(node, recipe, image, progress_sender, &maker).await?
            }
            false => {
                make_version(node, &source, recipe, progress_sender, progress_reporter(progress_sender))
                    .await?
            }
        };
        let version = version.ok_or_else(|| FilterError::Cancelled.failure())?;
        add_version(node, id, source_name, version, new_name).await
    }
}

/// Adds a finished version of the image named `source` to the album.
pub(crate) async fn add_version(
    node: &Handle,
    id: AlbumId,
    source: String,
    mut version: Image,
    new_name: Option<String>,
) -> Result<Reply> {
    version.name = new_name.unwrap_or(version.name);
    let hash = version.hash;
    let outcome = add_images(node, id, vec![(source.clone(), version)], IfKnown::LeaveOut).await?;
    let read_entry = move |node: &mut Node| {
        let album = node.engine.album(&id)?;
        let view = album.images_of_blob(&hash).into_iter().next()?;
        Some(Reply::Filtered(FilteredImage {
            album: album.name().to_owned(),
            image: node.image_entry(album, &view),
            source,
            new: !outcome.added.is_empty(),
        }))
    };
    node.with(read_entry).await?.ok_or_else(|| {
        let message = "the version was removed as it was added";
        Failure::new(Code::NotFound, message, "/getImages shows what is here")
    })
}

impl Command for FilterMany {
    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let id = require_right_to_add(node, self.album.clone()).await?;
        let recipe = read_recipe(node, self.album.as_deref(), &self.recipe).await?;
        let recipe_text = recipe.to_string();
        let select = self.select;
        let find_images = move |node: &mut Node| plan(node, album_here(node, id)?, &select, recipe_text);
        let (mut report, images) = node.with(find_images).await??;
        let maker = match &self.lab {
            Some(url) if !images.is_empty() => VersionMaker::Lab(Lab::open(url, recipe.clone()).await?),
            None if self.together => {
                let image_count = images.len() as u64;
                VersionMaker::Together(SharedWork::begin(node, id, recipe.clone(), image_count).await)
            }
            _ => VersionMaker::ThisMachine,
        };
        let versions = report.filter(node, recipe, images, progress_sender, &maker).await;
        match maker {
            VersionMaker::Lab(lab) => lab.leave().await,
            VersionMaker::Together(shared_work) => report.shares = together::list_shares(&shared_work),
            VersionMaker::ThisMachine => {}
        }
        let outcome = add_images(node, id, versions, IfKnown::LeaveOut).await?;
        let known_versions = outcome.known.into_iter();
        report.already.extend(known_versions.map(|KnownEntry { source, name, hash }| KnownVersion {
            source,
            name,
            hash,
        }));
        let read_entries = move |node: &mut Node| {
            report.made = entries_of(node, album_here(node, id)?, &outcome.added);
            Ok::<_, Failure>(report)
        };
        node.with(read_entries).await??.into_result()
    }
}

/// Images to filter, each with its name; or finished versions, each with the name of its source.
type NamedImages = Vec<(String, Image)>;

/// Who makes the versions.
#[derive(Clone)]
enum VersionMaker {
    ThisMachine,
    /// A job service.
    Lab(Lab),
    /// Members who share work, and this machine.
    Together(SharedWork),
}

impl VersionMaker {
    /// How many images are worked on at the same time.
    fn images_at_once(&self) -> usize {
        match self {
            VersionMaker::ThisMachine => IMAGES_AT_ONCE,
            VersionMaker::Lab(_) => lab::IMAGES_AT_ONCE,
            VersionMaker::Together(shared_work) => shared_work.pictures_at_once(),
        }
    }

    /// Makes the version of one image; `None` if the work was stopped.
    async fn make(
        self,
        node: &Handle,
        source: &Image,
        recipe: Recipe,
        progress: ImageProgress,
    ) -> Result<Option<Image>> {
        let progress_sender = progress.run.sender.clone();
        let report_filtered = move |done, total| progress.report_filtered(done, total);
        match self {
            VersionMaker::ThisMachine => {
                make_version(node, source, recipe, &progress_sender, report_filtered).await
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

/// Finds the images that the command means, and returns those that are still to be filtered. The report has the others.
fn plan(
    node: &Node,
    album: &Album,
    select: &SelectFlags,
    recipe: String,
) -> Result<(FilteredImages, NamedImages)> {
    let selected = select.find(node, album)?.views;
    // The source of a version by this recipe, with the version's name and hash. A version that was found to be wrong does
    // not count.
    let known_version = |view: ImageView| {
        let version = view.image.version.as_ref()?;
        let is_honest = node.findings.get(version, &view.image.hash) != Some(false);
        (is_honest && version.recipe == recipe)
            .then(|| (version.source, (view.name.clone(), view.image.hash)))
    };
    let known_versions: BTreeMap<BlobHash, (String, BlobHash)> =
        album.images().filter_map(known_version).collect();
    let (name, total) = (album.name().to_owned(), selected.len() as u64);
    let mut report = FilteredImages { album: name, recipe, total, ..FilteredImages::default() };
    let (mut hashes, mut images) = (BTreeSet::new(), Vec::new());
    for view in selected {
        if let Some((name, hash)) = known_versions.get(&view.image.hash) {
            report.already.push(KnownVersion { source: view.name, name: name.clone(), hash: hash.hex() });
        } else if !node.engine.is_here(&view.image.hash) {
            report.failed.push(FailedVersion {
                source: view.name,
                code: Code::NotFound,
                message: "not downloaded yet".to_owned(),
                hint: "/sync fetches what online members have".to_owned(),
            });
        } else if hashes.insert(view.image.hash) {
            images.push((view.name, view.image));
        } else {
            // The same file under two names has one version.
            report.total -= 1;
        }
    }
    Ok((report, images))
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

impl FilteredImages {
    /// Makes the version of one image, for a command without a report: this one is empty, and only takes up the failure.
    /// Returns `None` if the work was stopped.
    async fn filter_one(
        mut self,
        node: &Handle,
        recipe: Recipe,
        image: (String, Image),
        progress_sender: &ProgressSender,
        maker: &VersionMaker,
    ) -> Result<Option<Image>> {
        let version = self.filter(node, recipe, vec![image], progress_sender, maker).await.pop();
        match self.failed.pop() {
            Some(failed) => Err(Failure::new(failed.code, failed.message, failed.hint)),
            None => Ok(version.map(|(_, image)| image)),
        }
    }

    /// Filters the images in their order, until all are done or the user stops the work. Returns the versions, and notes
    /// which images have none.
    async fn filter(
        &mut self,
        node: &Handle,
        recipe: Recipe,
        images: NamedImages,
        progress_sender: &ProgressSender,
        maker: &VersionMaker,
    ) -> NamedImages {
        let progress = RunProgress::new(&images, progress_sender, maker);
        let image_count = images.len();
        // Only `remake_doubted` needs the sources again.
        let sources: Vec<Image> = match maker {
            VersionMaker::Together(_) => images.iter().map(|(_, image)| image.clone()).collect(),
            _ => Vec::new(),
        };
        let mut outcomes = make_versions(node, &recipe, images, maker, &progress).await;
        if let VersionMaker::Together(shared_work) = maker {
            remake_doubted(node, &recipe, shared_work, &sources, &mut outcomes, &progress).await;
        }
        self.left = (image_count - outcomes.len()) as u64;
        let mut versions = Vec::new();
        for Outcome { source_name, version } in outcomes.into_values() {
            match version {
                Ok(Some(image)) => versions.push((source_name, image)),
                Ok(None) => self.left += 1,
                Err(failure) => self.failed.push(FailedVersion {
                    source: source_name,
                    code: failure.code,
                    message: failure.message,
                    hint: failure.hint,
                }),
            }
        }
        versions
    }

    /// The command's result. If some images could not be filtered, it is a failure that also carries what was made. If the
    /// user stopped the work, it is no failure.
    fn into_result(self) -> Result<Reply> {
        let Some(first) = self.failed.first().filter(|_| self.left == 0) else {
            return Ok(Reply::FilteredMany(self));
        };
        let (failed_count, done_count) = (self.failed.len(), self.made.len() + self.already.len());
        let mut failure = if done_count == 0 {
            let message = match failed_count {
                1 => format!("{}: {}", first.source, first.message),
                count => format!("none of {count} images could be filtered"),
            };
            Failure::new(first.code, message, first.hint.clone())
        } else {
            let message = format!("{failed_count} of {} could not be filtered", self.total);
            Failure::new(Code::Partial, message, "the others are made; see each message")
        };
        failure.reply = Reply::FilteredMany(self).for_failure();
        Err(failure)
    }
}

/// Makes the versions, several at the same time, until all are done or the user stops the work. Returns what came of each
/// image that was begun, by its position in `images`.
async fn make_versions(
    node: &Handle,
    recipe: &Recipe,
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
            let (node, recipe, maker) = (node.clone(), recipe.clone(), maker.clone());
            let image_progress = progress.begin_image(&source);
            let task = tasks.spawn(async move {
                let version = maker.make(&node, &source, recipe, image_progress.clone()).await;
                image_progress.report_finished();
                version
            });
            images_by_task.insert(task.id(), (position, source_name));
        }
        let ended_task = tokio::select! {
            ended_task = tasks.join_next_with_id() => ended_task,
            _ = report_timer.tick(), if matches!(maker, VersionMaker::Together(_)) => {
                let _ = progress.report();
                continue;
            }
        };
        let Some(ended_task) = ended_task else { return outcomes };
        let (task_id, version) = ended_task.unwrap_or_else(|error| {
            let failure = Failure::new(Code::Internal, "the filter failed", "please report this");
            (error.id(), Err(failure))
        });
        if let Some((position, source_name)) = images_by_task.remove(&task_id) {
            outcomes.insert(position, Outcome { source_name, version });
        }
    }
}

/// If a helper was caught with wrong pixels later, the versions that it helped with are made again on this machine. Those that the
/// user does not wait for are left out.
async fn remake_doubted(
    node: &Handle,
    recipe: &Recipe,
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
            let new_version = VersionMaker::ThisMachine.make(node, source, recipe.clone(), image_progress);
            outcome.replace_version(progress.sender.is_closed(), new_version).await;
        }
    }
}

/// How far the whole command is, in pixels, so that large images count for more.
#[derive(Clone)]
struct RunProgress {
    sender: ProgressSender,
    shared_work: Option<SharedWork>,
    pixel_count: u64,
    image_count: u64,
    pixels_done: Arc<AtomicU64>,
    images_done: Arc<AtomicU64>,
}

/// The number of pixels that an image counts for.
fn pixel_count(image: &Image) -> u64 {
    let pixels =
        image.shape.as_ref().map_or(PIXELS_USUAL, |shape| u64::from(shape.width) * u64::from(shape.height));
    // The entry comes from a member and may state any size.
    pixels.clamp(1, filters::limits::PIXELS_MAX)
}

impl RunProgress {
    fn new(images: &[(String, Image)], progress_sender: &ProgressSender, maker: &VersionMaker) -> Self {
        RunProgress {
            sender: progress_sender.clone(),
            shared_work: match maker {
                VersionMaker::Together(shared_work) => Some(shared_work.clone()),
                _ => None,
            },
            pixel_count: images.iter().map(|(_, image)| pixel_count(image)).sum(),
            image_count: images.len() as u64,
            pixels_done: Arc::default(),
            images_done: Arc::default(),
        }
    }

    fn begin_image(&self, image: &Image) -> ImageProgress {
        let _ = self.report();
        ImageProgress { run: self.clone(), pixel_count: pixel_count(image), pixels_reported: Arc::default() }
    }

    /// Tells the user how far the command is. Returns `Break` if they stopped it.
    fn report(&self) -> ControlFlow<()> {
        let images_done = self.images_done.load(Ordering::Relaxed);
        let doing = format!("filtering {images_done} of {} images", self.image_count);
        let pixels_done = self.pixels_done.load(Ordering::Relaxed);
        let helpers =
            self.shared_work.as_ref().map(|it| together::helper_lines(&it.helpers())).unwrap_or_default();
        let progress = Progress { helpers, ..Progress::new(doing, pixels_done, self.pixel_count, "share") };
        // If the receiver is busy, it misses this report and gets the next one.
        let _ = self.sender.try_send(progress);
        if self.sender.is_closed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}

/// How far one image is.
#[derive(Clone)]
struct ImageProgress {
    run: RunProgress,
    pixel_count: u64,
    /// How many of its pixels were reported as done.
    pixels_reported: Arc<AtomicU64>,
}

impl ImageProgress {
    /// Reports how far the filters are. They count for half of the image, since decoding and encoding take about as long.
    fn report_filtered(&self, done: u64, total: u64) -> ControlFlow<()> {
        self.report_pixels(self.pixel_count * done.min(total) / total.max(1) / 2)
    }

    fn report_finished(&self) {
        self.run.images_done.fetch_add(1, Ordering::Relaxed);
        let _ = self.report_pixels(self.pixel_count);
    }

    fn report_pixels(&self, pixels: u64) -> ControlFlow<()> {
        let new_pixels = pixels.saturating_sub(self.pixels_reported.fetch_max(pixels, Ordering::Relaxed));
        self.run.pixels_done.fetch_add(new_pixels, Ordering::Relaxed);
        self.run.report()
    }
}

impl Show for FilteredImage {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let name = shorten(&self.image.name, IMAGE_NAME_COLUMNS);
        let source = shorten(&self.source, IMAGE_NAME_COLUMNS);
        let recipe = shorten(self.image.recipe.as_deref().unwrap_or("?"), RECIPE_COLUMNS);
        if !self.new {
            let open = format!("/open {}", as_argument(&self.image.name));
            return page_with_next(format!("{name} is {recipe} of {source} already"), open);
        }
        let out = format!("made {name}: {recipe} of {source} ({})", human::bytes(self.image.size));
        let name = as_argument(&self.image.name);
        page_with_next(out, format!("/open {name}, /save {name} PATH, /rateImage {name} 5"))
    }
}

impl Show for FilteredImages {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let recipe = shorten(&self.recipe, RECIPE_COLUMNS);
        if self.total == 0 {
            return Page {
                notes: format!("no image in {} matches, so none was filtered\n", clean(&self.album)),
                next: Some(
                    "/getImages shows all; versions are left out unless --filter names them".to_owned(),
                ),
                ..Page::default()
            };
        }
        let made_count = self.made.len() as u64;
        let mut parts = vec![match self.left {
            0 => format!("made {} {recipe}", human::count(made_count, "version:", "versions:")),
            _ => format!("{made_count} of {} made, cancelled: {recipe}", self.total),
        }];
        if !self.already.is_empty() {
            parts.push(format!("{} there already", self.already.len()));
        }
        if !self.failed.is_empty() {
            parts.push(format!("{} failed", self.failed.len()));
        }
        let row = |image: &ImageEntry| {
            let name = shorten(&image.name, IMAGE_NAME_COLUMNS);
            vec![left(name), right(human::bytes(image.size)), left(version_text(image).unwrap_or_default())]
        };
        let rows: Vec<_> = self.made.iter().map(row).collect();
        let all_failed = self.failed.len() as u64 == self.total;
        let out = match all_failed {
            true => String::new(),
            false => format!("{}\n{}", parts.join(", "), lay_out_rows("  ", &rows)),
        };
        let mut notes = together::shares_text(&self.shares);
        notes.extend(
            self.failed
                .iter()
                .map(|failed| failure::item_line(&failed.source, &failed.message, &failed.hint)),
        );
        let next = "/undo takes them all back, /getImages --filter any lists them";
        Page { out, notes, next: (made_count > 0).then(|| next.to_owned()) }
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
