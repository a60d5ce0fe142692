//! How links reach a ZeroMQ socket on Windows, where `zeromq` cannot be given a Unix socket.
//!
//! What remains is TCP on loopback, to which every user of the machine can connect, and a listening ZeroMQ socket lets in all who
//! come. So here the socket never listens. The *gate* does, and the socket connects to it, once for each link:
//!
//! ```text
//! ZeroMQ socket -- TCP: its handshake, with a secret --> gate <-- in memory --> link
//! ```
//!
//! The secret is the socket's *identity*, which it names in its handshake. It is random, and known only to this process. Whoever
//! does not name it gets ZeroMQ's public greeting, and is then cut off. A link sees the same handshake as on a Unix socket, without
//! the secret.
//!
//! The SUB of `zeromq` makes each connection again that has ended. The gate keeps these for later links, so there are about as many
//! connections as there ever were links at one time.

use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, mpsc, oneshot};
use tokio_util::task::AbortOnDropHandle;
use zeromq::SocketOptions;

use super::connector::Order;
use crate::zmtp::{Handshake, SocketKind, greeting, ready};

/// Most connections that have not named the secret yet. A further one displaces the oldest, so silent ones keep nobody out.
const UNPROVEN_MAX: usize = 64;
/// How many bytes may wait between the gate and a link, in each direction.
const BUFFER_BYTES: usize = 64 << 10;
/// Pause after the system could not accept a connection.
const ACCEPT_ERROR_PAUSE: Duration = Duration::from_millis(100);
/// How long the socket tries to connect. It carries no messages meanwhile, and a flood of connections can keep it out.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

type Secret = [u8; 32];

/// The gate of one socket.
pub(super) struct Gate {
    kind: SocketKind,
    address: SocketAddr,
    orders: mpsc::Sender<Order>,
    /// The socket's connections that no link has taken yet. Their handshakes are done.
    proven: Mutex<mpsc::UnboundedReceiver<TcpStream>>,
}

impl Gate {
    /// Listens, and puts the secret into the `options` for the socket.
    pub(super) fn open(
        kind: SocketKind,
        options: &mut SocketOptions,
        orders: mpsc::Sender<Order>,
    ) -> io::Result<Self> {
        let secret: Secret = rand::random();
        options.peer_identity(secret.to_vec().try_into().map_err(io::Error::other)?);
        options.connect_timeout(CONNECT_TIMEOUT);
        let listener = platform::tcp::listen_on_loopback()?;
        let address = listener.local_addr()?;
        let (proven_sender, proven) = mpsc::unbounded_channel();
        let socket_lives = orders.clone();
        // The port is held for as long as the socket lives, or the socket could connect to a stranger who has taken it.
        platform::tasks::spawn(async move {
            tokio::select! {
                () = socket_lives.closed() => {}
                () = accept(listener, kind, secret, proven_sender) => {}
            }
        });
        Ok(Gate { kind, address, orders, proven: Mutex::new(proven) })
    }

    /// A connection to the socket, for one link.
    pub(super) async fn connect(&self) -> io::Result<DuplexStream> {
        let mut proven = self.proven.lock().await;
        if proven.is_empty() {
            let (done, outcome) = oneshot::channel();
            let order = Order::Connect { gate: self.address, done };
            self.orders.send(order).await.map_err(|_| ErrorKind::BrokenPipe)?;
            outcome.await.map_err(|_| ErrorKind::BrokenPipe)??;
        }
        let socket = proven.recv().await.ok_or(ErrorKind::BrokenPipe)?;
        let (near, far) = tokio::io::duplex(BUFFER_BYTES);
        platform::tasks::spawn(carry(self.kind, socket, far));
        Ok(near)
    }
}

/// Accepts all connections, and passes on those of the socket.
async fn accept(
    listener: TcpListener,
    kind: SocketKind,
    secret: Secret,
    proven: mpsc::UnboundedSender<TcpStream>,
) {
    let mut unproven = VecDeque::<AbortOnDropHandle<()>>::new();
    loop {
        let Ok((mut tcp, _)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_ERROR_PAUSE).await;
            continue;
        };
        unproven.retain(|task| !task.is_finished());
        if unproven.len() == UNPROVEN_MAX {
            unproven.pop_front();
        }
        let proven = proven.clone();
        unproven.push_back(AbortOnDropHandle::new(platform::tasks::spawn(async move {
            if demand_secret(&mut tcp, kind, &secret).await.is_ok() {
                let _ = proven.send(tcp);
            }
        })));
    }
}

/// Makes the handshake with what claims to be our socket. Fails unless it names the secret.
async fn demand_secret(tcp: &mut TcpStream, kind: SocketKind, secret: &Secret) -> io::Result<()> {
    tcp.set_nodelay(true)?;
    // On Windows `zeromq` leaves Nagle's algorithm on, so each small message waits until the one before is acknowledged.
    platform::tcp::acknowledge_at_once(tcp);
    tcp.write_all(&greeting()).await?;
    tcp.read_exact(&mut greeting()).await?;
    // `zeromq` writes the two properties in any order.
    let (socket_type, identity) = (kind.property(), ("Identity", &secret[..]));
    let expected = [ready(&[socket_type, identity]), ready(&[identity, socket_type])];
    let mut heard = vec![0; expected[0].len()];
    tcp.read_exact(&mut heard).await?;
    // All bytes are compared, so that the time does not tell how many are right.
    let is_heard = |ready: &Vec<u8>| ready.iter().zip(&heard).fold(0, |wrong, (a, b)| wrong | (a ^ b)) == 0;
    if !expected.iter().any(is_heard) {
        return Err(ErrorKind::PermissionDenied.into());
    }
    tcp.write_all(&ready(&[kind.counterpart().property()])).await
}

/// Makes the handshake with a link in the socket's place, and then carries the bytes between the two.
async fn carry(kind: SocketKind, mut socket: TcpStream, mut link: DuplexStream) -> io::Result<()> {
    link.write_all(&[&greeting()[..], &ready(&[kind.property()])].concat()).await?;
    let mut handshake = Handshake::new(kind.counterpart());
    while !handshake.is_done() {
        handshake.push(&mut &[link.read_u8().await?][..], &mut Vec::new()).map_err(io::Error::other)?;
    }
    tokio::io::copy_bidirectional_with_sizes(&mut socket, &mut link, BUFFER_BYTES, BUFFER_BYTES)
        .await
        .map(drop)
}

#[cfg(test)]
mod tests;
