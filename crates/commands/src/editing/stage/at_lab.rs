//! `stage propose --lab`: lets the stage vote on the algorithms of a job service (the *lab*), beside filters.
//!
//! Members see such a proposal as the text `algorithm:NAME:TEXT`, which older releases can vote on too. The lab's address is never
//! sent, so no member can make another's computer contact anything. The computer that proposed remembers the address for
//! `stage keep`; any other member has to name a lab.
//!
//! A generated background is made before the vote instead, and proposed as an ordinary recipe.

use ::stage::limits::{PROPOSALS_MAX, VOTE_MS_MAX, VOTE_MS_MIN};
use crdt::fact::Image;
use lab_client::AlgorithmCall;
use node::albums::STAGE_LABS_SPACE;
use node::stage::Refusal;

use super::explain_refusal;
use crate::editing::generated_background::BackgroundWish;
use crate::editing::lab::{Lab, Order, names_algorithm};
use crate::prelude::*;

/// The algorithms that this computer has proposed for the image on an album's stage. It is stored under the album's id, since the
/// node of a single command ends before the vote does.
#[derive(Serialize, Deserialize)]
struct OwnProposals {
    image: BlobHash,
    /// The address of the lab, by recipe.
    labs: BTreeMap<String, String>,
}

/// Reads recipes that may name algorithms, generates their backgrounds, and returns them as the stage has them. Fails if the lab
/// does not offer an algorithm.
pub(super) async fn read_recipes(
    node: &Handle,
    id: AlbumId,
    typed_recipes: &[String],
    vote_ms: u64,
    lab_url: &str,
    progress_sender: &ProgressSender,
) -> Result<Vec<String>> {
    let mut recipes = typed_recipes.to_vec();
    let mut wishes = Vec::new();

    for (index, recipe) in recipes.iter_mut().enumerate() {
        if let Some(wish) = BackgroundWish::read(node, id, recipe).await? {
            wishes.push((recipe, wish));
            continue;
        }

        let explain = |failure| suggest_quotes(failure, &typed_recipes[..index], &typed_recipes[index]);
        let order = Order::read(node, Some(&id.hex()), recipe).await.map_err(explain)?;
        *recipe = order.to_string();

        // The lab refuses a workload for an algorithm that no worker offers. So nobody votes on a mistyped name.
        if matches!(order, Order::Algorithm(_)) {
            Lab::open(node, id, lab_url, order).await.map_err(explain)?.leave().await;
        }
    }
    if wishes.is_empty() {
        return Ok(recipes);
    }

    // Nothing is generated for a vote that the stage will refuse, or in which the name of an algorithm is mistyped.
    if typed_recipes.len() > PROPOSALS_MAX || !(VOTE_MS_MIN..=VOTE_MS_MAX).contains(&vote_ms) {
        return Err(explain_refusal(Refusal::Form));
    }

    let photo = photo_on_stage(node, id).await?;
    for (_, wish) in &wishes {
        if Box::pin(wish.known_recipe(node, id, photo.hash)).await?.is_none() {
            let order = Order::Algorithm(wish.call().clone());
            Box::pin(Lab::open(node, id, lab_url, order)).await?.leave().await;
        }
    }

    for (index, (recipe, wish)) in wishes.into_iter().enumerate() {
        match Box::pin(wish.generate(node, id, &photo, lab_url, progress_sender)).await {
            Ok(generated) => *recipe = generated.to_string(),
            Err(failure) if index == 0 => return Err(failure),
            Err(failure) => return Err(mention_backgrounds(failure, typed_recipes)),
        }
    }

    if photo_on_stage(node, id).await?.hash != photo.hash {
        let message = "another image came onto the stage meanwhile, so nothing was proposed";
        return Err(Failure::new(Code::Exists, message, "the backgrounds are in the album: /getImages"));
    }
    Ok(recipes)
}

/// Without quotes, each further word of a text is taken for a recipe of its own.
fn suggest_quotes(failure: Failure, earlier_recipes: &[String], word: &str) -> Failure {
    let has_text = |recipe: &str| {
        recipe.contains(':') && (names_algorithm(recipe) || BackgroundWish::parse(recipe).is_some())
    };

    match earlier_recipes.last() {
        Some(recipe) if failure.code == Code::Usage && has_text(recipe) && !word.contains(':') => {
            let hint = format!("a text of several words needs quotes: '{recipe} {word} …'; {}", failure.hint);
            Failure { hint, ..failure }
        }
        _ => failure,
    }
}

