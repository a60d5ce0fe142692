//! The *open port*: the port at the home router that leads to this node's listener. The router's owner has forwarded it, or the
//! router has *mapped* it at our request (docs/troubleshooting/connections.md). With it, others get in even if the router changes ports.
//!
//! Whoever waits for somebody holds a *need* (`OpenPort::need`). One task, `keep_mapping`, has a mapping while there is a
//! need. It only ever asks for the port of the listener for members, and only after `OpenPort::configure` has allowed it.
//!
//! A node that has only joined listens on loopback. It opens a listener for other machines only once a router has shown that it
//! maps ports.

use std::mem::DropGuard;
use std::net::SocketAddr;
use std::num::NonZeroU16;
use std::time::Duration;

use portmap::{Grant, Mapping, Pace, Request, Unanswered};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use crate::access::reach;
use crate::common::blocking;
use crate::run::{Handle, Node};

/// How long a mapping stays after the last need, since one need often follows another.
const LINGER: Duration = Duration::from_secs(10);
/// Pause before a router that gave no mapping is asked again.
const RETRY_AFTER: Duration = Duration::from_secs(5 * 60);
/// How long a request by UPnP may still take when the node ends.
const LAST_ANSWER_WAIT: Duration = Duration::from_secs(30);
/// How often its answer is looked for meanwhile.
const LAST_ANSWER_POLL: Duration = Duration::from_millis(100);
/// How long giving the port back may take.
const GIVE_BACK_WAIT: Duration = Duration::from_secs(5);

/// What the settings say about the router. The default asks it nothing.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RouterSettings {
    /// Whether the router may be asked for a port.
    pub may_map: bool,
    /// The outer port that the router's owner has forwarded to this node. With one, the router is not asked.
    pub forwarded_port: Option<u16>,
}

/// What has become of asking the router.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum MappingState {
    #[default]
    NotAsked,
    Mapped(Grant),
    /// The router gave this mapping, and it is not needed now.
    GivenBack(Grant),
    /// The router refuses, and has no address in the internet.
    BehindAnotherRouter,
    /// With the reason.
    Failed(String),
}

/// What the rest of the node wants of [`keep_mapping`].
#[derive(Clone, Copy, Default)]
struct Wishes {
    settings: RouterSettings,
    needs: usize,
    /// Counts the calls of [`OpenPort::ask_again`].
    round: u64,
}

impl Wishes {
    fn wants_mapping(&self) -> bool {
        self.needs > 0 && self.settings.may_map && self.settings.forwarded_port.is_none()
    }
}

#[derive(Default)]
struct Report {
    state: MappingState,
    /// The round of [`Wishes`] that the state answers; `None` while no mapping is kept.
    round: Option<u64>,
}

#[derive(Default)]
pub(crate) struct OpenPort {
    wishes: watch::Sender<Wishes>,
    report: watch::Sender<Report>,
}

impl OpenPort {
    pub(crate) fn configure(&self, settings: RouterSettings) {
        self.wishes.send_modify(|wishes| wishes.settings = settings);
    }

    pub(crate) fn settings(&self) -> RouterSettings {
        self.wishes.borrow().settings
    }

    pub(crate) fn state(&self) -> MappingState {
        self.report.borrow().state.clone()
    }

    /// The result is a reason to have a mapping, until it is dropped.
    pub(crate) fn need(&self) -> impl Drop + use<> {
        self.wishes.send_modify(|wishes| wishes.needs += 1);
        DropGuard::new(self.wishes.clone(), |wishes| wishes.send_modify(|wishes| wishes.needs -= 1))
    }

    /// Has the router asked at once if there is a need, because it may have restarted or may be another one.
    pub(crate) fn ask_again(&self) {
        self.wishes.send_modify(|wishes| wishes.round += 1);
    }

    /// Waits until the router has been asked, if it is to be.
    pub(crate) async fn wait_for_answer(&self, until: Instant) {
        let wishes = *self.wishes.borrow();
        if wishes.wants_mapping() {
            let mut reports = self.report.subscribe();
            let _ = timeout_at(until, reports.wait_for(|report| report.round >= Some(wishes.round))).await;
        }
    }

