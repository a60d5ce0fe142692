//! `POST api/talk/HASH`: reads and writes the comments and hearts of a link's guests.

use crate::stored_files::PathHash;
use crate::stored_files::not_in_album;
use axum::Extension;
use axum::body::{Body, to_bytes};
use axum::extract::State;
use serde::Deserialize;
use tokio::time::timeout;

use crate::GalleryState;
use crate::limits::{CHANGE_WAIT, GUEST_TALK_BYTES_MAX};
use crate::responses::{Outcome, json_response, usage_failure};
use cli::api::{Code, Failure, GuestDeed, GuestTalk, Secret};
use cli::sharing::Guest;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Sent {
    browser: Secret,
    deed: Option<GuestDeed>,
}

pub(crate) async fn talk(
    State(gallery): GalleryState,
    Extension(guest): Extension<Guest>,
    PathHash(hash): PathHash,
    body: Body,
) -> Outcome {
    let refusal = |code, why| Failure::new(code, why, "ask whoever sent it");
    guest.comments_left.ok_or_else(|| refusal(Code::Denied, "this link does not let you comment"))?;
    let bytes = timeout(CHANGE_WAIT, to_bytes(body, GUEST_TALK_BYTES_MAX)).await.ok().and_then(Result::ok);
    let sent = bytes.and_then(|bytes| serde_json::from_slice::<Sent>(&bytes).ok());
    let Sent { browser, deed } = sent.ok_or_else(|| usage_failure("this is no comment"))?;
    if matches!(deed, Some(GuestDeed::Comment { .. } | GuestDeed::Heart { .. })) {
        // It waits here, and not with a thread of its own for the record's lock.
        let (_permit, id) = (gallery.change_permits.acquire().await, guest.id.clone());
        let charged = gallery.guard.records.change(move |record| {
            let left =
                record.guests.iter_mut().find(|it| it.id == id).and_then(|it| it.comments_left.as_mut());
            Ok(left.filter(|left| **left > 0).map(|left| *left -= 1))
        });
        let charged = charged.await.map_err(|_| refusal(Code::Busy, "this cannot be stored now"))?;
        charged.ok_or_else(|| refusal(Code::TooLarge, "this link takes no more comments"))?;
    }
    let Guest { album, id: link, maker, .. } = guest;
    let album = album.ok_or_else(not_in_album)?;
    Ok(json_response(gallery.node.ask(GuestTalk { album, link, maker, hash, browser, deed }).await))
}
