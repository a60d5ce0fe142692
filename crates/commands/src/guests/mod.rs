//! Guest links, by which people without calotype see one album in their browser.

pub(crate) mod admit_guest;
pub(crate) mod guest_link;
pub(crate) mod guest_links;
pub(crate) mod guest_proxy;
pub(crate) mod guest_talk;
