//! The *index*: what is worked out from each file once, so that it can be found. It is a cache in the home, by the file's hash and
//! for all albums together. What is deleted or damaged is absent, and is made anew.
//!
//! | [`Kind`] | made from | for |
//! |---|---|---|
//! | fingerprint | the preview | duplicates |
//! | camera facts | the original's metadata | places, and cameras as words |
//! | lens facts | the same | lenses as words, selfies and screenshots |
//! | vector | the preview, by the model | what is in a picture |
//!
//! `table` stores rows, and `camera_facts` and `lens_facts` have those kinds. `making` works out rows, `filling` finds those that an album lacks, and
//! `spare_time` has that done without being asked. `renewed_previews` keeps previews that stand in for outdated ones.

mod camera_facts;
mod filling;
mod lens_facts;
mod making;
mod renewed_previews;
mod scopes;
mod spare_time;
mod table;

use std::io;
use std::sync::Arc;

use crate::Finding;
use crdt::id::BlobHash;
use find::duplicates::Fingerprint;
use messages::{Code, Failure};
use node::purge::forget_if_purged;
use siglip::Vector;
use store::{CacheTable, Home};

use crate::faces::FaceIndex;
use node::common::blocking;
use node::run::Handle;

pub(crate) use camera_facts::CAMERA_BYTES_MAX;
pub use camera_facts::{CameraFacts, camera_name};
pub use filling::{Coverage, retry_failed, until_stopped, update, update_files};
pub(super) use filling::{FillState, pull_vectors, update_if_few};
pub use find::places::Position;
pub use lens_facts::LensFacts;
pub use making::read_cameras_of;
pub(crate) use making::{compute_vector, from_samples, picture_of};
use renewed_previews::RenewedPreviews;
pub use renewed_previews::keep_renewed_preview;
pub use renewed_previews::renewed_preview;
pub(crate) use scopes::update_files_in;
pub use scopes::update_scope;
pub(crate) use spare_time::{PERIODS_AFTER_FAILURE, run, wake};
use table::Rows;
pub use table::{Row, Source, Table, Value};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Camera,
    Fingerprint,
    Vector,
    Lens,
}

impl Kind {
    /// The quickest first.
    pub const ALL: [Kind; 4] = [Kind::Camera, Kind::Lens, Kind::Fingerprint, Kind::Vector];
}

pub struct Index {
    pub cameras: Table<CameraFacts>,
    pub lenses: Table<LensFacts>,
    pub fingerprints: Table<Fingerprint>,
    /// Those of the model in use. Each model has a table of its own, so that vectors of two are never compared.
    pub vectors: Table<Vector>,
    /// What the second look at two blobs found, in 3 bytes, by a hash of both. It tells nothing of a picture, so purges leave it.
    pub(super) pairs: CacheTable,
    /// These are for each album, and are never shared.
    pub(super) faces: FaceIndex,
    pub previews: RenewedPreviews,
}

impl Index {
    pub(super) fn new(home: &Home, model: &str) -> Index {
        let model = model.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        Index {
            cameras: Table::new(home, "cameras"),
            lenses: Table::new(home, "lenses"),
            fingerprints: Table::new(home, "fingerprints"),
            vectors: Table::new(home, &format!("vectors-{model}")),
            pairs: CacheTable::new(home, "pairs", 3),
            faces: FaceIndex::new(home),
            previews: RenewedPreviews::new(home),
        }
    }

    fn rows(&self, kind: Kind) -> &Rows {
        match kind {
            Kind::Camera => self.cameras.rows(),
            Kind::Lens => self.lenses.rows(),
            Kind::Fingerprint => self.fingerprints.rows(),
            Kind::Vector => self.vectors.rows(),
        }
    }

    /// Removes all traces of these files. The tables of other models go as a whole, since their form is not known.
    pub(crate) fn forget(&self, files: &[BlobHash]) -> io::Result<()> {
        let tables = Kind::ALL.map(|kind| self.rows(kind).stored());
        CacheTable::remove_all_but(&[&tables[..], &[&self.pairs]].concat())?;
        let hashes: Vec<store::Hash> = files.iter().map(|file| file.0).collect();
        tables.iter().try_for_each(|table| table.remove(&hashes))?;
        self.previews.forget(files)?;
        self.faces.forget(files)
    }
}

pub fn of(handle: &Handle) -> Arc<Index> {
    handle.feature::<Finding>().index.clone()
}

/// Stores rows. One of a member never replaces a value that was made here. Fails: `disk_full`.
pub(crate) async fn keep<T: Value>(handle: &Handle, rows: Vec<Row<T>>) -> Result<(), Failure> {
    keep_bytes(handle, T::KIND, rows.into_iter().map(|row| row.map(|value| Some(value.to_bytes()))).collect())
        .await
}

async fn keep_bytes(handle: &Handle, kind: Kind, rows: Vec<Row<Vec<u8>>>) -> Result<(), Failure> {
    if rows.is_empty() {
        return Ok(());
    }
    let files = rows.iter().map(|row| row.file).collect();
    let handle = handle.clone();
    blocking(move || {
        let result = handle.feature::<Finding>().index.rows(kind).put(rows, &handle.blobs);
        forget_if_purged(&handle, files);
        result.map_err(write_failure)
    })
    .await
}

pub fn write_failure(error: io::Error) -> Failure {
    if store::is_full(&error) {
        let hint = "free some space and try again; the albums are unharmed";
        return Failure::new(Code::DiskFull, "the disk is too full for the index of the photos", hint);
    }
    let hint = "delete the folder `index` in the home; it is rebuilt automatically";
    Failure::new(Code::Denied, format!("the index of the photos cannot be written: {error}"), hint)
}

impl Value for Fingerprint {
    const KIND: Kind = Kind::Fingerprint;
    const BYTES_MAX: usize = Fingerprint::BYTES;

    fn to_bytes(&self) -> Vec<u8> {
        Fingerprint::to_bytes(*self).to_vec()
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        Fingerprint::from_bytes(bytes)
    }
}

impl Value for Vector {
    const KIND: Kind = Kind::Vector;
    const BYTES_MAX: usize = Vector::BYTES;

    fn to_bytes(&self) -> Vec<u8> {
        self.as_bytes().to_vec()
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        Vector::from_bytes(bytes)
    }
}
