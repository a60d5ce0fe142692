//! The process of the model. It is sent pictures, and answers with their faces.

use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::process::ExitCode;

use runner::Setup;
use serde::{Deserialize, Serialize};

use crate::align::align;
use crate::detect::{Detection, detect, is_small};
use crate::edition::{DETECTOR, Edition, RECOGNISER};
use crate::network::Network;
use crate::picture::Picture;
use crate::{FACES_MAX, Face, Found, Vector, made_up};

/// The hidden argument that makes the program this process. After it come the name of an edition and the folder of the models.
pub(crate) const ARGUMENT: &str = "--run-face-model";
/// The matrices are so small that a second thread would mostly wait.
const THREADS_MAX: usize = 1;
/// A narrower face is left out: at 16 pixels only one in seven is recognised.
const WIDTH_MIN: f32 = 24.0;
/// A face is *clear* from this width and score on. With the others, groups of different people run together.
const CLEAR_WIDTH_MIN: f32 = 40.0;
const CLEAR_SCORE_MIN: f32 = 0.8;

/// What the process says of a picture.
#[derive(Serialize, Deserialize)]
pub(crate) struct Answer {
    pub found: Found,
    /// Whether a closer look may find more faces, or show those that were found better.
    pub may_have_small_faces: bool,
}

/// Runs the model if this process was started for that, and returns its exit code. `None` for all other processes. `arguments`
/// are those of the process; the first one is the name of the program.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> Option<ExitCode> {
    let arguments: Vec<OsString> = arguments.into_iter().collect();
    let [_, first, edition, cache] = &arguments[..] else { return None };
    let edition = Edition::named(edition.to_str()?).filter(|_| first == ARGUMENT)?;
    let files = edition.files(&Setup { cache: cache.into(), ..Setup::own() });
    platform::process::lower_this_process();
    Some(runner::child::serve(
        THREADS_MAX,
        || files.load(|folder| Finder::read(edition, folder)),
        Finder::find,
    ))
}

enum Finder {
    Networks { detector: Network, recogniser: Network },
    MadeUp,
}

impl Finder {
    fn read(edition: Edition, folder: &Path) -> io::Result<Finder> {
        let read = |name| Network::read(&folder.join(name));
        Ok(match edition {
            Edition::Published => {
                Finder::Networks { detector: read(DETECTOR)?, recogniser: read(RECOGNISER)? }
            }
            Edition::MadeUp => Finder::MadeUp,
        })
    }

    fn find(&self, question: &[u8]) -> io::Result<Answer> {
        let picture = Picture::from_question(question)?;
        let mut detections = match self {
            Finder::Networks { detector, .. } => detect(detector, &picture)?,
            Finder::MadeUp => made_up::detect(&picture),
        };
        let may_have_small_faces = detections.iter().any(|detection| is_small(detection, &picture));

        detections.retain(|detection| detection.is_likely() && detection.area.width >= WIDTH_MIN);
        detections.sort_by(|a, b| b.area.width.total_cmp(&a.area.width));
        let faces = detections.iter().take(FACES_MAX).filter_map(|it| self.describe(&picture, it)).collect();
        Ok(Answer { found: Found { faces, is_crowd: detections.len() > FACES_MAX }, may_have_small_faces })
    }

    fn describe(&self, picture: &Picture, detection: &Detection) -> Option<Face> {
        let area = detection.area.as_parts_of(picture.width as f32, picture.height as f32)?;
        let vector = match self {
            Finder::Networks { recogniser, .. } => {
                Vector::from_floats(&recogniser.run(align(picture, &detection.points)).first()?.numbers)?
            }
            Finder::MadeUp => made_up::recognise(picture, detection),
        };
        Some(Face {
            area,
            is_clear: detection.score >= CLEAR_SCORE_MIN && detection.area.width >= CLEAR_WIDTH_MIN,
            vector,
        })
    }
}
