//! Has one part (some rows of a filtered picture) made by one device. The dispatcher runs each [`AssignedPart`] as a task, in one of
//! three ways: `make_here`, `make_for_stage` or `make_remotely`. The task reports its progress and its end to the dispatcher, which
//! aborts it if the part is no longer needed.
//!
//! Another device answers a request with some frames of progress, then the number of bytes, then the pixels. It may lie, so the
//! dispatcher has some answers checked, by a second task (`check`).

use std::ops::Range;
use std::sync::Arc;

use crdt::id::{BlobHash, PublicKey};
use filters::{FilterError, Raster};
use rand::Rng as _;
use shared_work::{AnswerFrame, Event, PartId, RefusalCode, RowsRequest};
use tokio::sync::{Mutex, mpsc};
use tokio::time::timeout;
use versions::VersionError;

use super::MadePart;
use super::wanted_picture::WantedPicture;
use crate::run::Handle;
use crate::together::limits::SILENCE_MAX;
use crate::together::result_rows::copy_rows;

/// Rows that are made here too, to check a part from another device.
const CHECKED_ROWS: u32 = 4;

/// Brings the rows of a part to where the picture is put together. An error means that this machine cannot make them; then no other
/// device is asked.
pub(super) type PartSender = mpsc::UnboundedSender<Result<MadePart, VersionError>>;

/// A part that is to be made.
pub(super) struct WantedPart {
    pub image: BlobHash,
    pub name: String,
    pub picture: Arc<WantedPicture>,
    pub rows: Range<u32>,
    pub sender: PartSender,
}

/// What happened to a part, as its task reports it to the dispatcher.
pub(super) enum PartReport {
    /// Another device has sent these rows. They may be wrong.
    Arrived {
        device: PublicKey,
        part: PartId,
        pixels: Raster,
    },
    /// The rows were made here, or have passed a check.
    Made {
        device: PublicKey,
        part: PartId,
        pixels: Raster,
    },
    Other(Event),
}

/// A part that one device makes.
#[derive(Clone)]
pub(super) struct AssignedPart {
    pub device: PublicKey,
    pub part: PartId,
    pub wanted: Arc<WantedPart>,
    pub report_sender: mpsc::UnboundedSender<PartReport>,
}

impl AssignedPart {
    /// Makes the part on this machine when it has the `turn`. The picture is decoded meanwhile, as a decoder cannot keep all
    /// processors busy.
    pub(super) async fn make_here(self, turn: Arc<Mutex<()>>) {
        let WantedPart { picture, rows, .. } = &*self.wanted;
        let (_turn, decoded) = tokio::join!(turn.lock(), picture.decode());
        if let Err(error) = decoded {
            return self.give_up_picture(error);
        }
        let (this, row_count) = (self.clone(), rows.len() as u64);
        let report_rows = move |rows_made| this.report_progress(u64::from(rows_made) * 1000 / row_count);
        match picture.make_rows(rows.clone(), report_rows).await {
            Ok(pixels) => self.report_made(pixels),
            Err(error) => self.give_up_picture(error),
        }
    }

    /// Makes a part of a stage's result (the picture that members have voted for) on this machine. The service that makes rows for
    /// others does it, so that devices that ask get the same rows without a second effort. While the service is busy, this waits.
    pub(super) async fn make_for_stage(self, node: Handle, request: RowsRequest) {
        let WantedPart { picture, rows, .. } = &*self.wanted;
        let service = node.with(|node| node.helper_service.clone()).await;
        let bytes = match service {
            Ok(service) => service.make_own_stage_rows(node, request, picture.recipe.clone()).await,
            Err(_) => None,
        };
        let whole_bytes = bytes.filter(|bytes| bytes.len() as u64 == picture.result.count_bytes(rows));
        match whole_bytes.and_then(|bytes| picture.result.read_rows(rows, bytes.to_vec()).ok()) {
            Some(pixels) => self.report_made(pixels),
            None => self.give_up_picture(FilterError::Cancelled.into()),
        }
    }

