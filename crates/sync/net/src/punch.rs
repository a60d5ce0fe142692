//! Connects two machines by TCP although both are behind home routers ("hole punching"). A router lets in only what answers a
//! packet that went out. So both sides *knock*: each tries again and again to connect from one port to the other's outer
//! address. Once a packet of each has gone out, the two attempts either become one connection (RFC 9293, simultaneous open),
//! or one side's listener accepts the other's.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use platform::tcp::bind_shared_port;
use rand::Rng as _;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

/// Largest number of addresses to knock at; further ones are ignored.
pub const ADDRESSES_MAX: usize = 8;
/// Lowest port to knock at. Addresses come from others, who must not make us connect to well-known services.
pub const PORT_MIN: u16 = 1024;
/// Largest number of new connections that wait for [`Punch::next`]; further ones wait in the system.
const CONNECTIONS_MAX: usize = 4;
/// Most connections that the system accepts before this program has taken them.
const LISTEN_BACKLOG: u32 = 16;
/// How long one attempt waits for an answer. The system repeats its packet meanwhile, at the latest after 1, 3 and 7 s.
const ATTEMPT_DURATION: Duration = Duration::from_secs(10);
/// Pause after an attempt that was refused, in milliseconds. It is random, so that the two sides do not keep missing each
/// other.
const REFUSAL_PAUSE_MS: std::ops::Range<u64> = 50..250;
/// Pause after the system could not accept a connection, for example for lack of file descriptors.
const ACCEPT_ERROR_PAUSE: Duration = Duration::from_secs(1);
/// Pause after a successful connection, before the same address is tried again.
const SUCCESS_PAUSE: Duration = Duration::from_secs(5);

/// A port that both knocks and listens. It is closed when this is dropped.
pub struct Punch {
    port: u16,
    connection_sender: mpsc::Sender<(TcpStream, SocketAddr)>,
    connections: mpsc::Receiver<(TcpStream, SocketAddr)>,
    _listen_tasks: JoinSet<()>,
    knock_tasks: JoinSet<()>,
    /// The addresses at which it knocks now.
    targets: Vec<SocketAddr>,
}

impl Punch {
    /// Takes a free port.
    pub fn open() -> io::Result<Self> {
        let listener_v4 = bind_shared_port((Ipv4Addr::UNSPECIFIED, 0).into())?.listen(LISTEN_BACKLOG)?;
        let port = listener_v4.local_addr()?.port();
        let (connection_sender, connections) = mpsc::channel(CONNECTIONS_MAX);
        let mut listen_tasks = JoinSet::new();
        listen_tasks.spawn(accept_connections(listener_v4, connection_sender.clone()));
        // Not every machine speaks IPv6.
        let listener_v6 = bind_shared_port((Ipv6Addr::UNSPECIFIED, port).into())
            .and_then(|socket| socket.listen(LISTEN_BACKLOG));
        if let Ok(listener_v6) = listener_v6 {
            listen_tasks.spawn(accept_connections(listener_v6, connection_sender.clone()));
        }
        Ok(Self {
            port,
            connection_sender,
            connections,
            _listen_tasks: listen_tasks,
            knock_tasks: JoinSet::new(),
            targets: Vec::new(),
        })
    }

    /// The local port number. Most routers use the same one on their outer address.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Knocks at these addresses from now on, and no longer at earlier ones.
    pub fn knock(&mut self, addresses: &[SocketAddr]) {
        let targets: Vec<SocketAddr> =
            addresses.iter().copied().filter(may_knock_at).take(ADDRESSES_MAX).collect();
        if targets == self.targets {
            return;
        }
        // Dropping the earlier set ends its tasks. `abort_all` would keep their memory until each is joined.
        self.knock_tasks = JoinSet::new();
        for target in &targets {
            self.knock_tasks.spawn(knock_at(*target, self.port, self.connection_sender.clone()));
        }
        self.targets = targets;
    }

