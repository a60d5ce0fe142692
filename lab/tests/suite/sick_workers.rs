//! Workers that fail, hang or are killed cost no picture, can be found, and leave nothing behind.

use std::fs::{File, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Command, Stdio};

use lab_client::Client;
use serde_json::{Value, json};
use tokio::task::block_in_place;

use crate::readers::are_installed;
use crate::server::Server;
use crate::service::{
    PROGRAM, Running, Service, completed, json, order, png, raster, until, upload, worked_on, worker_command,
    workers_are,
};

const BROKEN: &str = "--algorithm=dream=sh -c 'echo CUDA out of memory >&2; exit 1'";
const LAZY: &str = "--algorithm=dream=sh -c :";
const BROKEN_ERROR: &str = "dream failed (exit status: 1): CUDA out of memory";

/// A line for a shell, which waits until the folder has a file `go`, or is gone.
fn wait_for_go(folder: &Path) -> String {
    format!(r#"while [ -e "{0}" ] && [ ! -e "{0}/go" ]; do command -p sleep 0.05; done"#, folder.display())
}

/// Waits until what `/status` says about a worker meets a condition.
async fn worker_is(client: &Client, name: &str, condition: impl Fn(&Value) -> bool) {
    until(name, async || {
        let status = json(client, "/status").await;
        let workers = status["workers"].as_array().unwrap();
        workers.iter().any(|worker| worker["name"] == name && condition(worker)).then_some(())
    })
    .await;
}

/// The sound worker is connected to `other_service`, and stays busy until the others have failed at all remaining pictures.
async fn pictures_wait_for_the_sound_worker(service: &Service, other_service: &Service) {
    let ann = service.login("ann").await;
    let sound =
        format!(r#"--algorithm=dream=sh -c '{}; command -p cp "$1" "$2"' sh"#, wait_for_go(service.path()));
    let _sound = other_service.worker("sound", &[&sound, "--jobs", "1"]);

    let id = order(&ann, json!({ "filter": "algorithm:dream" })).await;
    for seed in 0..4 {
        upload(&ann, &id, &png(&raster(9, 9, seed))).await;
    }
    worker_is(&ann, "sound", |worker| worker["running_jobs"] != json!([])).await;

    let _sick = [service.worker("broken", &[BROKEN]), service.worker("lazy", &[LAZY])];
    for name in ["broken", "lazy"] {
        worker_is(&ann, name, |worker| worker["jobs_failed"] == 3).await;
    }

    std::fs::write(service.path().join("go"), "").unwrap();
    assert_eq!(completed(&ann, &id).await.filtered_images.len(), 4);
    worker_is(&ann, "sound", |worker| worker["jobs_done"] == 4 && worker["jobs_failed"] == 0).await;
    worker_is(&ann, "broken", |worker| worker["jobs_done"] == 0 && worker["jobs_failed"] == 3).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn broken_workers_cost_no_picture_on_sqlite() {
    let service = Service::start(0, &[]);
    pictures_wait_for_the_sound_worker(&service, &service).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn broken_workers_cost_no_picture_on_postgresql_with_two_services() {
    let Some(server) = block_in_place(Server::start) else { return };
    let url = block_in_place(|| server.database("lab"));

    let start = || Service::start(0, &["--database", &url]);
    pictures_wait_for_the_sound_worker(&start(), &start()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failure_is_printed_and_shown_while_its_job_waits() {
    let service = Service::start(0, &["--retry-time", "1h"]);
    let ann = service.login("ann").await;
    let log = service.path().join("log");
    let mut command = worker_command(&service.address, "attic", &[BROKEN]);
    let _worker = Running(command.stderr(File::create(&log).unwrap()).spawn().unwrap());

    let id = order(&ann, json!({ "filter": "algorithm:dream" })).await;
    let picture = png(&raster(9, 9, 1));
    upload(&ann, &id, &picture).await;
    worker_is(&ann, "attic", |worker| worker["jobs_failed"] == 1).await;

    let error = format!("{BROKEN_ERROR} (worker attic)");
    assert_eq!(json(&ann, &format!("/workloads/{id}")).await["retrying_after"], error);
    until("its line", async || std::fs::read_to_string(&log).unwrap().find(BROKEN_ERROR)).await;

    let preview = ann.post("/preview?filter=dream", "application/octet-stream", &picture).await;
    assert_eq!(preview.err().unwrap().message, error);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_works_while_nvidia_smi_hangs_and_then_gets_the_tag_gpu() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let program = service.path().join("nvidia-smi");
    let script = format!("#!/bin/sh\n{}\necho 'GPU-1, A card, 7'\n", wait_for_go(service.path()));
    std::fs::write(&program, script).unwrap();
    std::fs::set_permissions(&program, Permissions::from_mode(0o755)).unwrap();

    // The job takes longer than the pause between two calls of nvidia-smi and the longest silence together.
    let slow = r#"--algorithm=slow=/bin/sh -c 'command -p sleep 15; command -p cp "$1" "$2"' sh"#;
    let mut command = worker_command(&service.address, "studio", &[slow]);
    let _worker = Running(command.env("PATH", service.path()).spawn().unwrap());
    let picture = png(&raster(9, 9, 1));
    let id = order(&ann, json!({ "filter": "algorithm:slow" })).await;
    assert_eq!(worked_on(&ann, &id, &picture).await.error, None);

    let id = order(&ann, json!({ "filter": "invert", "tags": ["gpu"] })).await;
    assert_eq!(json(&ann, &format!("/workloads/{id}")).await["waiting_for"], "a worker with the tag gpu");

    std::fs::write(service.path().join("go"), "").unwrap();
    assert_eq!(worked_on(&ann, &id, &picture).await.error, None);

    // A worker that was dropped would have begun to count anew.
    worker_is(&ann, "studio", |worker| worker["tags"] == json!(["gpu"]) && worker["jobs_done"] == 2).await;
}

/// The tests themselves may run under `nohup`, so `env` gets an option that says what SIGHUP does.
fn worker_with_signals(service: &Service, option_of_env: &str, words: &[&str]) -> Running {
    let mut command = Command::new("env");
    command.args([option_of_env, PROGRAM, "worker", "--controller", &service.address]).args(words);
    Running(
        command.env("TMPDIR", service.path()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap(),
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn a_program_its_children_and_its_picture_end_with_the_worker() {
    if !are_installed(&["env"]) {
        return;
    }
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let id = order(&ann, json!({ "filter": "algorithm:hang" })).await;
    upload(&ann, &id, &png(&raster(9, 9, 1))).await;

    for signal in ["HUP", "KILL"] {
        let note = service.path().join(signal);
        let script = format!(r#"({}) & echo "$$ $! $1" >"$0"; wait"#, wait_for_go(service.path()));
        let option = format!("--algorithm=hang=sh -c '{script}' {}", note.display());
        let mut worker = worker_with_signals(&service, "--default-signal=HUP", &[&option]);

        let read_note = async || std::fs::read_to_string(&note).ok().filter(|text| text.ends_with('\n'));
        let noted = until("the program", read_note).await;
        let [program, child, picture] = noted.trim().splitn(3, ' ').collect::<Vec<_>>()[..] else {
            panic!("{noted}")
        };
        assert!(is_running(program) && is_running(child) && Path::new(picture).exists());

        worker.signal(signal);
        assert_eq!(worker.0.wait().unwrap().success(), signal == "HUP");
        until("their end", async || {
            (!is_running(program) && !is_running(child) && !Path::new(picture).exists()).then_some(())
        })
        .await;
    }

    workers_are(&ann, 0).await;
    let under_nohup = worker_with_signals(&service, "--ignore-signal=HUP", &[]);
    workers_are(&ann, 1).await;
    under_nohup.signal("HUP");

    let id = order(&ann, json!({ "filter": "invert" })).await;
    assert_eq!(worked_on(&ann, &id, &png(&raster(9, 9, 1))).await.error, None);
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread")]
async fn descendants_in_another_group_or_session_end_with_the_job() {
    if !are_installed(&["env", "setsid", "timeout"]) {
        return;
    }

    for ending in ["program", "time", "worker"] {
        let service = Service::start(0, &[]);
        let ann = service.login("ann").await;
        let folder = service.path().display();
        let child = format!(r#"sh -c 'echo $$ >>{folder}/ids; while [ -e {folder} ]; do sleep 1; done'"#);
        let script = format!("timeout 600 {child} &\n(setsid {child} &)\n{}\n", wait_for_go(service.path()));
        std::fs::write(service.path().join("script"), script).unwrap();

        let option = format!("--algorithm=hang=sh {folder}/script");
        let time = if ending == "time" { "5s" } else { "1h" };
        let worker =
            worker_with_signals(&service, "--default-signal=HUP", &[&option, "--algorithm-timeout", time]);
        let id = order(&ann, json!({ "filter": "algorithm:hang" })).await;
        upload(&ann, &id, &png(&raster(9, 9, 1))).await;

        let read_ids = async || {
            std::fs::read_to_string(service.path().join("ids")).ok().filter(|ids| ids.lines().count() == 2)
        };
        let ids = until("both children", read_ids).await;
        match ending {
            "program" => std::fs::write(service.path().join("go"), "").unwrap(),
            "worker" => worker.signal("KILL"),
            _ => {}
        }
        until(ending, async || (!ids.lines().any(is_running)).then_some(())).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_texts_do_not_count_against_the_worker() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let _worker = service.worker("strict", &["--algorithm=dream=sh -c 'exit 65'"]);

    for text in ["fog", "rain", "--help"] {
        let id = order(&ann, json!({ "filter": format!("algorithm:dream:{text}") })).await;
        worked_on(&ann, &id, &png(&raster(9, 9, 1))).await;
    }
    worker_is(&ann, "strict", |worker| worker["jobs_failed"] == 3 && worker["failures_in_a_row"] == 0).await;
}

fn is_running(process_id: &str) -> bool {
    std::fs::read_to_string(format!("/proc/{process_id}/stat")).is_ok_and(|state| !state.contains(") Z"))
}
