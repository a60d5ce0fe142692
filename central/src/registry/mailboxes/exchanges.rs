//! Passes messages between somebody who uses an invitation code (the *joiner*) and a device of the inviters (the *responder*),
//! through the central server. Their conversation is an *exchange*. The code's *mailbox* has a *box* for each device that may
//! answer, with what that device needs for this. The central can read neither boxes nor messages.
//!
//! 1. The joiner *knocks* with a first message, a *guess* at the code's words. Once the guess is stored, [`Registry::knock`]
//!    begins the exchange, and asks the first of these devices that is online.
//! 2. If that is silent for [`ANSWER_WAIT_MS`], [`Registry::tick`] asks the next one. [`Registry::came_online`] asks latecomers.
//! 3. The first device that answers becomes the responder. [`Registry::mail`] passes the messages of both sides on.
//! 4. The responder's last message says whether the joiner got in. If it does not come within [`EXCHANGE_MS`], the guess is
//!    *burnt*: used up without success.
//!
//! `exchange_state.rs` has what is remembered of each exchange, in memory only. The methods here send and store nothing themselves:
//! they return [`Delivery`]s, messages with the *sessions* (connections) that are to get them.
//! Times are the registry's own: milliseconds since the central was started.

use std::net::IpAddr;

use crdt::id::PublicKey;

use super::exchange_state::{Exchange, exchange_over};
use super::knocks::Knocker;
use super::{Mailboxes, check_mail, no_code};
use crate::limits::{
    ANSWER_WAIT_MS, EXCHANGE_MS, EXCHANGES_MAX, MAIL_BYTES_MAX, MAILS_PER_EXCHANGE_MAX, OPAQUE_BYTES_MAX,
};
use crate::proto::{Bytes, Code, End, ExchangeId, Failure, KnockOk, NO_HINT, Push};
use crate::registry::{Delivery, GuessId, Registry, Result, SessionId, busy};

/// If there are too many exchanges, after how many milliseconds a client should try again.
const EXCHANGE_RETRY_MS: u64 = 5_000;

impl Registry {
    /// Begins the exchange for a knock whose guess is stored, and asks the first device that may answer. An earlier
    /// exchange about the same guess ends. `number` is that of the mailbox, and `body` is the joiner's first message.
    pub fn knock(
        &mut self,
        session: SessionId,
        address: IpAddr,
        (number, body): (u32, Bytes),
        exchange: ExchangeId,
        now_ms: u64,
    ) -> Result<(KnockOk, Vec<Delivery>)> {
        // `plan_knock` returns what must be written to the database for this knock, so `None` if the guess is there already.
        // It fails if the mailbox has ended meanwhile.
        let is_stored = self.plan_knock(session, number, &body, now_ms)?.is_none();
        if !is_stored {
            return Err(no_code(number));
        }
        let guesser = self.identify_guesser(session, &body);
        let row = &self.mailboxes.rows[&number];
        let nth = row.guesses.iter().position(|guess| guess.by == guesser);
        let guess_id = GuessId { number, nth: nth.ok_or_else(|| no_code(number))? };
        if let Some(earlier_exchange) = self.mailboxes.exchange_about(guess_id) {
            self.mailboxes.exchanges.remove(&earlier_exchange);
        }
        if self.mailboxes.exchanges.len() >= EXCHANGES_MAX {
            return Err(busy("too many codes are being used at once", EXCHANGE_RETRY_MS));
        }
        let row = &self.mailboxes.rows[&number];
        let online = row.boxes.iter().filter(|sealed| self.is_online(&sealed.device)).count();
        let answer = KnockOk { exchange, kind: row.kind, online: online as u32 };
        let knocker = Knocker { address, device: self.device_of(session) };
        let new_exchange = Exchange { joiner: Some(session), ..Exchange::new(guess_id, knocker, body) };
        self.mailboxes.exchanges.insert(exchange, new_exchange);
        Ok((answer, self.ask_next_device(exchange, now_ms)))
    }

