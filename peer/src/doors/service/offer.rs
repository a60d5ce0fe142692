//! The offer of the service after a home's first invitation, which only a running node can answer. The shell and the prompt each
//! make it once, and only to a person at a terminal.

use std::io::IsTerminal as _;

use cli::api::Result;
use cli::host::{Host, run_blocking};
use cli::settings::Settings;
use cli::ui::Ui;
use cli::{DoorTask, GlobalFlags};

use super::HomeService;
use crate::doors::password;

pub(crate) fn is_invitation(task: &DoorTask) -> bool {
    task.asks::<cli::api::Invite>()
}

/// Whether to [`ask`] now, after an invitation with these flags. If so, it counts as asked.
pub(crate) fn is_due(settings: &Settings, flags: &GlobalFlags, host: &Host, ui: &Ui) -> bool {
    // The question would throw away the lines that were typed ahead.
    !platform::tty::has_unread_keys() && is_first("offered", settings, flags, host, ui)
}

fn is_first(mark: &str, settings: &Settings, flags: &GlobalFlags, host: &Host, ui: &Ui) -> bool {
    let is_at_terminal = ui.has_person && std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    if !is_at_terminal || ui.json || flags.no_input || flags.yes || !host.is_own() {
        return false;
    }
    HomeService::of(settings).is_first_offer(mark)
}

/// For the shell. It asks nothing, since a script that was started at a terminal looks like a person.
pub(crate) fn mention(settings: &Settings, flags: &GlobalFlags, host: &Host, ui: &Ui) {
    if is_first("mentioned", settings, flags, host, ui) {
        ui.print_remark(
            "To keep one running in the background, also after a restart: \0calotype service install",
        );
    }
}

/// For the prompt.
pub(crate) async fn ask(settings: &Settings, ui: &Ui) -> Result<()> {
    let text = "Others can join and get your pictures only while calotype runs here.";
    let question = "Keep it running in the background, also after a restart? [y/N] ";
    if run_blocking(|| password::is_confirmed(text, question)).await? {
        let answer = super::install(settings, None).await?;
        // This fails only if the terminal is gone.
        let _ = ui.print_reply(&cli::api::Reply::new(answer));
        ui.print_remark("To undo that, in the shell: \0calotype service remove");
    } else {
        ui.print_remark("To do it later, in the shell: \0calotype service install");
    }
    Ok(())
}
