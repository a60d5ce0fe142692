//! The faces in an album's photos, as this machine has found them. Nothing here writes to an album, or speaks to a member.
//!
//! An album's faces lie in the folder `index/faces/ALBUM` of the home. That folder is also the user's consent: it is made when they
//! turn faces on, nothing is stored without it, and turning them off deletes it.
//!
//! `table` has the faces of one album. `plan` says which photos count, `scanning` has the model look at them, and `sorting` puts
//! the faces beside what members have said.

mod plan;
mod scanning;
mod sorting;
mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::{fs, io};

use crate::Finding;
use crdt::id::{AlbumId, BlobHash};
use faces::{Label, Model};
use messages::{Code, Failure};
use parking_lot::Mutex;
use store::{CacheTable, Home};

use crate::index;
use crate::index::write_failure;
use node::common::blocking;
use node::run::{Handle, Node};
pub(super) use scanning::run;
pub use scanning::scan;
pub use sorting::{OpenFace, OpenGroup, SortedFaces, sort};
pub use table::FaceCounts;
use table::FaceTable;

/// The faces of all albums. Its methods block.
pub(super) struct FaceIndex {
    folder: PathBuf,
    model: Model,
    /// Those that are in memory. The lock also keeps a folder from being deleted while it is written.
    tables: Mutex<BTreeMap<AlbumId, FaceTable>>,
    plans: plan::KeptPlan,
    /// Held during a batch, so that no two look at the same photo.
    turn: tokio::sync::Mutex<()>,
    /// The photos that failed for a cause that may pass. Each try is costly, so they wait for a restart or a command.
    put_off: Mutex<BTreeSet<BlobHash>>,
}

impl FaceIndex {
    pub(super) fn new(home: &Home) -> FaceIndex {
        let (tables, plans, turn) = Default::default();
        FaceIndex {
            folder: CacheTable::folder_in(home).join("faces"),
            model: Model::own(),
            tables,
            plans,
            turn,
            put_off: Mutex::default(),
        }
    }

    fn folder_of(&self, album: AlbumId) -> PathBuf {
        self.folder.join(album.hex())
    }

    /// Those for which faces are on.
    fn albums(&self) -> Vec<AlbumId> {
        let folders = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        folders.filter_map(|folder| AlbumId::from_hex(folder.file_name().to_str()?)).collect()
    }

    /// `None` if faces are off.
    fn with<T>(
        &self,
        album: AlbumId,
        work: impl FnOnce(&mut FaceTable) -> io::Result<T>,
    ) -> io::Result<Option<T>> {
        let (mut tables, folder) = (self.tables.lock(), self.folder_of(album));
        // Taken out, so that it is read anew after a failure.
        let loaded = tables.remove(&album).filter(FaceTable::is_as_stored);
        if !folder.is_dir() {
            return Ok(None);
        }
        let mut table = loaded.map_or_else(|| FaceTable::load(folder.join(self.model.id())), Ok)?;
        let result = work(&mut table)?;
        tables.insert(album, table);
        Ok(Some(result))
    }

    fn turn_off(&self, album: AlbumId) -> io::Result<()> {
        let mut tables = self.tables.lock();
        tables.remove(&album);
        match platform::scratch::remove_folder(self.folder_of(album)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result.and_then(|()| store::sync_user_dir(&self.folder)),
        }
    }

    /// Removes the faces of these files from all albums.
    pub(super) fn forget(&self, files: &[BlobHash]) -> io::Result<()> {
        self.albums()
            .into_iter()
            .try_for_each(|album| self.with(album, |table| table.remove(files)).map(drop))
    }
}

/// Whether this machine looks for faces in an album.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FaceConsent {
    #[default]
    Off,
    On,
    /// By the owner; or the user is no member any more.
    Forbidden,
}

impl FaceConsent {
    /// The failure of what needs faces to be on.
    pub fn refusal(self) -> Failure {
        match self {
            FaceConsent::Forbidden => {
                let hint = "\0/namePerson says who is in a photo without it";
                Failure::new(Code::Denied, "the album's owner does not allow looking for faces", hint)
            }
            _ => Failure::new(
                Code::NotFound,
                "faces are off for this album on this computer",
                "\0/index --faces turns them on",
            ),
        }
    }
}

pub fn model(handle: &Handle) -> &Model {
    &handle.feature::<Finding>().index.faces.model
}

/// Where faces are forbidden, this turns them off. So they stay off when they are allowed again.
pub async fn consent(handle: &Handle, id: AlbumId) -> Result<FaceConsent, Failure> {
    let is_allowed = move |node: &mut Node| {
        let allows = |album: &crdt::Album| !album.forbids_faces() && node.is_listed_in(album);
        node.engine.album(&id).is_some_and(allows) && !node::common::has_quit(node, &id)
    };
    if !handle.with(is_allowed).await? {
        return turn_off(handle, id).await.map(|()| FaceConsent::Forbidden);
    }
    let is_on = in_index(handle, move |index| Ok(index.folder_of(id).is_dir())).await?;
    Ok(if is_on { FaceConsent::On } else { FaceConsent::Off })
}

pub async fn turn_on(handle: &Handle, album: AlbumId) -> Result<(), Failure> {
    in_index(handle, move |index| platform::private::folder().recursive(true).create(index.folder_of(album)))
        .await
}

/// Deletes the album's faces.
pub async fn turn_off(handle: &Handle, album: AlbumId) -> Result<(), Failure> {
    handle.jobs().end(&scanning::background_job(album));
    in_index(handle, move |index| index.turn_off(album)).await
}

/// Deletes all faces that may not be kept: after a ban, or the purge of a file that another album still has. What fails is tried again
/// in spare time.
pub async fn tidy(handle: &Handle) {
    for album in albums(handle).await {
        let _ = plan::current(handle, album).await;
    }
}

/// Returns whether there is such a group.
pub async fn hide(handle: &Handle, album: AlbumId, group: Label, is_hidden: bool) -> Result<bool, Failure> {
    in_table(handle, album, move |table| table.hide(group, is_hidden)).await
}

async fn albums(handle: &Handle) -> Vec<AlbumId> {
    in_index(handle, |index| Ok(index.albums())).await.unwrap_or_default()
}

async fn in_index<T: Send + 'static>(
    handle: &Handle,
    work: impl FnOnce(&FaceIndex) -> io::Result<T> + Send + 'static,
) -> Result<T, Failure> {
    let index = index::of(handle);
    blocking(move || work(&index.faces)).await.map_err(write_failure)
}

/// The only way to an album's faces. Fails unless they are on.
async fn in_table<T: Send + 'static>(
    handle: &Handle,
    album: AlbumId,
    work: impl FnOnce(&mut FaceTable) -> io::Result<T> + Send + 'static,
) -> Result<T, Failure> {
    let consent = consent(handle, album).await?;
    in_index(handle, move |index| index.with(album, work)).await?.ok_or_else(|| consent.refusal())
}
