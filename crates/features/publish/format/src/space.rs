//! All that a site needs of the world: its folder on the web space, a place for its ledger, and random numbers.

use std::collections::BTreeMap;

use rand::{CryptoRng, RngCore};

use crate::Result;

/// A source of random numbers that is good enough for keys and nonces.
///
/// Functions take it as `dyn`. So they are not generic, and are compiled with the settings of this crate, not the caller's.
pub trait Random: RngCore + CryptoRng {}

impl<T: RngCore + CryptoRng> Random for T {}

/// The folder of one link on a web space. Names are paths within that folder.
pub trait Space: Sync {
    /// Writes a file, or replaces it. A write that is cut off may leave half of the file.
    fn put(&self, name: &str, bytes: Vec<u8>) -> impl Future<Output = Result<()>> + Send;
    /// `None` if there is no such file.
    fn get(&self, name: &str) -> impl Future<Output = Result<Option<Vec<u8>>>> + Send;
    /// All names, with their sizes where those are known.
    fn list(&self) -> impl Future<Output = Result<BTreeMap<String, Option<u64>>>> + Send;
    /// It is no error if the file is gone already.
    fn delete(&self, name: String) -> impl Future<Output = Result<()>> + Send;
    /// Replaces the ledger, durably.
    fn keep_ledger(&self, json: Vec<u8>) -> impl Future<Output = Result<()>> + Send;
    /// The source of nonces and of the ids of files. No two calls may give the same numbers.
    fn random(&self) -> impl Random;
}
