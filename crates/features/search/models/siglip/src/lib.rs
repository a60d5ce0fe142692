//! SigLIP, the model that compares pictures with words: it makes a [`Vector`] of either. Callers use the methods of [`Model`].
//!
//! The model's files are fetched once for all homes of a user. It runs in two processes of its own, one for pictures and one for
//! texts, so that a search never waits for pictures, and so that their memory is free again soon after.
//!
//! | module | what it has |
//! |---|---|
//! | `edition` | the model's files, and their hashes |
//! | `child` | the code that runs in its processes |
//! | `network` | the arithmetic |
//! | `vector` | the result |
//! | `tiny` | a model for tests |

#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod child;
mod edition;
mod network;
pub mod tiny;
mod vector;

use filters::Raster;
use messages::{Code, Failure};
pub use runner::wire::{PIXELS_MAX, TEXT_BYTES_MAX};
use runner::{Files, Worker, wire};
pub use runner::{Route, Setup};

use child::{ARGUMENT, Input};
use edition::Edition;
pub use vector::{LOOSE_MATCH_MIN, MATCH_MIN, SAME_MIN, SIMILAR_MIN, Vector};

/// The number must rise with each change of the code that turns the vectors.
const PUBLISHED_ID: &str = "siglip-base-patch16-224/1";

/// The model, installed or not.
pub struct Model {
    test_id: Option<String>,
    files: Files,
    pictures: Worker,
    texts: Worker,
}

impl Model {
    /// The model of [`Setup::own`].
    pub fn own() -> Model {
        Model::new(Setup::own())
    }

    /// Reads and starts nothing yet.
    pub fn new(setup: Setup) -> Model {
        let edition = if setup.test_id.is_some() { Edition::Tiny } else { Edition::Published };
        let [pictures, texts] = [Input::Pictures, Input::Texts]
            .map(|input| Worker::new(&setup, &[ARGUMENT, input.name(), edition.name()]));
        Model { files: edition.files(&setup), test_id: setup.test_id, pictures, texts }
    }

    /// Only vectors of the same id can be compared.
    pub fn id(&self) -> &str {
        self.test_id.as_deref().unwrap_or(PUBLISHED_ID)
    }

    /// The model is installed through its files.
    pub fn files(&self) -> &Files {
        &self.files
    }

    /// What an upright picture shows. [`Code::TooLarge`] and [`Code::NotAnImage`] are the picture's fault; after any other failure
    /// it may be tried again.
    pub async fn picture_vector(&self, picture: &Raster) -> Result<Vector, Failure> {
        let vector = self.ask(&self.pictures, wire::encode_picture(picture)?).await?;
        vector.ok_or_else(|| Failure::new(Code::NotAnImage, "the model sees nothing in this picture", ""))
    }

    /// What a text means. Only its first 63 words or parts of words count. `None` if the model knows none of them.
    pub async fn text_vector(&self, text: &str) -> Result<Option<Vector>, Failure> {
        self.ask(&self.texts, wire::encode_text(text)).await
    }

    async fn ask(&self, worker: &Worker, question: Vec<u8>) -> Result<Option<Vector>, Failure> {
        if !self.files.is_installed() {
            return Err(not_installed());
        }
        let bytes: Option<Vec<u8>> = worker.ask(question).await?;
        Ok(bytes.and_then(|bytes| Vector::from_bytes(&bytes)))
    }
}

/// The failure of all that needs the model, as long as it is not here.
pub fn not_installed() -> Failure {
    let message = "the model that sees what is in pictures is not on this computer";
    Failure::new(Code::NotFound, message, "`calotype index` fetches it")
}
