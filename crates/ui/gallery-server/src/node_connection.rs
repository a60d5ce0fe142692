//! The gallery's connection to the node, the running peer that has the albums.
//!
//! The node runs in this process or in another one, such as a prompt. That other process may end while the gallery goes on. Then
//! the first request that fails connects to a new node or starts one, and is sent again.

use std::sync::Arc;

use cli::api::Asking;
use tokio::sync::{Mutex, Notify, RwLock};
use tokio_util::sync::CancellationToken;

use cli::api::{Access, Code, Failure, Progress, Reply, Request, Result};
use cli::control::{Control, was_ending};
use cli::host::Host;
use cli::settings::Settings;
use cli::ui::Ui;

pub(crate) struct NodeConnection {
    shared: Arc<Shared>,
    /// Who asks. Requests that need more are refused.
    sender: Access,
}

struct Shared {
    settings: Settings,
    /// Sends requests to the present node. It is a copy of that in `host`, so that requests need not wait for that lock.
    control: parking_lot::RwLock<Control>,
    /// Knows whether the node runs in this process, and if so owns it. `None` if it only follows, or is closed.
    host: RwLock<Option<Host>>,
    /// Held while a request looks for a new node. Other requests wait for the result instead of looking too.
    replacement: Mutex<()>,
    /// Notified when another node was found, or that of this process is to pause.
    node_changed: Notify,
}

impl NodeConnection {
    /// Connects to the running node, or starts one.
    pub(crate) async fn open(settings: Settings) -> Result<Self> {
        let host = Host::open(&settings).await?;
        host.keep_export_folder(&settings);
        Ok(Self::new(host.control.clone(), Some(host), settings))
    }

    /// Uses whichever node the home has, and never starts one.
    pub(crate) fn follow(settings: Settings) -> Self {
        Self::new(Control::for_home(&settings.home.value), None, settings)
    }

    fn new(control: Control, host: Option<Host>, settings: Settings) -> Self {
        let shared = Shared {
            settings,
            control: parking_lot::RwLock::new(control),
            host: RwLock::new(host),
            replacement: Mutex::new(()),
            node_changed: Notify::new(),
        };
        NodeConnection { shared: Arc::new(shared), sender: Access::Terminal }
    }

    /// The same connection, for the requests of another sender.
    pub(crate) fn for_sender(&self, sender: Access) -> Self {
        NodeConnection { shared: self.shared.clone(), sender }
    }

    pub(crate) fn settings(&self) -> &Settings {
        &self.shared.settings
    }

    pub(crate) fn control(&self) -> Control {
        self.shared.control.read().clone()
    }

    /// Sends a request that the node answers at once. If the node has ended, the request goes to its successor.
    ///
    /// Fails with the node's failure, or like [`Host::open`] if there is no node.
    pub(crate) async fn ask<C: Asking>(&self, command: C) -> Result<C::Reply> {
        self.ask_any(command.into()).await?.take()
    }

    pub(crate) async fn ask_any(&self, request: Request) -> Result<Reply> {
        self.sender.require(request.access())?;
        let answer = self.control().ask_at_once(request.clone()).await;
        let is_lost = matches!(&answer, Err(failure) if failure.code == Code::Unreachable);
        if is_lost && self.replace_lost_node().await? {
            return self.control().ask_at_once(request).await;
        }
        answer
    }

    /// Sends a request that may take long. After `stop` is cancelled, the node ends the work early and replies how far it got.
    /// If the node was ending and had not begun the request, it goes to the next node.
    ///
    /// Fails like [`NodeConnection::ask`].
    pub(crate) async fn ask_with_progress<C: Asking>(
        &self,
        command: C,
        stop: &CancellationToken,
        progress: impl FnMut(&Progress),
    ) -> Result<C::Reply> {
        self.ask_any_with_progress(command.into(), stop, progress).await?.take()
    }

    async fn ask_any_with_progress(
        &self,
        request: Request,
        stop: &CancellationToken,
        mut progress: impl FnMut(&Progress),
    ) -> Result<Reply> {
        self.sender.require(request.access())?;
        let answer = self.control().ask_until(request.clone(), stop, &mut progress).await;
        let is_lost = matches!(&answer, Err(failure) if was_ending(failure));
        if is_lost && self.replace_lost_node().await? {
            return self.control().ask_until(request, stop, progress).await;
        }
        answer
    }

    /// Looks for a new node if the old one does not answer. Returns whether there is a new one, and fails if there is none at all.
    pub(crate) async fn replace_lost_node(&self) -> Result<bool> {
        let _lock = self.shared.replacement.lock().await;
        if self.control().is_reachable().await {
            return Ok(false);
        }
        // A node in this process is not replaced: if it ends, the gallery ends too.
        if self.shared.host.read().await.as_ref().is_none_or(Host::is_own) {
            return Err(Failure::new(Code::Unreachable, "no calotype runs here now", "start it again"));
        }
        self.open_again().await.map(|()| true)
    }

    /// Ends the node of this process, does `work`, and starts another. A node of another process goes on.
    pub(crate) async fn while_paused<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        let _lock = self.shared.replacement.lock().await;
        // `ended` holds the lock. It is woken once this is next in line.
        let (mut host, ()) =
            tokio::join!(self.shared.host.write(), async { self.shared.node_changed.notify_one() });
        let own_host = host.take_if(|host| host.is_own());
        drop(host);
        if let Some(own_host) = own_host {
            own_host.close().await;
        }
        let result = work.await;
        if self.control().is_reachable().await {
            return result;
        }
        let opened = self.open_again().await;
        result.and_then(|done| opened.map(|()| done))
    }

    async fn open_again(&self) -> Result<()> {
        let new_host = Host::open(&self.shared.settings).await?;
        new_host.keep_export_folder(&self.shared.settings);
        *self.shared.control.write() = new_host.control.clone();
        *self.shared.host.write().await = Some(new_host);
        self.shared.node_changed.notify_one();
        Ok(())
    }

    /// Completes when a node in this process has ended. The end of other nodes does not count.
    pub(crate) async fn ended(&self) -> Result<()> {
        loop {
            let host = self.shared.host.read().await;
            if let Some(own_host) = host.as_ref().filter(|host| host.is_own()) {
                tokio::select! {
                    result = own_host.ended() => return result,
                    () = self.shared.node_changed.notified() => {}
                }
            } else {
                drop(host);
                self.shared.node_changed.notified().await;
            }
        }
    }

    /// Disconnects from the node. A node in this process finishes its work and ends.
    pub(crate) async fn close(&self, ui: &Ui) {
        if let Some(host) = self.shared.host.write().await.take() {
            host.leave(ui).await;
        }
    }
}
