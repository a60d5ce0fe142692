//! `calotype service`: controls the service of a home (the folder with the user's account and albums).
//!
//! The system starts `calotype --home HOME service run`: the *keeper* (`keeper.rs`), which waits until the home is free and keeps
//! `calotype up` running in it. So waiting, restarts and the log are the same on all systems, of which Windows has none of its
//! own. The keeper and `commands::service` speak through files in the home.

mod keeper;
pub mod offer;
mod open;

use commands::OtherVersion;
use commands::api::Result;
use commands::control::Control;
use commands::service::{
    AddedAction, HomeService, Service as Arguments, ServiceAction, install_and_name_flags,
};

use super::{Invocation, block_on, exit_code_of_output};

pub fn run(invocation: &Invocation, arguments: Arguments) -> Result<u8> {
    let (settings, ui) = (&invocation.settings, invocation.ui());
    let service = || HomeService::of(settings);

    block_on(async {
        let answer = match (arguments.action, AddedAction::of(&invocation.parsed_line)) {
            (_, Some(AddedAction::Restart)) => service().restart(settings).await?,
            (_, Some(AddedAction::Stop)) => service().stop().await?,
            (Some(ServiceAction::Install(_)), _) => {
                install_and_name_flags(settings, invocation.flags.album.as_deref()).await?
            }
            (Some(ServiceAction::Status) | None, _) => {
                if let Some(other) = OtherVersion::of(&Control::for_home(&settings.home.value)).await {
                    ui.print_message(&ui.spell_offers(&other.warning()));
                }
                service().status().await?
            }
            (Some(ServiceAction::Remove), _) => service().remove_and_name_flags().await?,
            (Some(ServiceAction::Open), _) => return open::run(invocation).await.map(|()| 0),
            (Some(ServiceAction::Run), _) => return keeper::run(&settings.home.value).await.map(|()| 0),
        };
        Ok(exit_code_of_output(ui.print_service_answer(&answer)))
    })
}
