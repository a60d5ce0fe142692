//! Checks whether other machines can connect to a central server that runs on this machine. `guests` and `open_ports` ask
//! this, and show the reasons to the user.
//!
//! There are two kinds of such a central. The built-in (*embedded*) one runs inside some calotype process, and notes its
//! address in its data folder. One that the user runs is known only by a loopback address, so it has to be tried out.

use std::net::{IpAddr, SocketAddr};
use std::path::Path;

use central::client::Fingerprint;
use central::{Client, Pin, embedded};

use super::is_open_to_lan;
use crate::common::own_addresses;

/// The address of the built-in central with its data in `dir`, if the local network can connect to it.
pub(super) fn open_embedded_address(dir: &Path, lan_address: IpAddr) -> Option<SocketAddr> {
    let (address, _pid) = embedded::address_and_pid(dir)?;
    is_open_to_lan(address, lan_address).then_some(address)
}

/// Why the local network cannot connect to the built-in central with its data in `dir`.
pub(super) fn why_embedded_is_closed(dir: &Path) -> String {
    match embedded::address_and_pid(dir) {
        Some((_, pid)) if pid != std::process::id() => {
            format!("process {pid}, which serves the central, was started to keep it on this computer")
        }
        _ => "the central server listens for this computer only".to_owned(),
    }
}

/// The address at which other machines reach a central that the user named by a loopback address, such as `127.0.0.1:7440`.
/// It connects to the same port at each address of this machine, until the central answers there with its `key`. `key` is
/// `None` if this node has not reached the central since it started.
pub(super) async fn find_outside_address(
    address: &str,
    key: Option<Fingerprint>,
) -> Result<SocketAddr, String> {
    let key = key.ok_or_else(|| format!("calotype has not reached the central server {address} yet"))?;
    let why_closed = || format!("the central server {address} listens for this computer only");
    let port = address.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
    let port: u16 = port.ok_or_else(why_closed)?;
    for ip in own_addresses() {
        let outside_address = SocketAddr::from((ip, port));
        if Client::connect(&outside_address.to_string(), Pin::Key(key)).await.is_ok() {
            return Ok(outside_address);
        }
    }
    Err(why_closed())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_central_that_was_never_reached_is_not_called_closed() {
        let reason = find_outside_address("127.0.0.1:7440", None).await.unwrap_err();
        assert_eq!(reason, "calotype has not reached the central server 127.0.0.1:7440 yet");
    }
}
