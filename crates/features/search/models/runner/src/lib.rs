//! What all models share. Their [`Files`] are fetched once for all homes of a user. A [`Worker`] runs one in a process of its own,
//! so that a crash costs one answer, and its memory is free again soon after.
//!
//! | module | what it has |
//! |---|---|
//! | `files` | which files a model has, and whether they are here |
//! | `install`, `download` | bring them here, from a folder or a server |
//! | `process` | starts, asks and ends a model's process |
//! | `child` | the loop that runs in it |
//! | `wire` | what the two sides say |

#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod child;
mod download;
mod files;
mod install;
mod process;
pub mod wire;

use std::path::PathBuf;
use std::time::Duration;

use platform::dirs::UserFolders;

pub use download::Route;
pub use files::{Files, ModelFile};
pub use process::Worker;

/// Where a model finds its files, and how it runs.
#[derive(Clone, Debug)]
pub struct Setup {
    /// A `calotype` of this version.
    pub program: PathBuf,
    /// Each model has a folder in this one.
    pub cache: PathBuf,
    /// Hugging Face, or a mirror of it.
    pub endpoint: String,
    /// The pause before a request of the download is repeated. It doubles each time.
    pub retry_pause: Duration,
    /// Chooses the models for tests, and is their id.
    pub test_id: Option<String>,
    /// A process ends when it has not been asked for so long.
    pub idle_time: Duration,
    /// How long a process may take to load the model and answer.
    pub patience: Duration,
}

impl Setup {
    /// That of this program and its environment.
    pub fn own() -> Setup {
        let variable = |name: &str| platform::surroundings::variable(name).filter(|value| !value.is_empty());
        let text = |name: &str| variable(name).map(|value| value.to_string_lossy().into_owned());
        let cache = variable("CALOTYPE_MODEL_CACHE").map_or_else(
            || UserFolders::OWN.cache().unwrap_or_else(std::env::temp_dir).join("calotype/models"),
            PathBuf::from,
        );

        Setup {
            program: platform::process::own_program().unwrap_or_else(|_| "calotype".into()),
            cache: std::path::absolute(&cache).unwrap_or(cache),
            endpoint: Route::own().endpoint.unwrap_or_else(|| "https://huggingface.co".into()),
            retry_pause: Duration::from_secs(2),
            test_id: text("CALOTYPE_TEST_MODEL"),
            idle_time: Duration::from_mins(1),
            // On a busy machine, a process of the lowest priority gets about a seventieth of a processor.
            patience: Duration::from_secs(600),
        }
    }
}
