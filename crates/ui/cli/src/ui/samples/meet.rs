//! Sample replies of `doctor`, which tells why members do not reach each other, and of `central trust`.

use super::HOSTILE_TEXT;
use super::types::{Diagnosis, DoctorReport, Finding, PassedCheck, Reply, TrustedCentral};

/// Each with the heading that it has in the golden texts of the tests.
pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let trusted = |address: &str, changed, connected| {
        Reply::new(TrustedCentral {
            address: address.into(),
            words: "legal winner thank year wave sausage".into(),
            changed,
            connected,
        })
    };
    let passed_check = |check: &str, what: &str| PassedCheck { check: check.into(), what: what.into() };
    let finding = |about: Option<&str>, what: &str, why: &str, next: &str| Finding {
        check: "member".into(),
        kind: "silent".into(),
        about: about.map(str::to_owned),
        what: what.into(),
        why: why.into(),
        next: next.into(),
    };
    let healthy = Diagnosis {
        healthy: true,
        passed: vec![
            passed_check("account", "logged in as alice"),
            passed_check("listen", "listening on 0.0.0.0:40123"),
            passed_check("central", "calotype-central 0.1.0 at 192.0.2.7:7440"),
        ],
        findings: vec![],
    };
    let ill = Diagnosis {
        healthy: false,
        passed: vec![passed_check("account", HOSTILE_TEXT)],
        findings: vec![
            finding(
                Some("bob"),
                "bob: nothing comes back from 192.0.2.9:40124",
                "the computer is off or in another network, or a firewall drops the connection (never linked)",
                "are both in one network? Open TCP port 40124 where bob is",
            ),
            finding(Some(HOSTILE_TEXT), HOSTILE_TEXT, HOSTILE_TEXT, HOSTILE_TEXT),
        ],
    };
    vec![
        ("healthy", Reply::new(DoctorReport(healthy))),
        ("ill", Reply::new(DoctorReport(ill))),
        ("trusted", trusted("192.0.2.7:7440", true, true)),
        ("trusted already", trusted(HOSTILE_TEXT, false, false)),
    ]
}
