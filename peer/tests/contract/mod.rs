//! What scripts rely on, sentence by sentence, against the real binaries: every command with its golden texts, bad input,
//! the documents, and the tour of docs/first-album.md.

mod bad;
mod calls;
mod docs;
mod offers;
mod papers;
mod promises;
mod redact;
mod tour;
mod walk;
mod wording;
