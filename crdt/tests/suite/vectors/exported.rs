//! Turns other tests of this suite into vectors: it runs each test, and takes the ops that the test wrote.

use super::History;
use crate::litmus::{delivery, refusals, sets};
use crate::order::merges;
use crate::story::Story;
use crate::world::record;
use crate::{golden, histories};

/// Runs the named tests, and returns a history for each album that they create.
macro_rules! histories_of {
    ($($module:ident::$test:ident,)*) => {
        [$(named(stringify!($test), $module::$test)),*].into_iter().flatten().collect()
    };
}

fn named(name: &str, test: impl FnOnce()) -> Vec<History> {
    let mut histories = Vec::new();

    for (number, recording) in (1..).zip(record(test)) {
        let mut history = History::new(format!("{name}/{number}"), &recording[0].0);
        for (op, note) in &recording[1..] {
            history.push(note, op.bytes());
        }
        histories.push(history);
    }
    histories
}

/// One op of each kind.
pub(super) fn golden() -> Vec<History> {
    let ops = golden::ops();

    let mut history = History::new("golden".to_owned(), &ops[0].1);
    for (name, op) in &ops[1..] {
        history.push(name, op.bytes());
    }
    vec![history]
}

/// The litmus tests, without those that write thousands of facts or that test how a device writes and asks for ops.
pub(super) fn litmus() -> Vec<History> {
    histories_of![
        sets::a_killer_that_becomes_held_gives_the_image_back,
        sets::tombstones_name_who_removed_and_all_replicas_list_alike,
        sets::an_add_beside_a_remove_wins,
        sets::remove_then_add_again,
        sets::concurrent_re_adds_and_one_removed,
        sets::two_removals_at_once,
        sets::a_member_removed_while_adding_and_granted_again,
        sets::an_image_removed_while_it_is_rated,
        sets::changes_tell_the_sum_of_what_happened,
        sets::names_among_equals,
        sets::unknown_facts_are_kept_and_removable,
        delivery::all_5040_orders_of_seven_ops_give_one_state,
        delivery::a_gap_is_never_swallowed,
        delivery::a_vector_claimed_without_ops_removes_nothing,
        delivery::huge_seqs_and_clocks_are_refused,
        delivery::restart_with_state,
        delivery::restart_without_state_forks_the_actor,
        delivery::a_fork_comes_together_through_third_peers,
        delivery::a_ring_of_three,
        delivery::a_late_joiner,
        delivery::the_shorter_branch_of_a_fork_is_found,
        refusals::one_device_key_certified_by_two_roots_is_two_actors,
        refusals::removes_name_only_facts_of_the_past,
        refusals::a_forked_dot_with_a_member_fact_does_not_shield_the_image,
        refusals::accepts_name_only_ops_of_the_past,
        refusals::strangers_are_refused_and_members_held,
        refusals::forged_ops_are_refused,
        refusals::root_keys_revoke_and_nothing_else,
    ]
}

/// The tests of the permission rules, and a story for each clause that those tests do not decide.
pub(super) fn rights() -> Vec<History> {
    let mut all: Vec<History> = histories_of![
        histories::history_1_a_removal_holds_what_it_did_not_see,
        histories::history_2_what_the_removal_saw_stays,
        histories::history_3_a_re_grant_helps_only_ops_that_see_it_and_an_accept_the_others,
        histories::history_4_concurrent_role_changes_hold_what_neither_saw,
        histories::history_5_a_removal_wins_over_a_concurrent_grant,
        histories::history_6_a_removed_curator_and_one_accept_that_brings_all_back,
        histories::history_7_a_removed_curators_fork_gives_him_nothing,
        histories::history_8_both_branches_of_a_fork_live_and_one_is_killed,
        histories::history_9_promotion_and_demotion_are_judged_before_curators_speak,
        histories::history_10_a_contributor_promotes_and_accepts_nobody,
        histories::history_11_the_owners_lost_device,
        histories::history_12_who_was_removed_cannot_hide_what_the_remover_saw,
        histories::history_13_a_back_dated_revocation_and_the_accept_that_undoes_it,
        histories::a_promotion_keeps_what_it_saw_from_a_later_revoke,
        histories::of_two_removals_the_one_that_knew_of_no_revocation_keeps_what_it_saw,
        histories::an_accept_lifts_only_the_limits_that_it_saw,
        histories::a_removal_that_is_accepted_later_holds_what_it_had_not_seen,
        histories::an_accept_is_lost_with_its_device,
        histories::a_curator_gives_no_curator,
        histories::a_curators_accept_brings_no_curator_back,
        histories::each_revocation_of_an_owners_device_counts,
        histories::curators_do_not_unmake_each_other,
    ];

    for (name, story) in FURTHER_STORIES {
        all.extend(named(name, || drop(Story::new(story))));
    }
    all
}

const FURTHER_STORIES: [(&str, &str); 8] = [
    ("a_removal_is_no_grant", "O4 remove(E); E1 add sees O4"),
    ("a_curators_held_grant_gives_no_role", "C2 grant(E, curator); E1 add sees C2"),
    ("a_user_cannot_revoke_the_device_of_another", "A1 add; O4 add; r1 revoke(A); r2 revoke(O)"),
    ("a_removed_member_still_revokes", "A1 add; O4 remove(A) sees A1; q1 revoke(a) sees O4"),
    ("a_curators_accept_does_not_lift_a_revocation", "A1 add; q1 revoke(A); C2 accept(A1) sees A1 q1"),
    ("a_curators_limit_does_not_protect_from_a_revocation", "A1 add; C2 remove(A) sees A1; q1 revoke(A)"),
    ("a_curators_accept_lifts_the_owners_limit", "A1 add; O4 remove(A) sees C1; C2 accept(A1) sees A1 O4"),
    ("an_op_that_sees_its_own_fork_does_not_end_that_branch", "A1 add; A2 add; a2 add sees A2 (second A2)"),
];

/// Chapters and moved photos.
pub(super) fn order() -> Vec<History> {
    histories_of![
        merges::photos_that_nobody_has_moved_stand_by_date_and_then_as_in_a_file_manager,
        merges::moves_of_different_photos_both_hold,
        merges::a_photo_that_both_move_stands_once_and_one_of_them_is_told,
        merges::runs_in_one_gap_do_not_mix,
        merges::a_photo_goes_along_with_a_chapter_that_is_moved_and_renamed,
        merges::the_photos_of_a_removed_chapter_stay_and_undo_brings_both_back,
        merges::chapters_with_one_title_are_one_and_keep_both_texts,
        merges::a_moved_photo_keeps_its_place_whatever_becomes_of_it_or_its_neighbour,
        merges::notes_that_are_malformed_or_on_hold_arrange_nothing,
    ]
}
