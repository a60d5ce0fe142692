//! Lets somebody who has moved out go on syncing. Until then the homes of a household may have listened on this computer only.
//! From then on all of them accept other computers, as after an invitation.

use std::io;
use std::time::Duration;

use messages::Failure;

use super::Household;
use crate::run::Handle;

/// An empty file in the household's folder. It also reaches the homes that are not running.
const MARKER: &str = ".moved-out";

/// Has all homes of this household open themselves. Blocks.
#[doc(hidden)]
pub fn note_moving_out(household: &Household) -> io::Result<()> {
    platform::private::file().create(true).truncate(false).open(household.folder().join(MARKER))?;
    platform::disk::sync_folder(&household.folder())
}

pub(super) fn has_somebody_moved_out(household: &Household) -> bool {
    household.folder().join(MARKER).exists()
}

/// Has this home accept other computers from its next start on, wherever that is and as far as the settings there allow it.
#[doc(hidden)]
pub async fn open_to_family(handle: &Handle) -> Result<(), Failure> {
    handle.keep_json("node", crate::reach::HAS_INVITED_KEY, &true).await
}

/// Opens this node now, unless it is open or the settings forbid it.
pub(super) async fn open_now(handle: &Handle) -> Result<(), Failure> {
    let is_due =
        handle.with(|node| node.lan_address_if_allowed().is_some() && node.lan_address_if_opened().is_none());
    if is_due.await? {
        Box::pin(crate::reach::open_to_guests(handle, Duration::ZERO)).await?;
        open_to_family(handle).await?;
        handle.with(|node| node.allow_internet_search()).await?;
    }
    Ok(())
}
