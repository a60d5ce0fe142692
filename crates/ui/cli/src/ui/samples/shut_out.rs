//! Sample replies with the receipts of removals and revocations, and with the warnings about who still gets photos.

use serde_json::json;

use super::types::*;
use super::{HOSTILE_TEXT, of_type, with_fields};

/// Adds keys to some of the other samples.
pub(super) fn replies(samples: &[(&str, Reply)]) -> Vec<(&'static str, Reply)> {
    let of_removal =
        json!({"who": "bob", "album": "trip", "computers": 4, "not_heard": ["carol (desk)", HOSTILE_TEXT]});
    let of_revocation =
        json!({"who": "laptop", "album": null, "computers": 2, "not_heard": [], "passed_on_to": 12});
    let incomplete = json!({"who": "tablet", "album": null, "computers": 1, "not_heard": [], "awaited_albums": ["trip", HOSTILE_TEXT]});
    let unrevoked = json!({
        "name": "ben",
        "is_certain": true,
        "why": "it needs their password",
        "command": "`calotype --home /data/household/ben revoke-device 3f2a9c1b` on this computer",
    });
    let unknown =
        json!({"name": HOSTILE_TEXT, "is_certain": false, "why": HOSTILE_TEXT, "command": HOSTILE_TEXT});
    let recipients = json!({"members": {"bob": ["family", "trip"], HOSTILE_TEXT: [HOSTILE_TEXT]}, "computers": ["laptop"]});

    let removed = with_fields(
        of_type::<Membership>(samples).find(|membership| membership.role == "none").unwrap(),
        json!({"shut_out": of_removal, "other_albums": {"still_in": ["family", HOSTILE_TEXT], "needs_higher_role": ["club"]}}),
    );

    let revoked = with_fields(
        of_type::<RevokedDevice>(samples).next().unwrap(),
        json!({
            "shut_out": of_revocation,
            "also_revoked": [{"name": "anna", "last_copies": ["lake.jpg"]}],
            "not_revoked": [unrevoked, unknown],
        }),
    );

    let restored =
        with_fields(of_type::<RestoredBackup>(samples).next().unwrap(), json!({"recipients": recipients}));

    let access = json!({
        "receipts": [of_removal, of_revocation, incomplete],
        "not_revoked": [unrevoked],
        "paused": [
            {"user": HOSTILE_TEXT, "album": "trip", "by": "bob"},
            {"user": "carol", "album": "trip", "by": "alice", "revoked": true, "owner": "alice"},
            {"user": "dave", "album": "trip", "by": "carol", "in_forerunner": true},
            {"user": "erin", "album": "trip", "by": "alice", "readmitted": true, "owner": "alice"},
        ],
        "waiting": [{"user": "eve", "album": "trip", "by": HOSTILE_TEXT}],
        "unlisted": [{"users": ["dave"], "album": HOSTILE_TEXT, "by": "bob"}],
        "older_central": true,
        "unrecorded": [{"computer": "laptop", "device": super::HASH, "albums": ["club", HOSTILE_TEXT]}],
        "by_backup": recipients,
    });
    let health = with_fields(of_type::<LibraryHealth>(samples).next().unwrap(), json!({"access": access}));

    vec![
        ("removed, with a receipt", Reply::new(removed)),
        ("revoked with a household", Reply::new(revoked)),
        ("restored, with recipients", Reply::new(restored)),
        ("health with people who are shut out", Reply::new(health)),
    ]
}
