//! What a job can use while it runs on a worker. Above all it loads its input from the service and stores its output there,
//! by HTTP. The service keeps such bytes under their BLAKE3 hash, so the JSON of jobs names only hashes.

use std::sync::Arc;
use std::time::Duration;

use decoder::Decoder;
use filters::Recipe;
use lab_client::Client;
use messages::Code;

use crate::error::{Result, explained, internal};
use crate::studio::Studio;
use crate::time_limit::TimeLimit;
use crate::worker::algorithms::Algorithms;
use crate::worker::separator::Separator;

/// The pauses before a request is sent again. Behind a proxy it may reach a service that has just ended, which is not the job's
/// fault.
const RETRY_PAUSES: [Duration; 3] =
    [Duration::from_millis(100), Duration::from_secs(1), Duration::from_secs(3)];

#[derive(Clone)]
pub(crate) struct JobContext {
    /// Decodes pictures, in a child process.
    pub decoder: Decoder,
    /// Reads songs and takes them apart, in child processes.
    pub studio: Studio,
    pub algorithms: Arc<Algorithms>,
    /// The outside program for songs, if the worker has one.
    pub separator: Option<Arc<Separator>>,
    /// How long the program of an algorithm or of the separator may run.
    pub program_time_limit: TimeLimit,
    pub client: Client,
    /// The path of the service's stored bytes. Those with the hash `HASH` are at `PATH/HASH`.
    pub bytes_path: String,
    /// The id of the task (the work on one picture or song) that this job belongs to. The service
    /// keeps stored bytes at least as long as it runs.
    pub task: String,
}

impl JobContext {
    pub(super) async fn load(&self, hash: &str) -> Result<Vec<u8>> {
        let bytes = self.request("GET", hash, &[]).await?;
        match blake3::hash(&bytes).to_hex().as_str() == hash {
            true => Ok(bytes),
            false => Err(internal("the server sent other bytes than it was asked for")),
        }
    }

    /// Reads a job's recipe, and fetches the picture that it has as its background, if any.
    pub(super) async fn load_recipe(&self, text: &str) -> Result<Recipe> {
        let recipe: Recipe = text.parse().map_err(|error| explained(&error))?;
        let Some(hash) = recipe.missing_background() else { return Ok(recipe) };
        let file = self.load(&store::hex(&hash)).await?;
        let background = self.decoder.decode(&file).await.map_err(|error| explained(&error))?.decoded.raster;
        crate::state::blocking(move || recipe.with_background(background))
            .await?
            .map_err(|error| explained(&error))
    }

    /// Stores bytes at the service, and returns their hash.
    pub(super) async fn store(&self, bytes: &[u8]) -> Result<String> {
        self.put(bytes, &format!("task={}", self.task)).await
    }

    /// Stores bytes that nobody needs any more when the task has ended.
    pub(super) async fn store_temporary(&self, bytes: &[u8]) -> Result<String> {
        self.put(bytes, &format!("task={}&passing=true", self.task)).await
    }

    async fn put(&self, bytes: &[u8], query: &str) -> Result<String> {
        let hash = blake3::hash(bytes).to_hex().to_string();
        self.request("PUT", &format!("{hash}?{query}"), bytes).await?;
        Ok(hash)
    }

    async fn request(&self, method: &str, hash_and_query: &str, body: &[u8]) -> Result<Vec<u8>> {
        let path = format!("{}/{hash_and_query}", self.bytes_path);
        let mut pauses = RETRY_PAUSES.into_iter();
        loop {
            let answer = async { self.client.send(method, &path, &[], body).await?.bytes().await };
            match (answer.await, pauses.next()) {
                (Err(failure), Some(pause)) if failure.code == Code::Unreachable => {
                    tokio::time::sleep(pause).await
                }
                (answer, _) => return Ok(answer?),
            }
        }
    }
}
