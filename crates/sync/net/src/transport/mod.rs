//! What carries links: TLS over TCP ([`TlsEndpoint`]), and yamux, a multiplexer that puts many streams on one connection. Only
//! this folder knows the types of both, so that another carrier (QUIC with NAT traversal) could be added beside them.
//!
//! A [`Link`] is an authenticated connection to one device key. Either side can open streams on it, byte pipes with flow control.

mod frame_check;
mod meter;
mod mux;
mod pacer;
mod tls;

use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::TcpStream;

pub(crate) use meter::Meter;
pub(crate) use mux::{Link, Opener, Stream, WindowBudget};
pub(crate) use tls::TlsEndpoint;

/// Why no link came about.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TransportError {
    #[error("{0}")]
    Io(#[from] std::io::Error),
    #[error("the peer showed no usable key")]
    Key,
    #[error("the peer did not agree on the protocol")]
    Protocol,
}

/// Connects to `address` by TCP, and sets the options of [`tune`]. The caller limits how long that may take.
pub(crate) async fn connect(address: SocketAddr, user_timeout: Duration) -> std::io::Result<TcpStream> {
    let tcp = TcpStream::connect(address).await?;
    tune(&tcp, user_timeout)?;
    Ok(tcp)
}

/// Sets the options that every connection of ours has: small writes go out without delay, and the connection ends if sent
/// bytes stay unacknowledged for `user_timeout`.
pub(crate) fn tune(tcp: &TcpStream, user_timeout: Duration) -> std::io::Result<()> {
    tcp.set_nodelay(true)?;
    platform::tcp::give_up_after(tcp, user_timeout)
}
