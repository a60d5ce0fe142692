//! Facts about this machine.

pub mod firewall;

use std::path::Path;
use std::time::Duration;

/// The machine's name, perhaps with its domain.
pub fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// A text that tells this installation of the system from others; empty if it has none.
pub fn id() -> String {
    std::fs::read_to_string("/etc/machine-id").unwrap_or_default().trim().to_owned()
}

/// A clock that goes on while the machine sleeps, which `Instant` does not. On Linux it is the time since the start of the system,
/// elsewhere the wall clock.
pub fn clock_with_sleep() -> Duration {
    #[cfg(target_os = "linux")]
    return Duration::from_secs(u64::try_from(rustix::system::sysinfo().uptime).unwrap_or_default());
    #[cfg(not(target_os = "linux"))]
    std::time::UNIX_EPOCH.elapsed().unwrap_or_default()
}

/// Whether a network interface is a bridge.
pub fn is_bridge(interface: &str) -> bool {
    Path::new("/sys/class/net").join(interface).join("bridge").exists()
}
