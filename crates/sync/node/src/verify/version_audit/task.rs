//! Does one task of the audit, on the audit's own thread and without access to the node.
//!
//! A task is about one *version*: an image that states from which source and by which recipe of filters it was made.
//! [`AuditTools::do_task`] applies the recipe to the source again, either to *check* what the author states, or to *remake* a
//! file that is missing here. A *clip* is an animated version; other functions make it, in the same way.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use crdt::FactId;
use crdt::fact::{Image, Version};
use crdt::id::{AlbumId, BlobHash};
use store::Blobs;
use versions::VersionError;

use super::stoppable::{StoppableClipOpener, StoppableDecoder};
use crate::run::activity::RunningCommands;
use crate::verify::verify_clip::check_picture_or_clip;
use crate::verify::verify_version::{CheckResult, Mismatch, decode_as_author, recipe_with_background};

/// How often a paused task looks whether the commands have ended.
const COMMANDS_CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// One version to check, or to make.
pub(crate) struct AuditTask {
    pub(super) album: AlbumId,
    pub(super) id: FactId,
    pub(super) image: Image,
    pub(super) version: Version,
    /// Whether the version's bytes are missing. If not, they are here and unchecked.
    pub(super) missing: bool,
}

pub(super) enum TaskResult {
    AsStated,
    /// The version's bytes are here now.
    Remade {
        /// What was stored: the version's file, and perhaps its preview.
        blobs: Vec<BlobHash>,
        /// Whether the hash of the pixels is the stated one too, and not only that of the file.
        pixels_as_stated: bool,
    },
    NotAsStated(Mismatch),
    /// It can be neither checked nor made here, for this reason.
    Uncheckable(String),
    /// The work stopped for a command, or because the node ends.
    Postponed,
}

/// What the thread needs to work on a task.
pub(super) struct AuditTools {
    pub(super) blobs: Blobs,
    pub(super) decode: StoppableDecoder,
    pub(super) open_clip: StoppableClipOpener,
    pub(super) running_commands: RunningCommands,
    /// Set when the node ends.
    pub(super) stop: Arc<AtomicBool>,
    /// How long to wait for running commands before the task is postponed.
    pub(super) pause_max: Duration,
}

impl AuditTools {
    pub(super) fn do_task(&self, task: &AuditTask) -> TaskResult {
        let source = match self.blobs.read(&task.version.source.0) {
            Ok(source) => source,
            Err(error) => return TaskResult::Uncheckable(format!("its source: {error}")),
        };
        let result = if task.missing { self.remake(task, &source) } else { self.check(task, &source) };
        result.unwrap_or_else(|error| match error {
            VersionError::Filter(filters::FilterError::Cancelled) => TaskResult::Postponed,
            other => TaskResult::Uncheckable(other.to_string()),
        })
    }

    fn check(&self, task: &AuditTask, source: &[u8]) -> Result<TaskResult, VersionError> {
        let read_file = |hash: &BlobHash| self.blobs.read(&hash.0).ok();
        let (stated, report_progress) = ((&task.version, &task.image.hash), &mut |_, _| self.go_on());
        let checked = check_picture_or_clip(
            stated, source, &read_file, &*self.decode, &*self.open_clip, report_progress,
        );
        Ok(match checked? {
            CheckResult::AsStated => TaskResult::AsStated,
            CheckResult::NotAsStated(mismatch) => TaskResult::NotAsStated(mismatch),
            CheckResult::Unknown(why) => TaskResult::Uncheckable(why),
        })
    }

    /// Makes the version's bytes. They are stored only if they have the hash of the entry.
    fn remake(&self, task: &AuditTask, source: &[u8]) -> Result<TaskResult, VersionError> {
        let read_file = |hash: &BlobHash| self.blobs.read(&hash.0).ok();
        let recipe = match recipe_with_background(&task.version, &read_file, &*self.decode)? {
            Ok(recipe) => recipe,
            Err(why) => return Ok(TaskResult::Uncheckable(why)),
        };
        let (self_test, report_progress) = (codec::selftest::here(), &mut |_, _| self.go_on());
        let made = if versions::clip::is_clip_engine(&task.version.pixel_engine) {
            match (self.open_clip)(source)? {
                Some(clip) => {
                    let clip = deflicker::clip_for_engine(clip, &task.version.pixel_engine);
                    versions::clip::make(self_test, clip, &recipe, report_progress)
                }
                None => return self.check(task, source),
            }
        } else {
            let encoder = Some(task.version.encoder.as_str());
            decode_as_author(&task.version, source, &*self.decode).and_then(|picture| {
                versions::make(self_test, &picture.decoded, &recipe, encoder, report_progress)
            })
        };
        let has_hash = |bytes: &[u8], hash: BlobHash| *blake3::hash(bytes).as_bytes() == hash.0;
        let made = match made {
            Ok(made) if has_hash(&made.bytes, task.image.hash) => made,
            // The result is not as stated. Checking finds out why.
            Ok(_) | Err(VersionError::Decode(_)) => return self.check(task, source),
            Err(VersionError::Filter(error)) if !matches!(error, filters::FilterError::Cancelled) => {
                return self.check(task, source);
            }
            Err(error) => return Err(error),
        };
        let mut blobs = vec![made.bytes];
        if task.image.preview.is_some_and(|preview| has_hash(&made.preview, preview.hash)) {
            blobs.push(made.preview);
        }
        let imported = self.blobs.import_many(blobs).into_iter();
        let stored: Result<Vec<_>, _> = imported.map(|blob| blob.map(|blob| BlobHash(blob.hash))).collect();
        let pixels_as_stated = made.pixels == task.version.pixels.0;
        Ok(match stored {
            Ok(blobs) => TaskResult::Remade { blobs, pixels_as_stated },
            Err(error) => TaskResult::Uncheckable(error.to_string()),
        })
    }

    /// The filters call this each time they have done a part of the picture. Waits while commands are running, and says whether
    /// to go on.
    fn go_on(&self) -> ControlFlow<()> {
        let since = Instant::now();
        while self.running_commands.has_any() {
            if self.stop.load(Ordering::Relaxed) || since.elapsed() >= self.pause_max {
                return ControlFlow::Break(());
            }
            std::thread::sleep(COMMANDS_CHECK_INTERVAL);
        }
        if self.stop.load(Ordering::Relaxed) { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}
