//! The commands for albums, their images, and what is noted about these.
//!
//! # The order of the folders
//!
//! A folder may import only from those before it.
//!
//! | floor | folders |
//! |---|---|
//! | features | `albums`, `notes`, `dates`, `images`, `copying` |
//! | top | `table` |

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod albums;
pub mod copying;
pub mod dates;
pub mod images;
pub mod notes;
pub mod table;
