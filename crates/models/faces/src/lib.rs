//! Faces in pictures. YuNet finds them, and SFace makes a [`Vector`] of each; [`Model`] runs both in a process of its own.
//! [`Groups`] puts together those that look alike, and [`suggest`] compares them with those that members have named.
//!
//! | module | what it has |
//! |---|---|
//! | `edition` | the model's files, and their hashes |
//! | `child` | the code that runs in its process |
//! | `detect`, `align` | find faces, and cut each out for SFace |
//! | `network`, `matrix` | the arithmetic |
//! | `face` | the result |
//! | `groups`, `suggest` | what is made of many |
//! | `made_up` | a model for tests |

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod align;
pub mod child;
mod detect;
mod edition;
mod face;
mod groups;
pub mod made_up;
mod matrix;
mod network;
mod picture;
mod suggest;

use messages::Failure;
use runner::{Files, Setup, Worker};

use edition::Edition;
pub use face::{Area, Face, Found, Vector};
pub use groups::{Groups, Label};
pub use picture::Question;
pub use suggest::{Photo, Verdict, suggest};

/// Of a photo with more faces, the largest are taken.
pub const FACES_MAX: usize = 100;
/// A face is taken for the person of some others from this mean cosine on. At OpenCV's 0.363, groups of strangers run together.
const SAME_MIN: f32 = 0.45;

/// The model, installed or not.
pub struct Model {
    edition: Edition,
    files: Files,
    worker: Worker,
}

impl Model {
    /// That of this program and its environment. Reads and starts nothing yet.
    pub fn own() -> Model {
        let setup = Setup::own();
        let edition = if setup.test_id.is_some() { Edition::MadeUp } else { Edition::Published };
        Model {
            edition,
            files: edition.files(&setup),
            worker: Worker::new(&setup, &[child::ARGUMENT, edition.name()]),
        }
    }

    /// Only vectors of the same id can be compared.
    pub fn id(&self) -> &'static str {
        self.edition.name()
    }

    /// For installing it.
    pub fn files(&self) -> &Files {
        &self.files
    }

    /// The faces of a picture. A failure is not the picture's fault.
    pub async fn find(&self, question: Question) -> Result<Found, Failure> {
        let mut found: Found = self.worker.ask(question.bytes).await?;
        for face in &mut found.faces {
            face.area = face.area.turned(4 - question.quarter_turns);
        }
        Ok(found)
    }
}
