//! Slows down who guesses at links or cookies. Each machine has a stock of wrong tries, which fills up again slowly.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv6Addr};
use std::time::Instant;

use axum::http::{HeaderValue, StatusCode, header};
use parking_lot::Mutex;

use crate::limits::{GUESS_PAUSE, GUESSERS_MAX};
use crate::refusal_page::refuse;
use crate::responses::Answer;

pub(crate) struct Guesses {
    /// How many wrong tries a machine has at first.
    stock: u32,
    /// For each machine, when its stock will be full again.
    full_at: Mutex<BTreeMap<IpAddr, Instant>>,
    /// Machines, each with the id of a link or connection that it has used.
    known: Mutex<BTreeSet<(IpAddr, String)>>,
}

impl Guesses {
    pub(crate) fn new(stock: u32) -> Self {
        Guesses { stock, full_at: Mutex::default(), known: Mutex::default() }
    }

    /// Whether a machine has no try left. Then its secret must not even be looked at, or the answer would tell if it was right.
    pub(crate) fn is_used_up(&self, machine: IpAddr) -> bool {
        let limit = Instant::now() + GUESS_PAUSE * (self.stock - 1);
        self.full_at.lock().get(&network_of(machine)).is_some_and(|full_at| *full_at > limit)
    }

    /// As [`Guesses::is_used_up`], but who has come in before under this id is not held up by a guesser behind the same address.
    pub(crate) fn holds_up(&self, machine: IpAddr, id: Option<&String>) -> bool {
        let known = self.known.lock();
        self.is_used_up(machine) && !id.is_some_and(|id| known.contains(&(machine, id.clone())))
    }

    pub(crate) fn note_right(&self, machine: IpAddr, id: &str) {
        let mut known = self.known.lock();
        if known.len() >= GUESSERS_MAX {
            known.clear();
        }
        known.insert((machine, id.to_owned()));
    }

    pub(crate) fn note_wrong(&self, machine: IpAddr) {
        let (mut machines, now) = (self.full_at.lock(), Instant::now());
        let full_at = machines.entry(network_of(machine)).or_insert(now);
        *full_at = now.max(*full_at) + GUESS_PAUSE;
        if machines.len() > GUESSERS_MAX {
            let mildest = machines.iter().min_by_key(|(_, full_at)| **full_at).map(|(machine, _)| *machine);
            machines.retain(|machine, _| Some(*machine) != mildest);
        }
    }
}

/// With IPv6 one machine has a whole network of addresses.
fn network_of(machine: IpAddr) -> IpAddr {
    match machine.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        address => address,
    }
}

/// The answer to a machine that has no try left.
pub(crate) fn refuse_guesser() -> Answer {
    let mut answer = refuse(StatusCode::TOO_MANY_REQUESTS, gallery_page::refusal::TOO_MANY_TRIES, &[]);
    answer.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(GUESS_PAUSE.as_secs()));
    answer
}
