//! Removes from the job service what a command has left there, however the command ends.

use std::time::Duration;

use messages::{Code, Failure};
use tokio::runtime::{Builder, Handle, RuntimeFlavor};
use tokio::time::timeout;

use crate::{Client, NO_BODY, NO_HEADERS, Result, Session};

/// How long a command that is ending waits for the service. The user may just have pressed Ctrl-C.
const CLEANUP_TIMEOUT: Duration = Duration::from_secs(3);

/// The duty to remove a workload. A command that ends in order calls [`Cleanup::run`].
///
/// After Ctrl-C a command is dropped where it waits, and the process may end right afterwards. A task would not get to run then. So
/// dropping this value sends the request itself, and blocks until the service has answered, for at most three seconds.
pub struct Cleanup {
    session: Session,
    /// What to delete. `None` once that was tried.
    path: Option<String>,
}

impl Cleanup {
    pub(crate) fn new(session: Session, path: String) -> Cleanup {
        Cleanup { session, path: Some(path) }
    }

    /// Cancels the rest of the work, and removes the workload with its pictures.
    pub async fn run(mut self) -> Result<()> {
        let Some(path) = &self.path else { return Ok(()) };
        let outcome = delete(&self.session.client(), path).await;

        // Only now, since this future can be dropped too.
        self.path = None;
        outcome
    }
}

impl Drop for Cleanup {
    fn drop(&mut self) {
        let Some(path) = self.path.take() else { return };
        let client = self.session.client();

        // Nobody is left to hear of a failure. The service removes an abandoned workload by itself, a day later.
        let thread = std::thread::Builder::new().spawn(move || delete_in_own_runtime(client, &path));
        let Ok(thread) = thread else { return };
        let wait = || drop(thread.join());

        // `block_in_place` lets other threads take over this one's tasks. It panics in a runtime that has no other threads.
        match Handle::try_current().map(|runtime| runtime.runtime_flavor()) {
            Ok(RuntimeFlavor::MultiThread) => tokio::task::block_in_place(wait),
            _ => wait(),
        }
    }
}

/// The command's own runtime may be shutting down, and the connections of `old_client` with it. So neither is used.
fn delete_in_own_runtime(old_client: Client, path: &str) -> Option<()> {
    let client = Client::new(&old_client.base_url).ok()?.with_token(old_client.token?);
    let runtime = Builder::new_current_thread().enable_all().build().ok()?;
    let outcome = runtime.block_on(delete(&client, path));

    // Dropping the runtime would wait for a name lookup that hangs.
    runtime.shutdown_background();
    outcome.ok()
}

pub(crate) async fn delete(client: &Client, path: &str) -> Result<()> {
    match timeout(CLEANUP_TIMEOUT, client.send("DELETE", path, NO_HEADERS, NO_BODY)).await {
        Ok(answer) => answer.map(drop),
        Err(_) => {
            let message = format!("the service at {} does not answer in time", client.address());
            Err(Failure::new(Code::Unreachable, message, "its web page can remove the pictures"))
        }
    }
}
