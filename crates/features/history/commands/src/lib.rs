//! The commands for an album's history and trash.
//!
//! # The order of the folders
//!
//! A folder may import only from those before it.
//!
//! | floor | folders |
//! |---|---|
//! | features | `purge`, `history` |
//! | top | `table` |

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod history;
pub mod purge;
pub mod table;
