//! Gives the node the present settings, so that it can keep this computer's account file in each vault for all albums current.

use vault_sync::Effort;
use vault_sync::HasVaults as _;

use crate::kept_settings::read_kept;
use commands_core::prelude::*;

/// A running node looks this often whether the files should say something else.
const LOOK_PAUSE: Duration = Duration::from_secs(30);

pub(crate) async fn keep_updating(node: Handle) {
    loop {
        node::run::rest::sleep_in_step(LOOK_PAUSE).await;
        update_account_files(&node, Effort::IfDue, Duration::MAX).await;
    }
}

pub(super) async fn read_settings(node: &Handle) {
    let settings = node.vaults().home_settings();
    node.vaults().keep_settings(blocking(move || read_kept(&settings?)).await);
}

/// Waits at most this long. The work goes on afterwards, as long as the node runs.
pub(super) async fn update_account_files(node: &Handle, effort: Effort, wait: Duration) {
    read_settings(node).await;
    vault_sync::update_account_files(node, effort, wait).await;
}
