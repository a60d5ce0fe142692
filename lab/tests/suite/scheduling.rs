//! Which worker gets a job, and what it costs a job when a worker or a service ends.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::{SinkExt as _, StreamExt as _};
use lab_client::Client;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio_tungstenite::tungstenite::Message;

use crate::background::workload_with_file;
use crate::service::{
    Service, completed, json, order, png, raster, until, upload, worked_on, workers_are, workload,
};

const GIB: u64 = 1 << 30;

fn load(cpu: u8, free: u64) -> Value {
    json!({ "cores": 4, "cpu": cpu, "memory_bytes": 8 * GIB, "memory_used_bytes": 8 * GIB - free, "gpus": [] })
}

/// A worker that reports what it is told to. It answers each job with its picture.
struct Reporter {
    load: watch::Sender<Value>,
    jobs: Arc<AtomicUsize>,
}

impl Reporter {
    async fn connect(service: &Service, name: &str, load: Value) -> Reporter {
        let stream = tokio::net::TcpStream::connect(&service.address).await.unwrap();
        let (mut socket, _) =
            tokio_tungstenite::client_async(format!("ws://{}/worker", service.address), stream)
                .await
                .unwrap();
        let mut params =
            json!({ "name": name, "tags": [], "jobs": 2, "memory": 4 * GIB, "machine": load, "host": name });
        params["abilities"] = json!(["can:frames", "can:sections"]);
        let mut outgoing = json!({ "id": 0, "method": "hello", "params": params });
        let ((load, reported), jobs) = (watch::channel(load), Arc::new(AtomicUsize::new(0)));
        let count = Arc::clone(&jobs);
        tokio::spawn(async move {
            let mut beat = tokio::time::interval(Duration::from_millis(200));
            loop {
                outgoing["jsonrpc"] = "2.0".into();
                let _ = socket.send(Message::text(outgoing.to_string())).await;
                outgoing = loop {
                    let text = tokio::select! {
                        _ = beat.tick() => break json!({ "method": "beat", "params": *reported.borrow() }),
                        received = socket.next() => match received {
                            Some(Ok(Message::Text(text))) => text,
                            _ => return,
                        },
                    };
                    let run: Value = serde_json::from_str(&text).unwrap();
                    if run["method"] == "run" {
                        count.fetch_add(1, Ordering::Relaxed);
                        let hash = &run["params"]["input"]["hash"];
                        let result = json!({ "hash": hash, "size": 1, "media": "image/png", "width": 1, "height": 1, "note": null });
                        break json!({ "id": run["id"], "result": result });
                    }
                };
            }
        });
        Reporter { load, jobs }
    }

    fn take_count(&self) -> usize {
        self.jobs.swap(0, Ordering::Relaxed)
    }
}

