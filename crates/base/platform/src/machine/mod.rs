//! Facts about this machine.

mod awake;
pub mod firewall;
mod gateway;
#[cfg(target_os = "macos")]
mod macos;
#[cfg(windows)]
mod windows;

use std::path::Path;
use std::time::Duration;

pub use awake::StayAwake;
pub use gateway::default_gateway;
#[cfg(target_os = "macos")]
pub use macos::id;
#[cfg(windows)]
pub use windows::{host_name, id};

/// The machine's name, perhaps with its domain.
#[cfg(unix)]
pub fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// A text that tells this installation of the system from others; empty if it has none.
#[cfg(not(any(windows, target_os = "macos")))]
pub fn id() -> String {
    std::fs::read_to_string("/etc/machine-id").unwrap_or_default().trim().to_owned()
}

/// A text that tells this run of the system from other computers'. On Linux it is another after each start, and containers share it.
pub fn boot_id() -> String {
    #[cfg(target_os = "linux")]
    if let Ok(boot_id) = std::fs::read_to_string("/proc/sys/kernel/random/boot_id") {
        return boot_id.trim().to_owned();
    }
    format!("{} {}", id(), host_name())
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

/// Whether the system keeps a program out of the local network until the user allows it, as macOS does from version 15 on. A
/// program that is kept out gets "No route to host".
pub fn may_deny_local_network() -> bool {
    #[cfg(target_os = "macos")]
    {
        /// The version of the kernel in macOS 15.
        const FIRST_KERNEL: u32 = 24;
        let system = rustix::system::uname();
        let kernel =
            system.release().to_string_lossy().split('.').next().and_then(|major| major.parse().ok());
        kernel >= Some(FIRST_KERNEL)
    }
    #[cfg(not(target_os = "macos"))]
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_machine_has_a_name_and_keeps_its_id() {
        assert!(!host_name().is_empty() && !host_name().contains('\0'));
        assert_eq!(id(), id());
        // A container with Linux may have none.
        assert!(cfg!(target_os = "linux") || id().len() >= 32, "{}", id());
    }
}
