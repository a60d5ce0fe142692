//! The step of `calotype demo` with a hostile member: what mallory tries with a manipulated program, and how the peers of alice,
//! bob and carol react.
//!
//! Every edit of an album is a signed operation, an *op*. Mallory tries three things:
//! 1. Ops that she signs rightly, but that her role does not allow. The peers *hold* them: they keep them, but the album, and so its
//!    digest (a hash over its state), does not change.
//! 2. An op in another member's name. The peers refuse it.
//! 3. Bytes that are no message. The peers close their links to her.
//!
//! An honest edit gets through meanwhile, and at last alice removes her.

use super::mallory::Mallory;
use super::peer::Peer;
use super::pictures::Seed;
use super::process::wait_until;
use super::report::Report;
use super::steps::compare_current_album;
use super::world::World;
use cli::api::Command as _;
use cli::api::{Code, Failure, LastCopiesConsent, RemoveUser, Result};
use terminal::human::short_id;

/// Mallory, who has read all of the album, sends ops that she may not send.
pub(crate) async fn cheat(world: &mut World, report: &mut Report) -> Result<()> {
    let raft = world.paint("raft.jpg", Seed(10))?;
    let mallory = world.mallory.take();
    let mut mallory = mallory.ok_or_else(|| Failure::new(Code::Internal, "mallory is not there", ""))?;
    let digest = world.wait_for_agreement().await?;
    let all = world.all()?;
    wait_until("mallory is linked with all three", async || match mallory.count_links() {
        links if links >= all.len() => Ok(()),
        links => Err(format!("{links} links")),
    })
    .await?;
    try_forbidden_ops(all, &digest, &mut mallory, report).await?;
    try_forged_op(&all, &mut mallory).await?;
    report.action("she sends an op in another's name, and then bytes that are no message");
    let added = world.cast.peer("alice")?.add(&raft, "raft.jpg").await?;
    wait_until("nobody is linked with her", async || {
        mallory.send_invalid_message().await.map_err(|f| f.message)?;
        match mallory.count_links() {
            0 => Ok(()),
            links => Err(format!("{links} links")),
        }
    })
    .await?;
    report.check_passed("all three refused them, counted them in /status, and hung up on her");
    world.wait_for_agreement().await?;
    let raft_at_bob = world.cast.peer("bob")?.image("raft.jpg").await?;
    report.check(
        raft_at_bob.is_some_and(|image| image.hash == added.hash && image.local),
        "meanwhile alice's raft.jpg reached bob and carol",
    );
    let removal = RemoveUser { last_copies: LastCopiesConsent::GoOn, ..RemoveUser::new("mallory") };
    world.cast.peer("alice")?.ask(removal.in_current_album()).await?;
    mallory.shut_down().await;
    report.action("alice removed her");
    world.wait_for_agreement().await?;
    compare_current_album(world, report).await
}

/// Mallory sends ops that her role does not allow. Checks that all peers hold them, and that the album stays the same.
async fn try_forbidden_ops(
    all: [&Peer; 3],
    digest_before: &str,
    mallory: &mut Mallory,
    report: &mut Report,
) -> Result<()> {
    let mut held_before = Vec::new();
    for peer in all {
        held_before.push(peer.or_set().await?.held);
    }
    let images = mallory.send_forbidden_ops().await?;
    report.action(format!(
        "she names herself curator and removes {images} files of others, in ops that are well signed"
    ));
    wait_until("all three hold her ops", async || {
        for (peer, before) in all.into_iter().zip(&held_before) {
            let now = peer.or_set().await.map_err(|f| f.message)?.held;
            // `send_forbidden_ops` sends two ops.
            if now != before + 2 {
                return Err(format!("{} holds {now}, {before} before", peer.name));
            }
        }
        Ok(())
    })
    .await?;
    let mut has_same_digest = true;
    for peer in all {
        has_same_digest &= peer.or_set().await?.digest == digest_before;
    }
    let result = format!("all three received and hold both: the digest is still {}", short_id(digest_before));
    report.check(has_same_digest, result);
    Ok(())
}

/// Mallory sends an op in another member's name. Returns when all peers have refused it.
async fn try_forged_op(all: &[&Peer], mallory: &mut Mallory) -> Result<()> {
    let refused_before = count_refusals(all).await?;
    mallory.send_forged_op().await?;
    wait_until("all three refuse the forged op", async || {
        let refused_now = count_refusals(all).await.map_err(|f| f.message)?;
        if refused_now.iter().zip(&refused_before).all(|(now, before)| now > before) {
            Ok(())
        } else {
            Err(format!("{refused_before:?} refused before, {refused_now:?} now"))
        }
    })
    .await
}

/// How many messages each peer has refused so far.
async fn count_refusals(peers: &[&Peer]) -> Result<Vec<u64>> {
    let mut counts = Vec::new();
    for peer in peers {
        counts.push(peer.status().await?.refused.values().sum());
    }
    Ok(counts)
}
