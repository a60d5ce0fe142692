//! What a node does for its household in the background. Other processes change the household, so it looks at the disk.

use std::time::Duration;

use platform::wakeups::Changes;

use super::{Household, moving_out};
use crate::common::blocking;
use crate::run::Handle;
use crate::run::rest::{Lookout, sleep_or_rest};

const LOOK_INTERVAL: Duration = Duration::from_secs(4);

/// Works until the node ends.
pub(crate) async fn run(handle: Handle) {
    let Ok(home) = handle.with(|node| node.home.path().to_owned()).await else { return };
    let household = Household::of(&home);

    let mut lookout = Lookout::default();
    loop {
        if !household.folder().exists() {
            // The first person who moves in changes the gallery's record, and that ends a rest.
            sleep_or_rest(LOOK_INTERVAL).await;
            continue;
        }

        look(&handle, household.clone()).await;

        lookout.sleep_or_rest(LOOK_INTERVAL, || Changes::in_folders(&[household.folder()])).await;
    }
}

/// What fails is tried again at a later look.
async fn look(handle: &Handle, household: Household) {
    let read = move || {
        let _ = household.note_present();
        moving_out::has_somebody_moved_out(&household)
    };
    if blocking(read).await {
        let _ = moving_out::open_now(handle).await;
    }
}
