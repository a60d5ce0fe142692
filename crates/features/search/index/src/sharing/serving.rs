//! Answers the request `index`: to a device whose user may read the album, with values of the files that the album has now.

use std::time::Duration;

use ::find::exchange::{CAMERA, Request, Summary};
use crdt::id::{AlbumId, PublicKey};
use engine::wire::{RefusalCode, encode_answer};
use messages::Failure;
use net::{Policy as _, Responder};
use siglip::Vector;

use super::subjects::Subject;
use super::{members, survey};
use crate::index;
use crate::index::CameraFacts;
use node::common::blocking;
use node::run::{Handle, Node};

/// How long originals are read before a summary is given, and how many of them are stored together.
const READING_TIME: Duration = Duration::from_secs(2);
const READ_TOGETHER: usize = 16;

pub(crate) fn answer(node: &Node, peer: PublicKey, body: &[u8], mut reply: Responder) {
    let (handle, admitted) = (node.handle.clone(), admit(node, &peer, body));
    platform::tasks::spawn(async move {
        let frame = match admitted {
            Ok((request, is_named)) => look_up(&handle, request, is_named).await.ok()?,
            Err(refusal) => refusal,
        };
        reply.send(&frame).await.ok()?;
        reply.finish().await.ok()
    });
}

/// The request, and for each of its files whether a live entry has it: one in the trash, or purged, has none. Else the refusal.
fn admit(node: &Node, peer: &PublicKey, body: &[u8]) -> Result<(Request, Vec<bool>), Vec<u8>> {
    let request =
        Request::read(body).ok_or_else(|| encode_answer::refused(RefusalCode::Unknown, "unknown request"))?;
    // The answer is the same for an album that is not here, so that nobody can probe for ids.
    let album = node.engine.album(&request.album).filter(|_| node.gate.may_read(peer, &request.album));
    let album = album
        .ok_or_else(|| encode_answer::refused(RefusalCode::Denied, "not an album that you may read here"))?;
    let is_named = request.files.iter().map(|file| album.names_blob(file)).collect();
    Ok((request, is_named))
}

async fn look_up(handle: &Handle, request: Request, is_named: Vec<bool>) -> Result<Vec<u8>, Failure> {
    if request.subject == CAMERA {
        if request.files.is_empty() {
            let _ = tokio::time::timeout(READING_TIME, read_new_originals(handle, request.album)).await;
        }
        look_up_in::<CameraFacts>(handle, request, is_named).await
    } else if request.subject == Vector::name(handle) {
        look_up_in::<Vector>(handle, request, is_named).await
    } else if request.files.is_empty() {
        Ok(request.answer_with_summary(&Summary::default()))
    } else {
        Ok(request.answer_with_values([]))
    }
}

/// Photos that were just added are not read yet. A few are read now, so that they have a place at the asker's first look.
async fn read_new_originals(handle: &Handle, album: AlbumId) -> Result<(), Failure> {
    let mut turn = members(handle).reading.clone().lock_owned().await;
    for files in survey::of::<CameraFacts>(handle, album).await?.unasked.chunks(READ_TOGETHER) {
        index::wake(handle);
        // A task of its own stores them even if the wait ends first. It has the turn, so that there is only one.
        let (handle, files) = (handle.clone(), files.to_vec());
        let read = platform::tasks::spawn(async move {
            index::read_cameras_of(&handle, files).await;
            turn
        });
        let Ok(returned) = read.await else { break };
        turn = returned;
    }
    Ok(())
}

async fn look_up_in<T: Subject>(
    handle: &Handle,
    request: Request,
    is_named: Vec<bool>,
) -> Result<Vec<u8>, Failure> {
    if request.files.is_empty() {
        return Ok(request.answer_with_summary(&survey::of::<T>(handle, request.album).await?.offered));
    }
    let (index, _turn) = (index::of(handle), members(handle).serving.lock().await);
    Ok(blocking(move || {
        let rows = T::table(&index).get(&request.files).into_iter().zip(is_named);
        let offered = rows.map(|(row, is_named)| row.filter(|row| is_named && T::is_passed_on(row.source)));
        request.answer_with_values(offered.map(|row| Some(row?.value?.to_bytes())))
    })
    .await)
}
