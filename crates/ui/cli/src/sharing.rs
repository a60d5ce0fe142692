//! What the crate `gallery-server` needs to let browsers, guests, phones and TVs in. The types are defined elsewhere;
//! this module gathers them.

pub use commands_core::entrances::*;
pub use commands_core::outsiders::{ChosenPhotos, Grant};
