//! The mailboxes of the central server, through which two people who share an invitation code find each other (docs/internals/protocol.md
//! §11).
//!
//! A code is the number of a *mailbox* and secret words, which the central never learns. The mailbox has a *box* for each
//! device that may answer, with what that device needs for this, encrypted for it alone. Whoever has the code *knocks* with a
//! *guess* at the words (`knocks.rs`), and then talks with one of these devices in an *exchange* (`exchanges.rs`).
//!
//! This file has what is durable: a mailbox is opened, its guesses are noted, it ends or is closed, and later it is forgotten.
//! For each step a `plan_…` method checks and returns a [`Change`]. The caller writes that to the database, and then
//! [`Registry::apply`] applies it.
//!
//! The times of mailboxes are in milliseconds since 1970, because mailboxes outlive a run of the central. All other
//! times here are the registry's own, which begin at its start; [`Registry::set_clock`] relates the two.

mod exchange_state;
mod exchanges;
mod knocks;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use crdt::id::{AlbumId, PublicKey, UserId};

use self::exchange_state::Exchange;
use super::{Change, Delivery, Guess, GuessId, MailboxRow, Registry, Result, SessionId, Taken, busy};
use crate::bucket::{Buckets, Rate};
use crate::limits::{
    ATTEMPTS_KEYS_MAX, BOX_BYTES_MAX, BOXES_BYTES_MAX, BOXES_MAX, KNOCKS_BURST, KNOCKS_INTERVAL_MS,
    KNOCKS_PER_ADDRESS_BURST, KNOCKS_PER_ADDRESS_INTERVAL_MS, MAILBOX_REST_MS, MAILBOX_TTL_MS_MAX,
    MAILBOXES_MAX, MAILBOXES_PER_ALBUM_MAX, MAILBOXES_PER_USER_MAX,
};
use crate::proto::{
    Bytes, Code, End, ExchangeId, Failure, MailboxEntry, MailboxKind, MailboxState, MailboxesOk, Push, Role,
    SealedBox,
};

pub use self::exchanges::Letter;

/// If there are too many mailboxes, after how many milliseconds a client should try again.
const MAILBOX_RETRY_MS: u64 = 60_000;

/// The registry's data about invitation codes.
#[derive(Debug)]
pub(super) struct Mailboxes {
    /// The mailboxes, by number.
    rows: BTreeMap<u32, MailboxRow>,
    /// Length of the boxes of all mailboxes together.
    boxes_bytes: usize,
    exchanges: BTreeMap<ExchangeId, Exchange>,
    /// Limits the knocks of each device.
    device_knocks: Buckets<PublicKey>,
    /// Limits the knocks from each address.
    address_knocks: Buckets<IpAddr>,
    /// Milliseconds since 1970 at the registry's time 0.
    epoch_ms: u64,
}

impl Mailboxes {
    pub(super) fn new(rows: Vec<MailboxRow>) -> Self {
        let rate = |burst, interval_ms| Rate { burst, interval_ms };
        let mut mailboxes = Self {
            rows: BTreeMap::new(),
            boxes_bytes: 0,
            exchanges: BTreeMap::new(),
            device_knocks: Buckets::new(rate(KNOCKS_BURST, KNOCKS_INTERVAL_MS), ATTEMPTS_KEYS_MAX),
            address_knocks: Buckets::new(
                rate(KNOCKS_PER_ADDRESS_BURST, KNOCKS_PER_ADDRESS_INTERVAL_MS),
                ATTEMPTS_KEYS_MAX,
            ),
            epoch_ms: 0,
        };
        for row in rows {
            mailboxes.restore_exchanges(&row);
            mailboxes.insert(row);
        }
        mailboxes
    }

    pub(super) fn insert(&mut self, row: MailboxRow) {
        self.boxes_bytes += row.boxes_bytes();
        self.rows.insert(row.number, row);
    }

    pub(super) fn forget(&mut self, numbers: &[u32]) {
        for number in numbers {
            if let Some(row) = self.rows.remove(number) {
                self.boxes_bytes -= row.boxes_bytes();
            }
        }
    }