    /// Has another device make the part.
    pub(super) async fn make_remotely(self, node: Handle, request: RowsRequest) {
        let (device, part) = (self.device, self.part);
        match self.request_rows(&node, request).await {
            Ok(pixels) => self.send(PartReport::Arrived { device, part, pixels }),
            Err(HelperError::WrongSize) => self.report(Event::WrongResult { device }),
            Err(HelperError::Busy) => self.report(Event::DeviceBusy { device, part }),
            Err(HelperError::Failed) => self.report(Event::PartFailed { device, part }),
        }
    }

    /// Asks the device for the rows and reads them. Fails if there are more or fewer than expected, or if the device falls silent.
    async fn request_rows(&self, node: &Handle, request: RowsRequest) -> Result<Raster, HelperError> {
        let (result, rows) = (self.wanted.picture.result, &self.wanted.rows);
        let net = node.with(|node| node.net.clone()).await.ok().flatten().ok_or(HelperError::Failed)?;
        let answer = timeout(SILENCE_MAX, net.request(self.device, request.encode())).await;
        let mut frames = answer.map_err(|_| HelperError::Failed)?.map_err(|_| HelperError::Failed)?;
        let mut next_frame = async || match timeout(SILENCE_MAX, frames.next()).await {
            Ok(Some(Ok(frame))) => Ok(frame),
            _ => Err(HelperError::Failed),
        };
        let pixel_bytes = loop {
            match AnswerFrame::read(&next_frame().await?) {
                Some(AnswerFrame::Progress(thousandths)) => self.report_progress(thousandths),
                Some(AnswerFrame::PixelBytes(pixel_bytes)) => break pixel_bytes,
                Some(AnswerFrame::Refused(refusal)) if refusal.code == RefusalCode::Busy => {
                    return Err(HelperError::Busy);
                }
                Some(AnswerFrame::Refused(refusal)) => {
                    let (device, message) = (self.device.hex(), terminal::clean(&refusal.message));
                    tracing::info!("{device} does not help: {message}");
                    return Err(HelperError::Failed);
                }
                None => return Err(HelperError::Failed),
            }
        };
        let expected_bytes = result.count_bytes(rows);
        if pixel_bytes != expected_bytes {
            return Err(HelperError::WrongSize);
        }
        let mut pixels = Vec::with_capacity(expected_bytes as usize);
        while (pixels.len() as u64) < expected_bytes {
            let frame = next_frame().await?;
            node.blob_traffic.received(self.device, frame.len());
            if frame.is_empty() || (pixels.len() + frame.len()) as u64 > expected_bytes {
                return Err(HelperError::WrongSize);
            }
            pixels.extend(frame);
            // In thousandths: all rows are made, and some are still on their way.
            self.report_progress(999);
        }
        result.read_rows(rows, pixels).map_err(|_| HelperError::WrongSize)
    }

    /// Checks the `pixels` that another device has sent: some of their rows, chosen at random, are made here too.
    pub(super) async fn check(self, pixels: Raster) {
        let count = CHECKED_ROWS.min(pixels.height);
        let first = rand::thread_rng().gen_range(0..=pixels.height - count);
        let first_of_picture = self.wanted.rows.start + first;
        match self.wanted.picture.make_rows(first_of_picture..first_of_picture + count, |_| ()).await {
            Ok(own) if own.samples == copy_rows(&pixels, first..first + count) => self.report_made(pixels),
            Ok(_) => self.report(Event::WrongResult { device: self.device }),
            Err(error) => self.give_up_picture(error),
        }
    }

    fn send(&self, report: PartReport) {
        // Sending fails only if the work has ended.
        let _ = self.report_sender.send(report);
    }

    fn report(&self, event: Event) {
        self.send(PartReport::Other(event));
    }

    fn report_made(&self, pixels: Raster) {
        self.send(PartReport::Made { device: self.device, part: self.part, pixels });
    }

    fn report_progress(&self, thousandths: u64) {
        self.report(Event::Progress { device: self.device, part: self.part, thousandths });
    }

    /// Ends the work on the whole picture: what this machine cannot make, no other device is asked for. The picture's other parts are
    /// dropped at the next check, as nobody waits for them any more.
    fn give_up_picture(&self, error: VersionError) {
        let _ = self.wanted.sender.send(Err(error));
        self.report(Event::PartDropped { part: self.part });
    }
}

/// Why another device has not made a part.
enum HelperError {
    Busy,
    Failed,
    /// The number of pixels is wrong.
    WrongSize,
}
