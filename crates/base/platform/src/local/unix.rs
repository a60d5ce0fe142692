//! Local connections on Unix: Unix sockets.

use std::fs::Metadata;
use std::io;
use std::os::unix::fs::{FileTypeExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use crate::private::{self, UserId};

/// Whether a [`Listener`] is a socket, which [`into_socket`] can hand to a library.
pub const HAS_SOCKET_FILES: bool = true;

/// Waits for connections; it belongs to no runtime yet.
pub type Listener = std::os::unix::net::UnixListener;
/// Takes the connections of a [`Listener`].
pub type Acceptor = tokio::net::UnixListener;
/// One connection.
pub type Stream = tokio::net::UnixStream;
/// The reading half of a [`Stream`].
pub type ReadHalf = tokio::net::unix::OwnedReadHalf;
/// The writing half of a [`Stream`].
pub type WriteHalf = tokio::net::unix::OwnedWriteHalf;
/// Tells a socket's file from a later one at the same path.
pub type SocketId = (u64, u64);

/// Creates a socket's file, and listens there.
pub fn listen(path: &Path) -> io::Result<Listener> {
    Listener::bind(path)
}

/// Hands a listener to the present runtime.
pub fn start_accepting(listener: Listener) -> io::Result<Acceptor> {
    listener.set_nonblocking(true)?;
    Acceptor::from_std(listener)
}

/// The listener as a socket of `std`, for a library that accepts connections itself.
pub fn into_socket(listener: Listener) -> io::Result<std::os::unix::net::UnixListener> {
    Ok(listener)
}

/// Connects to the socket with this file.
pub async fn connect(path: &Path) -> io::Result<Stream> {
    Stream::connect(path).await
}

/// The user of the process at the other end, as the system knows it.
pub fn other_user(stream: &Stream) -> Option<UserId> {
    stream.peer_cred().ok().map(|credentials| credentials.uid())
}

/// The id of the process at the other end, if the system tells it.
pub fn other_process(stream: &Stream) -> Option<u32> {
    let process_id = stream.peer_cred().ok()?.pid()?;
    u32::try_from(process_id).ok()
}

/// Whether a file is that of a socket.
pub fn is_socket(metadata: &Metadata) -> bool {
    metadata.file_type().is_socket()
}

/// Which socket has this path now.
pub fn socket_id(path: &Path) -> io::Result<SocketId> {
    std::fs::symlink_metadata(path).map(|metadata| (metadata.dev(), metadata.ino()))
}

/// Why this is not a folder of `owner` alone, as one for sockets must be. `None` if it is.
pub fn why_not_private(folder: &Path, owner: UserId) -> io::Result<Option<String>> {
    let found = std::fs::symlink_metadata(folder)?;
    Ok(if !found.is_dir() {
        Some("not a folder".to_owned())
    } else if private::owner(&found) != owner {
        Some(format!("it belongs to user {}", private::owner(&found)))
    } else {
        private::is_open_to_others(&found)
            .then(|| format!("its mode is {}, not 700", private::rights_text(&found)))
    })
}

/// The variable of the environment with which a user chooses where sockets are.
pub const FOLDER_VARIABLE: &str = "XDG_RUNTIME_DIR";

/// The user's own folder for sockets, if this process's environment names one.
pub fn named_socket_folder() -> Option<PathBuf> {
    crate::surroundings::variable(FOLDER_VARIABLE).map(PathBuf::from)
}

/// The folder for sockets that the system gives a user while they are logged in.
pub fn login_socket_folder(user: UserId) -> Option<PathBuf> {
    Some(format!("/run/user/{user}").into())
}

/// A folder with a short path in which every user may write. It does not depend on the environment.
pub fn shared_socket_folder() -> PathBuf {
    "/tmp".into()
}
