//! The first five steps of `calotype demo`, in which nothing goes wrong: the peers of alice, bob and carol share an album, add
//! images, filter one, verify it, rate and chat. Each step does something, checks the result and reports it. Later steps need the
//! images that earlier ones have added.
//!
//! A *digest* is a hash over the state of a peer's album, so peers that agree have the same. A *version* is an image that a filter
//! has made from another one. Each painted picture of the demo has a [`Seed`] of its own: equal seeds make equal files.

use super::cast::{Peer, wait_until};
use super::pictures::{self, Seed};
use super::report::Report;
use super::world::{World, list, short};
use commands::api::{
    AddUser, Chat, ChatLines, Code, CreateAlbum, EnterAlbum, Failure, Filter, FilteredImage, ImageEntry,
    RateImage, Request, Result, Save, Say, Verify, VersionVerdict,
};
use commands::ui::bytes;

/// Name of the demo's album.
const ALBUM: &str = "trip";

/// Makes the accounts and the album, adds images and members, and checks that everybody has everything.
pub async fn share_album(world: &mut World, report: &mut Report) -> Result<()> {
    // Without photos of the user, pictures are painted while the peers start.
    let painting = world.photos.is_empty().then(|| {
        let dir = world.pictures_dir();
        tokio::task::spawn_blocking(move || pictures::paint_all(&dir).map(|()| vec![dir]))
    });
    // Bob starts first, because a peer that finds no central (the server for accounts) serves one itself.
    // `crash` kills him and his central.
    world.bob.start_with_new_account().await?;
    tokio::try_join!(world.alice.start_with_new_account(), world.carol.start_with_new_account())?;
    let [alice, bob, carol] = world.all().map(Peer::pid);
    report
        .action(format!("started alice (process {alice}), bob ({bob}) and carol ({carol}); each registered"));
    let bob_serves_central = world.central_pid() == Some(bob);
    report.check(bob_serves_central, "bob, the first, serves the central that all three found");

    let (alice, bob, carol) = (&world.alice, &world.bob, &world.carol);
    alice.ask(CreateAlbum { name: ALBUM.into() }).await?;
    let paths = match painting {
        Some(task) => task
            .await
            .map_err(|_| Failure::new(Code::Internal, "the pictures could not be painted", ""))??,
        None => world.photos.clone(),
    };
    let added = alice.add_all(paths).await?;
    let size: u64 = added.added.iter().map(|image| image.size).sum();
    report.action(format!(
        "alice made the album {ALBUM} and added {} images, {}",
        added.added.len(),
        bytes(size)
    ));
    for peer in [bob, carol] {
        alice.ask(AddUser::new(peer.name)).await?;
        peer.ask(EnterAlbum::new(ALBUM)).await?;
    }
    report.action("alice added bob and carol as members; both entered");

    let all = world.all();
    let (digest, images) = world.wait_for_agreement(&all).await?;
    wait_for_links(all).await?;
    let result = format!("all three have {images} images and the digest {}", short(&digest));
    report.check(images == added.added.len(), result);
    for peer in [bob, carol] {
        let (size_checked, name) = (world.check_export(peer).await?, peer.name);
        let result = format!("{name} exported {}; every file hashes to its entry", bytes(size_checked));
        report.check(size_checked == size, result);
    }
    Ok(())
}

/// Waits until each peer is connected to both others.
async fn wait_for_links(all: [&Peer; 3]) -> Result<()> {
    wait_until("all three are linked", async || {
        for peer in all {
            let linked = peer.linked_users().await.map_err(|f| f.message)?;
            if linked.len() != 2 {
                return Err(format!("{} is linked with {}", peer.name, list(&linked)));
            }
        }
        Ok(())
    })
    .await
}

/// Two members add different images under the same name at the same time.
pub async fn add_same_name_twice(world: &mut World, report: &mut Report) -> Result<()> {
    let lake_of_bob = world.paint("one.jpg", Seed(0))?;
    let lake_of_carol = world.paint("other.jpg", Seed(2))?;
    let (entry_of_bob, entry_of_carol) = tokio::try_join!(
        world.bob.add(&lake_of_bob, "lake.jpg"),
        world.carol.add(&lake_of_carol, "lake.jpg")
    )?;
    report.action("bob and carol each added another picture, both as lake.jpg");
    let all = world.all();
    world.wait_for_agreement(&all).await?;
    let images = world.alice.images().await?;
    let name_at_alice = |entry: &ImageEntry| {
        let image = images.iter().find(|image| image.hash == entry.hash && image.author == entry.author);
        image.map(|image| image.name.clone())
    };
    let names = [name_at_alice(&entry_of_bob), name_at_alice(&entry_of_carol)];
    let mut sorted_names: Vec<&String> = names.iter().flatten().collect();
    sorted_names.sort();
    // One image keeps its name. The other gets a `~` and six characters more, by which all peers tell the two apart.
    let names_differ = match &sorted_names[..] {
        [plain, longer] => {
            *plain == "lake.jpg" && longer.len() == "lake.jpg~".len() + 6 && longer.starts_with("lake.jpg~")
        }
        _ => false,
    };
    let [name_of_bob, name_of_carol] = names.map(|name| name.unwrap_or_else(|| "lost".to_owned()));
    let result = format!("both stay: bob's is {name_of_bob}, carol's is {name_of_carol}");
    report.check(names_differ, result);
    report.check(world.show_the_same(&all).await?, "all three show the same names for the same bytes");
    Ok(())
}

