//! Faces in pictures. YuNet finds them, and SFace makes a [`Vector`] of each; [`Model`] runs both in a process of its own.
//! [`Groups`] puts together those that look alike, and [`suggest`] compares them with those that members have named.
//!
//! | module | what it has |
//! |---|---|
//! | `edition` | the model's files, and their hashes |
//! | `child` | the code that runs in its process |
//! | `detect`, `align` | find faces, and cut each out for SFace |
//! | `tiles` | a closer look at large photos with small faces |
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
mod tiles;

use messages::Failure;
use runner::{Files, Setup, Worker};

use child::Answer;
use edition::Edition;
pub use face::{Area, Face, Found, Vector};
pub use groups::{Groups, Label};
pub use picture::Question;
pub use suggest::{Photo, Verdict, suggest};

/// Of a photo with more faces, the largest are taken.
pub const FACES_MAX: usize = 100;
/// A face is taken for the person of some others from this mean cosine on. Below it, different babies often match.
const SAME_MIN: f32 = 0.55;
/// From this cosine on a face is perhaps that person's. At OpenCV's 0.363, many strangers would be.
const PERHAPS_MIN: f32 = 0.45;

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
        let Question { bytes, quarter_turns, large } = question;
        let whole = self.ask(bytes, quarter_turns).await?;
        let Some(large) = large.filter(|_| whole.may_have_small_faces) else { return Ok(whole.found) };

        let mut mosaic = tiles::Mosaic::new(large.width, large.height, whole.found);
        for tile in tiles::cut(large.width, large.height) {
            let large = large.clone();
            let bytes =
                tokio::task::spawn_blocking(move || picture::tile_question(&large, tile, quarter_turns));
            if let Ok(Some(bytes)) = bytes.await {
                mosaic.add(tile, self.ask(bytes, quarter_turns).await?.found);
            }
        }
        Ok(mosaic.finish())
    }

    /// The areas in the answer are those in the picture before it was turned.
    async fn ask(&self, question: Vec<u8>, quarter_turns: u8) -> Result<Answer, Failure> {
        let mut answer: Answer = self.worker.ask(question).await?;
        for face in &mut answer.found.faces {
            face.area = face.area.turned(4 - quarter_turns);
        }
        Ok(answer)
    }
}
