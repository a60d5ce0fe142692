//! Tests of the rules by which a crew hands out parts.

use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::*;

const A: PublicKey = PublicKey([1; 32]);
const B: PublicKey = PublicKey([2; 32]);

fn crew(parts: u64, devices: &[PublicKey]) -> Crew {
    let mut crew = Crew::new();
    for part in 0..parts {
        crew.handle(0, Event::PartAdded { part, pixels: 1000 });
    }
    for device in devices {
        crew.handle(0, Event::DeviceJoined { device: *device, parts_at_once: 1, is_own: false });
    }
    crew
}

fn actions(crew: &mut Crew) -> Vec<Action> {
    std::iter::from_fn(|| crew.poll()).collect()
}

#[test]
fn a_silent_device_is_replaced_and_its_late_result_does_not_count() {
    let mut crew = crew(2, &[A, B]);
    let given = [Action::Assign { device: A, part: 0 }, Action::Assign { device: B, part: 1 }];
    assert_eq!(actions(&mut crew), given);
    crew.handle(2_000, Event::PartMade { device: B, part: 1 });
    crew.handle(2_999, Event::Tick);
    assert_eq!(actions(&mut crew), [Action::Accept { device: B, part: 1 }]);
    crew.handle(3_000, Event::Tick);
    let lost = [Action::Withdraw { device: A, part: 0 }, Action::Assign { device: B, part: 0 }];
    assert_eq!(actions(&mut crew), lost);
    crew.handle(3_100, Event::PartMade { device: A, part: 0 });
    assert_eq!((actions(&mut crew), crew.is_done()), (vec![], false));
    crew.handle(3_200, Event::PartMade { device: B, part: 0 });
    assert_eq!((actions(&mut crew), crew.is_done()), (vec![Action::Accept { device: B, part: 0 }], true));
}

#[test]
fn a_device_that_sent_a_wrong_result_gets_no_more_parts() {
    let mut crew = crew(3, &[A]);
    actions(&mut crew);
    assert!(crew.must_check(&A, 1), "the first result");
    crew.handle(1, Event::PartMade { device: A, part: 0 });
    assert!(!crew.must_check(&A, 1) && crew.must_check(&A, CHECK_ONE_IN));
    crew.handle(2, Event::WrongResult { device: A });
    actions(&mut crew);
    crew.handle(3, Event::DeviceLeft { device: A });
    crew.handle(4, Event::DeviceJoined { device: A, parts_at_once: 1, is_own: false });
    crew.handle(1 << 40, Event::Tick);
    assert_eq!((actions(&mut crew), crew.has_lied(&A)), (vec![], true));
    crew.handle(1 << 40, Event::DeviceJoined { device: B, parts_at_once: 1, is_own: false });
    assert_eq!(actions(&mut crew), [Action::Assign { device: B, part: 1 }]);
}

/// With some recipes a check takes as long as the whole picture. Its maker is not to blame for that.
#[test]
fn a_device_goes_on_while_its_result_is_checked() {
    let mut crew = crew(2, &[A]);
    actions(&mut crew);
    crew.handle(100, Event::CheckBegun { device: A, part: 0 });
    assert_eq!(actions(&mut crew), [Action::Assign { device: A, part: 1 }]);
    assert!(crew.must_check(&A, 1), "no result of it was right yet");
    crew.handle(200, Event::CheckBegun { device: A, part: 1 });
    crew.handle(300, Event::DeviceJoined { device: B, parts_at_once: 1, is_own: false });
    crew.handle(2 * PART_MS_MAX, Event::Tick);
    assert_eq!(actions(&mut crew), [], "it is not lost, and nobody makes its parts again");
    crew.handle(2 * PART_MS_MAX, Event::PartMade { device: A, part: 0 });
    assert_eq!(actions(&mut crew), [Action::Accept { device: A, part: 0 }]);
    crew.handle(2 * PART_MS_MAX, Event::WrongResult { device: A });
    let again = [Action::Withdraw { device: A, part: 1 }, Action::Assign { device: B, part: 1 }];
    assert_eq!(actions(&mut crew), again);
}

