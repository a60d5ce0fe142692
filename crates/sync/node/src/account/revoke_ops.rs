//! Writes the `revoke` op into the albums that lack it (docs/internals/protocol.md §12).
//!
//! Computers refuse a revoked device without the op. But only the op puts that device's later edits on hold.
//! It has to be signed by the root key, so it can be written only while that is unsealed: when
//! the user types the password, or at any time in a home that keeps its first password.

use std::time::Duration;

use crdt::fact::Fact;
use crdt::id::{AlbumId, Incarnation, PublicKey};
use crdt::keys::KeyPair;
use crdt::{Album, Author, Draft};
use engine::{EditError, Reception};
use tokio::time::Instant;

use super::before_revocation::album_before;
use crate::common::blocking;
use crate::run::{Durable, Handle, Node, Snapshot, clock_ms};

/// For so long the root key stays in memory at most, while albums that may lack the op are still arriving.
const ROOT_KEY_KEPT: Duration = Duration::from_secs(10 * 60);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

impl Snapshot {
    /// The user's revoked devices, each with the albums here that lack its `revoke` op. Those that no album lacks are left out.
    pub fn unrecorded_revocations(&self) -> Vec<(PublicKey, Vec<AlbumId>)> {
        let lacks_op = |album: &&Album, device: &PublicKey| {
            self.user().is_some_and(|me| album.lists(&me) && !album.device_revoked(&me, device))
        };
        let with_albums = self.own_revoked_devices().map(|device| {
            let albums = self.engine.albums().filter(|album| lacks_op(album, &device));
            (device, albums.map(Album::id).collect::<Vec<_>>())
        });
        with_albums.filter(|(_, albums)| !albums.is_empty()).collect()
    }

    /// Nothing, if this device is revoked itself.
    fn own_revoked_devices(&self) -> impl Iterator<Item = PublicKey> {
        let me = self.user().filter(|_| !self.is_revoked());
        let revoked = self.engine.exclusions().devices.iter();
        revoked.filter(move |(user, _)| Some(*user) == me).map(|(_, device)| *device)
    }

    /// The op puts all edits of the device on hold that it has not seen. So it must wait until the album's history is here.
    fn has_whole_history(&self, id: AlbumId) -> bool {
        let (Some(album), Some(me)) = (self.engine.album(&id), self.user()) else { return false };

        let has_other_computer = self.my_devices().any(|(device, _)| !self.is_device_revoked(&me, device));
        let is_only_writer =
            album.certificates().all(|it| Some(it.device) == self.device() || it.device == it.root);

        (is_only_writer && !has_other_computer)
            || self.engine.receptions(&id).contains(&Reception::Complete)
            || self.handle.features.couriers().iter().any(|courier| courier.has_given_all_ops(album))
    }

    /// Whether an album may still need an op: it lacks one, or it has not arrived yet.
    fn may_need_revoke_ops(&self) -> bool {
        let is_awaited = |id: &AlbumId| !self.engine.album(id).is_some_and(Album::has_genesis);

        !self.unrecorded_revocations().is_empty()
            || (self.own_revoked_devices().next().is_some() && self.entered_albums.iter().any(is_awaited))
    }
}

impl Node {
    /// Writes the op that revokes one of the user's devices in an album. All that the album has of that device stays valid.
    pub fn write_revoke_op(
        &mut self,
        root: &KeyPair,
        album: AlbumId,
        device: PublicKey,
    ) -> Result<Durable, EditError> {
        // The root key signs this edit, not a device. The random incarnation makes it a new writer each time.
        let author = Author::root(root.clone(), Incarnation(crate::random_bytes()));
        let now = self.now();

        let token = self.engine.revoke_device(now, album, &author, device, clock_ms())?;
        Ok(self.durable(token))
    }

    /// As [`Node::write_revoke_op`], for a revocation that this computer has known for some time. What the device has done since
    /// then is put on hold.
    pub fn write_late_revoke_op(
        &mut self,
        root: &KeyPair,
        id: AlbumId,
        device: PublicKey,
    ) -> Result<Durable, EditError> {
        let album = self.engine.album(&id).ok_or(EditError::NoAlbum)?;
        let earlier = self.revoked_since(&device).and_then(|since_ms| album_before(album, device, since_ms));
        let Some(mut earlier) = earlier else { return self.write_revoke_op(root, id, device) };

        let author = Author::root(root.clone(), Incarnation(crate::random_bytes()));
        let draft = Draft { facts: vec![Fact::Revoke { device, at: clock_ms() }], removes: Vec::new() };
        let ops = earlier.author(&author, draft)?;
        Ok(self.store_and_take(id, ops))
    }

    fn write_due_revoke_ops(&mut self, root: &KeyPair) -> Vec<Durable> {
        let mut writes = Vec::new();
        for (device, mut albums) in self.unrecorded_revocations() {
            albums.retain(|album| self.has_whole_history(*album) && !crate::common::has_quit(self, album));
            writes.extend(
                albums.into_iter().filter_map(|album| self.write_late_revoke_op(root, album, device).ok()),
            );
        }
        writes
    }
}

/// Writes the ops that can be written now. Returns whether more may be needed. What fails is named by `status`.
async fn write_due(handle: &Handle, root: &KeyPair) -> bool {
    let root = root.clone();
    let writes = handle.with(move |node| node.write_due_revoke_ops(&root)).await.unwrap_or_default();
    for durable in writes {
        if !matches!(durable.await, Ok(Ok(()))) {
            return false;
        }
    }
    handle.with(|node| node.may_need_revoke_ops()).await.unwrap_or(false)
}

async fn write_as_albums_arrive(handle: Handle, root: KeyPair) {
    let deadline = Instant::now() + ROOT_KEY_KEPT;
    while write_due(&handle, &root).await && Instant::now() < deadline {
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

/// For a command that has unsealed the user's root key. It writes the missing ops, and goes on in the background for the albums that
/// are still arriving.
pub async fn record_revocations(handle: &Handle, root: &KeyPair) {
    if write_due(handle, root).await {
        platform::tasks::spawn(write_as_albums_arrive(handle.clone(), root.clone()));
    }
}

/// The chore of a home that keeps its first password, and so needs nobody to type one. It works until the node ends.
pub(crate) async fn run(handle: Handle) {
    let Ok(changes) = handle.with(|node| node.access_changes.clone()).await else { return };

    loop {
        let read_account = |node: &mut Node| {
            let account = node.account.clone().filter(|_| !node.unrecorded_revocations().is_empty())?;
            Some((account, node.home.path().join(super::KEPT_PASSWORD)))
        };
        if let Ok(Some((account, password_file))) = handle.with(read_account).await {
            let unseal = move || account.unseal_root(&std::fs::read_to_string(password_file).ok()?).ok();
            if let Some(root) = blocking(unseal).await {
                write_as_albums_arrive(handle.clone(), root).await;
            }
        }
        changes.notified().await;
    }
}
