//! Tests of mailboxes and exchanges, in virtual time.

use super::*;
use crate::limits::{
    ANSWER_WAIT_MS, EXCHANGE_MS, EXCHANGES_MAX, MAIL_BYTES_MAX, MAILBOX_USES_MAX, MAILS_PER_EXCHANGE_MAX,
    OPAQUE_BYTES_MAX,
};
use crate::proto::{KnockOk, Places};
use crate::registry::mailboxes::knocks::Knocker;
use crate::registry::tests::{
    Home, LOOPBACK, error_code, home, list, registry, remote_address, second_device, signed_list, store_list,
};

/// Album 5 belongs to Alice. Carol is a curator in it, Vera a viewer; Bob is not a member. Alice, Carol, Vera and Bob
/// have the sessions 1 to 4.
struct Cast {
    alice: Home,
    carol: Home,
    bob: Home,
    registry: Registry,
}

const ALICE: SessionId = 1;
const CAROL: SessionId = 2;
const VERA: SessionId = 3;
const BOB: SessionId = 4;
const ALBUM: AlbumId = AlbumId([5; 32]);
const DAY: u64 = MAILBOX_TTL_MS_MAX;

fn cast() -> Cast {
    let (alice, carol, vera, bob) = (home("alice", 1), home("carol", 2), home("vera", 3), home("bob", 4));
    let mut registry = registry(&[&alice, &carol, &vera, &bob]);
    let members = [(&alice, Role::Owner), (&carol, Role::Curator), (&vera, Role::Viewer)];
    let text = signed_list(&list(5, 1, &members), &alice, Some(&alice));
    store_list(&mut registry, ALICE, text, 0).unwrap();
    Cast { alice, carol, bob, registry }
}

fn sealed(device: PublicKey) -> SealedBox {
    SealedBox { device, sealed: Bytes(vec![device.0[0]; 10]) }
}

fn body(text: &str) -> Bytes {
    Bytes(text.as_bytes().to_vec())
}

fn exchange(n: u8) -> ExchangeId {
    ExchangeId([n; 16])
}

/// The only guess at a code for one person.
fn first_guess(number: u32) -> GuessId {
    GuessId { number, nth: 0 }
}

impl Cast {
    fn boxes(&self) -> Vec<SealedBox> {
        vec![sealed(self.alice.cert.device), sealed(self.carol.cert.device)]
    }

    fn plan(&self, by: SessionId, now_ms: u64) -> Result<Change, Failure> {
        let what = (MailboxKind::Album, Some(ALBUM));
        self.registry.plan_mailbox(by, what, self.boxes(), DAY, now_ms)
    }

    fn open(&mut self, now_ms: u64) -> u32 {
        self.open_for(1, now_ms)
    }

    fn open_for(&mut self, uses: u32, now_ms: u64) -> u32 {
        let mut change = self.plan(ALICE, now_ms).unwrap();
        let Change::MailboxOpen(row) = &mut change else { panic!("{change:?}") };
        row.for_people(uses).unwrap();
        let number = row.number;
        self.registry.apply(change, ALICE, now_ms);
        number
    }

    /// Does with a knock what [`crate::requests`] does: counts it, stores its guess, begins the exchange.
    fn knock(
        &mut self,
        by: SessionId,
        number: u32,
        text: &str,
        id: u8,
        now_ms: u64,
    ) -> Result<(KnockOk, Vec<Delivery>), Failure> {
        let registry = &mut self.registry;
        registry.count_knock(by, remote_address(9), (number, &body(text)), now_ms)?;
        if let Some(change) = registry.plan_knock(by, number, &body(text), now_ms)? {
            registry.apply(change, by, now_ms);
        }
        registry.knock(by, remote_address(9), (number, body(text)), exchange(id), now_ms)
    }

    fn mail(&mut self, by: SessionId, id: u8, end: Option<End>, now_ms: u64) -> Result<Letter, Failure> {
        let letter = self.registry.mail(by, exchange(id), body("…"), end, now_ms)?;
        let change = match &letter {
            Letter::Pass(_) => None,
            Letter::Answer { guess_id, .. } => self.registry.plan_answer(*guess_id),
            Letter::Last { guess_id, end, .. } => self.registry.plan_end(*guess_id, *end),
        };
        if let Some(change) = change {
            self.registry.apply(change, by, now_ms);
        }
        Ok(letter)
    }

    fn state(&self, number: u32, now_ms: u64) -> MailboxState {
        let mine = self.registry.mailboxes(ALICE, now_ms).unwrap().mailboxes;
        mine.iter().find(|entry| entry.number == number).unwrap().state
    }
}

/// The sessions that were asked to answer a knock.
fn asked_sessions(deliveries: &[Delivery]) -> Vec<SessionId> {
    let knocks = deliveries.iter().filter(|delivery| matches!(delivery.push, Push::Knock { .. }));
    knocks.flat_map(|delivery| delivery.to.clone()).collect()
}

