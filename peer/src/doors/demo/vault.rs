//! The step of `calotype demo` in which alice and bob are never on together, and meet only in a vault.

use commands::api::{AddVault, Result, Sync};
use node::vaults::Place;
use remote::{Address, Credentials, Options, Store};

use super::cast::Peer;
use super::pictures::Seed;
use super::report::Report;
use super::world::{World, short};

const SYNC_TIMEOUT_MS: u64 = 60_000;
const NAME: &str = "postcard.jpg";

pub async fn meet_in_vault(world: &mut World, report: &mut Report) -> Result<()> {
    let (stick, postcard) = (Address::Folder(world.dir().join("stick")), world.paint(NAME, Seed(11))?);
    let have_others_ended = world.bob.stop().await & world.carol.stop().await;
    let added = world.alice.add(&postcard, NAME).await?;
    use_vault(&world.alice, &stick).await?;
    let digest = world.alice.or_set().await?.digest;
    report.action(format!("with bob off, alice added {NAME}, typed /addVault stick, and switched off"));
    report.check(world.alice.stop().await && have_others_ended, "no peer is running");

    let store = Store::open(&stick, &Credentials::default(), Options::default())?;
    let (files, picture) = (store.list("").await?, std::fs::read(&postcard).unwrap_or_default());
    let picture_start = String::from_utf8_lossy(&picture[..picture.len().min(64)]);
    let mut shows_nothing = !files.is_empty();
    for file in &files {
        let bytes = store.get(&file.name, u64::MAX).await?.unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        shows_nothing &= ![NAME, &added.hash, &picture_start].iter().any(|plain| text.contains(plain));
    }
    report.check(
        shows_nothing,
        format!("none of the stick's {} files has the picture, its name or its hash", files.len()),
    );

    world.bob.start_again().await?;
    let has_lacked_it = world.bob.image(NAME).await?.is_none();
    use_vault(&world.bob, &stick).await?;
    report.action("bob switched on, and typed /addVault stick");
    world.check_export(&world.bob).await?;
    let has_all = has_lacked_it && world.bob.or_set().await?.digest == digest;
    report.check(has_all, format!("he has {NAME} now, and alice's digest {}", short(&digest)));
    Ok(())
}

async fn use_vault(peer: &Peer, address: &Address) -> Result<()> {
    let place = Place { address: address.clone(), credentials: Credentials::default(), is_chosen: true };
    peer.ask(AddVault::new(place, Some("stick".into()))).await?;
    peer.ask(Sync { album: None, timeout_ms: SYNC_TIMEOUT_MS, one_copy: false, quiet: false }).await.map(drop)
}