#[test]
fn a_device_gets_one_more_part_while_its_last_is_on_its_way() {
    let mut crew = crew(3, &[A]);
    actions(&mut crew);
    crew.handle(100, Event::Progress { device: A, part: 0, thousandths: 998 });
    assert_eq!(actions(&mut crew), []);
    crew.handle(200, Event::Progress { device: A, part: 0, thousandths: 999 });
    assert_eq!(actions(&mut crew), [Action::Assign { device: A, part: 1 }]);
    crew.handle(300, Event::Progress { device: A, part: 1, thousandths: u64::MAX });
    assert_eq!(actions(&mut crew), []);
}

/// Other devices state their progress, so events come in any order and with any numbers. Handing out parts must come to an end.
#[test]
fn no_events_make_a_crew_hand_out_parts_without_end() {
    for seed in 0..300 {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let (mut crew, mut assigned, mut now_ms) = (Crew::new(), vec![(A, 0)], 0);
        for new_part in 0..200 {
            now_ms += rng.gen_range(0..300);
            let (device, part) = assigned[rng.gen_range(assigned.len().saturating_sub(5)..assigned.len())];
            let event = match rng.gen_range(0..12) {
                0 => {
                    let device = PublicKey([rng.gen_range(1..4); 32]);
                    Event::DeviceJoined { device, parts_at_once: rng.gen_range(1..3), is_own: false }
                }
                1 | 2 => Event::PartAdded { part: new_part, pixels: rng.gen_range(1..2000) },
                3 => Event::CheckBegun { device, part },
                4..=6 => Event::PartMade { device, part },
                7 => Event::Tick,
                _ => Event::Progress {
                    device,
                    part,
                    thousandths: [0, 500, 999, u64::MAX][rng.gen_range(0..4)],
                },
            };
            crew.handle(now_ms, event);
            for action in actions(&mut crew) {
                if let Action::Assign { device, part } = action {
                    assert!(crew.work_of(&device).count() <= 2, "seed {seed}");
                    assigned.push((device, part));
                }
            }
        }
    }
}

/// A quick idle device makes the part of a slow one again. The first result counts, and the other device is told to stop.
#[test]
fn an_idle_device_also_makes_the_part_of_a_slow_one() {
    let last_action_when_idle = |thousandths: u64| {
        let mut crew = crew(3, &[A, B]);
        crew.handle(50, Event::Progress { device: A, part: 0, thousandths: 1 });
        crew.handle(100, Event::Progress { device: A, part: 0, thousandths });
        crew.handle(100, Event::PartMade { device: B, part: 1 });
        crew.handle(200, Event::PartMade { device: B, part: 2 });
        let last = actions(&mut crew).pop().unwrap();
        (crew, last)
    };
    let (_, last) = last_action_when_idle(900);
    assert_eq!(last, Action::Accept { device: B, part: 2 }, "the slow device is nearly done");
    let (mut crew, last) = last_action_when_idle(20);
    assert_eq!(last, Action::Assign { device: B, part: 0 });
    crew.handle(300, Event::PartMade { device: B, part: 0 });
    let end = [Action::Accept { device: B, part: 0 }, Action::Withdraw { device: A, part: 0 }];
    assert_eq!(actions(&mut crew), end);
}

/// Two crews that want the same result ask the same device for the same part.
#[test]
fn each_part_of_a_shared_result_is_made_once() {
    let given = |order: [PublicKey; 2]| {
        let mut crew = Crew::shared();
        for device in order {
            crew.handle(0, Event::DeviceJoined { device, parts_at_once: 9, is_own: false });
        }
        for part in 0..8 {
            crew.handle(0, Event::PartAdded { part, pixels: 1000 });
        }
        let mut given = actions(&mut crew);
        given.sort_by_key(|action| match action {
            Action::Assign { part, .. } => *part,
            other => panic!("{other:?}"),
        });
        given
    };
    let one = given([A, B]);
    assert_eq!((one.len(), given([B, A])), (8, one));
}

/// A has two parts and makes the first. The second is moved, not made twice.
#[test]
fn an_idle_device_takes_over_a_part_that_waits_at_another() {
    let mut crew = crew(3, &[B]);
    crew.handle(0, Event::DeviceJoined { device: A, parts_at_once: 2, is_own: false });
    assert_eq!(actions(&mut crew).pop(), Some(Action::Assign { device: A, part: 2 }));
    crew.handle(2_000, Event::PartMade { device: B, part: 0 });
    let moved = [
        Action::Accept { device: B, part: 0 },
        Action::Withdraw { device: A, part: 2 },
        Action::Assign { device: B, part: 2 },
    ];
    assert_eq!(actions(&mut crew), moved);
}
