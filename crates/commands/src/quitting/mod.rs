//! Quitting an album. It is apart from `albums` because it runs `sync` first.

pub(crate) mod quit_album;
