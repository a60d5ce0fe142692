//! The command `calotype-lab serve`: runs the service. It opens the data and listens for HTTP. Then it does four things
//! side by side, until SIGINT or SIGTERM: it serves connections, removes stored bytes that nobody needs any more, fills the
//! folders of `--images`, and keeps worker processes running on this machine.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::ConnectInfo;
use clap::Args;
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use messages::Code;
use platform::disk::{self, Readers, Synced};
use serde_json::json;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::data_location::{DataLocation, OpenedBy};
use crate::error::{self, Result};
use crate::folders::{self, Folders};
use crate::http::{self, TrustLocal};
use crate::state::Lab;
use crate::studio::Studio;
use crate::worker::local::keep_workers;

/// The port that `serve` listens on by default.
pub(crate) const PORT: u16 = 8480;
/// Most connections at once. More have to wait.
const CONNECTIONS_MAX: usize = 2_048;
/// How long a client may take to send the head of a request.
const HEAD_TIMEOUT: Duration = Duration::from_secs(30);
/// When the service is stopped, how long it waits for running requests to end.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
/// How often bytes that nobody needs any more are removed.
const SWEEP_INTERVAL: Duration = Duration::from_secs(600);

/// Run the service
///
/// Nothing else is needed: it keeps its data in one folder and starts a worker on this machine. To use more machines, start
/// `calotype-lab worker` on each. To run several services together, give all of them the same --database.
#[derive(Args)]
#[command(after_help = "Example:
  calotype-lab serve
  calotype-lab serve --http 0.0.0.0:8480 --workers 0
  calotype-lab serve --trust-local=no
  calotype-lab serve --images ~/results
  calotype-lab serve --database postgres://lab@db.local/lab
  calotype-lab serve --database postgres://lab@db.local/lab --bytes s3://pictures")]
pub(crate) struct Serve {
    /// Address to listen on (port 0: any free port)
    #[arg(long, value_name = "ADDRESS", default_value_t = SocketAddr::from(([127, 0, 0, 1], PORT)))]
    http: SocketAddr,
    /// Whether whoever connects from this machine may create accounts, and use songs and be a worker without a token. Behind a
    /// proxy say no, as everybody then connects from this machine
    #[arg(long, value_name = "yes|no", default_value = "yes", ignore_case = true)]
    trust_local: TrustLocal,
    #[command(flatten)]
    location: DataLocation,
    /// Also keep the results as files: a folder in DIR for each workload, with the results under the names of their uploads
    #[arg(long, value_name = "DIR")]
    images: Option<PathBuf>,
    /// How many workers to start on this machine
    #[arg(long, value_name = "N", default_value_t = 1)]
    workers: usize,
    /// Folder with your own models for taking songs apart (docs/lab/sound.md), for the workers on this machine
    #[arg(long, value_name = "FOLDER")]
    models: Option<PathBuf>,
    /// How long to keep trying a job at which all workers fail (0: its three rounds follow each other without a pause)
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration, default_value = "1m")]
    retry_time: Duration,
    /// File to write when the service is ready, with its address and process id as JSON
    #[arg(long, value_name = "FILE")]
    ready_file: Option<PathBuf>,
}