#[test]
fn only_owners_and_curators_open_mailboxes_for_an_album() {
    let cast = cast();
    assert!(cast.plan(ALICE, 0).is_ok());
    assert!(cast.plan(CAROL, 0).is_ok());
    assert_eq!(error_code(cast.plan(VERA, 0)), Code::Denied);
    assert_eq!(error_code(cast.plan(BOB, 0)), Code::Denied);
    assert_eq!(error_code(cast.plan(99, 0)), Code::Auth);
    // BOB may be a curator of an album whose list is at another central. Whoever answers the code knows that.
    let elsewhere = (MailboxKind::Album, Some(AlbumId([6; 32])));
    assert!(cast.registry.plan_mailbox(BOB, elsewhere, cast.boxes(), DAY, 0).is_ok());
    // A mailbox for a machine must have exactly one box, for the device that opens it.
    let device = |by, boxes| {
        let what = (MailboxKind::Device, None);
        cast.registry.plan_mailbox(by, what, boxes, DAY, 0)
    };
    let bobs = || vec![sealed(cast.bob.cert.device)];
    assert!(device(BOB, bobs()).is_ok());
    assert_eq!(error_code(device(ALICE, bobs())), Code::Usage);
    assert_eq!(error_code(device(ALICE, cast.boxes())), Code::Usage);
    let mixed = (MailboxKind::Device, Some(ALBUM));
    let mixed = cast.registry.plan_mailbox(BOB, mixed, bobs(), DAY, 0);
    assert_eq!(error_code(mixed), Code::Usage);
}

#[test]
fn the_boxes_and_the_time_of_a_mailbox_are_limited() {
    let cast = cast();
    let open = |boxes: Vec<SealedBox>, ttl_ms| {
        let what = (MailboxKind::Album, Some(ALBUM));
        cast.registry.plan_mailbox(ALICE, what, boxes, ttl_ms, 0)
    };
    let many = |count: usize| (0..count).map(|n| sealed(PublicKey([n as u8; 32]))).collect::<Vec<_>>();
    let long = |bytes| vec![SealedBox { device: PublicKey([1; 32]), sealed: Bytes(vec![0; bytes]) }];
    assert!(open(many(BOXES_MAX), MAILBOX_TTL_MS_MAX).is_ok());
    assert_eq!(error_code(open(many(BOXES_MAX + 1), 1)), Code::Usage);
    assert_eq!(error_code(open(many(0), 1)), Code::Usage);
    assert_eq!(error_code(open(many(1), MAILBOX_TTL_MS_MAX + 1)), Code::Usage);
    assert_eq!(error_code(open(many(1), 0)), Code::Usage);
    assert!(open(long(BOX_BYTES_MAX), 1).is_ok());
    assert_eq!(error_code(open(long(BOX_BYTES_MAX + 1), 1)), Code::Usage);
    let twice = vec![sealed(PublicKey([1; 32])), sealed(PublicKey([1; 32]))];
    assert_eq!(error_code(open(twice, 1)), Code::Usage);
}

#[test]
fn mailboxes_are_limited_for_each_album_and_user() {
    let mut cast = cast();
    for number in 1..=MAILBOXES_PER_ALBUM_MAX as u32 {
        assert_eq!(cast.open(0), number);
    }
    let full = cast.plan(CAROL, 0).unwrap_err();
    assert_eq!((full.code, full.retry_after_ms.is_some()), (Code::Busy, true));
    // A closed mailbox no longer counts for the album. It still counts for the user, and its number is not free.
    let close = cast.registry.plan_close(ALICE, 3, 0).unwrap().unwrap();
    cast.registry.apply(close, ALICE, 0);
    assert_eq!(cast.open(0), MAILBOXES_PER_ALBUM_MAX as u32 + 1);
    assert!(cast.plan(CAROL, 0).is_err());
    for _ in cast.registry.mailboxes.rows.len()..MAILBOXES_PER_USER_MAX {
        cast.open(DAY);
    }
    assert_eq!(error_code(cast.plan(ALICE, DAY)), Code::Busy);
    let free = Change::MailboxForget { numbers: vec![7] };
    cast.registry.apply(free, 0, 0);
    assert_eq!(cast.open(DAY), 7);
    assert_eq!(error_code(cast.plan(ALICE, DAY)), Code::Busy);
}

