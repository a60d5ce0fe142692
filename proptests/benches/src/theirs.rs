//! The other libraries. `crdts::Orswot` is a set of the texts; `automerge` and `loro` have a map from each text's hash to the text.

use automerge::transaction::Transactable as _;
use automerge::{AutoCommit, ROOT, ReadDoc as _};
use crdt::id::ActorId;
use crdts::orswot::{Op, Orswot};
use crdts::{CmRDT as _, CvRDT as _};
use loro::{ExportMode, LoroDoc};

use crate::{Entry, Message, Replica};

fn writer_id(writer: usize) -> ActorId {
    ActorId([writer as u8 + 1; 16])
}

/// An add-wins set without tombstones. The crate has no format of its own, so its states and ops are JSON, like the album's ops.
pub struct Crdts(Orswot<String, ActorId>);

impl Crdts {
    fn write(&mut self, op: Op<String, ActorId>) -> Vec<Message> {
        let message = serde_json::to_vec(&op).expect("an op is JSON");
        self.0.apply(op);
        vec![message]
    }
}

impl Replica for Crdts {
    fn name() -> String {
        "`crdts`".to_owned()
    }

    fn empty() -> Self {
        Crdts(Orswot::new())
    }

    fn add(&mut self, writer: usize, entries: &[Entry]) -> Vec<Message> {
        let context = self.0.read_ctx().derive_add_ctx(writer_id(writer));
        self.write(self.0.add_all(entries.iter().map(|entry| entry.text.clone()), context))
    }

    fn remove(&mut self, _writer: usize, entry: &Entry) -> Vec<Message> {
        let context = self.0.contains(&entry.text).derive_rm_ctx();
        self.write(self.0.rm(entry.text.clone(), context))
    }

    fn receive(&mut self, messages: &[Message]) {
        for message in messages {
            self.0.apply(serde_json::from_slice(message).expect("an op is JSON"));
        }
    }

    /// Its merge uses the other state up. The scenario needs that no more, so no copy is timed.
    fn merge(&mut self, other: &mut Self) {
        self.0.merge(std::mem::take(&mut other.0));
    }

    fn equals(&mut self, other: &mut Self) -> bool {
        self.0 == other.0
    }

    fn contains(&self, entry: &Entry) -> bool {
        self.0.contains(&entry.text).val
    }

    fn store(&mut self) -> Vec<u8> {
        serde_json::to_vec(&self.0).expect("a state is JSON")
    }

    fn load(stored: Vec<u8>) -> Self {
        Crdts(serde_json::from_slice(&stored).expect("a state is JSON"))
    }
}

/// A document of Automerge.
pub struct Automerge(AutoCommit);

impl Automerge {
    fn write(&mut self, writer: usize, change: impl FnOnce(&mut AutoCommit)) -> Vec<Message> {
        let actor = automerge::ActorId::from(&writer_id(writer).0[..]);
        if *self.0.get_actor() != actor {
            self.0.set_actor(actor);
        }
        change(&mut self.0);
        self.0.commit();

        let mut written = self.0.get_last_local_change().expect("it was made just now");
        vec![written.bytes().into_owned()]
    }
}

impl Replica for Automerge {
    fn name() -> String {
        "Automerge".to_owned()
    }

    fn empty() -> Self {
        Automerge(AutoCommit::new())
    }

    fn add(&mut self, writer: usize, entries: &[Entry]) -> Vec<Message> {
        self.write(writer, |doc| {
            for entry in entries {
                doc.put(ROOT, &entry.key, &entry.text).expect("a map takes a text");
            }
        })
    }

    fn remove(&mut self, writer: usize, entry: &Entry) -> Vec<Message> {
        self.write(writer, |doc| doc.delete(ROOT, &entry.key).expect("it was added before"))
    }

    fn receive(&mut self, messages: &[Message]) {
        for message in messages {
            self.0.load_incremental(message).expect("a change is read");
        }
    }

    fn merge(&mut self, other: &mut Self) {
        self.0.merge(&mut other.0).expect("they merge");
    }

    fn equals(&mut self, other: &mut Self) -> bool {
        self.0.get_heads() == other.0.get_heads()
    }

    fn contains(&self, entry: &Entry) -> bool {
        self.0.get(ROOT, &entry.key).is_ok_and(|found| found.is_some())
    }

    fn store(&mut self) -> Vec<u8> {
        self.0.save()
    }

    fn load(stored: Vec<u8>) -> Self {
        Automerge(AutoCommit::load(&stored).expect("a document is read"))
    }
}

const MAP_NAME: &str = "facts";

/// A document of Loro.
pub struct Loro(LoroDoc);

impl Loro {
    fn write(&mut self, writer: usize, change: impl FnOnce(&loro::LoroMap)) -> Vec<Message> {
        let peer = writer as u64 + 1;
        if self.0.peer_id() != peer {
            self.0.set_peer_id(peer).expect("no transaction is open");
        }
        let before = self.0.oplog_vv();
        change(&self.0.get_map(MAP_NAME));
        self.0.commit();

        vec![self.0.export(ExportMode::updates(&before)).expect("updates are written")]
    }
}

impl Replica for Loro {
    fn name() -> String {
        "Loro".to_owned()
    }

    fn empty() -> Self {
        Loro(LoroDoc::new())
    }

    fn add(&mut self, writer: usize, entries: &[Entry]) -> Vec<Message> {
        self.write(writer, |map| {
            for entry in entries {
                map.insert(&entry.key, entry.text.as_str()).expect("a map takes a text");
            }
        })
    }

    fn remove(&mut self, writer: usize, entry: &Entry) -> Vec<Message> {
        self.write(writer, |map| map.delete(&entry.key).expect("it was added before"))
    }

    fn receive(&mut self, messages: &[Message]) {
        for message in messages {
            self.0.import(message).expect("updates are read");
        }
    }

    fn merge(&mut self, other: &mut Self) {
        let missing = other.0.export(ExportMode::updates(&self.0.oplog_vv()));
        self.receive(&[missing.expect("updates are written")]);
    }

    fn equals(&mut self, other: &mut Self) -> bool {
        self.0.oplog_vv() == other.0.oplog_vv()
    }

    fn contains(&self, entry: &Entry) -> bool {
        self.0.get_map(MAP_NAME).get(&entry.key).is_some()
    }

    fn store(&mut self) -> Vec<u8> {
        self.0.export(ExportMode::Snapshot).expect("a document is written")
    }

    fn load(stored: Vec<u8>) -> Self {
        Loro(LoroDoc::from_snapshot(&stored).expect("a document is read"))
    }
}
