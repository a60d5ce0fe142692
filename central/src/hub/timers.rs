//! What the central server does by the clock, without a request. `server.rs` starts both jobs.
//!
//! - [`run_mailbox_timers`] keeps the deadlines of invitations. Somebody with an invitation code makes a *guess* at the code's
//!   *mailbox*, and the central asks a device of the inviters to answer. If that device is silent, the next one is asked. If
//!   the two do not finish in time, the guess is *burnt*: used up without success.
//! - [`Hub::remove_expired`] is called every few seconds, and drops old data.

use std::time::Duration;

use tokio::time::Instant;

use super::Hub;
use crate::proto::End;
use crate::registry::{NOBODY, Registry};

/// How long the timer task sleeps if there is no deadline. It is woken earlier if that changes.
const TIMER_SLEEP_MAX: Duration = Duration::from_secs(3_600);

/// Runs the timers of the mailboxes until the central stops.
pub(crate) async fn run_mailbox_timers(hub: Hub) {
    let timers_changed = hub.core.lock().timers_changed.clone();
    loop {
        let due_ms = hub.core.lock().registry.next_timer();
        let due_at = due_ms.map(|due_ms| hub.core.started_at + Duration::from_millis(due_ms));
        tokio::select! {
            biased;
            _ = hub.core.stop.wait() => return,
            () = timers_changed.notified() => continue,
            () = tokio::time::sleep_until(due_at.unwrap_or_else(|| Instant::now() + TIMER_SLEEP_MAX)) => {}
        }
        hub.run_due_timers().await;
    }
}

impl Hub {
    /// Does what is due in the mailboxes now: asks the next devices for answers, and burns guesses whose time is over.
    async fn run_due_timers(&self) {
        let expired_guesses = {
            let now = self.core.now_ms();
            let mut state = self.core.lock();
            let (deliveries, expired_guesses) = state.registry.tick(now);
            state.deliver_pushes(&deliveries);
            expired_guesses
        };
        for guess in expired_guesses {
            let plan = move |registry: &Registry| Ok(registry.plan_end(guess, End::Burnt));
            if let Err(failure) = self.make_change(NOBODY, plan).await {
                tracing::warn!(number = guess.number, %failure, "a code was not burnt");
            }
        }
    }

    /// Forgets the addresses that devices have not announced again in time, and frees the numbers of old mailboxes.
    pub(crate) async fn remove_expired(&self) {
        let now = self.core.now_ms();
        let has_old_mailboxes = {
            let mut state = self.core.lock();
            state.registry.sweep(now);
            state.registry.plan_forget(now).is_some()
        };
        if has_old_mailboxes {
            // If this cannot be written, the next sweep tries again.
            let _ = self.make_change(NOBODY, move |registry| Ok(registry.plan_forget(now))).await;
        }
    }
}
