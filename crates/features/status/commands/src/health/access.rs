//! What `status` and the gallery say about who is shut out, and about who may still get photos that are not meant for them.

use engine::PauseCause;
use messages::ELSEWHERE;
use node::access::shut_out::{PausedMember, Recipients, Subject};
use node::common::too_old::{self, TooOldComputer};

use super::jobs::album_flag;
use backup_commands::restore::recipients_text;
use commands_core::common::held_work::LostInvitation;
use commands_core::common::holders::device_name;
use commands_core::common::shut_out_receipt::{ShutOutReceipt, VoidRemoval};
use commands_core::common::transfers::has_other_members;
use commands_core::prelude::*;
use members_commands::account::revoking_household::{UnrevokedPerson, people_still_to_revoke};

/// How many albums a row names. `--json` has all.
const ALBUMS_NAMED: usize = 3;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AccessReport {
    /// The removals and revocations that were typed here in the last 30 days.
    pub(crate) receipts: Vec<ShutOutReceipt>,
    /// Those of the removals that do not count, or may not. They have no receipt.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) void_removals: Vec<VoidRemoval>,
    /// The other accounts on those revoked computers, as far as they are not revoked.
    pub(crate) not_revoked: Vec<UnrevokedPerson>,
    /// The invitations by revoked computers that have not arrived, while a revocation has a receipt.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) lost_invitations: Vec<LostInvitation>,
    pub(crate) paused: Vec<PausedEntry>,
    /// The members who get nothing because whoever let them in may have lost that right.
    pub(crate) waiting: Vec<PausedEntry>,
    /// The members who get photos although they may have been removed, by a change that an older calotype does not pass on.
    pub(crate) unlisted: Vec<UnlistedEntry>,
    /// The members' computers that are refused because their calotype is too old.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) too_old: Vec<TooOldComputer>,
    /// Whether the central server is refused for that reason. Its row is among the central's problems.
    pub(crate) older_central: bool,
    pub(crate) unrecorded: Vec<UnrecordedRevocation>,
    /// Who gets new photos only because a restored backup names them.
    pub(crate) by_backup: Recipients,
}

/// A member who gets nothing although the album here has them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct PausedEntry {
    pub(crate) user: String,
    pub(crate) album: String,
    /// Who has signed the change that causes it.
    pub(crate) by: String,
    /// Whether they did so on a computer that is revoked now.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) revoked: bool,
    /// Whether they did so in a successor of the album, which this computer has yet to follow.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) in_successor: bool,
    /// Whether they did so in an album that this one continues.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) in_forerunner: bool,
    /// Whether a grant has let the member in again since, whose history has not arrived either.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) readmitted: bool,
    /// The album's owner, who can settle it, unless that is this user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) owner: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct UnlistedEntry {
    pub(crate) users: Vec<String>,
    pub(crate) album: String,
    /// Who has signed the member list that lacks them.
    pub(crate) by: String,
}

impl PausedEntry {
    /// The two commands by which the owner settles a doubt about `member`.
    fn advice(&self, member: &str) -> String {
        let arguments = format!("{}{}", as_argument(member), album_flag(&self.album));
        let (remove, add) = (format!("\0/removeUser {arguments}"), format!("\0/addUser {arguments}"));

        match &self.owner {
            None => format!("type {remove}, which keeps them out, or {add}, which keeps them in"),
            Some(owner) => {
                let (remove, add) =
                    (format!("to type {ELSEWHERE}{remove}"), format!("to type {ELSEWHERE}{add}"));
                format!(
                    "ask {} {remove}, which keeps them out, or {add}, which keeps them in",
                    shorten(owner, USER_NAME_COLUMNS)
                )
            }
        }
    }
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

        if report.receipts.iter().any(|receipt| receipt.album.is_none()) {
            report
                .lost_invitations
                .extend(node.engine.albums().flat_map(|album| LostInvitation::all_in(node, album)));
        }

        report.void_removals = VoidRemoval::find(node, |_, _| true);
        report.too_old = node.too_old_computers();
        report.older_central = node.central.is_too_old();

        for PausedMember { album, user, pause, .. } in node.paused_members() {
            let Some(album) = node.engine.albums().find(|it| it.id() == album) else { continue };

            // The album's copy may lack the op.
            let pending = node.engine.pending_changes(&album.id());
            let detached = pending.iter().find(|change| change.op == pause.op);
            let signer = album.signer_of(&pause.op).or(detached.map(|change| (change.by, change.device)));
            let is_revoked = signer.is_some_and(|(by, device)| node.is_device_revoked(&by, &device));

            let entry = PausedEntry {
                user: node.name_of(&user),
                album: album.name().to_owned(),
                by: node.name_of(&pause.by),
                revoked: is_revoked || pause.cause == PauseCause::RevokedDevice,
                in_successor: pause.cause == PauseCause::Successor,
                in_forerunner: pause.cause == PauseCause::Forerunner,
                readmitted: pause.cause.is_removal() && rights::known_role(node, album, user) > Role::None,
                owner: album
                    .owner()
                    .filter(|owner| Some(*owner) != node.user())
                    .map(|owner| node.name_of(&owner)),
            };
            match pause.cause {
                PauseCause::LateGrant => report.waiting.push(entry),
                _ => report.paused.push(entry),
            }
        }

