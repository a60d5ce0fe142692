//! The route `POST /equalize`, which takes a picture to have its histogram equalised, and the routes under `/files`. A
//! *file* is the record of a picture: its name, how far the work on it is, and its result.

use axum::Json;
use axum::extract::{Path, Query, Request, State};
use axum::http::StatusCode;
use axum::http::header::HeaderMap;
use axum::response::{IntoResponse as _, Response};
use lab_client::File;
use messages::Code;
use serde::Deserialize;

use super::images::{UploadOptions, id_for_request, picture_answer};
use super::upload::{Form, FormContent};
use super::workloads::CancelQuery;
use super::{Account, download};
use crate::error::{self, Result};
use crate::records::{self, FrameProgress, NewWorkload};
use crate::state::{JOBS_CANCELLED, Lab, NEW_JOBS, id_of_key};

/// Most pictures that [`list_named`] lists.
const NAMED_MAX: i64 = 100;

impl Lab {
    /// Describes one of the account's pictures.
    pub(super) async fn file(&self, account: &str, id: &str) -> Result<File> {
        let (account, id) = (account.to_owned(), id.to_owned());
        self.run(move |sql| records::find_file(sql, &account, &id)).await
    }
}

/// `POST /equalize`: queues the work and answers at once. The field `parts` may say into how many bands of rows the picture
/// is cut, for different workers.
pub(crate) async fn equalize(
    State(lab): State<Lab>,
    Account(account): Account,
    request: Request,
) -> Result<Response> {
    let id = id_for_request(&account, request.headers());
    let mut form = Form::read(&lab, request, FormContent::FieldsAndFile).await?;
    let no_number = |_| error::new(Code::Usage, "parts must be a number", "use 1 to 64, or leave it out");
    let bands = form.get("parts").map(str::parse).transpose().map_err(no_number)?;
    let file = form.take_file()?;
    // Every picture must be in a workload: a group of pictures with one recipe. All that an account equalises share one, whose
    // id follows from the account's name.
    let workload = id_of_key(&account, "equalize");
    let new_workload = NewWorkload {
        id: workload.clone(),
        account: account.clone(),
        name: "equalize".into(),
        recipe: "equalize".into(),
        ..NewWorkload::default()
    };
    lab.run(move |sql| {
        records::add_workload(sql, &new_workload)?;
        // The user may have cancelled it, and then it would take no more pictures.
        records::reopen_workload(sql, &new_workload.id)
    })
    .await?;
    let options =
        UploadOptions { id: id.clone(), account: account.clone(), workload, bands, is_awaited: true };
    lab.store_picture(options, file).await?;
    let file = lab.file(&account, &id).await?;
    Ok((StatusCode::ACCEPTED, Json(file)).into_response())
}

#[derive(Deserialize)]
pub(crate) struct NameQuery {
    name: String,
}

/// `GET /files?name=NAME`: the account's pictures with this name.
pub(crate) async fn list_named(
    State(lab): State<Lab>,
    Account(account): Account,
    Query(NameQuery { name }): Query<NameQuery>,
) -> Result<Json<Vec<File>>> {
    lab.run(move |sql| records::list_files_named(sql, &account, &name, NAMED_MAX)).await.map(Json)
}

/// `GET /files/ID`.
pub(crate) async fn show(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
) -> Result<Json<File>> {
    lab.file(&account, &id).await.map(Json)
}

/// `DELETE /files/ID`: cancels the work on one picture. The other pictures of its workload go on.
pub(crate) async fn cancel(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
    Query(CancelQuery { forget }): Query<CancelQuery>,
) -> Result<Json<File>> {
    let file = lab.run(move |sql| records::cancel_file(sql, &account, &id, forget)).await?;
    lab.ring_bell(JOBS_CANCELLED);
    Ok(Json(file))
}

/// `POST /files/ID/retry`: begins anew with a picture that was given up or cancelled.
pub(crate) async fn retry(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
) -> Result<Json<File>> {
    let file = lab.run(move |sql| {
        records::retry_file(sql, &account, &id)?;
        records::find_file(sql, &account, &id)
    });
    let file = file.await?;
    lab.ring_bell(NEW_JOBS);
    Ok(Json(file))
}

/// `GET /files/ID/frames`: how many frames of a film or a clip are painted.
pub(crate) async fn frames(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
) -> Result<Json<FrameProgress>> {
    lab.run(move |sql| records::frame_progress(sql, &account, &id)).await.map(Json)
}

/// `GET /files/ID/frames/NUMBER`: a painted frame.
pub(crate) async fn frame(
    State(lab): State<Lab>,
    Account(account): Account,
    Path((id, number)): Path<(String, i64)>,
    headers: HeaderMap,
) -> Result<Response> {
    let hash = lab.run(move |sql| records::find_frame(sql, &account, &id, number)).await?;
    download::file_answer(&lab, &headers, &format!("{number}.png"), "image/png", &hash).await
}

/// `GET /files/ID/content`: the result of the work on this picture.
pub(crate) async fn content(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Result<Response> {
    let file = lab.file(&account, &id).await?;
    let result = file.result_id.ok_or_else(|| {
        let why = file.error.unwrap_or_else(|| "it is not done yet".into());
        error::new(
            Code::NotFound,
            format!("there is no result: {why}"),
            "GET /files/ID/events reports when it is ready",
        )
    })?;
    picture_answer(&lab, account, result, &headers).await
}
