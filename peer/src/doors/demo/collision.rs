//! The part of `calotype demo` in which alice and carol give one photo different captions while they are cut off from each other.
//! One caption counts, the other is shown at the photo, and one ordinary command settles it for all.

use commands::api::{Caption, ImageInfo, Info, Result};

use super::cast::Peer;
use super::report::Report;
use super::world::World;

const PHOTO: &str = "lake.jpg";

/// To be called while carol is cut off.
pub async fn write_captions(world: &World, report: &mut Report) -> Result<()> {
    caption(&world.alice, "At dawn").await?;
    caption(&world.carol, "At dusk").await?;
    report.action(format!("alice captioned {PHOTO} \"At dawn\", and carol \"At dusk\""));
    Ok(())
}

/// To be called when all agree again.
pub async fn settle(world: &World, report: &mut Report) -> Result<()> {
    let (shown, overruled) = captions_at(&world.bob).await?;
    let (author, lost) = overruled.first().cloned().unwrap_or_default();
    report.check(
        overruled.len() == 1 && lost != shown,
        format!("/info {PHOTO} shows \"{shown}\", and below it: meanwhile {author} wrote \"{lost}\""),
    );

    caption(&world.bob, &lost).await?;
    world.wait_for_agreement(&world.all()).await?;

    let mut is_settled = true;
    for peer in world.all() {
        let (shown, overruled) = captions_at(peer).await?;
        is_settled &= shown == lost && overruled.is_empty();
    }
    report.check(is_settled, format!("bob typed /caption {PHOTO} {lost}: that has settled it for all three"));
    Ok(())
}

async fn caption(peer: &Peer, text: &str) -> Result<()> {
    let words = vec![PHOTO.to_owned(), text.to_owned()];
    let (select, stacks) = Default::default();
    peer.ask(Caption { album: None, words, clear: false, select, stacks }).await.map(drop)
}

/// The caption that a peer shows, and the overruled ones with their authors.
async fn captions_at(peer: &Peer) -> Result<(String, Vec<(String, String)>)> {
    let request = Info { album: None, name: PHOTO.to_owned() };
    let reply = peer.control().reading_keys().ask_at_once(request.into()).await?;

    let overruled = reply.keys::<commands::OverruledKeys>()?.overruled.into_iter();
    let overruled = overruled.map(|work| (work.user, work.deed.value.unwrap_or_default())).collect();
    let info: Box<ImageInfo> = reply.try_into()?;
    Ok((info.details.image.caption.flatten().unwrap_or_default(), overruled))
}
