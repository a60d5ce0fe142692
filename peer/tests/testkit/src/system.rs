//! Chooses the folders and addresses of tests so that they work on Linux and macOS alike. `scripts/e2e/like_a_mac.sh` checks that.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, TcpListener};
use std::path::Path;

use tempfile::TempDir;

/// Below a longer folder, the prompt's greeting with the path of a home no longer fits into a row of 120 columns.
const TEMP_PATH_BYTES_MAX: usize = 16;

/// Makes a temporary folder whose path is short and has no symbolic link: in `TMPDIR` if that is short enough, or else in `/tmp`.
///
/// Tests compare the paths that the program prints, and it resolves some of them. On macOS `TMPDIR` has 49 characters, and both it
/// and `/tmp` are behind a link.
pub(crate) fn short_temp_dir() -> TempDir {
    let mut parent = std::env::temp_dir().canonicalize().unwrap();
    if parent.as_os_str().len() > TEMP_PATH_BYTES_MAX {
        parent = Path::new("/tmp").canonicalize().unwrap();
    }

    tempfile::tempdir_in(parent).unwrap()
}

/// A loopback address other than 127.0.0.1, which stands for this machine's address in a local network.
///
/// It is 127.0.0.2 on Linux, where a container may lack IPv6. macOS has only 127.0.0.1 and ::1.
pub fn lan_address() -> IpAddr {
    let candidates: [IpAddr; 2] = [Ipv4Addr::new(127, 0, 0, 2).into(), Ipv6Addr::LOCALHOST.into()];
    let can_be_bound = |address: &IpAddr| TcpListener::bind((*address, 0)).is_ok();

    candidates.into_iter().find(can_be_bound).expect("neither 127.0.0.2 nor ::1 can be bound")
}
