//! Each cause leads to its own finding, and to no other.

use std::collections::BTreeMap;

use net::DialError;

use super::central_server::CLOCK_APART_MS;
use super::this_machine::{DISK_FREE_MIN, FILES_MIN};
use super::*;
use crate::discovery::internet::dht_silence::SilenceCause;
use crate::firewall::Firewall;

const AWAY: &str = "192.0.2.9:40124";

fn healthy_facts() -> Facts {
    Facts {
        account: AccountState::LoggedIn("alice".into()),
        disk: Some(DiskSpace { free_bytes: 1 << 40, wanted_bytes: 0 }),
        open_files_max: Some(4096),
        listen_address: Some("0.0.0.0:40123".parse().unwrap()),
        own_addresses: vec![("192.0.2.8:40123".parse().unwrap(), Ok(()))],
        central: connected(Some(0)),
        members: vec![bob(Contact::Linked)],
        ..Facts::default()
    }
}

fn connected(ahead_ms: Option<i64>) -> CentralCheck {
    CentralCheck::Connected {
        address: "192.0.2.7:7440".into(),
        server: "calotype-central 0.1.0".into(),
        ahead_ms,
        session_error: None,
        name_owner: NameOwner::ThisUser,
    }
}

fn bob(contact: Contact) -> Member {
    Member {
        name: "bob".into(),
        contact,
        last_linked_ms: Some(1_795_305_600_000),
        has_address_at_central: Some(true),
        refusals: BTreeMap::new(),
    }
}

fn failed_dial(error: DialError) -> Contact {
    Contact::DialsFailed(vec![(AWAY.parse().unwrap(), error)])
}

/// `check/kind` of each finding.
fn find_kinds(facts: &Facts) -> Vec<String> {
    let diagnosis = diagnose(facts);
    assert_eq!(diagnosis.healthy, diagnosis.findings.is_empty());
    for finding in &diagnosis.findings {
        assert!(
            !finding.what.is_empty() && !finding.why.is_empty() && !finding.next.is_empty(),
            "{finding:?}"
        );
    }
    let kinds = diagnosis.findings.iter().map(|finding| format!("{}/{}", finding.check, finding.kind));
    kinds.collect()
}

/// Each problem with the way across the internet has its own finding.
#[test]
fn a_silent_dht_and_a_router_that_changes_ports_are_found() {
    let find_kinds = |internet| find_kinds(&Facts { internet, ..healthy_facts() });
    let outer_address =
        |keeps_ports| InternetCheck::OuterAddress { ip: [203, 0, 113, 1].into(), keeps_ports };
    assert!(find_kinds(InternetCheck::NotAsked).is_empty() && find_kinds(outer_address(true)).is_empty());
    for (cause, kind) in
        [(SilenceCause::Unknown, "silent"), (SilenceCause::WebPage, "page"), (SilenceCause::OnlyIpv6, "ipv6")]
    {
        assert_eq!(find_kinds(InternetCheck::DhtSilent(cause)), [format!("internet/{kind}")]);
    }
    assert_eq!(find_kinds(outer_address(false)), ["internet/ports"]);
}

#[test]
fn a_code_has_the_problem_that_the_doctor_finds() {
    let outer_address =
        |keeps_ports| InternetCheck::OuterAddress { ip: [203, 0, 113, 1].into(), keeps_ports };
    for (internet, has_number) in [
        (outer_address(true), true),
        (outer_address(false), true),
        (InternetCheck::DhtSilent(SilenceCause::WebPage), false),
        (InternetCheck::DhtSilent(SilenceCause::TooFewNodes), true),
    ] {
        let problem = internet.problem_of_code(has_number);
        assert_eq!(problem, diagnose(&Facts { internet, ..healthy_facts() }).findings.pop());
    }
    let kind = |internet: InternetCheck| internet.problem_of_code(false).unwrap().kind;
    assert_eq!([kind(InternetCheck::NotAsked), kind(outer_address(true))], ["off", "number"]);
}

#[test]
fn a_healthy_node_passes_every_check() {
    let diagnosis = diagnose(&healthy_facts());
    assert_eq!(diagnosis.findings, []);
    let checks: Vec<&str> = diagnosis.passed.iter().map(|passed| &*passed.check).collect();
    let expect = ["account", "disk", "files", "listen", "port", "central", "clock", "member"];
    assert_eq!(checks, expect);
}

