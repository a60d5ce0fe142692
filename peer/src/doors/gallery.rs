//! `calotype gallery`: starts the web server of the crate `gallery-server`.

use cli::api::Result;
use cli::control::Control;
use cli::host::refuse_other_version;
use gallery_server::Ending;

use super::interrupt::stop_signal;
use super::{Invocation, block_on, exit_code_of_output, oneshot};

/// Serves the page until the user ends it or its time is over. Returns the exit code.
pub(crate) fn run(invocation: &Invocation, flags: &cli::gallery::Gallery) -> Result<u8> {
    let (ui, album) = (invocation.ui(), invocation.flags.album.clone());
    block_on(async {
        // The page of a running calotype would be served without any request, so its version is asked for first.
        refuse_other_version(&Control::for_home(&invocation.settings.home.value)).await?;

        Ok(
            match gallery_server::run_server(&invocation.settings, album, flags, &ui, stop_signal()?).await? {
                Ending::Regular => 0,
                Ending::NotPrinted(error) => exit_code_of_output(Err(error)),
                Ending::NodeEnded(result) => oneshot::exit_code_of_early_end(result, &ui),
            },
        )
    })
}