#[test]
fn mailboxes_and_their_boxes_are_limited_in_all() {
    let mut cast = cast();
    let row = |number: u32, bytes: usize| MailboxRow {
        number,
        opener: UserId([9; 32]),
        kind: MailboxKind::Album,
        album: None,
        boxes: vec![SealedBox { device: PublicKey([1; 32]), sealed: Bytes(vec![0; bytes]) }],
        until_ms: DAY,
        uses: 1,
        guesses: Vec::new(),
        closed: false,
    };
    for number in 1..MAILBOXES_MAX as u32 {
        cast.registry.mailboxes.insert(row(number, 1));
    }
    cast.open(0);
    assert_eq!(error_code(cast.plan(ALICE, 0)), Code::Busy);
    cast.registry.mailboxes.forget(&[1]);
    assert!(cast.plan(ALICE, 0).is_ok());
    // The boxes of the planned mailbox have 20 bytes.
    let free_bytes = BOXES_BYTES_MAX - cast.registry.mailboxes.boxes_bytes;
    cast.registry.mailboxes.forget(&[2]);
    cast.registry.mailboxes.insert(row(2, free_bytes - 20 + 1));
    assert!(cast.plan(ALICE, 0).is_ok());
    cast.registry.mailboxes.forget(&[2]);
    cast.registry.mailboxes.insert(row(2, free_bytes - 20 + 2));
    assert_eq!(error_code(cast.plan(ALICE, 0)), Code::Busy);
}

/// The inviter is asked first. If a device does not answer within five seconds, the next one is asked. A device that
/// comes online later is asked then.
#[test]
fn devices_are_asked_one_after_the_other() {
    let mut cast = cast();
    let number = cast.open(0);
    let (ok, deliveries) = cast.knock(BOB, number, "a", 1, 0).unwrap();
    assert_eq!((ok.exchange, ok.online), (exchange(1), 2));
    assert_eq!(asked_sessions(&deliveries), [ALICE]);
    assert_eq!(cast.registry.next_timer(), Some(ANSWER_WAIT_MS));
    assert_eq!(cast.registry.tick(ANSWER_WAIT_MS - 1), (vec![], vec![]));
    assert_eq!(asked_sessions(&cast.registry.tick(ANSWER_WAIT_MS).0), [CAROL]);
    assert_eq!(cast.registry.tick(2 * ANSWER_WAIT_MS), (vec![], vec![]));
    assert_eq!(cast.registry.next_timer(), None);
    let alice = cast.alice.cert.clone();
    cast.registry.begin(77, alice).unwrap();
    assert_eq!(asked_sessions(&cast.registry.came_online(77, 60_000)), [77]);
    cast.registry.begin(78, second_device(4, 9)).unwrap();
    assert_eq!(cast.registry.came_online(78, 60_000), []);
    // Once somebody answered nobody else is asked.
    cast.mail(CAROL, 1, None, 61_000).unwrap();
    let alice = cast.alice.cert.clone();
    cast.registry.begin(79, alice).unwrap();
    assert_eq!(cast.registry.came_online(79, 61_000), []);
    assert_eq!(error_code(cast.mail(ALICE, 1, None, 61_000)), Code::NotFound);
    assert_eq!(error_code(cast.mail(VERA, 1, None, 61_000)), Code::NotFound);
}

/// Alice's second device comes online while Carol waits for her turn. It is asked at once, and Carol after it.
#[test]
fn a_device_that_comes_online_takes_nobodys_turn() {
    let mut cast = cast();
    let late = second_device(1, 9);
    let boxes = [cast.alice.cert.device, cast.carol.cert.device, late.device].map(sealed).to_vec();
    let what = (MailboxKind::Album, Some(ALBUM));
    let change = cast.registry.plan_mailbox(ALICE, what, boxes, DAY, 0).unwrap();
    cast.registry.apply(change, ALICE, 0);
    let (_, deliveries) = cast.knock(BOB, 1, "a", 1, 0).unwrap();
    assert_eq!(asked_sessions(&deliveries), [ALICE]);
    cast.registry.begin(77, late).unwrap();
    assert_eq!(asked_sessions(&cast.registry.came_online(77, 1_000)), [77]);
    assert_eq!(asked_sessions(&cast.registry.tick(1_000 + ANSWER_WAIT_MS).0), [CAROL]);
    assert_eq!(cast.registry.tick(1_000 + 2 * ANSWER_WAIT_MS), (vec![], vec![]));
}

#[test]
fn messages_go_to_the_other_side_until_the_end() {
    let mut cast = cast();
    let number = cast.open(0);
    cast.knock(BOB, number, "a", 1, 0).unwrap();
    assert_eq!(error_code(cast.mail(BOB, 1, None, 0)), Code::NotFound);
    let to = |letter: Letter| match letter {
        Letter::Pass(deliveries) | Letter::Answer { deliveries, .. } | Letter::Last { deliveries, .. } => {
            deliveries[0].to.clone()
        }
    };
    assert_eq!(to(cast.mail(ALICE, 1, None, 0).unwrap()), [BOB]);
    assert_eq!(to(cast.mail(BOB, 1, None, 0).unwrap()), [ALICE]);
    assert_eq!(error_code(cast.mail(BOB, 1, Some(End::Used), 0)), Code::Usage);
    assert_eq!(error_code(cast.mail(ALICE, 2, None, 0)), Code::NotFound);
    assert_eq!(to(cast.mail(ALICE, 1, Some(End::Used), 0).unwrap()), [BOB]);
    assert_eq!(cast.state(number, 0), MailboxState::Used);
    assert_eq!(error_code(cast.mail(BOB, 1, None, 0)), Code::NotFound);
    assert_eq!(error_code(cast.knock(BOB, number, "a", 2, 0)), Code::NotFound);
    assert_eq!(cast.registry.mailboxes.boxes_bytes, 0);
}

