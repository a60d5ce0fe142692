//! Answers the requests for invitation codes at the central server (docs/internals/protocol.md §11). `requests.rs` calls one `on_…`
//! method for each.
//!
//! Whoever invites opens a *mailbox*, whose number is the first part of the code. Whoever has the code *knocks* there with a
//! first message, which is a *guess* at the code's secret words. The central asks a device of the inviters to answer, and
//! passes the further messages of this *exchange* back and forth. A code allows only one guess for each person, so a guess is
//! stored before it has any effect.
//!
//! The rules are in the registry, the central's knowledge in memory. `make_change` runs one of its `plan_…` methods on the
//! thread that writes the database, and waits until the change is on the disk.

use crdt::id::AlbumId;
use tokio::sync::oneshot;

use super::{AnswerResult, RequestHandler, ok, ok_without_content};
use crate::proto::{
    Bytes, Code, End, ExchangeId, Failure, MailboxKind, MailboxLookOk, MailboxOpenOk, NO_HINT, SealedBox,
};
use crate::registry::{Change, Letter, Registry};

impl RequestHandler {
    /// Opens a mailbox for `uses` people. It has a box for each device that may answer, with what that device needs for this.
    pub(super) async fn on_mailbox_open(
        &mut self,
        kind: MailboxKind,
        album: Option<AlbumId>,
        boxes: Vec<SealedBox>,
        ttl_ms: u64,
        uses: u32,
        wished_number: Option<u32>,
    ) -> AnswerResult {
        let (id, now) = (self.id, self.hub.core.now_ms());
        // The plan runs on the writer thread, and reports by this channel which number the mailbox got.
        let (number_sender, number_receiver) = oneshot::channel();
        let plan = move |registry: &Registry| {
            let mut change = registry.plan_mailbox(id, (kind, album), boxes, ttl_ms, now)?;
            if let Change::MailboxOpen(row) = &mut change {
                row.for_people(uses)?;
                row.number = registry.free_number(wished_number).unwrap_or(row.number);
                let _ = number_sender.send(row.number);
            }
            Ok(Some(change))
        };
        self.make_change(plan).await?;
        let number = number_receiver
            .await
            .map_err(|_| Failure::new(Code::Internal, "the mailbox has no number", NO_HINT))?;
        ok(&MailboxOpenOk { number, uses })
    }

    pub(super) async fn on_mailbox_close(&self, number: u32) -> AnswerResult {
        let (id, now) = (self.id, self.hub.core.now_ms());
        self.make_change(move |registry| registry.plan_close(id, number, now)).await
    }

    pub(super) fn on_mailboxes(&self) -> AnswerResult {
        let now = self.hub.core.now_ms();
        ok(&self.hub.core.lock().registry.mailboxes(self.id, now)?)
    }

    /// Says what a code is for, without using it up.
    pub(super) fn on_mailbox_look(&self, number: u32) -> AnswerResult {
        let now = self.hub.core.now_ms();
        let kind = self.hub.core.lock().registry.look(self.address, number, now)?;
        ok(&MailboxLookOk { kind })
    }

    /// Checks the rate limits, stores the guess, and then begins the exchange.
    pub(super) async fn on_knock(&mut self, number: u32, body: Bytes) -> AnswerResult {
        let (id, now) = (self.id, self.hub.core.now_ms());
        self.hub.core.lock().registry.count_knock(id, self.address, (number, &body), now)?;
        let planned_body = body.clone();
        // The guess must be stored before any device is asked to answer it, in case the central stops.
        self.make_change(move |registry| registry.plan_knock(id, number, &planned_body, now)).await?;
        let exchange = ExchangeId(rand::random());
        let now = self.hub.core.now_ms();
        let mut state = self.hub.core.lock();
        let (answer, deliveries) = state.registry.knock(id, self.address, (number, body), exchange, now)?;
        state.deliver_pushes(&deliveries);
        state.wake_timers();
        ok(&answer)
    }

    /// Passes a message of an exchange on to the other side. `end` is set in the last one.
    pub(super) async fn on_mail(
        &mut self,
        exchange: ExchangeId,
        body: Bytes,
        end: Option<End>,
    ) -> AnswerResult {
        let letter = {
            let now = self.hub.core.now_ms();
            let mut state = self.hub.core.lock();
            let letter = state.registry.mail(self.id, exchange, body, end, now)?;
            state.wake_timers();
            letter
        };
        let deliveries = match letter {
            Letter::Pass(deliveries) => deliveries,
            // Who gets this answer has used their guess. That must be stored first, in case the central stops.
            Letter::Answer { guess_id, deliveries } => {
                self.make_change(move |registry| Ok(registry.plan_answer(guess_id))).await?;
                deliveries
            }
            Letter::Last { guess_id, end, deliveries } => {
                self.make_change(move |registry| Ok(registry.plan_end(guess_id, end))).await?;
                self.make_change(move |registry| Ok(registry.plan_proof(guess_id))).await?;
                deliveries
            }
        };
        self.hub.core.lock().deliver_pushes(&deliveries);
        ok_without_content()
    }
}
