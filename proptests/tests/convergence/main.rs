//! Peers that edit one album at the same time, over a bad network, end up with the same album, and with the right one.
//!
//! proptest makes a `history` of edits and faults, a `group` of real engines plays it, and the `properties` judge the result. If one
//! fails, proptest shrinks the history to a few steps and prints them. `self_checks` shows that with planted bugs.
//!
//! Every run plays the same histories. `PROPTEST_CASES=5000` plays more, and `PROPTEST_RNG_SEED=7` plays others.

#![allow(clippy::disallowed_methods, reason = "the checks compare copies, and so ask them for roles")]

mod group;
mod history;
mod properties;
mod self_checks;

use engine::Strategy::{Delta, Op, State};
use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestCaseResult};

use group::{Bug, Group};
use history::{History, histories, histories_with_captions};

/// Plays a history, heals the network, and checks all properties.
fn check(history: &History, bug: Option<Bug>) -> TestCaseResult {
    let mut group = Group::new(&history.peers, bug);
    for step in &history.steps {
        group.play(step);
        properties::same_set_as_orswot(&group)?;
        properties::no_work_vanishes_silently(&group)?;
    }

    group.heal();

    properties::all_peers_are_equal(&group)?;
    properties::add_wins(&group)?;
    properties::nothing_acknowledged_is_lost(&group)?;
    properties::no_work_vanishes_silently(&group)?;
    properties::same_set_as_orswot(&group)
}

fn config() -> ProptestConfig {
    ProptestConfig {
        cases: 64,
        rng_seed: RngSeed::Fixed(1),
        max_shrink_iters: 2_000,
        // The seed repeats a failure, so no file has to remember it.
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn peers_that_send_ops_converge(history in histories(&[Op])) {
        check(&history, None)?;
    }

    #[test]
    fn peers_that_send_deltas_converge(history in histories(&[Delta])) {
        check(&history, None)?;
    }

    #[test]
    fn peers_that_send_states_converge(history in histories(&[State])) {
        check(&history, None)?;
    }

    #[test]
    fn each_typed_value_shows_or_was_replaced_or_is_listed(history in histories_with_captions(&[Op, Delta, State])) {
        check(&history, None)?;
    }

    #[test]
    fn peers_with_different_strategies_converge(history in histories(&[Op, Delta, State])) {
        check(&history, None)?;
    }
}
