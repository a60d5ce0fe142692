//! `calotype service`: controls the service of a home (the folder with the user's account and albums).
//!
//! The system starts `calotype --home HOME service run`: the *keeper* (`keeper.rs`), which waits until the home is free and keeps
//! `calotype up` running in it. So waiting, restarts and the log are the same on all systems, of which Windows has none of its
//! own. The keeper and `cli::service` speak through files in the home.

mod keeper;
pub(crate) mod offer;
mod open;

use cli::api::{Reply, Result};
use cli::control::Control;
use cli::host::refuse_other_version;
use cli::service::{HomeService, Service as Arguments, ServiceAction, install};

use super::{Invocation, block_on, exit_code_of_output};

pub(crate) fn run(invocation: &Invocation, arguments: Arguments) -> Result<u8> {
    let (settings, ui) = (&invocation.settings, invocation.ui());
    let service = || HomeService::of(settings);

    block_on(async {
        let report = match arguments.action.unwrap_or(ServiceAction::Status) {
            ServiceAction::Install(_) => install(settings, invocation.flags.album.as_deref()).await?,
            ServiceAction::Restart => service().restart(settings).await?,
            ServiceAction::Stop => service().stop().await?,
            ServiceAction::Status => {
                // No action of `service` needs a request, so they all work with a node of any version.
                if let Err(failure) = refuse_other_version(&Control::for_home(&settings.home.value)).await {
                    let warning = "warning: the calotype that runs here is another version than this one";
                    ui.print_message(&ui.spell_offers(&format!("{warning}; {}\n", failure.hint)));
                }
                service().status().await?
            }
            ServiceAction::Remove => service().remove().await?,
            ServiceAction::Open => return open::run(invocation).await.map(|()| 0),
            ServiceAction::Run => return keeper::run(&settings.home.value).await.map(|()| 0),
        };
        Ok(exit_code_of_output(ui.print_reply(&Reply::new(report))))
    })
}
