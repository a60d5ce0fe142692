//! Reading off the loop. A pass over a large album takes long, and while the loop makes it, nothing arrives and nothing is sent.
//! So commands read a *snapshot* of the node on another thread ([`Handle::read_snapshot`]).

use std::time::{Duration, Instant};

use messages::Failure;

use super::{Handle, Snapshot};
use crate::common::AnyResult;

/// Work that takes longer has freed enough memory to be worth giving back.
const LONG_WORK: Duration = Duration::from_millis(100);

impl Handle {
    /// Like [`Handle::with`], for a closure that only reads and may take long. It gets the albums, files, names, devices and
    /// purges as they are now.
    ///
    /// ```no_run
    /// # async fn example(handle: node::run::Handle) {
    /// let album_count = handle.read_snapshot(|node| node.engine.albums().count()).await;
    /// let is_online = handle.with(|node| node.net.is_some()).await;
    /// let uses_dht = handle.with(|node| node.searches_internet()).await;
    /// # }
    /// ```
    ///
    /// Links, codes, stages, audits and counters are only on the loop. A snapshot does not have their fields:
    ///
    /// ```compile_fail,E0609
    /// # async fn example(handle: node::run::Handle) {
    /// let is_online = handle.read_snapshot(|node| node.net.is_some()).await;
    /// # }
    /// ```
    ///
    /// It does not have the methods that read them either:
    ///
    /// ```compile_fail,E0599
    /// # async fn example(handle: node::run::Handle) {
    /// let uses_dht = handle.read_snapshot(|node| node.searches_internet()).await;
    /// # }
    /// ```
    pub async fn read_snapshot<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Snapshot) -> T + Send + 'static,
    ) -> Result<T, Failure> {
        let result = self.call_with_snapshot(Box::new(move |node| AnyResult::new(read(node)))).await?;
        Ok(result.into_inner())
    }

    /// A function of its own, because `read_snapshot` is compiled anew for each closure.
    async fn call_with_snapshot(&self, read: Reader) -> Result<AnyResult, Failure> {
        let snapshot = self.with(|node| Box::new(node.snapshot())).await?;
        Ok(snapshot.call(read).await)
    }
}

impl Snapshot {
    /// Calls a closure with this snapshot on another thread. The box keeps the futures of commands small.
    pub async fn read_off_loop<T: Send + 'static>(
        self: Box<Self>,
        read: impl FnOnce(&Snapshot) -> T + Send + 'static,
    ) -> T {
        self.call(Box::new(move |node| AnyResult::new(read(node)))).await.into_inner()
    }

    /// A function of its own, because `read_off_loop` is compiled anew for each closure.
    async fn call(self: Box<Self>, read: Reader) -> AnyResult {
        crate::common::blocking(move || releasing_memory(move || read(&self))).await
    }
}

type Reader = Box<dyn FnOnce(&Snapshot) -> AnyResult + Send>;

/// Does some work, and if that was long, gives the memory that it has freed back to the system.
pub(crate) fn releasing_memory<T>(work: impl FnOnce() -> T) -> T {
    let began = Instant::now();
    let result = work();
    if began.elapsed() > LONG_WORK {
        platform::process::release_free_memory();
    }
    result
}
