//! Makes and sends the files of an item. Pictures and films are written anew, so none of their metadata gets out.

use std::io::{Read as _, Seek as _, SeekFrom};
use std::ops::ControlFlow;
use std::path::Path;
use std::time::Instant;

use codec::FilmChanges;
use decoder::explain::{self, ExplainedError as _};
use decoder::{Decoding, PictureRows, RowsPiece, Series};
use filters::{Raster, Recipe, Samples, Shape};
use metadata::NameMask;
use publish_format::{FILM_PIECE_BYTES, Keys, Made, PIECE_BYTES, Sealed, Source, Step, send_piece};
use rand::rngs::OsRng;
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::sync::Mutex;

use crate::edition::Edition;
use crate::space::WebSpace;
use albums_commands::images::export_web::making::{Fetcher, LARGE_SIDE, SMALL_SIDE};
use albums_commands::images::finished::{FileRecipient, Finishing};
use albums_commands::images::purpose::ExportPurpose;
use albums_commands::images::sent_film::SentFilm;
use albums_commands::images::turning::turned;
use commands_core::common::transfers;
use commands_core::prelude::*;

/// Pictures with more pixels are decoded one at a time in the whole process, and shrunk while they arrive.
const MANY_PIXELS: u64 = 3_000_000;
static LARGE_DECODING: Mutex<()> = Mutex::const_new(());

pub(super) struct Maker {
    node: Handle,
    fetcher: Fetcher,
    decoders: Series,
    space: WebSpace,
    keys: Keys,
    /// Closed when the work is to stop.
    running: ProgressSender,
}

impl Maker {
    pub(crate) fn new(node: &Handle, space: WebSpace, keys: Keys, running: ProgressSender) -> Self {
        let (fetcher, decoders) = (Fetcher::new(node.clone(), running.clone()), node.decoder.series());
        Maker { node: node.clone(), fetcher, decoders, space, keys, running }
    }

    /// Leaves out the steps that cannot be taken now. Errors: only those that all further items would meet too.
    pub(crate) async fn make(&self, name: &str, steps: &[Step]) -> Result<Vec<(Source, Made)>> {
        let (mut results, mut has_pictures) = (Vec::new(), false);
        for step in steps {
            if has_pictures && matches!(step, Step::Preview { .. }) {
                continue;
            }
            let found = match step {
                Step::RenewedPreview { file, .. } => search_index::index::renewed_preview(&self.node, file),
                _ => self.fetcher.fetch(step.file(), name).await?,
            };
            let Some(mut path) = found else { continue };
            if matches!(step, Step::Preview { .. }) {
                path = self.renewed_preview(steps).unwrap_or(path);
            }
            let (made, sources) =
                (Box::pin(self.take(*step, path)).await, step.sources().into_iter().map(|it| it.1));
            match made? {
                Ok(made) => {
                    has_pictures |= matches!(step, Step::Pictures { .. } | Step::RenewedPreview { .. });
                    results.extend(sources.zip(made));
                }
                Err(failure)
                    if matches!(failure.code, Code::Busy | Code::Internal | Code::DiskFull)
                        || failure.cause() == Some(&Cause::OutOfTime) =>
                {
                    tracing::warn!("not published yet: {failure}");
                }
                Err(failure) => results.extend(sources.map(|it| (it, Made::Unfit(failure.message.clone())))),
            }
        }
        transfers::end_use(&self.node, steps.iter().map(|step| step.file()).collect());
        Ok(results)
    }

    /// The preview that this computer has made in place of the album's outdated one, for the photo or film of these steps.
    fn renewed_preview(&self, steps: &[Step]) -> Option<PathBuf> {
        let original = steps.iter().find(|step| matches!(step, Step::Pictures { .. } | Step::Film { .. }))?;
        search_index::index::renewed_preview(&self.node, &original.file())
    }

    /// The inner failure is the file's own.
    async fn take(&self, step: Step, path: PathBuf) -> Result<Result<Vec<Made>>> {
        let jpegs = match step {
            Step::Pictures { turn, pixels, .. } => {
                self.jpegs(path, turn, pixels, &[SMALL_SIDE, LARGE_SIDE]).await
            }
            Step::Preview { turn, .. } | Step::RenewedPreview { turn, .. } => {
                self.jpegs(path, turn, 0, &[SMALL_SIDE]).await
            }
            Step::Original { with_names, edition, .. } => {
                let edition = Edition(edition);
                let source = path.clone();
                match blocking(move || mask_of(&source, edition.is_edit(), with_names)).await {
                    Ok(mask) if edition.turn() != 0 => {
                        return Box::pin(self.send_turned(path, mask, edition.turn())).await;
                    }
                    // Whoever allows originals has asked for the files with their places.
                    Ok(mask) => {
                        return self
                            .send_file(&path, ExportPurpose::OWN_PICTURE, 0, PIECE_BYTES, mask, None)
                            .await;
                    }
                    Err(error) => {
                        Err(Failure::new(Code::Damaged, format!("the original may tell names: {error}"), ""))
                    }
                }
            }
            Step::Film { file, format } => match self.playing_copy(file, path, format).await {
                Ok((copy, duration_ms)) => {
                    let (purpose, mask) =
                        (ExportPurpose::ForOthers { keeps_place: false }, NameMask::default());
                    return self
                        .send_file(copy.path(), purpose, 0, FILM_PIECE_BYTES, mask, duration_ms)
                        .await;
                }
                Err(failure) => Err(failure),
            },
        };
        let mut made = Vec::new();
        for jpeg in jpegs.as_deref().unwrap_or_default() {
            let file = Sealed::new(jpeg.len() as u64, PIECE_BYTES, &mut OsRng);
            made.push(self.send(file, jpeg.as_slice(), Default::default(), None).await?);
        }
        Ok(jpegs.map(|_| made))
    }