    /// The next connection. Nothing is known yet about who is at the other end.
    pub async fn next(&mut self) -> (TcpStream, SocketAddr) {
        match self.connections.recv().await {
            Some(connection) => connection,
            // Cannot happen: `self.connection_sender` keeps the channel open.
            None => std::future::pending().await,
        }
    }
}

/// Whether to knock at an address that somebody else has named.
pub fn may_knock_at(address: &SocketAddr) -> bool {
    let is_this_machine_or_many = match address.ip().to_canonical() {
        IpAddr::V4(ip) => ip.is_loopback() || ip.is_unspecified() || ip.is_multicast() || ip.is_broadcast(),
        IpAddr::V6(ip) => ip.is_loopback() || ip.is_unspecified() || ip.is_multicast(),
    };
    !is_this_machine_or_many && address.port() >= PORT_MIN
}

async fn accept_connections(listener: TcpListener, connection_sender: mpsc::Sender<(TcpStream, SocketAddr)>) {
    loop {
        match listener.accept().await {
            Ok(connection) => {
                if connection_sender.send(connection).await.is_err() {
                    return;
                }
            }
            Err(_) => sleep(ACCEPT_ERROR_PAUSE).await,
        }
    }
}

async fn knock_at(
    target: SocketAddr,
    own_port: u16,
    connection_sender: mpsc::Sender<(TcpStream, SocketAddr)>,
) {
    let own_ip: IpAddr = match target {
        SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    loop {
        let attempt = async { bind_shared_port((own_ip, own_port).into())?.connect(target).await };
        match timeout(ATTEMPT_DURATION, attempt).await {
            // A machine that knocks at its own address and port connects with itself. Such a connection is dropped.
            Ok(Ok(tcp)) if tcp.local_addr().ok() != Some(target) => {
                if connection_sender.send((tcp, target)).await.is_err() {
                    return;
                }
                sleep(SUCCESS_PAUSE).await;
            }
            // No pause after silence. Our router still holds the way open for this attempt's sequence number. If the
            // other side's packet came during a pause, our listener would answer it with another number. The router would
            // not pass that answer, and the half-open connection would block our next attempts for a minute.
            Err(_no_answer) => {}
            Ok(_) => {
                let pause = rand::thread_rng().gen_range(REFUSAL_PAUSE_MS);
                sleep(Duration::from_millis(pause)).await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_has_us_knock_at_the_services_of_others() {
        let may = |text: &str| may_knock_at(&text.parse().unwrap());
        assert!(may("203.0.113.1:1024") && may("192.168.1.20:40000") && may("[2001:db8::1]:40000"));
        for no in [
            "203.0.113.1:1023", "127.0.0.1:40000", "0.0.0.0:40000", "224.0.0.1:40000", "[::1]:40000",
            "255.255.255.255:40000", "[::ffff:127.0.0.1]:40000",
        ] {
            assert!(!may(no), "{no}");
        }
    }

    #[tokio::test]
    async fn the_number_of_addresses_to_knock_at_is_limited() {
        let mut punch = Punch::open().unwrap();
        let targets = |count: u8| (1..=count).map(|n| ([192, 0, 2, n], 40_000).into()).collect::<Vec<_>>();
        punch.knock(&targets(ADDRESSES_MAX as u8 + 1));
        assert_eq!(punch.targets, targets(ADDRESSES_MAX as u8));
        punch.knock(&[]);
        assert!(punch.knock_tasks.is_empty(), "ended tasks pile up");
    }

    /// The port is listened at and knocked from at once, and shared with nobody else.
    #[tokio::test]
    async fn the_port_listens_while_it_knocks() {
        let mut punch = Punch::open().unwrap();
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, punch.port()));
        assert!(TcpListener::bind(address).await.is_err());
        let came = TcpStream::connect(address).await.unwrap();
        let (_, from) = punch.next().await;
        assert_eq!(from, came.local_addr().unwrap());
    }
}
