//! The step of `calotype demo` with a crash. Bob's process also serves the central, the small server for accounts. It is killed
//! right after it has acknowledged a large image. The step checks that another peer takes the central over, and that after bob's
//! restart all three peers have the image.

use super::cast::wait_until;
use super::pictures::{self, Seed};
use super::report::Report;
use super::world::{World, short};
use commands::api::{ImageEntry, Result};
use commands::ui::bytes;

/// Bob is killed, another peer takes over the central, and bob starts again.
pub async fn kill_central(world: &mut World, report: &mut Report) -> Result<()> {
    // The panorama is large, so it is still being sent when bob dies.
    let panorama = world.picture_path("panorama.bmp");
    pictures::paint_panorama(&panorama)?;
    let camp = world.paint("camp.jpg", Seed(7))?;
    let killed_pid = world.bob.pid();
    report.check(world.central_pid() == Some(killed_pid), "bob's process serves the central");
    let added = world.bob.add(&panorama, "panorama.bmp").await?;
    world.bob.kill().await?;
    report.action(format!(
        "bob added panorama.bmp ({}); once it was acknowledged: kill -9 bob",
        bytes(added.size)
    ));
    report_panorama_at_others(world, report).await?;
    world.alice.add(&camp, "camp.jpg").await?;
    check_new_central(world, report, killed_pid).await?;
    restart_bob(world, report, &added).await
}

/// Reports how far the panorama had got when bob died. Any state is right.
async fn report_panorama_at_others(world: &World, report: &mut Report) -> Result<()> {
    let mut states = Vec::new();
    for peer in [&world.alice, &world.carol] {
        let image = peer.image("panorama.bmp").await?;
        let state = image.map_or("unheard of".to_owned(), |image| match image.local {
            true => "there".to_owned(),
            false => format!("known, its bytes {}", image.state),
        });
        states.push(format!("at {}'s it is {state}", peer.name));
    }
    report.action(format!("with bob dead, {}", states.join("; ")));
    Ok(())
}

/// Waits until alice and carol are connected to a central again, and checks that one of them serves it.
async fn check_new_central(world: &World, report: &mut Report, killed_pid: u32) -> Result<()> {
    let new_pid = wait_until("another process serves the central", async || {
        let pid = world.central_pid().filter(|pid| *pid != killed_pid).ok_or("nobody serves it")?;
        for peer in [&world.alice, &world.carol] {
            let central = peer.status().await.map_err(|f| f.message)?.central;
            if central != "connected" {
                return Err(format!("for {} the central is {central}", peer.name));
            }
        }
        Ok(pid)
    })
    .await?;
    let successor = [&world.alice, &world.carol].into_iter().find(|peer| peer.pid() == new_pid);
    report.check(
        successor.is_some(),
        format!(
            "{} serves the central now; alice added camp.jpg meanwhile",
            successor.map_or("a stranger", |peer| peer.name)
        ),
    );
    Ok(())
}

/// Starts bob again, and checks that nothing was lost. `added` is the panorama as he acknowledged it.
async fn restart_bob(world: &mut World, report: &mut Report, added: &ImageEntry) -> Result<()> {
    let ready = world.bob.start_again().await?;
    report.action(format!("bob started again (process {}), without a password", ready.pid));
    let resumed = ready.user.as_deref() == Some("bob") && ready.album.as_deref() == Some("trip");
    report.check(resumed, "he is bob again, in the album trip");
    let has_panorama =
        world.bob.image("panorama.bmp").await?.is_some_and(|image| image.local && image.hash == added.hash);
    report.check(has_panorama, "he has his panorama.bmp");
    let all = world.all();
    let (digest, images) = world.wait_for_agreement(&all).await?;
    let all_show_the_same = world.show_the_same(&all).await?;
    report.check(
        all_show_the_same,
        format!("all three have digest {} and {images} images, bytes included", short(&digest)),
    );
    let size_checked = world.check_export(&world.carol).await?;
    let result = format!("carol exported {}; every file hashes to its entry", bytes(size_checked));
    // The panorama must be among the exported files, so they are larger than it alone.
    report.check(size_checked > added.size, result);
    Ok(())
}