impl Serve {
    pub(crate) async fn run(self) -> Result<()> {
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut terminate = signal(SignalKind::terminate())?;
        // This loads the user's models for songs only to check them, as nobody sees the errors of the workers started below.
        drop(Studio::new(self.models.as_deref()).await?);
        let (mut lab, location) = self.location.open(OpenedBy::Service).await?;
        lab.folders = self.images.map(Folders::open).transpose()?.map(Arc::new);
        lab.retry_time = self.retry_time;
        let listener = TcpListener::bind(self.http).await.map_err(|error| {
            let hint = "another program may be using the port; for any free port, use --http 127.0.0.1:0";
            error::new(Code::Unreachable, format!("cannot listen on {}: {error}", self.http), hint)
        })?;
        let address = listener.local_addr()?;
        if let Some(file) = &self.ready_file {
            write_ready_file(file, address)?;
        }
        let ip = address.ip().to_canonical();
        let trust_local =
            if ip.is_loopback() || ip.is_unspecified() { self.trust_local } else { TrustLocal::No };
        // In one write, as a script may close the pipe after the first line.
        let message = start_message(address, &location, trust_local);
        print!("{message}");

        let router = http::router(lab.clone(), trust_local);
        let connections = TaskTracker::new();
        let workers = keep_workers(address, self.workers, self.models.as_deref(), &lab.own_workers_token);
        tokio::select! {
            () = accept_connections(listener, router, &connections, &lab.stopping) => {}
            () = sweep_now_and_then(&lab) => {}
            () = folders::keep_up_to_date(&lab) => {}
            failure = workers => return failure,
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
        lab.stopping.cancel();
        connections.close();
        let _ = tokio::time::timeout(SHUTDOWN_TIMEOUT, connections.wait()).await;
        Ok(())
    }
}

/// Says where the service is, and whom it trusts.
fn start_message(address: SocketAddr, location: &str, trust_local: TrustLocal) -> String {
    let mut message = format!("calotype-lab is ready: http://{address} (data: {location})\n");
    message += match trust_local {
        TrustLocal::Yes => concat!(
            "  it trusts whoever connects from this computer: they can create accounts, and use songs and be workers without a token\n",
            "  behind a proxy that is everybody: turn it off with --trust-local=no\n",
        ),
        TrustLocal::No => concat!(
            "  it trusts nobody without a password or a token, not even on this computer\n",
            "  make them with `calotype-lab user add NAME` and `calotype-lab user worker-token`\n",
        ),
    };
    if !address.ip().is_loopback() {
        message +=
            "  connections from other computers are not encrypted: use it only in a network that you trust\n";
    }
    message
}

/// Writes the ready file. It is renamed into place, so that whoever waits for it never sees half of it.
fn write_ready_file(file: &Path, address: SocketAddr) -> Result<()> {
    let text = json!({ "http": address.to_string(), "pid": std::process::id() }).to_string();
    Ok(disk::write_whole(file, (text + "\n").as_bytes(), Readers::Usual, Synced::Nothing)?)
}

/// Accepts connections and serves each in a task.
async fn accept_connections(
    listener: TcpListener,
    router: axum::Router,
    connections: &TaskTracker,
    stopping: &CancellationToken,
) {
    let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let Ok(permit) = permits.clone().acquire_owned().await else { return };
        let (stream, client) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!("{error}");
                // The process probably has too many open files. Wait for some connections to close.
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            }
        };
        let _ = stream.set_nodelay(true);
        let router = TowerToHyperService::new(router.clone());
        let service = service_fn(move |request: hyper::Request<hyper::body::Incoming>| {
            let mut request = request.map(Body::new);
            // By the client's address the routes tell whether a request comes from this machine.
            request.extensions_mut().insert(ConnectInfo(client));
            router.call(request)
        });
        let mut http = http1::Builder::new();
        http.timer(TokioTimer::new()).header_read_timeout(HEAD_TIMEOUT);
        let connection = http.serve_connection(TokioIo::new(stream), service).with_upgrades();
        let stopping = stopping.clone();
        connections.spawn(async move {
            let mut connection = std::pin::pin!(connection);
            let ended = match stopping.run_until_cancelled(connection.as_mut()).await {
                Some(ended) => ended,
                // Closes it at once if it only waits for another request.
                None => {
                    connection.as_mut().graceful_shutdown();
                    connection.await
                }
            };
            if let Err(error) = ended {
                tracing::debug!("{error}");
            }
            drop(permit);
        });
    }
}

/// Removes bytes that nobody needs any more, every [`SWEEP_INTERVAL`].
async fn sweep_now_and_then(lab: &Lab) {
    loop {
        tokio::time::sleep(SWEEP_INTERVAL).await;
        match lab.sweep().await {
            Ok(0) => {}
            Ok(count) => tracing::info!("removed {count} files that no picture names"),
            Err(error) => tracing::warn!("{}", error.0),
        }
    }
}
