//! Works out the row of one file. Decoders read the file, and the model's process makes vectors; none of it happens in the node's
//! process but the fingerprint of pixels that a decoder has sent.

use std::sync::Arc;

use crate::Finding;
use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use decoder::explain::ExplainedError as _;
use decoder::{DecodeError, Picture, Series};
use engine::Engine;
use filters::Samples;
use find::duplicates::Fingerprint;
use messages::{Code, Failure};
use parking_lot::Mutex;
use siglip::Vector;

use super::{CameraFacts, Kind, LensFacts, Row, Source, Value, camera_name, keep, keep_bytes};
use node::common::blocking;
use node::run::{Handle, Node};

/// An original without a preview that has more bytes is made small before its pixels are taken.
const SMALL_FILE_BYTES: usize = 64 << 10;
/// Most pixels of a preview. Ours have a sixteenth of this, but a member may have named any file as one.
const PREVIEW_PIXELS_MAX: u64 = 4 << 20;

/// A file whose row can be made here.
#[derive(Clone, Copy)]
pub(super) struct Job {
    pub file: BlobHash,
    /// What is read for it: the file itself, or its preview.
    pub blob: BlobHash,
}

impl Job {
    /// `None` while what it would read is not here.
    pub(super) fn new(engine: &Engine, album: &Album, kind: Kind, file: BlobHash) -> Option<Job> {
        let blob = match kind {
            Kind::Camera | Kind::Lens => engine.is_here(&file).then_some(file),
            Kind::Fingerprint | Kind::Vector => picture_of(engine, album, &file),
        };
        Some(Job { file, blob: blob? })
    }
}

/// The blob here of which a file's fingerprint and vector are made: its preview, so that all members get the same; else the file,
/// if it is a picture.
pub(crate) fn picture_of(engine: &Engine, album: &Album, file: &BlobHash) -> Option<BlobHash> {
    let entries = || album.entries_from(file).map(|(_, image, _)| image).take_while(|it| it.hash == *file);
    let is_picture = || entries().any(|it| it.shape.is_some_and(|shape| shape.media.starts_with("image/")));
    let preview = entries().find_map(|image| image.preview).map(|preview| preview.hash);
    preview.or_else(|| is_picture().then_some(*file)).filter(|blob| engine.is_here(blob))
}

/// Why there is no value.
enum Lack {
    /// The file has none. That is remembered, so that it is not tried again.
    Lasting,
    /// The file was freed a moment ago, or the disk does not give it.
    Passing,
    /// Its decoder was killed or took too long, which may be the machine's fault. Each try is dear.
    UntilRestart,
    /// No other file would fare better.
    OfAllFiles(Failure),
}

impl From<DecodeError> for Lack {
    fn from(error: DecodeError) -> Lack {
        tracing::debug!("a file is not indexed: {error}");
        match error {
            DecodeError::NotStarted(_) => Lack::OfAllFiles(error.failure()),
            DecodeError::Time | DecodeError::Killed(_) => Lack::UntilRestart,
            _ => Lack::Lasting,
        }
    }
}

/// Makes rows for the files of one album, which share their decoders.
pub(super) struct Maker {
    handle: Handle,
    decoders: Series,
    /// What was read along with camera facts, so that no file is read twice.
    lenses: Mutex<Vec<Row<LensFacts>>>,
}

impl Maker {
    pub(super) fn new(handle: &Handle) -> Arc<Maker> {
        let decoders = handle.decoder.with_pixels_max(PREVIEW_PIXELS_MAX).series();
        Arc::new(Maker { handle: handle.clone(), decoders, lenses: Mutex::default() })
    }

    /// `None` if the file cannot be read at the moment.
    pub(super) async fn row(&self, kind: Kind, job: Job) -> Result<Option<Row<Vec<u8>>>, Failure> {
        let put_off = &self.handle.feature::<Finding>().caches.filling.put_off;
        if put_off.lock().contains(&(kind, job.file)) {
            return Ok(None);
        }
        let made = match kind {
            Kind::Camera => self.camera_facts(job).await.map(|it| Value::to_bytes(&it)),
            Kind::Lens => self.facts(job).await.map(|(_, lens)| Value::to_bytes(&lens)),
            Kind::Fingerprint => self.fingerprint(job).await.map(|it| Value::to_bytes(&it)),
            Kind::Vector => self.vector(job).await.map(|it| Value::to_bytes(&it)),
        };
        let row = |value| Ok(Some(Row { file: job.file, value, source: Source::Own }));
        match made {
            Ok(value) => row(Some(value)),
            Err(Lack::Lasting) => row(None),
            Err(Lack::Passing) => Ok(None),
            Err(Lack::UntilRestart) => {
                put_off.lock().insert((kind, job.file));
                Ok(None)
            }
            Err(Lack::OfAllFiles(failure)) => Err(failure),
        }
    }

