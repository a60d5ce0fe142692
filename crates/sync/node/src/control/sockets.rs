//! Makes the files of a node's control sockets, by which the prompt and commands reach it, and keeps them in place.
//!
//! A socket's file may be removed while the node runs: the system empties `/run/user/ID` when its user logs out. So
//! `control::serve` calls [`Sockets::recreate_missing`] regularly, which makes the socket anew, in another folder if necessary.
//! Each new socket goes through a channel to `serve`, which accepts its connections. `socket_folders` chooses the folders, and
//! lists them in a file in the node's home folder (the *record*), where commands look them up.

use std::io;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use platform::local;
use platform::wakeups::Changes;
use tokio::sync::mpsc;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::control::socket_folders;

/// The control sockets of a running node, usually only one. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Sockets(Arc<Mutex<SocketsState>>);

impl Sockets {
    /// Opens the sockets. If an earlier process left files with their names, these are removed: the caller holds the
    /// home's lock, so that process has ended.
    pub(crate) fn open(home: &Path) -> io::Result<(Self, NewListeners)> {
        let (sender, new_listeners) = mpsc::unbounded_channel();
        let state = SocketsState { home: home.to_owned(), sockets: Vec::new(), new_listeners: Some(sender) };
        let sockets = Sockets(Arc::new(Mutex::new(state)));
        sockets.recreate_missing()?;
        Ok((sockets, new_listeners))
    }

    /// Makes sockets anew that are gone, and notes in the home where they are.
    /// Fails with the system's error if there is no socket at all now.
    pub fn recreate_missing(&self) -> io::Result<()> {
        let mut state = self.0.lock();
        let SocketsState { home, sockets, new_listeners } = &mut *state;
        let Some(new_listeners) = new_listeners else { return Ok(()) };
        sockets.retain(ControlSocket::exists);
        let mut first_error = None;
        for folder in socket_folders::folders_to_listen_in(home) {
            if sockets.iter().all(|socket| socket.folder != folder) {
                match ControlSocket::new(&folder, new_listeners) {
                    Ok(socket) => sockets.push(socket),
                    Err(error) => first_error = first_error.or(Some((folder, error))),
                }
            }
        }
        // Other folders are tried only if none of the usual ones has a socket.
        if sockets.is_empty()
            && let Some((folder, error)) = first_error
        {
            let why = format!("{}: {error}", folder.display());
            let fallbacks = socket_folders::fallback_folders(home).into_iter();
            let mut opened = fallbacks.filter_map(|folder| ControlSocket::new(&folder, new_listeners).ok());
            match opened.next() {
                Some(socket) => sockets.push(socket),
                None => return Err(io::Error::new(error.kind(), why)),
            }
            tracing::info!("the control socket is not where it usually is: {why}");
        }
        let folders: Vec<PathBuf> = sockets.iter().map(|socket| socket.folder.clone()).collect();
        if socket_folders::read_record(home) != folders
            && let Err(error) = socket_folders::write_record(home, &folders)
        {
            tracing::debug!("doors with another environment will not find this node: {error}");
        }
        Ok(())
    }

    /// Watches the sockets and the home's record of them. Fails if there is no socket.
    pub(super) fn watch(&self) -> io::Result<Changes> {
        let state = self.0.lock();
        if state.sockets.is_empty() {
            return Err(ErrorKind::NotFound.into());
        }

        let mut folders: Vec<PathBuf> = state.sockets.iter().map(|socket| socket.folder.clone()).collect();
        folders.push(state.home.clone());
        Changes::in_folders(&folders)
    }

    /// The folder of the first socket.
    pub(crate) fn folder(&self) -> PathBuf {
        let state = self.0.lock();
        let first = state.sockets.first();
        first.map_or_else(|| socket_folders::default_folder(&state.home), |socket| socket.folder.clone())
    }

    /// Removes the sockets' files, so that nobody finds the node from now on.
    pub(crate) fn close(&self) {
        let mut state = self.0.lock();
        state.new_listeners = None;
        for socket in &state.sockets {
            let _ = platform::scratch::remove_file(socket_folders::control_socket_in(&socket.folder));
        }
    }

    /// Removes the sockets and everything else in their folders. The caller still holds the home's lock, since the next
    /// node makes its own there.
    pub(crate) fn remove(&self) {
        self.close();
        let mut state = self.0.lock();
        for socket in std::mem::take(&mut state.sockets) {
            let _ = platform::scratch::remove_folder(socket.folder);
        }
        let _ = socket_folders::write_record(&state.home, &[]);
    }
}

#[derive(Debug, Default)]
struct SocketsState {
    home: PathBuf,
    sockets: Vec<ControlSocket>,
    /// Passes each new socket to `serve`; `None` before the node begins and after it ends.
    new_listeners: Option<mpsc::UnboundedSender<Listener>>,
}

/// A control socket that exists as a file.
#[derive(Debug)]
struct ControlSocket {
    folder: PathBuf,
    id: local::SocketId,
    /// Stops accepting connections when dropped.
    _accepting: DropGuard,
}

impl ControlSocket {
    /// Makes the socket, and passes it to `serve`.
    fn new(folder: &Path, new_listeners: &mpsc::UnboundedSender<Listener>) -> io::Result<Self> {
        socket_folders::make_private_folder(folder)?;
        let path = socket_folders::control_socket_in(folder);
        match platform::scratch::remove_file(&path) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        let socket = local::listen(&path)?;
        let id = local::socket_id(&path)?;
        let until = CancellationToken::new();
        let accepting = until.clone().drop_guard();
        // The receiver is gone only when the node ends.
        let _ = new_listeners.send(Listener { socket, until });
        Ok(ControlSocket { folder: folder.to_owned(), id, _accepting: accepting })
    }

    fn exists(&self) -> bool {
        let path = socket_folders::control_socket_in(&self.folder);
        local::socket_id(&path).is_ok_and(|id| id == self.id)
    }
}

/// A socket on which to accept connections until the token is cancelled.
pub(crate) struct Listener {
    pub(super) socket: local::Listener,
    pub(super) until: CancellationToken,
}

/// The sockets that `serve` has to serve, as they are made.
pub(crate) type NewListeners = mpsc::UnboundedReceiver<Listener>;