/// A client that has just registered resumes its session on the same connection. An exchange that is under way goes on.
#[test]
fn resuming_a_session_keeps_its_exchanges() {
    let mut cast = cast();
    let number = cast.open(0);
    cast.knock(BOB, number, "a", 1, 0).unwrap();
    let bob = cast.bob.cert.clone();
    assert_eq!(cast.registry.begin(BOB, bob), Ok(vec![]));
    cast.mail(ALICE, 1, None, 0).unwrap();
    let alice = cast.alice.cert.clone();
    assert_eq!(cast.registry.begin(ALICE, alice), Ok(vec![]));
    assert!(cast.mail(BOB, 1, None, 0).is_ok());
    assert!(cast.mail(ALICE, 1, Some(End::Used), 0).is_ok());
}

#[test]
fn messages_of_an_exchange_are_limited_in_number_and_length() {
    let mut cast = cast();
    let number = cast.open(0);
    cast.knock(BOB, number, "a", 1, 0).unwrap();
    for _ in 0..MAILS_PER_EXCHANGE_MAX {
        cast.mail(ALICE, 1, None, 0).unwrap();
    }
    assert_eq!(error_code(cast.mail(ALICE, 1, None, 0)), Code::Denied);
    let number = cast.open(0);
    let text = "x".repeat(OPAQUE_BYTES_MAX);
    cast.knock(BOB, number, &text, 2, 0).unwrap();
    let longer = Bytes(vec![0; OPAQUE_BYTES_MAX + 1]);
    assert_eq!(error_code(cast.registry.plan_knock(BOB, number, &longer, 0)), Code::Usage);
    assert_eq!(error_code(cast.registry.mail(BOB, exchange(2), longer, None, 0)), Code::Usage);
    // The device that answers may say more.
    let longest = Bytes(vec![0; MAIL_BYTES_MAX]);
    assert!(cast.registry.mail(ALICE, exchange(2), longest, None, 0).is_ok());
    let longer = Bytes(vec![0; MAIL_BYTES_MAX + 1]);
    assert_eq!(error_code(cast.registry.mail(ALICE, exchange(2), longer, None, 0)), Code::Usage);
}

/// The first knock takes the code. Only the same device with the same message may knock again: not another device, and
/// not the same device with another guess.
#[test]
fn only_who_took_a_code_may_knock_again() {
    let mut cast = cast();
    let number = cast.open(0);
    assert_eq!(error_code(cast.knock(99, number, "a", 1, 0)), Code::Auth);
    cast.knock(BOB, number, "a", 1, 0).unwrap();
    assert_eq!(cast.state(number, 0), MailboxState::Taken);
    assert_eq!(error_code(cast.knock(BOB, number, "b", 2, 0)), Code::NotFound);
    assert_eq!(error_code(cast.knock(VERA, number, "a", 3, 0)), Code::NotFound);
    let (again, deliveries) = cast.knock(BOB, number, "a", 4, 0).unwrap();
    assert_eq!((again.exchange, asked_sessions(&deliveries)), (exchange(4), vec![ALICE]));
    // The exchange before is over.
    assert_eq!(error_code(cast.mail(ALICE, 1, None, 0)), Code::NotFound);
    assert!(cast.mail(ALICE, 4, None, 0).is_ok());
}

fn restarted(cast: &Cast) -> Cast {
    let rows: Vec<MailboxRow> = cast.registry.mailboxes.rows.values().cloned().collect();
    let mut later = self::cast();
    later.registry.mailboxes = Mailboxes::new(rows);
    later
}

