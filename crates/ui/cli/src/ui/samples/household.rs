//! Sample replies of `household`.

use node::household::CoveredPerson;

use super::HOSTILE_TEXT;
use super::types::{HomeContents, HouseholdList, HouseholdPerson, PersonsCode, RemovedPerson, Reply};

/// For the replies of commands that cover a household.
pub(super) fn covered_people() -> Vec<CoveredPerson> {
    vec![
        CoveredPerson { name: "bob".into(), error: None },
        CoveredPerson { name: "carol".into(), error: Some(HOSTILE_TEXT.into()) },
    ]
}

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let person = HouseholdPerson {
        name: "bob".into(),
        home: "/home/alice/attic/household/bob".into(),
        is_first: false,
        running: true,
        last_upload: Some("2026-11-21T08:30:00Z".into()),
        warnings: vec![HOSTILE_TEXT.into()],
        bytes: 48_100_000,
        shared_bytes: 12_000_000,
    };
    let code = PersonsCode {
        name: "bob".into(),
        home: person.home.clone(),
        added: true,
        albums: vec!["trip".into()],
        url: "http://127.0.0.1:24000/?token=9f86d081884c7d659a2feaa0c55ad015".into(),
        phone: None,
        served: false,
        home_fails: false,
        vault_error: Some(HOSTILE_TEXT.into()),
    };
    let removed = RemovedPerson {
        name: "bob".into(),
        backup: Some("/media/stick/bob".into()),
        set_aside: 3,
        recovery_words: None,
    };

    vec![
        ("household", Reply::new(HouseholdList { people: vec![person], bytes: 48_100_000 })),
        ("code of a person", Reply::new(code)),
        ("files taken over", Reply::new(super::types::TakenOver { files: vec!["lake.jpg".into()] })),
        ("contents of a home", Reply::new(HomeContents { originals: 12, last_copies: 3 })),
        ("person removed", Reply::new(removed)),
    ]
}
