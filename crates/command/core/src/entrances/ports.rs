//! Chooses the gallery's ports, and settles which process of the home listens on each.
//!
//! Whoever listens on an address holds a lock file named after it. So the others can tell a port that the home serves already
//! from one that another program has taken.

use std::fs::{File, TryLockError};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;
use std::time::Instant;

use rand::Rng as _;

use super::{Entrance, GalleryFolder, PortKind, Record, THIS_MACHINE};
use crate::prelude::*;

/// Where a free port is looked for: below those that systems give to outgoing connections, so that it is free tomorrow too.
const PORTS: Range<u16> = 20_000..32_000;
/// How many ports are tried.
const TRIES_MAX: usize = 100;
/// Each process that would serve the gallery shares the lock of this file.
const SERVERS_LOCK: &str = "servers.lock";
/// How long a command waits for such a process to open a port.
const SERVER_WAIT: Duration = Duration::from_secs(10);
const SERVER_RETRY: Duration = Duration::from_millis(25);

/// What kind of process listens. It stands in the lock file, as the file's length.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Holder {
    /// The prompt or `up`, which serve the gallery on the side.
    Other = 0,
    /// `calotype gallery`.
    GalleryCommand = 1,
}

/// An open port. The listener comes first, so that it is closed before the lock is released.
#[derive(Debug)]
pub struct Listening {
    pub listener: TcpListener,
    pub lock: File,
}

#[derive(Debug)]
pub enum Claim {
    Granted(Listening),
    ServedBy(Holder),
}

/// The address for a new link.
#[derive(Debug)]
pub struct OpenedPort {
    pub entrance: Entrance,
    /// `None` if a process of this home listens there already.
    pub listening: Option<Listening>,
    /// The usual port, if another program has taken it.
    pub moved_from: Option<u16>,
}

