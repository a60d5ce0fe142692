//! The steps of the built-in demo that need little code: the first one, which makes the album, and those that play a story of
//! `scripts/demos`. Each story makes an album of its own.

use super::comparing::compare_albums;
use super::peer::Peer;
use super::report::Report;
use super::story::built_in;
use super::story::files::StoryFiles;
use super::story::format::Action;
use super::story::player::Player;
use super::world::World;
use cli::api::Command as _;
use cli::api::{AddUser, Code, CreateAlbum, EnterAlbum, Failure, PromptFacts, Result};
use cli::ui::bytes;

/// Name of the album of the steps that are no stories.
const ALBUM: &str = "holiday";

/// Makes the accounts and the album, adds images and members, and checks that everybody has everything.
pub(crate) async fn share_album(world: &mut World, report: &mut Report) -> Result<()> {
    world.start_peers().await?;
    let [alice, bob, carol] = world.all()?;

    let [alice_pid, bob_pid, carol_pid] = [alice, bob, carol].map(|peer| peer.process.pid());
    report.action(format!(
        "started alice (process {alice_pid}), bob ({bob_pid}) and carol ({carol_pid}); each registered"
    ));
    report.check(
        world.central_pid() == Some(bob_pid),
        "bob, the first, serves the central that all three found",
    );

    let paths = if world.photos.is_empty() {
        vec![world.cast.files_dir().join("samples")]
    } else {
        world.photos.clone()
    };
    alice.ask(CreateAlbum::new(ALBUM)).await?;
    let added = alice.add_all(paths).await?.added;
    let size = bytes(added.iter().map(|image| image.size).sum());
    report.action(format!("alice made the album {ALBUM} and added {} files, {size}", added.len()));

    for peer in [bob, carol] {
        alice.ask(AddUser::new(peer.name.clone()).in_current_album()).await?;
        peer.ask(EnterAlbum::new(ALBUM)).await?;
    }
    report.action("alice added bob and carol as members; both entered");

    world.cast.settle().await?;
    compare_current_album(world, report).await
}

/// Plays a built-in story with the demo's peers. Its lines are reported as actions, and its expected texts as checks.
pub(crate) async fn play_story(name: &str, world: &mut World, report: &mut Report) -> Result<()> {
    let no_story = || Failure::new(Code::Internal, format!("there is no story {name}"), "please report this");
    let story = built_in::named(name).ok_or_else(no_story)??;

    let files = StoryFiles { typing_dir: world.cast.files_dir(), own_dirs: Vec::new(), user_home: None };
    let mut player = Player::new(&mut world.cast, files);
    for step in story.steps.iter().filter(|step| step.action != Action::Nothing) {
        report.action(step.line());
        let outcome = player.perform(step).await?;

        player.finish(step, &outcome.answer, name).await?.result?;
        for (_, text) in &step.expected {
            report.check_passed(text);
        }
    }

    world.cast.reunite().await?;
    compare_current_album(world, report).await?;

    for peer in world.all()? {
        peer.ask(EnterAlbum::new(ALBUM)).await?;
    }
    Ok(())
}

/// Plays the story in which bob is killed, and checks that the central has outlived him.
pub(crate) async fn kill_central(world: &mut World, report: &mut Report) -> Result<()> {
    let pid_of = |peer: &Peer| Some(peer.process.pid());
    report.check(world.central_pid() == pid_of(world.cast.peer("bob")?), "bob's process serves the central");

    play_story("crash", world, report).await?;

    let [alice, _, carol] = world.all()?;
    let successor = [alice, carol].into_iter().find(|peer| pid_of(peer) == world.central_pid());
    let name = successor.map_or("neither alice nor carol", |peer| &peer.name);
    report.check(successor.is_some(), format!("{name} has taken over the central"));
    Ok(())
}

/// Compares all copies of the album that alice is in.
pub(crate) async fn compare_current_album(world: &World, report: &mut Report) -> Result<()> {
    let facts: PromptFacts =
        world.cast.peer("alice")?.get(cli::api::Prompt::default().in_current_album()).await?;
    for sentence in compare_albums(&world.cast, |album| facts.album.as_deref() == Some(album)).await? {
        report.check_passed(sentence);
    }
    Ok(())
}
