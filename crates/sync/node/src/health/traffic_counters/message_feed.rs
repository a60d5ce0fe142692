//! Hands each message between this node and its peers to those who watch (`net --follow`). The node never waits for them: a
//! watcher who falls too far behind skips messages, and is told how many.

use std::collections::BTreeMap;
use std::sync::Arc;

use crdt::fact::Fact;
use crdt::id::{ActorId, BlobHash, UserId};
use crdt::op::Op;
use crdt::{Album, FactId};
use engine::Message;
use messages::{MessageLine, SentOp};
use parking_lot::Mutex;
use tokio::sync::broadcast;
use tokio::sync::broadcast::error::RecvError;

use crate::run::{Handle, Snapshot, clock_ms, rfc3339};

/// How many messages a watcher may fall behind.
const MESSAGES_KEPT: usize = 4096;
/// How many messages are put into words in one turn of the node's loop.
const MESSAGES_PER_TURN: usize = 64;
/// How many new writers are remembered.
const NEW_WRITERS_MAX: usize = 256;

/// A message with its time, in milliseconds since 1970.
type TimedMessage = (u64, Message);

/// Clones share their watchers. The channel exists only while there are any.
#[derive(Clone, Default)]
pub(crate) struct MessageFeed {
    channel: Arc<Mutex<Option<broadcast::Sender<TimedMessage>>>>,
    /// The users of the writers whose first op has come by gossip. An album knows them only once it has taken that op.
    new_writers: Arc<Mutex<BTreeMap<ActorId, UserId>>>,
}

impl MessageFeed {
    pub(crate) fn is_watched(&self) -> bool {
        self.channel.lock().is_some()
    }

    /// Notes who writes for the first time in this gossip, so that the op has a name even if it is lost or has to wait.
    pub(crate) fn note_new_writers(&self, payload: &[u8]) {
        if !self.is_watched() {
            return;
        }
        let Ok(gossip) = engine::wire::decode_message(payload) else { return };

        let mut new_writers = self.new_writers.lock();
        for op in gossip.ops.iter().filter_map(|text| Op::decode(text.get()).ok()) {
            let Some(intro) = &op.header.intro else { continue };
            if new_writers.len() >= NEW_WRITERS_MAX {
                new_writers.pop_first();
            }
            new_writers.insert(intro.actor(), intro.user());
        }
    }

    pub(crate) fn send(&self, message: Message) {
        // Sending fails if the last watcher has gone.
        self.channel.lock().take_if(|sender| sender.send((clock_ms(), message)).is_err());
    }

    pub(crate) fn watch(&self) -> MessageWatcher {
        MessageWatcher(
            self.channel.lock().get_or_insert_with(|| broadcast::Sender::new(MESSAGES_KEPT)).subscribe(),
        )
    }
}

pub(crate) struct MessageWatcher(broadcast::Receiver<TimedMessage>);

impl MessageWatcher {
    /// Waits for the next messages. `None` if the node has ended.
    pub(crate) async fn next_lines(&mut self, node: &Handle) -> Option<Vec<MessageLine>> {
        let mut messages = Vec::new();
        let mut skipped = 0;
        while messages.is_empty() || (messages.len() < MESSAGES_PER_TURN && !self.0.is_empty()) {
            match self.0.recv().await {
                Ok(message) => messages.push((message, std::mem::take(&mut skipped))),
                Err(RecvError::Lagged(count)) => skipped += count,
                Err(RecvError::Closed) => return None,
            }
        }

        let describe_all = move |node: &Snapshot| {
            messages.into_iter().map(|(message, skipped)| describe(node, message, skipped)).collect()
        };
        node.with(move |node| describe_all(node)).await.ok()
    }
}

fn describe(node: &Snapshot, (time_ms, message): TimedMessage, skipped: u64) -> MessageLine {
    let album = message.album.and_then(|id| node.engine.album(&id)).filter(|album| album.has_genesis());
    let user = node.known_devices.get(&message.peer).map(|known| known.certificate.user());

    let user_of = |actor: &ActorId| {
        let in_album = album.and_then(|album| album.user_of_actor(actor));
        in_album.or_else(|| node.handle.blob_traffic.feed.new_writers.lock().get(actor).copied())
    };
    let describe_op = |(first_fact, last_seq): &(FactId, u64)| SentOp {
        id: first_fact.header.hex(),
        user: user_of(&first_fact.actor).map(|user| node.name_of(&user)),
        dot: (first_fact.actor.to_string(), first_fact.seq),
        last_seq: *last_seq,
        says: album.and_then(|album| what_op_says(album, first_fact)),
    };
    MessageLine {
        at: rfc3339(time_ms),
        direction: if message.is_incoming { MessageLine::IN } else { MessageLine::OUT }.to_owned(),
        user: user.map(|user| node.name_of(&user)),
        device: message.peer.hex(),
        album: album.map(|album| album.name().to_owned()),
        kind: message.kind.word().to_owned(),
        name: message.name.to_owned(),
        bytes: message.bytes as u64,
        ops: message.ops.iter().map(describe_op).collect(),
        op_count: message.op_count as u64,
        outcome: message.fates.iter().map(|(fate, count)| (fate.word().to_owned(), *count as u64)).collect(),
        skipped,
    }
}

/// A few words about the first fact of an op. `None` if the album has not taken the op, which may then be forged.
fn what_op_says(album: &Album, first_fact: &FactId) -> Option<String> {
    album.author_of(&first_fact.header)?;
    let name_of = |file: &BlobHash| album.images_of_blob(file).into_iter().next().map(|view| view.name);

    let words = match (album.note(first_fact), album.read_fact(first_fact)) {
        (Some(note), _) => {
            let field = format!("{:?}", note.field).to_lowercase();
            let text = Some(note.key).filter(|key| !key.is_empty()).or(note.value);
            vec![Some(field), note.image.as_ref().and_then(name_of), text.map(|text| format!("\"{text}\""))]
        }
        (_, Some(Fact::Image(image))) => vec![Some("image".to_owned()), Some(image.name)],
        (_, Some(Fact::Rating { image, stars, .. })) => {
            vec![Some("rating".to_owned()), name_of(&image), Some(stars.to_string())]
        }
        (_, Some(fact)) => {
            let json: serde_json::Value = serde_json::from_str(&fact.to_text()).unwrap_or_default();
            vec![json["kind"].as_str().map(str::to_owned)]
        }
        (_, None) => vec![Some("removal".to_owned())],
    };
    Some(words.into_iter().flatten().collect::<Vec<_>>().join(" "))
}

#[cfg(test)]
mod tests {
    use crdt::id::PublicKey;
    use engine::Kind;

    use super::*;
    use crate::run::Input;
    use crate::run::disk_failure_tests::start;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_watcher_who_does_not_read_holds_nothing_up_and_learns_what_was_skipped() {
        let dir = tempfile::tempdir().unwrap();
        let (handle, running) = start(dir.path());
        let feed = MessageFeed::default();
        let message = |bytes| Message::sent(PublicKey([1; 32]), Kind::Hints, Message::GOSSIP, bytes);
        assert!(!feed.is_watched());

        let mut watcher = feed.watch();
        (0..MESSAGES_KEPT + 3).for_each(|bytes| feed.send(message(bytes)));
        let lines = watcher.next_lines(&handle).await.unwrap();
        assert_eq!((lines[0].skipped, lines[0].bytes, lines[1].skipped), (3, 3, 0));

        drop(watcher);
        feed.send(message(0));
        assert!(!feed.is_watched());

        handle.send(Input::Stop);
        running.await.unwrap().unwrap();
    }
}
