//! What replies say about the work of the user's revoked computers that does not count yet.

use crdt::member_ops::RoleChange;
use crdt::revoked_work::{is_revoked_work_of, open_commands};

use crate::arguments::offered_line::{flag_with_value, offered_line};
use crate::prelude::*;

/// Such work in one album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HeldWork {
    pub album: String,
    pub commands: u64,
    /// How many images and versions those commands add.
    pub images: u64,
}

impl HeldWork {
    pub fn all(node: &Snapshot) -> Vec<Self> {
        node::albums::Inventory::of(node).albums().filter_map(|album| Self::of(node, album)).collect()
    }

    /// `None` if the album has no such work.
    pub fn of(node: &Snapshot, album: &Album) -> Option<Self> {
        let user = node.user()?;
        let mut commands = open_commands(album);
        commands.retain(|command| is_revoked_work_of(user, command));

        (!commands.is_empty()).then(|| HeldWork {
            album: album.name().to_owned(),
            commands: commands.len() as u64,
            images: commands.iter().map(|command| command.sums.images).sum(),
        })
    }

    pub fn line(&self) -> String {
        format!(
            "warning: on hold in {}: {} of a revoked computer, with {}; \0/held {} lists them, and the owner can accept them\n",
            shorten(&self.album, CHOSEN_NAME_COLUMNS),
            human::count(self.commands, "change", "changes"),
            human::files(self.images),
            flag_with_value("album", &self.album)
        )
    }
}

/// An invitation by a revoked computer of the user's, which has come without its past. The invited person may have the only copy of
/// that computer's last work. But they may also be the thief, so nothing is taken from them until they are let in.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LostInvitation {
    pub album: String,
    pub user: String,
    pub role: Role,
}

impl LostInvitation {
    pub fn all_in(node: &Snapshot, album: &Album) -> Vec<Self> {
        let pending = node.engine.pending_changes(&album.id());
        let is_lost = |grant: &&RoleChange| {
            let is_replaced =
                pending.iter().any(|other| other.user == grant.user && other.lamport > grant.lamport);

            Some(grant.by) == node.user()
                && album.device_revoked(&grant.by, &grant.device)
                && !grant.is_removal()
                && !album.lists(&grant.user)
                && !is_replaced
        };

        let describe = |grant: &RoleChange| LostInvitation {
            album: album.name().to_owned(),
            user: node.name_of(&grant.user),
            role: grant.role,
        };
        pending.iter().filter(is_lost).map(describe).collect()
    }

    /// What has happened, and what to do about it.
    pub fn text_and_advice(&self) -> (String, String) {
        let [user, album] = [&self.user, &self.album].map(|name| shorten(name, USER_NAME_COLUMNS));
        let text = format!("a revoked computer of yours let {user} into {album}, which does not count");

        let flags = [flag_with_value("role", &self.role.to_string()), flag_with_value("album", &self.album)];
        let add_user = offered_line("\0/addUser", &[&self.user], &flags);
        (
            text,
            format!(
                "if that was you, type {add_user}; \0/held then lists what only they have of that computer's work"
            ),
        )
    }
}