/// Bob filters an image, and alice receives the new version.
pub async fn filter_image(world: &mut World, report: &mut Report) -> Result<()> {
    let (alice, bob) = (&world.alice, &world.bob);
    let source = first_image(alice).await?;
    let (name, recipe) = (source.name.clone(), "sepia".into());
    let request = Filter { album: None, name, recipe, new_name: None, together: false };
    let version: FilteredImage = bob.get(request).await?;
    let version = version.image;
    report.action(format!("bob ran sepia over {} of {}: {}", source.name, source.author, version.name));
    let received = wait_until("alice has the version's bytes", async || {
        let images = alice.images().await.map_err(|f| f.message)?;
        let found = images.into_iter().find(|image| image.hash == version.hash);
        match found {
            Some(image) if image.local => Ok(image),
            Some(image) => Err(format!("{} is {}", image.name, image.state)),
            None => Err("no such entry".to_owned()),
        }
    })
    .await?;
    let is_version_of_source =
        received.version_of.as_deref() == Some(source.hash.as_str()) && received.author == "bob";
    report.check(
        is_version_of_source,
        format!("alice has {}, by bob, a version of {}", received.name, source.name),
    );
    report.check(received.recipe.as_deref() == Some("sepia"), "its recipe is sepia, in its signed entry");
    let path = world.picture_path("saved-version");
    let save =
        Save { album: None, name: received.name.clone(), path: path.clone(), force: false, stacks: false };
    alice.ask(save).await?;
    let saved = std::fs::read(&path).unwrap_or_default();
    let has_same_hash = blake3::hash(&saved).to_hex().as_str() == version.hash;
    let result =
        format!("alice saved it: {}, with the hash that bob's entry names", bytes(saved.len() as u64));
    report.check(has_same_hash, result);
    Ok(())
}

/// Carol runs the filter of bob's version again and gets the same bytes.
pub async fn verify_version(world: &mut World, report: &mut Report) -> Result<()> {
    let carol = &world.carol;
    world.wait_for_agreement(&world.all()).await?;
    let images = carol.images().await?;
    let version = images.into_iter().find(|image| image.version_of.is_some());
    let version = version.ok_or_else(|| Failure::new(Code::Internal, "carol has no version", ""))?;
    let result: VersionVerdict = carol.get(Verify { album: None, name: version.name.clone() }).await?;
    let source = result.source.as_deref().unwrap_or("its source");
    report.action(format!("carol ran {} over {source} once more", result.recipe));
    let seen = format!("{}: verified ✓, the same pixels and the same file", result.name);
    report.check(result.verified == Some(true), seen);
    let listed_as = carol.image(&version.name).await?.and_then(|image| image.verified);
    report.check(listed_as == Some(true), "and carol's list of images shows it from now on");
    Ok(())
}

/// All members rate an image, and one writes a chat message.
pub async fn rate_and_chat(world: &mut World, report: &mut Report) -> Result<()> {
    const LINE: &str = "the light was better than this, believe me";
    let image = first_image(&world.alice).await?;
    let all = world.all();
    let rate = |stars| Request::from(RateImage::new(image.name.clone(), Some(stars)));
    tokio::try_join!(world.alice.ask(rate(5)), world.bob.ask(rate(4)), world.carol.ask(rate(1)))?;
    // Carol's new rating must replace her first one.
    world.carol.ask(rate(3)).await?;
    world.carol.ask(Say::new(None, LINE)).await?;
    report.action(format!("alice gave {} 5 stars, bob 4, carol 1 and then 3; carol chatted", image.name));
    world.wait_for_agreement(&all).await?;
    for peer in all {
        let shown_rating = peer.image(&image.name).await?.map(|image| image.rating);
        let (mean, count) = shown_rating.map_or((None, 0), |rating| (rating.mean, rating.count));
        let text = mean.map_or("none".to_owned(), |mean| format!("{mean:.2}"));
        report.check((mean, count) == (Some(4.0), 3), format!("{}: mean {text} of {count}", peer.name));
    }
    for peer in [&world.alice, &world.bob] {
        let chat: ChatLines = peer.get(Chat::default()).await?;
        let has_line = chat.lines.iter().any(|line| line.user == "carol" && line.text == LINE);
        report.check(has_line, format!("{} reads carol's line", peer.name));
    }
    Ok(())
}

async fn first_image(peer: &Peer) -> Result<ImageEntry> {
    let first = peer.images().await?.into_iter().next();
    first.ok_or_else(|| Failure::new(Code::Internal, format!("{} has no image", peer.name), ""))
}
