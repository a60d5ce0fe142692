//! The two steps of `calotype demo` in which carol's peer is cut off from those of alice and bob, and both sides go on editing.
//!
//! In [`part_and_meet`] the edits of both sides merge when they meet again. In [`remove_member`], the demo's last step, alice has
//! removed carol meanwhile, so nothing passes between them any more. The command `/block` makes the partition. A *digest* is a hash
//! over the state of a peer's album, so peers that agree have the same.

use super::cast::{Peer, wait_until};
use super::pictures::Seed;
use super::report::Report;
use super::world::{World, list, short};
use commands::api::{
    Block, Code, GetMetadata, Metadata, RateImage, RemoveImage, RemoveUser, Request, Result, Unblock,
};

/// Carol is cut off from the others, both sides edit the album, and then they are connected again.
pub async fn part_and_meet(world: &mut World, report: &mut Report) -> Result<()> {
    let harbour = world.paint("harbour.jpg", Seed(3))?;
    let pier = world.paint("pier.jpg", Seed(4))?;
    let island = world.paint("island.jpg", Seed(5))?;
    let meadow = world.paint("meadow.jpg", Seed(6))?;
    let (alice, bob, carol) = (&world.alice, &world.bob, &world.carol);
    let all = world.all();
    carol.add(&harbour, "harbour.jpg").await?;
    carol.add(&pier, "pier.jpg").await?;
    world.wait_for_agreement(&all).await?;
    report.action("carol added harbour.jpg and pier.jpg; all have them");
    cut_off_carol(world).await?;
    report.action("/block: carol is cut off from alice and bob");

    let remove = |name: &str| {
        let (album, name) = (None, name.into());
        Request::from(RemoveImage { album, name, stacks: false, twins: false })
    };
    carol.ask(remove("harbour.jpg")).await?;
    carol.ask(remove("pier.jpg")).await?;
    carol.add(&island, "island.jpg").await?;
    report.action("carol removed harbour.jpg and pier.jpg, and added island.jpg");
    alice.add(&harbour, "harbour.jpg").await?;
    alice.ask(Request::from(RateImage::new("pier.jpg", Some(5)))).await?;
    bob.add(&meadow, "meadow.jpg").await?;
    report.action("meanwhile alice added harbour.jpg anew and rated pier.jpg; bob added meadow.jpg");
    Box::pin(super::collision::write_captions(world, report)).await?;
    let (of_alice_and_bob, _) = world.wait_for_agreement(&[alice, bob]).await?;
    let of_carol = carol.or_set().await?.digest;
    let result = format!(
        "apart: alice and bob have digest {}, carol has {}",
        short(&of_alice_and_bob),
        short(&of_carol)
    );
    report.check(of_alice_and_bob != of_carol, result);

    unblock_others(&world.carol).await?;
    report.action("/unblock");
    let (digest, images) = world.wait_for_agreement(&all).await?;
    let result = format!("together: all three have digest {} and {images} images", short(&digest));
    report
        .check(digest != of_alice_and_bob && digest != of_carol && world.show_the_same(&all).await?, result);
    let image_at_bob = async |name: &str| bob.image(name).await;
    let is_alices = image_at_bob("harbour.jpg").await?.is_some_and(|image| image.author == "alice");
    report.check(is_alices, "harbour.jpg is there: carol's remove had not seen alice's new add");
    report.check(image_at_bob("pier.jpg").await?.is_none(), "pier.jpg is gone: a rating is no add");
    let has_both = image_at_bob("island.jpg").await?.is_some() && image_at_bob("meadow.jpg").await?.is_some();
    report.check(has_both, "island.jpg and meadow.jpg are there: nothing of either side was lost");
    Box::pin(super::collision::settle(world, report)).await
}

