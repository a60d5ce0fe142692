//! A *stub* has the few facts of an album that matter in other albums too: its name, its members, its revoked devices, and the
//! photos of which it hides a part.
//!
//! A node writes the stubs of all albums into one file at a clean end. As with a checkpoint, nothing depends on that file. If it is
//! missing, damaged or old, or does not fit the database, the next start loads all albums.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::Album;
use crdt::fact::{Image, Role};
use crdt::id::{AlbumId, BlobHash, HeaderHash, PublicKey, UserId};
use engine::Access;
use serde::{Deserialize, Serialize};

use super::one_album::left_out_history_min;
use crate::account::returning::NO_ALBUM;
use crate::health::jobs::DAY_MS;
use crate::run::{Node, Snapshot, clock_ms};
use crate::stacks::boxes::{BoxIndex, Likeness};

/// The file is stored as the checkpoint of an album that does not exist. So every program that loads all albums or drops one deletes
/// it, and after a crash of such a node the next start finishes its chores.
const FILE_ID: AlbumId = NO_ALBUM;
/// Goes into the file's checksum, because another version may judge the same ops differently.
const FORMAT: &str = concat!("calotype album stubs ", env!("CARGO_PKG_VERSION"));
/// After this time a start loads all albums, so that purges are carried out also for somebody who only types quick commands.
const WHOLE_START_INTERVAL_MS: u64 = DAY_MS;

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Stub {
    pub name: String,
    pub history_size: usize,
    /// The stub is current while this is the album's last op in the database.
    last_op: HeaderHash,
    /// Former members too.
    members: Vec<(UserId, String, Role)>,
    revoked: Vec<(UserId, PublicKey)>,
    /// The pictures of which it hides a part, and its versions of what any album covers.
    covered_photos: BTreeSet<Likeness>,
}

impl Stub {
    fn of(node: &Snapshot, album: &Album) -> Option<Self> {
        Some(Stub {
            name: album.name().to_owned(),
            history_size: album.history_size(),
            last_op: album.hashes().last()?,
            #[expect(clippy::disallowed_fields, reason = "a stub stands for the copy")]
            members: album.members().map(|member| (member.user, member.name, member.role)).collect(),
            revoked: album.revoked_devices().collect(),
            covered_photos: BoxIndex::of(node, album).likenesses().collect(),
        })
    }
}

#[derive(Serialize, Deserialize)]
struct StubFile {
    /// When a node last had all albums loaded.
    whole_at_ms: u64,
    albums: Vec<(AlbumId, Stub)>,
}

/// The stubs of some albums. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Stubs {
    whole_at_ms: u64,
    albums: Arc<BTreeMap<AlbumId, Stub>>,
}

impl Stubs {
    /// The stubs of all stored albums, if each is current.
    pub(super) fn read(node: &Snapshot) -> Option<Self> {
        let bytes = node.home.checkpoint(&FILE_ID.0)?;
        let (checksum, json) = bytes.split_first_chunk::<32>()?;
        if *checksum != blake3::derive_key(FORMAT, json) {
            return None;
        }

        let StubFile { whole_at_ms, albums } = serde_json::from_slice(json).ok()?;
        let is_current = |(id, stub): &(AlbumId, Stub)| {
            node.db().last_op(&id.0).is_ok_and(|last_op| last_op == Some(stub.last_op.0))
        };
        let are_usable = clock_ms().abs_diff(whole_at_ms) < WHOLE_START_INTERVAL_MS
            && node.db().albums().ok()?.len() == albums.len()
            && albums.iter().all(is_current);

        are_usable.then(|| Stubs { whole_at_ms, albums: Arc::new(albums.into_iter().collect()) })
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (AlbumId, &Stub)> {
        self.albums.iter().map(|(id, stub)| (*id, stub))
    }

    pub(super) fn remove(&mut self, album: &AlbumId) -> Option<Stub> {
        Arc::make_mut(&mut self.albums).remove(album)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.albums.is_empty()
    }

    pub(crate) fn contains(&self, album: &AlbumId) -> bool {
        self.albums.contains_key(album)
    }

    fn revokes(&self, user: &UserId, device: &PublicKey) -> bool {
        self.albums.values().any(|stub| stub.revoked.contains(&(*user, *device)))
    }
}

impl Snapshot {
    /// Whether an album that is not loaded may hide a part of one of these pictures.
    pub fn is_any_covered_in_left_out(&self, mut entries: impl Iterator<Item = Image>) -> bool {
        let of_stubs = self.left_out.iter().map(|(_, stub)| &stub.covered_photos);
        let covered: BTreeSet<&Likeness> = of_stubs.flatten().collect();

        let is_covered = |entry: Image| {
            let source = entry.version.as_ref().map(|version| version.source);
            let files = source.into_iter().chain([entry.hash]).map(Likeness::File);
            files.chain(Likeness::of(&entry)).any(|likeness| covered.contains(&likeness))
        };
        !covered.is_empty() && entries.any(is_covered)
    }

