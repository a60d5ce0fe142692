//! Asks a home router to forward one TCP port from the internet to this machine, which is called a *mapping*. Three protocols are
//! tried in turn: PCP (RFC 6887), NAT-PMP (RFC 6886) and UPnP.
//!
//! A router is not trusted. Only the address that the caller names is listened to and connected with, and each answer has a limit
//! of size and time. A mapping is always asked for in the same way, so that a repeated request replaces it and adds no second one.
//!
//! This crate has no timer: the caller renews a [`Mapping`] in time, and gives it back.

mod datagrams;
#[cfg(test)]
mod tests;
mod unanswered;
mod upnp;

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::num::NonZeroU16;
use std::time::{Duration, SystemTime};

use unanswered::Asked;
pub use unanswered::Unanswered;

/// How long a mapping is asked for, in seconds. After a crash it stays that long at most, unless the router knows no leases.
const LEASE_SECONDS: u32 = 3600;
/// Lowest outer port that is accepted. Others do not connect to the ports of well-known services.
const OUTER_PORT_MIN: u16 = 1024;
/// Shortest time between two renewals, however short the router makes the lease.
const RENEWAL_MIN: Duration = Duration::from_secs(5);
/// Longest time between two renewals. A router that has restarted has forgotten the mapping, and gets it back by the next one.
const RENEWAL_MAX: Duration = Duration::from_secs(5 * 60);
/// Longest time until a renewal is repeated whose answer was lost.
const REPEAT_MAX: Duration = Duration::from_secs(30);

/// How long a router is waited for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pace {
    /// Somebody is waiting for a code: a silent router takes about three seconds.
    Quick,
    /// As long as the protocols' standards say: a silent router takes about two and a half minutes.
    Patient,
    /// For a mapping that exists.
    Renewal,
}

/// What to ask of which router.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Request {
    /// The router's address in the local network.
    pub gateway: Ipv4Addr,
    /// The TCP port on this machine. The router is asked for the same number outside.
    pub port: NonZeroU16,
    /// PCP lets a mapping be changed only by whoever knows this. It has to be the same after a restart of the program.
    pub secret: [u32; 3],
}

/// The protocol by which a router has made a mapping.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Protocol {
    /// The Port Control Protocol.
    Pcp,
    /// Its predecessor, the NAT Port Mapping Protocol.
    NatPmp,
    /// UPnP's Internet Gateway Device, version 1 or 2.
    Upnp,
}

/// What a router says of a mapping that it has made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Grant {
    /// How it was asked.
    pub protocol: Protocol,
    /// The router's outer address, if it tells one. This may be false, or lie behind another router.
    pub outer_ip: Option<Ipv4Addr>,
    /// The port to which others connect.
    pub outer_port: u16,
    /// How long the mapping lasts; `None` if it stays until it is given back.
    pub lease: Option<Duration>,
}

/// Why there is no mapping. No text of the router is in it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The router knows none of the protocols, or they are switched off.
    #[error("the router does not answer PCP, NAT-PMP or UPnP")]
    Silent,
    /// With what is wrong about the answer.
    #[error("the router's answer cannot be used ({0})")]
    Unusable(&'static str),
    /// With the protocol and its reason.
    #[error("the router refuses ({0})")]
    Refused(String),
    /// It refuses, and names no outer address or a private one. So it is itself behind a router, perhaps the provider's.
    #[error("the router refuses, and has no address in the internet")]
    BehindAnotherRouter,
}

/// A port that the router forwards. Dropping this leaves the mapping there until its lease ends.
#[derive(Debug)]
pub struct Mapping {
    request: Request,
    grant: Grant,
    /// Where a UPnP router takes requests; `None` with the other protocols.
    service: Option<upnp::Service>,
    /// When the router last confirmed it, by the wall clock, since a lease also runs while this computer sleeps.
    confirmed_at: SystemTime,
    /// This computer's address at that time.
    own_ip: Option<Ipv4Addr>,
    /// Whether the last renewal got no answer.
    is_renewal_lost: bool,
}

impl Request {
    /// Asks for the mapping. The caller gives back what is `unanswered` together with the mapping, or instead of it.
    pub async fn send_at(self, pace: Pace, unanswered: &Unanswered) -> Result<Mapping, Error> {
        // A patient request begins with the protocol whose silence is known soonest.
        let protocols = match pace {
            Pace::Patient => [Protocol::Upnp, Protocol::Pcp, Protocol::NatPmp],
            Pace::Quick | Pace::Renewal => [Protocol::Pcp, Protocol::NatPmp, Protocol::Upnp],
        };
        let mut best_error = Error::Silent;

        for protocol in protocols {
            match self.send_by(protocol, pace, unanswered).await {
                Ok(mapping) => return mapping.checked().await,
                // A refusal says most, and silence least.
                Err(_) if best_error == Error::BehindAnotherRouter => {}
                Err(error @ (Error::Refused(_) | Error::BehindAnotherRouter)) => best_error = error,
                Err(error) if best_error == Error::Silent => best_error = error,
                Err(_) => {}
            }
        }
        Err(best_error)
    }

