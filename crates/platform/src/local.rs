//! Connections between the processes of one machine, by a path: Unix sockets.

use std::fs::Metadata;
use std::io;
use std::os::unix::fs::FileTypeExt as _;
use std::path::{Path, PathBuf};

use crate::private::UserId;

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

/// Creates a socket's file, and listens there.
pub fn listen(path: &Path) -> io::Result<Listener> {
    Listener::bind(path)
}

/// Hands a listener to the present runtime.
pub fn start_accepting(listener: Listener) -> io::Result<Acceptor> {
    listener.set_nonblocking(true)?;
    Acceptor::from_std(listener)
}

/// Connects to the socket with this file.
pub async fn connect(path: &Path) -> io::Result<Stream> {
    Stream::connect(path).await
}

/// The user of the process at the other end, as the system knows it.
pub fn other_user(stream: &Stream) -> Option<UserId> {
    stream.peer_cred().ok().map(|credentials| credentials.uid())
}

/// Whether a file is that of a socket.
pub fn is_socket(metadata: &Metadata) -> bool {
    metadata.file_type().is_socket()
}

/// The user's own folder for sockets, if this process's environment names one.
pub fn named_socket_folder() -> Option<PathBuf> {
    std::env::var_os("XDG_RUNTIME_DIR").map(PathBuf::from)
}

/// The folder for sockets that the system gives a user while they are logged in.
pub fn login_socket_folder(user: UserId) -> PathBuf {
    format!("/run/user/{user}").into()
}

/// A folder with a short path in which every user may write. It does not depend on the environment.
pub fn shared_socket_folder() -> &'static Path {
    Path::new("/tmp")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn both_ends_know_each_others_user() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("socket");
        let acceptor = start_accepting(listen(&path).unwrap()).unwrap();
        assert!(is_socket(&path.metadata().unwrap()) && !is_socket(&dir.path().metadata().unwrap()));
        let near = connect(&path).await.unwrap();
        let (far, _) = acceptor.accept().await.unwrap();
        let own_user = Some(crate::private::own_user());
        assert_eq!((other_user(&near), other_user(&far)), (own_user, own_user));
    }
}
