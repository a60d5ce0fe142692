//! Runs `save NAME -`. The node cannot reach this process's standard output, so it saves into a private temporary folder, with all
//! the checks of any other `save`, and the file is copied from there.

use std::io::Write as _;

use cli::api::Command as _;
use cli::api::InAlbum;
use tokio_util::sync::CancellationToken;

use super::perform::CommandError;
use super::question::ask_and_confirm;
use cli::api::{Code, Failure, Save};
use cli::control::Control;
use cli::host::run_blocking;
use cli::ui::Ui;

pub(super) async fn run(
    save: InAlbum<Save>,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    if ui.json || platform::surroundings::stdout().is_terminal() {
        let cause = if ui.json { "--json" } else { "a terminal" };
        let message = format!("the image cannot go to standard output with {cause}");
        return Err(Failure::new(
            Code::Usage,
            message,
            "pipe it into a program, or name a file instead of -",
        )
        .into());
    }

    let folder = tempfile::tempdir()?;
    let private_folder = folder.path().join("private");
    platform::private::folder().create(&private_folder)?;
    let path = private_folder.join("image");

    let mut request = Save { path: path.clone(), ..save.command }.in_album(save.album).into();
    let reply = Box::pin(ask_and_confirm(&mut request, control, ui, stop)).await?;
    ui.print_message(&reply.as_show().page(ui.err, None).notes);

    let copy_file = move || {
        let mut output = platform::surroundings::stdout().lock();
        std::io::copy(&mut std::fs::File::open(path)?, &mut output)?;
        output.flush()
    };
    Ok(run_blocking(copy_file).await??)
}