/// One thing is wrong at a time, and only that is reported.
#[test]
fn each_cause_has_its_finding() {
    let refused =
        |kind: &str| Member { refusals: BTreeMap::from([(kind.to_owned(), 3)]), ..bob(Contact::Linked) };
    let of = |change: &dyn Fn(&mut Facts)| {
        let mut facts = healthy_facts();
        change(&mut facts);
        find_kinds(&facts)
    };
    let central = |central: CentralCheck| {
        let mut facts = healthy_facts();
        facts.central = central;
        find_kinds(&facts)
    };
    let (address, why) = (|| "192.0.2.7:7440".to_owned(), || "x".to_owned());
    assert_eq!(of(&|facts| facts.account = AccountState::NoAccount), ["account/nobody"]);
    assert_eq!(of(&|facts| facts.account = AccountState::LoggedOut("alice".into())), ["account/logged-out"]);
    assert_eq!(of(&|facts| facts.unsigned_count = 1), ["key/unsigned"]);
    assert_eq!(of(&|facts| facts.copy_addresses = vec![AWAY.into()]), ["copy/two-homes"]);
    assert_eq!(of(&|facts| facts.members = vec![refused("op_version")]), ["version/member"]);
    assert_eq!(of(&|facts| facts.members = vec![refused("gossip_denied")]), [""; 0]);
    for error in [DialError::Refused, DialError::Silent, DialError::Another(why())] {
        let own = vec![("192.0.2.8:40123".parse().unwrap(), Err(error))];
        assert_eq!(of(&|facts| facts.own_addresses.clone_from(&own)), ["port/own"]);
    }
    assert_eq!(central(CentralCheck::Unreachable { address: address(), why: why() }), ["central/away"]);
    assert_eq!(central(CentralCheck::KeyChanged { address: address() }), ["key/central"]);
    for (owner, kind) in [(NameOwner::SomebodyElse, "another-account"), (NameOwner::Nobody, "no-account")] {
        let mut central_check = connected(Some(0));
        if let CentralCheck::Connected { name_owner, .. } = &mut central_check {
            *name_owner = owner;
        }
        assert_eq!(central(central_check), [format!("key/{kind}")]);
    }
    assert_eq!(central(CentralCheck::NotUnderstood { address: address(), why: why() }), ["version/central"]);
}

/// Each way in which a dial fails has its own finding.
#[test]
fn each_reason_why_a_member_is_not_linked_has_its_finding() {
    let of = |contact| {
        let mut facts = healthy_facts();
        facts.members = vec![bob(contact)];
        find_kinds(&facts)
    };
    assert_eq!(of(Contact::Blocked), ["member/blocked"]);
    assert_eq!(of(Contact::NoDevice), ["member/unknown"]);
    assert_eq!(of(Contact::NoAddress), ["member/nowhere"]);
    for (error, kind) in [
        (DialError::Refused, "member/refused"),
        (DialError::Silent, "member/silent"),
        (DialError::NoWay("x".into()), "member/no-way"),
        (DialError::Another("x".into()), "member/another"),
        (DialError::Stuck, "member/stuck"),
        (DialError::Unwelcome(String::new()), "member/unwelcome"),
        (DialError::Unwelcome("the device may not be here".into()), "member/unwelcome"),
        (DialError::Unwanted("banned_link"), "member/banned"),
        (DialError::Unwanted("links_full"), "member/full"),
        (DialError::Unwanted("too_old"), "member/too-old"),
        (DialError::Unwanted("unknown_key"), "member/unwanted"),
    ] {
        assert_eq!(of(failed_dial(error)), [kind]);
    }
    // Of several addresses, the one where the dial got farthest decides.
    let two = Contact::DialsFailed(vec![
        (AWAY.parse().unwrap(), DialError::Refused),
        ("192.0.2.10:1".parse().unwrap(), DialError::Silent),
    ]);
    assert_eq!(of(two), ["member/refused"]);
    let with_loopback = Contact::DialsFailed(vec![
        ("127.0.0.1:1".parse().unwrap(), DialError::Refused),
        (AWAY.parse().unwrap(), DialError::Silent),
    ]);
    assert_eq!(of(with_loopback), ["member/silent"]);
}

/// If a member does not answer and no relay is in use, the advice is to run one. A relay that is away is reported.
#[test]
fn a_relay_is_offered_where_there_is_none() {
    let mut facts = healthy_facts();
    facts.members = vec![bob(failed_dial(DialError::Silent))];
    let offers = |facts: &Facts| diagnose(facts).findings[0].next.contains("--relay");
    assert!(!offers(&facts), "relays were not checked");
    facts.relays = Some(RelayCheck::default());
    assert!(offers(&facts));
    facts.relays = Some(RelayCheck { in_use: vec!["192.0.2.7:7440".into()], unavailable: Vec::new() });
    assert!(!offers(&facts) && diagnose(&facts).passed.iter().any(|passed| passed.check == "relay"));
    facts.members = vec![bob(Contact::Linked)];
    facts.relays = Some(RelayCheck {
        in_use: Vec::new(),
        unavailable: vec![("192.0.2.6:7440".into(), "no answer".into())],
    });
    assert_eq!(find_kinds(&facts), ["relay/away"]);
}

