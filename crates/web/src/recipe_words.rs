//! Gives the gallery's editor the vocabulary of recipes, so that the page has no names, looks or rules of its own.

use axum::body::Body;
use axum::extract::Query;
use axum::extract::rejection::QueryRejection;
use filters::vocabulary::{self, PhotoSize};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::responses::{Answer, failure_response, refuse_query, response};

/// `GET api/recipe-words`. The labels are English, and the page translates them.
pub(crate) async fn list_words() -> Answer {
    let by_name = |labels: &[(&str, &str)]| -> Map<String, Value> {
        labels.iter().map(|(name, label)| ((*name).to_owned(), json!(label))).collect()
    };
    let looks: Vec<Value> =
        vocabulary::LOOKS.iter().map(|look| json!({ "label": look.label, "recipe": look.recipe })).collect();
    let lengths: Map<String, Value> =
        vocabulary::LENGTHS.iter().map(|length| (length.filter.to_owned(), json!(length.position))).collect();
    let role_of = |filter: &filters::FilterInfo| {
        let role = filters::edit::Role::of(filter.name);
        (filter.name.to_owned(), json!({ "kind": role.kind, "rank": role.rank }))
    };
    let roles: Map<String, Value> = filters::catalog().iter().map(role_of).collect();

    let words = json!({
        "filters": by_name(vocabulary::FILTER_LABELS),
        "choices": by_name(vocabulary::CHOICE_LABELS),
        "looks": looks,
        "roles": roles,
        "lengths": lengths,
        "example_side": vocabulary::EXAMPLE_SIDE,
        "style_side": vocabulary::STYLE_SIDE,
    });
    response("application/json", Body::from(words.to_string()))
}

#[derive(Deserialize)]
pub(crate) struct RecipeQuery {
    text: String,
    /// The size of the photo's file, and the degrees by which it is shown turned.
    width: u32,
    height: u32,
    #[serde(default)]
    turn: u16,
    /// Whether the text is a stored recipe, whose steps are not read as words.
    #[serde(default)]
    stored: bool,
}

/// `GET api/recipe`: the steps that a typed text stands for, with the numbers that suit a photo, in the order in which its edit runs them.
pub(crate) async fn read_typed_recipe(query: Result<Query<RecipeQuery>, QueryRejection>) -> Answer {
    let Ok(Query(RecipeQuery { text, width, height, turn, stored })) = query else {
        return refuse_query("there is no text, or the size is no number");
    };

    let photo = PhotoSize::new(width, height).turned(turn);
    let steps = if stored { Ok(text) } else { commands::apply::recipe_for_editor(&text, photo) };
    match steps.map(|steps| filters::edit::in_order((width, height), &steps)) {
        Ok(recipe) => response("application/json", Body::from(json!({ "recipe": recipe }).to_string())),
        Err(failure) => failure_response(failure),
    }
}