/// A guess was answered, and then the central was restarted before it heard how the exchange ended. The code is burnt
/// all the same, after its time. But an honest joiner who knocks again in time can go on.
#[test]
fn a_code_answered_before_a_restart_is_burnt_after_its_time() {
    let mut cast = cast();
    let (guessed, waiting) = (cast.open(0), cast.open(0));
    cast.knock(BOB, guessed, "a", 1, 0).unwrap();
    cast.mail(ALICE, 1, None, 0).unwrap();
    cast.knock(VERA, waiting, "b", 2, 0).unwrap();

    let mut later = restarted(&cast);
    assert_eq!(later.registry.tick(EXCHANGE_MS - 1), (vec![], vec![]));
    assert_eq!(later.registry.tick(EXCHANGE_MS), (vec![], vec![first_guess(guessed)]));

    let mut later = restarted(&cast);
    later.knock(BOB, guessed, "a", 3, 0).unwrap();
    assert!(matches!(later.mail(ALICE, 3, None, 10), Ok(Letter::Pass(_))));
    assert_eq!(later.registry.tick(EXCHANGE_MS), (vec![], vec![]));
    assert!(later.mail(ALICE, 3, Some(End::Used), EXCHANGE_MS).is_ok());
}

/// After a restart, a taken code is still taken, and an open one still open.
#[test]
fn a_restart_keeps_mailboxes_and_who_took_them() {
    let mut cast = cast();
    let (taken, open) = (cast.open(0), cast.open(0));
    cast.knock(BOB, taken, "a", 1, 0).unwrap();
    let mut later = restarted(&cast);
    later.registry.set_clock(1_000);
    assert_eq!(error_code(later.knock(VERA, taken, "b", 1, 0)), Code::NotFound);
    assert_eq!(error_code(later.mail(ALICE, 1, None, 0)), Code::NotFound);
    assert!(later.knock(BOB, taken, "a", 2, 0).is_ok());
    assert!(later.knock(VERA, open, "b", 3, DAY - 1_001).is_ok());
    assert_eq!(later.state(open, DAY - 1_000), MailboxState::Expired);
}

#[test]
fn an_answer_without_an_end_burns_the_code() {
    let mut cast = cast();
    let number = cast.open(0);
    cast.knock(BOB, number, "a", 1, 0).unwrap();
    cast.mail(ALICE, 1, None, 100).unwrap();
    // Later messages do not give more time.
    cast.mail(BOB, 1, None, 30_000).unwrap();
    cast.mail(ALICE, 1, None, 30_000).unwrap();
    let due = 100 + EXCHANGE_MS;
    assert_eq!(cast.registry.next_timer(), Some(due));
    assert_eq!(cast.registry.tick(due - 1), (vec![], vec![]));
    assert_eq!(cast.registry.tick(due), (vec![], vec![first_guess(number)]));
    // As the end was not stored, it is due once more.
    assert_eq!(cast.registry.next_timer(), Some(due + EXCHANGE_MS));
    let change = cast.registry.plan_end(first_guess(number), End::Burnt).unwrap();
    let pushes = cast.registry.apply(change, 0, due);
    let state = MailboxState::Burnt;
    assert_eq!(pushes, [Delivery { to: vec![ALICE], push: Push::Mailbox { number, state } }]);
    assert_eq!(error_code(cast.knock(BOB, number, "a", 2, due)), Code::NotFound);
    assert_eq!(cast.registry.next_timer(), None);
}

/// A joiner gets the answer to a guess, and disconnects at once. The code is then burnt by the device that answered, or
/// when its time is over.
#[test]
fn a_joiner_who_leaves_after_an_answer_has_used_their_guess() {
    let after_the_joiner_left = || {
        let mut cast = cast();
        let number = cast.open(0);
        cast.knock(BOB, number, "a", 1, 0).unwrap();
        cast.mail(ALICE, 1, None, 100).unwrap();
        cast.registry.end(BOB);
        (cast, number)
    };
    let (mut cast, number) = after_the_joiner_left();
    assert_eq!(error_code(cast.mail(ALICE, 1, None, 100)), Code::NotFound);
    let last = cast.mail(ALICE, 1, Some(End::Burnt), 100).unwrap();
    assert!(matches!(last, Letter::Last { deliveries, .. } if deliveries.is_empty()));
    assert_eq!(cast.state(number, 100), MailboxState::Burnt);

    // The device that answered disconnects as well. No other device is asked, because the joiner is gone.
    let (mut cast, number) = after_the_joiner_left();
    cast.registry.end(ALICE);
    let due = 100 + EXCHANGE_MS;
    assert_eq!(cast.registry.tick(due - 1), (vec![], vec![]));
    assert_eq!(cast.registry.tick(due), (vec![], vec![first_guess(number)]));

    // If nobody had answered, the joiner learnt nothing, so the code is not burnt.
    let mut cast = self::cast();
    let number = cast.open(0);
    cast.knock(BOB, number, "a", 1, 0).unwrap();
    cast.registry.end(BOB);
    assert!(cast.registry.mailboxes.exchanges.is_empty());
    assert_eq!(cast.state(number, 0), MailboxState::Taken);
}

