//! `stage propose --lab`: lets the stage vote on the algorithms of a job service (the *lab*), beside filters.
//!
//! The lab makes its pictures before the vote, and they are added to the album. So all members see what they vote on, and nobody
//! needs the lab to keep the winner. Its address is never sent, so no member can make another's computer contact anything.
//!
//! An algorithm is proposed as the text `algorithm:NAME:TEXT`, which is also the recipe of its picture. A generated background is
//! proposed as an ordinary recipe.

use ::stage::limits::{PROPOSALS_MAX, RECIPE_BYTES_MAX, VOTE_MS_MAX, VOTE_MS_MIN};
use crdt::fact::Image;
use lab_client::AlgorithmCall;
use node::stage::Refusal;

use super::explain_refusal;
use super::next_vote::image_of_vote;
use crate::editing::algorithm_picture::{NewPicture, find_picture, make_picture, name_after_text};
use crate::editing::generated_background::BackgroundWish;
use crate::editing::lab::{Lab, Order, names_algorithm};
use albums_commands::images::adding::{IfKnown, add_images};
use commands_core::prelude::*;

/// Proposals whose pictures are in the album.
pub(super) struct LabProposals {
    /// As the stage has them.
    pub recipes: Vec<String>,
    /// What the lab says about the pictures that it has made.
    pub lab_notes: Vec<String>,
}

/// A proposal that needs a picture from the lab.
enum Wish {
    Algorithm(AlgorithmCall),
    Background(BackgroundWish),
}

impl Wish {
    fn call(&self) -> &AlgorithmCall {
        match self {
            Wish::Algorithm(call) => call,
            Wish::Background(wish) => wish.call(),
        }
    }
}

/// Reads recipes that may name algorithms, and has the lab make those of their pictures that the album lacks.
pub(super) async fn prepare_proposals(
    node: &Handle,
    id: AlbumId,
    typed_recipes: &[String],
    vote_ms: u64,
    lab_url: &str,
    progress_sender: &ProgressSender,
) -> Result<LabProposals> {
    let mut recipes = typed_recipes.to_vec();
    let mut wishes = Vec::new();

    for (index, recipe) in recipes.iter_mut().enumerate() {
        if let Some(wish) = BackgroundWish::read(node, id, recipe).await? {
            wishes.push((index, Wish::Background(wish)));
            continue;
        }

        let explain = |failure| suggest_quotes(failure, &typed_recipes[..index], &typed_recipes[index]);
        let order = Order::read(node, Some(&id.hex()), recipe).await.map_err(explain)?;
        *recipe = order.to_string();

        // Nothing is made for a vote that the stage will refuse.
        if recipe.len() > RECIPE_BYTES_MAX {
            return Err(explain_refusal(Refusal::Form));
        }
        if let Order::Algorithm(call) = order {
            wishes.push((index, Wish::Algorithm(call)));
        }
    }
    if recipes.len() > PROPOSALS_MAX || !(VOTE_MS_MIN..=VOTE_MS_MAX).contains(&vote_ms) {
        return Err(explain_refusal(Refusal::Form));
    }

    // The lab refuses a workload for an algorithm that no worker offers. So a mistyped name is found before anything is made.
    let photo = image_of_vote(node, id).await?.image;
    for (index, wish) in &wishes {
        if find_picture(node, id, photo.hash, wish.call().to_string()).await?.is_none() {
            let explain = |failure| suggest_quotes(failure, &typed_recipes[..*index], &typed_recipes[*index]);
            let order = Order::Algorithm(wish.call().clone());
            Box::pin(Lab::open(node, id, lab_url, order)).await.map_err(explain)?.leave().await;
        }
    }

    let mut lab_notes = Vec::new();
    for (index, wish) in wishes {
        let explain = |failure| mention_pictures(failure, &typed_recipes[..index]);

        match wish {
            Wish::Algorithm(call) => {
                let added = add_picture(node, id, &photo, &call, lab_url, progress_sender);
                lab_notes.extend(Box::pin(added).await.map_err(explain)?);
            }
            Wish::Background(wish) => {
                let generated = wish.generate(node, id, &photo, lab_url, progress_sender);
                recipes[index] = Box::pin(generated).await.map_err(explain)?.to_string();
            }
        }
    }
    Ok(LabProposals { recipes, lab_notes })
}

