//! The routes for a workload that is created with the names of its files. The service then knows which of them are *missing*:
//! not uploaded yet, or refused.

use axum::Json;
use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use messages::Code;

use super::Account;
use super::images::{UploadOptions, stored_name};
use super::upload::{FILES_FIELD, Form, FormContent, UploadedFile};
use crate::error::{self, Error, Result};
use crate::records::{self, MissingFile};
use crate::state::{Lab, NEW_JOBS, new_id};

/// Most files that can be named for a workload.
const NAMES_MAX: usize = 10_000;

/// The names in the form that creates a workload.
pub(super) fn read_names(form: &Form) -> Result<Vec<String>> {
    let names: Vec<String> = serde_json::from_str(form.get(FILES_FIELD).unwrap_or("[]")).map_err(|_| {
        error::new(Code::Usage, "files must be a list of names in JSON", r#"such as ["a.jpg","b.jpg"]"#)
    })?;
    if names.len() > NAMES_MAX {
        let message = format!("a workload can be created with at most {NAMES_MAX} files");
        return Err(error::new(Code::TooLarge, message, "divide them among several"));
    }
    Ok(names.iter().map(|name| stored_name(name)).collect())
}

/// `GET /workloads/ID/missing`.
pub(crate) async fn list(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
) -> Result<Json<Vec<MissingFile>>> {
    lab.run(move |sql| records::list_missing_files(sql, &account, &id)).await.map(Json)
}

/// `POST /workloads/ID/missing/NUMBER`: takes the file, or records why not.
pub(crate) async fn upload(
    State(lab): State<Lab>,
    Account(account): Account,
    Path((workload, number)): Path<(String, i64)>,
    request: Request,
) -> Result<StatusCode> {
    let (owner, workload_id) = (account.clone(), workload.clone());
    let name = lab.run(move |sql| records::missing_name(sql, &owner, &workload_id, number)).await?;

    let options =
        UploadOptions { id: new_id(), account, workload: workload.clone(), bands: None, is_awaited: false };
    let outcome = store(&lab, options, name, number, request).await;

    // Other errors, such as a broken connection, say nothing about the file.
    if let Err(Error(failure)) = &outcome
        && matches!(failure.code, Code::NotAnImage | Code::TooLarge | Code::Damaged)
    {
        let why = format!("{} ({})", failure.message, failure.hint);
        lab.run(move |sql| records::record_refusal(sql, &workload, number, &why)).await?;
    }
    outcome.map(|()| StatusCode::NO_CONTENT)
}

async fn store(lab: &Lab, options: UploadOptions, name: String, number: i64, request: Request) -> Result<()> {
    let mut form = Form::read(lab, request, FormContent::FieldsAndFile).await?;
    let bytes = form.take_file()?.bytes;
    let upload = lab.store_upload(options, UploadedFile { name, bytes }).await?;

    lab.run(move |sql| records::record_arrival(sql, &upload, number)).await?;
    lab.ring_bell(NEW_JOBS);
    Ok(())
}