    /// The registry's time `now_ms` as milliseconds since 1970.
    fn unix_ms(&self, now_ms: u64) -> u64 {
        self.epoch_ms.saturating_add(now_ms)
    }

    /// With the numbers 1, 2 and 5 in use, this is 3.
    fn lowest_free_number(&self) -> u32 {
        let without_gap = (1..).zip(self.rows.keys()).take_while(|(number, used)| number == *used);
        1 + without_gap.count() as u32
    }

    fn guess_mut(&mut self, guess_id: GuessId) -> Option<&mut Guess> {
        self.rows.get_mut(&guess_id.number)?.guesses.get_mut(guess_id.nth)
    }
}

impl Registry {
    /// Sets the registry's time 0, in milliseconds since 1970.
    pub fn set_clock(&mut self, unix_ms: u64) {
        self.mailboxes.epoch_ms = unix_ms;
    }

    /// Plans a new mailbox, for one person and with the lowest free number. The caller may change both in the planned
    /// row, by [`MailboxRow::for_people`] and [`Registry::free_number`].
    pub(crate) fn plan_mailbox(
        &self,
        session: SessionId,
        (kind, album): (MailboxKind, Option<AlbumId>),
        boxes: Vec<SealedBox>,
        ttl_ms: u64,
        now_ms: u64,
    ) -> Result<Change> {
        let opener = self.session_user(session)?;
        if ttl_ms == 0 || ttl_ms > MAILBOX_TTL_MS_MAX {
            return Err(Failure::usage(format!("a code is good for 1 to {MAILBOX_TTL_MS_MAX} ms")));
        }
        let devices = check_boxes(&boxes)?;
        match (kind, album) {
            (MailboxKind::Album, Some(album)) => self.check_may_invite(opener, &album)?,
            // Only the device that asks may approve a machine, so it must have the only box.
            (MailboxKind::Device, None) if self.device_of(session).iter().eq(&devices) => {}
            _ => return Err(Failure::usage("these boxes do not fit this kind of code")),
        }
        self.check_mailbox_limits(opener, album, &boxes, now_ms)?;
        let number = self.mailboxes.lowest_free_number();
        Ok(Change::MailboxOpen(Box::new(MailboxRow {
            number,
            opener,
            kind,
            album,
            boxes,
            until_ms: self.mailboxes.unix_ms(now_ms).saturating_add(ttl_ms),
            uses: 1,
            guesses: Vec::new(),
            closed: false,
        })))
    }

    fn check_may_invite(&self, user: UserId, album: &AlbumId) -> Result<()> {
        // If this central has no list of the album's members, anybody may open a mailbox for it. Whoever answers judges by the
        // album itself.
        let Some(album) = self.albums.get(album) else { return Ok(()) };
        if album.members.get(&user).is_none_or(|role| *role < Role::Curator) {
            return Err(Failure::new(
                Code::Denied,
                "only an album's owner and curators may invite into it",
                "ask one of them",
            ));
        }
        Ok(())
    }

    /// The number that a client wishes for, if no mailbox has it. For a code that is to work across the internet, the
    /// client has looked for a number that is free there too.
    pub(crate) fn free_number(&self, wished: Option<u32>) -> Option<u32> {
        wished.filter(|number| *number > 0 && !self.mailboxes.rows.contains_key(number))
    }

    fn check_mailbox_limits(
        &self,
        opener: UserId,
        album: Option<AlbumId>,
        boxes: &[SealedBox],
        now_ms: u64,
    ) -> Result<()> {
        let (rows, unix_ms) = (&self.mailboxes.rows, self.mailboxes.unix_ms(now_ms));
        let of_user = rows.values().filter(|row| row.opener == opener).count();
        if of_user >= MAILBOXES_PER_USER_MAX {
            return Err(busy("you have made too many codes these two days", MAILBOX_RETRY_MS));
        }
        let of_album =
            rows.values().filter(|row| album.is_some() && row.album == album && row.is_live(unix_ms)).count();
        if of_album >= MAILBOXES_PER_ALBUM_MAX {
            return Err(busy("too many codes for this album are open", MAILBOX_RETRY_MS));
        }
        let bytes: usize = boxes.iter().map(|sealed| sealed.sealed.0.len()).sum();
        if rows.len() >= MAILBOXES_MAX || self.mailboxes.boxes_bytes + bytes > BOXES_BYTES_MAX {
            return Err(busy("this central takes no more codes", MAILBOX_RETRY_MS));
        }
        Ok(())
    }