    async fn send_file(
        &self,
        path: &Path,
        purpose: ExportPurpose,
        turn: u16,
        piece: u64,
        mask: NameMask,
        duration_ms: Option<u64>,
    ) -> Result<Result<Vec<Made>>> {
        let stored = path.to_owned();
        let changes = match blocking(move || SentFilm::find_changes(&stored, purpose, turn)).await {
            Ok(changes) => changes,
            Err(refusal) => return Ok(Err(refusal)),
        };

        let content = tokio::fs::File::open(path).await.map_err(disk_failure)?;
        let size = content.metadata().await.map_err(disk_failure)?.len();
        let file = Sealed::new(size, piece, &mut OsRng);
        unless_too_large(self.send(file, content, (mask, changes), duration_ms).await)
    }

    async fn send_turned(&self, path: PathBuf, mask: NameMask, turn: u16) -> Result<Result<Vec<Made>>> {
        // A video states its turn in its headers, so it need not be in memory.
        let file = path.clone();
        let head = blocking(move || explain::read_head(&file).unwrap_or_default()).await;
        if codec::UndecodedMedia::sniff(&head).is_some_and(codec::UndecodedMedia::is_film) {
            return self.send_file(&path, ExportPurpose::OWN_PICTURE, turn, PIECE_BYTES, mask, None).await;
        }

        let bytes = match self.turned_file(path, mask, turn).await {
            Ok(bytes) => bytes,
            Err(failure) => return Ok(Err(failure)),
        };

        let file = Sealed::new(bytes.len() as u64, PIECE_BYTES, &mut OsRng);
        unless_too_large(self.send(file, bytes.as_slice(), Default::default(), None).await)
    }

    async fn turned_file(&self, path: PathBuf, mask: NameMask, turn: u16) -> Result<Vec<u8>> {
        let _alone = LARGE_DECODING.lock().await;
        let bytes_max = self.node.decoder.limits().codec.file_bytes_max;
        let mut bytes = blocking(move || explain::read_picture_file(&path, bytes_max)).await?;

        // The mask has positions in the stored file, so it comes first.
        mask.apply(0, &mut bytes);

        let Some(finishing) = Finishing::turning(&bytes, turn) else { return Ok(bytes) };
        Ok(finishing.finish(&self.node.decoder, bytes, FileRecipient::Outsider).await?.bytes)
    }

    /// Seals and sends content, with one piece in memory.
    async fn send(
        &self,
        file: Sealed,
        mut content: impl AsyncRead + Unpin,
        (mask, changes): (NameMask, FilmChanges),
        duration_ms: Option<u64>,
    ) -> Result<Made> {
        let unread = |error| {
            Failure::new(Code::Damaged, format!("cannot read a file of the album: {error}"), "calotype fsck")
        };

        for (number, piece) in file.pieces().into_iter().enumerate() {
            let mut plain = vec![0; piece.plain_bytes as usize];
            content.read_exact(&mut plain).await.map_err(unread)?;
            let start = number as u64 * file.piece;
            mask.apply(start, &mut plain);
            changes.apply_to(start, &mut plain);

            if self.running.is_closed() {
                return Err(Failure::new(Code::Busy, "stopped", ""));
            }
            send_piece(&self.space, &self.keys, &piece, plain).await?;
        }
        Ok(Made::Sent { file, duration_ms })
    }

    async fn playing_copy(
        &self,
        film: BlobHash,
        path: PathBuf,
        format: &'static str,
    ) -> Result<(tempfile::NamedTempFile, Option<u64>)> {
        let read = |node: &mut Node| (node.home.path().join("tmp"), node::timeline::film_lengths(node));
        let (folder, lengths) = self.node.with(read).await?;
        let (blobs, running) = (self.node.blobs.clone(), self.running.clone());
        let _turn = album_import::poster::Turn::wait().await;
        blocking(move || {
            let copy = platform::disk::temp_file(&folder).map_err(disk_failure)?;
            let bytes_max =
                platform::disk::space(&folder).map_or(u32::MAX.into(), |it| it.free_bytes / 2).max(1);
            let report = &mut |_, _| {
                if running.is_closed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            };
            video::make_playing_copy(&path, format, copy.path(), bytes_max, report)?;
            Ok((copy, lengths.get(&blobs, film, Instant::now() + Duration::from_secs(60))))
        })
        .await
    }