/// The device that answered disconnects before the end. Other devices are asked, and the exchange's time does not run
/// meanwhile.
#[test]
fn when_the_answering_device_leaves_others_are_asked() {
    let mut cast = cast();
    let number = cast.open(0);
    cast.knock(BOB, number, "a", 1, 0).unwrap();
    cast.mail(ALICE, 1, None, 0).unwrap();
    cast.registry.end(ALICE);
    assert_eq!(asked_sessions(&cast.registry.tick(1).0), [CAROL]);
    cast.registry.end(CAROL);
    assert_eq!(cast.registry.tick(10 * EXCHANGE_MS), (vec![], vec![]));
    let alice = cast.alice.cert.clone();
    cast.registry.begin(50, alice).unwrap();
    assert_eq!(asked_sessions(&cast.registry.came_online(50, 10 * EXCHANGE_MS)), [50]);
    assert!(cast.mail(50, 1, Some(End::Used), 10 * EXCHANGE_MS).is_ok());
    // If the joiner disconnects, the exchange is over.
    let change = cast.registry.plan_mailbox(50, (MailboxKind::Album, Some(ALBUM)), cast.boxes(), DAY, 0);
    cast.registry.apply(change.unwrap(), 50, 0);
    cast.knock(BOB, number + 1, "b", 2, 0).unwrap();
    cast.registry.end(BOB);
    assert!(cast.registry.mailboxes.exchanges.is_empty());
}

#[test]
fn an_expired_code_keeps_its_number_for_a_while() {
    let mut cast = cast();
    let number = cast.open(0);
    assert!(cast.registry.plan_knock(BOB, number, &body("a"), DAY - 1).is_ok());
    assert_eq!(error_code(cast.registry.plan_knock(BOB, number, &body("a"), DAY)), Code::NotFound);
    assert_eq!(cast.state(number, DAY - 1), MailboxState::Open);
    assert_eq!(cast.state(number, DAY), MailboxState::Expired);
    let rested = DAY + MAILBOX_REST_MS;
    assert_eq!(cast.registry.plan_forget(rested - 1), None);
    let change = cast.registry.plan_forget(rested).unwrap();
    assert_eq!(change, Change::MailboxForget { numbers: vec![number] });
    cast.registry.apply(change, 0, rested);
    assert_eq!(cast.registry.mailboxes.boxes_bytes, 0);
    assert_eq!(cast.registry.plan_forget(rested), None);
}

#[test]
fn only_its_opener_closes_a_mailbox() {
    let mut cast = cast();
    let number = cast.open(0);
    assert_eq!(error_code(cast.registry.plan_close(CAROL, number, 0)), Code::NotFound);
    assert_eq!(error_code(cast.registry.plan_close(ALICE, number + 1, 0)), Code::NotFound);
    let change = cast.registry.plan_close(ALICE, number, 0).unwrap().unwrap();
    cast.registry.apply(change, ALICE, 0);
    assert_eq!(cast.state(number, 0), MailboxState::Closed);
    assert_eq!(cast.registry.plan_close(ALICE, number, 0), Ok(None));
    assert_eq!(error_code(cast.knock(BOB, number, "a", 1, 0)), Code::NotFound);
    assert_eq!(cast.registry.mailboxes(BOB, 0).unwrap().mailboxes, []);
}

#[test]
fn knocks_are_limited_per_device_and_address() {
    let mut cast = cast();
    let number = cast.open(0);
    let count = |cast: &mut Cast, by, address, number, now_ms| {
        let guess = body("guess");
        cast.registry.count_knock(by, address, (number, &guess), now_ms)
    };
    for n in 0..KNOCKS_BURST as u32 {
        assert_eq!(count(&mut cast, BOB, LOOPBACK, 100 + n, 0), Ok(()));
    }
    let refused = count(&mut cast, BOB, LOOPBACK, 200, 0).unwrap_err();
    assert_eq!((refused.code, refused.retry_after_ms), (Code::Busy, Some(KNOCKS_INTERVAL_MS)));
    assert!(count(&mut cast, BOB, LOOPBACK, 200, KNOCKS_INTERVAL_MS - 1).is_err());
    assert!(count(&mut cast, BOB, LOOPBACK, 200, KNOCKS_INTERVAL_MS).is_ok());
    // All knocks from one address count together.
    let mut cast = self::cast();
    for session in 0..KNOCKS_PER_ADDRESS_BURST {
        assert!(count(&mut cast, 1_000 + session, remote_address(1), number, 0).is_ok());
    }
    let refused = count(&mut cast, 2_000, remote_address(1), number, 0).unwrap_err();
    assert_eq!(refused.retry_after_ms, Some(KNOCKS_PER_ADDRESS_INTERVAL_MS));
    assert!(count(&mut cast, 2_000, remote_address(2), number, 0).is_ok());
    for session in 0..2 * KNOCKS_PER_ADDRESS_BURST {
        assert!(count(&mut cast, 3_000 + session, LOOPBACK, number, 0).is_ok());
    }
}