    /// Plans to close a mailbox, which only its opener may do. `None` if it has ended already.
    pub(crate) fn plan_close(&self, session: SessionId, number: u32, now_ms: u64) -> Result<Option<Change>> {
        let user = self.session_user(session)?;
        let row = self.mailboxes.rows.get(&number).filter(|row| row.opener == user);
        let Some(row) = row else { return Err(no_code(number)) };
        Ok(row.is_live(self.mailboxes.unix_ms(now_ms)).then_some(Change::MailboxClose { number }))
    }

    /// Plans to note that a guess was answered. `None` if that is noted already.
    pub(crate) fn plan_answer(&self, guess_id: GuessId) -> Option<Change> {
        (!self.guess(guess_id)?.answered).then_some(Change::MailboxAnswer { guess_id })
    }

    /// Plans to note how the exchange about a guess ended. `None` if it had ended already, or the mailbox was closed.
    pub(crate) fn plan_end(&self, guess_id: GuessId, end: End) -> Option<Change> {
        let closed = self.mailboxes.rows.get(&guess_id.number)?.closed;
        (!closed && self.guess(guess_id)?.end.is_none()).then_some(Change::MailboxEnd { guess_id, end })
    }

    pub(super) fn has_open_album_code(&self, now_ms: u64) -> bool {
        let unix_ms = self.mailboxes.unix_ms(now_ms);
        self.mailboxes.rows.values().any(|row| row.kind == MailboxKind::Album && row.is_live(unix_ms))
    }

    /// Whether this session is answering a knock of this user just now.
    pub(super) fn is_answering(&self, session: SessionId, user: &UserId) -> bool {
        let answered =
            self.mailboxes.exchanges.values().filter(|exchange| exchange.responder == Some(session));
        let mut joiners = answered.filter_map(|exchange| self.sessions.get(&exchange.joiner?));
        joiners.any(|joiner| joiner.user == *user)
    }

    pub(super) fn guess(&self, guess_id: GuessId) -> Option<&Guess> {
        self.mailboxes.rows.get(&guess_id.number)?.guesses.get(guess_id.nth)
    }

    /// Plans to forget old mailboxes, whose numbers are then free again. `None` if there are none.
    pub(crate) fn plan_forget(&self, now_ms: u64) -> Option<Change> {
        let unix_ms = self.mailboxes.unix_ms(now_ms);
        let is_old = |row: &&MailboxRow| unix_ms >= row.until_ms.saturating_add(MAILBOX_REST_MS);
        let numbers: Vec<u32> = self.mailboxes.rows.values().filter(is_old).map(|row| row.number).collect();
        (!numbers.is_empty()).then_some(Change::MailboxForget { numbers })
    }

    /// The mailboxes of the session's user, with their states.
    pub fn mailboxes(&self, session: SessionId, now_ms: u64) -> Result<MailboxesOk> {
        let user = self.session_user(session)?;
        let unix_ms = self.mailboxes.unix_ms(now_ms);
        let of_user = self.mailboxes.rows.values().filter(|row| row.opener == user);
        let entries = of_user.map(|row| MailboxEntry {
            number: row.number,
            kind: row.kind,
            album: row.album,
            state: row.state_at(unix_ms),
            left_ms: row.until_ms.saturating_sub(unix_ms),
            places: row.places(),
        });
        Ok(MailboxesOk { mailboxes: entries.collect() })
    }

