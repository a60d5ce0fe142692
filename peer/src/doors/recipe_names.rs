//! Puts the names of images in place of their hashes, in all recipes of a reply or of news that a person is about to read.
//!
//! Many replies have a recipe somewhere: lists, the log, the trash, the stage. So they are searched in their form as JSON, by the
//! keys under which recipes stand. What is printed as JSON, or applied to a picture, must not pass through here.

use std::collections::{BTreeMap, BTreeSet};

use cli::api::Command as _;
use cli::api::{Images, NameRecipes, NamedRecipes, Reply};
use cli::control::Control;
use node::ids::AlbumLabel;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// The only step that names an image by its hash.
const STEP: &str = "background:";
/// The keys of a recipe, or of a list of recipes. Captions and chat have other keys, and so stay as they were written.
const RECIPE_KEYS: [&str; 6] = ["recipe", "recipes", "proposed", "mine", "winner", "style"];
/// The key of the votes on a stage, whose own keys are recipes.
const BALLOTS_KEY: &str = "ballots";

/// A list of images can be very long. Looking at its recipes is much quicker than making JSON of it.
fn is_list_without_hashes(reply: &Reply) -> bool {
    let Some(list) = reply.get::<Images>() else { return false };
    let mut recipes = list.images.iter().filter_map(|image| image.recipe.as_deref());

    !recipes.any(|recipe| recipe.contains(STEP))
}

pub(super) async fn with_image_names_in_reply(reply: Reply, control: &Control) -> Reply {
    if is_list_without_hashes(&reply) {
        return reply;
    }
    let Some(named) = name_images(reply.content_json(), control).await else { return reply };

    reply.with_content_json(&named).unwrap_or(reply)
}

/// A hash stays if the album has no such image.
pub(super) async fn with_image_names<T: Serialize + DeserializeOwned>(answer: T, control: &Control) -> T {
    let Ok(json) = serde_json::to_string(&answer) else { return answer };
    let Some(named) = name_images(json, control).await else { return answer };

    serde_json::from_slice(named.as_bytes()).unwrap_or(answer)
}

/// `None` if there is nothing to name.
async fn name_images(json: String, control: &Control) -> Option<String> {
    if !json.contains(STEP) {
        return None;
    }
    let mut answer: Value = serde_json::from_str(&json).ok()?;

    let mut recipes_by_album: BTreeMap<Option<AlbumLabel>, BTreeSet<String>> = BTreeMap::new();
    visit_recipes(&mut answer, "", None, &mut |album, recipe| {
        if recipe.contains(STEP) {
            recipes_by_album.entry(album.map(AlbumLabel::from)).or_default().insert(recipe.clone());
        }
    });

    for (album, recipes) in recipes_by_album {
        let request = NameRecipes { recipes }.in_album(album.clone());
        let Ok(NamedRecipes { named }) = control.get(request).await else { continue };

        visit_recipes(&mut answer, "", None, &mut |its_album, recipe| {
            if let Some(readable) = named.get(recipe).filter(|_| its_album == album.as_deref()) {
                recipe.clone_from(readable);
            }
        });
    }
    Some(answer.to_string())
}

/// Calls `visit` with each recipe in a value that stands under `key`, and with the album that the nearest object around it names.
fn visit_recipes(
    value: &mut Value,
    key: &str,
    album: Option<&str>,
    visit: &mut impl FnMut(Option<&str>, &mut String),
) {
    match value {
        Value::String(recipe) if RECIPE_KEYS.contains(&key) => visit(album, recipe),
        Value::Array(items) => {
            for item in items {
                visit_recipes(item, key, album, visit);
            }
        }
        Value::Object(ballots) if key == BALLOTS_KEY => {
            for (mut recipe, votes) in std::mem::take(ballots) {
                visit(album, &mut recipe);
                ballots.insert(recipe, votes);
            }
        }
        Value::Object(fields) => {
            let own_album = fields.get("album").and_then(Value::as_str).map(str::to_owned);
            for (key, field) in fields {
                visit_recipes(field, key, own_album.as_deref().or(album), visit);
            }
        }
        _ => {}
    }
}
