//! Local connections on Windows: named pipes that only this user may open.
//!
//! All users share the names of pipes, so another one could take a name that is known beforehand. Therefore each pipe gets a random
//! name, and the "socket's file" at its path is an ordinary file that holds this name. Once a pipe has ended, anybody can make one
//! with its name: so a client asks [`other_user`] before it sends anything.
//!
//! The file also holds a secret, which a client sends first. The pipe's ACL would do, but Wine does not enforce that of a pipe, so no
//! test there could show that a stranger stays out.

#![allow(unsafe_code)]

use std::fs::Metadata;
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::os::windows::io::{AsHandle, IntoRawHandle as _, OwnedHandle};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, ReadBuf};
use tokio::net::windows::named_pipe::{ClientOptions, NamedPipeServer};
use tokio::task::JoinSet;
use windows_sys::Win32::Foundation::ERROR_PIPE_BUSY;
use windows_sys::Win32::Security::SECURITY_ATTRIBUTES;
use windows_sys::Win32::Storage::FileSystem::{
    FILE_FLAG_FIRST_PIPE_INSTANCE, FILE_FLAG_OVERLAPPED, PIPE_ACCESS_DUPLEX, SECURITY_IDENTIFICATION,
};
use windows_sys::Win32::System::Pipes::{
    CreateNamedPipeW, PIPE_REJECT_REMOTE_CLIENTS, PIPE_UNLIMITED_INSTANCES,
};

use crate::private::{self, UserId};
use crate::windows::{OnlyThisUser, Sid, owned, wide};

/// Whether a [`Listener`] is a socket, which [`into_socket`] can hand to a library.
pub const HAS_SOCKET_FILES: bool = false;
/// How the names of our pipes begin. Hexadecimal digits follow.
const NAME_START: &str = r"\\.\pipe\calotype-";
/// Largest part of a socket's file that is read, in bytes.
const FILE_BYTES_MAX: u64 = 256;
/// How many bytes a pipe holds in each direction.
const BUFFER_BYTES: u32 = 128 << 10;
/// A pipe has no queue of clients. One that finds it busy tries again after this pause, for [`BUSY_WAIT`].
const BUSY_PAUSE: Duration = Duration::from_millis(2);
const BUSY_WAIT: Duration = Duration::from_secs(10);

/// The reading half of a [`Stream`].
pub type ReadHalf = tokio::io::ReadHalf<Stream>;
/// The writing half of a [`Stream`].
pub type WriteHalf = tokio::io::WriteHalf<Stream>;
/// Tells a socket's file from a later one at the same path: the name of the pipe.
pub type SocketId = String;

/// Waits for connections; it belongs to no runtime yet.
pub struct Listener {
    name: String,
    secret: u128,
    instance: OwnedHandle,
}

/// Takes the connections of a [`Listener`].
pub struct Acceptor {
    name: String,
    secret: u128,
    clients: tokio::sync::Mutex<Clients>,
}

struct Clients {
    /// Each connection uses up one *instance* of the pipe. This one waits for the next client.
    waiting: NamedPipeServer,
    /// Those that have not sent the secret yet. Only this user can add to them.
    unproven: JoinSet<Option<Stream>>,
}

impl Acceptor {
    /// The next connection that sends the secret. The second value stands for the address that a Unix socket gives.
    pub async fn accept(&self) -> io::Result<(Stream, ())> {
        let Clients { waiting, unproven } = &mut *self.clients.lock().await;
        loop {
            tokio::select! {
                outcome = waiting.connect() => {
                    // The next instance is made while this one exists, so that the name is never free.
                    let next = register(create_instance(&self.name, 0, &OnlyThisUser::new()?.attributes())?)?;
                    let (mut stream, secret) = (Stream::new(std::mem::replace(waiting, next)), self.secret);
                    outcome?;
                    unproven.spawn(async move { (stream.read_u128().await.ok()? == secret).then_some(stream) });
                }
                Some(proven) = unproven.join_next() => {
                    if let Ok(Some(stream)) = proven {
                        return Ok((stream, ()));
                    }
                }
            }
        }
    }
}

/// One connection.
pub struct Stream {
    pipe: Pin<Box<dyn PipeEnd>>,
    owner: Option<UserId>,
}

/// The server's or the client's end of a pipe.
trait PipeEnd: AsyncRead + AsyncWrite + Send + Sync {}
impl<T: AsyncRead + AsyncWrite + Send + Sync> PipeEnd for T {}

impl Stream {
    fn new(pipe: impl PipeEnd + AsHandle + 'static) -> Self {
        Stream { owner: Sid::owner_of_handle(pipe.as_handle()).ok(), pipe: Box::pin(pipe) }
    }

