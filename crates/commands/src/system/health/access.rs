//! What `status` and the gallery say about who is shut out, and about who may still get photos that are not meant for them.

use node::shut_out::{Recipients, Subject};

use super::jobs::album_flag;
use crate::account::revoking_household::{UnrevokedPerson, people_still_to_revoke};
use crate::backup::restore::recipients_text;
use crate::common::holders::device_name;
use crate::common::shut_out_receipt::ShutOutReceipt;
use crate::common::transfers::has_other_members;
use crate::prelude::*;

/// How many albums a row names. `--json` has all.
const ALBUMS_NAMED: usize = 3;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct AccessReport {
    /// The removals and revocations that were typed here in the last 30 days.
    pub(crate) receipts: Vec<ShutOutReceipt>,
    /// The other accounts on those revoked computers, as far as they are not revoked.
    pub(crate) not_revoked: Vec<UnrevokedPerson>,
    pub(crate) paused: Vec<PausedEntry>,
    pub(crate) unrecorded: Vec<UnrecordedRevocation>,
    /// Who gets new photos only because a restored backup names them.
    pub(crate) by_backup: Recipients,
}

/// A member who gets nothing because a curator says that they were removed, although that change has not arrived here.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct PausedEntry {
    pub(crate) user: String,
    pub(crate) album: String,
    pub(crate) by: String,
}

/// A revoked computer of this user, with the shared albums that lack the record of that.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct UnrecordedRevocation {
    pub(crate) computer: String,
    pub(crate) device: String,
    pub(crate) albums: Vec<String>,
}

impl AccessReport {
    pub(crate) fn of(node: &Snapshot) -> Self {
        let mut report = AccessReport { by_backup: node.recipients_by_backup(), ..AccessReport::default() };

        for progress in node.shut_out_progress() {
            report.receipts.extend(ShutOutReceipt::of(node, &progress));

            if let Subject::Device(_, device) = progress.subject {
                report.not_revoked.extend(people_still_to_revoke(node, &device));
            }
        }

        for paused in node.paused_members() {
            if let Some(album) = node.engine.albums().find(|album| album.id() == paused.album) {
                let (user, by) = (node.name_of(&paused.user), node.name_of(&paused.by));
                report.paused.push(PausedEntry { user, album: album.name().to_owned(), by });
            }
        }

        for (device, albums) in node.unrecorded_revocations() {
            let albums = albums.iter().filter_map(|id| node.engine.album(id));
            let shared = albums.filter(|album| has_other_members(node, album));
            let albums: Vec<String> = shared.map(|album| album.name().to_owned()).collect();

            if !albums.is_empty() {
                report.unrecorded.push(UnrecordedRevocation {
                    computer: device_name(node, &device),
                    device: device.hex(),
                    albums,
                });
            }
        }
        report
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == AccessReport::default()
    }

    /// The rows of `status`, each with its label.
    pub(super) fn rows(&self) -> Vec<(&'static str, String)> {
        let mut rows = Vec::new();
        let mut add = |label, text: String, advice: String| {
            rows.push((label, text));
            rows.push(("", shorten(&advice, 6 * REASON_COLUMNS)));
        };

        for person in &self.not_revoked {
            let name = shorten(&person.name, USER_NAME_COLUMNS);
            let text = format!("a computer that you have revoked can still get new photos as {name}");
            add(
                "PROBLEM",
                text,
                format!("if they had an account there, they have to type {}", person.command),
            );
        }

        for PausedEntry { user, album, by } in &self.paused {
            let arguments = format!("{}{}", as_argument(user), album_flag(album));
            let [user, album, by] = [user, album, by].map(|name| shorten(name, USER_NAME_COLUMNS));
            let text = format!(
                "{by} has removed {user} from {album}, so they get nothing; that change has not arrived here"
            );
            let advice = format!(
                "if it never does, a curator types /removeUser {arguments}, or lets them in with /addUser {arguments}"
            );
            add("warning", text, advice);
        }

        for UnrecordedRevocation { computer, device, albums } in &self.unrecorded {
            let (computer, albums) =
                (shorten(computer, REASON_COLUMNS), human::list_names(albums, ALBUMS_NAMED));
            let text = format!(
                "the revocation of {computer} is not recorded in {albums}, so members with an older calotype may accept it"
            );
            add("warning", text, format!("to record it, type /revokeDevice {}", human::short_id(device)));
        }

        if !self.by_backup.is_empty() {
            let text = format!(
                "no other computer has answered since the restore; {}",
                recipients_text(&self.by_backup)
            );
            add(
                "warning",
                text,
                "if one of them was shut out after the backup, repeat /removeUser or /revokeDevice"
                    .to_owned(),
            );
        }

        for receipt in &self.receipts {
            match receipt.advice() {
                Some(advice) => rows.extend([("warning", receipt.line()), ("", advice.to_owned())]),
                None => rows.push(("shut out", receipt.line())),
            }
        }
        rows
    }
}
