//! Answers a device that asks this machine to make some rows of a filtered image.
//!
//! [`Node::serve_rows`] checks the request and takes it into the queue, or refuses it. A task then has the rows made
//! (`making.rs`). It sends frames of progress meanwhile, then the number of bytes, then the pixels.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crdt::fact::Role;
use crdt::id::{BlobHash, PublicKey};
use filters::Recipe;
use net::{Policy as _, Responder};
use shared_work::{AnswerFrame, Refusal, RowsRequest};
use tokio::time::interval;

use super::making::{Purpose, RowsTask, make_rows};
use super::queue::QueuedPart;
use super::{HelperService, denied};
use crate::run::{Handle, Node};
use crate::together::limits::{FRAME_BYTES, PROGRESS_INTERVAL};

impl Node {
    /// Answers a peer that asks for rows.
    pub(crate) fn serve_rows(&mut self, peer: PublicKey, body: &[u8], responder: Responder) {
        let accepted = self.accept_request(peer, body);
        let handle = self.handle.clone();
        platform::tasks::spawn(async move {
            match accepted {
                Ok((task, queued_part)) => {
                    let service = queued_part.service.clone();
                    send_rows(queued_part, handle, task, responder).await;
                    service.free_last_picture().await;
                }
                Err(refusal) => send_refusal(responder, refusal).await,
            }
        });
    }

    fn accept_request(&self, peer: PublicKey, body: &[u8]) -> Result<(RowsTask, QueuedPart), Refusal> {
        let request = RowsRequest::read(body).ok_or_else(|| denied("the request is not understood"))?;
        let task = self.check_request(peer, request)?;
        let queued_part = HelperService::queue_part(&self.helper_service, peer)?;
        Ok((task, queued_part))
    }

    /// Checks whether this device may have these rows made here.
    fn check_request(&self, peer: PublicKey, request: RowsRequest) -> Result<RowsTask, Refusal> {
        // The same answer for every reason, so that nobody learns which albums and images are here.
        let nothing = || denied("nothing is made for you here");
        let user = self.known_devices.get(&peer).map(|known| known.certificate.user()).ok_or_else(nothing)?;
        let album = self.engine.album(&request.album).ok_or_else(nothing)?;
        let may_ask = self.config.share_work && self.gate.may_read(&peer, &request.album);
        let is_image_here =
            |image: &BlobHash| !album.images_of_blob(image).is_empty() && self.engine.is_here(image);
        // On a stage, members vote on a style (a recipe) for an image. The result is made for all members, also for viewers.
        let show = self.stages.of(&request.album).and_then(|stage| stage.show());
        let is_stage_result = show.is_some_and(|show| {
            show.image == request.image && show.style.as_deref() == Some(&request.recipe)
        });
        let has_right = self.engine.members(album).may(&user, Role::Contributor) || is_stage_result;
        if !may_ask || !has_right || !is_image_here(&request.image) {
            return Err(nothing());
        }
        let recipe: Recipe = request.recipe.parse().map_err(|_| denied("the recipe is not known here"))?;
        // The rows show the background, so it must be an image that the asker may see.
        if recipe.background_file().is_some_and(|file| !is_image_here(&BlobHash(file))) {
            return Err(nothing());
        }
        let purpose = if is_stage_result { Purpose::StageResult } else { Purpose::Version };
        Ok(RowsTask { request, recipe, purpose })
    }
}

/// Makes the rows and sends them, and meanwhile how much is made. If the asker is gone, the work stops soon.
async fn send_rows(queued_part: QueuedPart, handle: Handle, task: RowsTask, mut responder: Responder) {
    let thousandths = Arc::new(AtomicU64::new(0));
    let making = make_rows(queued_part.service.clone(), handle.clone(), task, thousandths.clone());
    tokio::pin!(making);
    let mut progress_timer = interval(PROGRESS_INTERVAL);
    let made = loop {
        tokio::select! {
            made = &mut making => break made,
            _ = progress_timer.tick() => {
                let progress = AnswerFrame::Progress(thousandths.load(Ordering::Relaxed));
                if responder.send(&progress.encode()).await.is_err() {
                    return;
                }
            }
        }
    };
    let bytes = match made {
        Ok(bytes) => bytes,
        Err(refusal) => return send_refusal(responder, refusal).await,
    };
    let sending = async {
        responder.send(&AnswerFrame::PixelBytes(bytes.len() as u64).encode()).await?;
        for frame in bytes.chunks(FRAME_BYTES) {
            responder.send(frame).await?;
            handle.blob_traffic.sent(queued_part.device, frame.len());
        }
        responder.finish().await
    };
    if let Err(error) = sending.await {
        tracing::debug!("rows for another device: {error}");
    }
}

async fn send_refusal(mut responder: Responder, refusal: Refusal) {
    if responder.send(&AnswerFrame::Refused(refusal).encode()).await.is_ok() {
        let _ = responder.finish().await;
    }
}
