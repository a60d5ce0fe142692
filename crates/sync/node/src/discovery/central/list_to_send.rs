//! Decides what this device puts into the member list that it sends the central server.
//!
//! A list says nothing to this program about who is a member: only signed ops do. But the central gives addresses and ops only to the
//! users whom it names. So a device that may be behind must not undo what the list at
//! the central says. It keeps that list's entries where it is in doubt, and sends nothing unless it has changed a role itself.

use std::collections::{BTreeMap, BTreeSet};

use crate::space::{IfUnreadable, Marks, Space};
use central::proto::{AlbumList, Member};
use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, UserId};
use crdt::keys::Certificate;

use crate::run::{Node, Snapshot};

/// The database's space of the albums in which this device has changed a role that the central has not heard of.
pub(crate) const UNANNOUNCED: Marks<AlbumId> = Space::marks("unannounced-members", IfUnreadable::Absent);

/// What this device knows of the lists at its central.
#[derive(Clone, Default)]
pub(crate) struct MemberLists {
    /// The lists of the albums here, each with the device that has signed it.
    at_central: BTreeMap<AlbumId, (Certificate, AlbumList)>,
    /// The albums with an unannounced change, each with a number that every further change raises.
    unannounced: BTreeMap<AlbumId, u64>,
}

/// How the list that this device signs differs from its copy of the album.
#[derive(Default)]
pub(crate) struct ListToSend {
    pub(super) lamport_min: u64,
    /// The members whose entry does not come from the copy.
    pub(super) left_off: BTreeSet<UserId>,
    /// The entries that are taken over from the central's list.
    pub(super) kept: Vec<Member>,
    /// The number of the change that it announces, if any.
    pub(super) announces: Option<u64>,
}

/// Members who still get photos from here although the central's list lacks them. This device has signed that list, and may
/// have removed them by an op that the backup lacks from which it was restored.
#[derive(Debug, Clone)]
pub struct Unlisted {
    pub signer: UserId,
    pub users: Vec<UserId>,
}

fn names(list: &AlbumList, user: &UserId) -> bool {
    list.members.iter().any(|member| member.user == *user)
}

impl Snapshot {
    /// The list at the central, if a curator's device has signed it that is not revoked.
    fn credible_list(&self, album: &Album) -> Option<&(Certificate, AlbumList)> {
        self.central.lists.at_central.get(&album.id()).filter(|(signer, _)| {
            let (user, pending) = (signer.user(), self.engine.pending_changes(&album.id()));
            let is_appointed =
                pending.iter().any(|change| change.user == user && change.role == Role::Curator);

            (self.engine.members(album).may(&user, Role::Curator) || is_appointed)
                && !self.is_shut_out(album.id(), signer)
        })
    }

    /// Whether this device has all ops that the signer of a list had. Another device gives the central its ops with its list.
    fn knows_as_much_as(&self, signer: &Certificate, album: AlbumId) -> bool {
        Some(signer.device) != self.device() || !self.may_be_behind_own_past(album)
    }

    pub fn unlisted_members(&self, album: &Album) -> Option<Unlisted> {
        let id = album.id();
        let (signer, list) = self.credible_list(album)?;

        // The signer had not seen a grant with a later Lamport time, and so has not removed that member.
        let is_newer = |user: UserId| album.grants_to(user).any(|grant| grant.lamport >= list.lamport);
        let listed: BTreeSet<UserId> = list.members.iter().map(|member| member.user).collect();
        let mut users: Vec<UserId> = album.listed_users().into_iter().collect();
        users.retain(|user| !listed.contains(user) && !self.is_paused(id, *user) && !is_newer(*user));

        let is_unexplained = !users.is_empty() && !self.knows_as_much_as(signer, id);
        is_unexplained.then(|| Unlisted { signer: signer.user(), users })
    }

