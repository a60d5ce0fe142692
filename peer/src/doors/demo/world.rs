//! The world in which `calotype demo` plays: a temporary folder, and three peers that run as child processes and share an album.
//! The demo's steps act through it, and use its checks of whether the peers agree.
//!
//! A peer's *digest* is a hash over the state of its album: two peers with the same digest have the same album. The *central* is
//! the small server for accounts; here one of the peers' processes serves it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::cast::{Peer, wait_until};
use super::mallory::Mallory;
use super::pictures::{self, Seed};
use commands::api::{Code, Export, ExportReport, Failure, ImageEntry, Result};

pub struct World {
    dir: PathBuf,
    /// Owner of the album.
    pub alice: Peer,
    /// A contributor. His process serves the central at first.
    pub bob: Peer,
    /// A contributor, the one who is cut off from the others.
    pub carol: Peer,
    /// The member who cheats, once she has joined. She runs in the demo's own process.
    pub mallory: Option<Mallory>,
    /// The user's photos, which alice adds at the beginning. Empty: she adds painted pictures.
    pub photos: Vec<PathBuf>,
}

/// What a peer shows of an image. This must be the same on all peers.
#[derive(PartialEq)]
struct ShownImage {
    hash: String,
    author: String,
    /// The hash of the source image, if this is a version.
    version_of: Option<String>,
    mean_rating: Option<f64>,
    rating_count: u64,
}

impl World {
    /// Prepares the demo's empty folder `dir`. `photos`: the user's photos, or none to use painted pictures.
    pub fn new(dir: &Path, photos: Vec<PathBuf>) -> Result<Self> {
        let write_files = || {
            for name in ["homes", "user", "run", "central", "pictures"] {
                platform::private::folder().create(dir.join(name))?;
            }
            let password = u128::from_ne_bytes(rand::random());
            std::fs::write(dir.join("password"), format!("{password:032x}\n"))
        };
        write_files().map_err(|e| {
            let why = format!("cannot write {}: {e}", dir.display());
            Failure::new(
                Code::DiskFull,
                why,
                format!("free some space, or set {} to a folder with room", platform::dirs::TEMP_VARIABLE),
            )
        })?;
        Ok(World {
            alice: Peer::new("alice", dir),
            bob: Peer::new("bob", dir),
            carol: Peer::new("carol", dir),
            mallory: None,
            dir: dir.to_owned(),
            photos,
        })
    }

    pub fn all(&self) -> [&Peer; 3] {
        [&self.alice, &self.bob, &self.carol]
    }

    /// The peer of this name, or carol if the name is another.
    pub fn peer_named(&mut self, name: &str) -> &mut Peer {
        match name {
            "alice" => &mut self.alice,
            "bob" => &mut self.bob,
            _ => &mut self.carol,
        }
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// The folder of the embedded central server.
    pub fn central_dir(&self) -> PathBuf {
        self.dir.join("central")
    }

    /// The folder with the pictures that are to be added to the album.
    pub fn pictures_dir(&self) -> PathBuf {
        self.dir.join("pictures")
    }

    pub fn picture_path(&self, name: &str) -> PathBuf {
        self.pictures_dir().join(name)
    }

    /// Paints a picture and returns its path. Each `seed` gives a different picture.
    pub fn paint(&self, name: &str, seed: Seed) -> Result<PathBuf> {
        let path = self.picture_path(name);
        pictures::paint_one(&path, seed)?;
        Ok(path)
    }

    /// Id of the process that serves the embedded central, or has served it last and was killed.
    pub fn central_pid(&self) -> Option<u32> {
        central::folder::read_address(&self.central_dir()).map(|address| address.pid)
    }

    /// Waits until these peers have the same digest and the bytes of every image. Returns the digest and the number of
    /// images.
    pub async fn wait_for_agreement(&self, peers: &[&Peer]) -> Result<(String, usize)> {
        let names: Vec<&str> = peers.iter().map(|peer| peer.name).collect();
        wait_until(&format!("{} agree", list(&names)), async || {
            let mut digests = Vec::new();
            let mut count = 0;
            for peer in peers {
                let images = peer.images().await.map_err(|f| f.message)?;
                if let Some(image) = images.iter().find(|image| !image.local) {
                    let ImageEntry { name, state, .. } = image;
                    return Err(format!("{} has no bytes of {name} yet ({state})", peer.name));
                }
                digests.push(peer.or_set().await.map_err(|f| f.message)?.digest);
                count = images.len();
            }
            if digests.iter().all(|digest| *digest == digests[0]) {
                return Ok((digests.swap_remove(0), count));
            }
            Err(format!("digests {}", digests.iter().map(|d| short(d)).collect::<Vec<_>>().join(", ")))
        })
        .await
    }

    /// Whether these peers show the same names, bytes, authors, sources and ratings.
    pub async fn show_the_same(&self, peers: &[&Peer]) -> Result<bool> {
        let mut lists: Vec<BTreeMap<String, ShownImage>> = Vec::new();
        for peer in peers {
            lists.push(peer.images().await?.into_iter().map(name_and_image).collect());
        }
        Ok(lists.windows(2).all(|pair| pair[0] == pair[1]))
    }

    /// Lets a peer export its album and compares the hash of every exported file with the album's entry. Returns the size of
    /// all images in bytes.
    pub async fn check_export(&self, peer: &Peer) -> Result<u64> {
        let name = peer.name;
        let dir = tempfile::tempdir_in(&self.dir)
            .map_err(|e| Failure::new(Code::DiskFull, format!("no folder to export into: {e}"), ""))?;
        let images = peer.images().await?;
        let export = Export { album: None, dir: dir.path().to_owned(), ..Export::default() };
        peer.get::<ExportReport>(export).await?;
        // Files are found by their hash, not by their name: if two images have the same name, the second is exported under
        // another one.
        let files = std::fs::read_dir(dir.path()).map(|files| files.flatten().collect::<Vec<_>>());
        let files = files.unwrap_or_default().into_iter().flat_map(|file| std::fs::read(file.path()));
        let files: BTreeMap<String, u64> =
            files.map(|bytes| (blake3::hash(&bytes).to_string(), bytes.len() as u64)).collect();
        let mut total = 0;
        for image in images {
            let Some(size) = files.get(&image.hash) else {
                let why = format!("the bytes of {} at {name} are not those of its hash", image.name);
                return Err(Failure::new(Code::Internal, why, ""));
            };
            total += size;
        }
        Ok(total)
    }

    /// Ends all peers. Returns the names of those that did not exit with 0 in time.
    pub async fn end(&mut self) -> Vec<&'static str> {
        let names = [self.alice.name, self.bob.name, self.carol.name];
        let (alice, bob, carol) = tokio::join!(self.alice.stop(), self.bob.stop(), self.carol.stop());
        for peer in self.all() {
            peer.remove_sockets();
        }
        let exits = names.into_iter().zip([alice, bob, carol]);
        exits.filter(|(_, has_succeeded)| !has_succeeded).map(|(name, _)| name).collect()
    }
}

fn name_and_image(image: ImageEntry) -> (String, ShownImage) {
    let ImageEntry { name, hash, author, version_of, rating, .. } = image;
    let (mean_rating, rating_count) = (rating.mean, rating.count);
    (name, ShownImage { hash, author, version_of, mean_rating, rating_count })
}

/// The first characters of a hash.
pub fn short(hex: &str) -> &str {
    hex.get(..8).unwrap_or(hex)
}

/// Names as a phrase: "a, b and c".
pub fn list<T: AsRef<str>>(names: &[T]) -> String {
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
