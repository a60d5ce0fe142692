//! The background tasks of features, and when each begins. All are dropped when the node stops.

use messages::Failure;
use platform::tasks::{BoxedFuture, boxed};
use tokio::task::{JoinHandle, JoinSet};
use tracing::Instrument as _;

use crate::run::Handle;

/// Work that a node does without being asked.
#[derive(Clone, Copy)]
pub enum Task {
    /// The start waits for it, so it has to be quick. These run in the order of the features, and perhaps with only one album loaded.
    AtStart(fn(Handle) -> BoxedFuture<()>),
    /// The usual task. It begins after all of those, once all albums are loaded.
    Chore(fn(Handle) -> BoxedFuture<()>),
    /// Something that commands rely on. It prepares once all albums are loaded, and before any request that needs them all is
    /// served. Then the future that it returns runs. A node that [`Handle::start_another`] has started runs only these tasks.
    Service(fn(Handle) -> BoxedFuture<Result<BoxedFuture<()>, Failure>>),
}

/// Gives a task a span, so that the log says which task has written a line.
pub(crate) fn traced<T: 'static>(
    name: &'static str,
    task: impl Future<Output = T> + Send + 'static,
) -> BoxedFuture<T> {
    boxed(boxed(task).instrument(tracing::info_span!(parent: None, "task", name)))
}

/// Each task with the name of its feature.
fn all_tasks(handle: &Handle) -> Vec<(&'static str, Task)> {
    let mut tasks = Vec::new();
    for feature in handle.features.iter() {
        tasks.extend(feature.tasks().into_iter().map(|task| (feature.name(), task)));
    }
    tasks
}

/// Prepares the services, and adds them to `running`.
pub(crate) async fn start_services(handle: &Handle, running: &mut JoinSet<()>) -> Result<(), Failure> {
    for (name, task) in all_tasks(handle) {
        if let Task::Service(prepare) = task {
            let service = traced(name, prepare(handle.clone())).await?;
            running.spawn(traced(name, service));
        }
    }
    Ok(())
}

/// Does the work of the start, and returns the task that runs the chores.
pub(crate) async fn start_tasks(handle: Handle) -> JoinHandle<()> {
    let mut chores = Vec::new();
    for (name, task) in all_tasks(&handle) {
        match task {
            Task::AtStart(run) => traced(name, run(handle.clone())).await,
            Task::Chore(run) => chores.push((name, run)),
            Task::Service(_) => {}
        }
    }

    platform::tasks::spawn(async move {
        if handle.wait_for_whole_home().await.is_ok() {
            let chores = chores.iter().map(|(name, run)| traced(name, run(handle.clone())));
            keep_running(chores.collect()).await;
        }
    })
}

/// Holds tasks until all have ended. Dropping the future stops them.
pub(crate) async fn keep_running(mut tasks: JoinSet<()>) {
    while tasks.join_next().await.is_some() {}
}
