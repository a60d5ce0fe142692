//! The quick tests, which plain `cargo test` runs: the program's main job, and one story for each other feature. They see it from
//! outside: real processes, each test in homes and with a central of its own.
//!
//! The other files in these folders belong to `slow.rs`. There are only two programs, because linking each file by itself takes a minute.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod contract {
    mod bad;
    mod calls;
    mod docs;
    mod readme;
    mod redact;
    mod tour;
    mod walk;
}

mod doors {
    mod prompt;

    mod gallery {
        mod phone;
    }
}

mod images {
    mod imaging;
}

mod members {
    mod albums;
    mod offline;
    mod passwords;
    mod peers;
}

mod programs;
#[path = "released/homes.rs"]
mod released_homes;
#[path = "released/libraries/mod.rs"]
mod released_libraries;
mod stories;
mod tidy;

// Helpers, which both programs have.
#[path = "../../proptests/readers/mod.rs"]
mod readers;
mod released;
#[path = "../../scripts/lib/skip.rs"]
mod skip;
mod world;
