//! Options of TCP sockets on Windows.

#![allow(unsafe_code)]

use std::io;
use std::os::windows::io::AsRawSocket as _;
use std::ptr::null_mut;

use tokio::net::{TcpSocket, TcpStream};
use windows_sys::Win32::Networking::WinSock::{
    SIO_TCP_SET_ACK_FREQUENCY, SO_EXCLUSIVEADDRUSE, SOCKET, SOL_SOCKET, WSAIoctl, setsockopt,
};

/// Has each segment acknowledged without the usual delay, if the system offers that.
pub fn acknowledge_at_once(tcp: &TcpStream) {
    let (socket, segments) = (tcp.as_raw_socket() as SOCKET, 1_i32);
    let (value, code) = ((&raw const segments).cast(), SIO_TCP_SET_ACK_FREQUENCY);
    // SAFETY: the socket is open, the value is as long as is said, and there is no answer.
    unsafe { WSAIoctl(socket, code, value, 4, null_mut(), 0, &mut 0, null_mut(), None) };
}

/// Leaves IPv4 to another socket with the same port.
pub(super) fn refuse_ipv4(socket: &TcpSocket) -> io::Result<()> {
    socket2::SockRef::from(socket).set_only_v6(true)
}

/// Here `SO_REUSEADDR` also does what `SO_REUSEPORT` does on Unix.
pub(super) fn share_port(socket: &TcpSocket) -> io::Result<()> {
    socket.set_reuseaddr(true)
}

/// Refuses the port to all other sockets, even to those that ask to share it.
pub(super) fn keep_port(socket: &TcpSocket) -> io::Result<()> {
    let (socket, on) = (socket.as_raw_socket() as SOCKET, 1_i32.to_ne_bytes());
    // SAFETY: the socket is open, and the value is as long as is said.
    match unsafe { setsockopt(socket, SOL_SOCKET, SO_EXCLUSIVEADDRUSE, on.as_ptr(), on.len() as i32) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}
