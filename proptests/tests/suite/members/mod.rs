//! Who is out stays out, and who is in stays in: grants, removals and revocations reach real engines without their past, early,
//! late, twice or never (docs/internals/simulation.md#members).

mod checks;
mod family;
mod hand_overs;
mod heirs;
mod heirs_checks;
mod history;
mod model;

use proptests::world::PeerIndex;

use self::family::Family;
use self::history::{EVE, LAPTOP, Step};

/// All ordered pairs of different computers.
fn pairs() -> impl Iterator<Item = (PeerIndex, PeerIndex)> {
    (LAPTOP..=EVE).flat_map(|from| (LAPTOP..=EVE).filter(move |to| *to != from).map(move |to| (from, to)))
}

/// Plays the steps, with the checks after each.
fn play(seed: u64, steps: &[Step]) -> Result<Family, String> {
    let mut family = Family::new(seed);
    for step in steps {
        match *step {
            Step::Photo(at) => {
                for album in family.archive.into_iter().chain([family.album]) {
                    family.check_who_gets_a_photo(at, album)?;
                }
            }
            _ => family.play(step),
        }
        family.check_meeting()?;
        family.check_all_computers()?;
    }
    Ok(family)
}

/// Returns whether the owner had to type anything in the end.
fn check(seed: u64, steps: Vec<Step>) -> bool {
    run_or_shrink(seed, steps, |steps| play(seed, steps)?.check_healing())
}

/// The seeds that `MEMBERS_FIRST` and `MEMBERS_SEEDS` choose.
fn seeds(usual_count: u64) -> std::ops::Range<u64> {
    let number = |name, default| std::env::var(name).map_or(default, |text| text.parse::<u64>().unwrap());
    let first = number("MEMBERS_FIRST", 0);
    first..first + number("MEMBERS_SEEDS", usual_count)
}

/// A history that fails is shrunk, and printed as a story.
fn run_or_shrink<T>(seed: u64, mut steps: Vec<Step>, run: impl Fn(&[Step]) -> Result<T, String>) -> T {
    let mut fault = match run(&steps) {
        Ok(outcome) => return outcome,
        Err(fault) => fault,
    };

    for index in (0..steps.len()).rev() {
        let shorter = [&steps[..index], &steps[index + 1..]].concat();
        if let Err(other_fault) = run(&shorter) {
            (steps, fault) = (shorter, other_fault);
        }
    }
    panic!("seed {seed}, {:?}: {fault}\n{}", history::Way::of(seed), history::to_text(&steps));
}

/// Histories that each need one clause of the rule. The owner has to answer only in those that are marked.
const STORIES: [(&str, bool); 23] = [
    // A removal reaches a computer that was off through the central, also if it was uploaded by somebody else.
    ("laptop removes dave; laptop visits; bob visits; bob crashes; meet bob dave; bob photo", false),
    (
        "bob removes dave; meet bob laptop; meet; laptop visits; carol visits; meet carol dave; carol photo",
        false,
    ),
    // It also passes from one member to the next.
    ("laptop removes dave; laptop visits; bob visits; meet bob carol; meet carol dave; carol photo", false),
    // A newer photo or grant does not outweigh it.
    (
        "desktop removes dave; desktop visits; laptop photo; laptop photo; laptop appoints dave; laptop visits",
        false,
    ),
    (
        "laptop removes dave; meet laptop bob; meet; laptop removes bob; laptop visits; bob adds dave; bob visits; carol visits",
        false,
    ),
    // A paused curator's removal counts, and so does that of one whose appointment is detached.
    ("bob removes dave; meet bob laptop; meet; laptop removes bob; laptop visits; carol visits", false),
    (
        "laptop appoints dave; laptop demotes carol; meet laptop dave; meet; dave removes carol; dave visits; bob visits",
        false,
    ),
    // A demotion ends the protection of a curator, against detached removals and against those in the copy.
    ("laptop demotes carol; meet laptop bob; meet; bob removes carol; bob visits; dave visits", false),
    (
        "bob removes dave; laptop appoints dave; meet laptop carol; meet carol bob; meet; laptop demotes dave; laptop visits; bob visits",
        false,
    ),
    // Of the late ops, the removal of a curator may count, and the grants after it not.
    (
        "laptop removes dave; laptop removes carol; meet dave laptop desktop; meet; laptop appoints carol; desktop revokes; laptop adds eve withheld; carol adds eve",
        false,
    ),
    // Late ops wait, also after a crash, and a late removal counts.
    (
        "desktop revokes; desktop visits; dave visits; laptop adds eve; meet laptop bob; meet bob dave; dave crashes",
        false,
    ),
    (
        "carol removes dave; meet carol laptop; meet; laptop removes carol; laptop visits; bob visits; carol adds dave; meet carol eve; eve visits; meet carol desktop; meet desktop bob",
        false,
    ),
    // A computer that has heard of a void removal of its user goes on fetching.
    (
        "laptop demotes bob; meet laptop bob carol; meet; laptop removes carol; carol removes bob; carol visits; bob visits",
        false,
    ),
    // The revoked laptop's removal goes on pausing, detached or on hold.
    ("laptop removes dave; laptop visits; desktop visits; desktop revokes", true),
    ("laptop removes dave; laptop adds eve; meet laptop eve; meet; desktop revokes; meet desktop eve", true),
    (
        "laptop removes dave; meet laptop bob; meet; desktop revokes; meet desktop bob; desktop adds dave; laptop removes carol withheld",
        true,
    ),
    // One answer settles the thief's further removals of that member too.
    (
        "laptop removes dave; laptop visits; desktop visits; desktop revokes; desktop adds dave; laptop removes dave withheld; laptop visits",
        false,
    ),
    // The past of a removal is lost.
    ("laptop photo; laptop removes dave; laptop visits; laptop restore", true),
    // The owner answers such a removal, and the member hears of the answer before its past.
    (
        "laptop removes dave; laptop visits; dave visits; laptop restore; laptop visits; laptop photo; laptop adds dave; laptop visits; dave visits",
        false,
    ),
    // Dave has the demotion that makes his removal void. Carol has the removal, detached or in his copy.
    (
        "laptop photo; laptop demotes bob; bob removes dave; bob visits; meet laptop dave; meet; carol visits; meet carol dave",
        false,
    ),
    (
        "laptop demotes bob; meet laptop dave; meet; bob removes dave; meet bob carol; meet; laptop visits; carol visits; dave visits; meet carol dave",
        false,
    ),
    // Eve is new to Dave, and she has heard of his removal, which is void.
    (
        "laptop photo; laptop demotes bob; meet laptop dave; meet; carol photo; carol adds eve; meet carol eve; meet; bob removes dave; bob visits; eve visits; dave visits; eve visits; meet dave eve",
        false,
    ),
    // A forged op about somebody else does not bring a withheld grant into the copy.
    ("desktop revokes; laptop adds eve; bob adds eve withheld", false),
];

