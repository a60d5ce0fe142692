//! The route `POST /preview`: tries a filter on one picture, and answers with the result.
//!
//! A preview goes the same way as any other picture. It gets a *workload* (a group of pictures with one filter recipe) of
//! its own, and a worker filters it, ahead of the pictures that nobody waits for. Afterwards the workload is removed again.

use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::header::HeaderMap;
use axum::response::Response;
use messages::Code;

use super::Account;
use super::events::wait_for_end;
use super::images::{UploadOptions, picture_answer};
use super::upload::{Form, FormContent, UploadedFile};
use super::workloads::read_recipe;
use crate::error::{self, Result, internal};
use crate::records::{self, NewWorkload};
use crate::state::{JOBS_CANCELLED, Lab, new_id};

/// How long a preview may take. After that the waiting user gets an error.
const PREVIEW_TIMEOUT: Duration = Duration::from_secs(20);

pub(crate) async fn preview(
    State(lab): State<Lab>,
    Account(account): Account,
    request: Request,
) -> Result<Response> {
    let headers = request.headers().clone();
    let mut form = Form::read(&lab, request, FormContent::FieldsAndFile).await?;
    let recipe = read_recipe(&lab, form.get("filter")).await?;
    let file = form.take_file()?;
    // In a task of its own: if the user closes the connection, this function ends, and the picture must be removed all the same.
    let preview = tokio::spawn(make_preview(lab, account, recipe, file, headers));
    preview.await.map_err(|error| internal(format!("a task failed: {error}")))?
}

/// Makes the answer to [`preview`], and then removes the picture and the result, also after a failure.
async fn make_preview(
    lab: Lab,
    account: String,
    recipe: String,
    file: UploadedFile,
    headers: HeaderMap,
) -> Result<Response> {
    let workload = new_id();
    let new_workload = NewWorkload {
        id: workload.clone(),
        account: account.clone(),
        // Without a name the workload shows in no list.
        name: String::new(),
        recipe,
        ..NewWorkload::default()
    };
    lab.run(move |sql| records::add_workload(sql, &new_workload)).await?;
    let preview = filter_picture(&lab, &account, &workload, file, &headers).await;
    let forget = true;
    lab.run(move |sql| records::cancel_workload(sql, &account, &workload, forget)).await?;
    // If a worker is still at it, this notice stops it.
    lab.ring_bell(JOBS_CANCELLED);
    preview
}

/// Adds the picture to the workload, waits for a worker's result, and makes the answer from that.
async fn filter_picture(
    lab: &Lab,
    account: &str,
    workload: &str,
    file: UploadedFile,
    headers: &HeaderMap,
) -> Result<Response> {
    let id = new_id();
    let options = UploadOptions {
        id: id.clone(),
        account: account.to_owned(),
        workload: workload.to_owned(),
        bands: None,
        is_awaited: true,
    };
    lab.store_picture(options, file).await?;
    let Ok(ended) = tokio::time::timeout(PREVIEW_TIMEOUT, wait_for_end(lab, account, &id)).await else {
        return Err(why_no_preview(lab, workload.to_owned()).await);
    };
    let file = ended?;
    let why = file.error.unwrap_or_else(|| "there is no preview".into());
    let result =
        file.result_id.ok_or_else(|| error::new(Code::Damaged, why, "try another picture or filter"))?;
    picture_answer(lab, account.to_owned(), result, headers).await
}

/// The error for a preview that was not made in time. A job that fails is tried for longer than its user waits.
async fn why_no_preview(lab: &Lab, workload: String) -> error::Error {
    match lab.run(move |sql| jobs::queue::error_before_retry(sql, &workload)).await {
        Ok(Some(why)) => error::new(Code::Damaged, why, "try another picture or filter"),
        _ => {
            let why = format!("the preview was not ready within {} seconds", PREVIEW_TIMEOUT.as_secs());
            error::new(
                Code::Busy,
                why,
                "the workers are busy, or the picture takes longer; a workload has no such limit",
            )
        }
    }
}
