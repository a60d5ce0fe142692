//! Tells of the answers that are not in the album: those that wait beyond a link's limit, and those that were refused.

use answers::{Ledger, Refusal};

use super::intake::read_ledger;
use crate::entrances::folder_of;
use crate::extension::kept::{OverLimit, RefusedAnswer};
use crate::prelude::*;
use crate::published::link::LinkFiles;

const MEGABYTE: u64 = 1_000_000;

fn over_limit(link: &str, ledger: &Ledger) -> Option<OverLimit> {
    let files = ledger.over_limit().count() as u64;
    let bytes: u64 = ledger.over_limit().sum();
    let up_to = (ledger.counts().bytes + bytes).next_multiple_of(MEGABYTE);

    (files > 0).then(|| OverLimit { link: link.to_owned(), files, bytes, up_to })
}

/// The problem of a link while files wait beyond its limit.
pub(super) fn limit_problem(link: &str, ledger: &Ledger) -> Option<Failure> {
    let OverLimit { files, bytes, up_to, .. } = over_limit(link, ledger)?;

    let waiting = human::count(files, "file waits", "files wait");
    let message = format!("{waiting} on the web space, beyond the link's limit ({})", human::bytes(bytes));
    let hint = format!("/published --change {link} --add --up-to {}MB takes all in", up_to / MEGABYTE);
    Some(Failure::new(Code::TooLarge, message, hint))
}

/// Adds both lists to a reply, for this computer's links. `album` is the id of the only album that counts.
pub(in crate::published) async fn add_keys(
    reply: Reply,
    node: &Handle,
    album: Option<String>,
) -> Result<Reply> {
    let mut keys = reply.added_keys();

    // A link whose files cannot be read reports that as its own problem.
    for files in LinkFiles::all(&folder_of(node).await?).await {
        let Ok(Some(link)) = files.link().await else { continue };
        if album.as_ref().is_some_and(|album| *album != link.album) {
            continue;
        }
        let Ok(Some(ledger)) = read_ledger(&files).await else { continue };

        keys.over_limit.extend(over_limit(&link.id, &ledger));
        for Refusal { sender, name, reason, .. } in ledger.refusals().iter().cloned() {
            keys.refused_answers.push(RefusedAnswer { link: link.id.clone(), sender, name, reason });
        }
    }
    Ok(reply.without_keys().with_keys(keys))
}
