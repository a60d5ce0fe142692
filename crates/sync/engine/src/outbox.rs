//! The actions that the engine has decided on and that the shell has not taken yet. Nobody may hear of an
//! edit before it is on this disk: else a crash could make this device forget what others know of it. So actions that
//! speak of edits (*ops*) wait behind a *fence* until the writes begun before them are durable. The *shell* is the node
//! or a test, which does the actions.
//!
//! Fenced actions keep their order, and so do the others. But an action that is not fenced overtakes all fenced ones.

use std::collections::{BTreeMap, VecDeque};

use crdt::id::AlbumId;

use crate::event::{Action, Token};

/// Actions that wait for the shell.
#[derive(Default)]
pub(crate) struct Outbox {
    /// Actions that may be done at once.
    ready: VecDeque<Action>,
    /// Actions behind the fence, each with the last write that was begun before it.
    fenced: VecDeque<(Token, Action)>,
    /// Number of writes begun, which is also the number of the last one.
    writes_begun: u64,
    /// Writes that are under way, with their albums.
    open_writes: BTreeMap<Token, AlbumId>,
}

impl Outbox {
    /// Returns the number of a new write. Actions that are fenced from now on wait for it.
    pub(crate) fn next_token(&mut self, album: AlbumId) -> Token {
        self.writes_begun += 1;
        let token = Token(self.writes_begun);
        self.open_writes.insert(token, album);
        token
    }

    /// Adds an action that may be done at once.
    pub(crate) fn push(&mut self, action: Action) {
        self.ready.push_back(action);
    }

    /// Adds an action that must wait until all writes begun so far are durable.
    pub(crate) fn push_fenced(&mut self, action: Action) {
        self.fenced.push_back((Token(self.writes_begun), action));
    }

    /// Notes that a write is durable. Returns its album.
    pub(crate) fn on_write_durable(&mut self, token: Token) -> Option<AlbumId> {
        self.open_writes.remove(&token)
    }

    /// Notes that a write failed. `album` is the write's album, which the shell reports with the failure. Actions that waited
    /// for the write may speak of lost ops, and must not be done as they are.
    pub(crate) fn on_write_failed(&mut self, token: Token, album: AlbumId) {
        self.open_writes.remove(&token);
        for (fence, action) in std::mem::take(&mut self.fenced) {
            let waited_for_write = fence >= token;
            match action {
                // Gossip to peers (`Publish`) and news for the user are dropped if they are about this album. Peers learn what is
                // stored when they next compare the album.
                Action::Publish { album: named, .. }
                | Action::Changed { album: named, .. }
                | Action::Arrived { album: named, .. }
                    if waited_for_write && named == album => {}
                // Answers to peers do not say of which album they speak. So each becomes an empty one, and the peer asks again.
                Action::Answer { call, .. }
                | Action::ServeBlobs { call, .. }
                | Action::ServeList { call, .. }
                | Action::ServeChunks { call, .. }
                    if waited_for_write =>
                {
                    self.ready.push_back(Action::Answer { call, frames: Vec::new() });
                }
                // The rest stays: actions from before the write, those about other albums, and `Access`, which names no op.
                action => self.fenced.push_back((fence, action)),
            }
        }
    }

    pub(crate) fn is_writing(&self, album: AlbumId) -> bool {
        self.open_writes.values().any(|written| *written == album)
    }

    /// The next action that may be done.
    pub(crate) fn poll(&mut self) -> Option<Action> {
        if let Some(action) = self.ready.pop_front() {
            return Some(action);
        }
        let (fence, _) = self.fenced.front()?;
        let oldest_open_write = self.open_writes.first_key_value().map(|(token, _)| token);
        if oldest_open_write.is_some_and(|token| token <= fence) {
            return None;
        }
        self.fenced.pop_front().map(|(_, action)| action)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::CallId;

    const TRIP: AlbumId = AlbumId([1; 32]);
    const OTHER: AlbumId = AlbumId([2; 32]);

    fn count_ready_actions(out: &mut Outbox) -> usize {
        std::iter::from_fn(|| out.poll()).count()
    }

    fn publish(album: AlbumId) -> Action {
        Action::Publish { album, payload: vec![] }
    }

    #[test]
    fn a_fenced_action_waits_until_the_writes_before_it_are_durable() {
        let mut out = Outbox::default();
        out.push_fenced(Action::access());
        assert_eq!(count_ready_actions(&mut out), 1, "no write begun, no fence");
        let only = out.next_token(TRIP);
        out.push_fenced(Action::access());
        assert_eq!(count_ready_actions(&mut out), 0, "the write just begun is open");
        out.on_write_durable(only);
        assert_eq!(count_ready_actions(&mut out), 1);
        let (first, second) = (out.next_token(TRIP), out.next_token(TRIP));
        out.push_fenced(Action::access());
        out.on_write_durable(second);
        assert_eq!(count_ready_actions(&mut out), 0, "the first write is still open");
        out.on_write_durable(first);
        assert_eq!(count_ready_actions(&mut out), 1);
    }

    #[test]
    fn a_failed_write_drops_the_actions_that_speak_of_it() {
        let mut out = Outbox::default();
        let durable = out.next_token(OTHER);
        out.push_fenced(Action::access());
        let failed = out.next_token(TRIP);
        out.push_fenced(publish(TRIP));
        out.push_fenced(publish(OTHER));
        out.on_write_failed(failed, TRIP);
        out.on_write_durable(durable);
        assert!(matches!(out.poll(), Some(Action::Access { .. })));
        assert!(
            matches!(out.poll(), Some(Action::Publish { album: OTHER, .. })),
            "another album's word stands"
        );
        assert!(out.poll().is_none());
    }

    /// A call that is neither answered nor ended would leave the asker hanging and the shell's table growing.
    #[test]
    fn a_failed_write_ends_every_call_that_waited() {
        let mut out = Outbox::default();
        let failed = out.next_token(TRIP);
        let blob = crdt::id::BlobHash([3; 32]);
        let peer = crdt::id::PublicKey([4; 32]);
        out.push_fenced(Action::Answer { call: CallId(1), frames: vec![vec![1]] });
        out.push_fenced(Action::ServeList { call: CallId(2), peer, blob });
        out.push_fenced(Action::ServeChunks { call: CallId(3), peer, blob, chunks: vec![] });
        out.on_write_failed(failed, TRIP);
        let ended: Vec<u64> = std::iter::from_fn(|| out.poll())
            .filter_map(|action| match action {
                Action::Answer { call, frames } if frames.is_empty() => Some(call.0),
                _ => None,
            })
            .collect();
        assert_eq!(ended, [1, 2, 3]);
    }
}
