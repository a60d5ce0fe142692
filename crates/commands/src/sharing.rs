//! What the gallery's server (the crate `web`) needs to let browsers, guests, phones and TVs in. The types are defined elsewhere;
//! this module gathers them.

pub use crate::entrances::*;
pub use crate::outsiders::{ChosenPhotos, Grant};
