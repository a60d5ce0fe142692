//! The fuzz targets: for every decoder, a function that feeds it (and the code behind it) one hostile input. The same functions
//! run under libFuzzer (`proptests/fuzz/fuzz_targets`) and as ordinary tests (`tests/replay.rs`), which use the committed corpora
//! and random changes of them.
//!
//! A target panics when something is wrong: the program panicked, state changed though the input was refused, or two ways to the
//! same answer disagree. Nothing here is part of the program.

// This crate is only for tests, so it reports failures by panicking.
#![allow(missing_docs, clippy::unwrap_used)]

mod album;
pub mod album_list;
pub mod answer;
pub mod camera;
pub mod central;
pub mod checkpoint;
pub mod chunk_list;
pub mod containers;
pub mod dht;
pub mod film;
pub mod filters;
pub mod gossip;
pub mod hello;
pub mod image;
pub mod index;
#[cfg(feature = "library")]
pub mod library;
pub mod mutate;
pub mod op;
#[cfg(feature = "library")]
pub mod proofs;
pub mod raw;
pub mod recipe;
pub mod request;
pub mod rows;
pub mod stage;
mod talk;
pub mod vault;
pub mod webdav;
pub mod words;
pub mod zmtp;

/// Most memory in MiB that one input may make any target hold at once, beyond what was held before.
pub const MEMORY_MIB_MAX: usize = 32;

/// An input, and the name of its file in the corpus.
pub type Seed = (String, Vec<u8>);

/// A fuzz target.
#[derive(Clone, Copy)]
pub struct Target {
    /// The name of the target and of the folder with its corpus.
    pub name: &'static str,
    /// Tries one input. Panics if something is wrong.
    pub run: fn(&[u8]),
    /// Makes good inputs with the real encoders.
    pub seeds: fn() -> Vec<Seed>,
    /// Makes inputs that are too long for the corpus: as large as a peer may send, and as costly as possible.
    pub large: fn() -> Vec<Vec<u8>>,
    /// How many random changes of inputs the ordinary test tries.
    pub mutants: u32,
    /// Memory in MiB that one input may make it hold; at most [`MEMORY_MIB_MAX`].
    pub memory_mib: usize,
}

macro_rules! targets {
    ($($(#[$condition:meta])? $name:ident $mutants:literal $mib:literal),* $(,)?) => {
        /// All targets.
        pub const TARGETS: &[Target] = &[$($(#[$condition])? Target {
            name: stringify!($name),
            run: $name::run,
            seeds: $name::seeds,
            large: $name::large,
            mutants: $mutants,
            memory_mib: $mib,
        }),*];
    };
}

targets! {
    op 4_000 8,
    gossip 1_500 16,
    vault 300 24,
    stage 1_500 8,
    request 1_500 8,
    album_list 4_000 8,
    dht 4_000 16,
    rows 4_000 4,
    index 4_000 4,
    checkpoint 400 24,
    chunk_list 300 8,
    zmtp 8_000 32,
    hello 2_500 8,
    central 1_500 8,
    webdav 8_000 8,
    image 2_500 16,
    camera 4_000 16,
    containers 4_000 32,
    film 4_000 16,
    raw 2_000 16,
    #[cfg(feature = "library")]
    library 1_000 32,
    #[cfg(feature = "library")]
    proofs 2_000 8,
    recipe 20_000 4,
    filters 1_500 24,
    words 8_000 16,
    answer 200 8,
}

/// Makes a [`Seed`] with this name.
fn seed(name: &str, bytes: impl Into<Vec<u8>>) -> Seed {
    (format!("seed-{name}"), bytes.into())
}
