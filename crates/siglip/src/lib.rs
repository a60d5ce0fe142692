//! SigLIP, the model that compares pictures with words: it makes a [`Vector`] of either. Callers use the methods of [`Model`].
//!
//! The model's files are fetched once for all homes of a user. It runs in two processes of its own, one for pictures and one for
//! texts, so that a search never waits for pictures, and so that their memory is free again soon after.
//!
//! | module | what it has |
//! |---|---|
//! | `edition` | the model's files, and their hashes |
//! | `install`, `download` | bring the files here, from a folder or from Hugging Face |
//! | `process` | starts, asks and ends the model's processes |
//! | `child` | the code that runs in them |
//! | `wire` | what the two sides say |
//! | `network` | the arithmetic |
//! | `vector` | the result |
//! | `tiny` | a model for tests |

#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod child;
mod download;
mod edition;
mod install;
mod network;
mod process;
pub mod tiny;
mod vector;
mod wire;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use filters::Raster;
use messages::{Code, Failure};
use platform::dirs::UserFolders;

pub use download::Route;
use edition::{Edition, ModelFile};
use install::Source;
use process::Worker;
pub use vector::{LOOSE_MATCH_MIN, MATCH_MIN, SAME_MIN, SIMILAR_MIN, Vector};
use wire::Input;
pub use wire::{PIXELS_MAX, TEXT_BYTES_MAX};

/// The longest id of a model.
pub const ID_BYTES_MAX: usize = 64;
/// The number must rise with each change of the code that turns the vectors.
const PUBLISHED_ID: &str = "siglip-base-patch16-224/1";

/// Where a [`Model`] finds its files, and how it runs.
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
    /// Chooses the [`tiny`] model, and is its id.
    pub test_id: Option<String>,
    /// A process ends when it has not been asked for so long.
    pub idle_time: Duration,
    /// How long a process may take to load the model and answer.
    pub patience: Duration,
}

impl Setup {
    /// That of this program and its environment.
    pub fn own() -> Setup {
        let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty());
        let text = |name| variable(name).map(|value| value.to_string_lossy().into_owned());
        let cache = variable("CALOTYPE_MODEL_CACHE").map_or_else(
            || UserFolders::OWN.cache().unwrap_or_else(std::env::temp_dir).join("calotype/models"),
            PathBuf::from,
        );
        let idle_ms = text("CALOTYPE_TEST_MODEL_IDLE_MS").and_then(|ms| ms.parse().ok());
        Setup {
            program: platform::process::own_program().unwrap_or_else(|_| "calotype".into()),
            cache: std::path::absolute(&cache).unwrap_or(cache),
            endpoint: Route::own().endpoint.unwrap_or_else(|| "https://huggingface.co".into()),
            retry_pause: Duration::from_secs(2),
            test_id: text("CALOTYPE_TEST_MODEL"),
            idle_time: Duration::from_millis(idle_ms.unwrap_or(60_000)),
            // On a busy machine, a process of the lowest priority gets about a seventieth of a processor.
            patience: Duration::from_secs(600),
        }
    }

    fn edition(&self) -> Edition {
        if self.test_id.is_some() { Edition::Tiny } else { Edition::Published }
    }
}

/// The model, installed or not. Clones are cheap, and share the processes.
#[derive(Clone)]
pub struct Model(Arc<Shared>);

struct Shared {
    setup: Setup,
    folder: PathBuf,
    files: [ModelFile; 2],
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
        Model(Arc::new(Shared {
            folder: setup.cache.join(setup.edition().name()),
            files: setup.edition().files(),
            pictures: Worker::new(Input::Pictures),
            texts: Worker::new(Input::Texts),
            setup,
        }))
    }

    /// Only vectors of the same id can be compared.
    pub fn id(&self) -> &str {
        self.0.setup.test_id.as_deref().unwrap_or(PUBLISHED_ID)
    }

    /// The address of the server that [`Model::download`] asks.
    pub fn source(&self) -> &str {
        self.0.setup.endpoint.trim_end_matches('/')
    }

    /// The address of the server that [`Model::download_by`] asks.
    pub fn source_by<'a>(&'a self, route: &'a Route) -> &'a str {
        route.endpoint.as_ref().map_or(self.source(), |endpoint| endpoint.trim_end_matches('/'))
    }

    /// Where the files are kept.
    pub fn folder(&self) -> &Path {
        &self.0.folder
    }

    /// Whether all files are here.
    pub fn is_installed(&self) -> bool {
        self.0.files.iter().all(|file| install::is_installed(self.folder(), file))
    }

    /// How much a download has yet to fetch.
    pub fn missing_bytes(&self) -> u64 {
        install::missing_bytes(self.folder(), &self.0.files)
    }

    /// Fetches the files that are not here. `progress` is told the bytes that are here, and those of all files. Dropping the future
    /// stops the download; the next one goes on from there.
    pub async fn download(&self, progress: impl FnMut(u64, u64) + Send) -> Result<(), Failure> {
        self.download_by(&Route::default(), progress, |_| {}).await
    }

    /// The same, by a command's route. `waiting` is told of each pause before a request is repeated.
    pub async fn download_by(
        &self,
        route: &Route,
        progress: impl FnMut(u64, u64) + Send,
        waiting: impl Fn(Duration) + Send + Sync,
    ) -> Result<(), Failure> {
        let proxy = route.proxy.clone().unwrap_or_else(remote::http::Proxy::own);
        let hub = download::Hub::new(self.source_by(route), &proxy, self.0.setup.retry_pause, &waiting)?;
        install::install(self.folder(), &self.0.files, Source::Hub(&hub), progress).await
    }

    /// The same, but takes the files from a folder.
    pub async fn copy_from(
        &self,
        folder: &Path,
        progress: impl FnMut(u64, u64) + Send,
    ) -> Result<(), Failure> {
        install::install(self.folder(), &self.0.files, Source::Folder(folder), progress).await
    }

    /// What an upright picture shows. [`Code::TooLarge`] and [`Code::NotAnImage`] are the picture's fault; after any other failure
    /// it may be tried again.
    pub async fn picture_vector(&self, picture: &Raster) -> Result<Vector, Failure> {
        let vector = self.ask(&self.0.pictures, wire::encode_picture(picture)?).await?;
        vector.ok_or_else(|| Failure::new(Code::NotAnImage, "the model sees nothing in this picture", ""))
    }

    /// What a text means. Only its first 63 words or parts of words count. `None` if the model knows none of them.
    pub async fn text_vector(&self, text: &str) -> Result<Option<Vector>, Failure> {
        self.ask(&self.0.texts, wire::encode_text(text)).await
    }

    async fn ask(&self, worker: &Worker, question: Vec<u8>) -> Result<Option<Vector>, Failure> {
        if self.is_installed() { worker.ask(&self.0.setup, question).await } else { Err(not_installed()) }
    }
}

impl std::fmt::Debug for Model {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_tuple("Model").field(&self.id()).finish()
    }
}

/// The failure of all that needs the model, as long as it is not here.
pub fn not_installed() -> Failure {
    let message = "the model that sees what is in pictures is not on this machine";
    Failure::new(Code::NotFound, message, "`calotype index` fetches it")
}
