//! Lists the places that a typed name may mean, so that the user chooses one before photos get it.

use axum::extract::Query;
use axum::extract::rejection::QueryRejection;
use serde::Deserialize;
use serde_json::{Value, json};

use super::responses::{Outcome, plain_json, usage_failure};
use cli::Gazetteer;
use cli::api::{Code, Failure};

/// Most places of one name that are offered.
const PLACES_MAX: usize = 5;

#[derive(Deserialize)]
pub(crate) struct PlaceQuery {
    name: String,
}

/// `GET api/places`: the likeliest first, each with its position as `set-place` takes it.
pub(crate) async fn list_places(query: Result<Query<PlaceQuery>, QueryRejection>) -> Outcome {
    let Query(PlaceQuery { name }) = query.map_err(|_| usage_failure("there is no name"))?;

    let search = tokio::task::spawn_blocking(move || Gazetteer::load().locate(&name));
    let found = search
        .await
        .map_err(|error| Failure::new(Code::Internal, error.to_string(), "please report this"))?;

    let mut places: Vec<Value> = Vec::new();
    for place in found.into_iter().take(PLACES_MAX) {
        let position = format!("{:.5},{:.5}", place.position.latitude(), place.position.longitude());
        places.push(json!({ "name": place.name, "position": position }));
    }
    Ok(plain_json(&json!({ "places": places })))
}