/// Carol adds an image while she is cut off. The others remove her before they have received it.
pub async fn remove_member(world: &mut World, report: &mut Report) -> Result<()> {
    let late = world.paint("late.jpg", Seed(8))?;
    let after = world.paint("after.jpg", Seed(9))?;
    let (alice, bob, carol) = (&world.alice, &world.bob, &world.carol);
    cut_off_carol(world).await?;
    carol.add(&late, "late.jpg").await?;
    alice.ask(RemoveUser::new("carol")).await?;
    alice.add(&after, "after.jpg").await?;
    report.action(
        "with carol cut off: carol added late.jpg, which nobody saw; alice removed her and added after.jpg",
    );
    // No member can tell her of the removal while she is cut off. The central server, which she still reaches, does.
    wait_until("carol is told", async || match carol.add(&late, "again.jpg").await {
        Err(failure) if failure.code == Code::Denied => Ok(()),
        Err(failure) => Err(failure.message),
        Ok(_) => Err("she may still add".to_owned()),
    })
    .await?;
    report.check_passed("carol's own program tells her, and lets her add nothing more");
    let refusals_before = [refusals(alice).await?, refusals(bob).await?];
    unblock_others(carol).await?;
    wait_until("carol is turned away by both", async || {
        for (peer, before) in [alice, bob].into_iter().zip(refusals_before) {
            let now = refusals(peer).await.map_err(|f| f.message)?;
            if now == before {
                return Err(format!("{} has not turned her away", peer.name));
            }
        }
        Ok(())
    })
    .await?;
    report.action("/unblock: carol looks for alice and bob again, and both turn her away");
    world.wait_for_agreement(&[alice, bob]).await?;
    check_album_after_removal(world, report).await
}

/// Checks that carol's earlier images have stayed, and that nothing has passed between her and the others since she was cut off.
async fn check_album_after_removal(world: &World, report: &mut Report) -> Result<()> {
    let (alice, bob, carol) = (&world.alice, &world.bob, &world.carol);
    let images = alice.images().await?;
    let kept = images.iter().filter(|image| image.author == "carol").count();
    let has_island = images.iter().any(|image| image.name == "island.jpg");
    // Earlier steps have left two images of carol: island.jpg, and the picture that she added as lake.jpg.
    report.check(
        kept == 2 && has_island,
        format!("the {kept} images that carol had added before are still there"),
    );
    let about: Metadata = bob.get(GetMetadata::default()).await?;
    let members: Vec<&str> = about.members.iter().map(|member| member.user.as_str()).collect();
    report.check(!members.contains(&"carol"), format!("the members are {}", list(&members)));
    let accepted = alice.image("late.jpg").await?.is_some() || bob.image("late.jpg").await?.is_some();
    report.check(!accepted, "her late.jpg is at neither alice's nor bob's");
    let leaked = carol.image("after.jpg").await?.is_some();
    report.check(!leaked, "and alice's after.jpg, which bob has, is not at carol's");
    Ok(())
}

/// Carol blocks the other two. Returns when no link with her is left.
async fn cut_off_carol(world: &World) -> Result<()> {
    let (alice, bob, carol) = (&world.alice, &world.bob, &world.carol);
    for other in [alice, bob] {
        let peer = other.name.into();
        carol.ask(Block { peer }).await?;
    }
    wait_until("carol is cut off", async || {
        for (peer, other) in [(alice, "carol"), (bob, "carol"), (carol, "alice"), (carol, "bob")] {
            if peer.linked_users().await.map_err(|f| f.message)?.iter().any(|user| user == other) {
                return Err(format!("{} is linked with {other}", peer.name));
            }
        }
        Ok(())
    })
    .await
}

async fn unblock_others(carol: &Peer) -> Result<()> {
    for other in ["alice", "bob"] {
        carol.ask(Unblock { peer: other.into() }).await?;
    }
    Ok(())
}

/// How many links and messages the peer has refused so far.
async fn refusals(peer: &Peer) -> Result<u64> {
    Ok(peer.status().await?.refused.values().sum())
}