/// If the central has no address of Bob any more, his calotype does not run, and no firewall is to blame.
#[test]
fn an_offline_member_is_not_taken_for_a_firewall() {
    let mut facts = healthy_facts();
    facts.members =
        vec![Member { has_address_at_central: Some(false), ..bob(failed_dial(DialError::Refused)) }];
    assert_eq!(find_kinds(&facts), ["member/away"]);
    facts.members[0].has_address_at_central = None;
    assert_eq!(find_kinds(&facts), ["member/refused"]);
}

/// An album that was joined and has not arrived is reported, with the reason why its members cannot be reached.
#[test]
fn an_album_that_has_not_arrived_is_reported() {
    let of = |members: Vec<Member>| {
        let mut facts = healthy_facts();
        facts.members = vec![];
        facts.missing_albums = vec![MissingAlbum { album: "trip".into(), members }];
        assert_eq!(find_kinds(&facts), ["album/missing"]);
        diagnose(&facts).findings.remove(0)
    };
    let finding = of(vec![bob(failed_dial(DialError::Silent))]);
    assert_eq!(finding.about.as_deref(), Some("trip"));
    assert!(finding.why.contains("nothing comes back from") && finding.next.contains("40124"), "{finding:?}");
    assert!(of(vec![]).why.contains("no device of a member is known"));
    assert_eq!(of(vec![bob(Contact::NoAddress)]).next, "ask bob to start calotype");
    let two = of(vec![bob(failed_dial(DialError::Silent)), bob(Contact::Linked)]);
    assert!(two.why.contains("is linked"), "{two:?}");
}

/// While a code is open, `doctor` reports what keeps a guest from connecting.
#[test]
fn what_keeps_a_guest_out_is_reported() {
    let of = |closed_because: Option<&str>, firewall| {
        let mut facts = healthy_facts();
        facts.guest_check = Some(GuestCheck {
            code: 7,
            closed_because: closed_because.map(str::to_owned),
            has_network: true,
            firewall,
            ports: vec![40122, 40123],
        });
        (find_kinds(&facts), diagnose(&facts))
    };
    assert_eq!(of(None, None).0, [""; 0]);
    let (kinds, diagnosis) = of(Some("lan = false"), None);
    assert_eq!(kinds, ["central/loopback"]);
    assert_eq!(
        (diagnosis.findings[0].about.as_deref(), &*diagnosis.findings[0].why),
        (Some("7"), "lan = false")
    );
    let mut facts = healthy_facts();
    facts.guest_check =
        Some(GuestCheck { code: 7, closed_because: None, has_network: false, firewall: None, ports: vec![] });
    assert_eq!(find_kinds(&facts), ["listen/no-network"]);
    let (kinds, diagnosis) = of(None, Some(Firewall::Ufw));
    assert_eq!(kinds, ["port/firewall"]);
    assert_eq!(diagnosis.findings[0].next, "sudo ufw allow 40122/tcp && sudo ufw allow 40123/tcp");
}

/// For a home without an account, `doctor` reports the centrals in the local network, as a code needs one.
#[test]
fn a_new_home_reports_the_centrals_in_its_network() {
    let of = |answering: &[&str], silent: &[&str]| {
        let parse = |addresses: &[&str]| addresses.iter().map(|address| address.parse().unwrap()).collect();
        let facts = Facts {
            local_centrals: Some(LocalCentrals { answering: parse(answering), silent: parse(silent) }),
            ..Facts::default()
        };
        (find_kinds(&facts), diagnose(&facts))
    };
    let (kinds, diagnosis) = of(&[], &[]);
    assert_eq!(kinds, ["account/nobody"]);
    assert!(diagnosis.findings[0].why.contains("no central server is heard"), "{diagnosis:?}");
    let (kinds, diagnosis) = of(&[AWAY], &[]);
    assert_eq!(kinds, ["account/nobody"]);
    assert!(diagnosis.passed.iter().any(|passed| passed.what.contains(AWAY)), "{diagnosis:?}");
    let (kinds, diagnosis) = of(&[], &[AWAY]);
    assert_eq!(kinds, ["account/nobody", "central/shut"]);
    assert!(
        diagnosis.findings[1].why.contains("firewall") && diagnosis.findings[1].next.contains("40124"),
        "{diagnosis:?}"
    );
}