    /// The outer port that may lead to a listener. If nothing else is known, the owner may have forwarded the same number.
    pub(crate) fn outer_port(&self, listen_port: u16) -> u16 {
        match self.state() {
            MappingState::Mapped(grant) => grant.outer_port,
            _ => self.settings().forwarded_port.unwrap_or(listen_port),
        }
    }
}

impl Node {
    /// The port of the listener for members, if other machines can connect to it.
    pub(crate) fn port_for_others(&self) -> Option<u16> {
        let address = self.net.as_ref()?.local_addr();
        (!address.ip().is_loopback()).then_some(address.port())
    }
}

/// Keeps a mapping while one is needed. When `stop` is cancelled, it gives the port back and ends.
pub(crate) async fn keep_mapping(handle: Handle, stop: CancellationToken) {
    let Ok(internet) = handle.with(|node| node.internet.clone()).await else { return };
    if !internet.is_on() {
        return;
    }

    let unanswered = Unanswered::default();
    let mut keeper = Keeper {
        handle,
        open_port: internet.open_port(),
        mapping: None,
        unanswered: &unanswered,
        pace: Pace::Quick,
        has_warned: false,
    };
    let mut wishes = internet.open_port().wishes.subscribe();
    let mut answered_round = None;
    let mut next_request = Instant::now();

    while !stop.is_cancelled() {
        let wished = *wishes.borrow_and_update();
        let is_wanted = wished.wants_mapping();

        if is_wanted && (answered_round != Some(wished.round) || Instant::now() >= next_request) {
            let last_moment = async {
                stop.cancelled().await;
                wait_for_last_answer(&unanswered).await;
            };

            // Somebody may be waiting for the first answer of a round, but nobody for a later one.
            keeper.pace = if answered_round == Some(wished.round) { Pace::Patient } else { Pace::Quick };
            tokio::select! {
                pause = keeper.ask(wished.round) => next_request = Instant::now() + pause,
                () = last_moment => break,
            }
            answered_round = Some(wished.round);
        }

        let is_left_over = !is_wanted && (keeper.mapping.is_some() || !unanswered.is_empty());
        tokio::select! {
            () = stop.cancelled() => {}
            _ = wishes.changed() => {}
            () = sleep_until(next_request), if is_wanted => {}
            () = sleep(LINGER), if is_left_over => {
                keeper.give_back().await;
                answered_round = None;
            }
        }
    }
    keeper.give_back().await;
}

async fn wait_for_last_answer(unanswered: &Unanswered) {
    let until = Instant::now() + LAST_ANSWER_WAIT;
    loop {
        sleep(LAST_ANSWER_POLL).await;
        if !unanswered.has_upnp() || Instant::now() >= until {
            return;
        }
    }
}

struct Keeper<'a> {
    handle: Handle,
    open_port: &'a OpenPort,
    mapping: Option<Mapping>,
    unanswered: &'a Unanswered,
    pace: Pace,
    /// Whether the log has a line about a failure since the last mapping.
    has_warned: bool,
}

