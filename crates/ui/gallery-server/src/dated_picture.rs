//! Gives a large picture a date, for the viewer's Share. The gallery's pictures have no metadata, and the app that gets one would file
//! it under today. A shared picture never gets a place.

use axum::body::{Body, to_bytes};
use axum::extract::{Query, Request};
use axum::http::{StatusCode, header};
use axum::middleware::Next;
use codec::Moment;
use serde::Deserialize;
use versions::finishing::{LastTouches, Origin};

use crate::responses::{Answer, Outcome};
use cli::api::{Code, Failure};

#[derive(Deserialize)]
struct DateQuery {
    taken: String,
}

/// With `?taken=1974-08-17T15:00:00`, writes that date into the JPEG of the answer.
pub(crate) async fn with_date(request: Request, next: Next) -> Outcome {
    let query = Query::<DateQuery>::try_from_uri(request.uri()).ok();
    let taken = query.and_then(|query| Moment::read(query.taken.as_bytes()));

    let answer = next.run(request).await;
    let is_jpeg = answer.headers().get(header::CONTENT_TYPE).is_some_and(|media| media == "image/jpeg");
    let Some(taken) = taken.filter(|_| is_jpeg && answer.status() == StatusCode::OK) else {
        return Ok(answer);
    };

    let (mut head, body) = answer.into_parts();
    head.headers.remove(header::CONTENT_LENGTH);

    // The gallery has made this picture, and has all of it in memory.
    let jpeg = to_bytes(body, usize::MAX).await;
    let jpeg = jpeg.map_err(|error| Failure::new(Code::Internal, error.to_string(), "please report this"))?;

    let origin = Origin { taken: Some(crdt::note::RoughDate::told(&taken.second)), place: None };
    let dated = LastTouches { origin, ..LastTouches::default() }.give_to(jpeg.to_vec());
    Ok(Answer::from_parts(head, Body::from(dated)))
}