#[test]
fn a_loopback_address_is_told_on_the_side_that_has_it() {
    let mut facts = healthy_facts();
    facts.members = vec![bob(failed_dial(DialError::Silent))];
    facts.listen_address = Some("127.0.0.1:40123".parse().unwrap());
    assert_eq!(find_kinds(&facts), ["listen/loopback", "member/silent"]);
    let theirs = Contact::DialsFailed(vec![("127.0.0.1:9".parse().unwrap(), DialError::Refused)]);
    facts.members = vec![bob(theirs)];
    assert_eq!(find_kinds(&facts), ["member/refused"], "both are on one machine");
    facts.listen_address = Some("192.0.2.8:40123".parse().unwrap());
    assert_eq!(find_kinds(&facts), ["member/loopback"]);
}

#[test]
fn findings_begin_exactly_at_their_limits() {
    let of = |change: &dyn Fn(&mut Facts)| {
        let mut facts = healthy_facts();
        change(&mut facts);
        find_kinds(&facts)
    };
    let apart = CLOCK_APART_MS as i64;
    for (ahead, is_apart) in
        [(apart, true), (-apart, true), (apart - 1, false), (1 - apart, false), (i64::MIN, true)]
    {
        let expect = if is_apart { vec!["clock/apart"] } else { vec![] };
        assert_eq!(of(&|facts| facts.central = connected(Some(ahead))), expect, "{ahead}");
    }
    assert_eq!(of(&|facts| facts.central = connected(None)), [""; 0]);
    let with_disk =
        |free_bytes, wanted_bytes| of(&|facts| facts.disk = Some(DiskSpace { free_bytes, wanted_bytes }));
    assert_eq!(with_disk(DISK_FREE_MIN, 0), [""; 0]);
    assert_eq!(with_disk(DISK_FREE_MIN - 1, 0), ["disk/full"]);
    let much = 10 * DISK_FREE_MIN;
    assert_eq!(with_disk(much, much), [""; 0]);
    assert_eq!(with_disk(much - 1, much), ["disk/full"]);
    assert_eq!(of(&|facts| facts.is_home_open = true), ["home/open"]);
    assert_eq!(of(&|facts| facts.network_disk = Some("nfs4".into())), ["disk/network"]);
    assert_eq!(of(&|facts| facts.open_files_max = Some(FILES_MIN)), [""; 0]);
    assert_eq!(of(&|facts| facts.open_files_max = Some(FILES_MIN - 1)), ["files/few"]);
}

/// The reason in a peer's goodbye is shown without control characters, which could control the terminal.
#[test]
fn a_goodbye_does_not_act_on_a_terminal() {
    let mut facts = healthy_facts();
    facts.members = vec![bob(failed_dial(DialError::Unwelcome("\u{1b}[2J\u{202e}no".into())))];
    let diagnosis = diagnose(&facts);
    assert!(!diagnosis.findings[0].what.contains(['\u{1b}', '\u{202e}']));
}

#[test]
fn a_silent_local_network_may_be_forbidden_by_macos() {
    let is_found = |may_lack_lan_permission, address: &str, error| {
        let members = vec![bob(Contact::DialsFailed(vec![(address.parse().unwrap(), error)]))];
        let facts = Facts { may_lack_lan_permission, members, ..healthy_facts() };
        find_kinds(&facts).contains(&"permission/local-network".to_owned())
    };
    assert!(is_found(true, "192.168.1.9:1", DialError::Silent));
    assert!(!is_found(false, "192.168.1.9:1", DialError::Silent));
    assert!(!is_found(true, "192.168.1.9:1", DialError::Refused));
    assert!(!is_found(true, AWAY, DialError::Silent));
    let healthy = Facts { may_lack_lan_permission: true, ..healthy_facts() };
    assert!(find_kinds(&healthy).is_empty());
    let why = "No route to host (os error 65)".into();
    let central = CentralCheck::Unreachable { address: "nas.local:7440".into(), why };
    assert_eq!(find_kinds(&Facts { central, ..healthy })[0], "permission/local-network");
}

#[test]
fn a_member_and_a_central_that_are_too_old_are_named_once_each() {
    let dial = (AWAY.parse().unwrap(), DialError::Unwanted("too_old"));
    let computer = crate::common::too_old::TooOldComputer {
        user: "bob".into(),
        computer: None,
        version: "0.1.2".into(),
    };
    let facts = Facts {
        central: CentralCheck::TooOld { address: AWAY.into(), server: "calotype-central 0.1.1".into() },
        members: vec![bob(Contact::DialsFailed(vec![dial]))],
        too_old: vec![computer],
        ..healthy_facts()
    };

    let [central, member] = &diagnose(&facts).findings[..] else { panic!("{:?}", diagnose(&facts)) };
    assert!(
        central.what.contains("0.1.1") && central.next.contains("upgrade the central server"),
        "{central:?}"
    );
    assert_eq!(member.what, "bob runs calotype 0.1.2, which is too old");
    assert_eq!(member.next, "ask bob to upgrade calotype to 0.1.3 or newer");
}