#[test]
fn the_promises_about_members_hold_in_stories_and_generated_histories() {
    for (story, expects_owner) in STORIES {
        let needs_owner = check(0, history::parse(story));
        assert!(expects_owner || !needs_owner, "the owner has to answer after: {story}");
    }

    let count = seeds(150).count();
    let answered = seeds(150).filter(|seed| check(*seed, history::generate(*seed))).count();

    println!("{count} histories about members hold; the owner had to answer in {answered}");
    assert!(count < 100 || answered > 0, "no pause lasted, so the owner's answer was not tested");
}

/// Each needs one clause of the rule about forerunners.
const HAND_OVER_STORIES: [&str; 24] = [
    // A removal beside the hand-over holds for whoever has typed it, or has heard of it.
    "laptop names bob; meet laptop bob; meet; bob continues; carol removes dave; meet bob carol",
    "laptop names bob; meet laptop bob; meet; bob continues; carol photo; carol removes dave; carol visits; bob visits",
    // It holds in the album after the next too.
    "laptop names bob; meet laptop bob; meet; bob continues; meet laptop bob; bob names laptop; meet; laptop continues; carol removes dave; carol visits; laptop visits",
    // A curator cannot repeat the removal of a curator, so the heir has to answer.
    "laptop names bob; meet laptop bob; meet; bob continues; laptop removes carol",
    // The heir can end a former curator's say.
    "laptop names bob; meet laptop bob; meet; bob continues; bob demotes carol; carol removes dave; carol visits; bob visits",
    // Whoever is out of the old album and returns in the successor has to learn which removals are void, or were known to the heir.
    "carol removes dave; laptop names carol; meet laptop carol; laptop removes bob; carol continues; carol appoints bob; carol appoints dave",
    "laptop adds eve; laptop names dave; meet laptop carol dave eve; meet; laptop removes carol; carol removes eve; meet laptop dave; dave continues; dave adds carol",
    // The heir has heard of a grant or a demotion without its past.
    "laptop names bob; meet laptop bob; meet; laptop photo; laptop adds eve; laptop demotes carol; laptop visits; bob visits; bob continues",
    // The heir cannot tell whether Dave is in, and is told his name.
    "laptop removes dave; laptop names bob; meet laptop bob; meet; laptop photo; laptop adds dave; laptop visits; bob visits; bob continues",
    // Bob is inherited as a viewer, and nobody can tell yet whether his removal came before his demotion.
    "laptop names carol; meet laptop carol; desktop demotes bob; desktop visits; bob removes dave; carol visits; carol continues; meet carol bob",
    // Carol has missed the hand-over, and meets only a newcomer.
    "laptop names bob; meet laptop bob; meet; bob continues; bob adds eve; meet bob eve; meet; bob visits; carol visits; meet carol eve",
    // The old album's history is not shown to somebody whom the heir has removed.
    "laptop names bob; meet laptop bob; meet; laptop photo; laptop adds eve; laptop visits; bob visits; bob continues; bob removes eve; bob visits; carol visits",
    // Carol has missed the hand-over, and hears whom the heir has left out.
    "laptop names bob; meet laptop bob; meet; bob continues without dave; bob visits; carol visits",
    // Dave has only quit the old album, which pauses nobody.
    "laptop names bob; meet laptop bob; meet; bob continues; dave quits; meet dave carol; meet carol laptop; meet laptop bob",
    // The former owner cannot repeat her removal of a curator. It holds after she has quit.
    "laptop names bob; meet laptop bob; meet; bob continues; laptop removes carol; meet laptop bob; laptop quits",
    // Carol has heard of the heir's removal, and gets his successor from Dave, who had not.
    "laptop names bob; meet laptop bob carol dave; meet; laptop photo; laptop removes bob; laptop visits; carol visits; bob continues; meet bob dave; meet dave carol",
    // Carol has heard that the inviter is no curator any more, or that she is none herself.
    "laptop photo; laptop demotes bob; laptop visits; carol visits; carol admits eve for bob; laptop names dave; meet laptop dave; dave continues",
    "laptop photo; laptop demotes carol; laptop visits; carol visits; carol admits eve for bob; laptop names dave; meet laptop dave; dave continues",
    // The heir's second computer learns of the first successor from the central, or from the first computer, or cannot tell.
    "laptop names bob; meet laptop bob; bob continues; meet laptop desktop bob; bob names laptop; meet; laptop continues; desktop continues",
    "laptop names bob; meet laptop bob; bob continues; meet laptop desktop bob; bob names laptop; meet laptop desktop; laptop continues alone; meet; desktop continues",
    "laptop names bob; meet laptop bob; bob continues; meet laptop desktop bob; bob names laptop; meet; laptop continues alone; desktop continues alone",
    // Carol has missed the hand-over, removes Dave and lets him in again.
    "laptop names bob; meet laptop bob; meet; bob continues; carol photo; carol removes dave; carol adds dave; carol visits; bob visits",
    // The heir lets Dave in again. Carol gets the successor from a newcomer, who lacks the heir's offer.
    "laptop removes dave; laptop names bob; meet laptop bob carol; meet; bob continues; bob adds dave; bob adds eve; meet bob eve; meet; bob visits; carol visits; meet carol eve",
    // The central has lost its list, after the second computer has heard of the successor.
    "laptop names bob; meet laptop bob; bob continues; meet laptop desktop bob; bob names laptop; meet; laptop continues; laptop visits; desktop visits; central restore; desktop continues",
];