    /// Asks the next device that is online and had no turn yet. If there is none, `Registry::came_online` asks those
    /// that come later.
    fn ask_next_device(&mut self, id: ExchangeId, now_ms: u64) -> Vec<Delivery> {
        let Some(exchange) = self.mailboxes.exchanges.get(&id) else { return Vec::new() };
        let row = self.mailboxes.rows.get(&exchange.guess_id.number);
        let boxes = row.map_or(&[][..], |row| &row.boxes);
        let is_next =
            |index: &usize| !exchange.asked_boxes.contains(index) && self.is_online(&boxes[*index].device);
        let next_box = (0..boxes.len()).find(is_next);
        if let Some(index) = next_box {
            return self.ask_device(id, index, now_ms);
        }
        if let Some(exchange) = self.mailboxes.exchanges.get_mut(&id) {
            exchange.due_ms = None;
        }
        Vec::new()
    }

    /// Asks the device of a box to answer.
    fn ask_device(&mut self, id: ExchangeId, box_index: usize, now_ms: u64) -> Vec<Delivery> {
        let Some(exchange) = self.mailboxes.exchanges.get_mut(&id) else { return Vec::new() };
        let row = self.mailboxes.rows.get(&exchange.guess_id.number);
        let Some((row, sealed)) = row.and_then(|row| Some((row, row.boxes.get(box_index)?))) else {
            return Vec::new();
        };
        exchange.asked_devices.insert(sealed.device);
        exchange.asked_boxes.insert(box_index);
        exchange.due_ms = Some(now_ms + ANSWER_WAIT_MS);
        let push = Push::Knock {
            exchange: id,
            number: row.number,
            kind: row.kind,
            album: row.album,
            sealed: sealed.sealed.clone(),
            body: exchange.body.clone(),
        };
        let to: Vec<SessionId> = self.newest_session(&sealed.device).into_iter().collect();
        vec![Delivery { to, push }]
    }

    fn is_online(&self, device: &PublicKey) -> bool {
        self.sessions_of_device.contains_key(device)
    }

    /// Called when a device came online. Asks it to answer the knocks that it may answer and nobody has answered yet.
    pub(crate) fn came_online(&mut self, session: SessionId, now_ms: u64) -> Vec<Delivery> {
        let Some(device) = self.device_of(session) else { return Vec::new() };
        let unanswered = self.mailboxes.exchanges.iter().filter(|(_, exchange)| exchange.responder.is_none());
        let with_box = unanswered.filter_map(|(id, exchange)| {
            let boxes = &self.mailboxes.rows.get(&exchange.guess_id.number)?.boxes;
            let box_index = boxes.iter().position(|sealed| sealed.device == device)?;
            Some((*id, box_index))
        });
        let to_ask: Vec<(ExchangeId, usize)> = with_box.collect();
        to_ask.into_iter().flat_map(|(id, box_index)| self.ask_device(id, box_index, now_ms)).collect()
    }

    /// Handles a message of an exchange, from its joiner or from a device that answers. Returns what the caller has to do with
    /// it.
    pub fn mail(
        &mut self,
        session: SessionId,
        id: ExchangeId,
        body: Bytes,
        end: Option<End>,
        now_ms: u64,
    ) -> Result<Letter> {
        let device = self.device_of(session);
        let exchange = self.mailboxes.exchanges.get_mut(&id).ok_or_else(exchange_over)?;
        if exchange.mails >= MAILS_PER_EXCHANGE_MAX {
            return Err(Failure::new(Code::Denied, "too many messages in one exchange", NO_HINT));
        }
        let is_from_joiner = exchange.joiner == Some(session);
        // The joiner's messages have a size limit of their own.
        check_mail(&body, if is_from_joiner { OPAQUE_BYTES_MAX } else { MAIL_BYTES_MAX })?;
        let receiver = match is_from_joiner {
            true => Some(exchange.check_joiner_message(end)?),
            false => exchange.check_answer(session, device, end, now_ms)?,
        };
        exchange.mails += 1;
        let push = Push::Mail { exchange: id, body, end };
        let deliveries = receiver.map(|to| Delivery { to: vec![to], push }).into_iter().collect();
        let (guess_id, knocker) = (exchange.guess_id, exchange.knocker);
        let is_answered = self.guess(guess_id).is_some_and(|guess| guess.answered);
        let is_first_answer = !is_from_joiner && !is_answered;
        Ok(match end {
            None if is_first_answer => Letter::Answer { guess_id, deliveries },
            None => Letter::Pass(deliveries),
            Some(end) => {
                if end == End::Used {
                    // The joiner got in, so their knock does not count against the rate limits.
                    self.mailboxes.uncount_knock(knocker, now_ms);
                }
                Letter::Last { guess_id, end, deliveries }
            }
        })
    }

