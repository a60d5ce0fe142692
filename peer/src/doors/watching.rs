//! Prints what happens in the node until it is stopped: news for `watch`, and the messages between peers for `net --follow`.

use super::lasting_news::LastingNews;
use super::perform::CommandError;
use super::recipe_names::with_image_names;
use cli::api::{News, Notice, ReadMissedNews};
use cli::control::Control;
use cli::ui::Ui;

/// `since` has the IDs of changes. What has arrived after them is printed first.
pub(super) async fn news(since: Vec<String>, control: &Control, ui: &Ui) -> Result<(), CommandError> {
    // The stream begins before the missed news is read, so nothing can fall between the two.
    let mut stream = control.watch().await?;
    stream.wait_until_accepted().await?;

    for since in since {
        for notice in control.get(ReadMissedNews { since }).await?.notices {
            print_notice(notice, control, ui).await?;
        }
    }

    if ui.json {
        while let Some(notice) = stream.next().await? {
            print_notice(notice, control, ui).await?;
        }
    } else {
        let mut stream = LastingNews::new(stream);
        while let Some(notice) = stream.next().await? {
            print_notice(notice, control, ui).await?;
        }
    }
    Ok(())
}

async fn print_notice(notice: Notice, control: &Control, ui: &Ui) -> std::io::Result<()> {
    match notice.news {
        _ if ui.json => ui.print_notice(&notice),
        News::BytesReady { .. } => Ok(()),
        _ => ui.print_notice(&with_image_names(notice, control).await),
    }
}

pub(super) async fn messages(control: &Control, ui: &Ui) -> Result<(), CommandError> {
    let mut stream = control.follow_messages().await?;
    let shown =
        if ui.json || ui.is_verbose { "each message" } else { "edits and pulls (-v shows each message)" };
    ui.print_message(&format!("showing {shown} until you press Ctrl-C\n"));

    while let Some(message) = stream.next_message().await? {
        ui.print_message_line(&message)?;
    }
    Ok(())
}
