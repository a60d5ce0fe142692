//! Guest links, by which people without calotype see one album in their browser.

pub mod admit_guest;
pub mod guest_link;
pub mod guest_links;
pub mod guest_proxy;
pub mod guest_talk;