    /// Stores the lens facts that were read along with camera facts. What cannot be stored is read again when it is needed.
    pub(super) async fn keep_lenses(&self) {
        let rows = std::mem::take(&mut *self.lenses.lock());
        if let Err(failure) = keep(&self.handle, rows).await {
            tracing::info!("lenses are not stored: {failure}");
        }
    }

    async fn camera_facts(&self, job: Job) -> Result<CameraFacts, Lack> {
        let (camera, lens) = self.facts(job).await?;
        self.lenses.lock().push(Row { file: job.file, value: Some(lens), source: Source::Own });
        Ok(camera)
    }

    async fn facts(&self, job: Job) -> Result<(CameraFacts, LensFacts), Lack> {
        let path = self.handle.blobs.path(&job.blob.0).ok_or(Lack::Passing)?;
        let details = self.decoders.shot_details(&path).await.map_err(|_| Lack::Passing)??;
        let lens = LensFacts::new(details.lens.as_deref(), details.is_screenshot);
        let shot = details.shot;
        Ok((CameraFacts::new(shot.degrees, camera_name(shot.make, shot.model).as_deref()), lens))
    }

    async fn fingerprint(&self, job: Job) -> Result<Fingerprint, Lack> {
        let picture = self.picture(job).await?;
        blocking(move || from_samples(&picture, Fingerprint::of)).await.ok_or(Lack::Lasting)
    }

    async fn vector(&self, job: Job) -> Result<Vector, Lack> {
        let picture = self.picture(job).await?;
        let vector = self.handle.feature::<Finding>().model.picture_vector(&picture.decoded.raster).await;
        vector.map_err(|failure| match failure.code {
            Code::TooLarge | Code::NotAnImage => Lack::Lasting,
            _ => Lack::OfAllFiles(failure),
        })
    }

    async fn picture(&self, Job { file, blob }: Job) -> Result<Picture, Lack> {
        let (blobs, decoder) = (self.handle.blobs.clone(), &self.handle.decoder);
        let bytes_max = if blob == file { decoder.limits().codec.file_bytes_max } else { PREVIEW_PIXELS_MAX };
        if blobs.size(&blob.0) > Some(bytes_max) {
            return Err(Lack::Lasting);
        }
        let mut bytes = blocking(move || blobs.read(&blob.0)).await.map_err(|_| Lack::Passing)?;
        if blob == file && bytes.len() > SMALL_FILE_BYTES {
            bytes = decoder.preview(&bytes).await?;
        }
        Ok(self.decoders.decode(&bytes).await?)
    }
}

/// Calls `make` with a picture's samples in 8 bits, its width and its height.
pub(crate) fn from_samples<T>(picture: &Picture, make: fn(&[u8], usize, usize) -> T) -> T {
    let raster = &picture.decoded.raster;
    let of = |samples: &[u8]| make(samples, raster.width as usize, raster.height as usize);
    match &raster.samples {
        Samples::U8(samples) => of(samples),
        Samples::U16(samples) => of(&samples.iter().map(|sample| (sample >> 8) as u8).collect::<Vec<_>>()),
    }
}

/// Makes a file's vector without storing it. `None` if its preview is not here, or cannot be decoded.
pub(crate) async fn compute_vector(
    handle: &Handle,
    album: AlbumId,
    file: BlobHash,
) -> Result<Option<Vector>, Failure> {
    let find_job =
        move |node: &mut Node| Job::new(&node.engine, node.engine.album(&album)?, Kind::Vector, file);
    let Some(job) = handle.with(find_job).await? else { return Ok(None) };
    match Maker::new(handle).vector(job).await {
        Err(Lack::OfAllFiles(failure)) => Err(failure),
        made => Ok(made.ok()),
    }
}

/// Reads the camera facts of originals that are here: of those about to be freed only a member could tell them later. A failure holds
/// nothing up, since freeing must work on a full disk.
pub async fn read_cameras_of(handle: &Handle, files: Vec<BlobHash>) {
    let read = async {
        let (maker, mut rows) = (Maker::new(handle), Vec::new());
        for file in super::filling::lacking(handle, Kind::Camera, files).await {
            rows.extend(maker.row(Kind::Camera, Job { file, blob: file }).await?);
        }
        maker.keep_lenses().await;
        keep_bytes(handle, Kind::Camera, rows).await
    };
    if let Err(failure) = read.await {
        tracing::info!("camera facts are not read: {failure}");
    }
}
