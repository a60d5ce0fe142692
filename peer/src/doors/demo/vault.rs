//! The step of `calotype demo` in which alice and bob are never on together, and meet only in a vault.

use cli::api::Command as _;
use cli::api::{AddVault, Result, Sync};
use remote::Place;
use remote::{Address, Credentials, Options, Store};

use super::comparing::compare_albums;
use super::peer::Peer;
use super::pictures::Seed;
use super::report::Report;
use super::world::World;

const SYNC_TIMEOUT_MS: u64 = 60_000;
const NAME: &str = "postcard.jpg";

pub(crate) async fn meet_in_vault(world: &mut World, report: &mut Report) -> Result<()> {
    let (usb_drive, postcard) = (Address::Folder(world.dir().join("usb")), world.paint(NAME, Seed(11))?);
    let mut have_others_ended = true;
    for name in ["bob", "carol"] {
        have_others_ended &= world.cast.peer_mut(name)?.process.stop().await;
    }

    let alice = world.cast.peer_mut("alice")?;
    let added = alice.add(&postcard, NAME).await?;
    use_vault(alice, &usb_drive).await?;
    let album = alice.or_set().await?;
    report.action(format!("with bob off, alice added {NAME}, typed /addVault usb, and switched off"));
    report.check(alice.process.stop().await && have_others_ended, "no peer is running");

    let store = Store::open(&usb_drive, &Credentials::default(), Options::default())?;
    let (files, picture) = (store.list("").await?, std::fs::read(&postcard).unwrap_or_default());
    let picture_start = String::from_utf8_lossy(&picture[..picture.len().min(64)]);
    let mut shows_nothing = !files.is_empty();
    for file in &files {
        let bytes = store.get(&file.name, u64::MAX).await?.unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        shows_nothing &= ![NAME, &added.hash.hex(), &picture_start].iter().any(|plain| text.contains(plain));
    }
    report.check(
        shows_nothing,
        format!("none of the vault's {} files has the picture, its name or its hash", files.len()),
    );

    world.cast.restart("bob").await?;
    let bob = world.cast.peer("bob")?;
    let has_lacked_it = bob.image(NAME).await?.is_none();
    use_vault(bob, &usb_drive).await?;
    report.action("bob switched on, and typed /addVault usb");
    compare_albums(&world.cast, |name| name == album.album).await?;
    let has_file = bob.image(NAME).await?.is_some_and(|image| image.local);

    // The digests may differ, because a member who has written nothing yet tells a vault their key with an empty op.
    let clock = bob.or_set().await?.clock;
    let has_changes = album.clock.iter().all(|(actor, seq)| clock.get(actor) >= Some(seq));
    report.check(
        has_lacked_it && has_file && has_changes,
        format!("he has {NAME} now, and all of alice's changes"),
    );
    Ok(())
}

async fn use_vault(peer: &Peer, address: &Address) -> Result<()> {
    let place = Place { address: address.clone(), credentials: Credentials::default(), is_chosen: true };
    peer.ask(AddVault::new(place, Some("usb".into())).in_current_album()).await?;
    peer.ask(Sync { timeout_ms: SYNC_TIMEOUT_MS, one_copy: false, quiet: false }.in_current_album())
        .await
        .map(drop)
}
