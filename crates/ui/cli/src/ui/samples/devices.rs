//! Sample replies about an account and its machines. The golden tests print them; after a change, `INSTA_UPDATE=always cargo test`
//! writes the new texts.

use super::types::*;
use super::{HASH, HOSTILE_TEXT, OTHER_HASH};

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let words = || ["legal winner thank year wave sausage worth useful"; 3].join(" ");
    let session = |registered: bool| {
        Reply::new(Session {
            user: "alice".into(),
            user_id: HASH.parse().unwrap(),
            device: OTHER_HASH.into(),
            central: "127.0.0.1:7400".into(),
            registered,
            recovery_words: registered.then(words),
            needs_change_password: false,
        })
    };
    let recovered = |albums: &[&str]| {
        Reply::new(RecoveredAccount {
            vault: None,
            user: "alice".into(),
            user_id: HASH.parse().unwrap(),
            device: OTHER_HASH.into(),
            label: "desk".into(),
            central: "127.0.0.1:7400".into(),
            albums: albums.iter().map(|name| (*name).to_owned()).collect(),
            search: albums.is_empty().then(|| super::types::AlbumSearch {
                until: "2026-12-21T08:30:00Z".into(),
                local_network: true,
                arriving: 0,
            }),
            ..RecoveredAccount::default()
        })
    };
    let approving = |central: Option<&str>, network: Option<Network>| {
        Reply::new(DeviceCode {
            user: "alice".into(),
            code: "7-carpet-monkey-lamp".into(),
            expires: "2026-11-21T08:30:00Z".into(),
            central: central.map(str::to_owned),
            network,
        })
    };
    let approved =
        |label: &str| Reply::new(ApprovedDevice { label: label.into(), device: OTHER_HASH.into() });
    let device = |label: Option<&str>, device: &str| Device {
        label: label.map(str::to_owned),
        device: device.into(),
        here: false,
        online: false,
        last_seen: None,
        revoked: false,
        unaware: vec![],
    };
    let devices = vec![
        Device { here: true, online: true, ..device(Some("desk"), HASH) },
        Device {
            online: true,
            last_seen: Some("2026-11-21T08:30:00Z".into()),
            ..device(Some("laptop"), OTHER_HASH)
        },
        device(None, OTHER_HASH),
        Device {
            last_seen: Some(HOSTILE_TEXT.into()),
            revoked: true,
            unaware: vec!["trip".into(), HOSTILE_TEXT.into()],
            ..device(Some(HOSTILE_TEXT), HOSTILE_TEXT)
        },
    ];
    let list = |devices: &[Device], complete| {
        Reply::new(DeviceList { user: "alice".into(), devices: devices.to_vec(), complete })
    };
    let escrow = |escrow| Reply::new(EscrowState { user: "alice".into(), escrow });
    let revoked = |label: Option<&str>, albums: &[&str], announced| {
        Reply::new(RevokedDevice {
            unread_vaults: vec!["stick".into()],
            label: label.map(str::to_owned),
            device: OTHER_HASH.into(),
            albums: albums.iter().map(|name| (*name).to_owned()).collect(),
            announced,
            last_copies: albums.iter().map(|album| format!("{album}.jpg")).collect(),
            shut_out: None,
            other_accounts: Default::default(),
        })
    };
    let was_opened = true;
    let opened_network = super::codes::network(&["192.168.1.5"], was_opened);
    vec![
        ("registered", session(true)),
        ("logged in", session(false)),
        ("recovered", recovered(&["trip", HOSTILE_TEXT])),
        ("recovered, no albums", recovered(&[])),
        ("approving", approving(None, None)),
        ("approving at a central", approving(Some("server:7440"), None)),
        ("approving, hostile", approving(Some(HOSTILE_TEXT), None)),
        ("approving in the network", approving(None, Some(opened_network))),
        ("approved", approved("laptop")),
        ("approved without a label", approved("")),
        ("approved, hostile", approved(HOSTILE_TEXT)),
        (
            "recovery words",
            Reply::new(AccountWords {
                user: "alice".into(),
                recovery_words: words(),
                central: Some("192.0.2.7:7440".into()),
            }),
        ),
        (
            "changed the password",
            Reply::new(ChangedPassword {
                user: "alice".into(),
                escrow: true,
                other_devices: vec!["laptop".into(), HOSTILE_TEXT.into()],
            }),
        ),
        ("escrow", escrow(true)),
        ("no escrow", escrow(false)),
        ("devices", list(&devices, true)),
        ("devices without the central", list(&devices[..1], false)),
        ("revoked", revoked(Some("laptop"), &["trip", "home"], true)),
        ("revoked, central away", revoked(None, &[], false)),
        ("revoked, hostile", revoked(Some(HOSTILE_TEXT), &[HOSTILE_TEXT], true)),
    ]
}
