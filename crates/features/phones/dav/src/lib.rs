//! WebDAV (RFC 4918, class 1) for phones and file managers, and the few requests more that the Nextcloud apps need.
//!
//! Sync clients mirror what a server lists: if an uploaded file vanishes or changes there, they delete or overwrite the sender's
//! original. So each connection has a [`Tree`] of its own that only its client changes, whatever becomes of the photos afterwards.
//!
//! [`request`] parses, [`Share`] answers, and [`nextcloud`] has the apps' own requests. The crate knows nothing of albums or of who
//! may come in: its user implements [`Library`], and takes the received files with [`Tree::next_batch`].

mod checksum;
mod chunks;
mod incoming;
pub mod limits;
mod listing;
pub mod nextcloud;
mod refusal;
pub mod request;
pub mod search;
mod sent_back;
mod share;
mod temporary;
mod tree;
mod viewer;

pub use incoming::read_small;
pub use listing::{Resource, Source};
pub use refusal::{Refusal, Result};
pub use share::{Answer, Library, Pending, Share};
pub use tree::{
    Batch, Closing, EarlierFile, Fate, KeptFile, Overwritten, RefusedFile, StagedFile, Summary, Tree,
    TreeFolder,
};

/// The work goes on to its end even if the client leaves.
async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(std::io::Error::other)?
}

fn clock_seconds() -> u64 {
    std::time::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_secs())
}

fn hash_text(text: &str) -> String {
    blake3::hash(text.as_bytes()).to_hex()[..32].to_owned()
}