impl Keeper<'_> {
    /// Gets or renews the mapping, and reports the result. Returns how long to wait before the next request.
    async fn ask(&mut self, round: u64) -> Duration {
        let mut state = self.map_listener().await;

        // Nobody gets in through the port of a listener on loopback. That mapping has only shown that the router is willing.
        if matches!(state, MappingState::Mapped(_)) && !self.listens_for_others().await {
            self.give_back().await;
            let _ = reach::open_without_central(&self.handle).await;

            state = match self.listens_for_others().await {
                true => self.map_listener().await,
                false => MappingState::NotAsked,
            };
        }

        // The router may only be slow, or a packet was lost.
        let is_worth_patience = self.pace == Pace::Quick && matches!(state, MappingState::Failed(_));
        let pause = if is_worth_patience { Duration::ZERO } else { RETRY_AFTER };

        self.open_port.report.send_replace(Report { state, round: Some(round) });
        self.mapping.as_ref().map_or(pause, Mapping::renew_after)
    }

    async fn listens_for_others(&self) -> bool {
        matches!(self.handle.with(|node| node.port_for_others()).await, Ok(Some(_)))
    }

    async fn map_listener(&mut self) -> MappingState {
        let Some(request) = self.find_request().await else {
            self.give_back().await;
            return MappingState::NotAsked;
        };

        let error = match self.renew_or_map(request).await {
            Ok(grant) => return MappingState::Mapped(grant),
            Err(error) => error,
        };
        if !std::mem::replace(&mut self.has_warned, true) {
            tracing::warn!("no port is mapped: {error}");
        }

        match error {
            portmap::Error::BehindAnotherRouter => MappingState::BehindAnotherRouter,
            error => MappingState::Failed(error.to_string()),
        }
    }

    /// What to ask for; `None` if the settings keep the node on this machine, or without a home router.
    async fn find_request(&self) -> Option<Request> {
        let read = |node: &mut Node| {
            node.lan_address_if_allowed()?;
            Some((node.net.as_ref()?.local_addr().port(), node.account.as_ref()?.device()))
        };
        let (port, device) = self.handle.with(read).await.ok()??;

        // A gateway with a public address is a provider's, and translates no addresses.
        let gateway = blocking(platform::machine::default_gateway).await?;
        if reach::way_name(SocketAddr::from((gateway, port))) != "lan" {
            return None;
        }

        // Only this device can compute the secret, and it is the same at each start.
        let bytes = blake3::derive_key("calotype 1 port mapping", &device.agree(&device.public())?[..]);
        let secret = [0, 4, 8].map(|start| u32::from_be_bytes(std::array::from_fn(|at| bytes[start + at])));
        Some(Request { gateway, port: NonZeroU16::new(port)?, secret })
    }

    async fn renew_or_map(&mut self, request: Request) -> Result<Grant, portmap::Error> {
        if let Some(mapping) = self.mapping.as_mut().filter(|mapping| mapping.request() == request)
            && mapping.keep(self.unanswered).await.is_ok()
        {
            return Ok(mapping.grant());
        }
        if self.mapping.is_some() {
            self.give_back().await;
        }

        let mapping = tokio::select! {
            result = request.send_at(self.pace, self.unanswered) => result?,
            () = self.wait_for_other_wishes(), if self.pace == Pace::Patient => return Err(portmap::Error::Silent),
        };
        let grant = self.mapping.insert(mapping).grant();
        tracing::info!(port = grant.outer_port, protocol = %grant.protocol, "the router has mapped a port");
        self.has_warned = false;
        Ok(grant)
    }

    /// A patient request takes minutes, so it makes way for a new round, and ends with the last need.
    async fn wait_for_other_wishes(&self) {
        let mut wishes = self.open_port.wishes.subscribe();
        let round = wishes.borrow().round;

        let _ = wishes.wait_for(|now| now.round != round || !now.wants_mapping()).await;
        wait_for_last_answer(self.unanswered).await;
    }

    async fn give_back(&mut self) {
        if self.mapping.is_none() && self.unanswered.is_empty() {
            return;
        }
        let gateway = blocking(platform::machine::default_gateway).await;

        let mapping = self.mapping.take();
        if let Some(mapping) = &mapping {
            let state = MappingState::GivenBack(mapping.grant());
            self.open_port.report.send_replace(Report { state, round: None });
        }

        let give_mapping_back = async {
            // In another network the old router's address may be that of any machine.
            if let Some(mapping) = mapping.filter(|mapping| gateway == Some(mapping.request().gateway)) {
                let result = mapping.give_back().await;
                tracing::debug!(?result, "gave the port back");
            }
        };
        let give_all_back = async { tokio::join!(give_mapping_back, self.unanswered.give_back(gateway)) };
        let _ = timeout(GIVE_BACK_WAIT, give_all_back).await;
    }
}
