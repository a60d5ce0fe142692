//! Answers the requests of one client of the central server (docs/internals/protocol.md §8).
//!
//! The task of a connection (`connection.rs`) passes each frame to [`RequestHandler::on_frame`], which decodes it and calls the
//! `on_…` method for its kind. Those methods are in `account`, `directory`, `member_ops` and `mailboxes`. Each request has a *cost*, usually 1, by
//! which the task limits how fast it reads further requests.

mod account;
mod directory;
mod mailboxes;
mod member_ops;
mod refusals;
#[cfg(test)]
mod tests;

use std::net::IpAddr;
use std::time::SystemTime;

use serde::Serialize;
use serde_json::value::RawValue;

use self::account::HalfDoneRequest;
use crate::hub::Hub;
use crate::proto::{Answer, Ask, Code, Failure, HelloOk, NO_HINT, Nonce, Request, VERSION};
use crate::registry::{Change, Registry, SessionId, refusal_of_stranger};

/// Answers the requests of one connection.
pub(crate) struct RequestHandler {
    /// What all connections share: the central's knowledge (the registry), and the way to its database.
    hub: Hub,
    /// The connection's number.
    id: SessionId,
    address: IpAddr,
    /// Random for each connection. A device signs it to log in.
    nonce: Nonce,
    /// The first part of a request of two parts, such as a login, if that was the last request.
    half_done: Option<HalfDoneRequest>,
    /// What the last request cost beyond 1, for the limit on the connection's requests.
    extra_cost: u64,
}

/// The content of an answer as JSON, or the refusal.
type AnswerResult = Result<Box<RawValue>, Failure>;

impl RequestHandler {
    pub(crate) fn new(hub: Hub, id: SessionId, address: IpAddr, nonce: Nonce) -> Self {
        Self { hub, id, address, nonce, half_done: None, extra_cost: 0 }
    }

    /// Answers one frame, and returns the answer and the request's cost. `None` if the frame has no readable id, and so
    /// cannot be answered.
    pub(crate) async fn on_frame(&mut self, bytes: &[u8]) -> Option<(Answer, u64)> {
        self.extra_cost = 0;
        let (id, result) = match decode_request(bytes) {
            Ok(request) => (request.id, self.on_ask(request.ask).await),
            Err((id, failure)) => (id?, Err(failure)),
        };
        Some((Answer::new(id, result), 1 + self.extra_cost))
    }

    /// Answers a request, and logs a refusal that concerns the operator.
    async fn on_ask(&mut self, ask: Ask) -> AnswerResult {
        if !matches!(ask, Ask::LoginFinish { .. } | Ask::EscrowOpen { .. }) {
            self.log_unfinished_login();
        }

        let logged_request = self.as_logged_request(&ask);
        let result = self.dispatch(ask).await;
        if let (Some(request), Err(failure)) = (logged_request, &result) {
            self.log_refusal(request, failure);
        }
        result
    }

    async fn dispatch(&mut self, ask: Ask) -> AnswerResult {
        // The second part of a request must come right after the first, so any other request in between drops the
        // first.
        let half_done = self.half_done.take();
        self.check_stranger(&ask).await?;

        match ask {
            Ask::Hello { v, .. } => answer_hello(v, self.nonce, self.hub.relay.is_some()),

            // `account.rs`
            Ask::RegisterStart { name, request } => self.on_register_start(name, &request),
            Ask::RegisterFinish { name, upload, cert, sig } => {
                self.on_register_finish(half_done, name, &upload, cert, &sig).await
            }
            Ask::LoginStart { name, request } => self.on_login_start(name, &request),
            Ask::LoginFinish { finalization, cert, sig } => {
                self.on_login_finish(half_done, &finalization, cert, &sig).await
            }
            Ask::Resume { cert, sig, name } => self.on_resume(cert, &sig, name).await,
            Ask::Logout => self.on_logout(),
            Ask::PasswordStart { name, request, cert, sig } => {
                self.on_password_start(name, &request, cert, &sig)
            }
            Ask::PasswordFinish { upload } => self.on_password_finish(half_done, &upload).await,
            Ask::EscrowPut { sealed } => self.on_escrow_put(sealed).await,
            Ask::EscrowOpen { finalization } => self.on_escrow_open(half_done, &finalization),

            // `directory.rs`
            Ask::Lookup { name } => self.on_lookup(&name),
            Ask::Announce { addresses, label } => self.on_announce(addresses, label).await,
            Ask::Devices => self.on_devices(),
            Ask::DeviceRevoke { revocation } => self.on_device_revoke(revocation).await,
            Ask::AlbumPut { list, sig, cert, genesis } => self.on_album_put(list, sig, cert, genesis).await,
            Ask::Albums { after } => self.on_albums(after),
            Ask::AlbumPeers { album, after } => self.on_album_peers(&album, after),
            Ask::Relay { device } => self.on_relay(&device),

            // `member_ops.rs`
            Ask::MemberOps { album, from } => self.on_member_ops(&album, from),
            Ask::MemberOpsPut { album, ops } => self.on_member_ops_put(album, ops).await,

            // `mailboxes.rs`
            Ask::MailboxOpen { kind, album, boxes, ttl_ms, uses, number } => {
                self.on_mailbox_open(kind, album, boxes, ttl_ms, uses, number).await
            }
            Ask::MailboxClose { number } => self.on_mailbox_close(number).await,
            Ask::Mailboxes => self.on_mailboxes(),
            Ask::MailboxLook { number } => self.on_mailbox_look(number),
            Ask::Knock { number, body } => self.on_knock(number, body).await,
            Ask::Mail { exchange, body, end } => self.on_mail(exchange, body, end).await,
        }
    }