/// Adds the picture of an algorithm to the album, unless it is there. Returns the lab's notes about it.
async fn add_picture(
    node: &Handle,
    id: AlbumId,
    photo: &Image,
    call: &AlgorithmCall,
    lab_url: &str,
    progress_sender: &ProgressSender,
) -> Result<Vec<String>> {
    if find_picture(node, id, photo.hash, call.to_string()).await?.is_some() {
        return Ok(Vec::new());
    }

    let activity = "making the picture of a proposal";
    let NewPicture { image, lab_notes } =
        Box::pin(make_picture(node, id, photo, call, lab_url, activity, progress_sender)).await?;

    let (source, call) = (photo.hash, call.clone());
    let name_picture = move |node: &Snapshot| fit_into_album(album_here(node, id)?, source, &call, image);
    let image = node.read_snapshot(name_picture).await??;

    // Two texts may give the same file. Each needs an entry, because a proposal finds its picture by the entry's recipe.
    add_images(node, id, vec![(photo.name.clone(), image)], IfKnown::AddAgain).await?;
    Ok(lab_notes)
}

/// Adds the text to the picture's name if an earlier picture of the algorithm has that name. Fails if the album has the same file
/// as something else than a version of this photo, since a file belongs to only one stack.
fn fit_into_album(album: &Album, photo: BlobHash, call: &AlgorithmCall, mut picture: Image) -> Result<Image> {
    let source_of = |image: &Image| image.version.as_ref().map(|version| version.source);
    let mut entries = album.images_of_blob(&picture.hash).into_iter();

    if let Some(other) = entries.find(|entry| source_of(&entry.image) != Some(photo)) {
        let message = format!("{} gave the same file as {}, so nothing was proposed", call.name, other.name);
        return Err(Failure::new(Code::Exists, message, "try another text"));
    }

    let is_name_taken = album.images().any(|view| view.image.name == picture.name);
    if is_name_taken && let Some(name) = name_with_text(&picture.name, &call.text) {
        picture.name = name;
    }
    Ok(picture)
}

/// `anna.dream-a-beach.jpg` for `anna.dream.jpg` and `a beach`. `None` if the text has no words, or the name gets too long.
fn name_with_text(usual_name: &str, text: &str) -> Option<String> {
    let (stem, _) = usual_name.rsplit_once('.')?;
    let text_and_extension = name_after_text(text, usual_name)?;

    crdt::name::image_name(&format!("{stem}-{text_and_extension}")).ok()
}

/// Whether proposing this typed recipe adds a picture from the lab to the album.
pub(super) fn needs_picture(recipe: &str) -> bool {
    names_algorithm(recipe) || BackgroundWish::parse(recipe).is_some()
}

/// Without quotes, each further word of a text is taken for a recipe of its own.
fn suggest_quotes(failure: Failure, earlier_recipes: &[String], word: &str) -> Failure {
    let has_text = |recipe: &str| recipe.contains(':') && needs_picture(recipe);

    match earlier_recipes.last() {
        Some(recipe) if failure.code == Code::Usage && has_text(recipe) && !word.contains(':') => {
            let hint = format!("a text of several words needs quotes: '{recipe} {word} …'; {}", failure.hint);
            Failure { hint, ..failure }
        }
        _ => failure,
    }
}

/// For a failure after the pictures for these recipes were made: says that the album has changed nevertheless.
pub(super) fn mention_pictures(failure: Failure, typed_recipes: &[String]) -> Failure {
    if !typed_recipes.iter().any(|recipe| needs_picture(recipe)) {
        return failure;
    }

    let hint = format!("{}; the pictures generated so far are in the album: \0/getImages", failure.hint);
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
        return Err(Failure::new(Code::Usage, message, "vote by number; \0/stage lists them"));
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

    let photo = image_of_vote(node, id).await?.image;
    let recipe = wish.known_recipe(node, id, photo.hash).await?;
    Ok(recipe.map_or(typed, |recipe| recipe.to_string()))
}