#[test]
fn the_promises_about_members_hold_across_hand_overs() {
    let check = |seed, steps| run_or_shrink(seed, steps, |steps| heirs::Line::check(seed, steps));
    for story in HAND_OVER_STORIES {
        assert!(check(0, history::parse(story)) > 1, "nobody has continued the album in: {story}");
    }

    let count = seeds(100).count();
    let continued =
        seeds(100).filter(|seed| check(*seed, history::generate_with_hand_overs(*seed)) > 1).count();

    println!("{count} histories with hand-overs hold; the album was continued in {continued}");
    assert!(count < 100 || continued > count / 2, "too few hand-overs have taken place");
}

/// The two computers that meet last have to agree by themselves.
#[test]
fn a_new_or_returning_member_syncs_with_one_who_was_off_while_the_inviter_is_off() {
    let stories = [
        ("laptop removes dave; laptop adds dave; laptop visits; bob visits; meet bob dave", 4),
        ("laptop adds eve; laptop visits; meet laptop eve; meet; bob visits; meet bob eve", EVE),
        ("laptop adds eve; laptop visits; bob visits; meet bob eve", EVE),
        ("bob adds eve; bob visits; meet bob eve; meet; dave visits; meet dave eve", EVE),
        (
            "laptop removes dave; laptop photo; laptop adds dave; laptop visits; meet laptop dave; meet; bob visits; meet bob dave",
            4,
        ),
        (
            "laptop removes dave; meet laptop bob; meet; laptop photo; laptop adds dave; laptop visits; meet laptop dave; meet; bob visits; meet bob dave",
            4,
        ),
    ];

    for (story, newcomer) in stories {
        let steps = history::parse(story);
        let Some(Step::Meet(group)) = steps.last() else { unreachable!() };
        let family = play(0, &steps).unwrap();

        assert!(family.sends(family.album, group[0], newcomer), "{story}");
        assert_eq!(family.copy(group[0]).digest(), family.copy(newcomer).digest(), "{story}");
    }
}
