//! What a job can use while it runs on a worker. Above all it loads its input from the service and stores its output there,
//! by HTTP. The service keeps such bytes under their BLAKE3 hash, so the JSON of jobs names only hashes.

use decoder::Decoder;
use lab_client::Client;

use crate::error::{Result, internal};
use crate::studio::Studio;

#[derive(Clone)]
pub struct JobContext {
    /// Decodes pictures, in a child process.
    pub decoder: Decoder,
    /// Reads songs and takes them apart, in child processes.
    pub studio: Studio,
    pub client: Client,
    /// The path of the service's stored bytes. Those with the hash `HASH` are at `PATH/HASH`.
    pub bytes_path: String,
    /// The id of the task (the work on one picture or song) that this job belongs to. The service
    /// keeps stored bytes at least as long as it runs.
    pub task: String,
}

impl JobContext {
    pub(super) async fn load(&self, hash: &str) -> Result<Vec<u8>> {
        let bytes = self.client.get(&format!("{}/{hash}", self.bytes_path)).await?.bytes().await?;
        match blake3::hash(&bytes).to_hex().as_str() == hash {
            true => Ok(bytes),
            false => Err(internal("the server sent other bytes than it was asked for")),
        }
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
        let path = format!("{}/{hash}?{query}", self.bytes_path);
        self.client.send("PUT", &path, &[], bytes).await?.bytes().await?;
        Ok(hash)
    }
}
