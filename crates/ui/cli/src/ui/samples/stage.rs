//! Sample replies of `stage`: none is open, a vote goes on, there is a result.

use super::types::{
    Coordinator, NamedRecipes, News, Reply, StageEvent, StageMade, StageRound, StageState, StageStrip,
};
use super::{HASH, HOSTILE_TEXT, OTHER_HASH, shares};

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let stage = |state| Reply::new(state);
    let decided = StageRound { deadline: None, seconds_left: None, winner: Some("oil:4".into()), ..round() };
    let made = |percent, rows| {
        let made = StageMade { percent, width: 4000, height: 3000, rows, by: shares() };
        let round = Some(decided.clone());
        stage(StageState {
            performer: None,
            round,
            style: Some("oil:4".into()),
            made: Some(made),
            ..voting()
        })
    };
    vec![
        ("stage, result under way", made(25, vec![(0, 375), (1500, 1875)])),
        ("stage, result made", made(100, vec![(0, 1500), (1500, 3000)])),
        (
            "named recipes",
            Reply::new(NamedRecipes {
                named: [(format!("background:{:064}", 0), "background:beach.jpg".into())].into(),
            }),
        ),
        ("stage-strip", Reply::new(StageStrip { first: 375, jpeg: "/9j/".into() })),
        ("no stage", stage(StageState { album: "trip".into(), ..StageState::default() })),
        ("stage, voting", stage(voting())),
        (
            "stage, decided",
            stage(StageState {
                performer: None,
                round: Some(decided.clone()),
                style: Some("oil:4".into()),
                result: Some("sunset-oil.jpg".into()),
                ..voting()
            }),
        ),
        (
            "stage, just opened",
            stage(StageState { performer: None, queue: Vec::new(), round: None, ..voting() }),
        ),
    ]
}

fn round() -> StageRound {
    StageRound {
        number: 1,
        by: "bob".into(),
        proposed: vec!["sepia".into(), "oil:4".into(), HOSTILE_TEXT.into()],
        ballots: [("sepia".into(), 1), ("oil:4".into(), 2)].into(),
        mine: Some("sepia".into()),
        deadline: Some("2026-11-21T08:30:00Z".into()),
        seconds_left: Some(27),
        winner: None,
    }
}

fn voting() -> StageState {
    StageState {
        album: "trip".into(),
        image: Some("sunset.jpg".into()),
        hash: Some(OTHER_HASH.parse().unwrap()),
        is_turned: false,
        term: 2,
        coordinator: Some(Coordinator { user: "carol".into(), device: HASH.into() }),
        performer: Some("bob".into()),
        queue: vec!["alice".into(), HOSTILE_TEXT.into()],
        round: Some(round()),
        present: 3,
        events: vec![StageEvent {
            lamport: 2,
            device: HASH.into(),
            at: "2026-11-21T08:29:00Z".into(),
            news: News::StageOpened {
                user: "alice".into(),
                name: "sunset.jpg".into(),
                hash: OTHER_HASH.into(),
            },
        }],
        ..StageState::default()
    }
}
