//! Makes this node's invitation codes reachable across the internet, without a central server (docs/internals/protocol.md §16). This node is
//! the *host*; whoever types a code is a *guest*, and runs `visiting.rs`.
//!
//! From a code's number, both compute two *meeting points*: keys in the public DHT, under which each stores its addresses. [`run`]
//! starts a task for each open code. The task stores the host's addresses, polls for a guest's, and *knocks* at them: it tries to
//! connect until both home routers let a connection through ([`net::punch`]). `guest_exchange` then checks the code's words on
//! that connection.

mod guest_exchange;

use std::collections::BTreeMap;
use std::time::Duration;

use net::Linker;
use net::punch::Punch;
use rand::Rng as _;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout};
use tokio_util::sync::CancellationToken;

use super::own_codes;
use super::own_codes::OwnCode;
use crate::common::blocking;
use crate::discovery::internet::meeting_points::{CodeMeetingPoints, LastStored, Whereabouts};
use crate::discovery::internet::{Internet, addresses_for_others, with_open_address};
use crate::run::{Handle, Node, clock_ms};

pub(crate) use guest_exchange::{EXCHANGE_WAIT, read_message, write_message, write_opening};
pub use guest_exchange::{MESSAGE_BYTES_MAX, answer_guests};

/// Numbers of codes that work across the internet. They are long enough that two people seldom get the same one, and
/// short enough to be read out.
pub const INTERNET_NUMBERS: std::ops::Range<u32> = 100_000..1_000_000;
/// Largest number of codes for which this node waits for guests at the same time: those that expire last.
pub(crate) const HOSTED_CODES_MAX: usize = 8;
/// How long `/invite` searches the DHT for another code with the number that it has drawn.
const FREE_NUMBER_WAIT: Duration = Duration::from_secs(4);
/// Interval between two checks for new and ended codes.
const CODES_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between two checks for a guest's addresses in the DHT, while a code is new.
const EARLY_CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// How long that interval applies.
const EARLY_CHECKS_FOR: Duration = Duration::from_secs(15 * 60);
/// The interval after that.
const LATE_CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// How long this node knocks at a guest's addresses.
const KNOCK_DURATION: Duration = Duration::from_secs(30);
/// Interval after which this node's addresses are stored again, as DHT nodes come and go, and may drop them.
const STORE_AGAIN_AFTER: Duration = Duration::from_secs(20 * 60);
/// How long to try to remove the addresses from the DHT when a code has ended.
const REMOVAL_WAIT: Duration = Duration::from_secs(5);

/// How long a code that is being made counts as a need for a port. By then it is stored, and its own task has the need.
const NEW_CODE_NEED: Duration = Duration::from_secs(10);

/// Finds an unused number for a code that is to work across the internet. Returns `None` if the settings forbid that,
/// or if the DHT does not answer.
pub async fn find_free_number(handle: &Handle) -> Option<u32> {
    let internet = handle.with(|node| node.internet.clone()).await.ok()?;
    let dht = internet.dht(handle).await?;
    let began = Instant::now();

    // The router is asked meanwhile, so that its port is there when the code is shown.
    let port_need = internet.open_port().need();
    internet.open_port().ask_again();
    platform::tasks::spawn(async move {
        tokio::time::sleep(NEW_CODE_NEED).await;
        drop(port_need);
    });

    let number = loop {
        let number = rand::thread_rng().gen_range(INTERNET_NUMBERS);
        let points = blocking(move || CodeMeetingPoints::new(number)).await;
        // A search finds an entry long before it is sure that there is none. So the number counts as free if time runs out.
        let other_host = timeout(FREE_NUMBER_WAIT, points.host.read(dht)).await.ok().flatten();
        // A host whose code has ended leaves an empty list of addresses.
        if other_host.is_none_or(|other_host| other_host.addresses.is_empty()) {
            break number;
        }
        if began.elapsed() >= FREE_NUMBER_WAIT * 2 {
            return None;
        }
    };
    if !dht.has_storage_since(began) {
        return None;
    }
    handle.with(|node| node.allow_internet_search()).await.ok()?;
    Some(number)
}

/// Waits for guests of all open codes of this home, as long as the node runs.
pub async fn run(handle: Handle) {
    let Ok(internet) = handle.with(|node| node.internet.clone()).await else { return };
    if !internet.is_on() {
        return;
    }
    // The hosted codes by number. Cancelling a token ends the code's task; the task also cancels it when it ends by itself.
    let mut hosted: BTreeMap<u32, CancellationToken> = BTreeMap::new();
    let mut tasks = JoinSet::new();
    loop {
        let Ok(codes_to_host) = handle.with(codes_to_host).await else { return };
        hosted.retain(|number, end| {
            let stays = codes_to_host.iter().any(|code| code.number == *number) && !end.is_cancelled();
            if !stays {
                end.cancel();
            }
            stays
        });
        for code in codes_to_host {
            hosted.entry(code.number).or_insert_with(|| {
                let end = CancellationToken::new();
                tasks.spawn(host_code(handle.clone(), internet.clone(), code, end.clone()));
                end
            });
        }
        while tasks.try_join_next().is_some() {}
        crate::run::rest::sleep_or_rest_if(hosted.is_empty(), CODES_CHECK_INTERVAL).await;
    }
}

/// The open codes of this home for which it waits for guests.
fn codes_to_host(node: &mut Node) -> Vec<OwnCode> {
    if !node.signed_in || node.net.is_none() {
        return Vec::new();
    }
    choose_codes(own_codes::all(node))
}