    async fn send_by(
        self,
        protocol: Protocol,
        pace: Pace,
        unanswered: &Unanswered,
    ) -> Result<Mapping, Error> {
        let mut service = None;
        let grant = match protocol {
            Protocol::Pcp => datagrams::map_by_pcp(self, self.port, pace, unanswered).await?,
            Protocol::NatPmp => datagrams::map_by_nat_pmp(self, self.port, pace, unanswered).await?,
            Protocol::Upnp => {
                let found = service.insert(upnp::Service::find(self, pace).await?);
                found.map(self, unanswered).await?
            }
        };
        Ok(Mapping {
            request: self,
            grant,
            service,
            confirmed_at: SystemTime::now(),
            own_ip: self.own_ip().ok(),
            is_renewal_lost: false,
        })
    }

    /// This machine's address as the router sees it. Connecting a UDP socket sends nothing; it only picks a route.
    fn own_ip(self) -> Result<Ipv4Addr, Error> {
        let own_address = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).and_then(|socket| {
            socket.connect((self.gateway, crab_nat::GATEWAY_PORT))?;
            socket.local_addr()
        });
        match own_address.map(|address| address.ip()) {
            Ok(IpAddr::V4(ip)) => Ok(ip),
            _ => Err(Error::Silent),
        }
    }
}

impl Mapping {
    /// What was asked for.
    pub fn request(&self) -> Request {
        self.request
    }

    /// What the router has answered.
    pub fn grant(&self) -> Grant {
        self.grant
    }

    /// How long to wait before [`Mapping::keep`].
    pub fn renew_after(&self) -> Duration {
        // RFC 6887, section 11.2.1, tries again when half of the remaining lease has passed.
        if self.is_renewal_lost {
            return (self.lease_left() / 2).clamp(RENEWAL_MIN, REPEAT_MAX);
        }
        self.grant.lease.map_or(RENEWAL_MAX, |lease| (lease / 2).clamp(RENEWAL_MIN, RENEWAL_MAX))
    }

    /// Extends the lease. After an error the caller gives the mapping back, and sends a new [`Request`]. A missing answer is no error
    /// while the lease lasts. [`Mapping::renew_after`] is shorter then.
    pub async fn keep(&mut self, unanswered: &Unanswered) -> Result<(), Error> {
        let Err(error) = self.send_renewal(unanswered).await else { return Ok(()) };

        // A closed port counts as silence too, but is an answer: the router's service has ended.
        let datagram = Asked { request: self.request, protocol: self.grant.protocol, upnp: None };
        self.is_renewal_lost = error == upnp::TOO_SLOW || unanswered.contains(&datagram);

        let leads_here = self.own_ip == self.request.own_ip().ok();
        if self.is_renewal_lost && leads_here && !self.lease_left().is_zero() { Ok(()) } else { Err(error) }
    }

    /// A mapping without a lease is believed for as long as the lease that was asked for.
    fn lease_left(&self) -> Duration {
        let asked_lease = Duration::from_secs(LEASE_SECONDS.into());
        let lease = self.grant.lease.map_or(asked_lease, |lease| lease.min(asked_lease));
        lease.saturating_sub(self.confirmed_at.elapsed().unwrap_or(lease))
    }

    async fn send_renewal(&mut self, unanswered: &Unanswered) -> Result<(), Error> {
        let outer_port = NonZeroU16::new(self.grant.outer_port).unwrap_or(self.request.port);
        self.grant = match (&self.service, self.grant.protocol) {
            (Some(service), _) => service.renew(self.request, outer_port.get(), unanswered).await?,
            (None, Protocol::Pcp) => {
                datagrams::map_by_pcp(self.request, outer_port, Pace::Renewal, unanswered).await?
            }
            (None, _) => {
                datagrams::map_by_nat_pmp(self.request, outer_port, Pace::Renewal, unanswered).await?
            }
        };

        self.confirmed_at = SystemTime::now();
        self.own_ip = self.request.own_ip().ok();
        self.is_renewal_lost = false;
        self.grant.check()
    }

    /// Asks the router to remove the mapping.
    pub async fn give_back(self) -> Result<(), Error> {
        match (&self.service, self.grant.protocol) {
            (Some(service), _) => service.unmap(self.grant.outer_port).await,
            (None, Protocol::Pcp) => datagrams::unmap_by_pcp(self.request, datagrams::FOUR_TRIES).await,
            (None, _) => datagrams::unmap_by_nat_pmp(self.request, datagrams::FOUR_TRIES).await,
        }
    }

    /// Gives back a mapping that is of no use.
    async fn checked(self) -> Result<Self, Error> {
        let Err(error) = self.grant.check() else { return Ok(self) };
        let _ = self.give_back().await;
        Err(error)
    }
}

impl Grant {
    fn check(&self) -> Result<(), Error> {
        if self.outer_port < OUTER_PORT_MIN {
            return Err(Error::Unusable("it gives a port below 1024"));
        }
        if self.lease == Some(Duration::ZERO) {
            return Err(Error::Unusable("it gives the port for no time"));
        }
        Ok(())
    }
}

impl fmt::Display for Protocol {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::Pcp => "PCP",
            Self::NatPmp => "NAT-PMP",
            Self::Upnp => "UPnP",
        })
    }
}
