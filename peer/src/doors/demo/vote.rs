//! The step of `calotype demo` on the live stage, where members look at one picture together and vote on a recipe of filters for
//! it.
//!
//! Alice, bob, carol and the cheating member mallory take part. Mallory votes more than once. Then the coordinator, the peer that
//! collects the votes, is killed while the vote is open. The step checks that another peer takes over, that no vote is lost, and
//! that mallory's counts once.

use std::time::Duration;

use super::mallory::{Mallory, Newcomer};
use super::peer::Peer;
use super::pictures::Seed;
use super::process::wait_until;
use super::report::Report;
use super::world::World;
use cli::api::Command as _;
use cli::api::{AddUser, News, Result, Stage, StageAct, StageState};

/// The member who votes twice.
const MALLORY: &str = "mallory";
/// How long the vote is open: enough time for the others to notice that the coordinator is gone.
const VOTE_DURATION: Duration = Duration::from_secs(3);
/// The recipe for which mallory votes. It is proposed first, so it would win if her second vote counted.
const RECIPE_OF_MALLORY: &str = "sepia";
/// The recipe for which alice and bob vote.
const RECIPE_OF_OTHERS: &str = "invert";

/// Mallory joins, all vote, the coordinator is killed, and the vote goes on.
pub(crate) async fn vote_on_style(world: &mut World, report: &mut Report) -> Result<()> {
    let name = "lake.jpg".to_owned();
    world.cast.peer("alice")?.add(&world.paint(&name, Seed(2))?, &name).await?;
    world.wait_for_agreement().await?;

    let all = world.all()?;
    let [alice, bob, _] = all;
    let newcomer = Newcomer::register(&world.central_dir(), MALLORY).await?;
    alice.ask(AddUser::new(MALLORY.to_owned()).in_current_album()).await?;
    let mallory = newcomer.enter_album(world.dir(), all.len()).await?;
    report.action("alice added mallory, whose program is not calotype: now there are four peers");

    act(alice, StageAct::Open { name }).await?;
    let opened =
        wait_for_same_state(&all, "the stage is on all screens", |state| state.coordinator.is_some()).await?;
    let coordinator = opened.coordinator.map(|member| member.user).unwrap_or_default();
    let recipes = vec![RECIPE_OF_MALLORY.to_owned(), RECIPE_OF_OTHERS.to_owned()];
    let vote_ms = VOTE_DURATION.as_millis() as u64;
    act(alice, StageAct::Propose { recipes, vote_ms, lab: None }).await?;

    for peer in [alice, bob] {
        // A peer refuses a vote until the proposal has reached it.
        wait_for_same_state(&[peer], "the proposal is shown", |state| state.round.is_some()).await?;
        act(peer, StageAct::Vote { recipe: RECIPE_OF_OTHERS.to_owned() }).await?;
    }

    // A vote names its stage by the Lamport time (a logical clock) of the first event.
    let opening_time = opened.events.first().map_or(0, |event| event.lamport);
    vote_twice(&mallory, opening_time, alice).await?;
    report.action(format!("alice and bob vote for {RECIPE_OF_OTHERS}, mallory for {RECIPE_OF_MALLORY}, and for {RECIPE_OF_MALLORY} again"));

    kill_coordinator(world, report, &coordinator).await?;
    world.cast.restart(&coordinator).await?;
    let all = world.all()?;
    let has_winner = |state: &StageState| state.style.as_deref() == Some(RECIPE_OF_OTHERS);
    wait_for_same_state(&all, "all see the same stage", has_winner).await?;
    report.check_passed(format!("{coordinator} is back, and sees the same events in the same order"));
    act(world.cast.peer("alice")?, StageAct::Close).await?;
    world.mallory = Some(mallory);
    Ok(())
}

/// Mallory votes again and again, until `witness` shows more than one vote of hers.
async fn vote_twice(mallory: &Mallory, opening_time: u64, witness: &Peer) -> Result<()> {
    let first_round = 1;
    wait_until("mallory's vote is counted", async || {
        // Each call sends a new act with a valid signature.
        let vote = mallory.vote(opening_time, first_round, RECIPE_OF_MALLORY);
        vote.await.map_err(|failure| failure.message)?;
        let state = stage_state(witness).await.map_err(|failure| failure.message)?;
        let is_vote_of_mallory =
            |news: &News| matches!(news, News::StageVoted { user, .. } if user == MALLORY);
        if state.events.iter().filter(|event| is_vote_of_mallory(&event.news)).count() > 1 {
            Ok(())
        } else {
            Err("not yet".to_owned())
        }
    })
    .await
}

/// Kills the peer of this name, and checks how the others end the vote.
async fn kill_coordinator(world: &mut World, report: &mut Report, coordinator: &str) -> Result<()> {
    world.cast.kill(coordinator).await?;
    report.action(format!("{coordinator} counts the votes: kill -9 {coordinator}"));
    let others: Vec<&Peer> = world.all()?.into_iter().filter(|peer| peer.name != coordinator).collect();
    let decided = wait_for_same_state(&others, "the vote is decided", |state| state.style.is_some()).await?;
    let votes = decided.round.map(|round| round.ballots).unwrap_or_default();
    let [votes_of_others, votes_of_mallory] =
        [RECIPE_OF_OTHERS, RECIPE_OF_MALLORY].map(|recipe| votes.get(recipe).copied().unwrap_or(0));
    let successor = decided.coordinator.map(|member| member.user).unwrap_or_default();
    report.check(
        successor != coordinator && successor != MALLORY,
        format!("{successor} took over, and no vote was lost"),
    );
    let winner = decided.style.as_deref();
    report.check(
        winner == Some(RECIPE_OF_OTHERS) && votes_of_others == 2 && votes_of_mallory == 1,
        format!("{RECIPE_OF_OTHERS} won, {votes_of_others} to {votes_of_mallory}: mallory has one vote"),
    );
    Ok(())
}

async fn act(peer: &Peer, act: StageAct) -> Result<StageState> {
    peer.get(Stage { act, wording: Default::default() }.in_current_album()).await
}

async fn stage_state(peer: &Peer) -> Result<StageState> {
    act(peer, StageAct::Look).await
}

/// Waits until these peers show the same list of events, and `is_expected` accepts the state of each. Returns that state.
/// `what` names the condition, for the failure if it does not become true.
async fn wait_for_same_state(
    peers: &[&Peer],
    what: &str,
    is_expected: impl Fn(&StageState) -> bool,
) -> Result<StageState> {
    wait_until(what, async || {
        let mut states = Vec::new();
        for peer in peers {
            states.push(stage_state(peer).await.map_err(|failure| failure.message)?);
        }
        let all_agree = states.iter().all(|state| state.events == states[0].events && is_expected(state));
        if !all_agree {
            let most_events = states.iter().map(|state| state.events.len()).max().unwrap_or(0);
            return Err(format!("{most_events} events"));
        }
        Ok(states.swap_remove(0))
    })
    .await
}
