//! Has one part (some rows of a filtered picture) made by one device. The dispatcher runs each [`AssignedPart`] as a task, in one of
//! three ways: `make_here`, `make_for_stage` or `make_remotely`. The task reports its progress and its end to the dispatcher, which
//! aborts it if the part is no longer needed.
//!
//! Another device answers a request with some frames of progress, then the number of bytes, then the pixels. It may lie, so the
//! dispatcher has some answers checked.

use std::ops::{ControlFlow, Range};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use ::together::{AnswerFrame, Event, PartId, RefusalCode, RowsRequest};
use crdt::id::{BlobHash, PublicKey};
use filters::{FilterError, Raster};
use rand::Rng as _;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::MadePart;
use crate::blobs::blocking;
use crate::run::Handle;
use crate::together::limits::SILENCE_MAX;
use crate::together::prepared_picture::{PreparedPicture, copy_rows};

/// Rows that are made here too, to check a part from another device.
const CHECKED_ROWS: u32 = 4;

/// Brings the rows of a part to where the picture is put together. An error means that this machine cannot make them; then no other
/// device is asked.
pub(super) type PartSender = mpsc::UnboundedSender<Result<MadePart, FilterError>>;

/// A part that is to be made.
pub(super) struct WantedPart {
    pub image: BlobHash,
    pub name: String,
    pub picture: Arc<PreparedPicture>,
    pub rows: Range<u32>,
    pub sender: PartSender,
}

/// What happened to a part, as the task that has it made reports it to the dispatcher.
pub(super) struct PartReport {
    pub event: Event,
    /// The part's rows, if the event says that it is made.
    pub pixels: Option<Raster>,
}

/// A part that one device makes.
pub(super) struct AssignedPart {
    pub device: PublicKey,
    pub part: PartId,
    pub wanted: Arc<WantedPart>,
    pub report_sender: mpsc::UnboundedSender<PartReport>,
}

impl AssignedPart {
    /// Makes the part on this machine, on a blocking thread.
    pub(super) async fn make_here(self) {
        // Cancelled when this future is dropped.
        let cancelled = CancellationToken::new();
        let _cancel_on_drop = cancelled.clone().drop_guard();
        let this = Arc::new(self);
        let this_on_thread = this.clone();
        let make_rows = move || {
            let wanted = &this_on_thread.wanted;
            let row_count = wanted.rows.len() as u64;
            let mut report_progress = |rows_made: u32| {
                this_on_thread.report_progress(u64::from(rows_made) * 1000 / row_count);
                if cancelled.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            };
            wanted.picture.make_rows(wanted.rows.clone(), &mut report_progress)
        };
        // After a panic without a report, the dispatcher would wait for this machine without end.
        let make_or_fail =
            move || catch_unwind(AssertUnwindSafe(make_rows)).unwrap_or(Err(FilterError::Cancelled));
        match blocking(make_or_fail).await {
            Ok(pixels) => this.report_made(pixels),
            Err(error) => this.give_up_picture(error),
        }
    }

    /// Makes a part of a stage's result (the picture that members have voted for) on this machine. The service that makes rows for
    /// others does it, so that devices that ask get the same rows without a second effort. While the service is busy, this waits.
    pub(super) async fn make_for_stage(self, node: Handle, request: RowsRequest) {
        let (picture, rows) = (&self.wanted.picture, &self.wanted.rows);
        let service = node.with(|node| node.helper_service.clone()).await;
        let bytes = match service {
            Ok(service) => service.make_own_stage_rows(node, request, picture.recipe.clone()).await,
            Err(_) => None,
        };
        let whole_bytes = bytes.filter(|bytes| bytes.len() as u64 == picture.count_bytes(rows));
        match whole_bytes.and_then(|bytes| picture.read_rows(rows, bytes.to_vec()).ok()) {
            Some(pixels) => self.report_made(pixels),
            None => self.give_up_picture(FilterError::Cancelled),
        }
    }

