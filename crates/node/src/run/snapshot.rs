//! Reading off the loop. A pass over a large album takes long, and while the loop makes it, nothing arrives and nothing is sent.
//! So commands read a *snapshot* of the node on another thread ([`Handle::read_snapshot`]).

use std::time::{Duration, Instant};

use messages::Failure;
use tokio::sync::mpsc;

use super::{Handle, Node, Snapshot};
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
        Ok(self.take_snapshot().await?.call(read).await)
    }

    /// Like [`Handle::read_snapshot`], but the closure gets a whole [`Node`], in which all that a snapshot lacks is empty.
    /// It stays for programs that were written against it:
    ///
    /// ```no_run
    /// # use node::run::{Handle, Node};
    /// # async fn example(handle: Handle) {
    /// let user = handle.read(|node: &Node| node.user()).await;
    /// # }
    /// ```
    #[deprecated(note = "use `read_snapshot`, where reading an empty field does not compile")]
    pub async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Node) -> T + Send + 'static,
    ) -> Result<T, Failure> {
        Ok(self.take_snapshot().await?.read_as_node(read).await)
    }

    async fn take_snapshot(&self) -> Result<Box<Snapshot>, Failure> {
        self.with(|node| Box::new(node.snapshot())).await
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

    /// As [`Handle::read`].
    #[deprecated(note = "use `read_off_loop`, where reading an empty field does not compile")]
    pub async fn read<T: Send + 'static>(self, read: impl FnOnce(&Node) -> T + Send + 'static) -> T {
        self.read_as_node(read).await
    }

    async fn read_as_node<T: Send + 'static>(self, read: impl FnOnce(&Node) -> T + Send + 'static) -> T {
        // This node has no loop, so nobody receives from its queues.
        let (net_events, _) = mpsc::channel(1);
        let (peer_inputs, _) = mpsc::channel(1);
        let node = Node::with_idle_loop(self, net_events, peer_inputs);

        crate::common::blocking(move || releasing_memory(move || read(&node))).await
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
