//! Reads the JSON that a page sends with a `POST`.

use axum::body::{Body, to_bytes};
use serde::de::DeserializeOwned;
use tokio::time::timeout;

use super::limits::{CHANGE_BYTES_MAX, CHANGE_WAIT};
use cli::api::{Code, Failure, Result};

/// Reads the JSON body of a request, within the limits on its size and time.
pub(crate) async fn read_json<T: DeserializeOwned>(body: Body) -> Result<T> {
    let invalid_request =
        |why: String| Failure::new(Code::Usage, why, "the page itself asks rightly; load it again");
    let bytes = match timeout(CHANGE_WAIT, to_bytes(body, CHANGE_BYTES_MAX)).await {
        Ok(Ok(bytes)) => bytes,
        Ok(Err(_)) => {
            let why = "this is too much at once";
            return Err(Failure::new(Code::TooLarge, why, "choose fewer images"));
        }
        Err(_) => return Err(invalid_request("the request did not come to its end".to_owned())),
    };
    serde_json::from_slice(&bytes).map_err(|error| invalid_request(error.to_string()))
}