/// A client can ask what a code is for without using it up. From one address it can do so for a few numbers only.
#[test]
fn asking_what_a_code_is_for_does_not_use_it_up() {
    let mut cast = cast();
    let number = cast.open(0);
    let look = |cast: &mut Cast, number| cast.registry.look(LOOPBACK, number, 0);
    for _ in 0..2 {
        assert_eq!(look(&mut cast, number), Ok(MailboxKind::Album));
    }
    assert_eq!(error_code(look(&mut cast, number + 1)), Code::NotFound);
    cast.knock(BOB, number, "a", 1, 0).unwrap();
    assert_eq!(look(&mut cast, number), Ok(MailboxKind::Album));
    cast.mail(ALICE, 1, Some(End::Burnt), 0).unwrap();
    assert_eq!(error_code(look(&mut cast, number)), Code::NotFound);

    let guesser_address = remote_address(1);
    for number in 0..KNOCKS_PER_ADDRESS_BURST as u32 {
        assert_eq!(error_code(cast.registry.look(guesser_address, 100 + number, 0)), Code::NotFound);
    }
    let refused = cast.registry.look(guesser_address, number, 0).unwrap_err();
    assert_eq!((refused.code, refused.retry_after_ms), (Code::Busy, Some(KNOCKS_PER_ADDRESS_INTERVAL_MS)));
}

/// Knocks that led to a membership do not count against the limits, and neither do repeated ones.
#[test]
fn honest_knocks_are_not_counted() {
    let mut cast = cast();
    for n in 0..3 * KNOCKS_BURST as u8 {
        let number = cast.open(0);
        for _ in 0..2 * KNOCKS_BURST {
            cast.knock(BOB, number, "a", n, 0).unwrap();
        }
        cast.mail(ALICE, n, Some(End::Used), 0).unwrap();
    }
    for n in 0..KNOCKS_BURST as u8 {
        let number = cast.open(0);
        cast.knock(BOB, number, "a", n, 0).unwrap();
        cast.mail(ALICE, n, Some(End::Burnt), 0).unwrap();
    }
    let number = cast.open(0);
    assert_eq!(error_code(cast.knock(BOB, number, "a", 99, 0)), Code::Busy);
}

#[test]
fn exchanges_are_limited_in_all() {
    let mut cast = cast();
    let number = cast.open(0);
    let began = |session: u64| Exchange {
        guess_id: first_guess(1_000 + session as u32),
        joiner: Some(session),
        knocker: Knocker { address: LOOPBACK, device: None },
        body: body("a"),
        asked_devices: BTreeSet::new(),
        asked_boxes: BTreeSet::new(),
        responder: None,
        due_ms: None,
        mails: 0,
    };
    for n in 1..=EXCHANGES_MAX as u64 {
        let mut id = [0; 16];
        id[..8].copy_from_slice(&n.to_be_bytes());
        cast.registry.mailboxes.exchanges.insert(ExchangeId(id), began(n + 100));
    }
    let full = cast.knock(BOB, number, "a", 255, 0).unwrap_err();
    assert_eq!((full.code, full.retry_after_ms.is_some()), (Code::Busy, true));
    cast.registry.end(101);
    assert!(cast.knock(BOB, number, "a", 255, 0).is_ok());
}

/// A machine that joins an account has no session yet, and no device key that the central knows.
#[test]
fn a_machine_knocks_without_a_session() {
    let mut cast = cast();
    let what = (MailboxKind::Device, None);
    let boxes = vec![sealed(cast.alice.cert.device)];
    let change = cast.registry.plan_mailbox(ALICE, what, boxes, DAY, 0).unwrap();
    cast.registry.apply(change, ALICE, 0);
    let (ok, deliveries) = cast.knock(500, 1, "a", 1, 0).unwrap();
    assert_eq!((ok.kind, asked_sessions(&deliveries)), (MailboxKind::Device, vec![ALICE]));
    assert_eq!(error_code(cast.knock(501, 1, "b", 2, 0)), Code::NotFound);
    assert!(cast.knock(502, 1, "a", 3, 0).is_ok());
}

