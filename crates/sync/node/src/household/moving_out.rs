//! Lets somebody who has moved out go on syncing. Until then the homes of a household may have listened on this computer only.
//! From then on all of them accept other computers, as after an invitation.

use std::collections::BTreeSet;
use std::io::{self, Write};
use std::time::Duration;

use messages::Failure;

use super::Household;
use crate::run::Handle;

/// A file in the household's folder, with a line for each device that has left. It also reaches the homes that are not running.
const MARKER: &str = ".moved-out";

/// Has all homes of this household open themselves. `device` is the key of the one that leaves, in hex. Blocks.
pub fn note_moving_out(household: &Household, device: &str) -> io::Result<()> {
    let mut file =
        platform::private::file().create(true).append(true).open(household.folder().join(MARKER))?;
    file.write_all(format!("{device}\n").as_bytes())?;
    platform::disk::sync(&file)?;

    platform::disk::sync_folder(&household.folder())
}

/// The keys of the devices that have left, in hex. Blocks.
pub fn moved_out_devices(household: &Household) -> BTreeSet<String> {
    let text = std::fs::read_to_string(household.folder().join(MARKER)).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

pub(super) fn has_somebody_moved_out(household: &Household) -> bool {
    household.folder().join(MARKER).exists()
}

/// Has this home accept other computers from its next start on, wherever that is and as far as the settings there allow it.
pub async fn open_to_family(handle: &Handle) -> Result<(), Failure> {
    handle.commit(crate::access::reach::HAS_INVITED.set(&())).await
}

/// Opens this node now, unless it is open or the settings forbid it.
pub(super) async fn open_now(handle: &Handle) -> Result<(), Failure> {
    let is_due =
        handle.with(|node| node.lan_address_if_allowed().is_some() && node.lan_address_if_opened().is_none());
    if is_due.await? {
        Box::pin(crate::access::reach::open_to_guests(handle, Duration::ZERO)).await?;
        open_to_family(handle).await?;
        handle.with(|node| node.allow_internet_search()).await?;
    }
    Ok(())
}