impl GalleryFolder {
    /// Listens on an address, unless a process of this home does. The caller holds [`GalleryFolder::lock`].
    pub fn claim(&self, address: SocketAddr, holder: Holder) -> io::Result<Claim> {
        let lock = self.open_lock(&lock_name(address))?;
        match lock.try_lock() {
            Ok(()) => {
                let listener = TcpListener::bind(address)?;
                lock.set_len(holder as u64)?;
                Ok(Claim::Granted(Listening { listener, lock }))
            }
            Err(TryLockError::WouldBlock) if lock.metadata()?.len() == 0 => {
                Ok(Claim::ServedBy(Holder::Other))
            }
            Err(TryLockError::WouldBlock) => Ok(Claim::ServedBy(Holder::GalleryCommand)),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    /// Opens `port`, or for 0 the usual one, or if that is taken a free one. It is the usual one from then on.
    /// Errors: `busy` if `port` is taken; `denied` if the system does not allow it.
    pub fn open_port(
        &self,
        record: &mut Record,
        audience: PortKind,
        (ip, port): (IpAddr, u16),
        holder: Holder,
    ) -> Result<OpenedPort> {
        let entrances = record.entrances(clock_ms());
        let usual = match (audience, ip == THIS_MACHINE) {
            (PortKind::User, true) => &mut record.ports.page,
            (PortKind::User, false) => &mut record.ports.phones,
            (PortKind::Guests, true) => &mut record.ports.guests_here,
            (PortKind::Guests, false) => &mut record.ports.guests_in_lan,
            (PortKind::Connections, true) => &mut record.ports.connections_here,
            (PortKind::Connections, false) => &mut record.ports.connections_in_lan,
            (PortKind::Televisions, _) => &mut record.ports.televisions,
        };
        let open = |tried: u16| {
            let address = SocketAddr::new(ip, tried);
            if entrances.iter().any(|it| it.address == address && it.audience != audience) {
                return Err(ErrorKind::AddrInUse.into());
            }
            match self.claim(address, holder)? {
                Claim::Granted(listening) => Ok(Some(listening)),
                // Two commands cannot both have the port that they were told to listen on.
                Claim::ServedBy(Holder::GalleryCommand) if holder == Holder::GalleryCommand && port != 0 => {
                    Err(io::Error::from(ErrorKind::AddrInUse))
                }
                Claim::ServedBy(_) => Ok(None),
            }
        };
        let ports_of_siblings = self.ports_of_siblings();
        let random_port = || loop {
            let drawn = random_port();
            if !ports_of_siblings.contains(&drawn) {
                break drawn;
            }
        };
        let mut tried = [port, *usual].into_iter().find(|port| *port != 0).unwrap_or_else(random_port);
        let mut tries_left = if port == 0 { TRIES_MAX } else { 0 };
        let listening = loop {
            match open(tried) {
                Ok(listening) => break listening,
                Err(error) if tries_left == 0 => return Err(listen_failure((ip, tried).into(), &error)),
                Err(error) if !matches!(error.kind(), ErrorKind::AddrInUse | ErrorKind::PermissionDenied) => {
                    return Err(listen_failure((ip, tried).into(), &error));
                }
                Err(_) => (tried, tries_left) = (random_port(), tries_left - 1),
            }
        };
        let moved_from = Some(*usual).filter(|usual| port == 0 && ![0, tried].contains(usual));
        *usual = tried;
        Ok(OpenedPort { entrance: Entrance { audience, address: (ip, tried).into() }, listening, moved_from })
    }

    /// Tells commands that this process would serve the gallery, until the file is dropped.
    pub fn announce_server(&self) -> io::Result<File> {
        let file = self.open_lock(SERVERS_LOCK)?;
        file.lock_shared().map(|()| file)
    }

    /// The folders of the household's other homes.
    pub(super) fn siblings(&self) -> Vec<GalleryFolder> {
        let own_folder = self.path("");
        let household = node::household::Household::of(own_folder.parent().unwrap_or(&own_folder));
        let people = household.people().unwrap_or_default().into_iter().map(|person| person.path);

        let homes = people.chain([household.first_home().to_owned()]);
        homes.map(|home| GalleryFolder::of_home(&home)).filter(|folder| folder != self).collect()
    }

    /// The ports that the other homes of the household have chosen. These may not be running now, and want them back.
    fn ports_of_siblings(&self) -> Vec<u16> {
        let records = self.siblings().into_iter().filter_map(|folder| folder.read().ok());
        records
            .flat_map(|record| record.entrances(clock_ms()))
            .map(|entrance| entrance.address.port())
            .collect()
    }

    /// Whether a process of this home listens on an address.
    pub fn is_served(&self, address: SocketAddr) -> bool {
        // Linux keeps a socket whose address the machine has lost.
        let is_lost = UdpSocket::bind((address.ip(), 0))
            .is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable);
        !is_lost && self.is_held(&lock_name(address))
    }

    /// Waits until a process of this home listens on an address. Returns `false` if none does in time, and at once if none runs.
    pub fn wait_until_served(&self, address: SocketAddr) -> bool {
        let deadline = Instant::now() + SERVER_WAIT;
        while !self.is_served(address) {
            if !self.is_held(SERVERS_LOCK) || Instant::now() > deadline {
                return false;
            }
            std::thread::sleep(SERVER_RETRY);
        }
        true
    }

    /// Whether a process of this home runs that would serve the gallery.
    pub fn has_server(&self) -> bool {
        self.is_held(SERVERS_LOCK)
    }

    fn is_held(&self, name: &str) -> bool {
        // Without the record's lock, another process could mistake this look for a server.
        let Ok(_lock) = self.lock() else { return false };
        self.open_lock(name).is_ok_and(|file| matches!(file.try_lock(), Err(TryLockError::WouldBlock)))
    }
}

fn random_port() -> u16 {
    rand::thread_rng().gen_range(PORTS)
}

fn lock_name(address: SocketAddr) -> String {
    format!("{}.lock", address.to_string().replace(':', "-"))
}

fn listen_failure(address: SocketAddr, error: &io::Error) -> Failure {
    let code = match error.kind() {
        ErrorKind::AddrInUse => Code::Busy,
        ErrorKind::PermissionDenied => Code::Denied,
        _ => Code::Internal,
    };
    Failure::new(
        code,
        format!("cannot listen on {address}: {error}"),
        "leave out --port to use any free port",
    )
}