/// Chooses the codes to host from all codes of a home, which come in the order of their expiry.
fn choose_codes(all: Vec<OwnCode>) -> Vec<OwnCode> {
    let can_be_hosted = |code: &OwnCode| INTERNET_NUMBERS.contains(&code.number) && code.is_open();
    all.into_iter().rev().filter(can_be_hosted).take(HOSTED_CODES_MAX).collect()
}

/// Waits for the guests of one code until `end` is cancelled.
async fn host_code(handle: Handle, internet: Internet, code: OwnCode, end: CancellationToken) {
    let number = code.number;
    let _port_need = internet.open_port().need();
    let points = blocking(move || CodeMeetingPoints::new(number)).await;
    let linker = handle.with(|node| node.net.as_ref().map(net::Net::linker)).await;
    let (Ok(Some(linker)), Some(dht)) = (linker, internet.dht(&handle).await) else { return };
    internet.hosted_codes().insert(points.tag, code.id);
    if let Ok(punch) = Punch::open() {
        tokio::select! {
            () = wait_for_guests(&handle, &internet, &linker, dht, &points, punch) => {}
            () = end.cancelled() => {}
        }
        // From now on, a search for the code finds no addresses.
        let nowhere = Whereabouts { written_ms: clock_ms(), ..Whereabouts::default() };
        let _ = timeout(REMOVAL_WAIT, points.host.write(dht, &nowhere)).await;
    }
    internet.hosted_codes().remove(&points.tag);
    end.cancel();
}

/// Knocks at the addresses of a code's guests until the future is dropped. Each connection goes to `linker`, the node's network
/// layer, which passes a guest on to [`answer_guests`].
async fn wait_for_guests(
    handle: &Handle,
    internet: &Internet,
    linker: &Linker,
    dht: &dht::Dht,
    points: &CodeMeetingPoints,
    mut punch: Punch,
) {
    let began = Instant::now();
    let mut stored = LastStored::default();
    // When the guest wrote the newest addresses that were read, by the guest's own clock. It starts at 0, as that clock
    // may be behind.
    let mut newest_read_ms = 0;
    let mut knock_until = began;
    let mut guests_open_port = None;
    if dht.public_address().is_none() {
        // Only the DHT's answers tell our outer address. This search also finds the nodes that will store it.
        points.host.read(dht).await;
    }
    loop {
        // The addresses are stored first, as a guest may be looking already.
        // A guest speaks first on each connection, so the open port is just one more address.
        let addresses =
            with_open_address(internet.open_address(handle).await, addresses_for_others(dht, punch.port()));
        let own = Whereabouts { addresses, ..Whereabouts::default() };
        if stored.renew(dht, &points.host, own, STORE_AGAIN_AFTER).await {
            handle.enqueue(|node| node.keep_dht_nodes());
        }
        let whereabouts = points.guest.read(dht).await;
        if let Some(guest) = whereabouts.filter(|guest| guest.written_ms > newest_read_ms) {
            newest_read_ms = guest.written_ms;
            guests_open_port = guest.open;
            punch.knock(&with_open_address(guest.open, guest.addresses));
            knock_until = Instant::now() + KNOCK_DURATION;
        }
        let is_early = began.elapsed() < EARLY_CHECKS_FOR;
        let next_check = Instant::now() + if is_early { EARLY_CHECK_INTERVAL } else { LATE_CHECK_INTERVAL };
        // Until the next check, take the connections that come about.
        loop {
            let (mut tcp, address) = tokio::select! {
                            connection = punch.next() => connection,
            () = sleep_until(next_check) => break,
            };

            // The guest's listener waits for the first word. The tag tells it who has come, and then the guest speaks as usual.
            if Some(address) == guests_open_port && write_opening(&mut tcp, points.tag).await.is_none() {
                continue;
            }
            linker.answer_peer(tcp, address);
        }
        if Instant::now() >= knock_until {
            // An empty list stops the knocking.
            punch.knock(&[]);
        }
    }
}

#[cfg(test)]
mod tests {
    use central::proto::MailboxState;
    use crdt::fact::Role;
    use crdt::id::{AlbumId, InviteId};

    use super::*;

    fn own_code(index: u32, state: MailboxState) -> OwnCode {
        OwnCode {
            number: INTERNET_NUMBERS.start + index,
            id: InviteId([index as u8; 16]),
            album: AlbumId([1; 32]),
            role: Role::Contributor,
            words: "carpet-monkey-lamp".to_owned(),
            until: clock_ms() + 3_600_000,
            state,
            is_end_reported: false,
            uses: 1,
            reported_users: Vec::new(),
            reported_wrong_guesses: 0,
            is_direct: false,
            returning_member: None,
        }
    }

    /// Ended codes, and codes that work only through a central, do not count.
    #[test]
    fn the_number_of_hosted_codes_is_limited() {
        let open_codes =
            |count: u32| (0..count).map(|index| own_code(index, MailboxState::Open)).collect::<Vec<_>>();
        let chosen_numbers =
            |all: Vec<OwnCode>| choose_codes(all).iter().map(|code| code.number).collect::<Vec<_>>();
        let most = HOSTED_CODES_MAX as u32;
        let newest_first = |from: u32, to: u32| {
            (from..to).rev().map(|index| INTERNET_NUMBERS.start + index).collect::<Vec<_>>()
        };
        assert_eq!(chosen_numbers(open_codes(most)), newest_first(0, most));
        assert_eq!(chosen_numbers(open_codes(most + 1)), newest_first(1, most + 1));
        let mut all = open_codes(most);
        all.push(own_code(most, MailboxState::Used));
        all.push(OwnCode { number: 7, ..own_code(most, MailboxState::Open) });
        assert_eq!(chosen_numbers(all), newest_first(0, most));
    }
}
