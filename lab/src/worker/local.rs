//! The workers that `calotype-lab serve` starts on its own machine. Each is this same program, run as `calotype-lab
//! worker`, and is started again whenever it ends. They end with the service.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use futures_util::future::join_all;
use messages::Secret;

use super::TOKEN_VARIABLE;
use crate::error::Result;

/// Pause before a worker that has ended is started again.
const RESTART_PAUSE: Duration = Duration::from_secs(1);

/// Keeps `count` workers running on this machine. They are processes that connect like workers elsewhere, so a crash of one harms
/// nobody else. `service` is the address that the service listens on, and `models` the folder of the option `--models`.
/// This returns only with an error.
pub(crate) async fn keep_workers(
    service: SocketAddr,
    count: usize,
    models: Option<&Path>,
    token: &Secret,
) -> Result<()> {
    // A service that listens on all addresses (0.0.0.0) is reached on the loopback address.
    let controller = match service.ip().is_unspecified() {
        true => SocketAddr::from(([127, 0, 0, 1], service.port())),
        false => service,
    };
    let program = std::env::current_exe()?;
    join_all((1..=count).map(|number| keep_worker(&program, controller, number, models, token))).await;
    // With `--workers 0` there is nothing to keep running.
    std::future::pending().await
}

/// Starts a worker, and starts it again whenever it ends.
async fn keep_worker(
    program: &Path,
    controller: SocketAddr,
    number: usize,
    models: Option<&Path>,
    token: &Secret,
) {
    loop {
        let mut command = tokio::process::Command::new(program);
        command.args(["worker", "--controller", &controller.to_string()]);
        command.args(["--worker-name", &format!("local-{number}")]);
        if let Some(models) = models {
            command.arg("--models").arg(models);
        }
        // Not an argument, as other users of the machine can see those.
        command.env(TOKEN_VARIABLE, &token.0);
        // The pipe closes when this process ends in whatever way, and that ends the worker.
        command.arg("--until-stdin-ends").stdin(Stdio::piped()).stdout(Stdio::null());
        // In its own group, so that Ctrl-C reaches only the service. The service then ends the worker.
        command.process_group(0);
        match command.spawn() {
            Ok(mut worker) => {
                // Take the pipe out of the worker: `wait` would close it.
                let _pipe = worker.stdin.take();
                let exit_status = worker.wait().await;
                tracing::warn!("worker local-{number} ended ({exit_status:?}) and is started again");
            }
            Err(error) => tracing::warn!("cannot start a worker: {error}"),
        }
        tokio::time::sleep(RESTART_PAUSE).await;
    }
}