/// Bob and Vera use one code at the same time, and the third guess at it is wrong. Then the code is used up. A
/// restart in between changes nothing.
#[test]
fn a_code_for_three_takes_three_guesses() {
    let mut cast = cast();
    let number = cast.open_for(3, 0);
    let places = |cast: &Cast| {
        let entry = cast.registry.mailboxes(ALICE, 0).unwrap().mailboxes.remove(0);
        let Places { of, used, burnt } = entry.places.unwrap();
        (entry.state, of, used, burnt)
    };
    let (_, to_alice) = cast.knock(BOB, number, "a", 1, 0).unwrap();
    assert_eq!(asked_sessions(&to_alice), [ALICE]);
    cast.knock(VERA, number, "b", 2, 0).unwrap();
    assert_eq!(places(&cast), (MailboxState::Open, 3, 0, 0));
    cast.mail(ALICE, 1, None, 0).unwrap();
    cast.mail(ALICE, 2, None, 10).unwrap();
    // The end of one exchange does not end the other.
    cast.mail(ALICE, 1, Some(End::Used), 10).unwrap();
    assert!(cast.mail(VERA, 2, None, 10).is_ok());
    assert_eq!(error_code(cast.knock(BOB, number, "a", 3, 10)), Code::NotFound);
    // A third person makes a guess.
    cast.knock(CAROL, number, "guess", 4, 20).unwrap();
    assert_eq!(places(&cast), (MailboxState::Taken, 3, 1, 0));
    assert_eq!(error_code(cast.knock(BOB, number, "another", 5, 20)), Code::NotFound);

    let mut later = restarted(&cast);
    assert_eq!(places(&later), (MailboxState::Taken, 3, 1, 0));
    assert_eq!(later.registry.tick(EXCHANGE_MS), (vec![], vec![GuessId { number, nth: 1 }]));
    assert!(later.knock(CAROL, number, "guess", 6, 20).is_ok());

    cast.mail(ALICE, 4, Some(End::Burnt), 20).unwrap();
    assert!(cast.registry.mailboxes.boxes_bytes > 0, "Vera is still to be answered");
    cast.mail(ALICE, 2, Some(End::Used), 20).unwrap();
    assert_eq!(places(&cast), (MailboxState::Used, 3, 2, 1));
    assert_eq!((cast.registry.mailboxes.boxes_bytes, cast.registry.mailboxes.exchanges.len()), (0, 0));
}

#[test]
fn its_opener_may_close_a_code_while_people_use_it() {
    let mut cast = cast();
    let number = cast.open_for(3, 0);
    cast.knock(BOB, number, "a", 1, 0).unwrap();
    cast.mail(ALICE, 1, None, 0).unwrap();
    let change = cast.registry.plan_close(ALICE, number, 0).unwrap().unwrap();
    cast.registry.apply(change, ALICE, 0);
    assert_eq!(cast.state(number, 0), MailboxState::Closed);
    assert_eq!(error_code(cast.knock(VERA, number, "b", 2, 0)), Code::NotFound);
    assert_eq!(error_code(cast.mail(ALICE, 1, Some(End::Used), 0)), Code::NotFound);
    assert_eq!(cast.registry.plan_end(first_guess(number), End::Burnt), None);
    assert_eq!(restarted(&cast).registry.next_timer(), None);
}

#[test]
fn the_number_of_people_for_a_code_is_limited() {
    let cast = cast();
    let uses = |kind, uses| {
        let Ok(Change::MailboxOpen(row)) = cast.plan(ALICE, 0) else { panic!() };
        MailboxRow { kind, ..*row }.for_people(uses)
    };
    assert!(uses(MailboxKind::Album, 1).is_ok() && uses(MailboxKind::Album, MAILBOX_USES_MAX).is_ok());
    assert_eq!(error_code(uses(MailboxKind::Album, MAILBOX_USES_MAX + 1)), Code::Usage);
    assert_eq!(error_code(uses(MailboxKind::Album, 0)), Code::Usage);
    assert!(uses(MailboxKind::Device, 1).is_ok());
    assert_eq!(error_code(uses(MailboxKind::Device, 2)), Code::Usage);
}

/// The application keeps the password of the first connection. Whoever is listed needs no code.
#[test]
fn an_application_becomes_an_account_when_an_album_lists_its_user() {
    const EVE: SessionId = 5;
    let (mut cast, eve) = (cast(), home("eve", 5));
    cast.registry.serve_as_built_in();
    cast.open(0);

    let registered = cast.registry.plan_register("eve", &eve.cert, vec![7; 192], None).unwrap();
    let reclaimed = cast.registry.plan_reclaim("eve", &eve.cert).unwrap();
    for planned in [registered, reclaimed.clone()] {
        let application = cast.registry.screen_account(planned, remote_address(9), 0).unwrap();
        cast.registry.apply(application, EVE, 0);
    }
    cast.registry.begin(EVE, eve.cert.clone()).unwrap();
    assert!(cast.registry.is_stranger(EVE) && cast.registry.plan_listed(EVE).is_none());

    let members = [(&cast.alice, Role::Owner), (&eve, Role::Viewer)];
    let text = signed_list(&list(5, 2, &members), &cast.alice, None);
    store_list(&mut cast.registry, ALICE, text, 0).unwrap();

    let account = Change::Account { name: "eve".into(), password: Some(vec![7; 192]), cert: eve.cert };
    assert_eq!(cast.registry.plan_listed(EVE).unwrap(), account);
    assert_eq!(cast.registry.screen_account(reclaimed, remote_address(9), 2 * DAY).unwrap(), account);
}
