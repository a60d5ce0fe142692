//! PCP and NAT-PMP, by `crab_nat`. Its socket is connected to the gateway, so the system drops the packets of other machines.

use std::net::{IpAddr, Ipv4Addr};
use std::num::NonZeroU16;
use std::time::Duration;

use crab_nat::InternetProtocol::Tcp;
use crab_nat::{PortMapping, PortMappingOptions, PortMappingType, TimeoutConfig, natpmp, pcp};

use crate::unanswered::{Asked, Unanswered};
use crate::{Error, Grant, LEASE_SECONDS, Pace, Protocol, Request};

/// 750 ms in all.
pub(crate) const TWO_TRIES: TimeoutConfig = tries(2, 250);
/// 3.75 s in all, for giving a mapping back.
pub(crate) const FOUR_TRIES: TimeoutConfig = tries(4, 250);

/// The wait doubles with each try.
const fn tries(count: usize, first_wait_ms: u64) -> TimeoutConfig {
    TimeoutConfig {
        initial_timeout: Duration::from_millis(first_wait_ms),
        max_retries: count - 1,
        max_retry_timeout: None,
    }
}

/// RFC 6887 repeats a request after 3 s (section 8.1.1), and a renewal after no less than 4 s (section 11.2.1). `crab_nat` varies
/// each wait by a twentieth.
fn pcp_tries(pace: Pace) -> TimeoutConfig {
    match pace {
        Pace::Quick => tries(1, 750),
        Pace::Patient => tries(3, 3_000),
        Pace::Renewal => tries(1, 8_000),
    }
}

/// RFC 6886 repeats after 250 ms, and gives up after nine tries (section 3.1).
fn nat_pmp_tries(pace: Pace) -> TimeoutConfig {
    match pace {
        Pace::Quick => TWO_TRIES,
        Pace::Patient => tries(9, 250),
        Pace::Renewal => tries(5, 250),
    }
}

pub(crate) async fn map_by_pcp(
    request: Request,
    outer_port: NonZeroU16,
    pace: Pace,
    unanswered: &Unanswered,
) -> Result<Grant, Error> {
    let base = pcp::BaseMapRequest::new(request.gateway.into(), request.own_ip()?.into(), Tcp, request.port);
    let asked = Asked { request, protocol: Protocol::Pcp, upnp: None };

    unanswered.note(&asked);
    let result =
        pcp::port_mapping(base, Some(request.secret), None, options(outer_port, pcp_tries(pace))).await;
    if !matches!(result, Err(pcp::Failure::Timeout)) {
        unanswered.settle(&asked);
    }

    let mapping = result.map_err(pcp_error)?;
    let outer_ip = match mapping.mapping_type() {
        PortMappingType::Pcp { external_ip: IpAddr::V4(ip), .. } => Some(ip),
        _ => None,
    };
    Ok(grant(Protocol::Pcp, &mapping, outer_ip))
}

pub(crate) async fn map_by_nat_pmp(
    request: Request,
    outer_port: NonZeroU16,
    pace: Pace,
    unanswered: &Unanswered,
) -> Result<Grant, Error> {
    let gateway = request.gateway.into();
    let asked = Asked { request, protocol: Protocol::NatPmp, upnp: None };

    unanswered.note(&asked);
    let result =
        natpmp::port_mapping(gateway, Tcp, request.port, options(outer_port, nat_pmp_tries(pace))).await;

    // The request stays noted during this wait too, since the caller does not have the mapping yet.
    let outer_ip = match result {
        Ok(_) => natpmp::external_address(gateway, Some(TWO_TRIES)).await.ok(),
        Err(_) => None,
    };
    if !matches!(result, Err(natpmp::Failure::Timeout)) {
        unanswered.settle(&asked);
    }

    let mapping = result.map_err(nat_pmp_error)?;
    Ok(grant(Protocol::NatPmp, &mapping, outer_ip))
}

pub(crate) async fn unmap_by_pcp(request: Request, tries: TimeoutConfig) -> Result<(), Error> {
    let port = pcp::DropMappingRange::Single { protocol: Tcp, internal_port: request.port };
    let own_ip = request.own_ip()?.into();
    pcp::try_drop_mapping(request.gateway.into(), own_ip, request.secret, port, Some(tries))
        .await
        .map_err(pcp_error)
}

pub(crate) async fn unmap_by_nat_pmp(request: Request, tries: TimeoutConfig) -> Result<(), Error> {
    natpmp::try_drop_mapping(request.gateway.into(), Tcp, Some(request.port), Some(tries))
        .await
        .map_err(nat_pmp_error)
}

fn options(outer_port: NonZeroU16, tries: TimeoutConfig) -> PortMappingOptions {
    PortMappingOptions {
        external_port: Some(outer_port),
        lifetime_seconds: Some(LEASE_SECONDS),
        timeout_config: Some(tries),
    }
}

fn grant(protocol: Protocol, mapping: &PortMapping, outer_ip: Option<Ipv4Addr>) -> Grant {
    Grant {
        protocol,
        outer_ip: outer_ip.filter(|ip| !ip.is_unspecified()),
        outer_port: mapping.external_port().get(),
        lease: Some(Duration::from_secs(mapping.lifetime().into())),
    }
}

fn pcp_error(failure: pcp::Failure) -> Error {
    match failure {
        pcp::Failure::Socket(_) | pcp::Failure::Timeout | pcp::Failure::UnsupportedVersion(_) => {
            Error::Silent
        }
        pcp::Failure::Nonce | pcp::Failure::InvalidResponse(_) => Error::Unusable("it is not PCP"),
        refusal => Error::Refused(format!("PCP: {refusal}")),
    }
}

fn nat_pmp_error(failure: natpmp::Failure) -> Error {
    match failure {
        natpmp::Failure::Socket(_) | natpmp::Failure::Timeout | natpmp::Failure::UnsupportedVersion(_) => {
            Error::Silent
        }
        natpmp::Failure::InvalidResponse(_) => Error::Unusable("it is not NAT-PMP"),
        refusal => Error::Refused(format!("NAT-PMP: {refusal}")),
    }
}
