//! The background tasks of the features that are built on the node. Each feature has its own, and the program hands the list of all
//! to [`crate::start`].

use futures_util::future::BoxFuture;
use tokio::task::{JoinHandle, JoinSet};

use crate::run::Handle;

/// Work that a node does without being asked.
#[derive(Clone, Copy)]
pub enum BackgroundTask {
    /// The start waits for it, so it has to be quick. These run in the order of the list, and perhaps with only one album loaded.
    AtStart(fn(Handle) -> BoxFuture<'static, ()>),
    /// Begins after all of those, once all albums are loaded. It is dropped when the node stops.
    Chore(fn(Handle) -> BoxFuture<'static, ()>),
}

/// Does the work of the start, and returns the task that runs the chores.
pub(crate) async fn start(handle: Handle, tasks: Vec<BackgroundTask>) -> JoinHandle<()> {
    let mut chores = Vec::new();
    for task in tasks {
        match task {
            BackgroundTask::AtStart(run) => run(handle.clone()).await,
            BackgroundTask::Chore(run) => chores.push(run),
        }
    }

    platform::tasks::spawn(async move {
        if handle.wait_for_whole_home().await.is_ok() {
            keep_running(chores.iter().map(|run| run(handle.clone())).collect()).await;
        }
    })
}

/// Holds tasks until all have ended. Dropping the future stops them.
pub(crate) async fn keep_running(mut tasks: JoinSet<()>) {
    while tasks.join_next().await.is_some() {}
}
