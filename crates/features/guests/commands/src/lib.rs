//! The commands that let browsers, TVs and guests in.
//!
//! # The order of the folders
//!
//! A folder may import only from those before it.
//!
//! | floor | folders |
//! |---|---|
//! | features | `browsers`, `tv`, `guests` |
//! | top | `table` |

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod browsers;
pub mod guests;
pub mod table;
pub mod tv;