    async fn jpegs(
        &self,
        path: PathBuf,
        turn: u16,
        pixels: u64,
        sides: &'static [u32],
    ) -> Result<Vec<Vec<u8>>> {
        let (raster, icc) = self.decode_shrunk(path, pixels > MANY_PIXELS).await?;
        blocking(move || {
            let raster = turned(&raster, turn)?;
            let encode = |usual_side: &u32| {
                let side = codec::long_side_for((raster.width, raster.height), *usual_side);
                codec::preview_with_profile(&raster, side, icc.as_deref())
            };
            sides.iter().map(|side| encode(side).map_err(|error| error.failure())).collect()
        })
        .await
    }

    /// A picture that is no larger than a large picture, and its colour profile.
    async fn decode_shrunk(&self, path: PathBuf, is_large: bool) -> Result<(Raster, Option<Vec<u8>>)> {
        let _alone = if is_large { Some(LARGE_DECODING.lock().await) } else { None };
        let file = path.clone();
        let head = blocking(move || explain::read_head(&file).unwrap_or_default()).await;
        if let Some(kind) = codec::UndecodedMedia::sniff(&head).filter(|kind| !kind.is_film()) {
            let picture =
                Box::pin(album_import::poster::decode_still(&self.node.decoder, &path, kind, LARGE_SIDE))
                    .await?;
            return Ok((picture.decoded.raster, picture.decoded.metadata.icc));
        }

        let bytes_max = self.node.decoder.limits().codec.file_bytes_max;
        let bytes = blocking(move || explain::read_picture_file(&path, bytes_max)).await?;
        let mut whole = None;
        if is_large {
            match self.node.decoder.start_decoding(&bytes).await.map_err(|error| error.failure())? {
                Decoding::Whole(picture) => whole = Some(picture),
                Decoding::InRows(mut rows) => {
                    let (icc, runtime) = (rows.metadata.icc.take(), tokio::runtime::Handle::current());
                    if let Some(raster) = blocking(move || shrink_arriving(rows, &runtime)).await {
                        return Ok((raster, icc));
                    }
                }
            }
        }
        let picture = match whole {
            Some(picture) => picture,
            None => self.decoders.decode(&bytes).await.map_err(|error| error.failure())?,
        };
        drop(bytes);
        blocking(move || {
            // The whole of it moves here, with the memory that is reserved for it.
            let picture = picture;
            let codec::Decoded { raster, metadata, .. } = picture.decoded;
            let shrunk = match shrinking(raster.shape()) {
                Some(resize) => resize.apply(&raster, &mut |_| ControlFlow::Continue(())),
                None => Ok(raster),
            };
            Ok((shrunk.map_err(|error| error.failure())?, metadata.icc))
        })
        .await
    }
}

/// A server that takes no files of this size still gets the pictures, so its refusal becomes the file's own failure.
fn unless_too_large(sent: Result<Made>) -> Result<Result<Vec<Made>>> {
    match sent {
        Err(Failure { code: Code::Usage, message, hint, .. }) => {
            Ok(Err(Failure::new(Code::TooLarge, format!("{message}; {hint}"), "")))
        }
        sent => sent.map(|made| Ok(vec![made])),
    }
}

fn mask_of(path: &Path, is_edit: bool, with_names: bool) -> std::io::Result<NameMask> {
    let mut file = std::fs::File::open(path)?;
    let size = file.metadata()?.len();
    let fetch = |start: u64, len: usize| {
        let mut piece = vec![0; len];
        file.seek(SeekFrom::Start(start))?;
        file.read_exact(&mut piece).map(|()| piece)
    };

    match (is_edit, with_names) {
        (true, _) => NameMask::of_edit(size, with_names, fetch),
        (false, true) => Ok(NameMask::default()),
        (false, false) => NameMask::of(size, fetch),
    }
}

fn shrinking(shape: Shape) -> Option<Recipe> {
    let side = codec::long_side_for((shape.width, shape.height), LARGE_SIDE);
    format!("resize:{side}").parse().ok().filter(|_| shape.width.max(shape.height) > side)
}

/// `None` if the picture has to be decoded whole.
fn shrink_arriving(mut rows: PictureRows, runtime: &tokio::runtime::Handle) -> Option<Raster> {
    let shape = Shape { width: rows.probe.width, height: rows.probe.height, channels: rows.channels };
    let (mut filter, mut shrunk) = (shrinking(shape)?.for_rows(shape, None).ok()??, Vec::new());
    loop {
        match runtime.block_on(rows.next()).ok()? {
            RowsPiece::Samples(samples) => filter.add(&samples),
            RowsPiece::End { .. } => break,
            RowsPiece::Void => return None,
        }
        while let Some(piece) = filter.next_piece(&mut |_| ControlFlow::Continue(())).ok()? {
            shrunk.extend_from_slice(piece);
        }
    }
    let Shape { width, height, channels } = filter.result_shape();
    Raster::new(width, height, channels, Samples::U8(shrunk)).ok()
}

fn disk_failure(error: std::io::Error) -> Failure {
    Failure::new(Code::Internal, format!("cannot use a file in the home: {error}"), "check its disk")
}
