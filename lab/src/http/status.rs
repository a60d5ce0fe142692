//! The routes that tell how the service is doing: for people, for Prometheus, and for programs that restart a service that
//! hangs. Also the one that lists the filters.

use axum::Json;
use axum::extract::{Query, State};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use filters::vocabulary::{self, PhotoSize};
use jobs::{Row, Sql};
use lab_client::WorkloadStatus;
use serde::Deserialize;
use serde_json::{Value, json};

use super::Account;
use super::workloads::IdsQuery;
use crate::error::Result;
use crate::records;
use crate::state::Lab;

/// How many of the newest workloads are looked through for active ones.
const WORKLOADS_MAX: i64 = 100;
/// The short side of a picture that the filters' examples suit, in pixels.
const EXAMPLE_SHORT_SIDE: u32 = vocabulary::EXAMPLE_SIDE * 3 / 4;
/// Most times that a place in an example is enlarged. That keeps its numbers within the limits of a recipe.
const PLACE_FACTOR_MAX: u32 = 100;

/// `GET /status`: all workers, and the account's unfinished workloads (groups of pictures with one filter).
pub(crate) async fn status(
    State(lab): State<Lab>,
    Account(account): Account,
    Query(query): Query<IdsQuery>,
) -> Result<Json<Value>> {
    let workers = lab.workers().await?;
    let mut workloads =
        lab.run(move |sql| records::list_workloads(sql, &account, WORKLOADS_MAX, query.ids())).await?;
    workloads.retain(|state| {
        matches!(state.workload.status, WorkloadStatus::Scheduling | WorkloadStatus::Running)
    });
    Ok(Json(json!({
        "system_name": "calotype-lab",
        "version": env!("CARGO_PKG_VERSION"),
        "server_time": humantime::format_rfc3339_seconds(std::time::SystemTime::now()).to_string(),
        "active_workloads": workloads,
        "workers": workers,
    })))
}

/// `GET /metrics`, in Prometheus's text format. It needs no token, as it tells only numbers.
pub(crate) async fn metrics(State(lab): State<Lab>) -> Result<Response> {
    let JobCounts { waiting, running, dead } = lab.run(count_jobs).await?;
    let workers = lab.workers().await?.len();
    let mut text = String::new();
    for (name, help, value) in [
        ("jobs_waiting", "Jobs that wait for a worker.", waiting),
        ("jobs_running", "Jobs that are running.", running),
        ("jobs_dead", "Jobs that failed in their last attempt.", dead),
        ("workers", "Workers that are connected.", workers as i64),
    ] {
        text += &format!(
            "# HELP calotype_{name} {help}\n# TYPE calotype_{name} gauge\ncalotype_{name} {value}\n"
        );
    }
    Ok(([(header::CONTENT_TYPE, "text/plain; version=0.0.4")], text).into_response())
}

/// Numbers of jobs in the whole queue.
struct JobCounts {
    waiting: i64,
    running: i64,
    /// Those that have failed for good.
    dead: i64,
}

fn count_jobs(sql: &mut dyn Sql) -> Result<JobCounts> {
    // State 0 is open, and state 2 is dead. An open job runs if a worker has it for a time that ends in the future, at `due`.
    let count_open = "SELECT count(*), count(CASE WHEN worker IS NOT NULL AND due > now_ms() THEN 1 END) FROM job WHERE state = 0";
    let open_counts = sql.query(count_open, &[])?;
    let dead_counts = sql.query("SELECT count(*) FROM job WHERE state = 2", &[])?;
    let count = |rows: &[Row], column: usize| rows.first().map_or(Ok(0), |row| row.int(column));
    let open = count(&open_counts, 0)?;
    let running = count(&open_counts, 1)?;
    let dead = count(&dead_counts, 0)?;
    Ok(JobCounts { waiting: open - running, running, dead })
}

/// `GET /healthz`: succeeds as long as the database answers.
pub(crate) async fn healthz(State(lab): State<Lab>) -> Result<&'static str> {
    lab.run(|sql| sql.query("SELECT 1", &[])).await?;
    Ok("ok\n")
}

/// The size of the picture that the examples of `GET /filters` are for, in pixels.
#[derive(Deserialize)]
pub(crate) struct PictureSizeQuery {
    width: Option<u32>,
    height: Option<u32>,
}

impl PictureSizeQuery {
    /// The example with lengths that can be seen in such a picture. A radius of 2 pixels cannot in a phone's photo.
    fn fit(&self, example: &str) -> String {
        let (Some(width), Some(height)) = (self.width, self.height) else { return example.to_owned() };

        // These examples name a place in a small picture. They grow with the short side, so that they stay inside a panorama.
        if let Some((filter @ ("crop" | "hide" | "unskew"), numbers)) = example.split_once(':') {
            let factor = (width.min(height) / EXAMPLE_SHORT_SIDE).clamp(1, PLACE_FACTOR_MAX);
            let numbers = numbers.split(',').filter_map(|number| number.parse::<u32>().ok());
            let grown: Vec<String> = numbers.map(|number| (number * factor).to_string()).collect();
            return format!("{filter}:{}", grown.join(","));
        }

        let size = PhotoSize::new(width, height);
        match vocabulary::stronger(example, size) {
            Some(stronger) => vocabulary::complete(&stronger.recipe, size),
            None => example.to_owned(),
        }
    }
}

/// `GET /filters`: the filters that a recipe can name, and then the algorithms that connected workers offer.
pub(crate) async fn filters(
    State(lab): State<Lab>,
    Query(size): Query<PictureSizeQuery>,
) -> Result<Json<Value>> {
    // The parameters of `transfer` are computed from a second picture, which the service does not take.
    let filters = filters::catalog().iter().filter(|filter| filter.name != "transfer");
    let descriptions = filters.map(|filter| {
        let mut description = json!({
            "name": filter.name,
            "parameters": filter.parameters,
            "example": size.fit(filter.example),
            "description": filter.description,
        });
        let choices: Vec<&str> = filter.choices().iter().map(|choice| choice.name).collect();
        if !choices.is_empty() {
            description["choices"] = json!(choices);
        }
        description
    });
    let algorithms = lab.algorithms().await?.into_iter().map(|name| {
        let description = "a program that a worker offers";
        json!({ "name": name, "parameters": "TEXT", "example": format!("{name}:"), "description": description, "algorithm": true })
    });
    Ok(Json(descriptions.chain(algorithms).collect()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn examples_grow_with_the_picture() {
        let fit =
            |side, example| PictureSizeQuery { width: Some(side), height: Some(side / 4 * 3) }.fit(example);

        for (example, for_phone) in [
            ("pixelate:16", "pixelate:64"),
            ("cartoon", "cartoon:20"),
            ("backdrop:blur:8", "backdrop:blur:32"),
            ("style:starry", "resize:1500+style:starry"),
            ("hide:40,20,80,100", "hide:160,80,320,400"),
            ("sepia", "sepia"),
        ] {
            assert_eq!([fit(640, example), fit(4000, example)], [example, for_phone]);
        }

        for filter in filters::catalog().iter().filter(|filter| filter.name != "transfer") {
            for side in [0, 4000, u32::MAX] {
                let example = fit(side, filter.example);
                assert!(example.parse::<filters::Recipe>().is_ok(), "{example}");
            }
        }
    }
}
