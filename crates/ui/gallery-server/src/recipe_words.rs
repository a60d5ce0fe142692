//! Gives the gallery's editor the vocabulary of recipes, so that the page has no names, looks or rules of its own.

use axum::extract::Query;
use axum::extract::rejection::QueryRejection;
use filters::vocabulary::{self, PhotoSize};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::responses::{Answer, Outcome, plain_json, usage_failure};

/// A number of a step: its name in the catalog, its least and greatest value, and the value that a step without it has.
type Slider = (&'static str, f64, f64, Option<f64>);

/// The sliders of a filter, in the order of its numbers. `wording.spec.js` compares them with the catalog's texts.
fn sliders_of(filter: &str) -> &'static [Slider] {
    match filter {
        "shadows" | "highlights" | "lightness" | "curve" | "saturation" | "warmth" | "contrast" => {
            &[("N", -100.0, 100.0, None)]
        }
        "enhance" => &[("N", 0.0, 100.0, Some(100.0))],
        "look" => &[("PERCENT", 0.0, 100.0, Some(100.0))],
        "exposure" => &[("EV", -3.0, 3.0, None)],
        "brightness" => &[("N", -255.0, 255.0, None)],
        "gamma" => &[("G", 0.1, 10.0, None)],
        "levels" => {
            &[("BLACK", 0.0, 254.0, None), ("WHITE", 1.0, 255.0, None), ("GAMMA", 0.1, 10.0, Some(1.0))]
        }
        "autolevels" => &[("CLIP", 0.0, 10.0, Some(0.5))],
        "clahe" => &[("CLIP", 0.1, 40.0, Some(2.0)), ("TILES", 1.0, 16.0, Some(8.0))],
        "posterize" => &[("N", 2.0, 64.0, None)],
        "threshold" => &[("T", 0.0, 255.0, None)],
        "vignette" => &[("AMOUNT", 0.0, 100.0, None)],
        "blur" => &[("SIGMA", 0.1, 250.0, None)],
        "box" => &[("R", 1.0, 500.0, None)],
        "median" => &[("R", 1.0, 50.0, None)],
        "sharpen" => &[("AMOUNT", 0.0, 10.0, Some(1.0)), ("SIGMA", 0.1, 250.0, Some(1.0))],
        "oil" => &[("R", 1.0, 20.0, None), ("LEVELS", 2.0, 64.0, Some(20.0))],
        "kuwahara" => &[("R", 1.0, 20.0, None)],
        "cartoon" => &[("R", 1.0, 20.0, Some(5.0))],
        "pencil" => &[("SIGMA", 0.1, 250.0, Some(5.0))],
        "pixelate" => &[("N", 2.0, 1000.0, None)],
        "straighten" => &[("DEG", -45.0, 45.0, None)],
        "rotate" => &[("DEG", -360.0, 360.0, None)],
        _ => &[],
    }
}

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
    let sliders: Map<String, Value> = filters::catalog()
        .iter()
        .map(|filter| (filter.name.to_owned(), json!(sliders_of(filter.name))))
        .collect();

    let words = json!({
        "filters": by_name(vocabulary::FILTER_LABELS),
        "choices": by_name(vocabulary::CHOICE_LABELS),
        "looks": looks,
        "roles": roles,
        "lengths": lengths,
        "sliders": sliders,
        "example_side": vocabulary::EXAMPLE_SIDE,
        "style_side": vocabulary::STYLE_SIDE,
    });
    plain_json(&words)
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
pub(crate) async fn read_typed_recipe(query: Result<Query<RecipeQuery>, QueryRejection>) -> Outcome {
    let Query(RecipeQuery { text, width, height, turn, stored }) =
        query.map_err(|_| usage_failure("there is no text, or the size is no number"))?;

    let photo = PhotoSize::new(width, height).turned(turn);
    let steps = if stored { text } else { cli::apply::recipe_for_editor(&text, photo)? };
    Ok(plain_json(&json!({ "recipe": filters::edit::in_order((width, height), &steps) })))
}
