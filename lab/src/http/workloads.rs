//! The routes under `/workloads`. A *workload* is a *recipe* (a chain of filters, such as `blur:2+sepia`) and the pictures
//! that it is applied to. A client creates one here, uploads pictures to it (`images.rs`), and then asks here how far the
//! work is.

use axum::Json;
use axum::extract::{Path, Query, Request, State};
use filters::vocabulary::{self, Lengths};
use filters::{Recipe, RecipeError};
use lab_client::{AlgorithmCall, File, WorkloadStatus};
use messages::Code;
use serde::Deserialize;

use super::images::id_for_request;
use super::upload::{Form, FormContent, media_type};
use super::{Account, background, missing};
use crate::error::{self, Result};
use crate::records::{self, FileQuery, Ids, NewWorkload, WorkloadState};
use crate::state::{JOBS_CANCELLED, Lab, NEW_JOBS};
use crate::{folders, kinds, needs};

/// The recipe of a workload that names none.
const DEFAULT_RECIPE: &str = "grayscale";
/// How many workloads a list has, unless the request gives a `limit`.
const DEFAULT_LIMIT: u32 = 100;

/// `POST /workloads`. With `results=versions` the results are made as an album needs them.
pub(crate) async fn create(
    State(lab): State<Lab>,
    Account(account): Account,
    request: Request,
) -> Result<Json<WorkloadState>> {
    let id = id_for_request(&account, request.headers());
    // Only a multipart form has a file, which is the background. Any other body is its fields.
    let is_multipart = media_type(request.headers()) == "multipart/form-data";
    let content = if is_multipart { FormContent::FieldsAndFile } else { FormContent::FieldsOnly };
    let mut form = Form::read(&lab, request, content).await?;
    let given = form.get("filter").unwrap_or_default().to_owned();
    let tags = needs::parse_tags(form.get("tags").unwrap_or_default())?;
    let files = missing::read_names(&form)?;
    let (recipe, background) = match background::store_background(&lab, &mut form).await? {
        Some((recipe, background)) => (recipe, Some(background)),
        None => (read_recipe(&lab, form.get("filter")).await?, None),
    };
    let is_for_album = form.get("results") == Some("versions");
    let default_name = || format!("{} {}", kinds::short_recipe(&recipe), &id[..6]);
    let name = form.get("workload_name").map_or_else(default_name, str::to_owned);
    let name: String = name.chars().filter(|c| !c.is_control()).take(200).collect();
    let new_workload =
        NewWorkload { id, account, name, recipe, given, tags, is_for_album, background, files };
    let state = lab.run(move |sql| {
        records::add_workload(sql, &new_workload)?;
        records::find_workload(sql, &new_workload.account, &new_workload.id, Ids::Listed)
    });
    let state = state.await?;
    folders::catch_up(&lab).await;
    Ok(Json(state))
}

#[derive(Clone, Copy, Deserialize)]
pub(crate) struct IdsQuery {
    /// With `false`, `filtered_images` stays empty. That is for those who ask often.
    ids: Option<bool>,
}

impl IdsQuery {
    pub(crate) fn ids(self) -> Ids {
        if self.ids == Some(false) { Ids::LeftOut } else { Ids::Listed }
    }
}

#[derive(Deserialize)]
pub(crate) struct LimitQuery {
    limit: Option<u32>,
}

pub(crate) async fn list(
    State(lab): State<Lab>,
    Account(account): Account,
    Query(query): Query<IdsQuery>,
    Query(LimitQuery { limit }): Query<LimitQuery>,
) -> Result<Json<Vec<WorkloadState>>> {
    let limit = i64::from(limit.unwrap_or(DEFAULT_LIMIT));
    lab.run(move |sql| records::list_workloads(sql, &account, limit, query.ids())).await.map(Json)
}

pub(crate) async fn show(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
    Query(query): Query<IdsQuery>,
) -> Result<Json<WorkloadState>> {
    let state = lab.run(move |sql| records::find_workload(sql, &account, &id, query.ids())).await?;
    if state.workload.status == WorkloadStatus::Completed {
        folders::catch_up(&lab).await;
    }
    Ok(Json(state))
}

