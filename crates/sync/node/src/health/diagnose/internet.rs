//! Findings about connections across the internet. Scripts know them by their kinds, such as `ports`, which
//! docs/reference/json.md lists.

use std::net::Ipv4Addr;

use dht::PublicAddress;

use super::routes::{Routes, check_routes};
use super::{Diagnosis, Finding};
use crate::discovery::internet::dht_silence::{SilenceCause, SilenceTexts};

/// Whether others can find this machine across the internet, with the help of the public DHT.
#[derive(Debug, Default)]
pub enum InternetCheck {
    /// The settings forbid it, or the user has neither invited anybody nor typed a code.
    #[default]
    NotAsked,
    /// No DHT node answers, or too few.
    DhtSilent(SilenceCause),
    /// The outer address of this machine, and whether its router keeps port numbers, as the DHT nodes see it.
    OuterAddress { ip: Ipv4Addr, keeps_ports: bool },
    /// The same with all else that is known of the ways to this machine.
    Routes(Box<Routes>),
}

impl InternetCheck {
    /// What may keep a guest in another network from using a new code. `has_number` says whether the code has got a number by
    /// which it is found in the DHT.
    pub(crate) fn problem_of_code(&self, has_number: bool) -> Option<Finding> {
        let mut report = Diagnosis::default();
        match self {
            Self::NotAsked => report.find("internet", "off", None).explain(
                "the settings turn the internet off",
                "calotype needs the public DHT to connect across the internet",
                "start calotype without --no-internet, and without internet = false in config.toml",
            ),
            Self::OuterAddress { .. } | Self::Routes(_) if !has_number => report.find("internet", "number", None).explain(
                "the code did not get a number of six digits",
                "the number was in use, or the central server is an older version that chooses numbers itself",
                "make another code",
            ),
            _ => check_internet(self, &mut report),
        }
        report.findings.pop()
    }
}

pub(super) fn check_internet(check: &InternetCheck, report: &mut Diagnosis) {
    match *check {
        InternetCheck::NotAsked => {}
        InternetCheck::DhtSilent(cause) => {
            let kind = match cause {
                SilenceCause::WebPage => "page",
                SilenceCause::OnlyIpv6 => "ipv6",
                SilenceCause::Unknown | SilenceCause::TooFewNodes => "silent",
            };
            let SilenceTexts { what, why, next } = cause.texts();
            report.find("internet", kind, None).explain(what, why, next);
        }
        InternetCheck::OuterAddress { ip, keeps_ports } => {
            let routes = Routes { ipv4: Some(PublicAddress { ip, keeps_ports }), ..Routes::default() };
            check_routes(&routes, report);
        }
        InternetCheck::Routes(ref routes) => check_routes(routes, report),
    }
}
