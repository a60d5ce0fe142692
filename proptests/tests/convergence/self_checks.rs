//! Tests of the suite itself: it finds planted bugs, shrinks them to a few steps, and its histories reach the hard cases.
//!
//! Run them with `--nocapture` to see the shrunk histories.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use engine::Strategy::{Delta, Op, State};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{TestError, TestRunner};

use crate::group::{Bug, Edit, EditKind, Group};
use crate::history::{History, histories, histories_with_captions};
use crate::{check, config};

/// proptest tries to leave out each step only once, so it may stop a little above the shortest history.
const FEW_STEPS: usize = 7;

/// Searches for a history that fails because of the bug. Prints and returns what is left of it after shrinking.
fn find_and_shrink(bug: Bug, histories: impl Strategy<Value = History>) -> History {
    let first_length = OnceCell::new();
    let result = TestRunner::new(config()).run(&histories, |history| {
        check(&history, Some(bug)).inspect_err(|_| {
            first_length.get_or_init(|| history.steps.len());
        })
    });
    let Err(TestError::Fail(reason, shrunk)) = result else {
        panic!("no history found {bug:?}: {result:?}");
    };

    let first_length = *first_length.get().expect("a history has failed");
    println!("{bug:?}: {reason}\nshrunk from {first_length} steps to {}:\n{shrunk:?}", shrunk.steps.len());

    assert!(shrunk.steps.len() < first_length);
    check(&shrunk, None).expect("the same history passes without the bug");
    shrunk
}

#[test]
fn missing_anti_entropy_shrinks_to_a_few_steps() {
    assert!(find_and_shrink(Bug::NoAntiEntropy, histories(&[Op])).steps.len() <= FEW_STEPS);
}

#[test]
fn an_incomplete_removal_shrinks_to_a_few_steps() {
    assert!(find_and_shrink(Bug::RemovesOneEntry, histories(&[Op])).steps.len() <= FEW_STEPS);
}

#[test]
fn a_caption_that_loses_silently_shrinks_to_a_few_steps() {
    assert!(
        find_and_shrink(Bug::CaptionCountsAsImported, histories_with_captions(&[Op])).steps.len()
            <= FEW_STEPS
    );
}

/// The properties would also hold of histories in which nothing ever goes wrong.
#[test]
fn histories_reach_the_hard_cases() {
    let mut runner = TestRunner::new(config());
    let mut faults = BTreeSet::new();
    let mut lost_edits = 0;
    let mut races = 0;

    for _ in 0..32 {
        let history =
            histories(&[Op, Delta, State]).new_tree(&mut runner).expect("none is rejected").current();
        let mut group = Group::new(&history.peers, None);
        for step in &history.steps {
            group.play(step);
        }
        group.heal();

        let kept = group.edits_at(0);
        faults.extend(group.world.net.past_faults.iter().copied());
        lost_edits += group.edits.len() - kept.len();
        races += kept.iter().filter(|add| kept.iter().any(|removal| is_race(add, removal))).count();
    }

    println!("{races} adds raced a removal, crashes lost {lost_edits} edits, messages were {faults:?}");
    assert_eq!(faults.len(), 3, "messages are lost, repeated and delayed");
    assert!(lost_edits >= 3);
    assert!(races >= 10);
}

/// Whether these are an add and a removal of one photo, and neither author had seen the other's edit.
fn is_race(add: &Edit, removal: &Edit) -> bool {
    let is_conflict =
        add.kind == EditKind::Add && removal.kind == EditKind::Remove && add.photo == removal.photo;
    is_conflict && !add.seen.contains(&removal.op) && !removal.seen.contains(&add.op)
}
