//! When nobody in this process asks a server: while it has asked for a pause, and just after it could not be reached.

use std::time::Duration;

use tokio::time::Instant;

/// The first pause for a server that wants fewer requests and names no time. It doubles while the server says so again.
const GUESSED_PAUSE_MIN: Duration = Duration::from_millis(250);
const GUESSED_PAUSE_MAX: Duration = Duration::from_secs(60);
/// A wrong `Retry-After` must not stop all albums until the program is started again.
const ASKED_PAUSE_MAX: Duration = Duration::from_secs(3600);
/// The longest that requests fail without a try, after one has got no answer.
const HOLD_MAX: Duration = Duration::from_secs(30);
/// An outage that no request has met for so long may be over. The next request is tried again for its full time.
const OUTAGE_FORGOTTEN_AFTER: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Backoff {
    paused_until: Option<Instant>,
    /// Zero unless the last pause was guessed, and no request has succeeded since.
    guessed_pause: Duration,
    last_answer: Option<Instant>,
    outage: Option<Outage>,
}

/// A run of requests without any answer.
struct Outage {
    since: Instant,
    /// What the first of them asked for.
    first_path: String,
    /// Until then, requests fail without a try.
    held_until: Instant,
    /// Such as "does not answer: Connection refused".
    what: String,
}

/// A request that has got no answer.
pub(super) struct Unanswered<'a> {
    pub(super) started: Instant,
    pub(super) path: &'a str,
    pub(super) was_connected: bool,
    pub(super) what: &'a str,
}

impl Backoff {
    /// What is left of the pause that the server has asked for.
    pub(super) fn pause_left(&self) -> Option<Duration> {
        let left = self.paused_until?.saturating_duration_since(Instant::now());
        (!left.is_zero()).then_some(left)
    }

    /// Begins a pause, and returns how long it is from now. `asked` is zero if the server has named no time.
    pub(super) fn pause(&mut self, asked: Duration) -> Duration {
        let left = self.pause_left().unwrap_or_default();

        let pause = if !asked.is_zero() {
            asked.min(ASKED_PAUSE_MAX).max(left)
        } else if !left.is_zero() {
            // This request was on its way when the pause began, so it says nothing new.
            left
        } else {
            self.guessed_pause = (self.guessed_pause * 2).clamp(GUESSED_PAUSE_MIN, GUESSED_PAUSE_MAX);
            self.guessed_pause
        };

        self.paused_until = Some(Instant::now() + pause);
        pause
    }

    /// Notes an answer of any status.
    pub(super) fn note_answer(&mut self) {
        self.last_answer = Some(Instant::now());
        self.outage = None;
    }

    /// Notes an answer that asks for no pause.
    pub(super) fn note_served(&mut self) {
        if self.pause_left().is_none() {
            self.guessed_pause = Duration::ZERO;
        }
    }

    pub(super) fn note_unanswered(&mut self, request: &Unanswered) {
        // A server that has answered others meanwhile is there.
        if self.last_answer.is_some_and(|answered| answered > request.started) {
            return;
        }

        let now = Instant::now();
        self.outage.take_if(|outage| outage.held_until + OUTAGE_FORGOTTEN_AFTER < request.started);
        let outage = self.outage.get_or_insert_with(|| Outage {
            since: now,
            first_path: request.path.to_owned(),
            held_until: now,
            what: String::new(),
        });
        request.what.clone_into(&mut outage.what);

        // Others are spared a try for as long as this one took. So a refused connection, which costs nothing, holds nobody
        // back. Nor does one file that hangs.
        let concerns_all = !request.was_connected || request.path != outage.first_path;
        let hold = if concerns_all { (now - request.started).min(HOLD_MAX) } else { Duration::ZERO };
        outage.held_until = outage.held_until.max(now + hold);
    }

    /// Why a request should fail without a try, if it should.
    pub(super) fn held_back(&self) -> Option<&str> {
        let outage = self.outage.as_ref().filter(|outage| Instant::now() < outage.held_until)?;
        Some(&outage.what)
    }

    /// For how long no request has got an answer.
    pub(super) fn unreachable_for(&self) -> Duration {
        let outage =
            self.outage.as_ref().filter(|outage| outage.held_until.elapsed() < OUTAGE_FORGOTTEN_AFTER);
        outage.map_or(Duration::ZERO, |outage| outage.since.elapsed())
    }

    pub(super) fn forget_outage(&mut self) {
        self.outage = None;
    }
}
