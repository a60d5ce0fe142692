//! Commands that find photos: by words, by what they show, by place, and the same photo twice. `search_index` does the work.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod duplicates;
pub mod faces;
pub mod found;
pub mod index;
pub mod keep_best;
pub mod places;
pub mod ranking;
pub mod search;
pub mod selecting;
pub mod similar;
pub mod table;
pub mod undecided;
