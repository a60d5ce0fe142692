//! Reading off the loop. A pass over a large album takes long, and while the loop makes it, nothing arrives and nothing is sent.
//! So commands read a *snapshot* of the node on another thread ([`Handle::read`]).

use std::time::{Duration, Instant};

use messages::Failure;

use super::slot::slot;
use super::{Handle, Node};

/// Work that takes longer has freed enough memory to be worth giving back.
const LONG_WORK: Duration = Duration::from_millis(100);

impl Handle {
    /// Like [`Handle::with`], for a closure that only reads and may take long. It gets the albums, files, names, devices and
    /// purges as they are now. Connections, codes, stages, audits and counters are empty there.
    pub async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Node) -> T + Send + 'static,
    ) -> Result<T, Failure> {
        Ok(self.take_snapshot().await?.read(read).await)
    }

    async fn take_snapshot(&self) -> Result<Snapshot, Failure> {
        self.with(|node| node.snapshot()).await
    }
}

/// A command takes one by itself if it must read the node as it was in the very turn in which the command changed it.
pub struct Snapshot(pub(super) Box<Node>);

impl Snapshot {
    /// As [`Handle::read`].
    pub async fn read<T: Send + 'static>(self, read: impl FnOnce(&Node) -> T + Send + 'static) -> T {
        let (slot_to_fill, result) = slot();
        self.call(Box::new(move |node| slot_to_fill.fill(read(node)))).await;
        result.take().expect("the closure was called")
    }

    /// A function of its own, because `read` is compiled anew for each closure.
    async fn call(self, read: Reader) {
        crate::blobs::blocking(move || releasing_memory(move || read(&self.0))).await;
    }
}

type Reader = Box<dyn FnOnce(&Node) + Send>;

/// Does some work, and if that was long, gives the memory that it has freed back to the system.
pub(crate) fn releasing_memory<T>(work: impl FnOnce() -> T) -> T {
    let began = Instant::now();
    let result = work();
    if began.elapsed() > LONG_WORK {
        platform::process::release_free_memory();
    }
    result
}
