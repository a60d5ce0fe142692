//! The files of the two Unix sockets, `pub` and `sub`, on which this process's ZeroMQ sockets listen. Only this process connects
//! to them, once for each link to a peer. So they are in a folder that no other user may enter.
//!
//! At the start, `Bus::start` calls [`prepare_folder`], and each socket gets a file by [`listen`]. Later the folder may be emptied: a
//! logout does that to `/run/user`. Links that are up do not notice. When a new link finds a file gone, [`SocketConnector`] makes a
//! new one, in another folder if need be, and hands its listener to the task that owns the ZeroMQ socket.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use platform::{local, private};
use tokio::sync::mpsc;

use super::connector::Order;
use crate::{StartError, limits};

/// Makes sure the folder is ours alone and holds no left-over sockets.
pub(super) fn prepare_folder(folder: &Path) -> Result<(), String> {
    // One more for the NUL byte at the end of a path.
    let path_bytes = folder.join("pub").as_os_str().len() + 1;
    if path_bytes > limits::IPC_PATH_BYTES_MAX {
        return Err(format!(
            "a socket's path would have {path_bytes} bytes, at most {}",
            limits::IPC_PATH_BYTES_MAX
        ));
    }
    ensure_private_folder(folder)?;
    for name in ["pub", "sub"] {
        let path = folder.join(name);
        match std::fs::symlink_metadata(&path) {
            Ok(found) if local::is_socket(&found) => {
                platform::scratch::remove_file(&path).map_err(|error| error.to_string())?;
            }
            Ok(_) => return Err(format!("{name} in it is not a socket")),
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error.to_string()),
        }
    }
    Ok(())
}

/// Creates the folder if it is missing. Fails if others may use it.
fn ensure_private_folder(folder: &Path) -> Result<(), String> {
    private::folder().recursive(true).create(folder).map_err(|error| error.to_string())?;
    local::why_not_private(folder, private::own_user())
        .map_err(|error| error.to_string())?
        .map_or(Ok(()), Err)
}

/// Creates a socket's file, and listens there.
pub(super) fn listen(path: &Path) -> Result<local::Listener, StartError> {
    local::listen(path).map_err(|error| StartError::Folder { path: path.to_owned(), why: error.to_string() })
}

/// Connects to one of the two sockets, and replaces the socket if its file was removed.
pub(super) struct SocketConnector {
    name: &'static str,
    /// The folder where the socket belongs.
    folder: PathBuf,
    /// The socket's path now.
    pub(super) path: tokio::sync::Mutex<PathBuf>,
    /// Hands a new listener to the socket's task.
    orders: mpsc::Sender<Order>,
}

impl SocketConnector {
    pub(super) fn new(folder: &Path, name: &'static str, orders: mpsc::Sender<Order>) -> Self {
        Self { name, folder: folder.to_owned(), path: tokio::sync::Mutex::new(folder.join(name)), orders }
    }

    /// Connects. If the socket's file is gone, makes a new one first.
    pub(super) async fn connect(&self) -> io::Result<local::Stream> {
        let mut path = self.path.lock().await;
        let error = match local::connect(&path).await {
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::ConnectionRefused) => error,
            other => return other,
        };
        tracing::info!(path = %path.display(), %error, "a local socket was removed and is created again");
        let (new_path, listener) = self.listen_anew()?;
        self.orders
            .send(Order::Listen(listener))
            .await
            .map_err(|_| io::Error::from(ErrorKind::BrokenPipe))?;
        *path = new_path;
        local::connect(&path).await
    }

    /// Listens in the usual folder, or in a new one if that fails. The file always gets a new name: when `zeromq`
    /// closes the old listener, it removes the file with the old name.
    fn listen_anew(&self) -> io::Result<(PathBuf, local::Listener)> {
        let file = format!("{}-{:08x}", self.name, rand::random::<u32>());
        // The parent of the usual folder belongs to the caller, and is not created here.
        if self.folder.parent().is_some_and(Path::is_dir) && ensure_private_folder(&self.folder).is_ok() {
            let path = self.folder.join(&file);
            if let Ok(listener) = local::listen(&path) {
                return Ok((path, listener));
            }
        }
        let folder = std::env::temp_dir().join(format!("calotype-{file}"));
        ensure_private_folder(&folder).map_err(io::Error::other)?;
        let path = folder.join(self.name);
        let listener = local::listen(&path)?;
        Ok((path, listener))
    }

    /// Removes the folder that was made in place of the usual one, if any.
    pub(super) async fn remove_spare_folder(&self) {
        let path = self.path.lock().await;
        if let Some(folder) = path.parent().filter(|folder| *folder != self.folder) {
            let _ = std::fs::remove_dir(folder);
        }
    }
}
