//! How a feature plugs into the node. The node knows its features only through the trait [`Feature`].
//!
//! A feature is a struct with its own state. The program gives [`crate::start`] a function for each that makes this struct, and
//! code of the feature finds it again with [`Handle::feature`].
//!
//! The node calls the features one after another, in the order of that list. It does not use a channel, which could drop an event.

mod copies;
mod tasks;

use std::any::Any;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use crate::space::AnySpace;
use crdt::Change;
use crdt::id::{AlbumId, BlobHash, PublicKey};
use messages::Failure;
use net::Responder;
use store::{Db, Home};

use crate::run::{Handle, Node};

pub use copies::{Contents, CopyPlace, Courier};
pub use futures_util::future::BoxFuture;
pub use tasks::Task;
pub(crate) use tasks::{keep_running, start_services, start_tasks, traced};

/// Makes a feature's state. It may read the home, but starts nothing, because `fsck` calls it without a node.
pub type LoadFeature = fn(&Home, &Db) -> Arc<dyn Feature>;

/// Something that is built on the node, such as the search. Each method but `name` does nothing by default.
pub trait Feature: Any + Send + Sync {
    /// What the log calls its tasks.
    fn name(&self) -> &'static str;

    /// The work that it does without being asked.
    fn tasks(&self) -> Vec<Task> {
        Vec::new()
    }

    /// The spaces in which it stores small values.
    fn spaces(&self) -> &'static [&'static dyn AnySpace] {
        &[]
    }

    /// Called on the node's loop, so it has to be quick.
    fn on_event(&self, _node: &mut Node, _event: NodeEvent<'_>) {}

    /// Answers a linked peer, or gives the request back if it is not this feature's. It is called on the loop too.
    fn answer(&self, _node: &mut Node, request: PeerRequest) -> Option<PeerRequest> {
        Some(request)
    }

    /// Called before originals are freed, while they can still be read here.
    fn before_freeing<'a>(&'a self, _node: &'a Handle, _files: &'a [BlobHash]) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }

    /// Deletes all that it has derived from files which were purged, or whose album was quit. The node repeats the call until it
    /// succeeds. Blocks.
    fn forget(&self, _files: &[BlobHash]) -> io::Result<()> {
        Ok(())
    }

    /// Called when the user has purged files on this computer, before the reply. `files` has the size of each.
    fn after_own_purge<'a>(
        &'a self,
        _node: &'a Handle,
        _album: AlbumId,
        _files: &'a BTreeMap<BlobHash, u64>,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    /// Tells [`Handle::jobs`] how its jobs are doing, if they do not report by themselves. It must not ask any storage.
    fn report_health<'a>(&'a self, _node: &'a Handle) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    /// Returns itself if it keeps copies of files.
    fn as_copy_place(&self) -> Option<&dyn CopyPlace> {
        None
    }

    /// Returns itself if it carries the changes of albums between computers.
    fn as_courier(&self) -> Option<&dyn Courier> {
        None
    }
}

/// For a feature that only stores values, and has no state or task.
pub struct StoredValues(pub &'static [&'static dyn AnySpace]);

impl Feature for StoredValues {
    fn name(&self) -> &'static str {
        "stored values"
    }

    fn spaces(&self) -> &'static [&'static dyn AnySpace] {
        self.0
    }
}

/// What a feature hears of.
#[derive(Clone, Copy)]
pub enum NodeEvent<'a> {
    /// These changes are on the disk now. Hidden albums, and those that were quit, have no events.
    AlbumChanged {
        album: AlbumId,
        changes: &'a [Change],
        by_me: bool,
    },
    LinkUp(PublicKey),
    LinkDown(PublicKey),
    /// A prompt or `watch` has begun to show news to a person.
    WatcherCame,
}

/// A request of a linked peer. The feature has to check what that peer may know.
pub struct PeerRequest {
    pub peer: PublicKey,
    pub body: Vec<u8>,
    pub reply: Responder,
}

/// The features of one home. Clones share them.
#[derive(Clone, Default)]
pub struct Features {
    loaders: Arc<[LoadFeature]>,
    loaded: Arc<[Arc<dyn Feature>]>,
}

impl Features {
    pub fn load(loaders: &[LoadFeature], home: &Home, db: &Db) -> Self {
        Features { loaders: loaders.into(), loaded: loaders.iter().map(|load| load(home, db)).collect() }
    }

    pub(crate) fn loaders(&self) -> &[LoadFeature] {
        &self.loaders
    }

    pub fn iter(&self) -> impl Iterator<Item = &dyn Feature> {
        self.loaded.iter().map(Arc::as_ref)
    }

    /// Has each feature forget these files. Blocks.
    pub(crate) fn forget(&self, files: &[BlobHash]) -> io::Result<()> {
        self.iter().try_for_each(|feature| feature.forget(files))
    }
}

impl Handle {
    /// The state of a feature. Panics if the node was started without it, which is a mistake in the program's list of features.
    pub fn feature<F: Feature>(&self) -> &F {
        let found = self.features.iter().find_map(|feature| (feature as &dyn Any).downcast_ref());
        found.unwrap_or_else(|| panic!("the node was started without {}", std::any::type_name::<F>()))
    }
}

impl Node {
    pub(crate) fn tell_features(&mut self, event: NodeEvent<'_>) {
        let features = self.handle.features.clone();
        features.iter().for_each(|feature| feature.on_event(self, event));
    }

    /// Returns the request if no feature has taken it.
    pub(crate) fn offer_to_features(&mut self, request: PeerRequest) -> Option<PeerRequest> {
        let features = self.handle.features.clone();
        features.iter().try_fold(request, |request, feature| feature.answer(self, request))
    }
}
