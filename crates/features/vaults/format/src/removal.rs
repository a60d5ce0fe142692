//! Tells a removed member of their removal (docs/internals/protocol.md §25).
//!
//! They cannot read the op that removed them, since its log file is not sealed for them. So a member writes a *notice*: a file that
//! is sealed for them, and says nothing else. It has the form of the file that ends a link, which older programs keep and pass on.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{PublicKey, UserId};
use crdt::keys::Certificate;

use crate::log::READERS_MAX;
use crate::{Catalog, Draft, Log, Survey, Unreadable, is_member};

/// What a notice has in the place of a link's key.
fn mark_of(user: &UserId) -> PublicKey {
    PublicKey(blake3::derive_key("calotype 1 vault removal", &user.0))
}

impl Survey {
    /// The next notice that is due to a former member who has used this vault. Write it after the op of their removal.
    pub fn next_removal_notice(&self, album: &Album, writer: &Certificate) -> Option<Draft> {
        if !is_member(album, writer) {
            return None;
        }

        let former_members = album.members().filter(|member| !member.is_listed());
        let mut untold: BTreeSet<UserId> = former_members.map(|member| member.user).collect();
        untold.retain(|user| !self.has_ended(&mark_of(user)));
        if untold.is_empty() {
            return None;
        }

        let mut devices: BTreeMap<UserId, BTreeSet<PublicKey>> = BTreeMap::new();
        let files = self.counting.values().chain(self.of_outsiders.values());
        for visit in files.flat_map(|file| file.log.visits()) {
            let user = visit.by.user();
            if untold.contains(&user) && !album.device_revoked(&user, &visit.by.device) {
                devices.entry(user).or_default().insert(visit.by.device);
            }
        }

        let (user, readers) = devices.pop_first()?;
        let mut log = Log::new(album.id(), writer.clone(), 0);
        log.readers.extend(readers.into_iter().take(READERS_MAX - 1));
        log.ended_link = Some(mark_of(&user));
        Some(Draft::without_ops(log))
    }

    /// Whether a member says that this user was removed.
    pub fn tells_of_removal(&self, catalog: &Catalog, user: &UserId) -> bool {
        // The notice stays when its user is let in again. They can then open all files, so it counts only while they cannot.
        self.has_ended(&mark_of(user)) && catalog.unreadable().any(|(_, why)| why == Unreadable::Closed)
    }
}
