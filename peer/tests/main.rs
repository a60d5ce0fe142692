//! The quick tests, which plain `cargo test` runs: the program's main job, and one story for each other feature. They see it from
//! outside: real processes, each test in homes and with a central of its own.
//!
//! The other files in these folders belong to `slow.rs`. There are only two programs, because linking each file by itself takes a minute.
//!
//! The helpers that start the program need Unix. On Windows the other tests run, and `without_unix.rs` reports the rest as skipped.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod contract {
    #[cfg(unix)]
    mod bad;
    #[cfg(unix)]
    mod calls;
    mod docs;
    #[cfg(unix)]
    mod readme;
    #[cfg(unix)]
    mod tour;
    #[cfg(unix)]
    mod walk;
}

#[cfg(unix)]
mod doors {
    mod prompt;
    mod random_stories;
    mod story_files;

    mod gallery {
        mod phone;
    }
}

#[cfg(unix)]
mod images {
    mod imaging;
    mod merged_edits;
}

#[cfg(unix)]
mod members {
    mod albums;
    mod offline;
    mod passwords;
    mod peers;
}

mod programs;
#[cfg(unix)]
#[path = "released/homes.rs"]
mod released_homes;
#[cfg(unix)]
mod stories;
mod tidy;
#[cfg(not(unix))]
mod without_unix;

// Helpers, which both programs have.
#[path = "../../proptests/readers/mod.rs"]
mod readers;
#[cfg(unix)]
mod released;
mod retired_words;
#[path = "../../scripts/lib/skip.rs"]
mod skip;
#[cfg(unix)]
mod world;
