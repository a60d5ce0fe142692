//! The commands that look after albums and homes: trash, history, backups, heirs and status.
//!
//! # The order of the folders
//!
//! A folder may import only from those before it.
//!
//! | floor | folders |
//! |---|---|
//! | features | `purge`, `history`, `backup`, `succession`, `system`, `quitting` |
//! | top | `table` |

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod backup;
pub mod history;
pub mod purge;
pub mod quitting;
pub mod succession;
pub mod system;
pub mod table;