async fn sixty_jobs(client: &Client) {
    let id = workload(client, "invert").await.workload_id;
    for seed in 0..60 {
        upload(client, &id, &png(&raster(9, 9, seed))).await;
    }
    assert_eq!(completed(client, &id).await.filtered_images.len(), 60);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_idle_worker_gets_the_jobs_also_when_the_two_change_places() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let (full, mut idle) = (load(100, 10 << 20), load(2, 7 * GIB));
    idle["gpus"] = json!([{ "name": "a graphics card", "busy": 0 }]);
    let first = Reporter::connect(&service, "first", full.clone()).await;
    sixty_jobs(&ann).await;
    assert_eq!(first.take_count(), 60, "a busy worker is better than none");

    let second = Reporter::connect(&service, "second", idle.clone()).await;
    workers_are(&ann, 2).await;
    sixty_jobs(&ann).await;
    let counts = (first.take_count(), second.take_count());
    println!("busy and idle: {counts:?}");
    assert!(counts.1 >= 48, "{counts:?}");

    first.load.send(idle).unwrap();
    second.load.send(load(100, 7 * GIB)).unwrap();
    until("the new reports", async || {
        let workers = &json(&ann, "/status").await["workers"];
        (workers[0]["cpu"] == 2 && workers[1]["cpu"] == 100).then_some(())
    })
    .await;
    sixty_jobs(&ann).await;
    let counts = (first.take_count(), second.take_count());
    println!("idle and busy: {counts:?}");
    assert!(counts.0 >= 48, "{counts:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_workload_with_tags_says_that_it_waits_and_goes_only_to_their_worker() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let other = Reporter::connect(&service, "other", load(0, 7 * GIB)).await;
    let _half = service.worker("half", &["--tags", "gpu"]);
    workers_are(&ann, 2).await;
    let id = order(&ann, json!({ "filter": "invert", "tags": ["gpu", "big"] })).await;
    let path = format!("/workloads/{id}");
    for _ in 0..2 {
        assert_eq!(json(&ann, &path).await["waiting_for"], "a worker with the tag big and the tag gpu");
        upload(&ann, &id, &png(&raster(9, 9, 1))).await;
    }
    worked_on(&ann, &workload(&ann, "invert").await.workload_id, &png(&raster(9, 9, 1))).await;
    other.take_count();
    assert_eq!(json(&ann, &path).await["status"], "scheduling");
    let _whole = service.worker("whole", &["--tags", "Big, GPU"]);
    assert_eq!(completed(&ann, &id).await.filtered_images.len(), 2);
    let state = json(&ann, &format!("{path}?ids=false")).await;
    assert_eq!(
        [&state["waiting_for"], &state["done"], &state["filtered_images"]],
        [&Value::Null, &json!(2), &json!([])]
    );
    assert_eq!(other.take_count(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_that_is_too_old_is_refused_by_name() {
    let service = Service::start(0, &[]);
    let stream = tokio::net::TcpStream::connect(&service.address).await.unwrap();
    let dialled = tokio_tungstenite::client_async(format!("ws://{}/worker", service.address), stream).await;
    let mut socket = dialled.unwrap().0;

    let mut params =
        json!({ "name": "attic", "tags": [], "jobs": 2, "memory": GIB, "machine": load(0, GIB) });
    params["abilities"] = json!(["can:frames"]);
    let hello = json!({ "jsonrpc": "2.0", "id": 0, "method": "hello", "params": params });
    socket.send(Message::text(hello.to_string())).await.unwrap();

    let answer: Value =
        serde_json::from_str(socket.next().await.unwrap().unwrap().to_text().unwrap()).unwrap();
    assert_eq!(answer["error"]["message"], "the worker attic is too old; upgrade its calotype-lab");
    assert!(!matches!(socket.next().await, Some(Ok(Message::Text(_)))), "the connection ends");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_background_waits_for_a_worker_that_has_memory_for_it() {
    let service = Service::start(0, &[]);
    let (ann, picture) = (service.login("ann").await, png(&raster(9, 9, 1)));
    let waiting_for = async |id: &str| json(&ann, &format!("/workloads/{id}")).await["waiting_for"].clone();
    let small = Reporter::connect(&service, "small", load(0, 1 << 20)).await;
    workers_are(&ann, 1).await;

    let beach = png(&raster(400, 400, 1));
    let id = workload_with_file(&ann, "background:beach.png", &beach).await.unwrap().workload_id;
    upload(&ann, &id, &picture).await;
    assert_eq!(waiting_for(&id).await, "a worker with 2.0 MB of memory for jobs");
    small.load.send(load(0, GIB)).unwrap();
    completed(&ann, &id).await;
    assert_eq!(small.take_count(), 1);
}

/// A job that runs until the test lets it end.
struct HeldJob {
    folder: tempfile::TempDir,
    workload: String,
    file: String,
}

impl HeldJob {
    async fn add(client: &Client) -> HeldJob {
        let workload = order(client, json!({ "filter": "algorithm:hold" })).await;
        let file = upload(client, &workload, &png(&raster(9, 9, 1))).await.image_id;
        HeldJob { folder: tempfile::tempdir().unwrap(), workload, file }
    }

    fn option(&self) -> String {
        let script = r#": >"$0/begun"; while [ -e "$0" ] && [ ! -e "$0/go" ]; do command -p sleep 0.05; done; command -p cp "$1" "$2""#;
        format!("--algorithm=hold=sh -c '{script}' {} {{input}} {{output}}", self.folder.path().display())
    }

    async fn has_begun(&self) {
        until("the job's start", async || std::fs::remove_file(self.folder.path().join("begun")).ok()).await;
    }

    async fn assert_ends_well(&self, client: &Client) {
        std::fs::write(self.folder.path().join("go"), "").unwrap();
        let done = completed(client, &self.workload).await;
        assert_eq!((done.filtered_images.len(), done.failed), (1, 0));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_killed_worker_costs_an_attempt_and_what_was_given_up_can_be_tried_again() {
    let service = Service::start(0, &[]);
    let (ann, ben) = (service.login("ann").await, service.login("ben").await);
    let job = HeldJob::add(&ann).await;
    // It is taken again after each of these, though it has only three attempts.
    for signal in ["INT", "TERM", "KILL", "INT", "KILL", "TERM", "KILL"] {
        let mut worker = service.worker("one", &[&job.option()]);
        job.has_begun().await;
        worker.signal(signal);
        assert_eq!(worker.0.wait().unwrap().success(), signal != "KILL");
    }
    let _worker = service.worker("last", &[&job.option()]);
    assert_eq!(completed(&ann, &job.workload).await.failed, 1);

    let retry = format!("/files/{}/retry", job.file);
    assert_eq!(ben.post(&retry, "text/plain", b"").await.err().unwrap().code, messages::Code::NotFound);
    ann.post(&retry, "text/plain", b"").await.unwrap();
    job.has_begun().await;
    ann.send("DELETE", &format!("/workloads/{}", job.workload), &[], b"").await.unwrap();
    for _ in 0..2 {
        ann.post(&format!("/workloads/{}/retry", job.workload), "text/plain", b"").await.unwrap();
    }
    job.assert_ends_well(&ann).await;
    assert!(
        String::from_utf8(crate::service::bytes(&ann, "/metrics").await)
            .unwrap()
            .contains("\ncalotype_jobs_dead 0\n")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_service_that_is_killed_or_ended_costs_no_attempt() {
    let folder = tempfile::tempdir().unwrap();
    let start = || Service::at(&folder.path().join("data"), tempfile::tempdir().unwrap(), 0, &[]);
    let mut service = start();
    let job = HeldJob::add(&service.login("ann").await).await;
    // Two attempts are gone, so any further one would be its last.
    for _ in 0..2 {
        let worker = service.worker("one", &[&job.option()]);
        job.has_begun().await;
        drop(worker);
    }
    for signal in ["KILL", "TERM"] {
        let _worker = service.worker("one", &[&job.option()]);
        job.has_begun().await;
        service.process.signal(signal);
        service.process.0.wait().unwrap();
        service = start();
    }
    let _worker = service.worker("last", &[&job.option()]);
    job.assert_ends_well(&service.login("ann").await).await;
}