    /// Notes a new guess. Returns the message that tells the opener the mailbox's state, as `apply_end` and `apply_close` do.
    pub(super) fn apply_take(&mut self, number: u32, taken: Taken) -> Vec<Delivery> {
        let Some(row) = self.mailboxes.rows.get_mut(&number) else { return Vec::new() };
        row.guesses.push(Guess::new(taken));
        self.tell_opener(number)
    }

    pub(super) fn apply_answer(&mut self, guess_id: GuessId) {
        if let Some(guess) = self.mailboxes.guess_mut(guess_id) {
            guess.answered = true;
        }
    }

    pub(super) fn apply_end(&mut self, guess_id: GuessId, end: End) -> Vec<Delivery> {
        if let Some(guess) = self.mailboxes.guess_mut(guess_id) {
            guess.end = Some(end);
        }
        self.mailboxes.exchanges.retain(|_, exchange| exchange.guess_id != guess_id);
        self.drop_boxes(guess_id.number);
        self.tell_opener(guess_id.number)
    }

    pub(super) fn apply_close(&mut self, number: u32) -> Vec<Delivery> {
        if let Some(row) = self.mailboxes.rows.get_mut(&number) {
            row.closed = true;
        }
        self.mailboxes.exchanges.retain(|_, exchange| exchange.guess_id.number != number);
        self.drop_boxes(number);
        self.tell_opener(number)
    }

    /// Deletes the boxes of a mailbox if it has ended, since nobody will answer for it any more.
    fn drop_boxes(&mut self, number: u32) {
        let mailboxes = &mut self.mailboxes;
        let has_ended =
            |row: &&mut MailboxRow| !matches!(row.state(), MailboxState::Open | MailboxState::Taken);
        if let Some(row) = mailboxes.rows.get_mut(&number).filter(has_ended) {
            mailboxes.boxes_bytes -= row.boxes_bytes();
            row.boxes = Vec::new();
        }
    }

    fn tell_opener(&self, number: u32) -> Vec<Delivery> {
        let Some(row) = self.mailboxes.rows.get(&number) else { return Vec::new() };
        let to: Vec<SessionId> =
            self.sessions_of_user.get(&row.opener).into_iter().flatten().copied().collect();
        let push = Push::Mailbox { number, state: row.state() };
        if to.is_empty() { Vec::new() } else { vec![Delivery { to, push }] }
    }
}

/// Checks the number and the lengths of a new mailbox's boxes. Returns their devices.
fn check_boxes(boxes: &[SealedBox]) -> Result<BTreeSet<PublicKey>> {
    if boxes.is_empty() || boxes.len() > BOXES_MAX {
        return Err(Failure::usage(format!("{} boxes, not 1 to {BOXES_MAX}", boxes.len())));
    }
    if boxes.iter().any(|sealed| sealed.sealed.0.len() > BOX_BYTES_MAX) {
        return Err(Failure::usage(format!("a box is longer than {BOX_BYTES_MAX} bytes")));
    }
    let devices: BTreeSet<PublicKey> = boxes.iter().map(|sealed| sealed.device).collect();
    if devices.len() != boxes.len() {
        return Err(Failure::usage("two boxes are for one device"));
    }
    Ok(devices)
}

/// The same answer for a code that never existed, is used, burnt, closed, expired, or somebody else's. So a guesser
/// learns nothing.
fn no_code(number: u32) -> Failure {
    Failure::new(
        Code::NotFound,
        format!("no code with the number {number} is open here"),
        "codes are used up by one use or one wrong guess, and after a day: ask for a new one",
    )
}

/// Checks the length of a message of an exchange. Only the answering device may send up to `MAIL_BYTES_MAX`. Anybody can
/// knock, so that side gets only `OPAQUE_BYTES_MAX`.
fn check_mail(body: &Bytes, bytes_max: usize) -> Result<()> {
    if body.0.len() > bytes_max {
        return Err(Failure::usage(format!("a message longer than {bytes_max} bytes")));
    }
    Ok(())
}

#[cfg(test)]
mod tests;
