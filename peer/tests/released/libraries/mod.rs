//! A program of its own that uses the library crates through the functions they had when they were released. It is written
//! against that release and stays as it is: where it no longer compiles, a public item is gone and has to come back, if need be
//! as a re-export of what moved.

mod albums;
mod centrals;
mod engines;
mod formats;
mod homes;
mod links;
mod models;
mod parts;
mod pictures;
mod requests;
mod shares;
mod vaults;

use crdt::Author;
use crdt::id::{BlobHash, Incarnation};
use crdt::keys::{Certificate, KeyPair};

/// The clock of everybody here, ms since 1970.
const AT: u64 = 1_790_000_000_000;

/// A person's first device.
fn device(person: u8) -> Author {
    let (root, device) = (KeyPair::from_seed(&[person; 32]), KeyPair::from_seed(&[person + 100; 32]));
    let certificate = Certificate::issue(&root, &device.public());
    Author { device, certificate, incarnation: Incarnation([person; 16]) }
}

/// The hash of a file's bytes.
fn hash(bytes: &[u8]) -> BlobHash {
    BlobHash(*blake3::hash(bytes).as_bytes())
}
