//! Whether a server accepts some credentials. Servers block an address after some failed logins, so all stores with the same
//! credentials let one request find out, and share its refusal.

use std::collections::HashSet;
use std::time::Duration;

use messages::Failure;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use crate::Result;

/// How long an accepted login is relied on. The password may be changed between two visits.
const ACCEPTED_FOR: Duration = Duration::from_secs(10);
/// The pause after the first refusal. It doubles, which keeps to fewer than ten failed logins in the first half hour.
const PAUSE_MIN: Duration = Duration::from_secs(10);
const PAUSE_MAX: Duration = Duration::from_secs(600);

#[derive(Default)]
pub(super) struct Login {
    state: Mutex<State>,
    trial_ended: Notify,
}

#[derive(Default)]
struct State {
    accepted: Option<Instant>,
    refusal: Option<Refusal>,
    /// While one request tries the login: until when the others wait for it.
    trial_until: Option<Instant>,
    /// The folders that refuse this login while others accept it. Apache answers 401 for a folder of another user.
    closed_folders: HashSet<String>,
}

struct Refusal {
    failure: Failure,
    /// The location of the store that was refused.
    folder: String,
    at: Instant,
    pause: Duration,
    /// Whether a person has asked for another try.
    is_forgotten: bool,
}

impl State {
    fn check(&self, folder: &str) -> Result<()> {
        let Some(refusal) = self.refusal.as_ref().filter(|refusal| !refusal.is_forgotten) else {
            return Ok(());
        };

        // The refused folder waits longer, so that another gets the next try and can show that the login is good.
        let pause = if refusal.folder == folder { refusal.pause * 2 } else { refusal.pause };
        if refusal.at.elapsed() >= pause {
            return Ok(());
        }

        let message = refusal.failure.message.replacen(&refusal.folder, folder, 1);
        Err(Failure { message, ..refusal.failure.clone() })
    }

    /// An answer to a request from before the last refusal says nothing about the login as it is now.
    fn is_outdated(&self, started: Instant) -> bool {
        self.refusal.as_ref().is_some_and(|refusal| started < refusal.at)
    }
}

impl Login {
    /// Fails while a refusal is remembered. `folder` is the location of the store that asks.
    pub(super) fn check(&self, folder: &str) -> Result<()> {
        self.state.lock().check(folder)
    }

    /// Waits until the login is known to be good, or until it is this request's turn to try it. Then the others wait until the
    /// [`Trial`] is dropped, but no longer than `patience`.
    pub(super) async fn wait_for_turn(&self, folder: &str, patience: Duration) -> Result<Option<Trial<'_>>> {
        loop {
            // This is made first, so that a trial that ends right after the look below still wakes it.
            let trial_ended = self.trial_ended.notified();

            let other_trial_until = {
                let mut state = self.state.lock();
                state.check(folder)?;
                if state.accepted.is_some_and(|accepted| accepted.elapsed() < ACCEPTED_FOR) {
                    return Ok(None);
                }

                let now = Instant::now();
                match state.trial_until {
                    Some(until) if now < until => until,
                    _ => {
                        let until = now + patience;
                        state.trial_until = Some(until);
                        return Ok(Some(Trial { login: self, until }));
                    }
                }
            };

            let _ = timeout_at(other_trial_until, trial_ended).await;
        }
    }

    pub(super) fn note_accepted(&self, folder: &str, started: Instant) {
        let mut state = self.state.lock();
        if state.is_outdated(started) {
            return;
        }

        if let Some(refusal) = state.refusal.take() {
            state.closed_folders.insert(refusal.folder);
        }
        state.closed_folders.remove(folder);
        state.accepted = Some(Instant::now());
        self.trial_ended.notify_waiters();
    }

    pub(super) fn note_refused(&self, folder: &str, started: Instant, failure: Failure) {
        let mut state = self.state.lock();
        if state.is_outdated(started) || state.closed_folders.contains(folder) {
            return;
        }

        let pause = state.refusal.as_ref().map_or(PAUSE_MIN, |last| (last.pause * 2).min(PAUSE_MAX));
        let folder = folder.to_owned();
        state.refusal = Some(Refusal { failure, folder, at: Instant::now(), pause, is_forgotten: false });
        state.accepted = None;
    }

    /// Allows one more try at once.
    pub(super) fn forget_refusal(&self) {
        if let Some(refusal) = &mut self.state.lock().refusal {
            refusal.is_forgotten = true;
        }
    }

    /// Whether it knows of a refusal that a store opened later should know of too.
    pub(super) fn is_worth_keeping(&self) -> bool {
        self.state.lock().refusal.as_ref().is_some_and(|refusal| refusal.at.elapsed() < PAUSE_MAX * 4)
    }
}

/// Held by the one request that tries a login.
pub(super) struct Trial<'a> {
    login: &'a Login,
    until: Instant,
}

impl Drop for Trial<'_> {
    fn drop(&mut self) {
        // If this one took too long, the trial under way is another request's.
        self.login.state.lock().trial_until.take_if(|until| *until == self.until);
        self.login.trial_ended.notify_waiters();
    }
}
