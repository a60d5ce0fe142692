//! Helpers: a service for one test, its workers, and pictures.

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use codec::{Media, Metadata};
use filters::{Channels, Raster, Recipe, Samples};
use lab_client::{Client, Image, Workload, WorkloadStatus};
use messages::Secret;

use crate::output::Capture as _;

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_calotype-lab");
/// How long a test waits for anything.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

/// Today's program, or that of a release while it is being recorded (`released.rs`).
fn program() -> String {
    std::env::var("CALOTYPE_RECORD_LAB").unwrap_or_else(|_| PROGRAM.to_owned())
}

/// A process that is killed when this is dropped.
pub(crate) struct Running(pub Child);

impl Running {
    pub(crate) fn signal(&self, name: &str) {
        let done = Command::new("sh").args(["-c", &format!("kill -{name} {}", self.0.id())]).status();
        assert!(done.unwrap().success());
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub(crate) struct Service {
    pub process: Running,
    pub address: String,
    folder: tempfile::TempDir,
}

impl Service {
    /// Starts a service with this many workers, and more arguments for `serve`.
    pub(crate) fn start(workers: usize, words: &[&str]) -> Service {
        Service::with(&[], workers, words)
    }

    /// The same with variables in its environment.
    pub(crate) fn with(environment: &[(&str, String)], workers: usize, words: &[&str]) -> Service {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        Service::run(environment, &data, folder, workers, words)
    }

    /// Starts a service with its data in a folder that is kept when it ends.
    pub(crate) fn at(data: &Path, folder: tempfile::TempDir, workers: usize, words: &[&str]) -> Service {
        Service::run(&[], data, folder, workers, words)
    }

    fn run(
        environment: &[(&str, String)],
        data: &Path,
        folder: tempfile::TempDir,
        workers: usize,
        words: &[&str],
    ) -> Service {
        let ready = folder.path().join("ready");
        let http: &[&str] = if words.contains(&"--http") { &[] } else { &["--http", "127.0.0.1:0"] };
        // No test waits a minute for a job to be given up. A release that is being recorded may not know this option.
        let retries_soon = program() == PROGRAM && !words.contains(&"--retry-time");
        let retry_time: &[&str] = if retries_soon { &["--retry-time", "400ms"] } else { &[] };
        // `a_full_disk_refuses_and_loses_nothing` limits the size of files. The signal for that is ignored, so that the service
        // gets an error as on a full disk, and is not killed.
        let process = Command::new("sh")
            .args(["-c", r#"trap '' XFSZ; exec "$0" "$@""#, &program()])
            .arg("serve")
            .args(http)
            .args(retry_time)
            .args(["--workers", &workers.to_string(), "--ready-file"])
            .arg(&ready)
            .arg("--data")
            .arg(data)
            .args(words)
            .envs(environment.iter().map(|(name, value)| (name, value)))
            .stdout(Stdio::null())
            .capture_errors()
            .spawn();
        let mut process = Running(process.unwrap());
        let started = Instant::now();
        while !ready.exists() {
            assert!(process.0.try_wait().unwrap().is_none(), "it ended");
            assert!(started.elapsed() < PATIENCE);
            std::thread::sleep(Duration::from_millis(5));
        }
        let ready: serde_json::Value = serde_json::from_slice(&std::fs::read(ready).unwrap()).unwrap();
        Service { process, address: ready["http"].as_str().unwrap().to_owned(), folder }
    }

    pub(crate) fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Runs a statement in the SQLite of a service that was not given a folder for its data.
    pub(crate) fn query(&self, statement: &str) -> Vec<jobs::Row> {
        query(&self.path().join("data"), statement)
    }

    pub(crate) fn worker(&self, name: &str, words: &[&str]) -> Running {
        // A worker that is killed may leave temporary files behind.
        Running(worker_command(&self.address, name, words).env("TMPDIR", self.path()).spawn().unwrap())
    }

    pub(crate) async fn login(&self, name: &str) -> Client {
        Client::new(&self.address).unwrap().login(name, &Secret("a password".into())).await.unwrap()
    }
}

/// Runs a statement in the SQLite of this data folder.
pub(crate) fn query(data: &Path, statement: &str) -> Vec<jobs::Row> {
    let db = jobs::Sqlite::open(&data.join("lab.db"), Arc::new(|| 0), Arc::new(|_| ())).unwrap();
    (&db as &dyn jobs::Db).run(|sql| sql.query(statement, &[])).unwrap()
}

pub(crate) fn worker(address: &str, name: &str, words: &[&str]) -> Running {
    Running(worker_command(address, name, words).spawn().unwrap())
}

pub(crate) fn worker_command(address: &str, name: &str, words: &[&str]) -> Command {
    let mut command = Command::new(program());
    command.args(["worker", "--controller", address, "--worker-name", name]).args(words);
    command.stdout(Stdio::null()).stderr(Stdio::null());
    command
}

/// A picture. Each seed gives another one.
pub(crate) fn raster(width: u32, height: u32, seed: u32) -> Raster {
    let sample = |i: u32| {
        let (x, y) = (i / 3 % width, i / 3 / width);
        (x * 180 / width + y * 40 / height + (i.wrapping_mul(2_654_435_761) ^ seed) % 23 + i % 3 * 9) as u8
    };
    let samples = (0..width * height * 3).map(sample).collect();
    Raster::new(width, height, Channels::Rgb, Samples::U8(samples)).unwrap()
}

pub(crate) fn png(raster: &Raster) -> Vec<u8> {
    codec::encode_as(Media::Png, raster, &Metadata::default()).unwrap().bytes
}

pub(crate) fn decoded(file: &[u8]) -> Raster {
    codec::decode(file, &codec::Limits::default()).unwrap().raster
}

pub(crate) fn filtered(raster: &Raster, recipe: &str) -> Raster {
    let recipe: Recipe = recipe.parse().unwrap();
    recipe.apply(raster, &mut |_| std::ops::ControlFlow::Continue(())).unwrap()
}

/// A multipart form as classic clients write it: first the texts, then the file without a Content-Type.
pub(crate) fn form(workload: &str, file: &[u8]) -> (String, Vec<u8>) {
    let mut body = Vec::new();
    for (name, text) in [("workload_id", workload), ("type", "original")] {
        body.extend(
            format!("--edge\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{text}\r\n").bytes(),
        );
    }
    body.extend(b"--edge\r\nContent-Disposition: form-data; name=\"data\"; filename=\"frame.png\"\r\n\r\n");
    body.extend(file);
    body.extend(b"\r\n--edge--\r\n");
    ("multipart/form-data; boundary=edge".to_owned(), body)
}

pub(crate) async fn workload(client: &Client, filter: &str) -> Workload {
    let body = serde_json::json!({ "filter": filter, "workload_name": "test" }).to_string();
    client.post("/workloads", "application/json", body.as_bytes()).await.unwrap().json().await.unwrap()
}

/// Creates a workload with these fields, and returns its id.
pub(crate) async fn order(client: &Client, fields: serde_json::Value) -> String {
    let answer = client.post("/workloads", "application/json", fields.to_string().as_bytes()).await.unwrap();
    answer.json::<Workload>().await.unwrap().workload_id
}

pub(crate) async fn json(client: &Client, path: &str) -> serde_json::Value {
    client.get(path).await.unwrap().json().await.unwrap()
}

/// Waits until this many workers are connected.
pub(crate) async fn workers_are(client: &Client, count: usize) {
    let line = format!("\ncalotype_workers {count}\n");
    until("the workers", async || {
        String::from_utf8_lossy(&bytes(client, "/metrics").await).contains(&line).then_some(())
    })
    .await;
}

/// Uploads a file, and returns its record when the work on it has ended.
pub(crate) async fn worked_on(client: &Client, workload: &str, file: &[u8]) -> lab_client::File {
    let id = upload(client, workload, file).await.image_id;
    completed(client, workload).await;
    client.get(&format!("/files/{id}")).await.unwrap().json().await.unwrap()
}

/// An address for a program that cannot choose a free port: one is held at 127.0.0.1, and the program takes it at another
/// address of this machine.
pub(crate) fn reserved_address() -> (std::net::TcpListener, std::net::SocketAddr) {
    let held = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = ([127, 0, 0, 80], held.local_addr().unwrap().port()).into();
    (held, address)
}

/// Makes `NAME.crt` and `NAME.key` in a folder, as the manuals of PostgreSQL and nginx do. `words` are for `openssl req`.
pub(crate) fn make_certificate(folder: &Path, name: &str, words: &str) {
    let words = format!(
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {name}.key -out {name}.crt {words}"
    );
    let made = Command::new("openssl").args(words.split(' ')).current_dir(folder).output().unwrap();
    assert!(made.status.success(), "{made:?}");
}

pub(crate) async fn upload(client: &Client, workload: &str, file: &[u8]) -> Image {
    let (kind, body) = form(workload, file);
    client.post("/images", &kind, &body).await.unwrap().json().await.unwrap()
}

/// Calls `ask` until it returns something.
pub(crate) async fn until<T>(what: &str, mut ask: impl AsyncFnMut() -> Option<T>) -> T {
    let started = Instant::now();
    loop {
        if let Some(it) = ask().await {
            return it;
        }
        assert!(started.elapsed() < PATIENCE, "{what} did not come");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

pub(crate) async fn completed(client: &Client, id: &str) -> Workload {
    let path = format!("/workloads/{id}");
    until("the end of the workload", async || {
        // Ignore errors: the database may be restarting.
        let answer = client.get(&path).await.ok()?;
        let workload: Workload = answer.json().await.ok()?;
        (workload.status == WorkloadStatus::Completed).then_some(workload)
    })
    .await
}

pub(crate) async fn bytes(client: &Client, path: &str) -> Vec<u8> {
    client.get(path).await.unwrap().bytes().await.unwrap()
}
