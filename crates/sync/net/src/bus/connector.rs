//! How a link reaches one of the two ZeroMQ sockets: by a socket's file ([`super::socket_files`]), or through a gate
//! ([`super::gate`]) on a system without such files.

use std::io;
use std::net::SocketAddr;
use std::path::Path;

use platform::local;
use tokio::io::DuplexStream;
use tokio::sync::{mpsc, oneshot};
use tokio_util::either::Either;
use zeromq::SocketOptions;

use super::bus_error;
use super::gate::Gate;
use super::socket_files::{SocketConnector, listen};
use crate::StartError;
use crate::zmtp::SocketKind;

/// A new connection to a ZeroMQ socket. Both ends begin with their handshakes.
pub(crate) type Connection = Either<local::Stream, DuplexStream>;

/// Makes connections to one socket.
pub(super) enum Connector {
    File(SocketConnector),
    Gate(Gate),
}

/// What the task that owns a socket needs for its [`Connector`].
pub(super) struct SocketSetup {
    pub(super) options: SocketOptions,
    /// Where the socket listens at first, if it listens at all.
    pub(super) listener: Option<local::Listener>,
    /// Must be kept until the socket is dropped.
    pub(super) orders: mpsc::Receiver<Order>,
}

/// What a [`Connector`] asks of its socket.
pub(super) enum Order {
    /// Listen here from now on, since the earlier file was removed.
    Listen(local::Listener),
    /// Make one more connection to the gate.
    Connect { gate: SocketAddr, done: oneshot::Sender<io::Result<()>> },
}

impl Connector {
    /// With a file in `folder`; without a folder, with a gate.
    pub(super) fn open(folder: Option<&Path>, kind: SocketKind) -> Result<(Self, SocketSetup), StartError> {
        let (order_sender, orders) = mpsc::channel(1);
        let mut options = SocketOptions::default();
        let Some(folder) = folder else {
            let gate = Gate::open(kind, &mut options, order_sender).map_err(bus_error)?;
            return Ok((Connector::Gate(gate), SocketSetup { options, listener: None, orders }));
        };
        let name = match kind {
            SocketKind::Pub => "pub",
            SocketKind::Sub => "sub",
        };
        let listener = Some(listen(&folder.join(name))?);
        let connector = SocketConnector::new(folder, name, order_sender);
        Ok((Connector::File(connector), SocketSetup { options, listener, orders }))
    }

    pub(super) async fn connect(&self) -> io::Result<Connection> {
        match self {
            Connector::File(file) => file.connect().await.map(Either::Left),
            Connector::Gate(gate) => gate.connect().await.map(Either::Right),
        }
    }

    /// Removes what is left once the socket has ended.
    pub(super) async fn clean_up(&self) {
        if let Connector::File(file) = self {
            file.remove_spare_folder().await;
        }
    }
}

impl Order {
    pub(super) async fn carry_out(self, socket: &mut impl zeromq::Socket) {
        match self {
            Order::Listen(listener) => {
                socket.unbind_all().await;
                if let Err(error) = bind(socket, Some(listener)).await {
                    tracing::warn!(%error, "a local socket cannot be created again");
                }
            }
            Order::Connect { gate, done } => {
                let _ = done.send(socket.connect(&format!("tcp://{gate}")).await.map_err(io::Error::other));
            }
        }
    }
}

/// Makes a socket listen, if there is a listener for it.
pub(super) async fn bind(
    socket: &mut impl zeromq::Socket,
    listener: Option<local::Listener>,
) -> io::Result<()> {
    if let Some(listener) = listener {
        socket.bind_listener(local::into_socket(listener)?).await.map_err(io::Error::other)?;
    }
    Ok(())
}
