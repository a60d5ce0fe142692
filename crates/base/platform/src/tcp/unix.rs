//! Options of TCP sockets on Unix.

use std::io;

use tokio::net::{TcpSocket, TcpStream};

/// Does nothing: here no option keeps acknowledgements from being delayed for good.
pub fn acknowledge_at_once(_tcp: &TcpStream) {}

/// Leaves IPv4 to another socket with the same port.
pub(super) fn refuse_ipv4(socket: &TcpSocket) -> io::Result<()> {
    Ok(rustix::net::sockopt::set_ipv6_v6only(socket, true)?)
}

pub(super) fn share_port(socket: &TcpSocket) -> io::Result<()> {
    socket.set_reuseaddr(true)?;
    socket.set_reuseport(true)
}
