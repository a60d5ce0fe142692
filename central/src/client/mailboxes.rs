//! The requests of [`Client`] for invitation codes (docs/internals/protocol.md §11). Each method is one request to the central server.
//!
//! A code is a number and secret words. The central knows only the number, which names a *mailbox*.
//!
//! 1. Whoever invites opens the mailbox ([`Client::mailbox_open`]). It holds a *box* for each device that may answer: what that
//!    device needs for this, encrypted for it alone.
//! 2. Whoever has the code *knocks* there with a first message ([`Client::knock`]), and the central asks one of these devices.
//! 3. The two send each other further messages ([`Client::mail`]). All their messages together are an *exchange*.
//!
//! The methods need a *session*, a device that is logged in on this connection, unless they say otherwise.

use crdt::id::AlbumId;

use super::{Client, ClientError};
use crate::proto::{
    Ask, Bytes, End, ExchangeId, KnockOk, MailboxEntry, MailboxKind, MailboxLookOk, MailboxOpenOk,
    MailboxesOk, SealedBox,
};

impl Client {
    /// Opens a mailbox for `ttl_ms` milliseconds, and returns its number. The answer is `Code::Denied` if this user is neither
    /// owner nor curator in the album's list, and `Code::Busy` if there are too many mailboxes. It gets another number than `number`
    /// if that one is taken.
    pub async fn mailbox_open(
        &self,
        number: Option<u32>,
        kind: MailboxKind,
        album: Option<AlbumId>,
        boxes: Vec<SealedBox>,
        ttl_ms: u64,
    ) -> Result<u32, ClientError> {
        let ask = Ask::MailboxOpen { kind, album, boxes, ttl_ms, uses: 1, number };
        Ok(self.0.send_request::<MailboxOpenOk>(ask).await?.number)
    }

    /// Like [`Client::mailbox_open`], for a code that invites `uses` people to an album.
    pub async fn mailbox_open_for_at(
        &self,
        number: Option<u32>,
        uses: u32,
        album: AlbumId,
        boxes: Vec<SealedBox>,
        ttl_ms: u64,
    ) -> Result<MailboxOpenOk, ClientError> {
        let (kind, album) = (MailboxKind::Album, Some(album));
        self.0.send_request(Ask::MailboxOpen { kind, album, boxes, ttl_ms, uses, number }).await
    }

    /// Closes a mailbox of this user. `Code::NotFound` if the number is not that of one.
    pub async fn mailbox_close(&self, number: u32) -> Result<(), ClientError> {
        self.0.send_request_without_result(Ask::MailboxClose { number }).await
    }

    /// This user's mailboxes. Those that have ended stay in the list for a day after their time.
    pub async fn mailboxes(&self) -> Result<Vec<MailboxEntry>, ClientError> {
        Ok(self.0.send_request::<MailboxesOk>(Ask::Mailboxes).await?.mailboxes)
    }

    /// What the code with this number is for. `Code::NotFound` if no such code is open. Needs no session.
    pub async fn mailbox_look(&self, number: u32) -> Result<MailboxKind, ClientError> {
        Ok(self.0.send_request::<MailboxLookOk>(Ask::MailboxLook { number }).await?.kind)
    }

    /// Knocks at a mailbox with the first message of an exchange. The answers come as `Push::Mail`. No session is needed if the
    /// code is for a device. The central refuses with `Code::NotFound` if the mailbox is not open, and with `Code::Busy` and
    /// `retry_after_ms` after too many knocks.
    pub async fn knock(&self, number: u32, body: Vec<u8>) -> Result<KnockOk, ClientError> {
        self.0.send_request(Ask::Knock { number, body: Bytes(body) }).await
    }

    /// Sends a further message of an exchange. `end` says how the exchange ended, if this is the last one.
    /// `Code::NotFound` if the exchange is over or another device has answered it. Whoever knocked needs no session.
    pub async fn mail(
        &self,
        exchange: ExchangeId,
        body: Vec<u8>,
        end: Option<End>,
    ) -> Result<(), ClientError> {
        self.0.send_request_without_result(Ask::Mail { exchange, body: Bytes(body), end }).await
    }
}