    /// Two halves that can be used at the same time.
    pub fn into_split(self) -> (ReadHalf, WriteHalf) {
        tokio::io::split(self)
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.pipe.as_mut().poll_read(cx, buf)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        // `tokio` reports a write as done once it has begun. In pieces, no more than one is lost if the process ends.
        self.pipe.as_mut().poll_write(cx, &buf[..buf.len().min(BUFFER_BYTES as usize)])
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.pipe.as_mut().poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.pipe.as_mut().poll_shutdown(cx)
    }
}

/// Creates a pipe, and a file with its name and secret.
pub fn listen(path: &Path) -> io::Result<Listener> {
    let name = format!("{NAME_START}{:032x}", rand::random::<u128>());
    let instance = create_instance(&name, FILE_FLAG_FIRST_PIPE_INSTANCE, &OnlyThisUser::new()?.attributes())?;
    let secret = rand::random();
    private::file().create_new(true).open(path)?.write_all(format!("{name}\n{secret}").as_bytes())?;
    Ok(Listener { name, secret, instance })
}

fn create_instance(name: &str, flags: u32, rights: &SECURITY_ATTRIBUTES) -> io::Result<OwnedHandle> {
    let (name, flags) = (wide(name), flags | PIPE_ACCESS_DUPLEX | FILE_FLAG_OVERLAPPED);
    let (mode, count) = (PIPE_REJECT_REMOTE_CLIENTS, PIPE_UNLIMITED_INSTANCES);
    // SAFETY: the name ends with a zero, the rights outlive the call, and the handle is new.
    unsafe {
        owned(CreateNamedPipeW(name.as_ptr(), flags, mode, count, BUFFER_BYTES, BUFFER_BYTES, 0, rights))
    }
}

fn register(instance: OwnedHandle) -> io::Result<NamedPipeServer> {
    // SAFETY: it is the server's end of a pipe for overlapped use, and has no other owner.
    unsafe { NamedPipeServer::from_raw_handle(instance.into_raw_handle()) }
}

/// Hands a listener to the present runtime.
pub fn start_accepting(listener: Listener) -> io::Result<Acceptor> {
    let Listener { name, secret, instance } = listener;
    let clients = Clients { waiting: register(instance)?, unproven: JoinSet::new() };
    Ok(Acceptor { name, secret, clients: clients.into() })
}

/// Always fails, since a pipe is no socket.
pub fn into_socket(_listener: Listener) -> io::Result<std::net::TcpListener> {
    Err(ErrorKind::Unsupported.into())
}

/// Connects to the pipe that this file names.
pub async fn connect(path: &Path) -> io::Result<Stream> {
    let (name, secret) = read_file(path)?;
    let mut stream = open_pipe(&name).await?;
    if stream.owner == Some(Sid::own()) {
        stream.write_u128(secret).await?;
    }
    Ok(stream)
}

async fn open_pipe(name: &str) -> io::Result<Stream> {
    let deadline = Instant::now() + BUSY_WAIT;
    loop {
        // The server may learn who we are, but cannot act in our name.
        match ClientOptions::new().security_qos_flags(SECURITY_IDENTIFICATION).open(name) {
            Ok(pipe) => return Ok(Stream::new(pipe)),
            Err(error)
                if error.raw_os_error() == Some(ERROR_PIPE_BUSY as i32) && Instant::now() < deadline => {}
            Err(error) => return Err(error),
        }
        tokio::time::sleep(BUSY_PAUSE).await;
    }
}

/// The user at the other end: the owner of the pipe. A server cannot name another user as the owner, and a pipe of ours lets in
/// nobody but its owner.
pub fn other_user(stream: &Stream) -> Option<UserId> {
    stream.owner
}

/// Always `None`. The id serves only to find a suspended process, and a console of Windows suspends none.
pub fn other_process(_stream: &Stream) -> Option<u32> {
    None
}

/// Whether a file can be that of a socket.
pub fn is_socket(metadata: &Metadata) -> bool {
    metadata.is_file()
}

/// Which pipe this file names now.
pub fn socket_id(path: &Path) -> io::Result<SocketId> {
    Ok(read_file(path)?.0)
}

/// The pipe's name and the secret.
fn read_file(path: &Path) -> io::Result<(String, u128)> {
    let mut text = String::new();
    private::open_untrusted(path)?.take(FILE_BYTES_MAX).read_to_string(&mut text)?;
    let parse = || {
        let (name, secret) = text.split_once('\n')?;
        // Any other name could lead to a file, or to another machine.
        let is_ours = name.strip_prefix(NAME_START)?.bytes().all(|digit| digit.is_ascii_hexdigit());
        is_ours.then_some((name.to_owned(), secret.parse().ok()?))
    };
    parse().ok_or_else(|| io::Error::new(ErrorKind::InvalidData, "it does not name a pipe"))
}

