//! Today's program opens the homes of one release. `calls.rs` has the other releases.

use std::path::Path;

use crate::released::RELEASES;
use crate::released::stored::{QUICK_RELEASE, check_homes};

#[test]
fn the_homes_of_a_release_open_whole_and_go_on() {
    check_homes(&Path::new(RELEASES).join(QUICK_RELEASE));
}
