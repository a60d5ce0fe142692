//! What `tokio` cannot do with a TCP socket on every system.

#[cfg(target_os = "linux")]
mod splice;
#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use tokio::net::{TcpListener, TcpSocket, TcpStream};

#[cfg(target_os = "linux")]
pub use splice::Pipe;
pub use system::acknowledge_at_once;

/// Most connections that the system accepts on loopback before this program has taken them.
const LOOPBACK_BACKLOG: u32 = 128;

/// Ends a connection if sent bytes stay unacknowledged for this long. Other systems than Linux keep their own time.
pub fn give_up_after(tcp: &TcpStream, timeout: Duration) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    rustix::net::sockopt::set_tcp_user_timeout(tcp, u32::try_from(timeout.as_millis()).unwrap_or(u32::MAX))?;
    #[cfg(not(target_os = "linux"))]
    let _ = (tcp, timeout);
    Ok(())
}

/// A socket that shares its port with others of this kind, so that one can listen while others connect.
pub fn bind_shared_port(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => {
            let socket = TcpSocket::new_v6()?;
            system::refuse_ipv4(&socket)?;
            socket
        }
    };
    system::share_port(&socket)?;
    socket.bind(address)?;
    Ok(socket)
}

/// Listens on a free port of loopback that no other program can take over. Every user of the machine can connect to it.
pub fn listen_on_loopback() -> io::Result<TcpListener> {
    let socket = TcpSocket::new_v4()?;
    #[cfg(windows)]
    system::keep_port(&socket)?;
    socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
    socket.listen(LOOPBACK_BACKLOG)
}

/// Only Linux moves bytes between connections without a copy; here `new` always fails.
#[cfg(not(target_os = "linux"))]
pub enum Pipe {}

#[cfg(not(target_os = "linux"))]
#[allow(missing_docs, reason = "as on Linux")]
impl Pipe {
    pub fn new() -> io::Result<Pipe> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub async fn fill(&self, _from: &TcpStream, _bytes_max: usize) -> io::Result<usize> {
        match *self {}
    }

    pub async fn drain(&self, _to: &TcpStream, _length: usize) -> io::Result<()> {
        match *self {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn nobody_shares_a_port_on_loopback() {
        let listener = listen_on_loopback().unwrap();
        assert!(bind_shared_port(listener.local_addr().unwrap()).is_err());
    }
}
