//! The requests of the gallery's page, and the list of the commands that a page may give.
//!
//! # The order of the folders
//!
//! A folder may import only from those before it.
//!
//! | floor | folders |
//! |---|---|
//! | features | `web`, `page_command` |
//! | top | `table` |

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod page_command;
pub mod table;
pub mod web;
