//! The commands for accounts and members.
//!
//! # The order of the folders
//!
//! A folder may import only from those before it.
//!
//! | floor | folders |
//! |---|---|
//! | features | `account`, `people` |
//! | top | `table` |

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod account;
pub mod people;
pub mod table;
