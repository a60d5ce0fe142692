//! The routes under `/workloads`. A *workload* is a *recipe* (a chain of filters, such as `blur:2+sepia`) and the pictures
//! that it is applied to. A client creates one here, uploads pictures to it (`images.rs`), and then asks here how far the
//! work is.

use axum::Json;
use axum::extract::{Path, Query, Request, State};
use filters::Recipe;
use lab_client::{File, Workload};
use serde::Deserialize;

use super::Account;
use super::images::id_for_request;
use super::upload::{Form, FormContent};
use crate::error::{Result, explained};
use crate::records::{self, NewWorkload};
use crate::state::{JOBS_CANCELLED, Lab};

/// The recipe of a workload that names none.
const DEFAULT_RECIPE: &str = "grayscale";
/// Most workloads in a list.
const WORKLOADS_MAX: i64 = 100;
/// Most files in one answer. `after` asks for the next ones.
const FILES_MAX: i64 = 500;

/// `POST /workloads`. With `results=versions` the results are made as an album needs them.
pub async fn create(
    State(lab): State<Lab>,
    Account(account): Account,
    request: Request,
) -> Result<Json<Workload>> {
    let id = id_for_request(&account, request.headers());
    let form = Form::read(&lab, request, FormContent::FieldsOnly).await?;
    let recipe = parse_recipe(form.get("filter"))?;
    let is_for_album = form.get("results") == Some("versions");
    let name = form.get("workload_name").map_or_else(|| format!("{recipe} {}", &id[..6]), str::to_owned);
    let name: String = name.chars().filter(|c| !c.is_control()).take(200).collect();
    let new_workload = NewWorkload { id, account, name, recipe, is_for_album };
    lab.run(move |sql| records::add_workload(sql, &new_workload)).await.map(Json)
}

pub async fn list(State(lab): State<Lab>, Account(account): Account) -> Result<Json<Vec<Workload>>> {
    lab.run(move |sql| records::list_workloads(sql, &account, WORKLOADS_MAX)).await.map(Json)
}

pub async fn show(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
) -> Result<Json<Workload>> {
    lab.run(move |sql| records::find_workload(sql, &account, &id)).await.map(Json)
}

#[derive(Deserialize)]
pub struct CancelQuery {
    /// Also remove the workload and its pictures.
    #[serde(default)]
    forget: bool,
}

pub async fn cancel(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
    Query(CancelQuery { forget }): Query<CancelQuery>,
) -> Result<Json<Workload>> {
    let cancelled = lab.run(move |sql| records::cancel_workload(sql, &account, &id, forget)).await?;
    // This notice reaches all services, so that their workers stop the cancelled jobs at once.
    lab.ring_bell(JOBS_CANCELLED);
    Ok(Json(cancelled))
}

#[derive(Deserialize)]
pub struct AfterQuery {
    /// The id of the last file of the answer before.
    #[serde(default)]
    after: String,
}

/// `GET /workloads/ID/files`: the uploaded pictures, each with how far the work on it is.
pub async fn files(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
    Query(AfterQuery { after }): Query<AfterQuery>,
) -> Result<Json<Vec<File>>> {
    lab.run(move |sql| records::list_files(sql, &account, &id, &after, FILES_MAX)).await.map(Json)
}

/// Checks a recipe, and returns it in its usual spelling. Capitals matter only in the letters after `style:` that encode a
/// picture's style. `blur` without a radius means `blur:2`, as older clients send it.
pub fn parse_recipe(text: Option<&str>) -> Result<String> {
    let text = text.unwrap_or(DEFAULT_RECIPE).trim();
    let text = if text.eq_ignore_ascii_case("blur") { "blur:2" } else { text };
    let recipe: Recipe = text.parse().map_err(|error| explained(&error))?;
    Ok(recipe.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn capitals_matter_only_in_a_described_style() {
        let described_style = format!("style:{}", "aB".repeat(50));
        assert_eq!(parse_recipe(Some(&described_style)).unwrap(), described_style);
        assert_eq!(parse_recipe(Some("Grayscale+FLIP:H")).unwrap(), "grayscale+flip:h");
        assert_eq!(parse_recipe(Some("Blur")).unwrap(), "blur:2");
    }
}