/// For a failure after generating has begun: says that the album has changed nevertheless.
pub(super) fn mention_backgrounds(failure: Failure, typed_recipes: &[String]) -> Failure {
    if typed_recipes.iter().all(|recipe| BackgroundWish::parse(recipe).is_none()) {
        return failure;
    }

    let hint = format!("{}; the backgrounds generated so far are in the album: /getImages", failure.hint);
    Failure { hint, ..failure }
}

/// The proposal whose algorithm, or whose generated background, has this text. Fails if several have it.
pub(super) fn proposal_with_text(album: &Album, proposed: &[String], text: &str) -> Result<Option<String>> {
    let wanted = text.trim().to_lowercase();
    let has_text =
        |recipe: &&String| call_behind(album, recipe).is_some_and(|call| call.text.to_lowercase() == wanted);

    let mut matches = proposed.iter().filter(has_text);
    let first = matches.next().cloned();
    if matches.next().is_some() {
        let message = format!("several proposals have the text {text:?}");
        return Err(Failure::new(Code::Usage, message, "vote by number; /stage lists them"));
    }
    Ok(first)
}

fn call_behind(album: &Album, recipe: &str) -> Option<AlgorithmCall> {
    if AlgorithmCall::is_in(recipe) {
        return AlgorithmCall::parse(recipe).ok();
    }

    let background = BlobHash(recipe.parse::<filters::Recipe>().ok()?.background_file()?);
    let version = album.images_of_blob(&background).into_iter().next()?.image.version?;
    AlgorithmCall::parse(&version.recipe).ok().filter(|_| AlgorithmCall::is_in(&version.recipe))
}

/// Lets a member vote for `background:NAME:TEXT` in the words in which it was proposed. Any other text stays as it is.
pub(super) async fn with_known_background(node: &Handle, id: AlbumId, typed: String) -> Result<String> {
    let Some(wish) = BackgroundWish::parse(&typed) else { return Ok(typed) };

    let photo = photo_on_stage(node, id).await?;
    let recipe = wish.known_recipe(node, id, photo.hash).await?;
    Ok(recipe.map_or(typed, |recipe| recipe.to_string()))
}

async fn photo_on_stage(node: &Handle, id: AlbumId) -> Result<Image> {
    node.with(move |node| super::image_on_stage(node, id).map(|view| view.image)).await?
}

/// Remembers the lab for the algorithms among these recipes, which the stage has just accepted.
pub(super) async fn remember_lab(
    node: &Handle,
    id: AlbumId,
    recipes: Vec<String>,
    lab_url: &str,
) -> Result<()> {
    let Some(mut proposals) = node.with(move |node| own_proposals(node, id)).await? else {
        return Ok(());
    };

    for recipe in recipes.into_iter().filter(|recipe| AlgorithmCall::is_in(recipe)) {
        proposals.labs.insert(recipe, lab_url.to_owned());
    }
    node.keep_json(STAGE_LABS_SPACE, &id.0, &proposals).await
}

/// The lab with which this computer has proposed that very recipe for the image on the stage. `None` for a recipe of filters.
/// Fails for an algorithm that somebody else has proposed.
pub(super) async fn remembered_lab(node: &Handle, id: AlbumId, recipe: &str) -> Result<Option<String>> {
    if !AlgorithmCall::is_in(recipe) {
        return Ok(None);
    }

    let proposals = node.with(move |node| own_proposals(node, id)).await?;
    match proposals.and_then(|mut proposals| proposals.labs.remove(recipe)) {
        Some(lab_url) => Ok(Some(lab_url)),
        None => Err(Failure::new(
            Code::Usage,
            format!(
                "{} is made by a lab, and none was named on this computer",
                shorten(recipe, RECIPE_COLUMNS)
            ),
            "whoever proposed it can keep it; or name a lab that offers it: /stage keep --lab URL",
        )),
    }
}

/// `None` if no stage is open.
fn own_proposals(node: &Node, id: AlbumId) -> Option<OwnProposals> {
    let image = node.stages.of(&id)?.show()?.image;
    let stored = node.db().get(STAGE_LABS_SPACE, &id.0).ok().flatten();
    let stored = stored.and_then(|bytes| serde_json::from_slice::<OwnProposals>(&bytes).ok());

    match stored {
        Some(proposals) if proposals.image == image => Some(proposals),
        _ => Some(OwnProposals { image, labs: BTreeMap::new() }),
    }
}
