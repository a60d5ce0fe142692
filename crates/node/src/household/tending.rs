//! What a node does for its household in the background. Other processes change the household, so it looks at the disk.

use std::time::Duration;

use super::{Household, moving_out};
use crate::blobs::blocking;
use crate::run::{Handle, sleep_to_beat};

const LOOK_INTERVAL: Duration = Duration::from_secs(4);

/// Works until the node ends.
pub(crate) async fn run(handle: Handle) {
    let Ok(home) = handle.with(|node| node.home.path().to_owned()).await else { return };
    let household = Household::of(&home);

    loop {
        if household.folder().exists() {
            look(&handle, household.clone()).await;
        }
        sleep_to_beat(LOOK_INTERVAL).await;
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

    Box::pin(crate::vaults::update_spare_keys_if_due(handle)).await;
}