    /// Who may link and read, by all albums of the home.
    pub(crate) fn access_of_home(&self) -> Access {
        let mut access = self.engine.access();

        for (id, stub) in self.left_out.iter() {
            for (user, _, role) in &stub.members {
                let users = if *role >= Role::Viewer { &mut access.readers } else { &mut access.former };
                users.entry(id).or_default().insert(*user);
            }
            access.revoked.extend(stub.revoked.iter().copied());
        }
        access
    }

    pub(crate) fn is_revoked_in_any_album(&self, user: &UserId, device: &PublicKey) -> bool {
        self.left_out.revokes(user, device)
            || self.engine.all_albums().any(|album| album.device_revoked(user, device))
    }

    /// The present and former members of all albums with their names there, in the order of the albums' ids.
    pub(crate) fn members_of_all_albums(&self) -> impl Iterator<Item = (UserId, String)> + use<> {
        let mut by_album: BTreeMap<AlbumId, Vec<(UserId, String)>> = BTreeMap::new();

        for (id, stub) in self.left_out.iter() {
            by_album.insert(id, stub.members.iter().map(|(user, name, _)| (*user, name.clone())).collect());
        }
        for album in self.engine.all_albums() {
            by_album.insert(album.id(), album.members().map(|member| (member.user, member.name)).collect());
        }
        by_album.into_values().flatten()
    }

    /// The same with one name for each user, that of their first album. Only that one is decoded.
    pub(crate) fn first_names_of_members(&self) -> BTreeMap<UserId, String> {
        let in_stubs = self
            .left_out
            .iter()
            .flat_map(|(id, stub)| stub.members.iter().map(move |(user, name, _)| (*user, id, Some(name))));
        let in_loaded = self
            .engine
            .all_albums()
            .flat_map(|album| album.present_and_former_users().map(|user| (user, album.id(), None)));

        let mut places: Vec<(UserId, AlbumId, Option<&String>)> = in_stubs.chain(in_loaded).collect();
        places.sort();
        places.dedup_by_key(|(user, ..)| *user);

        let decode = |user: &UserId, id: &AlbumId| self.engine.album(id)?.name_of(user);
        let with_name = |(user, id, name): (UserId, AlbumId, Option<&String>)| {
            (user, name.cloned().or_else(|| decode(&user, &id)).unwrap_or_default())
        };
        places.into_iter().map(with_name).collect()
    }

    /// A user's name in the first album that states one.
    pub(crate) fn name_in_albums(&self, user: &UserId) -> Option<String> {
        let in_loaded = self.engine.all_albums().find_map(|album| Some((album.id(), album.name_of(user)?)));
        let in_stubs = self.left_out.iter().find_map(|(id, stub)| {
            let (_, name, _) =
                stub.members.iter().find(|(member, name, _)| member == user && !name.is_empty())?;
            Some((id, name.clone()))
        });

        in_loaded.into_iter().chain(in_stubs).min().map(|(_, name)| name)
    }
}

impl Node {
    /// A version may be saved, and added to a further album as a file. Only its own album then tells which photo it shows.
    fn add_covered_versions(&self, stubs: &mut [(AlbumId, Stub)]) {
        let covered: BTreeSet<Likeness> =
            stubs.iter().flat_map(|(_, stub)| &stub.covered_photos).copied().collect();
        if covered.is_empty() {
            return;
        }

        for (id, stub) in stubs {
            let Some(album) = self.engine.album(id) else { continue };
            for (_, image, _) in album.versions_from(BlobHash([0; 32])) {
                if image.version.is_some_and(|version| covered.contains(&Likeness::File(version.source))) {
                    stub.covered_photos.insert(Likeness::File(image.hash));
                }
            }
        }
    }

    /// Called at a clean end.
    pub(crate) fn write_stubs(&self) {
        let mut albums: Vec<(AlbumId, Stub)> =
            self.left_out.iter().map(|(id, stub)| (id, stub.clone())).collect();
        if albums.len() + self.engine.all_albums().count() < 2 {
            return;
        }

        // During a large edit the database has ops that the album in memory lacks.
        let settled = self.engine.all_albums().filter(|album| !self.handle.edit_turns.is_writing(album.id()));
        albums.extend(settled.filter_map(|album| Some((album.id(), Stub::of(self, album)?))));
        if albums.iter().map(|(_, stub)| stub.history_size).sum::<usize>() < left_out_history_min() {
            return;
        }

        self.add_covered_versions(&mut albums);

        let whole_at_ms = if self.handle.is_partly_loaded() { self.left_out.whole_at_ms } else { clock_ms() };
        let json = serde_json::to_vec(&StubFile { whole_at_ms, albums }).expect("plain data has a JSON text");
        let bytes = [&blake3::derive_key(FORMAT, &json)[..], &json[..]].concat();

        if self.home.checkpoint(&FILE_ID.0).as_ref() != Some(&bytes)
            && let Err(error) = self.home.keep_checkpoint(&FILE_ID.0, &bytes)
        {
            tracing::info!("the stubs of the albums are not written: {error}");
        }
    }
}
