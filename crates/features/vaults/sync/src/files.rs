//! Lists and reads the files of a vault, wherever a sync program has put them, and whichever of their copies is whole.

use std::time::Duration;

use messages::{Code, Failure};
use remote::Store;
use vault_format::{Listing, Name};

use crate::Result;
use node::common::blocking;

/// Most variants of a folder, such as `log (1)`, that are searched.
const VARIANTS_MAX: usize = 8;
/// A waiting command gives up on a server that asks for a longer pause, or for more pauses.
const PAUSE_MAX: Duration = Duration::from_secs(5 * 60);
pub(super) const PAUSES_MAX: usize = 30;

/// The folders at the top of a vault that have its files.
#[derive(Clone)]
pub(super) struct Folders {
    pub log: Vec<String>,
    pub packs: Vec<String>,
}

impl Default for Folders {
    fn default() -> Self {
        Folders { log: vec!["log".to_owned()], packs: vec!["packs".to_owned()] }
    }
}

impl Folders {
    /// The proper folders, and their variants among `names`.
    pub(crate) fn among(names: &[String]) -> Folders {
        let with_variants = |proper: &str| {
            let variants =
                names.iter().filter(|name| *name != proper && Listing::is_variant_of(name, proper));
            std::iter::once(proper.to_owned()).chain(variants.take(VARIANTS_MAX).cloned()).collect()
        };

        Folders { log: with_variants("log"), packs: with_variants("packs") }
    }

    /// Asks the storage. If it does not answer, the listing that follows reports that.
    pub(crate) async fn find(store: &Store) -> Folders {
        Folders::among(&store.list_folders("").await.unwrap_or_default())
    }
}

pub(super) async fn list(store: &Store, folders: &[String]) -> Result<Listing> {
    let mut listing = Listing::default();
    for folder in folders {
        for entry in store.list(folder).await? {
            listing.add(entry.name, entry.bytes);
        }
    }
    Ok(listing)
}

/// A whole file; `None` if it is missing or too long.
pub(super) async fn get(store: &Store, path: &str, bytes_max: u64) -> Result<Option<Vec<u8>>> {
    match store.get(path, bytes_max).await {
        Err(failure) if failure.code == Code::Damaged => Ok(None),
        other => Ok(other?.map(Vec::from)),
    }
}

/// Call this after one file has given an error. It fails if the whole storage does, so that `Ok` means: go on with the others.
pub(super) async fn require_reachable(store: &Store) -> Result<()> {
    store.list("log").await.map(drop)
}

/// What came of looking for a file at several paths.
#[derive(Default)]
pub(super) struct Found {
    /// The file's bytes, if some path has them.
    pub whole: Option<Vec<u8>>,
    /// The longest of the wrong contents.
    pub damaged: Option<Vec<u8>>,
    /// The paths that did not give the file.
    pub bad_paths: Vec<String>,
    /// The last error that concerned only one path.
    pub failure: Option<Failure>,
}

impl Found {
    /// Tries paths until one has the bytes of this name. Fails only if the whole storage does.
    pub(crate) async fn search(
        &mut self,
        store: &Store,
        name: Name,
        paths: Vec<String>,
        bytes_max: u64,
    ) -> Result<()> {
        for path in paths {
            if self.whole.is_some() || self.bad_paths.contains(&path) {
                continue;
            }

            let read = match store.get(&path, bytes_max).await {
                // Something was appended to it.
                Err(failure) if failure.code == Code::Damaged => store.get_range(&path, 0..bytes_max).await,
                other => other,
            };

            match read {
                Ok(Some(bytes)) => {
                    let (is_whole, bytes) =
                        blocking(move || (Name::of(&bytes) == name, Vec::from(bytes))).await;
                    if is_whole {
                        self.whole = Some(bytes);
                        continue;
                    }
                    if self.damaged.as_ref().is_none_or(|other| other.len() < bytes.len()) {
                        self.damaged = Some(bytes);
                    }
                }
                Ok(None) => {}
                Err(failure) => {
                    require_reachable(store).await?;
                    self.failure = Some(failure);
                }
            }
            self.bad_paths.push(path);
        }
        Ok(())
    }

    /// Looks for a log file.
    pub(crate) async fn log_file(store: &Store, name: Name, paths: Vec<String>) -> Result<Found> {
        let mut found = Found::default();
        found.search(store, name, paths, vault_format::LOG_BYTES_MAX).await?;
        Ok(found)
    }
}

/// The pause that a server has asked for with this failure, if a person who waits would sit it out.
pub(super) fn asked_pause(failure: &Failure) -> Option<Duration> {
    let pause = Duration::from_millis(failure.retry_after_ms?);
    (!pause.is_zero() && pause <= PAUSE_MAX).then_some(pause)
}

/// Repeats some work for a command that waits, as long as the server only asks for pauses.
pub async fn patiently<T, F: Future<Output = Result<T>>>(work: impl Fn() -> F) -> Result<T> {
    let mut pauses = 0;
    loop {
        let result = work().await;
        match result.as_ref().err().and_then(asked_pause) {
            Some(pause) if pauses < PAUSES_MAX => tokio::time::sleep(pause).await,
            _ => return result,
        }
        pauses += 1;
    }
}
