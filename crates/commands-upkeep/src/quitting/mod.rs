//! Quitting an album. It is apart from `albums` because it runs `sync` first.

pub mod quit_album;