/// Why this is not a folder of `owner` alone, as one for sockets must be. `None` if it is.
pub fn why_not_private(folder: &Path, owner: UserId) -> io::Result<Option<String>> {
    if !std::fs::symlink_metadata(folder)?.is_dir() {
        return Ok(Some("not a folder".to_owned()));
    }
    Ok(match private::owner_of(folder)? {
        found if found != owner => Some(format!("it belongs to user {found}")),
        _ => private::is_open(folder)?.then(|| "other users have rights to it".to_owned()),
    })
}

/// The variable of the environment with which a user chooses where sockets are.
pub const FOLDER_VARIABLE: &str = crate::dirs::TEMP_VARIABLE;

/// Windows names no folder for sockets.
pub fn named_socket_folder() -> Option<PathBuf> {
    None
}

/// Windows gives a user no folder for sockets.
pub fn login_socket_folder(_user: UserId) -> Option<PathBuf> {
    None
}

/// The folder for temporary files, in which other users may be able to write.
pub fn shared_socket_folder() -> PathBuf {
    std::env::temp_dir()
}

#[cfg(test)]
mod tests {
    use windows_sys::Win32::Security::Authorization::ConvertStringSecurityDescriptorToSecurityDescriptorW;

    use super::*;
    use crate::windows::{Rights, check};

    const STRANGER: &str = "S-1-5-21-1-2-3-1234";

    /// Leaves a socket's file behind, and makes a pipe with its name and these rights.
    fn take_over(path: &Path, rights: &str) -> io::Result<OwnedHandle> {
        drop(listen(path).unwrap());
        let mut attributes = OnlyThisUser::new().unwrap().attributes();
        let (text, descriptor) = (wide(rights), &mut attributes.lpSecurityDescriptor);
        // SAFETY: the text ends with a zero.
        check(unsafe {
            ConvertStringSecurityDescriptorToSecurityDescriptorW(text.as_ptr(), 1, descriptor, &mut 0)
        })
        .unwrap();
        create_instance(&socket_id(path).unwrap(), 0, &attributes)
    }

    #[test]
    fn only_this_user_has_rights_to_a_pipe() {
        let dir = tempfile::tempdir().unwrap();
        let listener = listen(&dir.path().join("socket")).unwrap();
        let rights = Rights::of(listener.instance.as_handle()).unwrap();
        assert_eq!((rights.owner, rights.allowed), (Sid::own(), vec![Sid::own()]));
    }

    #[tokio::test]
    async fn a_stranger_gets_nothing_is_not_heard_and_holds_nobody_up() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("socket");
        let acceptor = start_accepting(listen(&path).unwrap()).unwrap();
        let (name, secret) = read_file(&path).unwrap();
        let first_heard =
            tokio::spawn(async move { acceptor.accept().await.unwrap().0.read_u8().await.unwrap() });
        let _silent = open_pipe(&name).await.unwrap();
        let mut stranger = open_pipe(&name).await.unwrap();
        stranger.write_all(&[&(secret ^ 1).to_be_bytes()[..], b"s"].concat()).await.unwrap();
        assert_eq!(stranger.read(&mut [0]).await.unwrap(), 0);
        let mut ours = connect(&path).await.unwrap();
        ours.write_u8(b'o').await.unwrap();
        assert_eq!(first_heard.await.unwrap(), b'o');
    }

    #[tokio::test]
    #[ignore = "Wine does not enforce the ACL of a pipe"]
    async fn a_pipe_lets_in_only_the_user_that_it_names() {
        let dir = tempfile::tempdir().unwrap();
        // A test has only one user, so it is the stranger at a pipe that names another.
        let path = dir.path().join("theirs");
        let _theirs = take_over(&path, &format!("O:{}D:P(A;;FA;;;{STRANGER})", Sid::own())).unwrap();
        assert_eq!(connect(&path).await.err().map(|error| error.kind()), Some(ErrorKind::PermissionDenied));
    }

    #[tokio::test]
    async fn a_pipe_of_another_owner_under_an_old_name_is_noticed() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("socket");
        // The administrators are the only other owner that Windows lets a test name, if it runs as one.
        let _theirs = take_over(&path, "O:BAD:P(A;;FA;;;WD)").expect("this test runs as an administrator");
        assert_eq!(other_user(&connect(&path).await.unwrap()), Some(Sid::ADMINISTRATORS));
    }

    #[test]
    fn a_file_that_names_anything_but_a_pipe_of_ours_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("socket");
        for name in ["", r"C:\file", r"\\nas\pipe\calotype-00", r"\\.\pipe\calotype-0\..\other"] {
            std::fs::write(&path, format!("{name}\n1")).unwrap();
            assert_eq!(socket_id(&path).unwrap_err().kind(), ErrorKind::InvalidData, "{name}");
        }
    }
}
