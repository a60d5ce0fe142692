//! What scripts rely on, sentence by sentence, against the real binaries: every command with its golden texts, bad input,
//! the documents, and the tour of docs/start/first-album.md.
//!
//! These are the folder's slow tests. `../main.rs` lists its quick ones.

mod extensions;
mod offers;
mod papers;
mod promises;
mod samples;
mod wording;
