//! `calotype service open`, which the desktop's launcher starts: it shows the gallery, whether or not calotype runs.

use cli::api::{Code, Failure, Result};
use cli::service::HomeService;

use crate::doors::Invocation;
use crate::doors::interrupt::stop_signal;

pub(crate) async fn run(invocation: &Invocation) -> Result<()> {
    let result = open_gallery(invocation).await;

    // Whoever clicks a launcher has no terminal in which to read an error.
    if let Err(failure) = &result {
        let text =
            terminal::clean::clean_uncut(&format!("{}; {}", failure.message, failure.hint)).into_owned();
        let _ = platform::desktop::show_notice(&text).await;
    }
    result
}

async fn open_gallery(invocation: &Invocation) -> Result<()> {
    if !platform::process::has_screen() {
        let message = "there is no screen here on which a browser could open";
        return Err(Failure::new(Code::Usage, message, "calotype gallery prints a link"));
    }

    HomeService::of(&invocation.settings).start_if_installed().await?;
    Box::pin(gallery_server::open_from_launcher(&invocation.settings, &invocation.ui(), stop_signal()?)).await
}
