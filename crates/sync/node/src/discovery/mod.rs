//! Finding members: at central servers, in the local network and across the internet.
//!
//! A member who has never changed anything in a small album is found only by a central, and by those who were linked with them
//! before.

pub mod address_book;
pub mod central;
pub mod central_choice;
pub mod internet;
pub mod lan;
pub mod more_centrals;
pub(crate) mod networks;
pub mod relays;