/// `POST /workloads/ID/retry`: begins anew with all its pictures that were given up or cancelled.
pub(crate) async fn retry(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
) -> Result<Json<WorkloadState>> {
    let state = lab.run(move |sql| {
        records::retry_workload(sql, &account, &id)?;
        records::find_workload(sql, &account, &id, Ids::Listed)
    });
    let state = state.await?;
    lab.ring_bell(NEW_JOBS);
    Ok(Json(state))
}

#[derive(Deserialize)]
pub(crate) struct CancelQuery {
    /// Also remove what is cancelled, with its results.
    #[serde(default)]
    pub forget: bool,
}

pub(crate) async fn cancel(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
    Query(CancelQuery { forget }): Query<CancelQuery>,
) -> Result<Json<WorkloadState>> {
    let cancelled = lab.run(move |sql| records::cancel_workload(sql, &account, &id, forget)).await?;
    // This notice reaches all services, so that their workers stop the cancelled jobs at once.
    lab.ring_bell(JOBS_CANCELLED);
    folders::catch_up(&lab).await;
    Ok(Json(cancelled))
}

/// `GET /workloads/ID/files`: the uploaded pictures, each with how far the work on it is.
pub(crate) async fn files(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
    Query(query): Query<FileQuery>,
) -> Result<Json<Vec<File>>> {
    lab.run(move |sql| records::list_files(sql, &account, &id, &query)).await.map(Json)
}

/// Checks what a user has given as the filter, and returns it in its usual spelling. It is a recipe, or `NAME:TEXT` for an algorithm
/// that a worker offers now, or `algorithm:NAME:TEXT` for any algorithm.
pub(crate) async fn read_recipe(lab: &Lab, text: Option<&str>) -> Result<String> {
    let text = text.unwrap_or(DEFAULT_RECIPE).trim();
    if AlgorithmCall::is_in(text) {
        return Ok(AlgorithmCall::parse(text)?.to_string());
    }
    background::refuse_picture(text)?;
    if let Ok(recipe) = text.parse::<Recipe>() {
        return Ok(recipe.to_string());
    }

    // An algorithm that is called `sketch` comes before that word of the vocabulary.
    let algorithms = lab.algorithms().await?;
    if algorithms.contains(&text.split(':').next().unwrap_or_default().trim().to_ascii_lowercase()) {
        return Ok(AlgorithmCall::parse(text)?.to_string());
    }

    let wrong = match vocabulary::read(&[text]) {
        Ok(wording) => return stored_form(&wording.text(Lengths::Fixed)),
        Err(wrong) => wrong,
    };
    let hint = match &wrong.error {
        RecipeError::UnknownFilter { name, .. } if !algorithms.is_empty() => {
            let algorithms = Vec::from_iter(algorithms);
            let advice = match terminal::nearest(name, &algorithms) {
                Some(algorithm) => format!("did you mean {algorithm}?"),
                None => format!("{};", wrong.hint()),
            };
            format!("{advice} the workers' algorithms are {}", algorithms.join(", "))
        }
        _ => wrong.hint(),
    };
    Err(error::new(Code::Usage, wrong.error.to_string(), hint))
}

/// Capitals matter only in the letters after `style:` that encode a picture's style.
fn stored_form(text: &str) -> Result<String> {
    if vocabulary::is_open(text) {
        let why = format!("{text} depends on the size of a picture, and a workload has one recipe for all");
        return Err(error::new(Code::Usage, why, "give pixels, as in resize:1500 or crop:0,0,800,600"));
    }
    background::refuse_picture(text)?;

    let recipe =
        text.parse::<Recipe>().map_err(|wrong| error::new(Code::Usage, wrong.to_string(), wrong.hint()))?;
    Ok(recipe.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_recipe(text: &str) -> Result<String> {
        stored_form(&vocabulary::read(&[text]).unwrap().text(Lengths::Fixed))
    }

    #[test]
    fn capitals_matter_only_in_a_described_style() {
        let described_style = format!("style:{}", "aB".repeat(50));
        assert_eq!(parse_recipe(&described_style).unwrap(), described_style);
        assert_eq!(parse_recipe("Grayscale+FLIP:H").unwrap(), "grayscale+flip:h");
        assert_eq!(parse_recipe("Blur").unwrap(), "blur:2");
    }
}
