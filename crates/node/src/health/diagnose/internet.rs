//! Findings about connections across the internet. Scripts know them by their kinds, such as `ports`, which
//! docs/how-to/doctor.md lists.

use std::net::Ipv4Addr;

use super::{Diagnosis, Finding};
use crate::internet::dht_silence::{SilenceCause, SilenceTexts};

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
            Self::OuterAddress { .. } if !has_number => report.find("internet", "number", None).explain(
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
        InternetCheck::OuterAddress { ip, keeps_ports: true } => {
            report.pass("internet", format!("others can connect directly to this machine across the internet, at {ip}"));
        }
        InternetCheck::OuterAddress { ip, keeps_ports: false } => report.find("internet", "ports", Some(&ip.to_string())).explain(
            format!("the router at {ip} gives each connection another port"),
            "others cannot know which port to use, so they cannot connect directly from another network",
            "use another network, for example a phone's hotspot, or a central server with --relay that both can reach: calotype --central HOST:PORT",
        ),
    }
}
