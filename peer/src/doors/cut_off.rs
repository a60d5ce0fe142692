//! Before a member is removed or a device revoked: shows the images that only they have, and offers to fetch these.

use terminal::human;
use tokio_util::sync::CancellationToken;

use super::password;
use super::perform::ask_with_progress;
use commands::api::{Code, CutOff, LastCopies, LastCopyList, Reply, Result};
use commands::control::Control;
use commands::host::run_blocking;
use commands::ui::{Paint, Ui, render_reply};

/// Returns whether to go on: nothing is left that only `who` has and all vaults were read, or the person has agreed to do without it.
pub(super) async fn secure_last_copies(
    who: CutOff,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<bool> {
    let ask = |fetch| ask_with_progress(LastCopies { of: who.clone(), fetch }.into(), control, ui, stop);
    let text_of = |list: &LastCopyList| {
        let reply = Reply::LastCopies(list.clone());
        ui.spell_offers_about(&reply, |reply| render_reply(reply, Paint::Plain, None).out)
    };
    let mut list: LastCopyList = match ask(false).await {
        // An older node does not know the request, and a device may be known only to the central. The command itself reports a
        // wrong name.
        Err(failure) if matches!(failure.code, Code::Usage | Code::NotFound) => return Ok(true),
        reply => reply?.try_into()?,
    };
    let mut text = text_of(&list);
    if list.within_reach > 0 {
        let (count, size) = (human::count(list.within_reach, "image", "images"), human::bytes(list.bytes));
        let question = format!("Fetch and pin {count} ({size}) first? [Y/n] ");
        let shown = std::mem::take(&mut text);
        let Some(fetches) = run_blocking(move || password::offer(&shown, &question)).await? else {
            return Ok(false);
        };
        if fetches {
            list = ask(true).await?.try_into()?;
            text = text_of(&list);
        }
    }
    if list.last_copies.is_empty() && list.unread_vaults.is_empty() {
        return Ok(true);
    }
    run_blocking(move || password::is_confirmed(&text, "Go on without them? Type yes: ")).await
}