        for album in node.engine.albums() {
            report.unlisted.extend(node.unlisted_members(album).map(|unlisted| UnlistedEntry {
                users: unlisted.users.iter().map(|user| node.name_of(user)).collect(),
                album: album.name().to_owned(),
                by: node.name_of(&unlisted.signer),
            }));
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
            rows.push(("", shorten_advice(&advice, 6 * REASON_COLUMNS)));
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

        let void_removals = self.void_removals.iter().map(VoidRemoval::text_and_advice);
        for (text, advice) in
            void_removals.chain(self.lost_invitations.iter().map(LostInvitation::text_and_advice))
        {
            add("warning", text, advice);
        }

        for entry in &self.paused {
            let [user, album, by] =
                [&entry.user, &entry.album, &entry.by].map(|it| shorten(it, USER_NAME_COLUMNS));
            let advice = entry.advice(&entry.user);

            if entry.in_successor {
                let text = format!(
                    "{album} has a new owner, and {by} has removed {user} since, so they get nothing"
                );
                let advice = "this computer follows as soon as it meets one that has; leave it on";
                add("warning", text, advice.to_owned());
            } else if entry.readmitted {
                let text = format!(
                    "{user} was removed from {album} and let in again, and gets nothing until that history has arrived here"
                );
                add("warning", text, format!("if it never does, {advice}"));
            } else if entry.in_forerunner {
                let text = format!(
                    "{by} has removed {user} from the album that {album} continues, so they get nothing"
                );
                add("warning", text, advice);
            } else if entry.revoked {
                let text = format!(
                    "a revoked computer of {by} has removed {user} from {album}, so they get nothing"
                );
                add("warning", text, advice);
            } else {
                let text = format!(
                    "{by} has removed {user} from {album}, so they get nothing; that change has not arrived here"
                );
                add("warning", text, format!("if it never does, {advice}"));
            }
        }

        for entry in &self.waiting {
            let [user, album, by] =
                [&entry.user, &entry.album, &entry.by].map(|it| shorten(it, USER_NAME_COLUMNS));
            let text = format!(
                "{user} gets nothing of {album} yet, because {by} may have lost the right to let them in"
            );

            let advice = if entry.revoked {
                format!(
                    "that computer of {by} was revoked; this ends when the revocation is recorded in the album here"
                )
            } else {
                format!(
                    "the change of {by}'s role has not arrived here; if it never does, {}",
                    entry.advice(&entry.by)
                )
            };
            add("warning", text, advice);
        }

        for UnlistedEntry { users, album, by } in &self.unlisted {
            let [album, by] = [album, by].map(|name| shorten(name, USER_NAME_COLUMNS));
            let text = format!(
                "{by} may have removed {} from {album}, who still gets photos from this computer",
                human::list_names(users, ALBUMS_NAMED)
            );
            let advice = "this home was restored from a backup, which may lack that removal; \0/sync with a member settles it; to send nothing until then, type \0/offline".to_owned();
            add("warning", text, advice);
        }

        for computer in &self.too_old {
            add("warning", shorten(&computer.text(), 2 * REASON_COLUMNS), too_old::advice(&computer.user));
        }

        for UnrecordedRevocation { computer, device, albums } in &self.unrecorded {
            let (computer, albums) =
                (shorten(computer, REASON_COLUMNS), human::list_names(albums, ALBUMS_NAMED));
            let text = format!(
                "the revocation of {computer} is not recorded in {albums}, so members with an older calotype may accept it"
            );
            add("warning", text, format!("to record it, type \0/revokeDevice {}", human::short_id(device)));
        }

        if !self.by_backup.is_empty() {
            let text = format!(
                "no other computer has answered since the restore; {}",
                recipients_text(&self.by_backup)
            );
            add(
                "warning",
                text,
                "if one of them was removed or revoked after the backup, repeat \0/removeUser or \0/revokeDevice"
                    .to_owned(),
            );
        }

        for receipt in &self.receipts {
            match receipt.advice() {
                Some(advice) => rows.extend([("warning", receipt.line()), ("", advice.to_owned())]),
                None => rows.push(("access", receipt.line())),
            }
        }
        rows
    }
}