    /// Whether the album's list has to wait until the user types `online`. Until then the other members are to notice no change, and
    /// a list that drops somebody would tell that member.
    pub(super) fn keeps_list_back(&self, album: &Album) -> bool {
        let lists = &self.central.lists;
        if !self.handle.is_offline() || !lists.unannounced.contains_key(&album.id()) {
            return false;
        }

        let is_listed = |user| lists.at_central.get(&album.id()).is_none_or(|(_, list)| names(list, &user));
        album.members().any(|member| !member.is_listed() && is_listed(member.user))
    }

    /// How to make the list of an album's members. `None` if the central's may know more, and this device has nothing to add.
    pub(super) fn list_to_send(&self, album: &Album) -> Option<ListToSend> {
        let (id, lists) = (album.id(), &self.central.lists);
        if self.engine.is_excluded_from(id) || self.keeps_list_back(album) {
            return None;
        }

        let announces = lists.unannounced.get(&id).copied();
        let mut left_off: BTreeSet<UserId> = album.listed_users();
        left_off.retain(|user| self.is_paused(id, *user));

        // The central keeps the list with the highest Lamport time, and another curator may have made more edits meanwhile.
        let to_win = lists.at_central.get(&id).map_or(0, |(_, list)| list.lamport + 1);
        let to_win = to_win.min(central::limits::INTEGER_MAX);
        let Some((signer, list)) = self.credible_list(album) else {
            return Some(ListToSend { lamport_min: to_win, left_off, kept: Vec::new(), announces });
        };

        let is_behind = !left_off.is_empty() || self.unlisted_members(album).is_some();
        if is_behind && announces.is_none() {
            return None;
        }

        let in_doubt: BTreeSet<UserId> = self.engine.pending_changes(&id).iter().map(|it| it.user).collect();
        let known: BTreeSet<UserId> = album.members().map(|member| member.user).collect();
        let is_out = |user: &UserId| {
            let has_no_role = known.contains(user) && !album.lists(user);
            (has_no_role || left_off.contains(user)) && !self.engine.is_awaited(&id, user)
        };

        let mut kept = list.members.clone();
        kept.retain(|it| (!known.contains(&it.user) || in_doubt.contains(&it.user)) && !is_out(&it.user));
        left_off.extend(in_doubt);

        let mut to_send = ListToSend { lamport_min: 0, left_off, kept, announces };
        let roles_of =
            |members: &[Member]| members.iter().map(|it| (it.user, it.role)).collect::<BTreeSet<_>>();
        let corrects =
            self.knows_as_much_as(signer, id) && roles_of(&to_send.members(album)) != roles_of(&list.members);

        if announces.is_some() || corrects {
            to_send.lamport_min = to_win;
        }
        Some(to_send)
    }
}

impl Node {
    pub(crate) fn load_unannounced_changes(&mut self) -> Result<(), store::ReadError> {
        for album in UNANNOUNCED.try_keys(self.db())? {
            self.central.lists.unannounced.entry(album).or_default();
        }
        Ok(())
    }

    /// Takes in the lists that the central has for this user.
    pub(super) fn take_member_lists(&mut self, mut lists: BTreeMap<AlbumId, (Certificate, AlbumList)>) {
        lists.retain(|id, _| self.engine.album(id).is_some() || self.left_out.contains(id));
        self.central.lists.at_central = lists;
    }

    /// Notes that this device has just changed a role.
    pub(crate) fn note_own_role_change(&mut self, id: AlbumId) {
        *self.central.lists.unannounced.entry(id).or_default() += 1;
        self.queue(UNANNOUNCED.mark(&id));
    }

    /// Notes that the central has stored a list of this device. `announces` is that of its [`ListToSend`].
    pub(super) fn note_list_stored(&mut self, signer: Certificate, list: AlbumList, announces: Option<u64>) {
        let id = list.album;
        self.central.lists.at_central.insert(id, (signer, list));

        if self.central.lists.unannounced.get(&id).copied() == announces {
            self.forget_unannounced_change(id);
        }
    }

    pub(crate) fn forget_unannounced_change(&mut self, id: AlbumId) {
        if self.central.lists.unannounced.remove(&id).is_some() {
            self.queue(UNANNOUNCED.delete(&id));
        }
    }
}