    /// A session without an account may try a code, and store nothing (`registry/strangers.rs`).
    async fn check_stranger(&self, ask: &Ask) -> Result<(), Failure> {
        let id = self.id;
        let is_stranger = || self.hub.core.lock().registry.is_stranger(id);
        if is_stranger() {
            self.make_change(move |registry| Ok(registry.plan_listed(id))).await?;
        }

        match ask {
            Ask::RegisterStart { .. } | Ask::RegisterFinish { .. } | Ask::Resume { .. } | Ask::Logout => {
                Ok(())
            }
            // A device asks these in each session.
            Ask::Lookup { .. }
            | Ask::Announce { .. }
            | Ask::Devices
            | Ask::Albums { .. }
            | Ask::Mailboxes => Ok(()),
            Ask::MailboxLook { .. } | Ask::Knock { .. } | Ask::Mail { .. } => Ok(()),
            _ if is_stranger() => Err(refusal_of_stranger()),
            _ => Ok(()),
        }
    }

    /// Runs `plan` on the thread that writes the database, and waits until the change that it returns is made. The answer has
    /// no content.
    async fn make_change<F>(&self, plan: F) -> AnswerResult
    where
        F: FnOnce(&Registry) -> Result<Option<Change>, Failure> + Send + 'static,
    {
        self.hub.make_change(self.id, plan).await?;
        ok_without_content()
    }
}

fn decode_request(bytes: &[u8]) -> Result<Request, (Option<u64>, Failure)> {
    let request = Request::decode(bytes).map_err(|(id, error)| (id, Failure::usage(error.to_string())))?;
    // serde accepts more than the rule for messages allows (docs/internals/protocol.md §1), so that is checked as well.
    let text = std::str::from_utf8(bytes).map_err(|error| error.to_string());
    match text.and_then(|text| crdt::text::check(text).map_err(|error| error.to_string())) {
        Ok(()) => Ok(request),
        Err(error) => Err((Some(request.id), Failure::usage(error))),
    }
}

/// Answers `hello`, which must be the first request of a connection.
pub(crate) fn answer_hello(v: u64, nonce: Nonce, is_relay: bool) -> AnswerResult {
    if v != VERSION {
        return Err(Failure::new(
            Code::Usage,
            format!("this central speaks version {VERSION}, not {v}"),
            "use programs of the same version",
        ));
    }
    let server = concat!("calotype-central ", env!("CARGO_PKG_VERSION")).to_owned();
    ok(&HelloOk { v: VERSION, server, nonce, now_ms: wall_clock_ms(), relay: is_relay })
}

/// The time of this machine's clock, in milliseconds since 1970. `None` if the clock shows an earlier time.
pub(crate) fn wall_clock_ms() -> Option<u64> {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).ok()?;
    u64::try_from(since.as_millis()).ok()
}

/// The answer to a request that succeeded, and of which the client wants to know nothing else.
fn ok_without_content() -> AnswerResult {
    ok(&serde_json::Map::new())
}

fn ok<T: Serialize>(value: &T) -> AnswerResult {
    serde_json::value::to_raw_value(value).map_err(|error| {
        Failure::new(Code::Internal, format!("the answer cannot be written: {error}"), NO_HINT)
    })
}
