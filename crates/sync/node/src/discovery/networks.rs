//! Notices when this machine has moved to another network or has slept. Then members are looked for at once, and whatever was
//! true only for the old network is forgotten.
//!
//! Both are guesses. Any change of the outward addresses counts as another network, also a new temporary IPv6 address or a new
//! virtual interface. And a process that was stopped for long looks like a machine that slept.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use platform::machine::clock_with_sleep;
use platform::wakeups::{Changes, Ticks};

use crate::run::rest::{self, Lookout};
use crate::run::{Handle, Node, clock_ms};

/// How often the addresses and the clock are checked.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Sleep after which all links are dead: peers end a link after this long without a byte (docs/internals/protocol.md §10).
const SLEEP_MIN: Duration = Duration::from_secs(30);

/// This machine's addresses at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
struct NetworkState {
    /// All addresses of this machine. Loopback is included, and so are interfaces that are down: if one comes up again with the
    /// same address, its links go on.
    addresses: BTreeSet<IpAddr>,
    /// The addresses that lead to other machines, of interfaces that are up.
    outward: BTreeSet<IpAddr>,
    /// The time, by a clock that goes on while the machine sleeps.
    clock: Duration,
}

/// What happened between two checks.
#[derive(Debug, PartialEq, Eq)]
enum Change {
    /// The machine is in another network. Links from addresses that it no longer has are dead.
    Network,
    /// The machine slept. All links are dead, because the peers have ended them.
    Slept,
}

/// Checks for changes until the node ends.
pub(crate) async fn watch(handle: Handle) {
    let mut before = read_state();
    let mut lookout = Lookout::default();
    let mut ticks = Ticks::every(rest::STEP);
    loop {
        tokio::select! {
            () = lookout.sleep_or_rest(CHECK_INTERVAL, Changes::of_network) => {}
            () = wait_for_jump(&mut ticks, &mut before.clock) => rest::wake(),
        }

        let now = read_state();
        if now.addresses != before.addresses || find_change(&before, &now).is_some() {
            rest::wake();
        }
        if let Some(change) = find_change(&before, &now) {
            tracing::info!(?change, addresses = ?now.outward, "looking for the others again");
            // Links from these addresses may still work.
            let good_addresses = match change {
                Change::Network => now.addresses.iter().copied().collect(),
                Change::Slept => Vec::new(),
            };
            if handle.with(move |node| node.on_network_change(&good_addresses)).await.is_err() {
                return;
            }
        }
        before = now;
    }
}

/// Returns when the machine has slept or its wall clock was set. Until then it keeps `last_awake` up to date, so that a rest of
/// the process does not look like sleep.
async fn wait_for_jump(ticks: &mut Ticks, last_awake: &mut Duration) {
    loop {
        let wall_clock_before = clock_ms();
        ticks.tick().await;

        let now = clock_with_sleep();
        let by_wall_clock = Duration::from_millis(clock_ms().abs_diff(wall_clock_before));
        if now.saturating_sub(*last_awake).max(by_wall_clock) > 2 * rest::STEP {
            return;
        }
        *last_awake = now;
    }
}

fn read_state() -> NetworkState {
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    let addresses = interfaces.iter().map(if_addrs::Interface::ip).collect();
    // Every IPv6 interface has a link-local address, whatever network it is in. An IPv4 interface has one only if it got no other.
    let leads_out = |ip: &IpAddr| match ip {
        IpAddr::V4(ip) => !ip.is_loopback(),
        IpAddr::V6(ip) => !ip.is_loopback() && !ip.is_unicast_link_local(),
    };
    let outward = interfaces.iter().filter(|it| it.is_oper_up()).map(if_addrs::Interface::ip);
    NetworkState { addresses, outward: outward.filter(leads_out).collect(), clock: clock_with_sleep() }
}

/// What happened between these two checks. That the network is gone is no change: there is nothing to do until the machine has one
/// again. Sleep is reported even without a network, since all links are dead then.
fn find_change(before: &NetworkState, now: &NetworkState) -> Option<Change> {
    if now.clock.saturating_sub(before.clock) >= SLEEP_MIN {
        return Some(Change::Slept);
    }
    (now.outward != before.outward && !now.outward.is_empty()).then_some(Change::Network)
}

impl Node {
    /// Called with this machine's addresses after it moved to another network, or with none after it slept: then all links are
    /// dead.
    fn on_network_change(&mut self, good_addresses: &[IpAddr]) {
        if let Some(net) = &self.net {
            net.on_network_change(good_addresses);
        }
        self.internet.on_network_change();
        // The connection to the central server is made anew, unless the settings choose one on this machine.
        self.readable.central.on_network_change(&self.readable.config.central);
        self.begin_holding_back();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(outward: &[&str], seconds: u64) -> NetworkState {
        let outward: BTreeSet<IpAddr> = outward.iter().map(|text| text.parse().unwrap()).collect();
        NetworkState { addresses: outward.clone(), outward, clock: Duration::from_secs(seconds) }
    }

    #[test]
    fn another_network_and_sleep_are_noticed() {
        let home = state(&["192.168.1.20"], 100);
        assert_eq!(find_change(&home, &state(&["192.168.1.20"], 101)), None);
        assert_eq!(find_change(&home, &state(&["10.1.2.20"], 101)), Some(Change::Network));
        // Without a network there is no change to report. It is reported when the network is back.
        let nowhere = state(&[], 101);
        assert_eq!(find_change(&home, &nowhere), None);
        assert_eq!(find_change(&nowhere, &state(&["192.168.1.20"], 102)), Some(Change::Network));
        assert_eq!(find_change(&home, &state(&["192.168.1.20"], 129)), None);
        assert_eq!(find_change(&home, &state(&["192.168.1.20"], 130)), Some(Change::Slept));
        assert_eq!(find_change(&home, &state(&[], 130)), Some(Change::Slept));
    }
}
