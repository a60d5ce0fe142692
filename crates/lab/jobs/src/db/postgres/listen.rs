//! Receives the wake-ups by which programs on the same PostgreSQL database tell each other that there is news, such as a
//! new job. They travel by `NOTIFY` and `LISTEN`. `Postgres::open` runs this on a thread with a connection of its own.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use postgres::fallible_iterator::FallibleIterator as _;

use super::RETRY_PAUSE;
use super::connect::Connector;
use crate::db::{ALL_TOPICS, Bell};

/// How often the listening thread checks whether it should end.
const LISTEN_TIMEOUT: Duration = Duration::from_millis(500);
/// The channel of `NOTIFY`.
pub(super) const CHANNEL: &str = "calotype";

/// Calls `bell` with the topic of each wake-up, until `ended` is set. If the connection is lost, it connects again.
pub(super) fn listen_for_notifications(connector: &Connector, bell: &Bell, ended: &AtomicBool) {
    while !ended.load(Ordering::Relaxed) {
        if let Ok(mut client) = connector.connect()
            && client.batch_execute(&format!("LISTEN {CHANNEL}")).is_ok()
        {
            // Notifications may have been missed before this connection was there.
            bell(ALL_TOPICS);
            while !client.is_closed() && !ended.load(Ordering::Relaxed) {
                let mut notifications = client.notifications();
                let mut new_notifications = notifications.timeout_iter(LISTEN_TIMEOUT);
                // An error ends the connection, which the loop notices.
                while let Ok(Some(notification)) = new_notifications.next() {
                    bell(notification.payload());
                }
            }
        }
        std::thread::sleep(RETRY_PAUSE);
    }
}
