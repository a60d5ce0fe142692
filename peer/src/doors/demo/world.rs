//! The world of the built-in demo and of `demo --gallery`: the three peers alice, bob and carol, and what the steps that are
//! written in Rust share.
//!
//! A peer's *digest* is a hash over the state of its album: two peers with the same digest have the same album. The *central* is
//! the small server for accounts. Here one of the peers' processes serves it, as it does when somebody first tries calotype.

use std::path::{Path, PathBuf};

use super::cast::Cast;
use super::mallory::Mallory;
use super::peer::Peer;
use super::pictures::{self, Seed};
use cli::api::{Code, Failure, Result};

pub(crate) struct World {
    pub cast: Cast,
    /// The member who cheats, once she has joined. She runs in the demo's own process.
    pub mallory: Option<Mallory>,
    /// The user's photos, which alice adds at the beginning. Empty: she adds the sample photos.
    pub photos: Vec<PathBuf>,
}

impl World {
    /// Starts the three peers. Bob is the first, because a peer that finds no central serves one itself.
    pub(crate) async fn start_peers(&mut self) -> Result<()> {
        self.cast.add_peers(&["bob"]).await?;
        self.cast.add_peers(&["alice", "carol"]).await
    }

    /// Alice, bob and carol, once they have been started.
    pub(crate) fn all(&self) -> Result<[&Peer; 3]> {
        Ok([self.cast.peer("alice")?, self.cast.peer("bob")?, self.cast.peer("carol")?])
    }

    pub(crate) fn dir(&self) -> &Path {
        self.cast.dir()
    }

    /// The folder of the embedded central server.
    pub(crate) fn central_dir(&self) -> PathBuf {
        self.dir().join("central")
    }

    /// Paints a picture and returns its path. Each `seed` gives a different picture.
    pub(crate) fn paint(&self, name: &str, seed: Seed) -> Result<PathBuf> {
        let path = self.cast.files_dir().join(name);
        pictures::paint_one(&path, seed)?;
        Ok(path)
    }

    /// Id of the process that serves the embedded central, or has served it last and was killed.
    pub(crate) fn central_pid(&self) -> Option<u32> {
        central::folder::read_address(&self.central_dir()).map(|address| address.pid)
    }

    /// Waits until the three have exchanged everything. Returns the digest that all have for their current album.
    pub(crate) async fn wait_for_agreement(&mut self) -> Result<String> {
        self.cast.settle().await?;

        let [alice, bob, carol] = self.all()?;
        let digest = alice.or_set().await?.digest;
        for peer in [bob, carol] {
            if peer.or_set().await?.digest != digest {
                return Err(Failure::new(
                    Code::Internal,
                    format!("{} has another digest than alice", peer.name),
                    "",
                ));
            }
        }
        Ok(digest)
    }
}

/// Names as a phrase: "a, b and c".
pub(crate) fn list<T: AsRef<str>>(names: &[T]) -> String {
    match names {
        [] => "nobody".to_owned(),
        [one] => one.as_ref().to_owned(),
        [others @ .., last] => {
            let others: Vec<&str> = others.iter().map(AsRef::as_ref).collect();
            format!("{} and {}", others.join(", "), last.as_ref())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_in_a_row() {
        assert_eq!(list(&["a"]), "a");
        assert_eq!(list(&["a", "b", "c"]), "a, b and c");
        assert_eq!(list::<&str>(&[]), "nobody");
    }
}
