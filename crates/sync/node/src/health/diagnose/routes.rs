//! Findings about the ways from the internet to this machine, once the DHT has answered: IPv6, a router that keeps ports, a
//! forwarded port, or a mapped one. One way is enough. If there is none, the finding names the one thing to do next.

use std::net::Ipv4Addr;

use dht::PublicAddress;
use portmap::Grant;

use super::Diagnosis;
use crate::discovery::internet::open_port::{MappingState, RouterSettings};

/// The port that is suggested to somebody whose node listens on loopback only.
const SUGGESTED_PORT: u16 = 7441;

/// What is known of the ways from the internet to this machine.
#[derive(Debug, Default)]
pub struct Routes {
    /// How the DHT sees this machine over IPv4; `None` if it does not answer there.
    pub ipv4: Option<PublicAddress>,
    /// Whether the DHT answers over IPv6.
    pub has_ipv6: bool,
    /// Whether a member in another network is linked directly over IPv6.
    pub has_ipv6_link: bool,
    /// Whether a member in another network has connected to this machine over IPv4, and is still linked.
    pub was_called_over_ipv4: bool,
    /// The port of the listener for members; `None` if it is on loopback.
    pub listen_port: Option<u16>,
    pub settings: RouterSettings,
    pub mapping: MappingState,
}

pub(super) fn check_routes(routes: &Routes, report: &mut Diagnosis) {
    if routes.has_ipv6_link {
        report.pass("internet", "a member is linked directly over IPv6".to_owned());
    }
    let Some(PublicAddress { ip, keeps_ports }) = routes.ipv4 else {
        let what =
            "the internet answers over IPv6 only; whether others get through to this computer is not tested";
        return report.pass("internet", what.to_owned());
    };

    let grant = match routes.mapping {
        MappingState::Mapped(grant) | MappingState::GivenBack(grant) => Some(grant),
        _ => None,
    };
    let inner_router_ip = grant.and_then(|grant| grant.outer_ip).filter(|claimed| *claimed != ip);
    let useful_grant = grant.filter(|_| inner_router_ip.is_none());
    if let Some(grant) = useful_grant {
        report.pass("router", describe_mapping(grant, matches!(routes.mapping, MappingState::Mapped(_))));
    }

    let forwarded_port = routes.settings.forwarded_port.filter(|_| routes.listen_port.is_some());

    // Only a member who has come in proves that TCP gets through. The DHT speaks UDP, and a router may grant a port in vain.
    if routes.was_called_over_ipv4 {
        report.pass("internet", format!("a member has connected directly to this computer, at {ip}"));
    } else if let Some(Grant { outer_port, .. }) = useful_grant {
        let what = format!("others are told to connect to {ip}:{outer_port}; nobody is connected there now");
        report.pass("internet", what);
    } else if keeps_ports {
        let what = format!(
            "the router at {ip} keeps its ports for UDP, so others will probably get through; TCP is not tested"
        );
        report.pass("internet", what);
    } else if let Some(port) = forwarded_port {
        let what = format!(
            "others are told to connect to {ip}:{port}, as forwarded_port says; nobody is connected there now"
        );
        report.pass("router", what);
    } else if routes.has_ipv6_link {
        report.pass(
            "router",
            format!("the router at {ip} changes ports, so others without IPv6 cannot connect directly"),
        );
    } else if let Some(inner_ip) = inner_router_ip {
        explain_second_router(&format!("has mapped a port at {inner_ip}"), ip, report);
    } else if routes.mapping == MappingState::BehindAnotherRouter {
        explain_second_router("has no address in the internet", ip, report);
    } else {
        explain_changing_ports(routes, ip, report);
    }
}

/// `evidence` is what the home's own router has said or done.
fn explain_second_router(evidence: &str, ip: Ipv4Addr, report: &mut Diagnosis) {
    report.find("internet", "second-router", Some(&ip.to_string())).explain(
        "a second router is in the way, and gives each connection another port",
        format!("your router {evidence}, but the internet sees this computer at {ip}"),
        "it works if the other person's router opens a port; otherwise use a central server with --relay that both can reach: calotype --central HOST:PORT",
    );
}

fn describe_mapping(grant: Grant, is_held: bool) -> String {
    let Grant { protocol, outer_port, .. } = grant;
    if !is_held {
        return format!("the router maps a port by {protocol} when one is needed; none is now");
    }
    let permanence = if grant.lease.is_none() { ", until calotype gives it back" } else { "" };
    format!("the router has mapped TCP port {outer_port} to this computer by {protocol}{permanence}")
}

fn explain_changing_ports(routes: &Routes, ip: Ipv4Addr, report: &mut Diagnosis) {
    let others = if routes.has_ipv6 { "others without IPv6" } else { "others" };
    let mut why = format!(
        "{others} cannot know which port to use, so they cannot connect directly from another network"
    );
    if let MappingState::Failed(reason) = &routes.mapping {
        why.push_str(&format!("; calotype has asked for a port, but {reason}"));
    }

    let next = match (routes.listen_port, &routes.mapping) {
        (None, _) => format!(
            "give calotype a port that the router can forward: calotype config set listen 0.0.0.0:{SUGGESTED_PORT}; then {}",
            crate::common::RESTART_ADVICE
        ),
        (Some(_), MappingState::NotAsked) if routes.settings.may_map => {
            "make a code with \0/invite: calotype then asks the router for a port, and \0/doctor shows the answer"
                .to_owned()
        }
        (Some(port), _) => format!(
            "in the router's settings, forward TCP port {port} to this computer; then: calotype config set forwarded_port {port}"
        ),
    };
    let what = format!("the router at {ip} gives each connection another port");
    report.find("internet", "ports", Some(&ip.to_string())).explain(what, why, next);
}
