//! The node's part in pausing members: it stores the engine's news about members, and tells the user of their own removal. The
//! engine decides who is paused (`engine::member_news`).

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::space::{IfUnreadable, Space};
use crdt::id::{AlbumId, UserId};
use engine::{NewsRecord, NewsToStore, Pause};
use store::Write;

use crate::run::{Node, Snapshot};

/// The database's space of the engine's [`NewsRecord`]s, by album and key.
pub(crate) const MEMBER_NEWS: Space<(AlbumId, Vec<u8>), NewsRecord> =
    Space::json("member-news", IfUnreadable::Absent);

/// A member who gets nothing although the album here has them.
#[derive(Debug, Clone, Copy)]
pub struct PausedMember {
    pub album: AlbumId,
    pub user: UserId,
    pub pause: Pause,
}

impl Snapshot {
    /// The paused members of the albums here, without this computer's own user.
    pub fn paused_members(&self) -> Vec<PausedMember> {
        let mut paused = Vec::new();
        for album in self.engine.all_albums().map(crdt::Album::id) {
            let others = self.engine.pauses(&album).filter(|(user, _)| Some(*user) != self.user());
            paused.extend(others.map(|(user, pause)| PausedMember { album, user, pause }));
        }
        paused
    }

    /// The pause of a member who is to be told that they were removed. One who may have been let in again since is not told.
    pub(super) fn removal_to_tell(&self, album: AlbumId, user: UserId) -> Option<Pause> {
        let (_, pause) = self.engine.pauses(&album).find(|(paused, _)| *paused == user)?;
        (pause.cause.is_removal() && !self.engine.is_awaited(&album, &user)).then_some(pause)
    }

    /// Whether this computer has a signed proof that its own user was removed from an album, and none of a later grant.
    pub fn was_told_of_removal(&self, album: AlbumId) -> bool {
        self.user().is_some_and(|me| self.removal_to_tell(album, me).is_some())
    }
}

impl Node {
    /// Hands the engine what it had stored. It is called before the albums are loaded.
    pub(crate) fn load_member_news(&mut self) -> Result<(), store::ReadError> {
        for ((album, _), record) in MEMBER_NEWS.try_scan(self.db(), &())? {
            self.engine.restore_news(album, record);
        }
        Ok(())
    }

    /// Stores news that has come without ops.
    pub(crate) fn store_member_news(&self, news: &[NewsToStore]) {
        if !news.is_empty() {
            // A removal has to hold on a full disk too.
            self.db().commit_urgent(member_news_writes(news).collect(), Box::new(log_failure));
        }
    }

    /// Tells the user if the news says that they were removed, or no longer does.
    pub(super) fn follow_member_news(&mut self) {
        let Some(me) = self.user() else { return };
        let own_pauses = self.engine.exclusions().members.iter().filter(|(_, user)| *user == me);
        let removals: Vec<(AlbumId, Pause)> =
            own_pauses.filter_map(|(album, _)| Some((*album, self.removal_to_tell(*album, me)?))).collect();

        let albums: BTreeSet<AlbumId> = removals.iter().map(|(album, _)| *album).collect();
        let before = std::mem::replace(&mut self.shut_out.told_own_removals, Arc::new(albums));

        for (id, pause) in removals.into_iter().filter(|(album, _)| !before.contains(album)) {
            let name = self.engine.album(&id).map(|album| album.name().to_owned()).unwrap_or_default();
            self.note_uninvited(id, name, self.name_of(&pause.by));
        }

        for id in before.iter().filter(|album| !self.was_told_of_removal(**album)).collect::<Vec<_>>() {
            let Some(album) = self.engine.album(id).filter(|album| self.is_listed_in(album)) else {
                continue;
            };
            let owner = album.owner().map(|owner| self.name_of(&owner)).unwrap_or_default();
            self.welcome_back(*id, album.name().to_owned(), owner);
        }
    }
}

pub(crate) fn member_news_writes(news: &[NewsToStore]) -> impl Iterator<Item = Write> {
    news.iter().map(|change| member_news_write(change.album, &change.key.0, change.record.as_ref()))
}

/// The write that stores a record, or with `None` deletes it.
pub(crate) fn member_news_write(album: AlbumId, key: &[u8], record: Option<&NewsRecord>) -> Write {
    let key = (album, key.to_vec());
    match record {
        Some(record) => MEMBER_NEWS.put(&key, record),
        None => MEMBER_NEWS.delete(&key),
    }
}

fn log_failure(outcome: Result<(), store::CommitError>) {
    if let Err(error) = outcome {
        tracing::error!("cannot keep the news about members: {error}");
    }
}
