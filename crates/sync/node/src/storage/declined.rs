//! Asks the linked members of an album whether any of them means to fetch some files. One that keeps only previews does not, and
//! then waiting sends nothing.

use crdt::id::{AlbumId, BlobHash, PublicKey};
use engine::wire::{Call, decode_declined, encode_call};
use futures_util::future::join_all;
use net::Net;

use crate::run::{Handle, Node};

/// Most files of one question.
pub const FILES_MAX: usize = engine::limits::HAVE_MAX;

/// Whether members of the album are linked, and each of them declines all of these files.
pub async fn is_declined_by_all(handle: &Handle, album: AlbumId, files: &[BlobHash]) -> bool {
    let read_links = move |node: &mut Node| (node.net.clone(), node.engine.standing(&album));
    let Ok((Some(net), members)) = handle.with(read_links).await else { return false };

    let mut questions = Vec::new();
    for (peer, _) in members {
        questions.push(ask(&net, peer, album, files));
    }
    let answers = join_all(questions).await;

    !answers.is_empty() && answers.into_iter().all(|answer| answer == Some(true))
}

async fn ask(net: &Net, peer: PublicKey, album: AlbumId, files: &[BlobHash]) -> Option<bool> {
    let question = encode_call(&Call::Have { album, blobs: files.to_vec() });
    let frame = super::ask_for_frame(net, peer, question).await?;
    Some(decode_declined(&frame) == vec![true; files.len()])
}
