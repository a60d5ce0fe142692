//! Commands that find photos: by words, by what they show, by place, and the same photo twice. `node::find` does the work.

pub(crate) mod duplicates;
pub(crate) mod faces;
pub(crate) mod found;
pub(crate) mod index;
pub(crate) mod keep_best;
pub(crate) mod places;
pub(crate) mod ranking;
pub(crate) mod search;
pub(crate) mod similar;
pub(crate) mod undecided;
