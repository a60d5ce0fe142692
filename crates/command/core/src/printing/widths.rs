//! Widths to which pages cut texts that others wrote, in columns of the screen. Otherwise a long text would push the rest of
//! its line out of sight.

pub const USER_NAME_COLUMNS: usize = 24;
pub const DEVICE_NAME_COLUMNS: usize = 32;
pub const IMAGE_NAME_COLUMNS: usize = 48;
pub const RECIPE_COLUMNS: usize = 60;
/// Width of a sentence that says why something is so.
pub const REASON_COLUMNS: usize = 200;

/// Most columns of a name that a visitor or a member has chosen, within a sentence.
pub const CHOSEN_NAME_COLUMNS: usize = 40;