    /// When the next thing in an exchange is due, in the registry's time. [`Registry::tick`] is to be called then.
    pub fn next_timer(&self) -> Option<u64> {
        self.mailboxes.exchanges.values().filter_map(|exchange| exchange.due_ms).min()
    }

    /// Does what is due: asks the next device if one did not answer in time. Returns the pushes, and the guesses whose
    /// time is over and that must be burnt.
    pub fn tick(&mut self, now_ms: u64) -> (Vec<Delivery>, Vec<GuessId>) {
        let is_due = |exchange: &Exchange| exchange.due_ms.is_some_and(|due| due <= now_ms);
        let due_exchanges = self.mailboxes.exchanges.iter().filter(|(_, exchange)| is_due(exchange));
        let due_ids: Vec<ExchangeId> = due_exchanges.map(|(id, _)| *id).collect();
        let (mut deliveries, mut expired_guesses) = (Vec::new(), Vec::new());
        for id in due_ids {
            match self.mailboxes.exchanges.get_mut(&id) {
                Some(exchange) if exchange.responder.is_some() => {
                    // The caller burns the guess. If it cannot write that to the database, this new deadline makes it try again.
                    exchange.due_ms = Some(now_ms + EXCHANGE_MS);
                    expired_guesses.push(exchange.guess_id);
                }
                _ => deliveries.extend(self.ask_next_device(id, now_ms)),
            }
        }
        (deliveries, expired_guesses)
    }

    /// Called when a connection ends, or becomes the session of another device.
    ///
    /// - It was the responder, and the joiner still waits: other devices are asked.
    /// - It was the joiner, and nobody has answered: the exchange is over. Its guess stays counted: until the code expires, the
    ///   same knock may come again, but no other one in its place.
    /// - It was the joiner, and an answer has told it whether the words were right: the exchange stays until its end is reported,
    ///   its time is over, or the same knock comes again.
    pub(in crate::registry) fn leave_exchanges(&mut self, session: SessionId) {
        let exchanges = &mut self.mailboxes.exchanges;
        exchanges.retain(|_, exchange| {
            if exchange.joiner == Some(session) {
                exchange.joiner = None;
            }
            exchange.joiner.is_some() || exchange.responder.is_some()
        });
        for exchange in exchanges.values_mut() {
            if exchange.responder == Some(session) && exchange.joiner.is_some() {
                exchange.responder = None;
                // Due at once: the devices are asked anew, from the first box on.
                exchange.asked_boxes.clear();
                exchange.due_ms = Some(0);
            }
        }
    }
}

impl Mailboxes {
    fn exchange_about(&self, guess_id: GuessId) -> Option<ExchangeId> {
        self.exchanges.iter().find(|(_, exchange)| exchange.guess_id == guess_id).map(|(id, _)| *id)
    }
}

/// What to do with a message of an exchange.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Letter {
    /// Deliver it.
    Pass(Vec<Delivery>),
    /// It is the first answer to a guess. Store that the guess was answered, then deliver the message.
    Answer {
        /// The guess.
        guess_id: GuessId,
        /// The message and who gets it.
        deliveries: Vec<Delivery>,
    },
    /// It is the last message. Store how the exchange ended, then deliver the message.
    Last {
        /// The guess that the exchange is about.
        guess_id: GuessId,
        /// How the exchange ended.
        end: End,
        /// The message and who gets it.
        deliveries: Vec<Delivery>,
    },
}