    /// Has another device make the part.
    pub(super) async fn make_remotely(self, node: Handle, request: RowsRequest, must_check: bool) {
        let (device, part) = (self.device, self.part);
        match self.request_rows(&node, request).await {
            Ok(pixels) if !must_check || self.are_right(&pixels).await => self.report_made(pixels),
            Ok(_) | Err(HelperError::WrongSize) => self.report(Event::WrongResult { device }),
            Err(HelperError::Busy) => self.report(Event::DeviceBusy { device, part }),
            Err(HelperError::Failed) => self.report(Event::PartFailed { device, part }),
        }
    }

    /// Asks the device for the rows and reads them. Fails if there are more or fewer than expected, or if the device falls silent.
    async fn request_rows(&self, node: &Handle, request: RowsRequest) -> Result<Raster, HelperError> {
        let (picture, rows) = (&self.wanted.picture, &self.wanted.rows);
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
        let expected_bytes = picture.count_bytes(rows);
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
        picture.read_rows(rows, pixels).map_err(|_| HelperError::WrongSize)
    }

    /// Checks some rows of the part, chosen at random, by making them here too.
    async fn are_right(&self, pixels: &Raster) -> bool {
        let count = CHECKED_ROWS.min(pixels.height);
        let first = rand::thread_rng().gen_range(0..=pixels.height - count);
        let their_samples = copy_rows(pixels, first..first + count);
        let wanted = self.wanted.clone();
        let first_of_picture = wanted.rows.start + first;
        let make_rows = move || {
            let rows = first_of_picture..first_of_picture + count;
            wanted.picture.make_rows(rows, &mut |_| ControlFlow::Continue(()))
        };
        // If they cannot be made here, nothing is proved against the other device.
        blocking(make_rows).await.map_or(true, |own_rows| own_rows.samples == their_samples)
    }

    fn report(&self, event: Event) {
        // Sending fails only if the work has ended.
        let _ = self.report_sender.send(PartReport { event, pixels: None });
    }

    fn report_made(&self, pixels: Raster) {
        let event = Event::PartMade { device: self.device, part: self.part };
        let _ = self.report_sender.send(PartReport { event, pixels: Some(pixels) });
    }

    fn report_progress(&self, thousandths: u64) {
        self.report(Event::Progress { device: self.device, part: self.part, thousandths });
    }

    /// Ends the work on the whole picture: what this machine cannot make, no other device is asked for. The picture's other parts are
    /// dropped at the next check, as nobody waits for them any more.
    fn give_up_picture(&self, error: FilterError) {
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

#[cfg(test)]
mod tests {
    use codec::Media;
    use filters::{Channels, Samples};

    use super::*;

    #[tokio::test]
    async fn a_panic_in_a_filter_ends_the_work_on_the_picture() {
        let raster = Raster::new(3, 4, Channels::Gray, Samples::U8(vec![7; 12])).unwrap();
        let file = codec::encode_as(Media::Png, &raster, &codec::Metadata::default()).unwrap().bytes;
        let decoded = codec::decode(&file, &codec::Limits::default()).unwrap();
        let picture = Arc::new(PreparedPicture::new(decoded.into(), "equalize".parse().unwrap()).unwrap());
        let (sender, mut made_parts) = mpsc::unbounded_channel();
        let (report_sender, mut reports) = mpsc::unbounded_channel();
        // No filter is known to panic. An empty part does: its progress is divided by its number of rows.
        let rows = 0..0;
        let wanted = WantedPart { image: BlobHash([1; 32]), name: "a.png".to_owned(), picture, rows, sender };
        let (device, part) = (PublicKey([0; 32]), 1);
        let assigned = AssignedPart { device, part, wanted: Arc::new(wanted), report_sender };
        assigned.make_here().await;
        assert_eq!(made_parts.recv().await.unwrap().err(), Some(FilterError::Cancelled));
        assert_eq!(reports.recv().await.unwrap().event, Event::PartDropped { part });
    }
}
