//! Changes who may do what: the shared part of `add-user`, `set-role` and `remove-user`.
//!
//! `RoleChange::write_over` writes the new role into the album, as an element (a fact) like any other. `RoleChange::announce`
//! waits for the disk, and tells the central server, which keeps a list of each album's members.

use std::cmp::Ordering;

use clap::ValueEnum;
use messages::ELSEWHERE;
use node::access::shut_out::Subject;

use crate::people::invite_link::cancel_closed_links;
use crate::people::remove_user::OtherAlbums;
use commands_core::common::named::find_member;
use commands_core::common::shut_out_receipt::{ShutOutReceipt, VoidRemoval};
use commands_core::entrances::announcements::end_links_of;
use commands_core::prelude::*;
use storage_commands::last_copies::{LastCopy, last_copies_warning};
use vaults_commands::reading_first::{read_vaults, unread_vaults_warning};

/// A role that can be given to a member. Another owner takes a successor (`succession_commands`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum GivenRole {
    /// View, rate and chat
    Viewer,
    /// Also add and filter images, and remove their own
    Contributor,
    /// Also remove other members' images, and add and remove members
    Curator,
}

impl From<GivenRole> for Role {
    fn from(role: GivenRole) -> Role {
        match role {
            GivenRole::Viewer => Role::Viewer,
            GivenRole::Contributor => Role::Contributor,
            GivenRole::Curator => Role::Curator,
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Membership {
    pub album: String,
    pub user: String,
    pub role: String,
    /// The role before, or `none`. If it is the same as `role`, nothing was written.
    pub was: String,
    /// Whether the central knows of the change. If not, it is told later.
    pub announced: bool,
    /// After a removal: the names of the images, also in the trash, that no other member's machine is known to have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_copies: Option<Vec<String>>,
    /// After a removal: the vaults that the user may still be able to delete.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub vaults: Vec<String>,
    /// After a removal or a lower role: the vaults that could not be read before it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unread_vaults: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shut_out: Option<ShutOutReceipt>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub void_removal: Option<VoidRemoval>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_albums: Option<OtherAlbums>,
    /// Whether the member gets nothing from this computer although they were let in.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub still_paused: bool,
}

/// A change of somebody's role that was written into the album.
pub(crate) struct RoleChange {
    pub album: AlbumId,
    pub user: UserId,
    /// The role before.
    pub was: Role,
    pub role: Role,
    /// `None` if nothing was written, because the user has the role already.
    pub durable: Option<Durable>,
    /// The node before a removal, after which the user's machines no longer count as holders.
    pub(super) before: Option<Box<Snapshot>>,
}

impl RoleChange {
    /// Lets a user in who is no member, or about whom there is news that the album here lacks. The owner's grant overrules that.
    pub(super) fn admit(
        node: &mut Node,
        album_id: AlbumId,
        user: UserId,
        name: String,
        role: Role,
    ) -> Result<Self> {
        Self::write_over(node, album_id, user, name, (Role::None, role), clock_ms())
    }

    /// Gives a user who counts as having the role `was` another one, or takes it away (`Role::None`), if this user may do that. `name`
    /// is the user's name from then on, if they are let in or get a higher role. `at` is the time that the change states.
    pub(super) fn write_over(
        node: &mut Node,
        album_id: AlbumId,
        user: UserId,
        name: String,
        (was, role): (Role, Role),
        at: u64,
    ) -> Result<Self> {
        let album = album_here(node, album_id)?;
        rights::require_role_for_change(node, album, was, role)?;
        let before = (role == Role::None).then(|| Box::new(node.snapshot()));
        // A `Fact::Role` also draws a line through the user's edits. Those that this device has not seen yet lose their effect if
        // the new role forbids them; those that it has seen are safe from a later revocation. A higher role should do neither,
        // so it is written as a `Fact::Grant`.
        let fact = match role.cmp(&was) {
            Ordering::Equal => None,
            Ordering::Less => Some(Fact::Role { user, role, at }),
            Ordering::Greater => {
                node::swarm::require_room_for_member(album, Some((user, &name)))?;
                // Fails if this node knows another user by this name.
                node.claim_name(&name, user)?;
                Some(Fact::Grant { user, role, name, at, invite: None })
            }
        };
        let (facts, removes) = (fact.into_iter().collect(), Vec::new());
        let durable = edit_by(node, Origin::Person, album_id, facts, removes)?;
        Ok(Self { album: album_id, user, was, role, durable, before })
    }

    /// Waits until the change is on disk, and tells the central.
    pub(super) async fn announce(self, node: &Handle) -> Result<Membership> {
        wait_until_stored(self.durable).await?;
        let announced = central::announce_members(node, self.album).await;
        let names = move |node: &Snapshot| {
            let last = LastCopy::of_member(node, node.engine.album(&self.album)?, self.user);
            Some(last.into_iter().map(|it| it.name).collect())
        };
        let last_copies = match self.before {
            Some(before) => before.read_off_loop(names).await,
            None => None,
        };
        let build_reply = move |node: &mut Node| Membership {
            album: node.engine.album(&self.album).map_or("", Album::name).to_owned(),
            user: node.name_of(&self.user),
            role: self.role.to_string(),
            was: self.was.to_string(),
            announced,
            last_copies,
            vaults: node
                .engine
                .album(&self.album)
                .filter(|_| self.role == Role::None)
                .into_iter()
                .flat_map(vault_sync::shared_vaults)
                .map(|(_, it)| it.name)
                .collect(),
            ..Membership::default()
        };
        node.with(build_reply).await
    }
}

/// Gives a member another role; `Role::None` removes the member.
pub(crate) async fn change_role(
    node: &Handle,
    album_label: Option<AlbumLabel>,
    name: String,
    role: Role,
) -> Result<Membership> {
    let find = move |node: &mut Node| {
        let album = node.album(album_label.as_deref())?;
        rights::require_role(node, album, Role::Curator)?;
        let user = find_member(node, album, &name)?.user;

        // The owner's change would overrule that removal, and so let them in unasked.
        if role > Role::None && node.is_paused(album.id(), user) {
            let message = format!("{name} gets nothing of {} now; \0/status says why", album.name());
            let hint = format!("\0/addUser {} --role {role} lets them in", as_argument(&name));
            return Err(Failure::new(Code::Denied, message, hint));
        }
        Ok((album.id(), user))
    };
    let (album, user) = node.with(find).await??;

    let (membership, shut_out) = change_role_of(node, album, user, role).await?;
    Ok(Membership { shut_out, ..membership })
}

/// As [`change_role`]. After a removal it also returns the receipt.
pub(super) async fn change_role_of(
    node: &Handle,
    id: AlbumId,
    user: UserId,
    role: Role,
) -> Result<(Membership, Option<ShutOutReceipt>)> {
    // What the member has left in a vault counts only if it is here before the change.
    let unread_vaults = Box::pin(read_vaults(node, Some(id))).await?;

    let write_change = move |node: &mut Node| {
        let name = album_here(node, id)?.name_of(&user).unwrap_or_else(|| node.name_of(&user));
        #[expect(clippy::disallowed_methods, reason = "the change has to undo what the copy says")]
        let was = album_here(node, id)?.role_of(&user);
        RoleChange::write_over(node, id, user, name, (was, role), clock_ms())
    };
    let change = node.with(write_change).await??;
    let is_lowered = change.role < change.was;

    // Who has lowered their own role can no longer write this. The role alone then ends their links.
    let is_own_role = node.with(move |node| node.user() == Some(user)).await?;
    let mut links_ended = Ok(());
    if role < Role::Contributor && !is_own_role {
        links_ended = Box::pin(end_links_of(node, id, Some(user))).await;
    }
    if is_lowered {
        let _ = Box::pin(cancel_closed_links(node, id)).await;
    }

    let mut membership = change.announce(node).await?;
    if is_lowered {
        membership.unread_vaults = unread_vaults;
    }
    if role > Role::None {
        return links_ended.map(|()| (membership, None));
    }

    // Peers are told only now, since nobody may learn of an op before it is on the disk.
    let subject = Subject::Member(id, user);
    node.with(move |node| node.begin_receipt(subject)).await?;
    links_ended?;
    let receipt = ShutOutReceipt::await_answers(node, subject).await?;

    // An answer may have told that the user had lost the right to do it.
    let find_void =
        move |node: &mut Node| VoidRemoval::find(node, |album, who| (album, who) == (id, user)).pop();
    membership.void_removal = node.with(find_void).await?;
    Ok((membership, receipt))
}

impl Show for Membership {
    /// A new member hears from the central server how to enter the album, so nobody has to pass that on.
    fn brief_page(&self, paint: Paint) -> Option<Page> {
        let is_told = self.was == "none" && self.announced && self.other_albums.is_none();
        is_told.then(|| Page { next: None, ..self.page(paint, None) })
    }

    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("album user role was announced last_copies vaults unread_vaults")
                .visitor_details("shut_out void_removal")
                .full_details("other_albums still_paused"),
        )
    }

    fn warning(&self) -> Option<String> {
        let way_back = "to get the files, let them in again, then \0/pin NAME and \0/sync; those in the trash first need \0/restore NAME";

        let last_copies =
            last_copies_warning(&self.user, self.last_copies.as_deref().unwrap_or_default(), way_back);
        let unread =
            unread_vaults_warning(&self.unread_vaults, &self.user).map(|text| format!("warning: {text}"));
        let void = self.void_removal.as_ref().map(VoidRemoval::line);
        void.into_iter().chain(last_copies).chain(unread).reduce(|first, second| first + &second)
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let mut page = self.page_of_change();

        if let Some(receipt) = &self.shut_out {
            receipt.add_to(&mut page);
        }
        if let Some(other_albums) = &self.other_albums {
            other_albums.add_to(&mut page, &self.user, paint);
        }
        if self.still_paused {
            let user = clean(&self.user);
            page.notes +=
                &format!("warning: {user} gets nothing from this computer yet; \0/status says why\n");
        }
        page
    }
}

impl Membership {
    fn page_of_change(&self) -> Page {
        let (user, album) = (clean(&self.user), clean(&self.album));
        let (role, was) = (clean(&self.role), clean(&self.was));
        if role == was {
            return page_with_next(format!("{user} is {role} of {album} already"), "\0/members");
        }
        let mut page = match (&*was, &*role) {
            _ if self.void_removal.is_some() => {
                page_with_next(format!("{user} may still be a member of {album}"), "\0/status")
            }
            (_, "none") => page_with_next(format!("{user} is no longer a member of {album}"), "\0/members"),
            ("none", _) => {
                let next = format!(
                    "{user} enters it with {ELSEWHERE}\0/enterAlbum {}",
                    terminal::as_argument(&self.album)
                );
                page_with_next(format!("{user} is {role} of {album} now"), next)
            }
            _ => page_with_next(format!("{user} is {role} of {album} now, was {was}"), "\0/members"),
        };
        let rank = |role: &str| Role::try_from(role.to_owned()).unwrap_or(Role::None);
        if rank(&self.role) < rank(&self.was) {
            let later_changes = match &*role {
                "none" => "changes that arrive later".to_owned(),
                role => format!("changes that arrive later and that a {role} may not make"),
            };
            page.notes = format!(
                "what you have from {user} stays; {later_changes} do not count (\0/held lists them)\n"
            );
        }
        if !self.vaults.is_empty() {
            page.notes += &format!(
                "{user} reads nothing new in the vault {}, but may still delete it: take their access away, or give \0/addVault new credentials and --share\n",
                human::list_names(&self.vaults, 3)
            );
        }
        if !self.announced {
            page.notes
                .push_str("the central server does not know it yet and is told again later; members who are online know at once\n");
        }
        page.notes.extend(self.warning());
        page
    }
}
